/* The rules that keep a large group's work small: sending tables (rule R1), and probing while no
 * agent is heard (rule G5). */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "fixture.h"

#define MEMBERS 64

static struct peer peers[MEMBERS - 1];
static struct peer *heard[MEMBERS]; /* the peers that send hellos, up to a NULL */

/* Makes m the leader of `members` nodes, including itself. Its table has one slice for every four
 * gateways. */
static void lead_group_of(size_t members)
{
    fixture.config.max_members = MEMBERS;
    fixture.config.priority = 200;
    restart();
    memset(heard, 0, sizeof(heard));
    for (size_t i = 0; i < members - 1; i++) {
        char node[GLBP_NODE_SIZE];
        (void)snprintf(node, sizeof(node), "p%02zu", i);
        peers[i] = peer_of(node, (uint8_t)(100 + i));
        struct glbp_report *report = &peers[i].msg.report;
        (void)snprintf(report->url, sizeof(report->url), "http://p%02zu.example/%0200d", i, 0);
        heard[i] = &peers[i];
    }
    lead_followed(heard);
    wait_with_peers(HELLO, heard);
    ck_assert_uint_eq(current_table()->n, members);
    reset_counters();
}

static void tick(void)
{
    ck_assert_int_eq(step(&(struct glbp_input){.kind = GLBP_IN_TICK}), 0);
}

/* ---- tables ---- */

static void toggle_health(struct peer *peer)
{
    peer->msg.report.flags ^= GLBP_FLAG_HEALTHY;
    ck_assert_int_eq(send_hello(peer), GLBP_ACCEPTED);
}

/* Makes one change, and returns how many slices carry the new table. */
static size_t slices_of_one_table(void)
{
    toggle_health(&peers[0]);
    wait_ms(0);
    size_t slices = fixture.slices;
    ck_assert_uint_gt(slices, GLBP_OUT_SENDS);
    reset_counters();
    return slices;
}

START_TEST(r1_changes_between_two_ticks_are_sent_as_one_table)
{
    lead_group_of(MEMBERS);
    size_t slices = slices_of_one_table();
    for (size_t i = 1; i < MEMBERS - 1; i++)
        toggle_health(&peers[i]);
    wait_ms(0);
    ck_assert_uint_eq(fixture.slices, slices);
}
END_TEST

/* True if the last step sent the end of a table. */
static bool sent_last_slice(void)
{
    static struct glbp_message msg;
    for (size_t i = 0; i < fixture.out.sends_n; i++) {
        const struct glbp_send *send = &fixture.out.sends[i];
        ck_assert_int_eq(glbp_message_read(send->payload, send->len, &msg), GLBP_ACCEPTED);
        size_t end = msg.first;
        struct glbp_gateway entry;
        while (msg.kind == GLBP_SLICE && glbp_entry_next(&msg.entries, &entry))
            end++;
        if (msg.kind == GLBP_SLICE && end == msg.total)
            return true;
    }
    return false;
}

START_TEST(r1_a_change_before_every_tick_does_not_starve_a_large_table)
{
    lead_group_of(MEMBERS);
    size_t ticks = slices_of_one_table() / GLBP_OUT_SENDS + 1;
    size_t tables = 0;
    for (size_t i = 1; i <= 4 * ticks; i++) {
        toggle_health(&peers[i]);
        tick();
        tables += sent_last_slice();
    }
    ck_assert_uint_ge(tables, 4);
}
END_TEST

START_TEST(r1_a_change_during_a_large_table_follows_it_at_once)
{
    lead_group_of(MEMBERS);
    toggle_health(&peers[0]);
    tick();
    peers[1].msg.report.weight = 7; /* unlike a change of health, this makes no probe due */
    ck_assert_int_eq(send_hello(&peers[1]), GLBP_ACCEPTED);
    wait_ms(0);
    ck_assert_uint_eq(weight_of("p01"), 7);
    ck_assert(sent_last_slice());
}
END_TEST

/* ---- probes ---- */

static size_t probes_of[MEMBERS - 1];
static const char *failing = ""; /* the node whose gateway does not respond */

/* Answers the probes of the last step, and those that did not fit into its output. */
static void answer_probes(void)
{
    static struct glbp_probe asked[MEMBERS];
    size_t n = 0;
    for (size_t i = 0; i < n + fixture.out.probes_n; i++) {
        memcpy(asked + n, fixture.out.probes, fixture.out.probes_n * sizeof(asked[0]));
        n += fixture.out.probes_n;
        probes_of[strtoul(asked[i].node + 1, NULL, 10)]++;
        if (strcmp(asked[i].node, failing) == 0)
            probe_result(asked[i].node, GLBP_PROBE_FAILED, 0);
        else
            probe_result(asked[i].node, GLBP_PROBE_ANSWERED, 200);
    }
}

