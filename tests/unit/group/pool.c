/* Effective weights and lookups in a table (rules G2 and G8). */
#include "tests/unit/group/group_test.h"

#include "proto/group/pool.h"

static struct glbp_gateway gateways[] = {
    {.node = "a", .weight = 70, .state = GLBP_GATEWAY_ACTIVE},
    {.node = "b", .weight = 30, .state = GLBP_GATEWAY_SUSPECT},
    {.node = "bb", .weight = 20, .state = GLBP_GATEWAY_DRAINING},
    {.node = "c", .weight = 10, .state = GLBP_GATEWAY_DOWN},
    {.node = "d", .weight = 0, .state = GLBP_GATEWAY_ACTIVE},
};

START_TEST(active_and_suspect_gateways_get_their_weight)
{
    const struct glbp_table table = {.gateways = gateways, .n = 5};
    static const uint32_t weights[] = {70, 30, 0, 0, 0};
    for (size_t i = 0; i < table.n; i++)
        ck_assert_uint_eq(glbp_pool_weight(&table, &gateways[i]), weights[i]);
    ck_assert_uint_eq(glbp_pool_serving(&table), 2);
}
END_TEST

START_TEST(a_draining_gateway_gets_its_weight_in_a_degraded_pool)
{
    const struct glbp_table table = {
        .gateways = gateways + 2, .n = 2, .head.flags = GLBP_HEAD_DEGRADED};
    ck_assert_uint_eq(glbp_pool_serving(&table), 0);
    ck_assert_uint_eq(glbp_pool_weight(&table, &gateways[2]), 20);
    ck_assert_uint_eq(glbp_pool_weight(&table, &gateways[3]), 0);
}
END_TEST

START_TEST(every_state_except_down_is_alive)
{
    for (size_t i = 0; i < 5; i++)
        ck_assert(glbp_pool_alive(&gateways[i]) == (i != 3));
}
END_TEST

START_TEST(finds_gateways_by_name)
{
    struct glbp_table table = {.gateways = gateways, .n = 0};
    ck_assert_ptr_null(glbp_pool_find(&table, "b"));
    table.n = 5;
    for (size_t i = 0; i < table.n; i++)
        ck_assert_ptr_eq(glbp_pool_find(&table, gateways[i].node), &gateways[i]);
    ck_assert_ptr_null(glbp_pool_find(&table, ""));
    ck_assert_ptr_null(glbp_pool_find(&table, "ba"));
    ck_assert_ptr_null(glbp_pool_find(&table, "e"));
}
END_TEST

Suite *pool_suite(void)
{
    Suite *suite = suite_create("group/pool");
    TCase *tc = tcase_create("pool");
    tcase_add_test(tc, active_and_suspect_gateways_get_their_weight);
    tcase_add_test(tc, a_draining_gateway_gets_its_weight_in_a_degraded_pool);
    tcase_add_test(tc, every_state_except_down_is_alive);
    tcase_add_test(tc, finds_gateways_by_name);
    suite_add_tcase(suite, tc);
    return suite;
}
