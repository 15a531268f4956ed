/* Schedules the tries of HEAD after a rejection. */
#include "agent/check/head_fallback.h"

#define SERVER_ERROR    500
#define NOT_IMPLEMENTED 501

/* The most runs from one try to the next. */
#define RETRY_RUNS 256

static bool is_power_of_two(uint32_t n)
{
    return (n & (n - 1)) == 0;
}

/* A server error is usually brief. HEAD is then tried in every run while GET fails too, and
 * otherwise after 1, 2, 4, ... runs. */
void glbp_head_fallback_begin_run(struct glbp_head_fallback *fallback)
{
    bool may_be_brief = fallback->status >= SERVER_ERROR && fallback->status != NOT_IMPLEMENTED;
    if (fallback->status == 0 || (may_be_brief && !fallback->get_passed)) {
        *fallback = (struct glbp_head_fallback){.status = 0};
        return;
    }

    fallback->get_passed = false;
    fallback->runs++;
    if (fallback->runs % RETRY_RUNS == 0 || (may_be_brief && is_power_of_two(fallback->runs)))
        fallback->status = 0;
}
