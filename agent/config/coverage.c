/* Compares a group's checks with its weighting and its gateway's URL. */
#include "agent/config/coverage.h"

#include <string.h>

#include "agent/base/url.h"
#include "agent/config/values.h"

bool glbp_check_is_decisive(const struct glbp_group_config *group,
                            const struct glbp_check_config *check)
{
    return check->kind != GLBP_CHECK_FILE &&
           check->decrement + group->weight_lower > group->weight_max;
}

static bool may_connect_to(const struct glbp_check_config *check, int port)
{
    if (check->kind == GLBP_CHECK_EXEC)
        return true;
    if (check->kind == GLBP_CHECK_TCP) {
        char host[GLBP_HOST_SIZE];
        int target_port = 0;
        return glbp_value_endpoint(check->target + strlen("tcp://"), host, &target_port) == NULL &&
               target_port == port;
    }
    struct glbp_url target;
    return check->unix_path == NULL && glbp_url_split(check->target, &target) == 0 &&
           target.port == port;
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
