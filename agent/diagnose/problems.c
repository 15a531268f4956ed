/* Conditions that the protocol detects, and reports in events. */
#include "agent/diagnose/problems.h"

#include <inttypes.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "agent/diagnose/parts.h"

#define DYING_MS 10000 /* checks find a dead gateway within this time */

/* For each problem: the events that begin and end it, and the value of `to` at its beginning. */
static const struct kind {
    enum glbp_condition_code code;
    enum glbp_event_kind begin, end;
    bool to;
} kinds[] = {
    {GLBP_COND_URL_FAILS, GLBP_EV_URL, GLBP_EV_URL, false},
    {GLBP_COND_PEER_DEAF, GLBP_EV_ONEWAY, GLBP_EV_ONEWAY, true},
    {GLBP_COND_MINORITY, GLBP_EV_MINORITY, GLBP_EV_MINORITY, true},
    {GLBP_COND_DUPLICATE_NAME, GLBP_EV_DUPLICATE, GLBP_EV_DUPLICATE_OVER, false},
    {GLBP_COND_CUT_OFF, GLBP_EV_NOSOCKET, GLBP_EV_SOCKET, true},
    {GLBP_COND_PEER_DIFFERS, GLBP_EV_CONFIG_DIFFERS, GLBP_EVENT_KINDS, false},
};

/* NULL if the event neither begins nor ends a problem. */
static const struct kind *kind_of(const struct glbp_event *event)
{
    for (size_t i = 0; i < countof(kinds); i++)
        if (event->kind == kinds[i].begin || event->kind == kinds[i].end)
            return &kinds[i];
    return NULL;
}

static void forget(struct glbp_problems *problems, size_t index)
{
    problems->items[index] = problems->items[--problems->n];
}

void glbp_problems_note(struct glbp_problems *problems, const struct glbp_event *event)
{
    const struct kind *kind = kind_of(event);
    if (kind == NULL)
        return;
    for (size_t i = problems->n; i-- > 0;) {
        const struct glbp_event *begin = &problems->items[i].event;
        if (begin->kind == kind->begin && begin->reason == event->reason &&
            strcmp(begin->node, event->node) == 0)
            forget(problems, i);
    }
    bool begins = event->kind == kind->begin && (event->to != 0) == kind->to;
    if (begins && problems->n < GLBP_WARNINGS_MAX)
        problems->items[problems->n++] = (struct glbp_problem){.event = *event};
}

/* ---- problems that end without an event ---- */

/* No event reports that configs agree again, so compare them here. */
static bool still_differs(const struct glbp_group_facts *group, const struct glbp_event *event,
                          const struct glbp_member_view *member)
{
    const struct glbp_group_config *config = group->config;
    if (event->reason == GLBP_WHY_TIMERS)
        return member->report.hello_ms != config->hello_ms ||
               member->report.hold_ms != config->hold_ms;
    if (event->reason == GLBP_WHY_URL)
        return strcmp(member->report.url, config->url) == 0;
    if (event->reason == GLBP_WHY_URL_FORBIDDEN)
        return !glbp_url_allowed(config, member->report.url);
    /* A conflict over max_members lasts while we lack the leader's table, because a table above our
     * limit never arrives. pool.c compares the leader's other settings. */
    return event->reason == GLBP_WHY_MAX_MEMBERS && strcmp(group->status.avg, event->node) == 0 &&
           glbp_stamp_cmp(&group->table->stamp, &member->report.stamp) != 0;
}

/* Whether a probe failed only because the gateway died before its own checks noticed. The URL is
 * then not at fault, but the next probe could take a minute to show that. */
static bool had_died(const struct glbp_event *event, const struct glbp_member_view *member,
                     struct glbp_now now)
{
    return event->kind == GLBP_EV_URL && !glbp_has_flag(&member->report, GLBP_FLAG_HEALTHY) &&
           now.mono_ms < event->at.mono_ms + DYING_MS;
}

/* True if the protocol has dropped the warning that `event` began. It does so without an event when
 * the member gets another URL, or returns. */
static bool is_withdrawn(const struct glbp_event *event, const struct glbp_member_view *member)
{
    return (event->kind == GLBP_EV_URL && !member->url_warned) ||
           (event->kind == GLBP_EV_ONEWAY && !member->oneway_warned);
}

/* True if `event` began a minority, and this node hears at least half of the agents again. */
static bool has_rejoined(const struct glbp_group_facts *group, const struct glbp_event *event)
{
    size_t heard = 1; /* itself */
    for (size_t i = 0; i < group->status.members_n; i++)
        heard += group->members[i].alive;
    return event->kind == GLBP_EV_MINORITY && 2 * heard >= event->limit;
}

