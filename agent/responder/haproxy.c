/* The agent-check of HAProxy: a line that names a gateway, "GROUP NODE", and a line that says
 * whether it serves, and with which weight. */
#include <stdio.h>
#include <string.h>

#include "agent/render/gateway.h"
#include "agent/responder/responder.h"
#include "proto/group/pool.h"

static void word_gateway(const struct glbp_table *table, const char *node, char *ret, size_t cap)
{
    const struct glbp_gateway *gateway = glbp_pool_find(table, node);
    uint32_t percent = gateway != NULL ? glbp_format_share(table, gateway, 100) : 0;
    if (gateway == NULL)
        (void)snprintf(ret, cap, "down #not in the pool\n");
    else if (percent > 0)
        (void)snprintf(ret, cap, "up ready %u%%\n", (unsigned)percent);
    else
        (void)snprintf(ret, cap, gateway->state == GLBP_GATEWAY_DRAINING ? "up drain\n" : "down\n");
}

static size_t measure(const uint8_t *bytes, size_t len)
{
    const uint8_t *end = memchr(bytes, '\n', len);
    return end != NULL ? (size_t)(end - bytes) : 0;
}

static size_t answer(const struct glbp_snapshot *snapshot, const struct glbp_question *question,
                     uint8_t ret[GLBP_ANSWER_MAX])
{
    char line[GLBP_QUESTION_MAX];
    char *text = (char *)ret;
    memcpy(line, question->bytes, question->len);
    line[question->len] = '\0';
    char *node = line + strcspn(line, " ");
    if (*node != '\0')
        *node++ = '\0';
    int group = glbp_snapshot_group(snapshot, line);
    if (group < 0)
        (void)snprintf(text, GLBP_ANSWER_MAX, "down #this agent does not serve that group\n");
    else if (snapshot->groups[group].pool == NULL)
        return 0; /* HAProxy keeps what it knows */
    else
        word_gateway(&snapshot->groups[group].pool->table, node, text, GLBP_ANSWER_MAX);
    return strlen(text);
}

const struct glbp_asks_kind glbp_haproxy = {
    .key = "http.haproxy_agent", .measure = measure, .answer = answer};
