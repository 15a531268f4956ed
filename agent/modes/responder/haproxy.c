/* HAProxy's agent check: it sends "GROUP NODE" and receives that gateway's state and weight.
 *
 * The words ready, drain and maint set the administrative state, which belongs to HAProxy's
 * operator. A drain is therefore reported as weight 0, which has the same effect on traffic. */
#include <stdio.h>
#include <string.h>

#include "agent/base/name.h"
#include "agent/modes/responder/responder.h"
#include "agent/render/gateway.h"
#include "agent/snapshot/export_policy.h"
#include "proto/group/pool.h"

/* Without quorum, an agent has current knowledge only of the agents on its own side. */
static bool is_known(const struct glbp_gateway *gateway, enum glbp_export_level level)
{
    return level == GLBP_EXPORT_QUORUM || (gateway != NULL && gateway->agent == GLBP_AGENT_LIVE);
}

/* Returns the length. With an empty response, HAProxy keeps the server's state. */
static int report(struct glbp_pool_doc *pool, const char *node, uint64_t mono_ms, char *ret)
{
    enum glbp_export_level level = glbp_pool_export_level(pool, mono_ms);
    if (level == GLBP_EXPORT_STALE)
        return 0;
    const struct glbp_gateway *gateway = glbp_pool_find(&pool->table, node);
    if (!is_known(gateway, level))
        return 0;
    if (gateway == NULL)
        return snprintf(ret, GLBP_RESPONDER_RESPONSE_MAX, "down #not in the pool\n");
    unsigned percent = glbp_format_share(&pool->table, gateway, 100);
    if (percent == 0 && gateway->state != GLBP_GATEWAY_DRAINING)
        return snprintf(ret, GLBP_RESPONDER_RESPONSE_MAX, "down\n");
    return snprintf(ret, GLBP_RESPONDER_RESPONSE_MAX, "up %u%%\n", percent);
}

static size_t measure(const uint8_t *bytes, size_t len)
{
    const uint8_t *end = memchr(bytes, '\n', len);
    return end != NULL ? (size_t)(end - bytes) : 0;
}

static size_t answer(const struct glbp_snapshot *snapshot, const struct glbp_query *question,
                     uint8_t ret[GLBP_RESPONDER_RESPONSE_MAX])
{
    char line[GLBP_QUERY_MAX];
    char *text = (char *)ret;
    memcpy(line, question->bytes, question->len);
    line[question->len] = '\0';
    line[strcspn(line, "\r")] = '\0';
    char *node = line + strcspn(line, " ");
    if (*node != '\0')
        *node++ = '\0';
    int group = glbp_snapshot_group(snapshot, line);
    if (group < 0)
        return (size_t)snprintf(text, GLBP_RESPONDER_RESPONSE_MAX,
                                "down #this agent does not serve that group\n");
    return (size_t)report(snapshot->groups[group].pool, glbp_name_normalize(node),
                          question->mono_ms, text);
}

const struct glbp_responder_kind glbp_haproxy = {
    .key = "http.haproxy_agent", .measure = measure, .answer = answer};
