/* Collects the facts that agent/diagnose works on. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "agent/daemon/inside.h"

static_assert(GLBP_LISTENER_FACTS == GLBP_LISTENERS, "each listener has a fact");

const struct glbp_group_facts *glbp_agent_group_facts(struct glbp_agent *agent,
                                                      struct glbp_agent_group *group,
                                                      struct glbp_now now)
{
    size_t index = (size_t)(group - agent->groups);
    struct glbp_group_facts *facts = &agent->group_facts[index];
    facts->config = glbp_group_config(group->group);
    facts->section = group->section;
    glbp_group_status(group->group, &facts->status);
    facts->table = glbp_group_table(group->group);
    for (size_t i = 0; i < facts->status.members_n; i++)
        (void)glbp_group_member(group->group, now, i, &group->members[i]);
    facts->members = group->members;
    for (size_t i = 0; i < group->tracks_n; i++)
        agent->check_views[index][i] = group->tracks[i].view;
    facts->checks_n = group->tracks_n;
    facts->checks = agent->check_views[index];
    facts->holders = glbp_agent_forwarder_holders(group);
    facts->full_ms = group->full_ms;
    facts->leader_probed = glbp_leader_is_probed(group->group);
    facts->history = &group->history;
    return facts;
}

static void collect_network(const struct glbp_agent *agent, struct glbp_facts *facts)
{
    struct glbp_net_problems problems = glbp_net_problems(agent->net);
    facts->socket_error = problems.socket_error;
    facts->no_peers = problems.no_peers;
    facts->filtered = problems.filtered;
    facts->unresolved_peer = glbp_net_unresolved_peer(agent->net, agent->config->node);
    struct glbp_silent_peer peer;
    for (size_t i = 0; glbp_net_next_silent_peer(agent->net, &i, &peer); i++)
        if (facts->silent_n < GLBP_SILENT_PEERS)
            facts->silent[facts->silent_n++] = (struct glbp_missing_peer){
                .addr = peer.addr, .heard_ms = peer.heard_ms, .awaited = peer.awaited};
}

static void collect_http(const struct glbp_agent *agent, struct glbp_facts *facts)
{
    for (enum glbp_listener which = 0; which < GLBP_LISTENERS; which++) {
        facts->listeners[which].setting = glbp_listeners_setting(agent->listeners, which);
        facts->listeners[which].error = glbp_listeners_error(agent->listeners, which);
    }
    struct glbp_http_counters http;
    glbp_http_counters(agent->http, &http);
    facts->refused[0] = http.values[GLBP_HTTP_REFUSED_FULL];
    facts->refused[1] = http.values[GLBP_HTTP_REFUSED_ADDRESS];
    facts->refused[2] = http.values[GLBP_HTTP_REFUSED_QUOTA];
    facts->refused_exports = http.values[GLBP_HTTP_REFUSED_EXPORT];
}

void glbp_agent_facts(struct glbp_agent *agent, struct glbp_now now, struct glbp_facts *ret)
{
    uint32_t newest_key = glbp_agent_newest_key(agent);
    struct glbp_state_status state_file;
    glbp_state_status(agent->state, &state_file);

    *ret = (struct glbp_facts){
        .now = now,
        .config = agent->config,
        .groups_n = agent->groups_n,
        .groups = agent->group_facts,
        .rejections = &agent->rejections,
        .has_live_peer = newest_key != GLBP_KEY_ANY,
        .renewal_error = agent->renewal.why,
        .reload_error = agent->refused,
        .restart_due = agent->restart_due,
        .state_error = state_file.error != 0 ? strerror(state_file.error) : NULL,
        .probe_failed_ms = agent->probe_failed_ms,
        .runners = &agent->runners,
        .handover = &agent->handover.link,
        .forwarder_due = now.mono_ms >= agent->started_ms + GLBP_REPORT_TTL_MS,
    };

    for (size_t i = 0; i < agent->groups_n; i++)
        (void)glbp_agent_group_facts(agent, &agent->groups[i], now);
    glbp_keychain_status(agent->keychain, now.wall_ms, newest_key, &ret->keys);
    if (agent->net != NULL) /* the first diagnosis precedes the sockets */
        collect_network(agent, ret);
    if (agent->http != NULL)
        collect_http(agent, ret);
}

uint32_t glbp_agent_newest_key(const struct glbp_agent *agent)
{
    uint32_t newest = GLBP_KEY_ANY;
    for (size_t i = 0; i < agent->groups_n; i++) {
        uint32_t key = glbp_group_newest_key(agent->groups[i].group);
        if (key < newest)
            newest = key;
    }
    return newest;
}
