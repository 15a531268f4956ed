/* Runs agent/diagnose, and records what it finds: in the log, and as events. */
#include <string.h>
#include <syslog.h>

#include "agent/base/clock.h"
#include "agent/daemon/inside.h"
#include "proto/text.h"

#define STALL_MS 500 /* a tick that is this late shows that the agent was not running */

/* ---- conditions ---- */

static uint64_t subject_of(const struct glbp_condition *condition)
{
    uint64_t id = glbp_record_subject(NULL, glbp_condition_kind(condition)->code, condition->group);
    return glbp_node_id(condition->subject, glbp_node_id(condition->node, id));
}

/* The `reason` that warning events had before they had a `condition`. */
static const char *reason_of(enum glbp_condition_code code)
{
    switch ((int)code) {
    case GLBP_COND_PEER_NEVER_HEARD:
    case GLBP_COND_PEER_MISSING:
        return "missing";
    case GLBP_COND_PEER_INDIRECT:
        return "indirect";
    case GLBP_COND_SECOND_LEADER:
        return "rival";
    default:
        return NULL;
    }
}

/* NULL for a condition of the whole agent. */
static const struct glbp_agent_group *group_of(const struct glbp_agent *agent,
                                               const struct glbp_condition *condition)
{
    for (size_t i = 0; i < agent->groups_n; i++)
        if (strcmp(glbp_group_config(agent->groups[i].group)->name, condition->group) == 0)
            return &agent->groups[i];
    return NULL;
}

/* Publishes and logs the start, change or end of a condition. If the module that found it logs it,
 * only the end is logged here. A change is recorded like a start, with the new text. */
static void record(struct glbp_agent *agent, enum glbp_transition transition,
                   const struct glbp_condition *condition, uint64_t subject)
{
    static const char *const outcomes[] = {[GLBP_CLEARED] = "cleared",
                                           [GLBP_INAPPLICABLE] = "no longer applies",
                                           [GLBP_UNCHECKED] = "no longer checked"};
    const struct glbp_condition_kind *kind = glbp_condition_kind(condition);
    bool ends = outcomes[transition] != NULL;

    char buf[GLBP_LOG_TEXT_SIZE], message[GLBP_CONDITION_TEXT_SIZE];
    struct glbp_text text;
    glbp_text_init(&text, buf, sizeof(buf));
    if (ends) {
        glbp_text_str(&text, outcomes[transition]);
        glbp_text_str(&text, " after ");
        glbp_text_duration(&text, glbp_clock_mono_ms() - condition->since.mono_ms);
        glbp_text_str(&text, ": ");
    }
    glbp_text_str(&text, glbp_condition_message(condition, message));

    const struct glbp_note note = {.severity = LOG_WARNING,
                                   .mnemonic = kind->mnemonic,
                                   .event = ends ? "warning_cleared" : "warning",
                                   .condition = kind->code,
                                   .reason = reason_of(condition->code),
                                   .node = condition->node,
                                   .text = buf};
    if (ends || kind->reporting == GLBP_REPORT_LOGGED)
        glbp_record_log(agent, subject, &note);
    glbp_record_publish(agent, group_of(agent, condition), &note);
}

static void on_transition(void *ctx, enum glbp_transition transition,
                          const struct glbp_condition *condition)
{
    enum glbp_reporting reporting = glbp_condition_kind(condition)->reporting;
    if (reporting == GLBP_REPORT_LOGGED || reporting == GLBP_REPORT_MODULE_LOGS)
        record(ctx, transition, condition, subject_of(condition));
}

static void on_problem_end(void *ctx, enum glbp_transition outcome,
                           const struct glbp_condition *condition, const struct glbp_event *begin)
{
    struct glbp_agent *agent = ctx;
    record(agent, outcome, condition, glbp_record_event_subject(group_of(agent, condition), begin));
}

void glbp_agent_notice_stall(struct glbp_agent *agent, uint64_t now_ms)
{
    if (agent->deadline_ms != GLBP_NEVER_MS && now_ms >= agent->due_ms + STALL_MS)
        glbp_runners_note_stall(&agent->runners, agent->due_ms, now_ms);
}

void glbp_agent_diagnose(struct glbp_agent *agent)
{
    struct glbp_facts facts;
    struct glbp_now now = glbp_clock_now();
    glbp_agent_notice_stall(agent, now.mono_ms);
    glbp_agent_facts(agent, now, &facts);
    for (size_t i = 0; i < facts.groups_n; i++)
        glbp_problems_expire(&facts.groups[i], facts.now, on_problem_end, agent);
    glbp_diagnose(&facts, &agent->history, &agent->diagnosis);
    glbp_conditions_update(&agent->conditions, &agent->diagnosis.conditions, facts.now,
                           on_transition, agent);
}

/* ---- each group's history ---- */

struct recorder {
    struct glbp_agent *agent;
    const struct glbp_agent_group *group;
};

static void on_event(void *ctx, const struct glbp_event *event)
{
    const struct recorder *recorder = ctx;
    glbp_record_event(recorder->agent, recorder->group, event);
}

static void on_note(void *ctx, const char *aspect, const struct glbp_note *note)
{
    const struct recorder *recorder = ctx;
    glbp_record_note(recorder->agent, recorder->group,
                     glbp_record_subject(recorder->group, aspect, note->node), note);
}

void glbp_agent_record_step(struct glbp_agent *agent, struct glbp_agent_group *group)
{
    if (agent->out.events_n == 0 && !agent->out.table_changed)
        return;
    struct glbp_now now = glbp_clock_now();
    struct recorder recorder = {agent, group};
    glbp_history_step(glbp_agent_group_facts(agent, group, now), &agent->out, now.mono_ms,
                      &(struct glbp_history_sink){&recorder, on_event, on_note});
}

void glbp_agent_record_probe(struct glbp_agent *agent, struct glbp_agent_group *group,
                             const char *node, uint32_t status, enum glbp_check_fault fault,
                             const char *text)
{
    struct recorder recorder = {agent, group};
    glbp_history_probe(&group->history, node, status, fault, text, glbp_clock_mono_ms(),
                       &(struct glbp_history_sink){&recorder, on_event, on_note});
}

void glbp_agent_expire_outages(struct glbp_agent *agent)
{
    for (size_t i = 0; i < agent->groups_n; i++) {
        struct recorder recorder = {agent, &agent->groups[i]};
        glbp_history_expire(&agent->groups[i].history, glbp_clock_mono_ms(),
                            &(struct glbp_history_sink){&recorder, on_event, on_note});
    }
}