/* Like wait_with_peers(), but answers each probe. Returns the most probes during one hello. */
static size_t answer_for_hellos(size_t hellos)
{
    size_t most = 0;
    memset(probes_of, 0, sizeof(probes_of));
    for (size_t hello = 0; hello < hellos; hello++) {
        reset_counters();
        for (size_t i = 0; heard[i] != NULL; i++)
            (void)send_hello(heard[i]);
        for (size_t ms = 0; ms < HELLO; ms++) {
            while (glbp_group_next_deadline_ms(fixture.group) <= fixture.now.mono_ms) {
                tick();
                answer_probes();
            }
            fixture.now.mono_ms++;
            fixture.now.wall_ms++;
        }
        most = fixture.probes > most ? fixture.probes : most;
    }
    return most;
}

static const struct {
    size_t members;
    size_t heard, resigned; /* peers; the others are silent */
    size_t every;           /* hellos from one probe of a silent peer's gateway to the next */
} silences[] = {
    {.members = 64, .every = 8},
    {.members = 64, .resigned = 40, .every = 8},
    {.members = 9, .every = 2},
    {.members = 8, .every = 1},
    {.members = 64, .heard = 1, .every = 1},
    {.members = 64, .heard = 30, .every = 1},
    {.members = 64, .heard = 9, .resigned = 50, .every = 1},
};

START_TEST(g5_gateways_take_turns_only_while_no_agent_of_a_large_group_is_heard)
{
    lead_group_of(silences[_i].members);
    heard[silences[_i].heard] = NULL;
    for (size_t i = 0; i < silences[_i].resigned; i++)
        ck_assert_int_eq(send_goodbye(&peers[silences[_i].heard + i]), GLBP_ACCEPTED);
    size_t most_at_first = answer_for_hellos(16);

    size_t most = answer_for_hellos(16);
    for (size_t i = silences[_i].heard; i < silences[_i].members - 1; i++) {
        ck_assert_uint_eq(probes_of[i], 16 / silences[_i].every);
        ck_assert_int_eq(state_of(peers[i].msg.node), GLBP_GATEWAY_SUSPECT);
    }
    if (silences[_i].every > 1)
        ck_assert_uint_le(most, 8);
    if (silences[_i].every > 1 && silences[_i].resigned == 0)
        ck_assert_uint_le(most_at_first, 2 * 8); /* a hello may span two turns */
}
END_TEST

/* The second probe, which decides, does not wait for the gateway's next turn. */
START_TEST(g5_a_gateway_that_fails_goes_down_one_hello_after_its_turn)
{
    lead_group_of(MEMBERS);
    heard[0] = NULL;
    (void)answer_for_hellos(16);
    failing = peers[_i].msg.node;
    (void)answer_for_hellos(8 + 1);
    ck_assert_int_eq(state_of(failing), GLBP_GATEWAY_DOWN);
    failing = "";
    (void)answer_for_hellos(8);
    ck_assert_int_eq(state_of(peers[_i].msg.node), GLBP_GATEWAY_SUSPECT);
}
END_TEST

START_TEST(g5_the_gateways_of_the_state_file_do_not_wait_for_their_turns)
{
    static struct glbp_gateway gateways[MEMBERS];
    lead_group_of(MEMBERS);
    struct glbp_table stored = *current_table();
    stored.gateways = memcpy(gateways, stored.gateways, sizeof(gateways));
    fixture.identity.table = &stored;
    fixture.identity.incarnation++;
    restart();
    heard[0] = NULL;
    while (state() != GLBP_ACTIVE)
        (void)answer_for_hellos(1);
    for (size_t i = 0; i < MEMBERS - 1; i++)
        ck_assert_int_eq(state_of(peers[i].msg.node), GLBP_GATEWAY_SUSPECT);
}
END_TEST

TCase *many_hosts_case(void)
{
    TCase *tcase = spec_case("many_hosts");
    tcase_add_test(tcase, r1_changes_between_two_ticks_are_sent_as_one_table);
    tcase_add_test(tcase, r1_a_change_before_every_tick_does_not_starve_a_large_table);
    tcase_add_test(tcase, r1_a_change_during_a_large_table_follows_it_at_once);
    tcase_add_loop_test(tcase, g5_gateways_take_turns_only_while_no_agent_of_a_large_group_is_heard,
                        0, sizeof(silences) / sizeof(silences[0]));
    tcase_add_loop_test(tcase, g5_a_gateway_that_fails_goes_down_one_hello_after_its_turn, 0, 8);
    tcase_add_test(tcase, g5_the_gateways_of_the_state_file_do_not_wait_for_their_turns);
    return tcase;
}
