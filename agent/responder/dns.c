/* The pool by DNS (docs/tools.md): GROUP.DOMAIN has the addresses of gateways that serve, and
 * NODE.GROUP.DOMAIN that of one. Other domains are refused: this is not a resolver. */
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>

#include <ldns/ldns.h>

#include "agent/base/addr.h"
#include "agent/render/gateway.h"
#include "agent/responder/responder.h"
#include "proto/group/pool.h"

#define TTL_S   2
#define UDP_MAX 512 /* so that a forged question brings nobody much */
/* How often a gateway is drawn for one answer. Heavy ones are nearly always there, light ones now
 * and then; and a client has another address to try. */
#define DRAWS 4
/* HAProxy counts the weights of services in steps of 256: the heaviest one gets 100 there. */
#define HEAVIEST 25600

/* The answer that is being made. */
struct reply {
    ldns_pkt *packet;
    const ldns_rdf *name;
    ldns_rdf *group; /* the name without "_http._tcp." */
    ldns_rr_type type;
    bool exists; /* there is something of that name, though maybe of another type */
};

/* ---- records ---- */

/* Takes `data` over. */
static void push(struct reply *reply, ldns_pkt_section section, const ldns_rdf *name,
                 ldns_rr_type type, ldns_rdf *const *data, size_t n)
{
    ldns_rr *record = ldns_rr_new();
    ldns_rr_set_owner(record, ldns_rdf_clone(name));
    ldns_rr_set_type(record, type);
    ldns_rr_set_class(record, LDNS_RR_CLASS_IN);
    ldns_rr_set_ttl(record, TTL_S);
    for (size_t i = 0; i < n; i++)
        (void)ldns_rr_push_rdf(record, data[i]);
    (void)ldns_pkt_push_rr(reply->packet, section, record);
}

static void push_address(struct reply *reply, ldns_pkt_section section, const ldns_rdf *name,
                         const struct glbp_gateway *gateway)
{
    struct glbp_addr addr = glbp_format_address(gateway);
    bool v4 = glbp_addr_is_v4(&addr);
    ldns_rr_type type = v4 ? LDNS_RR_TYPE_A : LDNS_RR_TYPE_AAAA;
    if (section == LDNS_SECTION_ANSWER && reply->type != type && reply->type != LDNS_RR_TYPE_ANY)
        return;
    ldns_rdf *data = ldns_rdf_new_frm_data(v4 ? LDNS_RDF_TYPE_A : LDNS_RDF_TYPE_AAAA, v4 ? 4 : 16,
                                           addr.ip + (v4 ? 12 : 0));
    push(reply, section, name, type, &data, 1);
}

/* ---- a group ---- */

static const struct glbp_gateway *draw(const struct glbp_table *table)
{
    uint64_t all = 0;
    uint64_t at = 0;
    for (size_t i = 0; i < table->n; i++)
        all += glbp_pool_weight(table, &table->gateways[i]);
    if (all == 0 || getrandom(&at, sizeof(at), 0) != sizeof(at))
        return NULL;
    at %= all;
    size_t i = 0;
    for (; at >= glbp_pool_weight(table, &table->gateways[i]); i++)
        at -= glbp_pool_weight(table, &table->gateways[i]);
    return &table->gateways[i];
}

static void push_addresses(struct reply *reply, const struct glbp_table *table)
{
    const struct glbp_gateway *drawn[DRAWS];
    for (size_t i = 0; i < DRAWS; i++) {
        bool known = false;
        drawn[i] = draw(table);
        for (size_t k = 0; k < i; k++)
            known = known || drawn[k] == drawn[i];
        if (drawn[i] != NULL && !known)
            push_address(reply, LDNS_SECTION_ANSWER, reply->name, drawn[i]);
    }
}

static void push_service(struct reply *reply, const struct glbp_table *table,
                         const struct glbp_gateway *gateway, uint16_t priority)
{
    ldns_rdf *target = ldns_dname_new_frm_str(gateway->node);
    if (target == NULL) /* a node may be called "a..b", a host may not */
        return;
    (void)ldns_dname_cat(target, reply->group);
    push_address(reply, LDNS_SECTION_ADDITIONAL, target, gateway);
    ldns_rdf *data[] = {
        ldns_native2rdf_int16(LDNS_RDF_TYPE_INT16, priority),
        ldns_native2rdf_int16(LDNS_RDF_TYPE_INT16,
                              (uint16_t)glbp_format_share(table, gateway, HEAVIEST)),
        ldns_native2rdf_int16(LDNS_RDF_TYPE_INT16, glbp_format_address(gateway).port), target};
    push(reply, LDNS_SECTION_ANSWER, reply->name, LDNS_RR_TYPE_SRV, data, 4);
}

