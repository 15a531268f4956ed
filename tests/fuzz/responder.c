/*
 * Fuzzes the responders with one HAProxy agent check or DNS query.
 *
 * The first byte selects 0 HAProxy, 1 DNS over TCP, 2 DNS over UDP or 3 rate-limited UDP; adding 4
 * enables dns.cname. The rest is the query.
 */
#include <stdlib.h>
#include <string.h>

#include <ldns/ldns.h>

#include "agent/modes/responder/responder.h"
#include "tests/fuzz/fuzz.h"

#define NOW_MS 1000

static struct glbp_snapshot *make_snapshot(bool cname)
{
    struct glbp_gateway gateways[] = {
        {.node = "bff-1", .slot = 1, .url = "http://10.0.0.1:3000", .weight = 100},
        {.node = "bff-2", .slot = 2, .url = "https://bff-2.example.com/base", .weight = 7},
        {.node = "bff-3.fra", .slot = 3, .url = "http://[fd00::3]", .state = GLBP_GATEWAY_DOWN},
    };
    struct glbp_table table = {
        .stamp = {.term = 1, .version = 1, .avg = "bff-1"}, .n = 3, .gateways = gateways};
    struct glbp_config *config = NULL;
    static const char text[] = "{\"auth\": {\"keys\": []}}";
    FUZZ_REQUIRE(glbp_config_parse(text, sizeof(text) - 1, "gateway.json", stderr, &config) == 0);
    config->dns.cname = cname;
    gateways[0].agent = gateways[1].agent = GLBP_AGENT_LIVE;
    struct glbp_snapshot *snapshot = glbp_snapshot_new(config);
    FUZZ_REQUIRE(snapshot != NULL);
    snapshot->groups[0].pool = glbp_pool_doc_new(&table, 0, "");
    FUZZ_REQUIRE(snapshot->groups[0].pool != NULL);
    glbp_pool_doc_confirm(snapshot->groups[0].pool, NOW_MS, true);
    return snapshot;
}

static void check_dns(const uint8_t *answer, size_t len, const struct glbp_query *query)
{
    ldns_pkt *packet = NULL;
    size_t prefix = query->udp ? 0 : 2;
    FUZZ_REQUIRE(ldns_wire2pkt(&packet, answer + prefix, len - prefix) == LDNS_STATUS_OK);
    FUZZ_REQUIRE(!query->udp || len <= (ldns_pkt_edns(packet) ? 1232U : 512U));
    FUZZ_REQUIRE(ldns_pkt_qr(packet));
    FUZZ_REQUIRE(!query->rate_limited || ldns_pkt_ancount(packet) == 0);
    ldns_pkt_free(packet);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct glbp_snapshot *snapshots[2];
    if (size < 2 || size > GLBP_QUERY_MAX)
        return 0;
    unsigned how = data[0] % 4;
    bool cname = (data[0] & 4) != 0;
    if (snapshots[cname] == NULL)
        snapshots[cname] = make_snapshot(cname);
    uint8_t *exact = malloc(size - 1); /* exact size, so that ASan detects overreads */
    FUZZ_REQUIRE(exact != NULL);
    memcpy(exact, data + 1, size - 1);
    struct glbp_query query = {exact, size - 1, how >= 2, how == 3, NOW_MS};
    const struct glbp_responder_kind *kind = how == 0 ? &glbp_haproxy : &glbp_dns;
    if (how < 2)
        query.len = kind->measure(exact, size - 1);
    uint8_t answer[GLBP_RESPONDER_RESPONSE_MAX];
    size_t len = query.len > 0 ? kind->answer(snapshots[cname], &query, answer) : 0;
    FUZZ_REQUIRE(len <= sizeof(answer));
    if (len > 0 && how == 0)
        FUZZ_REQUIRE(answer[len - 1] == '\n');
    else if (len > 0)
        check_dns(answer, len, &query);
    free(exact);
    return 0;
}
