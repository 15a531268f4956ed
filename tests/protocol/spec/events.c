/* Events give the true reason why a member returned or a gateway was removed. */
#include "fixture.h"

#include "proto/text.h"

static const char *text_of(enum glbp_event_kind kind)
{
    static char text[GLBP_EVENT_TEXT_SIZE];
    ck_assert_uint_gt(fixture.seen[kind], 0);
    glbp_event_text(&fixture.last[kind], text, sizeof(text));
    return text;
}

START_TEST(returning_member_restarted_or_kept_running)
{
    lead_with(&a);
    send_hello(&a);
    wait_ms(20000);
    a.msg.incarnation++;
    send_hello(&a);
    ck_assert_str_eq(text_of(GLBP_EV_MEMBER_BACK), "member a is back (restarted, away for 20 s)");
    wait_ms(3000);
    send_hello(&a);
    ck_assert_str_eq(text_of(GLBP_EV_MEMBER_BACK),
                     "member a is back (kept running, out of contact for 3000 ms)");
    ck_assert_uint_eq(fixture.seen[GLBP_EV_MEMBER_RESTARTED], 0);
    wait_ms(300);
    a.msg.incarnation++;
    send_hello(&a);
    ck_assert_str_eq(text_of(GLBP_EV_MEMBER_RESTARTED),
                     "member a restarted without shutting down, away for 300 ms");
}
END_TEST

START_TEST(deaf_member_is_not_reported_as_hearing_after_a_restart)
{
    a.hears_m = false;
    wait_with(3 * HOLD, &a);
    a.msg.incarnation++;
    wait_with(HOLD, &a);
    ck_assert_uint_eq(fixture.seen[GLBP_EV_ONEWAY], 1);
    a.hears_m = true;
    send_hello(&a);
    ck_assert_str_eq(text_of(GLBP_EV_ONEWAY), "a hears this node again");
}
END_TEST

START_TEST(removal_names_the_command_and_its_node)
{
    lead_with(&a, &b, &c);
    send_goodbye(&a);
    b.msg.report.evict = glbp_name_tag("a");
    send_hello(&b);
    ck_assert_str_eq(text_of(GLBP_EV_GATEWAY_LEFT),
                     "gateway a left the pool (evicted by a command on b)");
    send_goodbye(&c);
    step(&(struct glbp_input){.kind = GLBP_IN_COMMAND,
                              .as.command = {.command = GLBP_CMD_FORGET, .node = "c"}});
    ck_assert_str_eq(text_of(GLBP_EV_GATEWAY_LEFT),
                     "gateway c left the pool (forgotten by a command on m)");
}
END_TEST

START_TEST(follower_names_the_leader_if_it_knows_no_reason)
{
    struct peer gone = peer_of("n1", 9);
    stand_by(&a);
    join(&gone);
    struct glbp_table table =
        table_of("a", current_table()->stamp.term, current_table()->stamp.version + 1, 2);
    table.gateways[1].url[8] = 'z'; /* not a renamed n0 */
    send_table(&a, &table);
    send_goodbye(&gone);
    table.n--;
    table.stamp.version++;
    send_table(&a, &table);
    ck_assert_str_eq(text_of(GLBP_EV_GATEWAY_LEFT), "gateway n1 left the pool (removed by AVG a)");
}
END_TEST

START_TEST(probe_error_is_printed_verbatim)
{
    const struct glbp_event event = {.reason = GLBP_WHY_NO_ANSWER, .detail = "50%n | off"};
    char text[GLBP_EVENT_TEXT_SIZE];
    glbp_event_why(&event, text, sizeof(text));
    ck_assert_str_eq(text, "probes of its URL fail: 50%n | off");
}
END_TEST

static const struct {
    uint64_t ms;
    const char *text;
} durations[] = {{9999, "9999 ms"},          {59999, "59 s"},
                 {3599999, "59 min 59 s"},   {90060000, "25 h 1 min"},
                 {172799999, "47 h 59 min"}, {172800000, "2 d 0 h"},
                 {8658000000, "100 d 5 h"}};

START_TEST(duration_has_a_suitable_unit)
{
    char buf[32];
    struct glbp_text text;
    glbp_text_init(&text, buf, sizeof(buf));
    glbp_text_duration(&text, durations[_i].ms);
    ck_assert_str_eq(buf, durations[_i].text);
}
END_TEST

TCase *events_case(void)
{
    TCase *tcase = spec_case("events");
    tcase_add_test(tcase, returning_member_restarted_or_kept_running);
    tcase_add_test(tcase, deaf_member_is_not_reported_as_hearing_after_a_restart);
    tcase_add_test(tcase, removal_names_the_command_and_its_node);
    tcase_add_test(tcase, follower_names_the_leader_if_it_knows_no_reason);
    tcase_add_test(tcase, probe_error_is_printed_verbatim);
    tcase_add_loop_test(tcase, duration_has_a_suitable_unit, 0,
                        sizeof(durations) / sizeof(durations[0]));
    return tcase;
}
