/* The election state machine, and its table under "Leader election" in docs/protocol.md. */
#include <stdio.h>
#include <string.h>

#include "proto/group/election.h"
#include "rig.h"

START_TEST(without_a_socket_it_takes_no_part)
{
    wait_ms(3 * HELLO);
    set_link(GLBP_LINK_DOWN);
    ck_assert_int_eq(state(), GLBP_INITIAL);
    forget();
    wait_ms(10 * HELLO);
    ck_assert_int_eq(state(), GLBP_INITIAL);
    ck_assert_uint_eq(rig.hellos, 0);
    set_link(GLBP_LINK_UP);
    ck_assert_int_eq(state(), GLBP_LISTEN);
}
END_TEST

START_TEST(the_one_that_the_avg_names_stands_by)
{
    wait_ms(_i == 0 ? 0 : HELLO);
    ck_assert_int_eq(state(), _i == 0 ? GLBP_LISTEN : GLBP_SPEAK);
    struct glbp_table table = table_of("a", WALL, 1, 1);
    (void)say(&a);
    say_table(&a, &table); /* the table arrives before the claim */
    leads(&a, WALL, 1);
    (void)say(&a);
    wait_ms(20);
    ck_assert_int_eq(state(), GLBP_STANDBY);
    (void)strcpy(table.head.standby, "b");
    table.stamp.version++;
    say_table(&a, &table);
    ck_assert_int_eq(state(), GLBP_LISTEN);
}
END_TEST

START_TEST(one_that_speaks_listens_when_it_hears_of_an_avg)
{
    wait_ms(HELLO);
    ck_assert_int_eq(state(), GLBP_SPEAK);
    leads(&a, WALL, 1);
    (void)say(&a);
    ck_assert_int_eq(state(), GLBP_LISTEN);
    ck_assert_str_eq(rig.last[GLBP_EV_STATE].node, "a");
}
END_TEST

static bool decides(enum glbp_state from, enum glbp_trigger trigger)
{
    size_t n;
    const struct glbp_election_row *rows = glbp_election_rows(&n);
    for (size_t i = 0; i < n; i++)
        if ((rows[i].from & 1U << from) != 0 && rows[i].trigger == trigger)
            return true;
    return false;
}

START_TEST(every_state_and_trigger_is_decided)
{
    for (unsigned from = GLBP_INITIAL; from < GLBP_STATES; from++) {
        ck_assert(decides(from, GLBP_ON_SETTLE));
        ck_assert(decides(from, GLBP_ON_SHUTDOWN));
        ck_assert_int_eq(decides(from, GLBP_ON_STALL), from >= GLBP_SPEAK);
        ck_assert_int_eq(decides(from, GLBP_ON_RESIGN), from == GLBP_ACTIVE);
    }
}
END_TEST

/* Formats a transition as a row of the table in docs/protocol.md. */
static void draw_row(const struct glbp_election_row *row, char *ret, size_t cap)
{
    static const char *const triggers[GLBP_TRIGGERS] = {"", "stall", "resign", "shutdown"};
    char from[128] = "";
    for (unsigned i = 0; i < GLBP_STATES; i++) {
        size_t len = strlen(from);
        if ((row->from & 1U << i) != 0)
            (void)snprintf(from + len, sizeof(from) - len, "%s%s", len > 0 ? ", " : "",
                           glbp_state_name(i));
    }
    (void)snprintf(ret, cap, "| %s | %s | %s | %s | %s |\n", from, triggers[row->trigger],
                   row->when, row->on_tick ? "tick" : "", glbp_state_name(row->to));
}

START_TEST(the_rows_are_drawn_as_they_are)
{
    static char page[65536];
    FILE *file = fopen(GLBP_STATES_PAGE, "r");
    ck_assert_ptr_nonnull(file);
    page[fread(page, 1, sizeof(page) - 1, file)] = '\0';
    (void)fclose(file);
    size_t n;
    const struct glbp_election_row *rows = glbp_election_rows(&n);
    for (size_t i = 0; i < n; i++) {
        char line[512];
        draw_row(&rows[i], line, sizeof(line));
        ck_assert_msg(strstr(page, line) != NULL, "docs/protocol.md lacks the line %s", line);
    }
}
END_TEST

TCase *states_case(void)
{
    TCase *tcase = spec_case("states");
    tcase_add_test(tcase, without_a_socket_it_takes_no_part);
    tcase_add_loop_test(tcase, the_one_that_the_avg_names_stands_by, 0, 2);
    tcase_add_test(tcase, one_that_speaks_listens_when_it_hears_of_an_avg);
    tcase_add_test(tcase, every_state_and_trigger_is_decided);
    tcase_add_test(tcase, the_rows_are_drawn_as_they_are);
    return tcase;
}
