/* Checks the golden files in tests/golden/wire. Each has one datagram's annotated bytes, its
 * decoded fields, and whether encoding those gives the same bytes. `unit-wire --rewrite`
 * regenerates them; review the diff. */
#define _POSIX_C_SOURCE 200809L

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/wire/dissect.h"
#include "tests/unit/wire/packet.h"

#define READING "\n[reading]\n"
#define AGAIN   "\n[packed again]\n"

static struct glbp_message msg;

/* ---- the datagrams ---- */

static void fill_addr(const char *address, struct glbp_addr *ret)
{
    require(glbp_addr_parse(address, strlen(address), ret));
    ret->port = 3222;
}

static void fill_common(enum glbp_kind kind, const char *node)
{
    memset(&msg, 0, sizeof(msg));
    msg.kind = kind;
    msg.group = 10;
    snprintf(msg.node, sizeof(msg.node), "%s", node);
    msg.incarnation = UINT64_C(1796000000000);
    msg.seq = 1;
}

/* The first hello of a node that has just entered Listen. */
static void fill_minimal(void)
{
    fill_common(GLBP_HELLO, "bff-1");
    msg.report = (struct glbp_report){.state = GLBP_LISTEN,
                                      .priority = 100,
                                      .hello_ms = 250,
                                      .hold_ms = 1000,
                                      .flags = GLBP_FLAG_SOLICIT | GLBP_FLAG_UNCHECKED,
                                      .url = "http://10.0.0.11:3000",
                                      .weight_max = 100};
    fill_addr("10.0.0.11", &msg.report.addr);
}

static void fill_active(void)
{
    fill_minimal();
    msg.seq = 90210;
    msg.report.state = GLBP_ACTIVE;
    msg.report.flags = GLBP_FLAG_PREEMPT | GLBP_FLAG_HEALTHY;
    msg.report.term = UINT64_C(1796000001234);
    msg.report.stamp = (struct glbp_stamp){.term = msg.report.term, .avg = "bff-1", .version = 17};
    msg.report.weight = 100;
    msg.report.latency_us = 1480;
    msg.heard_n = 2;
    msg.heard[0] = (struct glbp_seen){glbp_node_id("bff-2", 1), 90001, 250};
    msg.heard[1] = (struct glbp_seen){glbp_node_id("bff-3", 1), 77, 30};
    msg.follows = (struct glbp_claim_ref){.present = true,
                                          .node = "bff-1",
                                          .incarnation = msg.incarnation,
                                          .seq = msg.seq,
                                          .since = msg.report.term,
                                          .followers = 2};
}

/* An IPv6 standby's hello, with most optional keys and extreme values. */
static void fill_full(void)
{
    fill_common(GLBP_HELLO, "bff-2");
    msg.seq = GLBP_UINT53_MAX;
    msg.report = (struct glbp_report){
        .state = GLBP_STANDBY,
        .priority = 255,
        .hello_ms = 50,
        .hold_ms = 600000,
        .flags = 0xff,
        .term = GLBP_UINT53_MAX,
        .stamp = {.term = UINT64_C(1796000001234), .avg = "bff-1", .version = 17},
        .url = "https://bff-2.shop.example.com:8443/base",
        .agent_url = "https://bff-2.shop.example.com/pool/web",
        .weight = 50,
        .weight_max = 65535,
        .latency_us = UINT32_MAX,
        .key = UINT32_MAX,
        .fingerprint = UINT32_MAX,
        .version = "0.1.0",
        .labels = "site=fra,version=2.4.1"};
    fill_addr("2001:db8::12", &msg.report.addr);
    msg.heard_n = 1;
    msg.heard[0] = (struct glbp_seen){glbp_node_id("bff-1", 1), 90210, 4000000000};
    msg.ask_n = 2;
    msg.ask[0] = glbp_node_id("bff-3", 1);
    msg.ask[1] = 5;
    msg.follows = (struct glbp_claim_ref){.present = true,
                                          .node = "bff-1",
                                          .incarnation = UINT64_C(1796000000000),
                                          .seq = 90210,
                                          .since = UINT64_C(1796000001234),
                                          .followers = 2,
                                          .age_ms = 250};
    msg.unproven_n = 1;
    msg.unproven[0] = (struct glbp_seen){glbp_node_id("bff-4", 1), 3, 0};
}

