/* Which gateway the next client of /next gets. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "tests/unit/group/group_test.h"

#include "proto/group/balance.h"

#define SLOTS 8

static struct glbp_gateway gateways[SLOTS];
static struct glbp_table table;

/* A table of active gateways a, b, … with these weights. */
static void setup(const uint32_t *weights, size_t n)
{
    memset(gateways, 0, sizeof(gateways));
    for (size_t i = 0; i < n; i++) {
        gateways[i].slot = (uint32_t)i + 1;
        gateways[i].weight = weights[i];
        gateways[i].node[0] = (char)('a' + (int)i);
    }
    table = (struct glbp_table){.gateways = gateways, .n = n};
}

#define WEIGHTS(...)                                                                               \
    setup((const uint32_t[]){__VA_ARGS__},                                                         \
          sizeof((const uint32_t[]){__VA_ARGS__}) / sizeof(uint32_t))

static const char *order(bool equal, size_t cap)
{
    static char text[65];
    ck_assert_uint_le(cap, 64);
    uint16_t indices[64];
    int64_t scratch[SLOTS];
    size_t n = glbp_balance_order(&table, equal, scratch, indices, cap);
    for (size_t i = 0; i < n; i++)
        text[i] = (char)('a' + indices[i]);
    text[n] = '\0';
    return text;
}

START_TEST(the_weighted_order_matches_nginx)
{
    WEIGHTS(5, 1, 1);
    ck_assert_str_eq(order(false, 64), "aabacaa");
}
END_TEST

START_TEST(weights_are_divided_by_their_gcd)
{
    WEIGHTS(100, 50, 100);
    ck_assert_str_eq(order(false, 64), "acbac");
    WEIGHTS(65535, 65535);
    ck_assert_str_eq(order(false, 64), "ab");
}
END_TEST

START_TEST(round_robin_counts_every_gateway_once)
{
    WEIGHTS(100, 0, 1, 33);
    ck_assert_str_eq(order(true, 64), "acd");
}
END_TEST

START_TEST(the_order_is_truncated_at_cap)
{
    WEIGHTS(5, 1, 1);
    ck_assert_str_eq(order(false, 3), "aab");
    ck_assert_str_eq(order(false, 0), "");
}
END_TEST

START_TEST(only_gateways_in_rotation_are_chosen)
{
    WEIGHTS(10, 10, 10, 0, 10);
    gateways[0].state = GLBP_GATEWAY_DOWN;
    gateways[1].state = GLBP_GATEWAY_DRAINING;
    gateways[2].state = GLBP_GATEWAY_SUSPECT;
    ck_assert_str_eq(order(false, 64), "ce");
    ck_assert_str_eq(order(true, 64), "ce");
    for (unsigned key = 0; key < 1000; key++) {
        int slot = glbp_balance_rendezvous(&table, &key, sizeof(key));
        ck_assert(slot == 2 || slot == 4);
    }
    ck_assert_int_eq(glbp_balance_none(&table), 2);
}
END_TEST

START_TEST(an_empty_rotation_gives_no_gateway)
{
    WEIGHTS(10, 0);
    gateways[0].state = GLBP_GATEWAY_DOWN;
    ck_assert_str_eq(order(false, 64), "");
    ck_assert_str_eq(order(true, 64), "");
    ck_assert_int_eq(glbp_balance_rendezvous(&table, "k", 1), -1);
    ck_assert_int_eq(glbp_balance_none(&table), -1);
    table.n = 0;
    ck_assert_str_eq(order(false, 64), "");
    ck_assert_int_eq(glbp_balance_rendezvous(&table, "k", 1), -1);
    ck_assert_int_eq(glbp_balance_none(&table), -1);
}
END_TEST

START_TEST(method_none_prefers_the_leaders_gateway)
{
    WEIGHTS(10, 10, 10);
    strcpy(table.stamp.avg, "b");
    ck_assert_int_eq(glbp_balance_none(&table), 1);
    gateways[1].weight = 0;
    ck_assert_int_eq(glbp_balance_none(&table), 0);
    strcpy(table.stamp.avg, "elsewhere");
    ck_assert_int_eq(glbp_balance_none(&table), 0);
}
END_TEST

#define KEYS 100000

static int choice(unsigned key)
{
    char text[32];
    int len = snprintf(text, sizeof(text), "10.%u.%u.%u", key >> 16, (key >> 8) & 255, key & 255);
    return glbp_balance_rendezvous(&table, text, (size_t)len);
}

static const uint32_t mixes[][SLOTS] = {
    {100, 100, 100}, {100, 50, 25, 12, 6, 3, 2, 1},
    {65535, 1},      {1, 1, 1, 1, 1, 1, 1, 1},
    {97, 3},         {UINT32_MAX, UINT32_MAX, UINT32_MAX / 2},
};

START_TEST(rendezvous_follows_the_weights_within_a_point)
{
    setup(mixes[_i], SLOTS);
    double sum = 0;
    unsigned got[SLOTS] = {};
    for (size_t i = 0; i < SLOTS; i++)
        sum += mixes[_i][i];
    for (unsigned key = 0; key < KEYS; key++)
        got[choice(key)]++;
    for (size_t i = 0; i < SLOTS; i++) {
        double want_pct = 100.0 * mixes[_i][i] / sum;
        double got_pct = 100.0 * got[i] / KEYS;
        ck_assert_msg(fabs(got_pct - want_pct) < 1.0, "slot %zu: %.2f %%, wanted %.2f %%", i,
                      got_pct, want_pct);
        if (mixes[_i][i] == 0)
            ck_assert_uint_eq(got[i], 0);
    }
}
END_TEST

START_TEST(the_loss_of_a_gateway_moves_only_its_clients)
{
    static uint8_t before[KEYS];
    WEIGHTS(100, 50, 100, 70);
    for (unsigned key = 0; key < KEYS; key++)
        before[key] = (uint8_t)choice(key);
    gateways[1].state = GLBP_GATEWAY_DOWN;
    unsigned moved = 0;
    unsigned got[SLOTS] = {};
    for (unsigned key = 0; key < KEYS; key++) {
        int after = choice(key);
        ck_assert_int_ne(after, 1);
        if (before[key] != 1)
            ck_assert_int_eq(after, before[key]);
        else
            moved++;
        got[after] += before[key] == 1;
    }
    ck_assert_uint_gt(moved, 0);
    ck_assert(fabs(100.0 * got[0] / moved - 100.0 * 100 / 270) < 2); /* spread by weight again */
    ck_assert(fabs(100.0 * got[3] / moved - 100.0 * 70 / 270) < 2);
}
END_TEST

Suite *balance_suite(void)
{
    Suite *suite = suite_create("group/balance");
    TCase *tc = tcase_create("balance");
    tcase_set_timeout(tc, 60);
    tcase_add_test(tc, the_weighted_order_matches_nginx);
    tcase_add_test(tc, weights_are_divided_by_their_gcd);
    tcase_add_test(tc, round_robin_counts_every_gateway_once);
    tcase_add_test(tc, the_order_is_truncated_at_cap);
    tcase_add_test(tc, only_gateways_in_rotation_are_chosen);
    tcase_add_test(tc, an_empty_rotation_gives_no_gateway);
    tcase_add_test(tc, method_none_prefers_the_leaders_gateway);
    tcase_add_loop_test(tc, rendezvous_follows_the_weights_within_a_point, 0,
                        (int)(sizeof(mixes) / sizeof(mixes[0])));
    tcase_add_test(tc, the_loss_of_a_gateway_moves_only_its_clients);
    suite_add_tcase(suite, tc);
    return suite;
}
