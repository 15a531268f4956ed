/* Builds DNS records with ldns, choosing gateways at random by weight. */
#include "agent/modes/responder/records.h"

#include <sys/random.h>

#include "agent/base/addr.h"
#include "agent/render/gateway.h"
#include "proto/group/pool.h"

#define TTL_S 2
/* Weighted draws per address response. Heavy gateways are nearly always included, light ones
 * sometimes, and the client usually has a second address to try. */
#define DRAWS 4
/* HAProxy divides SRV weights by 256, so the heaviest gateway gets 100 there. */
#define SRV_WEIGHT_MAX   25600
#define NS_ADDRESSES_MAX 8

static bool wants(const struct glbp_records *records, ldns_rr_type type)
{
    return records->type == type || records->type == LDNS_RR_TYPE_ANY;
}

/* Takes ownership of the fields, which are NULL if their allocation failed. */
static void add(struct glbp_records *records, ldns_pkt_section section, const ldns_rdf *name,
                ldns_rr_type type, ldns_rdf *const *fields, size_t n)
{
    ldns_rr *record = name != NULL ? ldns_rr_new() : NULL;
    bool good = record != NULL;
    if (good) {
        ldns_rr_set_owner(record, ldns_rdf_clone(name));
        ldns_rr_set_type(record, type);
        ldns_rr_set_class(record, LDNS_RR_CLASS_IN);
        ldns_rr_set_ttl(record, TTL_S);
        good = ldns_rr_owner(record) != NULL;
    }
    for (size_t i = 0; i < n; i++) {
        good = good && fields[i] != NULL && ldns_rr_push_rdf(record, fields[i]);
        if (!good)
            ldns_rdf_deep_free(fields[i]);
    }
    if (good && ldns_pkt_push_rr(records->response, section, record))
        return;
    ldns_rr_free(record);
    records->failed = true;
}

static void add_answer(struct glbp_records *records, ldns_rr_type type, ldns_rdf *field)
{
    add(records, LDNS_SECTION_ANSWER, records->name, type, &field, 1);
}

static ldns_rdf *name_in_zone(const struct glbp_records *records, const char *relative)
{
    char text[GLBP_URL_SIZE + GLBP_NODE_SIZE];
    (void)snprintf(text, sizeof(text), "%s.%s", relative, records->domain);
    return ldns_dname_new_frm_str(text);
}

/* ---- addresses ---- */

static ldns_rr_type address_type(const struct glbp_addr *addr)
{
    return glbp_addr_is_v4(addr) ? LDNS_RR_TYPE_A : LDNS_RR_TYPE_AAAA;
}

static ldns_rdf *address_field(const struct glbp_addr *addr)
{
    return glbp_addr_is_v4(addr) ? ldns_rdf_new_frm_data(LDNS_RDF_TYPE_A, 4, addr->ip + 12)
                                 : ldns_rdf_new_frm_data(LDNS_RDF_TYPE_AAAA, 16, addr->ip);
}

/* Skips an address of the other family, and one that the answer already has. */
static void answer_address(struct glbp_records *records, const struct glbp_addr *addr)
{
    if (!wants(records, address_type(addr)))
        return;
    ldns_rdf *field = address_field(addr);
    const ldns_rr_list *answers = ldns_pkt_answer(records->response);
    for (size_t i = 0; field != NULL && i < ldns_rr_list_rr_count(answers); i++) {
        if (ldns_rdf_compare(ldns_rr_rdf(ldns_rr_list_rr(answers, i), 0), field) == 0) {
            ldns_rdf_deep_free(field);
            return;
        }
    }
    add_answer(records, address_type(addr), field);
}

/* Whether the gateway is published under the host name in its URL. */
static bool is_alias(const struct glbp_records *records, size_t index)
{
    return records->snapshot->config->dns.cname && records->endpoints[index].named;
}

void glbp_records_gateway(struct glbp_records *records, size_t index)
{
    const struct glbp_endpoint *endpoint = &records->endpoints[index];
    if (is_alias(records, index))
        add_answer(records, LDNS_RR_TYPE_CNAME, ldns_dname_new_frm_str(endpoint->host));
    else
        answer_address(records, &endpoint->addr);
}

/* ---- groups ---- */

/* Fills ret_sums with the running total of the weights of the gateways that can answer the
 * question, and returns the total. */
static uint32_t sum_weights(const struct glbp_records *records, const struct glbp_table *table,
                            uint32_t *ret_sums)
{
    uint32_t total = 0;
    for (size_t i = 0; i < table->n; i++) {
        if (wants(records, address_type(&records->endpoints[i].addr)) || is_alias(records, i))
            total += glbp_pool_weight(table, &table->gateways[i]);
        ret_sums[i] = total;
    }
    return total;
}

/* Adds randomly drawn gateways. Returns false if none in rotation has the requested family. */
static bool draw_gateways(struct glbp_records *records, const struct glbp_table *table)
{
    uint32_t sums[GLBP_MEMBERS_MAX];
    uint32_t total = sum_weights(records, table, sums);
    if (total == 0)
        return false;
    uint64_t draws[DRAWS] = {};
    if (getrandom(draws, sizeof(draws), 0) != sizeof(draws))
        records->failed = true;
    for (size_t draw = 0; draw < DRAWS; draw++) {
        size_t i = 0;
        while (i + 1 < table->n && sums[i] <= draws[draw] % total)
            i++;
        /* A CNAME must be the only record of its name. */
        bool alias = is_alias(records, i);
        if (alias && draw > 0)
            continue;
        glbp_records_gateway(records, i);
        if (alias)
            break;
    }
    return true;
}