/* A hello that notifies bff-9 of its rejected incarnation. */
static void fill_echo(void)
{
    fill_minimal();
    msg.echo = (struct glbp_echo){.present = true,
                                  .node = "bff-9",
                                  .refused = UINT64_C(1795999999999),
                                  .held = UINT64_C(1796000000000)};
}

static void fill_goodbye(void)
{
    fill_common(GLBP_GOODBYE, "bff-1");
    msg.report.flags = GLBP_FLAG_LEAVES;
}

/* bff-3 forwards a hello of bff-1. */
static void fill_relay(void)
{
    static uint8_t hello[GLBP_PAYLOAD_MAX];
    fill_minimal();
    int len = glbp_message_pack(&msg, hello, sizeof(hello));
    require(len > 0);
    fill_common(GLBP_RELAY, "bff-3");
    msg.hops = 1;
    msg.relayed = hello;
    msg.relayed_len = (size_t)len;
}

static struct glbp_gateway gateways[2];
static struct glbp_table table;

static void fill_slice(void)
{
    fill_active();
    msg.kind = GLBP_SLICE;
    gateways[0] = (struct glbp_gateway){.node = "bff-1",
                                        .slot = 1,
                                        .url = "http://10.0.0.11:3000",
                                        .agent_url = "http://10.0.0.11:8080/pool/web",
                                        .weight = 100,
                                        .latency_us = 1480,
                                        .agent = GLBP_AGENT_LIVE,
                                        .state = GLBP_GATEWAY_ACTIVE,
                                        .reported_flags = GLBP_FLAG_HEALTHY,
                                        .labels = "site=fra"};
    gateways[1] = (struct glbp_gateway){.node = "bff-2",
                                        .slot = 2,
                                        .url = "http://10.0.0.12:3000",
                                        .weight = 50,
                                        .agent = GLBP_AGENT_LOST,
                                        .state = GLBP_GATEWAY_SUSPECT,
                                        .reported_flags = GLBP_FLAG_HEALTHY};
    fill_addr("10.0.0.11", &gateways[0].addr);
    fill_addr("10.0.0.12", &gateways[1].addr);
    table = (struct glbp_table){.stamp = msg.report.stamp,
                                .head = {.group_name = "web",
                                         .standby = "bff-2",
                                         .flags = GLBP_HEAD_MAJORITY,
                                         .refresh_ms = 5000,
                                         .hold_ms = 1000},
                                .n = 2,
                                .gateways = gateways};
}

static void fill_advice(void)
{
    fill_minimal();
    msg.cluster = glbp_name_tag("shop");
    msg.report.check = (struct glbp_peer_check){"/health", 2000, 2};
    msg.report.panic_weight = 100;
    msg.report.evict = glbp_name_tag("bff-3");
}

static void fill_slow_start(void)
{
    fill_slice();
    gateways[0].check = (struct glbp_peer_check){"/health", 2000, 2};
    gateways[1].ramp_step = 5;
    gateways[1].full_weight = 100;
}

static void fill_draining_hello(void)
{
    fill_minimal();
    msg.report.flags |= GLBP_FLAG_DRAINING | GLBP_FLAG_PROBE;
    msg.report.drain_ticket = 1796000005000;
    msg.report.leader_reach = GLBP_REACH_RESPONDED;
}

static void fill_draining_slice(void)
{
    fill_slice();
    for (size_t i = 0; i < 2; i++) {
        gateways[i].state = GLBP_GATEWAY_DRAINING;
        gateways[i].drain_ticket = 1796000005000 + i;
        gateways[i].reach = GLBP_REACH_RESPONDED;
    }
    gateways[0].withheld_weight = gateways[0].weight;
    gateways[0].weight = 0;
}

static void fill_seek(void)
{
    fill_common(GLBP_SEEK, "bff-1");
    msg.cluster = glbp_name_tag("shop");
    msg.ask_n = 1;
    msg.ask[0] = glbp_node_id("bff-3", 1);
}

