/*
 * Frees drafts. A draft owns each string until a rule moves it into the config and sets the draft's
 * pointer to NULL.
 */
#include "agent/config/draft.h"

#include <stdcountof.h>
#include <stdlib.h>

#include "agent/config/memory.h"

/* json_object_get() returns NULL when given NULL or a non-object. */
json_t *glbp_draft_given(const json_t *json, const char *section, const char *key)
{
    if (section != NULL)
        json = json_object_get(json, section);
    return json_object_get(json, key);
}

void glbp_texts_fini(struct glbp_texts *texts)
{
    for (size_t i = 0; i < texts->n; i++)
        free(texts->items[i]);
    free(texts->items);
    *texts = (struct glbp_texts){};
}

static void fini_check(struct glbp_check_draft *check)
{
    glbp_check_config_fini(&check->check);
    free(check->url);
    free(check->file);
    free(check->expect.items);
    glbp_texts_fini(&check->headers);
    glbp_texts_fini(&check->exec);
}

static void fini_group(struct glbp_group_draft *group)
{
    struct glbp_check_draft *checks = group->checks.items;
    for (size_t i = 0; i < group->checks.n; i++)
        fini_check(&checks[i]);
    free(checks);
    for (size_t i = 0; i < group->section.checks_n; i++)
        glbp_check_config_fini(&group->section.checks[i]);
    free(group->section.checks);
    free(group->name);
    free(group->url);
    free(group->prefer);
    glbp_texts_fini(&group->addresses);
    free(group->ports.items);
}

void glbp_draft_fini(struct glbp_draft *draft)
{
    struct glbp_key_draft *keys = draft->keys.items;
    struct glbp_group_draft *groups = draft->groups.items;
    struct glbp_gateway_draft *gateways = draft->frontend_gateways.items;
    char *texts[] = {draft->node,
                     draft->cluster,
                     draft->listen,
                     draft->advertise,
                     draft->multicast_group,
                     draft->http_listen,
                     draft->admin_listen,
                     draft->haproxy,
                     draft->dns_listen,
                     draft->tls_certificate,
                     draft->tls_key};

    for (size_t i = 0; i < countof(texts); i++)
        free(texts[i]);
    for (size_t i = 0; i < draft->keys.n; i++)
        free(keys[i].file);
    for (size_t i = 0; i < draft->groups.n; i++)
        fini_group(&groups[i]);
    for (size_t i = 0; i < draft->frontend_gateways.n; i++)
        free(gateways[i].url);

    free(keys);
    free(groups);
    free(gateways);

    glbp_texts_fini(&draft->peers);
    glbp_texts_fini(&draft->url_allow);
    glbp_texts_fini(&draft->hosts);
    glbp_texts_fini(&draft->nameservers);
    glbp_texts_fini(&draft->cors);
    glbp_texts_fini(&draft->proxies);
    glbp_texts_fini(&draft->frontend_agents);
}
