/* Tables of state format 1: one that c65baf1 wrote, and variations of it. */
#include <stdio.h>
#include <string.h>

#include "proto/wire/pack.h"
#include "proto/wire/table_v1.h"
#include "tests/unit/wire/packet.h"

#define TABLE_OFFSET 78 /* in the state file of node bff-1 with one group */

static struct glbp_gateway gateways[GLBP_MEMBERS_MAX];
static struct glbp_table table = {.gateways = gateways};
static uint8_t bytes[65536];
static size_t len;

static void setup(void)
{
    FILE *file = fopen(GLBP_GOLDEN_DIR "/releases/c65baf1/state", "rb");
    ck_assert_ptr_nonnull(file);
    ck_assert_int_eq(fseek(file, TABLE_OFFSET, SEEK_SET), 0);
    len = fread(bytes, 1, sizeof(bytes), file);
    fclose(file);
    ck_assert_int_eq(glbp_table_read_v1(bytes, len, &table), 0);
}

/* bff-1 also forwarded for the crashed bff-2, and bff-3 for the drained bff-4. */
START_TEST(members_become_gateways)
{
    ck_assert_uint_eq(table.n, 4);
    ck_assert_str_eq(table.stamp.avg, "bff-3");
    ck_assert_uint_eq(table.head.hold_ms, 3500);
    for (size_t i = 0; i < 4; i++) {
        ck_assert_uint_eq(gateways[i].slot, i + 1);
        ck_assert_uint_eq(gateways[i].state, i % 2 == 0 ? GLBP_GATEWAY_ACTIVE : GLBP_GATEWAY_DOWN);
        ck_assert_uint_eq(gateways[i].agent, i == 1 ? GLBP_AGENT_LOST : GLBP_AGENT_LIVE);
    }
    ck_assert_uint_eq(gateways[0].weight, 40);
    ck_assert_str_eq(gateways[1].url, "http://10.77.0.2:3000");
}
END_TEST

START_TEST(a_wrong_length_is_rejected)
{
    for (size_t n = 0; n <= len + 1; n++)
        ck_assert_int_eq(glbp_table_read_v1(bytes, n, &table), n == len ? 0 : GLBP_E_CORRUPT);
}
END_TEST

static bool is_consistent(void)
{
    bool taken[GLBP_MEMBERS_MAX + 1] = {true};
    for (size_t i = 0; i < table.n; i++) {
        const struct glbp_gateway *gateway = &gateways[i];
        bool healthy = (gateway->reported_flags & GLBP_FLAG_HEALTHY) != 0;
        bool draining = (gateway->reported_flags & GLBP_FLAG_DRAINING) != 0;
        if (taken[gateway->slot] || healthy != (gateway->state != GLBP_GATEWAY_DOWN) ||
            draining != (gateway->state == GLBP_GATEWAY_DRAINING))
            return false;
        taken[gateway->slot] = true;
    }
    uint8_t packed[4096];
    int n = glbp_table_pack(&table, packed, sizeof(packed));
    return n > 0 && glbp_table_read(packed, (size_t)n, table.n, &table) == 0;
}

START_TEST(any_changed_byte_gives_an_error_or_a_consistent_table)
{
    for (size_t i = 0; i < len; i++) {
        for (int k = 0; k < 256; k++) {
            bytes[i]++;
            if (glbp_table_read_v1(bytes, len, &table) == 0 && !is_consistent())
                ck_abort_msg("byte %zu set to %u", i, bytes[i]);
        }
    }
}
END_TEST

static int read_slotless_members(unsigned n)
{
    msgpack_packer packer;
    struct glbp_sink sink;
    glbp_pack_init(&packer, &sink, bytes, sizeof(bytes));
    msgpack_pack_array(&packer, 3);
    glbp_pack_stamp(&packer, &table.stamp);
    glbp_pack_head(&packer, &table.head);
    msgpack_pack_array(&packer, n);
    for (unsigned i = 0; i < n; i++) {
        char node[16];
        snprintf(node, sizeof(node), "n%04u", i);
        msgpack_pack_array(&packer, 8);
        msgpack_pack_uint8(&packer, 0);
        glbp_pack_str(&packer, node);
        glbp_pack_addr(&packer, &gateways[0].addr);
        glbp_pack_str(&packer, "http://a");
        msgpack_pack_uint8(&packer, 100);
        msgpack_pack_uint8(&packer, GLBP_AGENT_LIVE);
        glbp_pack_str(&packer, "");
    }
    return glbp_table_read_v1(bytes, sink.len, &table);
}

START_TEST(members_get_free_slots_up_to_the_limit)
{
    ck_assert_int_eq(read_slotless_members(GLBP_MEMBERS_MAX), 0);
    ck_assert_uint_eq(gateways[GLBP_MEMBERS_MAX - 1].slot, GLBP_MEMBERS_MAX);
    ck_assert_int_eq(read_slotless_members(GLBP_MEMBERS_MAX + 1), GLBP_E_CORRUPT);
}
END_TEST

Suite *table_v1_suite(void)
{
    Suite *suite = suite_create("table_v1");
    TCase *tcase = tcase_create("table_v1");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, setup, NULL);
    tcase_add_test(tcase, members_become_gateways);
    tcase_add_test(tcase, a_wrong_length_is_rejected);
    tcase_add_test(tcase, any_changed_byte_gives_an_error_or_a_consistent_table);
    tcase_add_test(tcase, members_get_free_slots_up_to_the_limit);
    suite_add_tcase(suite, tcase);
    return suite;
}
