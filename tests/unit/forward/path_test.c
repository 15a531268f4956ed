/* Rule V15: the verdict over many rounds, and the path test on a simulated link. */
#include <netinet/tcp.h>
#include <string.h>

#include "agent/modes/forward/firewall.h"
#include "agent/modes/forward/path_tester.h"
#include "agent/modes/forward/refusal.h"
#include "tests/unit/forward/forward_test.h"

static const struct {
    const char *rounds; /* + works, - not tested, n lost in the network, s stateful firewall */
    enum glbp_path_state state;
    bool resets;
} histories[] = {
    {"------", GLBP_PATH_UNTESTED, false},
    {"n", GLBP_PATH_UNTESTED, false},
    {"nn", GLBP_PATH_NETWORK, false},
    {"+nn+nn+nn", GLBP_PATH_WORKS, false},
    {"+nnn------------", GLBP_PATH_NETWORK, false},
    {"+nnnnnnnnn", GLBP_PATH_NETWORK, false},
    {"+nnnnnnnnnn", GLBP_PATH_NETWORK, true},
    {"+nnnnnnnnnn+", GLBP_PATH_NETWORK, false},
    {"+ssssssssssss", GLBP_PATH_STATEFUL, false},
    {"+nnn++++n++++", GLBP_PATH_NETWORK, false},
    {"+nnn+++++", GLBP_PATH_WORKS, false},
    {"+nnn+++++nnn+++++++++", GLBP_PATH_NETWORK, false},
    {"+nnn+++++nnn++++++++++", GLBP_PATH_WORKS, false},
};

START_TEST(v15_only_lasting_evidence_changes_the_verdict)
{
    struct glbp_path_verdict verdict = {.resets = false};
    for (const char *at = histories[_i].rounds; *at != '\0'; at++) {
        enum glbp_path_state fault = *at == 's' ? GLBP_PATH_STATEFUL : GLBP_PATH_NETWORK;
        enum glbp_path_state other = *at == '+' ? GLBP_PATH_WORKS : GLBP_PATH_UNTESTED;
        glbp_path_verdict_add(&verdict, *at == 's' || *at == 'n' ? fault : other);
    }
    ck_assert_int_eq(verdict.state, histories[_i].state);
    ck_assert_int_eq(verdict.resets, histories[_i].resets);
}
END_TEST

static void add_rounds(struct glbp_path_verdict *verdict, enum glbp_path_state outcome, unsigned n)
{
    while (n-- > 0)
        glbp_path_verdict_add(verdict, outcome);
}

START_TEST(v15_relapses_double_the_recovery_up_to_320_rounds_until_the_path_is_stable)
{
    static const unsigned recoveries[] = {5, 10, 20, 40, 80, 160, 320, 5};
    struct glbp_path_verdict verdict = {.resets = false};
    for (size_t i = 0; i < sizeof(recoveries) / sizeof(*recoveries); i++) {
        add_rounds(&verdict, GLBP_PATH_NETWORK, 3);
        add_rounds(&verdict, GLBP_PATH_WORKS, recoveries[i] - 1);
        ck_assert_int_eq(verdict.state, GLBP_PATH_NETWORK);
        add_rounds(&verdict, GLBP_PATH_WORKS, 1);
        ck_assert_int_eq(verdict.state, GLBP_PATH_WORKS);
    }
}
END_TEST

/* The faults are those of the first host. */
static const struct scenario {
    size_t n;
    enum glbp_path_state fault, verdict;
    unsigned closed, silent; /* bit sets of the hosts that refuse port 443, or ignore all SYNs */
    uint64_t declined;
} scenarios[] = {
    {2, GLBP_PATH_WORKS, GLBP_PATH_WORKS, 0, 0, 0},
    {3, GLBP_PATH_WORKS, GLBP_PATH_WORKS, 0, 0, 0},
    {2, GLBP_PATH_QUEUE, GLBP_PATH_QUEUE, 0, 0, 0},
    {3, GLBP_PATH_NETWORK, GLBP_PATH_NETWORK, 0, 0, 0},
    {2, GLBP_PATH_STATEFUL, GLBP_PATH_STATEFUL, 0, 0, 0},
    {3, GLBP_PATH_STATEFUL, GLBP_PATH_STATEFUL, 0, 0, 0},
    {2, GLBP_PATH_WORKS, GLBP_PATH_WORKS, 1, 0, 2},
    {3, GLBP_PATH_WORKS, GLBP_PATH_WORKS, 7, 0, 0},
    {3, GLBP_PATH_NETWORK, GLBP_PATH_UNTESTED, 0, 7, 0},
};

static const struct scenario *scenario;
static struct glbp_path_tester tests[3];
static uint64_t now_ms;

