/* Compares a group's checks with its weighting and its gateway's URL. */
#include "agent/config/coverage.h"

#include <string.h>

#include "agent/base/url.h"
#include "agent/config/values.h"

bool glbp_check_is_decisive(const struct glbp_group_config *group,
                            const struct glbp_check_config *check)
{
    return !glbp_check_traits(check->kind).reads_marker &&
           check->decrement + group->weight_lower > group->weight_max;
}

uint16_t glbp_check_port(const struct glbp_check_config *check)
{
    struct glbp_check_traits traits = glbp_check_traits(check->kind);
    if (!traits.connects || check->unix_path != NULL)
        return 0;
    if (traits.speaks_http) {
        struct glbp_url url;
        return glbp_url_split(check->target, &url) == 0 ? url.port : 0;
    }
    char host[GLBP_HOST_SIZE];
    int port = 0;
    const char *error = glbp_value_endpoint(strstr(check->target, "://") + 3, host, &port);
    return error == NULL && port > 0 ? (uint16_t)port : 0;
}

static bool may_connect_to(const struct glbp_check_config *check, uint16_t port)
{
    return glbp_check_traits(check->kind).runs_program || glbp_check_port(check) == port;
}

bool glbp_checks_cover_url(const struct glbp_group_section *section)
{
    struct glbp_url url;
    if (glbp_url_split(section->core.url, &url) != 0)
        return true;
    for (size_t i = 0; i < section->checks_n; i++) {
        const struct glbp_check_config *check = &section->checks[i];
        if (glbp_check_is_decisive(&section->core, check) && may_connect_to(check, url.port))
            return true;
    }
    return false;
}
