/*
 * Resolves a query's name within the zone. Names are lower-case text without the final dot. Node
 * and group names may contain dots.
 *
 * A name without records exists if there is a name below it (an empty non-terminal). It must not
 * get NXDOMAIN, which tells a resolver that nothing below it exists either (RFC 8020).
 */
#include "agent/modes/responder/zone.h"

#include <stdlib.h>
#include <string.h>

#include "agent/base/name.h"
#include "agent/modes/responder/records.h"
#include "agent/snapshot/export_policy.h"
#include "proto/group/pool.h"

#define NAME_SIZE (4 * LDNS_MAX_DOMAINLEN + 1) /* every byte may be escaped as \DDD */

/* In ascending priority, for combining the results of several groups. */
enum match { MATCH_NONE, MATCH_NON_TERMINAL, MATCH_WITHHELD, MATCH_FOUND };

/* Whether `name` is `parent` or below it. */
static bool is_within(const char *name, const char *parent)
{
    size_t len = strlen(name);
    size_t parent_len = strlen(parent);
    return len >= parent_len && strcmp(name + len - parent_len, parent) == 0 &&
           (len == parent_len || name[len - parent_len - 1] == '.');
}

/* As is_within(), and copies the labels before `parent`. ret: NAME_SIZE bytes. */
static bool strip(const char *name, const char *parent, char *ret)
{
    if (!is_within(name, parent))
        return false;
    int len = (int)(strlen(name) - strlen(parent));
    (void)snprintf(ret, NAME_SIZE, "%.*s", len > 0 ? len - 1 : 0, name);
    return true;
}

/* The number of labels if all begin with an underscore, as in "_http._tcp"; otherwise 0. */
static size_t count_service_labels(const char *name)
{
    for (size_t n = 1; name[0] == '_'; n++) {
        const char *dot = strchr(name, '.');
        if (dot == NULL)
            return n;
        name = dot + 1;
    }
    return 0;
}

static bool has_node_below(const struct glbp_table *table, const char *name)
{
    for (size_t i = 0; i < table->n; i++)
        if (is_within(table->gateways[i].node, name))
            return true;
    return false;
}

static enum match match_group(struct glbp_records *records, size_t index, const char *name,
                              uint64_t mono_ms)
{
    const char *group = records->snapshot->config->groups[index].core.name;
    struct glbp_pool_doc *pool = records->snapshot->groups[index].pool;
    char prefix[NAME_SIZE];
    if (!strip(name, group, prefix))
        return is_within(group, name) ? MATCH_NON_TERMINAL : MATCH_NONE;

    enum glbp_export_level level = glbp_pool_export_level(pool, mono_ms);
    struct glbp_export exported;
    if (level < GLBP_EXPORT_PARTIAL || !glbp_pool_doc_export(pool, &exported))
        return MATCH_WITHHELD;

    records->endpoints = exported.endpoints;
    const struct glbp_gateway *gateway = glbp_pool_find(&pool->table, prefix);
    if (prefix[0] == '\0')
        glbp_records_group(records, group, pool);
    else if (gateway != NULL)
        glbp_records_gateway(records, (size_t)(gateway - pool->table.gateways));
    else if (count_service_labels(prefix) == 2)
        glbp_records_service(records, group, pool);
    else if (count_service_labels(prefix) == 1 || has_node_below(&pool->table, prefix))
        return MATCH_NON_TERMINAL;
    else /* without quorum, other agents may know this node */
        return level == GLBP_EXPORT_QUORUM ? MATCH_NONE : MATCH_WITHHELD;
    return MATCH_FOUND;
}

/* name: relative to the domain. */
static enum match match_name(struct glbp_records *records, const char *name, uint64_t mono_ms)
{
    const struct glbp_snapshot *snapshot = records->snapshot;
    if (name[0] == '\0') {
        glbp_records_apex(records);
        return MATCH_FOUND;
    }
    enum match best = MATCH_NONE;
    for (size_t i = 0; i < snapshot->groups_n && best != MATCH_FOUND; i++) {
        enum match match = match_group(records, i, name, mono_ms);
        best = match > best ? match : best;
    }
    bool is_nameserver =
        snapshot->config->dns.nameservers_n == 0 && strcmp(name, GLBP_DNS_NS_LABEL) == 0;
    if (!is_nameserver || best >= MATCH_WITHHELD)
        return best;
    if (glbp_pool_export_level(snapshot->groups[0].pool, mono_ms) == GLBP_EXPORT_STALE)
        return MATCH_WITHHELD;
    glbp_records_nameserver(records);
    return MATCH_FOUND;
}

static ldns_pkt_rcode resolve(struct glbp_records *records, uint64_t mono_ms)
{
    char *absolute = ldns_rdf2str(records->name);
    if (absolute == NULL)
        return LDNS_RCODE_SERVFAIL;
    absolute[strlen(absolute) - 1] = '\0';
    glbp_name_normalize(absolute);
    char name[NAME_SIZE];
    bool in_zone = strip(absolute, records->domain, name);
    free(absolute);
    if (!in_zone)
        return LDNS_RCODE_REFUSED;
    enum match match = match_name(records, name, mono_ms);
    /* The resolver then tries another agent. dnsmasq would pass SERVFAIL on to its client. */
    if (match == MATCH_WITHHELD)
        return LDNS_RCODE_REFUSED;
    if (ldns_pkt_ancount(records->response) == 0)
        glbp_records_negative(records);
    if (records->failed)
        return LDNS_RCODE_SERVFAIL;
    ldns_pkt_set_aa(records->response, true);
    return match == MATCH_NONE ? LDNS_RCODE_NXDOMAIN : LDNS_RCODE_NOERROR;
}

void glbp_zone_answer(const struct glbp_snapshot *snapshot, uint64_t mono_ms,
                      const ldns_rr *question, ldns_pkt *response)
{
    const char *domain = snapshot->config->dns.domain;
    struct glbp_records records = {
        .snapshot = snapshot,
        .domain = domain != NULL ? domain : GLBP_DNS_DOMAIN,
        .name = ldns_rr_owner(question),
        .type = ldns_rr_get_type(question),
        .response = response,
    };
    ldns_pkt_set_rcode(response, (uint8_t)resolve(&records, mono_ms));
}
