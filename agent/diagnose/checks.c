/* Conditions of the local gateway: its health checks, and the operator's commands. */
#include "agent/diagnose/parts.h"

#define RATE_LIMITED_MS 300000 /* outlasts the pause while a fresh quota is used up */
#define SERIES_GAP_MS   300000 /* shorter than for a gateway, since a failed run may harm nobody */

void glbp_check_view_expire(struct glbp_check_view *check, uint64_t now_ms)
{
    if (now_ms - check->outage_ms > SERIES_GAP_MS)
        check->recent_outages = 0;
}

enum { UNKNOWN, REDIRECT, HOST_HEADER, LOGIN, PATH, UNHEALTHY };

/* The variant of the remedy. A gateway that responds with one of these statuses is running. */
static unsigned likely_cause(uint32_t status)
{
    switch (status) {
    case 301:
    case 302:
    case 303:
    case 307:
    case 308:
        return REDIRECT;
    case 400:
    case 421:
        return HOST_HEADER;
    case 401:
    case 403:
        return LOGIN;
    case 404:
        return PATH;
    case 500:
    case 503: /* 502 and 504 may come from a proxy in front of a stopped gateway */
        return UNHEALTHY;
    default:
        return UNKNOWN;
    }
}

static void add_down(const char *group, const struct glbp_check_config *config,
                     const struct glbp_check_view *check, struct glbp_conditions *list)
{
    struct glbp_finding finding = {.group = group, .subject = check->name};
    if (config->kind == GLBP_CHECK_FILE) {
        finding.variant = config->drain;
        finding.detail = config->target;
        glbp_conditions_add(list, GLBP_COND_FILE_PRESENT, finding);
    } else {
        finding.variant = likely_cause(check->status);
        finding.detail = check->last;
        glbp_conditions_add(list, GLBP_COND_CHECK_DOWN, finding);
    }
}

/* A gateway that responded to the failed run had not crashed. */
static void add_flapping(const char *group, const struct glbp_check_view *check,
                         struct glbp_conditions *list)
{
    glbp_conditions_add(
        list, GLBP_COND_CHECK_FLAPPING,
        (struct glbp_finding){.group = group,
                              .subject = check->name,
                              .variant = likely_cause(check->failure_status) != UNKNOWN,
                              .value = check->recent_outages,
                              .detail = check->last_failure});
}

static void check_commands(const struct glbp_group_facts *group, struct glbp_conditions *list)
{
    const struct glbp_commands *commands = &group->status.commands;
    const struct glbp_finding finding = {.group = group->config->name};
    if (commands->drain)
        glbp_conditions_add(list, GLBP_COND_DRAINED, finding);
    if (commands->has_weight && commands->weight == 0)
        glbp_conditions_add(list, GLBP_COND_WEIGHT_ZERO, finding);
}

bool glbp_diagnose_checks(const struct glbp_group_facts *group, struct glbp_now now,
                          struct glbp_conditions *list)
{
    const char *name = group->config->name;
    bool explained = group->status.commands.has_weight && group->status.commands.weight == 0;
    check_commands(group, list);
    for (size_t i = 0; i < group->checks_n && i < group->section->checks_n; i++) {
        const struct glbp_check_view *check = &group->checks[i];
        if (check->recent_outages >= GLBP_FLAPPING_OUTAGES)
            add_flapping(name, check, list);
        if (check->rate_limited_ms != 0 && now.mono_ms < check->rate_limited_ms + RATE_LIMITED_MS)
            glbp_conditions_add(list, GLBP_COND_CHECK_RATE_LIMITED,
                                (struct glbp_finding){.group = name, .subject = check->name});
        if (check->unresolved)
            glbp_conditions_add(list, GLBP_COND_CHECK_UNRESOLVED,
                                (struct glbp_finding){.group = name, .subject = check->name});
        if (check->inconclusive)
            glbp_conditions_add(list, GLBP_COND_CHECK_INCONCLUSIVE,
                                (struct glbp_finding){
                                    .group = name, .subject = check->name, .detail = check->last});
        if (check->known && !check->up)
            add_down(name, &group->section->checks[i], check, list);
        explained = explained || !check->up;
    }
    return explained;
}
