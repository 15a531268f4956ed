/* Tests what glbpctl top shows of a site that does not fit on the screen. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "agent/ctl/top.h"
#include "tests/unit/ctl/suites.h"

static json_t *status;
static char *screen;

static void set_up(void)
{
    status = json_pack("{ss, s[], s[]}", "node", "bff-1", "warnings", "groups");
    screen = NULL;
}

static void tear_down(void)
{
    json_decref(status);
    free(screen);
}

/* Adds a group of the healthy gateways NAME-1 to NAME-n, and returns those. */
static json_t *add_group(const char *name, int n)
{
    json_t *gateways = json_array();
    for (int i = 1; i <= n; i++)
        json_array_append_new(gateways, json_pack("{si, so, ss, si}", "slot", i, "node",
                                                  json_sprintf("%s-%d", name, i), "state", "active",
                                                  "weight", 100));
    json_array_append_new(json_object_get(status, "groups"),
                          json_pack("{ss, so}", "name", name, "gateways", gateways));
    return gateways;
}

static void change(json_t *gateways, size_t slot, const char *fields)
{
    json_t *changes = json_loads(fields, 0, NULL);
    ck_assert_int_eq(json_object_update(json_array_get(gateways, slot - 1), changes), 0);
    json_decref(changes);
}

static void add_warnings(int n)
{
    for (int i = 1; i <= n; i++)
        json_array_append_new(json_object_get(status, "warnings"), json_sprintf("warning %d.", i));
}

static size_t count(const char *text)
{
    size_t n = 0;
    for (const char *at = strstr(screen, text); at != NULL; at = strstr(at + 1, text))
        n++;
    return n;
}

/* Draws the status and 30 events. */
static void draw(size_t rows)
{
    json_t *events = json_array();
    for (int i = 1; i <= 30; i++)
        json_array_append_new(events, json_pack("{so}", "text", json_sprintf("event %d", i)));
    size_t len;
    free(screen);
    struct glbp_show show = {.out = open_memstream(&screen, &len)};
    glbp_top_draw(&show, status, events, rows, 80);
    fclose(show.out);
    json_decref(events);
    ck_assert_uint_lt(count("\n"), rows);
}

/* The screen has these texts, in this order. */
#define ASSERT_SHOWS(...) assert_shows((const char *const[]){__VA_ARGS__, NULL})

static void assert_shows(const char *const *texts)
{
    for (const char *at = screen; *texts != NULL; texts++) {
        at = strstr(at, *texts);
        ck_assert_msg(at != NULL, "\"%s\" is missing or too early in:\n%s", *texts, screen);
    }
}

#define DOWN     "{\"state\": \"down\", \"weight\": 0}"
#define SUSPECT  "{\"state\": \"suspect\"}"
#define DRAINING "{\"state\": \"draining\", \"weight\": 0}"

static const char *const troubles[] = {
    DOWN,
    SUSPECT,
    DRAINING,
    "{\"weight\": 0}",
    "{\"panic\": true}",
    "{\"certificate_expired\": true}",
    "{\"probe\": \"stopped\"}",
};

START_TEST(a_troubled_gateway_comes_first_and_events_remain)
{
    change(add_group("web", 24), 24, troubles[_i]);
    draw(24);
    ASSERT_SHOWS("web-24 ", "web-1 ", "web-13 ", "10 more gateways: 10 healthy", "event 27",
                 "event 30");
    ck_assert_uint_eq(count("web-"), 14);
}
END_TEST

START_TEST(a_failed_gateway_is_not_hidden_by_drained_ones_or_another_group)
{
    json_t *web = add_group("web", 24), *api = add_group("api", 24);
    for (size_t slot = 1; slot <= 20; slot++)
        change(web, slot, DRAINING);
    change(web, 23, SUSPECT);
    change(web, 24, DOWN);
    change(api, 24, DOWN);
    draw(24);
    ASSERT_SHOWS("web-24 ", "web-23 ", "web-1 ", "api: 23 of 24", "api-24 ",
                 "37 more gateways: 12 drained, 25 healthy", "event 30");
}
END_TEST

START_TEST(healthy_groups_share_the_screen)
{
    add_group("web", 64);
    add_group("api", 3);
    draw(24);
    ASSERT_SHOWS("web-8 ", "api-3 ", "56 more gateways", "event 30");
}
END_TEST

