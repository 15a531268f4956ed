/* What the forwarder reads and writes: packets, the label, rosters, reports and nft scripts. */
#include <stdlib.h>

#include "agent/modes/forward/packet.h"
#include "agent/modes/forward/ruleset.h"
#include "tests/unit/forward/forward_test.h"

static const uint8_t arp_announcement[] = "\0\1\x08\0\6\4\0\1"
                                          "\2\0\0\0\0\1\x0a\0\0\x65"
                                          "\x66\xa3\xe0\x89\0\xb1\x0a\0\0\x65";
static const uint8_t ndp_announcement[] = "\x88\0\0\0\x20\0\0\0"
                                          "\xfd\0\0\0\0\0\0\0\0\0\0\0\0\0\1\1"
                                          "\2\1\2\0\0\0\0\1"
                                          "\xfd\1\x66\xa3\xe0\x89\0\xb1";

/* Hosts of different versions must agree on these. */
START_TEST(v2_announcements_and_the_label_are_stable)
{
    struct glbp_addresses addresses = virtual_addresses(1, 1);
    struct glbp_packet packet = {.kind = GLBP_PACKET_CLAIM,
                                 .addr = addresses.items[0],
                                 .mac = {2, 0, 0, 0, 0, 1},
                                 .reason = GLBP_HOLD_DRAIN,
                                 .node = glbp_packet_node("bff-1")};
    uint8_t bytes[GLBP_PACKET_MAX];
    ck_assert_uint_eq(glbp_packet_write(&packet, bytes), 28);
    ck_assert_mem_eq(bytes, arp_announcement, 28);
    packet.addr = addresses.items[1];
    ck_assert_uint_eq(glbp_packet_write(&packet, bytes), 40);
    ck_assert_mem_eq(bytes, ndp_announcement, 40);
    char label[GLBP_ADDRESSES_LABEL_SIZE];
    glbp_addresses_label(&addresses, label);
    ck_assert_str_eq(label, "fwd=a7290f-54d5");
}
END_TEST

START_TEST(truncated_and_routed_packets_are_ignored)
{
    struct glbp_addr from = parse_address("fe80::1");
    struct glbp_packet packet;
    for (size_t len = 0; len <= 28; len++)
        ck_assert_int_eq(glbp_packet_read_arp(arp_announcement, len, &packet), len == 28);
    for (size_t len = 0; len <= 40; len++)
        ck_assert_int_eq(glbp_packet_read_ndp(ndp_announcement, len, &from, 255, &packet),
                         len == 24 || len == 32 || len == 40);
    ck_assert_int_eq(packet.reason, GLBP_HOLD_DRAIN);
    ck_assert(!glbp_packet_read_ndp(ndp_announcement, 40, &from, 254, &packet));
}
END_TEST

START_TEST(a_roster_with_an_invalid_value_is_rejected)
{
    struct glbp_roster roster;
    ck_assert(decode_roster_with("slot", json_integer(GLBP_MEMBERS_MAX), &roster));
    ck_assert(decode_roster_with("state", json_integer(3), &roster));
    ck_assert(!decode_roster_with("address", json_string("10.0.0.2; flush ruleset"), &roster));
    ck_assert(!decode_roster_with("address", json_string("bff-2.example.com"), &roster));
    ck_assert(!decode_roster_with("node", json_string("bff\n2"), &roster));
    ck_assert(!decode_roster_with("slot", json_integer(0), &roster));
    ck_assert(!decode_roster_with("slot", json_integer(GLBP_MEMBERS_MAX + 1), &roster));
    ck_assert(!decode_roster_with("state", json_integer(4), &roster));
    ck_assert(!decode_roster_with("weight", json_integer(GLBP_WEIGHT_MAX + 1), &roster));
}
END_TEST

START_TEST(a_roster_that_lacks_a_field_is_rejected)
{
    json_t *json = roster_json();
    json_t *objects[] = {json, json_array_get(json_object_get(json, "hosts"), 0)};
    struct glbp_roster roster;
    ck_assert(glbp_roster_decode(json, &roster));
    for (void *at = json_object_iter(objects[_i]); at != NULL;
         at = json_object_iter_next(objects[_i], at)) {
        const char *key = json_object_iter_key(at);
        ck_assert_msg(!decode_roster_with(key, NULL, &roster), "accepted without %s", key);
    }
    json_decref(json);
}
END_TEST