static bool is_over(const struct glbp_group_facts *group, const struct glbp_event *event,
                    struct glbp_now now)
{
    /* Following a new leader ends a minority without an event. If a partition has healed, the other
     * agents are heard within the hold time, so wait that long for the outcome. */
    if (event->kind == GLBP_EV_MINORITY)
        return !group->status.minority &&
               (has_rejoined(group, event) ||
                now.mono_ms >= group->status.since_ms + group->config->hold_ms);
    if (event->kind != GLBP_EV_URL && event->kind != GLBP_EV_ONEWAY &&
        event->kind != GLBP_EV_CONFIG_DIFFERS)
        return false;
    const struct glbp_member_view *member = glbp_facts_member(group, event->node);
    return member == NULL || !member->alive || is_withdrawn(event, member) ||
           had_died(event, member, now) ||
           (event->kind == GLBP_EV_CONFIG_DIFFERS && !still_differs(group, event, member));
}

/* Builds the finding for the event that began a problem. The result points into `detail`. */
static struct glbp_finding finding_of(const struct glbp_group_facts *group,
                                      const struct glbp_event *event,
                                      char detail[GLBP_PARAMETER_SIZE])
{
    struct glbp_finding finding = {.group = group->config->name, .node = event->node};
    detail[0] = '\0';
    if (event->kind == GLBP_EV_MINORITY)
        (void)snprintf(detail, GLBP_PARAMETER_SIZE, "%" PRIu64 " of %" PRIu64, event->value,
                       event->limit);
    if (event->kind == GLBP_EV_ONEWAY) {
        const struct glbp_node_history *entry = glbp_history_find(group->history, event->node);
        finding.value = entry != NULL ? entry->addr.port : group->status.report.addr.port;
    }
    if (event->kind == GLBP_EV_DUPLICATE)
        glbp_addr_text(&event->addr, detail);
    if (event->kind == GLBP_EV_CONFIG_DIFFERS) {
        finding.subject = glbp_reason_name(event->reason);
        glbp_event_why(event, detail, GLBP_PARAMETER_SIZE);
    }
    finding.detail = detail;
    return finding;
}

void glbp_problems_expire(const struct glbp_group_facts *group, struct glbp_now now,
                          glbp_problem_end_fn *report, void *ctx)
{
    struct glbp_problems *problems = &group->history->problems;
    for (size_t i = problems->n; i-- > 0;) {
        struct glbp_problem *problem = &problems->items[i];
        const struct glbp_event *event = &problem->event;
        bool over = is_over(group, event, now);
        /* A node in Listen or below does not probe (rule G5), so its results may be outdated. */
        bool unchecked = event->kind == GLBP_EV_URL && group->status.state <= GLBP_LISTEN;
        bool taken_over = event->reason == GLBP_WHY_HEAD; /* by GLBP_COND_LEADER_DIFFERS */
        if (over ? !taken_over : unchecked && !problem->unchecked) {
            char detail[GLBP_PARAMETER_SIZE];
            struct glbp_condition condition;
            glbp_condition_init(&condition, kind_of(event)->code, finding_of(group, event, detail));
            condition.since = event->at;
            enum glbp_transition ending =
                has_rejoined(group, event) ? GLBP_CLEARED : GLBP_INAPPLICABLE;
            report(ctx, over ? ending : GLBP_UNCHECKED, &condition, event);
        }
        problem->unchecked = unchecked;
        if (over)
            forget(problems, i);
    }
}

static bool rejects_silent_member(const struct glbp_facts *facts,
                                  const struct glbp_group_facts *group)
{
    for (size_t i = 0; i < group->status.members_n; i++)
        if (glbp_diagnose_is_silent(group, &group->members[i]) &&
            glbp_diagnose_is_rejected(facts, &group->members[i].report.addr))
            return true;
    return false;
}

static bool is_secondary(const struct glbp_facts *facts, const struct glbp_group_facts *group,
                         const struct glbp_event *event)
{
    if (event->kind == GLBP_EV_ONEWAY) /* the others reject a duplicate */
        return group->status.duplicate || glbp_diagnose_is_full(group, facts->now);
    if (event->kind == GLBP_EV_URL)
        return glbp_diagnose_url_stopped(group, event->node);
    return event->kind == GLBP_EV_MINORITY && rejects_silent_member(facts, group);
}

void glbp_diagnose_problems(const struct glbp_facts *facts, const struct glbp_group_facts *group,
                            struct glbp_conditions *list)
{
    const struct glbp_problems *problems = &group->history->problems;
    for (size_t i = 0; i < problems->n; i++) {
        const struct glbp_event *event = &problems->items[i].event;
        if (problems->items[i].unchecked)
            continue;
        char detail[GLBP_PARAMETER_SIZE];
        struct glbp_finding finding = finding_of(group, event, detail);
        finding.secondary = is_secondary(facts, group, event);
        if (event->kind == GLBP_EV_MINORITY && !finding.secondary && glbp_diagnose_is_deaf(group)) {
            finding.variant = GLBP_VARIANT_DEAF;
            finding.value = facts->config->transport.listen.port;
        }
        glbp_conditions_add(list, kind_of(event)->code, finding);
    }
}
