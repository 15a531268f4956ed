/* Deprecated event names and counters (docs/upgrades/older.md). */
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

#include "agent/base/clock.h"
#include "agent/base/json.h"
#include "agent/daemon/inside.h"
#include "proto/group/pool.h"

static bool changes_slot(const struct glbp_event *event)
{
    return event->kind == GLBP_EV_GATEWAY || event->kind == GLBP_EV_GATEWAY_NEW ||
           event->kind == GLBP_EV_GATEWAY_LEFT;
}

/* NULL: the event has always had its current mnemonic. */
static const char *former_mnemonic(const struct glbp_event *event)
{
    if (changes_slot(event))
        return "FWDSTATECHANGE";
    if (event->kind == GLBP_EV_RESIGN)
        return "RESIGN";
    if (event->kind == GLBP_EV_STATE && event->reason == GLBP_WHY_PREEMPTS)
        return "PREEMPT";
    bool claim = event->kind == GLBP_EV_AVG || event->kind == GLBP_EV_TERM_RAISED ||
                 event->kind == GLBP_EV_INCARNATION;
    return claim ? "CLAIM" : NULL;
}

void glbp_agent_log_deprecated(const struct glbp_agent *agent,
                               const struct glbp_group_config *config,
                               const struct glbp_event *event)
{
    const char *mnemonic = former_mnemonic(event);
    if (mnemonic == NULL || agent->config->log_level < LOG_DEBUG)
        return;
    char text[GLBP_EVENT_TEXT_SIZE];
    glbp_event_text(event, text, sizeof(text));
    glbp_log(glbp_event_severity(event->kind), mnemonic, "%s Grp %u %s", config->name, config->id,
             text);
}

void glbp_agent_stream_deprecated(struct glbp_agent *agent, size_t index,
                                  const struct glbp_event *event, const char *line)
{
    if (!changes_slot(event))
        return;
    json_error_t error;
    json_t *json = glbp_json_load(line, strlen(line), 0, &error);
    char *renamed = NULL;
    if (json_object_set_new(json, "event", json_string("forwarder")) == 0 &&
        json_object_set_new(json, "mnemonic", json_string(former_mnemonic(event))) == 0)
        renamed = glbp_json_dump(json);
    if (renamed != NULL)
        glbp_store_append(agent->store, index, GLBP_TOPIC_FORWARDER, renamed);
    free(renamed);
    json_decref(json);
}

void glbp_agent_count_url_mismatches(struct glbp_agent_group *group)
{
    const struct glbp_table *table = glbp_group_table(group->group);
    struct glbp_now now = glbp_clock_now();
    struct glbp_member_view member;
    for (size_t i = 0; glbp_group_member(group->group, now, i, &member); i++) {
        const struct glbp_gateway *gateway = glbp_pool_find(table, member.node);
        if (member.alive && member.heard && member.report.url[0] != '\0' && gateway != NULL &&
            gateway->agent == GLBP_AGENT_LIVE && strcmp(gateway->url, member.report.url) != 0)
            group->url_mismatches++;
    }
}