static const struct golden {
    const char *name, *title;
    void (*fill)(void);   /* sets msg and, for a slice, table */
    const char *appended; /* unknown keys to append, as text for packet_parse() */
    bool is_signed;
} goldens[] = {
    {"hello-minimal", "the first hello of a node in Listen", fill_minimal, "", false},
    {"hello-active", "a hello of the AVG", fill_active, "", false},
    {"hello-full", "a hello of a standby with all that a hello can say", fill_full, "", false},
    {"hello-signed", "the first hello, signed: cluster \"shop\", key 258 of 32 bytes 0x5a",
     fill_minimal, "", true},
    {"echo", "a hello that answers a refused incarnation", fill_echo, "", false},
    {"unknown-keys", "a hello of a later version: two keys more", fill_minimal,
     "64 a3 'new' | 65 92 07 91 c0", false},
    {"slice", "a table of two gateways", fill_slice, "", false},
    {"resign", "the last word of a process whose gateway ends with it", fill_goodbye, "", false},
    {"relay", "a hello on its way to an AVG that does not hear its sender", fill_relay, "", false},
    {"hello-advice", "a hello with a cluster tag, a check, a panic weight and an eviction",
     fill_advice, "", false},
    {"hello-draining", "a hello with a drain ticket and a probe result", fill_draining_hello, "",
     false},
    {"slice-draining", "a table in which both gateways drain", fill_draining_slice, "", false},
    {"slice-slow-start", "a table with a check and a gateway in slow start", fill_slow_start, "",
     false},
    {"seek", "a seek for a long-lost member", fill_seek, "", false},
};

static struct glbp_keychain *chain_of(bool is_signed)
{
    struct glbp_key key = {.id = 258, .accept_until_ms = UINT64_MAX, .send_until_ms = UINT64_MAX};
    struct glbp_keychain *chain = NULL;
    void *mem = malloc(glbp_keychain_size());
    require(mem != NULL);
    memset(key.bytes, 0x5a, sizeof(key.bytes));
    require(glbp_keychain_init(mem, "shop", GLBP_AUTH_ENFORCE, &key, is_signed, &chain) == 0);
    return chain;
}

/* Packs msg (and table) and seals it. Returns the datagram's length. */
static size_t pack(bool is_signed, const char *appended, uint8_t datagram[GLBP_DATAGRAM_MAX])
{
    uint8_t *payload = datagram + GLBP_HEADER_LEN;
    struct glbp_keychain *chain = chain_of(is_signed);
    unsigned more = 0;
    size_t next = 0;
    int packed;
    if (msg.kind == GLBP_SLICE)
        packed = glbp_slice_pack(&msg, &table, 0, payload, GLBP_PAYLOAD_MAX, &next);
    else if (msg.kind == GLBP_RELAY)
        packed = glbp_relay_pack(&msg, payload, GLBP_PAYLOAD_MAX);
    else
        packed = glbp_message_pack(&msg, payload, GLBP_PAYLOAD_MAX);
    require(packed > 0);
    size_t len = (size_t)packed;
    len += packet_parse(appended, payload + len, GLBP_PAYLOAD_MAX - len, &more);
    if (more > 0) {
        require(payload[0] == 0xde); /* a map of more than 15 pairs */
        payload[2] = (uint8_t)(payload[2] + more);
    }
    packed = glbp_envelope_seal(chain, is_signed ? 258 : 0, datagram, len);
    require(packed > 0);
    glbp_keychain_fini(chain);
    free(chain);
    return (size_t)packed;
}

/* ---- their decoded form ---- */