static void respond(size_t server, const struct glbp_raw_segment *syn)
{
    if ((scenario->silent >> server & 1) != 0)
        return;
    bool closed = syn->to.port == 443 && (scenario->closed >> server & 1) != 0;
    struct glbp_raw_segment response = {.from = syn->to,
                                        .to = syn->from,
                                        .acknowledgement = syn->sequence + 1,
                                        .flags = TH_ACK | (closed ? TH_RST : TH_SYN)};
    glbp_path_tester_hear(&tests[syn->from.ip[15] - 1], &response, false);
}

static void relay(size_t host, struct glbp_raw_segment syn)
{
    enum glbp_path_state fault = host == 0 ? scenario->fault : GLBP_PATH_WORKS;
    size_t next = (host + 1) % scenario->n;
    syn.ttl = 1;
    if (fault != GLBP_PATH_QUEUE && tests[host].watch_rounds > 0)
        glbp_path_tester_hear(&tests[host], &syn, true);
    if (fault == GLBP_PATH_QUEUE || fault == GLBP_PATH_NETWORK)
        return;
    glbp_path_tester_hear(&tests[next], &syn, false);
    if (syn.from.ip[15] != next + 1)
        respond(next, &syn);
}

/* Each segment is written and read, as on a real link. */
static int deliver(void *ctx, const struct glbp_raw_segment *sent, const struct glbp_addr *hop)
{
    (void)ctx;
    uint8_t bytes[GLBP_SEGMENT_MAX];
    struct glbp_raw_segment segment;
    size_t len = glbp_raw_write_segment(sent, bytes);
    ck_assert(!glbp_raw_read_segment(bytes, len - 1, &segment));
    ck_assert(glbp_raw_read_segment(bytes, len, &segment));
    if (hop == NULL)
        return 0;
    size_t host = hop->ip[15] - 1U;
    if (host == 0 && scenario->fault == GLBP_PATH_STATEFUL && segment.flags == TH_ACK)
        return 0;
    glbp_path_tester_hear(&tests[host], &segment, false);
    if (segment.window == GLBP_PATH_TRIAL_WINDOW)
        relay(host, segment);
    else if (segment.flags == TH_SYN && segment.ttl == 1)
        respond(host, &segment);
    return 0;
}

/* routed: the bit set of the hosts that have a default route. */
static void start(const struct scenario *chosen, bool v6, unsigned routed)
{
    static const struct glbp_ports ports = {.n = 2, .items = {80, 443}};
    struct glbp_addresses addresses = virtual_addresses(1, 1);
    scenario = chosen;
    now_ms = 0;
    for (size_t i = 0; i < scenario->n; i++) {
        struct glbp_roster roster = healthy_roster(scenario->n);
        struct glbp_plan plan = {.current = false};
        plan_for(&plan, &addresses, &roster, i);
        tests[i] = (struct glbp_path_tester){
            .service = addresses.items[v6 ? 1 : 0], .ports = &ports, .send = deliver};
        glbp_path_tester_follow(&tests[i], &roster, &plan, (routed >> i & 1) != 0);
    }
}

static void run_rounds(uint64_t rounds)
{
    for (uint64_t end_ms = now_ms + rounds * GLBP_PATH_ROUND_MS; now_ms < end_ms; now_ms += 50)
        for (size_t i = 0; i < scenario->n; i++)
            if (now_ms >= tests[i].due_ms)
                glbp_path_tester_step(&tests[i], now_ms);
}

START_TEST(v15_a_fault_is_found_on_its_own_host_alone)
{
    start(&scenarios[_i / 2], _i % 2 == 1, ~1U);
    run_rounds(8);
    ck_assert_int_eq(tests[0].verdict.state, scenario->verdict);
    ck_assert_int_eq(tests[1].hosts[0].state, scenario->verdict);
    ck_assert(!glbp_path_is_fault(tests[1].verdict.state));
    for (size_t i = 0; i < scenario->n; i++) {
        ck_assert_uint_eq(glbp_path_tester_closed_ports(&tests[i], 0), scenario->declined);
        ck_assert_uint_eq(glbp_path_tester_closed_ports(&tests[i], 1), 0);
        ck_assert(glbp_path_tester_lacks_route(&tests[i], 0));
        ck_assert(!glbp_path_tester_lacks_route(&tests[i], 1));
    }
}
END_TEST

START_TEST(v15_no_trial_is_sent_to_a_host_whose_successor_ignored_the_direct_syn)
{
    static const struct scenario second_is_silent = {.n = 3, .fault = GLBP_PATH_WORKS, .silent = 2};
    start(&second_is_silent, false, ~0U);
    run_rounds(3);
    ck_assert_uint_eq(tests[2].hosts[0].trial.source_port, 0);
    ck_assert_uint_ne(tests[1].hosts[2].trial.source_port, 0);
}
END_TEST

