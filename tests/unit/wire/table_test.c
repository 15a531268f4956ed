/* The table as one blob, for the state file. */
#include <stdlib.h>
#include <string.h>

#include "tests/unit/wire/packet.h"

#define GATEWAYS 40

static struct glbp_gateway gateways[GATEWAYS], gateways_read[GATEWAYS];
static struct glbp_table table;

static int read_blob(const uint8_t *blob, size_t len, size_t cap, struct glbp_table *ret)
{
    uint8_t *exact = malloc(len + 1);
    require(exact != NULL);
    memcpy(exact, blob, len);
    int result = glbp_table_read(exact, len, cap, ret);
    free(exact);
    return result;
}

START_TEST(a_table_survives_a_round_trip_as_a_blob)
{
    uint64_t state = 17;
    for (int round = 0; round < 500; round++) {
        struct glbp_table read = {.gateways = gateways_read};
        size_t n = random_below(&state, GATEWAYS + 1), bound = glbp_table_size(n);
        uint8_t *blob = malloc(bound);
        require(blob != NULL);
        random_table(&state, n, gateways, &table);
        table.cluster = round % 2 == 0 ? 0 : state;
        read.cluster = 1;
        int len = glbp_table_pack(&table, blob, bound);
        require(len > 0);
        require(glbp_table_pack(&table, blob, (size_t)len - 1) == GLBP_E_SPACE);
        require(glbp_table_pack(&table, blob, (size_t)len) == len);
        require(read_blob(blob, (size_t)len, n, &read) == 0);
        require(read.n == n && glbp_stamp_cmp(&read.stamp, &table.stamp) == 0);
        require(head_equal(&read.head, &table.head));
        require(read.cluster == table.cluster);
        for (size_t i = 0; i < n; i++)
            require(gateway_equal(&gateways[i], &gateways_read[i]));
        if (n > 0)
            require(read_blob(blob, (size_t)len, n - 1, &read) == GLBP_E_FULL);
        free(blob);
    }
}
END_TEST

START_TEST(the_largest_table_is_within_its_bound)
{
    static uint8_t blob[4096];
    largest_table(gateways, &table);
    table.cluster = UINT64_MAX;
    ck_assert_int_gt(glbp_table_pack(&table, blob, glbp_table_size(1)), 0);
}
END_TEST

START_TEST(truncated_and_corrupted_blobs_are_handled_safely)
{
    static uint8_t blob[4096];
    struct glbp_table read = {.gateways = gateways_read};
    random_table(&(uint64_t){18}, 3, gateways, &table);
    int packed = glbp_table_pack(&table, blob, sizeof(blob));
    ck_assert_int_gt(packed, 0);
    size_t len = (size_t)packed;
    for (size_t part = 0; part < len; part++)
        require(read_blob(blob, part, 3, &read) == GLBP_E_CORRUPT);
    require(read_blob(blob, len + 1, 3, &read) == GLBP_E_CORRUPT); /* a trailing byte */
    require(read.stamp.term == 0 && read.n == 0);
    for (size_t bit = 0; bit < 8 * len; bit++) {
        blob[bit / 8] ^= (uint8_t)(1U << bit % 8);
        packed = read_blob(blob, len, 3, &read);
        require(packed == 0 || packed == GLBP_E_CORRUPT || packed == GLBP_E_FULL);
        blob[bit / 8] ^= (uint8_t)(1U << bit % 8);
    }
}
END_TEST

/* A blob has one container fewer than a slice. It must still reject an entry that is nested too
 * deeply for glbp_entry_next(). */
START_TEST(a_blob_nests_no_deeper_than_a_slice)
{
    static const char text[] = "93 93 01 a1 'a' 00 96 a1 'w' a0 00 00 00 00 "
                               "91 9d a1 'a' 01 a3 '::1' 01 a1 'u' a0 01 02 02 00 08 a0 91*4 90";
    struct glbp_table read = {.gateways = gateways_read};
    uint8_t buf[128];
    size_t len = packet_parse(text, buf, sizeof(buf), NULL);
    ck_assert_int_eq(read_blob(buf, len, 1, &read), GLBP_E_CORRUPT);
    buf[len - 1] = 0; /* replaces the innermost array with an integer */
    ck_assert_int_eq(read_blob(buf, len, 1, &read), 0);
    ck_assert_uint_eq(read.n, 1);
}
END_TEST

Suite *table_suite(void)
{
    Suite *suite = suite_create("table");
    TCase *tcase = tcase_create("table");
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, a_table_survives_a_round_trip_as_a_blob);
    tcase_add_test(tcase, the_largest_table_is_within_its_bound);
    tcase_add_test(tcase, truncated_and_corrupted_blobs_are_handled_safely);
    tcase_add_test(tcase, a_blob_nests_no_deeper_than_a_slice);
    suite_add_tcase(suite, tcase);
    return suite;
}