static void print_addr(FILE *out, const struct glbp_addr *addr)
{
    char text[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(addr, text);
    fprintf(out, "%s port %u", text, addr->port);
}

static void print_seen(FILE *out, const char *name, const struct glbp_seen *seen, size_t n)
{
    for (size_t i = 0; i < n; i++)
        fprintf(out, "%s %016llx seq %llu age_ms %u\n", name, (unsigned long long)seen[i].id,
                (unsigned long long)seen[i].seq, seen[i].age_ms);
}

static void print_hello(FILE *out)
{
    const struct glbp_report *report = &msg.report;
    const struct glbp_claim_ref *follows = &msg.follows;
    fprintf(out, "state %s\npriority %u\nhello_ms %u\nhold_ms %u\nflags 0x%02x\n",
            glbp_state_name(report->state), report->priority, report->hello_ms, report->hold_ms,
            report->flags);
    fprintf(out, "url %s\nweight %u of %u\nlatency_us %u\n", report->url, report->weight,
            report->weight_max, report->latency_us);
    print_seen(out, "heard", msg.heard, msg.heard_n);
    for (size_t i = 0; i < msg.ask_n; i++)
        fprintf(out, "ask %016llx\n", (unsigned long long)msg.ask[i]);
    if (follows->present)
        fprintf(out, "follows %s incarnation %llu seq %llu since %llu followers %u age_ms %u\n",
                follows->node, (unsigned long long)follows->incarnation,
                (unsigned long long)follows->seq, (unsigned long long)follows->since,
                follows->followers, follows->age_ms);
    print_seen(out, "unproven", msg.unproven, msg.unproven_n);
    if (msg.echo.present)
        fprintf(out, "echo %s refused %llu held %llu\n", msg.echo.node,
                (unsigned long long)msg.echo.refused, (unsigned long long)msg.echo.held);
    fprintf(out, "agent_url \"%s\" labels \"%s\"\n", report->agent_url, report->labels);
    fprintf(out, "version \"%s\" key %u fingerprint %u\n", report->version, report->key,
            report->fingerprint);
}

/* Also puts the gateways into the table, for packing them again. */
static void print_slice(FILE *out)
{
    const struct glbp_head *head = &msg.head;
    table = (struct glbp_table){.stamp = msg.report.stamp, .head = *head, .gateways = gateways};
    fprintf(out, "total %u first %u\n", msg.total, msg.first);
    fprintf(out, "head %s standby %s flags 0x%02x %s refresh_ms %u hold_ms %u\n", head->group_name,
            head->standby, head->flags, glbp_load_balancing_name(head->load_balancing),
            head->refresh_ms, head->hold_ms);
    for (; glbp_entry_next(&msg.entries, &gateways[table.n]); table.n++) {
        const struct glbp_gateway *gateway = &gateways[table.n];
        fprintf(out, "gateway %s slot %u ", gateway->node, gateway->slot);
        print_addr(out, &gateway->addr);
        fprintf(out, " url %s agent_url \"%s\" weight %u latency_us %u", gateway->url,
                gateway->agent_url, gateway->weight, gateway->latency_us);
        fprintf(out, " agent %u %s word 0x%02x labels \"%s\"\n", gateway->agent,
                glbp_gateway_state_name(gateway->state), gateway->reported_flags, gateway->labels);
    }
}

/* Verifies and decodes the datagram into msg and table, and prints the result. */
static void print_reading(FILE *out, const uint8_t *datagram, size_t len, bool with_key)
{
    static const char *const kinds[] = {"hello", "slice", "resign", "relay", "seek"};
    struct glbp_keychain *chain = chain_of(with_key);
    bool is_signed = false;
    enum glbp_reject reason = glbp_envelope_open(chain, 0, datagram, len, &is_signed);
    glbp_keychain_fini(chain);
    free(chain);
    if (reason == GLBP_ACCEPTED)
        reason = packet_read(datagram + GLBP_HEADER_LEN, len - GLBP_HEADER_LEN, &msg);
    fprintf(out, "%s%s\n", glbp_reject_name(reason), is_signed ? ", signed" : ", unsigned");
    if (reason != GLBP_ACCEPTED)
        return;
    fprintf(out, "kind %s\ngroup %u\nnode %s\nincarnation %llu\nseq %llu\nid %016llx\n",
            kinds[msg.kind], msg.group, msg.node, (unsigned long long)msg.incarnation,
            (unsigned long long)msg.seq, (unsigned long long)msg.id);
    if (msg.kind == GLBP_GOODBYE)
        fprintf(out, "flags 0x%02x\n", msg.report.flags);
    if (msg.kind == GLBP_RELAY)
        fprintf(out, "hops %u\nhello %zu bytes\n", msg.hops, msg.relayed_len);
    if (msg.kind == GLBP_GOODBYE || msg.kind == GLBP_RELAY)
        return;
    fprintf(out, "address ");
    print_addr(out, &msg.report.addr);
    fprintf(out, "\nterm %llu\nstamp %llu \"%s\" %llu\n", (unsigned long long)msg.report.term,
            (unsigned long long)msg.report.stamp.term, msg.report.stamp.avg,
            (unsigned long long)msg.report.stamp.version);
    if (msg.kind == GLBP_HELLO)
        print_hello(out);
    else
        print_slice(out);
}

/* The text of a golden file for these bytes. The caller frees it. */
static char *describe(const struct golden *golden, const uint8_t *datagram, size_t len)
{
    size_t text_len;
    char *text = NULL;
    FILE *out = open_memstream(&text, &text_len);
    require(out != NULL);
    fprintf(out, "# %s\n\n", golden->title);
    dissect(out, datagram, len);
    fputs(READING, out);
    print_reading(out, datagram, len, golden->is_signed);
    uint8_t again[GLBP_DATAGRAM_MAX];
    size_t again_len = pack(golden->is_signed, "", again);
    fputs(AGAIN, out);
    fputs(again_len == len && memcmp(again, datagram, len) == 0
              ? "the same bytes\n"
              : "without the keys that are unknown\n",
          out);
    require(fclose(out) == 0);
    return text;
}

/* ---- the files ---- */

static FILE *open_golden(const struct golden *golden, const char *mode)
{
    char path[512];
    snprintf(path, sizeof(path), "%s/wire/%s.txt", GLBP_GOLDEN_DIR, golden->name);
    FILE *file = fopen(path, mode);
    if (file == NULL)
        fprintf(stderr, "%s: %s\n", path, strerror(errno));
    return file;
}

int golden_rewrite(void)
{
    uint8_t datagram[GLBP_DATAGRAM_MAX];
    int result = 0;
    for (size_t i = 0; i < ROWS(goldens); i++) {
        FILE *file = open_golden(&goldens[i], "w");
        goldens[i].fill();
        size_t len = pack(goldens[i].is_signed, goldens[i].appended, datagram);
        char *text = describe(&goldens[i], datagram, len);
        if (file == NULL || fputs(text, file) == EOF)
            result = 1;
        if (file != NULL && fclose(file) != 0)
            result = 1;
        free(text);
    }
    return result;
}

/* The file's bytes must decode as the file states, and equal what the encoder produces now. */
START_TEST(the_golden_file_matches)
{
    const struct golden *golden = &goldens[_i];
    static char text[1 << 15];
    FILE *file = open_golden(golden, "r");
    ck_assert_msg(file != NULL, "%s: no such file; unit-wire --rewrite makes it", golden->name);
    text[fread(text, 1, sizeof(text) - 1, file)] = '\0';
    ck_assert_int_eq(fclose(file), 0);
    char *reading = strstr(text, READING);
    ck_assert_ptr_nonnull(reading);
    *reading = '\0';
    uint8_t datagram[GLBP_DATAGRAM_MAX];
    size_t len = packet_parse(text, datagram, sizeof(datagram), NULL);
    *reading = '\n';

    char *described = describe(golden, datagram, len);
    ck_assert_str_eq(described, text);
    free(described);
    golden->fill();
    uint8_t today[GLBP_DATAGRAM_MAX];
    ck_assert_uint_eq(pack(golden->is_signed, golden->appended, today), len);
    ck_assert_mem_eq(today, datagram, len);
}
END_TEST

Suite *golden_suite(void)
{
    Suite *suite = suite_create("golden");
    TCase *tcase = tcase_create("golden");
    tcase_add_loop_test(tcase, the_golden_file_matches, 0, (int)ROWS(goldens));
    suite_add_tcase(suite, tcase);
    return suite;
}