static void add_srv(struct glbp_records *records, const char *group,
                    const struct glbp_pool_doc *pool, size_t index)
{
    const struct glbp_gateway *gateway = &pool->table.gateways[index];
    char relative[GLBP_URL_SIZE];
    (void)snprintf(relative, sizeof(relative), "%s.%s", gateway->node, group);
    bool alias = is_alias(records, index);
    ldns_rdf *target = alias ? ldns_dname_new_frm_str(records->endpoints[index].host)
                             : name_in_zone(records, relative);
    if (target == NULL) /* "a..b" is a valid node name, but not a domain name */
        return;
    struct glbp_addr addr = records->endpoints[index].addr;
    if (!alias) {
        ldns_rdf *field = address_field(&addr);
        add(records, LDNS_SECTION_ADDITIONAL, target, address_type(&addr), &field, 1);
    }
    uint16_t priority =
        glbp_pool_weight(&pool->preferred, &pool->preferred.gateways[index]) > 0 ? 0 : 1;
    uint16_t weight = (uint16_t)glbp_format_share(&pool->table, gateway, SRV_WEIGHT_MAX);
    ldns_rdf *fields[] = {ldns_native2rdf_int16(LDNS_RDF_TYPE_INT16, priority),
                          ldns_native2rdf_int16(LDNS_RDF_TYPE_INT16, weight),
                          ldns_native2rdf_int16(LDNS_RDF_TYPE_INT16, addr.port), target};
    add(records, LDNS_SECTION_ANSWER, records->name, LDNS_RR_TYPE_SRV, fields, 4);
}

void glbp_records_service(struct glbp_records *records, const char *group,
                          const struct glbp_pool_doc *pool)
{
    for (size_t i = 0; i < pool->table.n; i++) {
        const struct glbp_gateway *gateway = &pool->table.gateways[i];
        if (glbp_pool_weight(&pool->table, gateway) == 0)
            continue;
        if (wants(records, LDNS_RR_TYPE_SRV))
            add_srv(records, group, pool, i);
        else if (records->type == LDNS_RR_TYPE_TXT)
            add_answer(records, LDNS_RR_TYPE_TXT,
                       ldns_rdf_new_frm_str(LDNS_RDF_TYPE_STR, gateway->url));
    }
}

void glbp_records_group(struct glbp_records *records, const char *group,
                        const struct glbp_pool_doc *pool)
{
    if (records->type == LDNS_RR_TYPE_SRV || records->type == LDNS_RR_TYPE_TXT)
        glbp_records_service(records, group, pool);
    else if (!draw_gateways(records, &pool->preferred) && pool->prefer[0] != '\0')
        (void)draw_gateways(records, &pool->table);
}

/* ---- the apex ---- */

static ldns_rdf *nameserver(const struct glbp_records *records, size_t index)
{
    const struct glbp_config *config = records->snapshot->config;
    return config->dns.nameservers_n > 0 ? ldns_dname_new_frm_str(config->dns.nameservers[index])
                                         : name_in_zone(records, GLBP_DNS_NS_LABEL);
}

static void add_soa(struct glbp_records *records, ldns_pkt_section section)
{
    ldns_rdf *apex = ldns_dname_new_frm_str(records->domain);
    ldns_rdf *fields[] = {
        nameserver(records, 0),
        name_in_zone(records, "hostmaster"),
        ldns_native2rdf_int32(LDNS_RDF_TYPE_INT32, 1),      /* serial */
        ldns_native2rdf_int32(LDNS_RDF_TYPE_PERIOD, 3600),  /* refresh */
        ldns_native2rdf_int32(LDNS_RDF_TYPE_PERIOD, 600),   /* retry */
        ldns_native2rdf_int32(LDNS_RDF_TYPE_PERIOD, 86400), /* expire */
        ldns_native2rdf_int32(LDNS_RDF_TYPE_PERIOD, TTL_S), /* negative TTL */
    };
    add(records, section, apex, LDNS_RR_TYPE_SOA, fields, 7);
    ldns_rdf_deep_free(apex);
}

void glbp_records_negative(struct glbp_records *records)
{
    add_soa(records, LDNS_SECTION_AUTHORITY);
}

void glbp_records_apex(struct glbp_records *records)
{
    if (wants(records, LDNS_RR_TYPE_SOA))
        add_soa(records, LDNS_SECTION_ANSWER);
    if (!wants(records, LDNS_RR_TYPE_NS))
        return;
    add_answer(records, LDNS_RR_TYPE_NS, nameserver(records, 0));
    for (size_t i = 1; i < records->snapshot->config->dns.nameservers_n; i++)
        add_answer(records, LDNS_RR_TYPE_NS, nameserver(records, i));
}

void glbp_records_nameserver(struct glbp_records *records)
{
    const struct glbp_table *table = &records->snapshot->groups[0].pool->table;
    for (size_t i = 0; i < table->n && ldns_pkt_ancount(records->response) < NS_ADDRESSES_MAX; i++)
        if (table->gateways[i].agent == GLBP_AGENT_LIVE)
            answer_address(records, &table->gateways[i].addr);
}