/* The first round tests port 443. */
START_TEST(v15_a_port_is_closed_after_two_refusals)
{
    static const struct scenario first_refuses = {.n = 3, .fault = GLBP_PATH_WORKS, .closed = 1};
    start(&first_refuses, false, ~0U);
    run_rounds(1);
    ck_assert_uint_eq(glbp_path_tester_closed_ports(&tests[1], 0), 0);
    run_rounds(1);
    ck_assert_uint_eq(glbp_path_tester_closed_ports(&tests[1], 0), 2);
}
END_TEST

START_TEST(v15_a_default_route_is_not_missed_if_no_host_has_one)
{
    start(&scenarios[0], false, 0);
    run_rounds(3);
    ck_assert(!glbp_path_tester_lacks_route(&tests[0], 0));
    ck_assert(!glbp_path_tester_lacks_route(&tests[0], 1));
}
END_TEST

START_TEST(a_refusal_is_recognised_only_for_its_node_and_port)
{
    const struct glbp_addr service = {.ip = {0xfd, [15] = 1}};
    char text[GLBP_HOLDERS_WARNING_SIZE];
    glbp_refusal_warning("bff-10", &service, 8080, text);
    ck_assert(glbp_refusal_matches(text, "bff-10", 8080));
    ck_assert(!glbp_refusal_matches(text, "bff-1", 8080));
    ck_assert(!glbp_refusal_matches(text, "ff-10", 8080));
    ck_assert(!glbp_refusal_matches(text, "bff-10", 80));
}
END_TEST

/* The warning is cut off at its end then. */
START_TEST(a_refusal_is_recognised_with_the_longest_name_and_address)
{
    char node[GLBP_NODE_SIZE] = "", text[GLBP_HOLDERS_WARNING_SIZE];
    memset(node, 'n', sizeof(node) - 1);
    struct glbp_addr service = {};
    memset(service.ip, 0xfd, sizeof(service.ip));
    ck_assert(glbp_refusal_matches(glbp_refusal_warning(node, &service, 65535, text), node, 65535));
}
END_TEST

START_TEST(the_refusal_of_a_forwarder_of_0_19_0_is_recognised)
{
    ck_assert(glbp_refusal_matches(
        "bff-2 refuses connections to 10.0.0.101 port 443, which other hosts accept; make it "
        "listen on the wildcard address too (for nginx, see "
        "modes/setup.md#listen-on-all-addresses)",
        "bff-2", 443));
}
END_TEST

static const struct {
    char script[64];
    unsigned line;
} scripts[] = {
    {"#!/usr/sbin/nft -f\n\nflush ruleset\n", 3},
    {"table ip a;  flush\truleset ip6 # all", 1},
    {"# flush ruleset\nflush table inet filter\n", 0},
    {"flush ruleset inet\ncomment \"a; flush ruleset \"\n", 0},
};

START_TEST(a_flush_in_a_firewall_file_is_found)
{
    char text[sizeof(scripts->script)];
    memcpy(text, scripts[_i].script, sizeof(text));
    FILE *script = fmemopen(text, strlen(text), "r");
    ck_assert_uint_eq(glbp_firewall_find_flush(script), scripts[_i].line);
    fclose(script);
}
END_TEST

TCase *forward_path_tests(void)
{
    TCase *tcase = tcase_create("path");
    tcase_add_loop_test(tcase, v15_only_lasting_evidence_changes_the_verdict, 0,
                        sizeof(histories) / sizeof(*histories));
    tcase_add_loop_test(tcase, v15_a_fault_is_found_on_its_own_host_alone, 0,
                        2 * (sizeof(scenarios) / sizeof(*scenarios)));
    tcase_add_test(tcase, v15_no_trial_is_sent_to_a_host_whose_successor_ignored_the_direct_syn);
    tcase_add_test(tcase, v15_a_port_is_closed_after_two_refusals);
    tcase_add_test(tcase, v15_a_default_route_is_not_missed_if_no_host_has_one);
    tcase_add_test(tcase, a_refusal_is_recognised_only_for_its_node_and_port);
    tcase_add_test(tcase, a_refusal_is_recognised_with_the_longest_name_and_address);
    tcase_add_test(tcase, the_refusal_of_a_forwarder_of_0_19_0_is_recognised);
    tcase_add_loop_test(tcase, a_flush_in_a_firewall_file_is_found, 0,
                        sizeof(scripts) / sizeof(*scripts));
    tcase_add_test(tcase,
                   v15_relapses_double_the_recovery_up_to_320_rounds_until_the_path_is_stable);
    return tcase;
}
