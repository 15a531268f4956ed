/* DNS messages: validation, EDNS, truncation and TCP framing. zone.c supplies the records. */
#include <stdlib.h>
#include <string.h>

#include "agent/modes/responder/responder.h"
#include "agent/modes/responder/zone.h"

#define UDP_PLAIN_MAX 512
#define UDP_EDNS_MAX  1232 /* avoids fragmentation, and limits amplification */
#define TCP_PREFIX    2    /* the length before each message */
#define BADVERS_UPPER 1    /* response code 16, without its lower four bits */

/* ---- parsing ---- */

/* Counts the TSIG records of the additional section, up to the first malformed record. */
static size_t count_signatures(const uint8_t *wire, size_t len)
{
    size_t questions = LDNS_QDCOUNT(wire);
    size_t first_additional = questions + LDNS_ANCOUNT(wire) + LDNS_NSCOUNT(wire);
    size_t at = LDNS_HEADER_SIZE;
    size_t signatures = 0;
    for (size_t i = 0; i < first_additional + LDNS_ARCOUNT(wire); i++) {
        ldns_pkt_section section = i < questions ? LDNS_SECTION_QUESTION : LDNS_SECTION_ANY;
        ldns_rr *record = NULL;
        if (ldns_wire2rr(&record, wire, len, &at, section) != LDNS_STATUS_OK)
            break;
        if (i >= first_additional && ldns_rr_get_type(record) == LDNS_RR_TYPE_TSIG)
            signatures++;
        ldns_rr_free(record);
    }
    return signatures;
}

/* NULL: the message is malformed. That includes one with several TSIG records (RFC 8945, 5.2),
 * which must not reach ldns_wire2pkt(), because that function leaks all but the last of them. */
static ldns_pkt *parse(const uint8_t *wire, size_t len)
{
    if (len < LDNS_HEADER_SIZE || (LDNS_ARCOUNT(wire) > 1 && count_signatures(wire, len) > 1))
        return NULL;
    ldns_pkt *message = NULL;
    return ldns_wire2pkt(&message, wire, len) == LDNS_STATUS_OK ? message : NULL;
}

/* ---- the response ---- */

/* The header, question and OPT record of the response. NULL: out of memory. */
static ldns_pkt *begin_response(const ldns_pkt *query)
{
    ldns_pkt *response = ldns_pkt_new();
    if (response == NULL)
        return NULL;
    ldns_pkt_set_id(response, ldns_pkt_id(query));
    ldns_pkt_set_qr(response, true);
    ldns_pkt_set_rd(response, ldns_pkt_rd(query));
    ldns_pkt_set_opcode(response, ldns_pkt_get_opcode(query));
    if (ldns_pkt_edns(query)) {
        ldns_pkt_set_edns_udp_size(response, UDP_EDNS_MAX);
        ldns_pkt_set_edns_do(response, ldns_pkt_edns_do(query));
    }
    if (ldns_pkt_qdcount(query) != 1)
        return response;
    ldns_rr *question = ldns_rr_clone(ldns_rr_list_rr(ldns_pkt_question(query), 0));
    if (question != NULL && ldns_pkt_push_rr(response, LDNS_SECTION_QUESTION, question))
        return response;
    ldns_rr_free(question);
    ldns_pkt_free(response);
    return NULL;
}

static bool is_supported(const ldns_rr *question)
{
    ldns_rr_class rr_class = ldns_rr_get_class(question);
    ldns_rr_type type = ldns_rr_get_type(question);
    return (rr_class == LDNS_RR_CLASS_IN || rr_class == LDNS_RR_CLASS_ANY) &&
           type != LDNS_RR_TYPE_AXFR && type != LDNS_RR_TYPE_IXFR;
}

static void fill_response(const struct glbp_snapshot *snapshot, const struct glbp_query *received,
                          const ldns_pkt *query, ldns_pkt *response)
{
    const ldns_rr *question = ldns_rr_list_rr(ldns_pkt_question(query), 0);
    if (ldns_pkt_edns_version(query) != 0)
        ldns_pkt_set_edns_extended_rcode(response, BADVERS_UPPER);
    else if (ldns_pkt_get_opcode(query) != LDNS_PACKET_QUERY)
        ldns_pkt_set_rcode(response, LDNS_RCODE_NOTIMPL);
    else if (ldns_pkt_qdcount(query) != 1)
        ldns_pkt_set_rcode(response, LDNS_RCODE_FORMERR);
    else if (!is_supported(question))
        ldns_pkt_set_rcode(response, LDNS_RCODE_REFUSED);
    else if (received->rate_limited)
        ldns_pkt_set_tc(response, true);
    else
        glbp_zone_answer(snapshot, received->mono_ms, question, response);
}

/* ---- encoding ---- */

static size_t size_limit(const ldns_pkt *query, bool udp)
{
    if (!udp)
        return GLBP_RESPONDER_RESPONSE_MAX - TCP_PREFIX;
    size_t offered = ldns_pkt_edns_udp_size(query);
    if (offered < UDP_PLAIN_MAX)
        return UDP_PLAIN_MAX;
    return offered < UDP_EDNS_MAX ? offered : UDP_EDNS_MAX;
}

/* Returns the length, or 0 if it exceeds `max`. */
static size_t encode(const ldns_pkt *packet, size_t max, uint8_t *ret)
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

static void clear_section(ldns_pkt *packet, ldns_pkt_section section, ldns_rr_list *records)
{
    while (ldns_rr_list_rr_count(records) > 0)
        ldns_rr_free(ldns_rr_list_pop_rr(records));
    ldns_pkt_set_section_count(packet, section, 0);
}

/* Additional records are optional (RFC 2181), so they are dropped first. A truncated
 * response has no records: a client might mistake a part of the pool for all of it. */
static size_t encode_to_fit(ldns_pkt *response, size_t max, uint8_t *ret)
{
    size_t len = encode(response, max, ret);
    if (len > 0)
        return len;
    clear_section(response, LDNS_SECTION_ADDITIONAL, ldns_pkt_additional(response));
    len = encode(response, max, ret);
    if (len > 0)
        return len;
    clear_section(response, LDNS_SECTION_ANSWER, ldns_pkt_answer(response));
    clear_section(response, LDNS_SECTION_AUTHORITY, ldns_pkt_authority(response));
    ldns_pkt_set_tc(response, true);
    return encode(response, max, ret);
}

static size_t measure(const uint8_t *bytes, size_t len)
{
    size_t whole = len < TCP_PREFIX ? 0 : TCP_PREFIX + (size_t)ldns_read_uint16(bytes);
    return len >= whole ? whole : 0;
}

static size_t answer(const struct glbp_snapshot *snapshot, const struct glbp_query *question,
                     uint8_t ret[GLBP_RESPONDER_RESPONSE_MAX])
{
    size_t prefix = question->udp ? 0 : TCP_PREFIX;
    ldns_pkt *query = parse(question->bytes + prefix, question->len - prefix);
    if (query == NULL)
        return 0;
    size_t len = 0;
    ldns_pkt *response = ldns_pkt_qr(query) ? NULL : begin_response(query);
    if (response != NULL) {
        fill_response(snapshot, question, query, response);
        len = encode_to_fit(response, size_limit(query, question->udp), ret + prefix);
        ldns_pkt_free(response);
    }
    ldns_pkt_free(query);
    if (len == 0 || question->udp)
        return len;
    ldns_write_uint16(ret, (uint16_t)len);
    return len + prefix;
}

const struct glbp_responder_kind glbp_dns = {
    .key = "dns.listen", .udp = true, .persistent = true, .measure = measure, .answer = answer};
