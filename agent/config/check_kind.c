#include "agent/config/check_kind.h"

#include <stdlib.h>

/* A switch instead of an array, so that the compiler reports a kind without a row. */
struct glbp_check_traits glbp_check_traits(enum glbp_check_kind kind)
{
    switch (kind) {
    case GLBP_CHECK_HTTP:
        return (struct glbp_check_traits){.name = "http", .connects = true, .speaks_http = true};
    case GLBP_CHECK_TCP:
        return (struct glbp_check_traits){.name = "tcp", .connects = true};
    case GLBP_CHECK_FILE:
        return (struct glbp_check_traits){.name = "file", .reads_marker = true};
    case GLBP_CHECK_EXEC:
        return (struct glbp_check_traits){.name = "exec", .runs_program = true};
    }
    abort();
}
