/* Applies the rules for top-level settings, then those of each section. */
#include "agent/config/rules.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* Validates the node name, which defaults to the host name in lower case. */
static void finalize_node(struct glbp_draft *draft, struct glbp_errors *errors)
{
    const struct glbp_path *path = GLBP_AT(NULL, "node");
    char host[256] = "";
    const char *node = draft->node;

    if (glbp_draft_given(draft->json, NULL, "node") != NULL) {
        if (node != NULL && !glbp_node_valid(node, strlen(node)))
            glbp_errors_add_text(errors, path, node,
                                 "is not a node name: use 1 to 63 of a-z 0-9 . _ -");
    } else {
        if (gethostname(host, sizeof(host) - 1) != 0)
            host[0] = '\0';
        for (char *c = host; *c != '\0'; c++)
            *c = (char)tolower((unsigned char)*c);
        node = host;
        if (!glbp_node_valid(node, strlen(node)))
            glbp_errors_add(
                errors, path,
                "the host name \"%s\" is not a node name (1 to 63 of a-z 0-9 . _ -): set "
                "\"node\"",
                node);
    }

    if (node != NULL && strlen(node) <= GLBP_NODE_MAX)
        memcpy(draft->config->node, node, strlen(node) + 1);
}

/* Replaces NULL (not set) with the default, and "" (disabled) with NULL. */
static void finalize_path(char **path, const char *fallback, struct glbp_errors *errors)
{
    if (*path == NULL) {
        *path = glbp_errors_copy(errors, fallback);
    } else if ((*path)[0] == '\0') {
        free(*path);
        *path = NULL;
    }
}

/* Only the Vite plugin uses `frontend`, and it needs a URL for each gateway. */
static void check_frontend(const struct glbp_draft *draft, struct glbp_errors *errors)
{
    const struct glbp_gateway_draft *gateways = draft->frontend_gateways.items;
    const struct glbp_path *path = GLBP_AT(GLBP_AT(NULL, "frontend"), "gateways");
    for (size_t i = 0; i < draft->frontend_gateways.n; i++)
        if (json_is_object(gateways[i].json) &&
            glbp_draft_given(gateways[i].json, NULL, "url") == NULL)
            glbp_errors_add(errors, GLBP_AT_INDEX(path, i), "has no \"url\": add it");
}

void glbp_rules(struct glbp_draft *draft, struct glbp_errors *errors)
{
    struct glbp_config *config = draft->config;
    finalize_node(draft, errors);
    if (draft->cluster != NULL)
        memcpy(config->cluster, draft->cluster, strlen(draft->cluster) + 1);
    finalize_path(&config->state_dir, GLBP_SYSTEM_STATE, errors);
    finalize_path(&config->control, GLBP_SYSTEM_CONTROL, errors);
    glbp_rules_transport(draft, errors);
    glbp_rules_auth(draft, errors);
    glbp_rules_http(draft, errors);
    glbp_rules_groups(draft, errors);
    glbp_rules_addresses(draft, errors);
    check_frontend(draft, errors);
}