START_TEST(the_last_of_many_groups_shows_its_failed_gateway)
{
    for (int i = 0; i < 20; i++)
        add_group("web", 3);
    change(add_group("api", 3), 3, DOWN);
    draw(24);
    ASSERT_SHOWS("api: 2 of 3", "api-3 ", "more gateways", "event 30");
}
END_TEST

START_TEST(many_warnings_leave_room_for_gateways_and_events)
{
    json_t *web = add_group("web", 24);
    for (size_t slot = 1; slot <= 24; slot++)
        change(web, slot, DOWN);
    add_warnings(25);
    draw(24);
    ASSERT_SHOWS("warning 3.", "22 more warnings", "web: 0 of 24", "web-10 ",
                 "14 more gateways: 14 failed", "event 30");
}
END_TEST

START_TEST(warnings_are_cut_only_as_far_as_needed)
{
    add_group("web", 3);
    add_warnings(25);
    draw(24);
    ASSERT_SHOWS("warning 11.", "14 more warnings", "web-3 ", "event 30");
}
END_TEST

START_TEST(gateways_that_all_fit_stay_in_the_order_of_their_slots)
{
    change(add_group("web", 24), 24, DOWN);
    add_warnings(6);
    draw(50);
    ASSERT_SHOWS("warning 6.", "web-1 ", "web-24 ", "event 30");
    ck_assert_uint_eq(count("web-"), 24);
    ck_assert_uint_eq(count(" more "), 0);
}
END_TEST

/* Each site fills its screen exactly. */
static const struct {
    size_t groups, hosts, rows;
} full_screens[] = {{1, 3, 7}, {2, 3, 13}, {3, 4, 22}, {1, 20, 24}};

START_TEST(events_displace_no_gateway_while_all_fit)
{
    for (size_t i = 0; i < full_screens[_i].groups; i++)
        add_group("web", (int)full_screens[_i].hosts);
    for (size_t spare = 0; spare < 6; spare++) {
        draw(full_screens[_i].rows + spare);
        ck_assert_uint_eq(count("web-"), full_screens[_i].groups * full_screens[_i].hosts);
    }
    draw(full_screens[_i].rows + 2);
    ASSERT_SHOWS("event 30");
}
END_TEST

START_TEST(a_failed_gateway_shows_on_a_screen_that_is_one_row_short)
{
    change(add_group("web", 21), 21, DOWN);
    draw(24);
    ASSERT_SHOWS("web-21 ", "7 more gateways", "event 30");
}
END_TEST

START_TEST(no_screen_is_too_small)
{
    add_group("web", 24);
    add_group("api", 0);
    add_warnings(6);
    for (size_t rows = 1; rows < 24; rows++)
        draw(rows);
    ASSERT_SHOWS("bff-1, glbpd");
}
END_TEST

Suite *top_suite(void)
{
    Suite *suite = suite_create("top");
    TCase *tcase = tcase_create("top");
    tcase_add_checked_fixture(tcase, set_up, tear_down);
    tcase_add_loop_test(tcase, a_troubled_gateway_comes_first_and_events_remain, 0,
                        (int)(sizeof(troubles) / sizeof(troubles[0])));
    tcase_add_test(tcase, a_failed_gateway_is_not_hidden_by_drained_ones_or_another_group);
    tcase_add_test(tcase, healthy_groups_share_the_screen);
    tcase_add_test(tcase, the_last_of_many_groups_shows_its_failed_gateway);
    tcase_add_test(tcase, many_warnings_leave_room_for_gateways_and_events);
    tcase_add_test(tcase, warnings_are_cut_only_as_far_as_needed);
    tcase_add_test(tcase, gateways_that_all_fit_stay_in_the_order_of_their_slots);
    tcase_add_loop_test(tcase, events_displace_no_gateway_while_all_fit, 0,
                        (int)(sizeof(full_screens) / sizeof(full_screens[0])));
    tcase_add_test(tcase, a_failed_gateway_shows_on_a_screen_that_is_one_row_short);
    tcase_add_test(tcase, no_screen_is_too_small);
    suite_add_tcase(suite, tcase);
    return suite;
}