/* Of services, the preferred ones have the better priority. */
static void answer_group(struct reply *reply, const struct glbp_pool_doc *pool)
{
    const struct glbp_table *table = &pool->table;
    reply->exists = true;
    if (reply->type != LDNS_RR_TYPE_SRV && reply->type != LDNS_RR_TYPE_TXT) {
        push_addresses(reply, &pool->near);
        return;
    }
    for (size_t i = 0; i < table->n; i++) {
        const struct glbp_gateway *gateway = &table->gateways[i];
        if (glbp_pool_weight(table, gateway) == 0)
            continue;
        if (reply->type == LDNS_RR_TYPE_SRV) {
            push_service(reply, table, gateway, pool->near.gateways[i].weight == 0);
            continue;
        }
        ldns_rdf *text = NULL;
        if (ldns_str2rdf_str(&text, gateway->url) == LDNS_STATUS_OK)
            push(reply, LDNS_SECTION_ANSWER, reply->name, LDNS_RR_TYPE_TXT, &text, 1);
    }
}

/* ---- names ---- */

/* name: what stands before the domain: "web", or "bff-1.web". Both may hold dots. */
static void answer_name(struct reply *reply, const struct glbp_snapshot *snapshot, const char *name)
{
    size_t len = strlen(name);
    for (size_t i = 0; i < snapshot->groups_n; i++) {
        const struct glbp_pool_doc *pool = snapshot->groups[i].pool;
        const char *group = snapshot->config->groups[i].core.name;
        size_t group_len = strlen(group);
        if (len < group_len || strcmp(name + len - group_len, group) != 0)
            continue;
        if (pool == NULL) { /* no pool yet: the resolver is to ask another agent */
            reply->exists = true;
            ldns_pkt_set_rcode(reply->packet, LDNS_RCODE_SERVFAIL);
            return;
        }
        if (len == group_len) {
            answer_group(reply, pool);
            return;
        }
        char node[GLBP_NODE_SIZE];
        size_t node_len = len - group_len - 1;
        if (name[node_len] != '.' || node_len >= sizeof(node))
            continue;
        memcpy(node, name, node_len);
        node[node_len] = '\0';
        const struct glbp_gateway *gateway = glbp_pool_find(&pool->table, node);
        if (gateway != NULL) {
            reply->exists = true;
            push_address(reply, LDNS_SECTION_ANSWER, reply->name, gateway);
            return;
        }
    }
}

/* The authority of the domain says for how long "no such name" holds. */
static void push_authority(struct reply *reply, const char *domain, ldns_pkt_section section)
{
    ldns_rr *record = NULL;
    char text[3 * GLBP_NODE_SIZE + 80];
    (void)snprintf(text, sizeof(text), "%s. %d IN SOA %s. hostmaster.%s. 1 3600 600 86400 %d",
                   domain, TTL_S, domain, domain, TTL_S);
    if (ldns_rr_new_frm_str(&record, text, TTL_S, NULL, NULL) == LDNS_STATUS_OK)
        (void)ldns_pkt_push_rr(reply->packet, section, record);
}

/* name: in lower case, with a dot at its end. */
static void answer_question(struct reply *reply, const struct glbp_snapshot *snapshot, char *name)
{
    const char *domain =
        snapshot->config->dns.domain != NULL ? snapshot->config->dns.domain : GLBP_DNS_DOMAIN;
    size_t domain_len = strlen(domain);
    size_t len = strlen(name) - 1;
    name[len] = '\0';
    bool ends = len >= domain_len && strcmp(name + len - domain_len, domain) == 0;
    if (!ends || (len > domain_len && name[len - domain_len - 1] != '.')) {
        ldns_pkt_set_rcode(reply->packet, LDNS_RCODE_REFUSED);
        return;
    }
    ldns_pkt_set_aa(reply->packet, true);
    if (len > domain_len) {
        name[len - domain_len - 1] = '\0';
        answer_name(reply, snapshot, name);
    } else {
        reply->exists = true;
        if (reply->type == LDNS_RR_TYPE_SOA)
            push_authority(reply, domain, LDNS_SECTION_ANSWER);
    }
    if (!reply->exists)
        ldns_pkt_set_rcode(reply->packet, LDNS_RCODE_NXDOMAIN);
    if (ldns_pkt_ancount(reply->packet) == 0)
        push_authority(reply, domain, LDNS_SECTION_AUTHORITY);
}

