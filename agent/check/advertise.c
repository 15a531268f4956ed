/* Chooses the check that best describes the gateway, and derives the peers' probe from it. */
#include "agent/check/advertise.h"

#include <string.h>
#include <strings.h>

#include "agent/base/url.h"
#include "agent/check/target.h"
#include "agent/config/coverage.h"

/* How well a check describes the gateway's own health, from worst to best. */
enum relevance { IRRELEVANT, TIMING_ONLY, OTHER_PORT, SAME_PORT };

/* True if the check accepts a 5xx. Its path is then not advertised, because peers count a 5xx on a
 * health path as a failure. */
static bool expects_server_error(const struct glbp_check_config *check)
{
    for (size_t i = 0; i < check->expect_n; i++)
        if (check->expect[i] >= 500)
            return true;
    return false;
}

/* The check's path, relative to the gateway's URL. The query is left out: it may hold a secret, and
 * datagrams are not encrypted. */
static void copy_path(const char *base, const char *path, struct glbp_peer_check *ret)
{
    size_t base_len = strlen(base);
    if (base_len > 0 && base[base_len - 1] == '/')
        base_len--;
    if (strncmp(path, base, base_len) == 0 && strchr("/?", path[base_len]) != NULL)
        path += base_len;
    size_t len = strcspn(path, "?");
    if (len <= GLBP_HEALTH_PATH_MAX)
        memcpy(ret->path, path, len);
}

/* Returns the check's relevance. Unless it is IRRELEVANT, sets *ret to how peers would probe. */
static enum relevance describe(const struct glbp_group_config *core,
                               const struct glbp_check_config *check, struct glbp_peer_check *ret)
{
    if (!glbp_check_is_decisive(core, check))
        return IRRELEVANT;
    *ret = (struct glbp_peer_check){.timeout_ms = check->timeout_ms, .fall = check->fall};

    struct glbp_url gateway;
    struct glbp_url target;
    if (!glbp_check_traits(check->kind).speaks_http || expects_server_error(check) ||
        glbp_url_split(core->url, &gateway) != 0 || glbp_url_split(check->target, &target) != 0)
        return TIMING_ONLY;
    copy_path(gateway.rest, target.rest, ret);
    if (!glbp_peer_check_valid(ret, core->url))
        ret->path[0] = '\0';
    return target.port == gateway.port ? SAME_PORT : OTHER_PORT;
}

size_t glbp_advertise_main_check(const struct glbp_group_section *section)
{
    size_t best = section->checks_n;
    enum relevance best_relevance = IRRELEVANT;
    for (size_t i = 0; i < section->checks_n; i++) {
        struct glbp_peer_check unused;
        enum relevance relevance = describe(&section->core, &section->checks[i], &unused);
        if (relevance > best_relevance) {
            best = i;
            best_relevance = relevance;
        }
    }
    return best;
}

bool glbp_advertise_is_local(const struct glbp_group_section *section, size_t index)
{
    const struct glbp_check_config *check = &section->checks[index];
    struct glbp_target target;
    if (check->unix_path != NULL)
        return true;
    if (glbp_target_init(&target, check->target) != 0)
        return false;
    struct glbp_url gateway;
    bool is_local =
        glbp_target_is_local(&target) || (glbp_url_split(section->core.url, &gateway) == 0 &&
                                          strcasecmp(target.host, gateway.host) == 0);
    glbp_target_fini(&target);
    return is_local;
}

struct glbp_peer_check glbp_advertise_check(const struct glbp_group_section *section)
{
    struct glbp_peer_check check = {.timeout_ms = 0};
    size_t index = glbp_advertise_main_check(section);
    if (index < section->checks_n)
        (void)describe(&section->core, &section->checks[index], &check);
    return check;
}
