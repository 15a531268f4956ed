/* Writes the log line START, which says how the agent runs. */
#include <stdio.h>
#include <syslog.h>

#include "agent/base/log.h"
#include "agent/daemon/inside.h"

/* Omits a listener that is not running; a failed one gets its own warning. */
static void put_address(FILE *out, const char *what, bool served, const struct glbp_addr *addr)
{
    if (!served)
        return;
    char text[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(addr, text);
    (void)fprintf(out, ", %s at %s port %u", what, text, addr->port);
}

void glbp_agent_log_startup(const struct glbp_agent *agent)
{
    const struct glbp_config *config = agent->config;
    char text[GLBP_LOG_TEXT_SIZE] = "";
    FILE *out = fmemopen(text, sizeof(text), "w");
    if (out == NULL)
        return;
    char where[GLBP_NET_WHERE_SIZE];
    glbp_net_where(agent->net, where);
    (void)fprintf(out, "glbpd %s runs as node %s with %s: datagrams at %s", GLBP_VERSION,
                  config->node, config->path, where);
    put_address(out, "pool", glbp_http_port(agent->http, false) != 0, &config->http.listen.addr);
    put_address(out, "status", glbp_http_port(agent->http, true) != 0,
                &config->http.admin_listen.addr);
    for (size_t i = 0; i < config->groups_n; i++)
        (void)fprintf(out, "%s%s", i == 0 ? ", groups " : " ", config->groups[i].core.name);
    if (fclose(out) == 0)
        glbp_log(LOG_NOTICE, "START", "%s", text);
}