static bool has_underscore(const ldns_rdf *name, uint8_t label)
{
    ldns_rdf *found = ldns_dname_label(name, label);
    bool has = found != NULL && ldns_rdf_data(found)[1] == '_';
    ldns_rdf_deep_free(found);
    return has;
}

/* A question for services may begin with "_http._tcp.", as RFC 2782 has it. HAProxy insists. */
static ldns_rdf *name_group(const struct reply *reply)
{
    bool marked = reply->type == LDNS_RR_TYPE_SRV && has_underscore(reply->name, 0) &&
                  has_underscore(reply->name, 1);
    return ldns_dname_clone_from(reply->name, marked ? 2 : 0);
}

/* ---- messages ---- */

static ldns_pkt *reply_to(const ldns_pkt *asked, const struct glbp_snapshot *snapshot, bool empty)
{
    struct reply reply = {.packet = ldns_pkt_new()};
    ldns_rr_list *questions = ldns_pkt_question(asked);
    ldns_pkt_set_id(reply.packet, ldns_pkt_id(asked));
    ldns_pkt_set_qr(reply.packet, true);
    ldns_pkt_set_rd(reply.packet, ldns_pkt_rd(asked));
    ldns_pkt_set_opcode(reply.packet, ldns_pkt_get_opcode(asked));
    if (ldns_pkt_get_opcode(asked) != LDNS_PACKET_QUERY || ldns_rr_list_rr_count(questions) != 1) {
        ldns_pkt_set_rcode(reply.packet, LDNS_RCODE_NOTIMPL);
        return reply.packet;
    }
    ldns_rr *question = ldns_rr_list_rr(questions, 0);
    (void)ldns_pkt_push_rr(reply.packet, LDNS_SECTION_QUESTION, ldns_rr_clone(question));
    if (empty) {
        ldns_pkt_set_tc(reply.packet, true);
        return reply.packet;
    }
    reply.name = ldns_rr_owner(question);
    reply.type = ldns_rr_get_type(question);
    reply.group = name_group(&reply);
    ldns_rdf *lower = ldns_rdf_clone(reply.group);
    ldns_dname2canonical(lower);
    char *name = ldns_rdf2str(lower);
    if (name != NULL)
        answer_question(&reply, snapshot, name);
    free(name);
    ldns_rdf_deep_free(lower);
    ldns_rdf_deep_free(reply.group);
    return reply.packet;
}

/* Returns the length, 0 if it does not fit. */
static size_t write_packet(const ldns_pkt *packet, size_t max, uint8_t *ret)
{
    uint8_t *wire = NULL;
    size_t len = 0;
    if (ldns_pkt2wire(&wire, packet, &len) != LDNS_STATUS_OK || len > max)
        len = 0;
    if (len > 0)
        memcpy(ret, wire, len);
    free(wire);
    return len;
}

static size_t measure(const uint8_t *bytes, size_t len)
{
    size_t whole = len < 2 ? 0 : 2 + (size_t)bytes[0] * 256 + bytes[1];
    return whole > 2 && len >= whole ? whole : 0;
}

/* Over TCP, two bytes with the length stand before each message. */
static size_t answer(const struct glbp_snapshot *snapshot, const struct glbp_question *question,
                     uint8_t ret[GLBP_ANSWER_MAX])
{
    size_t prefix = question->udp ? 0 : 2;
    size_t max = question->udp ? UDP_MAX : GLBP_ANSWER_MAX - 2;
    ldns_pkt *asked = NULL;
    size_t len = 0;
    if (ldns_wire2pkt(&asked, question->bytes + prefix, question->len - prefix) != LDNS_STATUS_OK)
        return 0;
    for (int empty = question->hurried ? 1 : 0; !ldns_pkt_qr(asked) && len == 0 && empty < 2;
         empty++) {
        ldns_pkt *reply = reply_to(asked, snapshot, empty != 0);
        len = write_packet(reply, max, ret + prefix);
        ldns_pkt_free(reply);
    }
    ldns_pkt_free(asked);
    if (len == 0 || question->udp)
        return len;
    ret[0] = (uint8_t)(len >> 8);
    ret[1] = (uint8_t)(len & 0xff);
    return len + prefix;
}

const struct glbp_asks_kind glbp_dns = {
    .key = "dns.listen", .udp = true, .measure = measure, .answer = answer};