START_TEST(a_report_round_trips_unless_a_name_would_break_the_metrics)
{
    struct glbp_holders sent = {.n = 1, .ports = {2, {80, 443}}, .steers = true, .hosts_n = 1};
    struct glbp_holders received;
    sent.hosts[0] = (struct glbp_forwarding_host){
        .node = "bff-1", .addr = parse_address("10.0.0.1"), .in_ring = true, .buckets = 613};
    sent.items[0] =
        (struct glbp_holder){parse_address("fd00::101"), "bff-1", true, GLBP_HOLD_DOWN, 17, 4};
    for (int i = 0; i <= GLBP_HOLDERS_WARNINGS; i++)
        glbp_holders_warn(&sent, "warning %d", i);
    json_t *json = glbp_holders_encode(&sent);
    ck_assert(glbp_holders_decode(json, &received));
    json_t *again = glbp_holders_encode(&received);
    ck_assert(json_equal(json, again));
    json_object_set_new(json_array_get(json_object_get(json, "addresses"), 0), "holder",
                        json_string("a\"b"));
    ck_assert(!glbp_holders_decode(json, &received));
    json_object_set_new(json_array_get(json_object_get(again, "forwarding_hosts"), 0), "node",
                        json_string("a\"b"));
    ck_assert(!glbp_holders_decode(again, &received));
    json_decref(again);
    json_decref(json);
}
END_TEST

static bool script_has(const struct glbp_ring *ring, const char *text)
{
    struct glbp_addresses addresses = virtual_addresses(2, 1);
    const struct glbp_interface link = {.name = "eth0"};
    const struct glbp_ports ports = {.n = 0};
    char *script = glbp_ruleset_script(&(struct glbp_relay){.group_id = 7,
                                                            .addresses = &addresses,
                                                            .ring = ring,
                                                            .link = &link,
                                                            .ports = &ports,
                                                            .expires_s = 99});
    bool found = strstr(script, text) != NULL;
    free(script);
    return found;
}

START_TEST(v8_rules_relay_for_one_lap_and_always_track)
{
    struct glbp_ring ring = {.size = 3, .next = parse_address("10.0.0.2")};
    ck_assert(script_has(&ring, "ip ttl > 4 ip ttl set 4\n"));
    ck_assert(script_has(&ring, "ip ttl > 1 dup to 10.0.0.2 device iif drop\n"));
    ck_assert(script_has(&ring, "ip ttl > 1 dup to 10.0.0.2 drop\n"));
    ck_assert(script_has(&ring, "dup to fe80::3222:a00:2 "));
    ring.next = parse_address("fd00::2");
    ck_assert(script_has(&ring, "hoplimit > 1 dup to fd00::2 ") && !script_has(&ring, "ttl > 1"));
    ring.size = 1;
    ck_assert(script_has(&ring, "ct state") && !script_has(&ring, "dup"));
    ck_assert(script_has(NULL, "ct state") && !script_has(NULL, "group7"));
}
END_TEST

START_TEST(an_interface_name_cannot_alter_the_script)
{
    ck_assert(glbp_ruleset_accepts_name("bond0.10") && glbp_ruleset_accepts_name("br-lan_1"));
    ck_assert(!glbp_ruleset_accepts_name("a\";drop") && !glbp_ruleset_accepts_name("eth*"));
}
END_TEST

TCase *forward_format_tests(void)
{
    TCase *tcase = tcase_create("format");
    tcase_add_test(tcase, v2_announcements_and_the_label_are_stable);
    tcase_add_test(tcase, truncated_and_routed_packets_are_ignored);
    tcase_add_test(tcase, a_roster_with_an_invalid_value_is_rejected);
    tcase_add_loop_test(tcase, a_roster_that_lacks_a_field_is_rejected, 0, 2);
    tcase_add_test(tcase, a_report_round_trips_unless_a_name_would_break_the_metrics);
    tcase_add_test(tcase, v8_rules_relay_for_one_lap_and_always_track);
    tcase_add_test(tcase, an_interface_name_cannot_alter_the_script);
    return tcase;
}
