/* Which conditions follow from the facts, and how they begin, change and end. */
#include <openssl/x509.h>
#include <stdio.h>
#include <string.h>

#include "agent/config/certificate.h"
#include "tests/unit/diagnose/fixture.h"

#define DAY_MS UINT64_C(86400000)

START_TEST(a_healthy_group_has_no_conditions)
{
    ck_assert_str_eq(diagnose(), "");
    ck_assert_str_eq(world.log, "");
}
END_TEST

START_TEST(a_certificate_that_expires_is_one_condition_that_changes)
{
    struct glbp_now began = world.facts.now;
    struct glbp_certificate certificate = {.cert_path = "/tls/cert.pem",
                                           .from_ms = began.wall_ms - 89 * DAY_MS,
                                           .until_ms = began.wall_ms + DAY_MS};
    world.config.http.certificate = &certificate;
    ck_assert_str_eq(diagnose(),
                     "http.tls: certificate expires on 2027-01-16; renew /tls/cert.pem\n");
    diagnose();
    pass_ms(DAY_MS);
    ck_assert_str_eq(diagnose(),
                     "http.tls: certificate expired on 2027-01-16; renew /tls/cert.pem\n");
    ck_assert_uint_eq(world.active.items[0].since.wall_ms, began.wall_ms);
    certificate.until_ms += 90 * DAY_MS;
    ck_assert_str_eq(diagnose(), "");
    ck_assert_str_eq(world.log, "began certificate\nchanged certificate\ncleared certificate\n");
}
END_TEST

static const struct {
    uint32_t status;
    enum glbp_check_fault fault;
    const char *cause;
} responses[] = {
    {.cause = "start the gateway"},
    {.fault = GLBP_FAULT_TIMEOUT, .cause = "the gateway hangs"},
    {.fault = GLBP_FAULT_CERTIFICATE, .cause = "rejects its certificate"},
    {.fault = GLBP_FAULT_SOCKET_DENIED, .cause = "the agent's user"},
    {.fault = GLBP_FAULT_NO_SUCH_NAME, .cause = "add the DNS record"},
    {.status = 500, .cause = "the log of the gateway, or of any server in front of it"},
    {.status = 502, .cause = "start the gateway; if it runs"},
    {.status = 503, .cause = "runs, but reports itself unhealthy"},
    {.status = 504, .cause = "the gateway hangs"},
    {.status = 200, .cause = "the check's expect and body"},
    {.status = 301, .cause = "redirects"},
    {.status = 308, .cause = "redirects"},
    {.status = 400, .cause = "Host header"},
    {.status = 421, .cause = "set $glbpd_host in glbpd.conf"},
    {.status = 401, .cause = "needs a login"},
    {.status = 403, .cause = "access is denied, by a login or by nginx's allow and deny"},
    {.status = 404, .cause = "no such path"},
};

START_TEST(a_failing_check_names_its_likely_cause)
{
    world.check.up = false;
    world.check.status = responses[_i].status;
    world.check.fault = responses[_i].fault;
    world.gateways[0].state = GLBP_GATEWAY_DOWN;
    ASSERT_HAS(diagnose(), responses[_i].cause);
    ck_assert_uint_eq(world.active.n, 1);
    ck_assert_uint_eq(world.active.warnings_n, 0);
}
END_TEST

static const struct {
    char *target;
    uint32_t status;
    enum glbp_check_fault fault;
    const char *scheme; /* that the remedy suggests, or NULL */
} schemes[] = {
    {"http://10.0.0.1:3000/health", 0, GLBP_FAULT_NO_HTTP, "write https://"},
    {"http://10.0.0.1:443/health", 400, GLBP_FAULT_OTHER, "write https://"},
    {"https://10.0.0.1:3000/health", 0, GLBP_FAULT_NO_HANDSHAKE, "write http://"},
    {"https://10.0.0.1/health", 0, GLBP_FAULT_NO_HTTP, NULL},
    {"https://10.0.0.1/health", 400, GLBP_FAULT_OTHER, NULL},
    {"https://10.0.0.1/health", 0, GLBP_FAULT_CERTIFICATE, NULL},
    {"http://10.0.0.1:3000/health", 0, GLBP_FAULT_REFUSED, NULL},
    {"http://10.0.0.1:3000/health", 421, GLBP_FAULT_OTHER, NULL},
    {"http://127.0.0.1:8008/health", 400, GLBP_FAULT_OTHER, NULL},
};

START_TEST(the_other_scheme_is_named_only_if_it_may_help)
{
    world.check.up = false;
    world.check.status = schemes[_i].status;
    world.check.fault = schemes[_i].fault;
    world.check_config.target = schemes[_i].target;
    if (schemes[_i].scheme != NULL)
        ASSERT_HAS(diagnose(), schemes[_i].scheme);
    else
        ck_assert_ptr_null(strstr(diagnose(), "write http"));
}
END_TEST

START_TEST(a_drain_file_is_named)
{
    world.check.up = false;
    world.check_config = (struct glbp_check_config){
        .name = "health", .kind = GLBP_CHECK_FILE, .target = "/run/%n|drain", .drain = true};
    ck_assert_str_eq(diagnose(),
                     "group web: this gateway is draining because the file /run/%n|drain exists "
                     "(check health): remove it when the maintenance is over\n");
}
END_TEST

START_TEST(a_check_that_cannot_measure_is_a_warning)
{
    world.check.unresolved = world.check.inconclusive = true;
    ASSERT_HAS(diagnose(), "check health keeps its last verdict (result)");
    ck_assert_str_eq(world.log, "began check_unresolved\nbegan check_inconclusive\n");
    ck_assert_uint_eq(world.active.warnings_n, 2);
}
END_TEST

START_TEST(an_unusable_socket_explains_why_there_is_no_leader)
{
    world.group.status.follows = false;
    world.group.status.avg[0] = '\0';
    world.group.status.state = GLBP_LISTEN;
    ASSERT_HAS(diagnose(), "no leader is elected");
    world.group.status.state = GLBP_INITIAL;
    world.facts.socket_error = "interface eth0 is down";
    ck_assert_str_eq(diagnose(), "interface eth0 is down\n");
}
END_TEST

START_TEST(a_full_group_does_not_blame_the_firewall)
{
    happen((struct glbp_event){.kind = GLBP_EV_ONEWAY, .node = "bff-2", .to = 1});
    ASSERT_HAS(diagnose(), "let its firewall accept UDP port 3222");
    world.group.full_ms = world.facts.now.mono_ms;
    ck_assert_str_eq(diagnose(), "group web: there are more agents than max_members (3) allows: "
                                 "raise it on every host and restart the agents\n");
    ck_assert_uint_eq(world.active.warnings_n, 1);
}
END_TEST

START_TEST(a_url_problem_ends_when_it_is_unchecked_or_its_node_is_gone)
{
    happen((struct glbp_event){.kind = GLBP_EV_URL, .node = "bff-2"});
    ASSERT_HAS(diagnose(), "the URL of bff-2 does not respond");
    world.group.status.state = GLBP_LISTEN;
    ck_assert_ptr_null(strstr(diagnose(), "URL"));
    ASSERT_HAS(world.log, "unchecked url_fails");
    world.members[0].alive = false;
    diagnose();
    ASSERT_HAS(world.log, "inapplicable url_fails");
    ck_assert_uint_eq(world.history.problems.n, 0);
}
END_TEST

START_TEST(warnings_and_findings_do_not_displace_each_other)
{
    static struct glbp_conditions list;
    for (int i = 0; i < 4 * GLBP_FINDINGS_MAX; i++) {
        char node[16];
        snprintf(node, sizeof(node), "n%d", i / 2);
        glbp_conditions_add(&list, GLBP_COND_GATEWAY_DOWN, (struct glbp_finding){.node = node});
    }
    glbp_conditions_add(&list, GLBP_COND_NO_KEYS, (struct glbp_finding){});
    ck_assert_str_eq(list.items[1].node, "n1");
    ck_assert_uint_eq(list.n, GLBP_FINDINGS_MAX + 1);
    ck_assert_uint_eq(list.warnings_n, 1);
}
END_TEST

static void fill(struct glbp_conditions *list, enum glbp_condition_code code, int n)
{
    for (int i = 0; i < n; i++) {
        char group[16];
        snprintf(group, sizeof(group), "g%d", i);
        glbp_conditions_add(list, code, (struct glbp_finding){.group = group});
    }
}

START_TEST(a_full_list_keeps_the_most_severe_and_says_that_there_are_more)
{
    static struct glbp_conditions list;
    fill(&list, GLBP_COND_DRAINED, 1);
    fill(&list, GLBP_COND_GATEWAY_DOWN, GLBP_FINDINGS_MAX - 1);
    fill(&list, GLBP_COND_PANIC, GLBP_WARNINGS_MAX);
    fill(&list, GLBP_COND_PANIC, 1);
    ck_assert(!list.truncated);
    fill(&list, GLBP_COND_NO_GATEWAY, GLBP_GROUPS_MAX);
    fill(&list, GLBP_COND_CUT_OFF, 1);
    fill(&list, GLBP_COND_WEIGHT_ZERO, 1);
    glbp_conditions_finish(&list);
    size_t counts[GLBP_CONDITION_CODES] = {};
    for (size_t i = 0; i < list.n; i++)
        counts[list.items[i].code]++;
    ck_assert_uint_eq(counts[GLBP_COND_NO_GATEWAY], GLBP_GROUPS_MAX);
    ck_assert_uint_eq(counts[GLBP_COND_CUT_OFF], 1);
    ck_assert_uint_eq(counts[GLBP_COND_DRAINED] + counts[GLBP_COND_WEIGHT_ZERO], 0);
    ck_assert_uint_eq(list.warnings_n, GLBP_WARNINGS_MAX);
    ck_assert_uint_eq(list.n, GLBP_CONDITIONS_MAX);
    ck_assert_str_eq(list.items[0].group, "g0");
    ck_assert_int_eq(list.items[list.n - 1].code, GLBP_COND_TRUNCATED);
}
END_TEST

START_TEST(a_certificate_may_cover_any_name_of_the_agent)
{
    struct glbp_certificate certificate = {.leaf = X509_new(), .until_ms = UINT64_MAX / 2};
    X509_NAME *name = X509_NAME_new();
    ck_assert(X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC,
                                         (const unsigned char *)"bff-1.internal", -1, -1, 0));
    ck_assert(X509_set_subject_name(certificate.leaf, name));
    X509_NAME_free(name);
    char *hosts[] = {"bff-1.example.com", "bff-1.internal"};
    world.config.http.certificate = &certificate;
    world.config.http.url = "https://bff-1.example.com";
    world.config.http.hosts = (void *)hosts;
    ASSERT_HAS(diagnose(), "does not cover bff-1.example.com");
    world.config.http.hosts_n = 1;
    ASSERT_HAS(diagnose(), "the certificate's in http.hosts");
    world.config.http.hosts_n = 2;
    ck_assert_str_eq(diagnose(), "");
    world.config.http.hosts_n = 1;
    world.config.http.url = "https://bff-1.internal";
    ck_assert_str_eq(diagnose(), "");
    X509_free(certificate.leaf);
}
END_TEST

static struct glbp_runners runners;

static struct glbp_runner *add_runner(void)
{
    runners = (struct glbp_runners){
        .n = 1, .items = {{.name = "ip", .reported_ms = world.facts.now.mono_ms}}};
    world.facts.runners = &runners;
    return &runners.items[0];
}

START_TEST(an_error_whose_text_varies_is_one_incident)
{
    struct glbp_entry_report *report = &add_runner()->report;
    char *error = _i == 0 ? report->failure : report->overdue;
    char first[GLBP_CONDITION_TEXT_SIZE], second[GLBP_CONDITION_TEXT_SIZE];
    snprintf(error, GLBP_ENTRY_PROBLEM_SIZE, "timed out after 1001 milliseconds");
    ASSERT_HAS(diagnose(), "after 1001");
    glbp_condition_stable_message(&world.active.items[0], first);
    snprintf(error, GLBP_ENTRY_PROBLEM_SIZE, "request af31 was denied");
    ASSERT_HAS(diagnose(), "af31 was denied");
    ck_assert_str_eq(glbp_condition_stable_message(&world.active.items[0], second), first);
    ck_assert_str_eq(world.log, _i == 0 ? "began entry_failing\n" : "began entry_wrong\n");
}
END_TEST

START_TEST(a_gateway_that_responds_is_in_no_crash_loop)
{
    world.check.recent_outages = GLBP_FLAPPING_OUTAGES;
    ASSERT_HAS(diagnose(), "crash loop");
    world.check.failure_fault = GLBP_FAULT_TIMEOUT;
    ASSERT_HAS(diagnose(), "the gateway runs, but fails the check at times");
    world.check.failure_fault = GLBP_FAULT_OTHER;
    world.check.failure_status = 503;
    ASSERT_HAS(diagnose(), "the gateway runs, but fails the check at times");
    ck_assert_uint_eq(world.active.warnings_n, 0);
}
END_TEST

static void stall(uint64_t ms)
{
    pass_ms(ms);
    glbp_runners_note_stall(&runners, world.facts.now.mono_ms - ms, world.facts.now.mono_ms);
}

START_TEST(a_stall_of_the_agent_neither_loses_nor_revives_a_runner)
{
    add_runner();
    stall(6000);
    pass_ms(GLBP_RUNNER_TIMEOUT_MS);
    ck_assert_str_eq(diagnose(), "");
    pass_ms(1);
    ASSERT_HAS(diagnose(), "has died");
    stall(6000);
    ASSERT_HAS(diagnose(), "has died");
}
END_TEST

START_TEST(failed_runs_are_a_notice_for_five_minutes)
{
    world.check.recent_outages = GLBP_FLAPPING_OUTAGES;
    world.check.outage_ms = world.facts.now.mono_ms;
    glbp_check_view_expire(&world.check, world.check.outage_ms + 300000);
    ASSERT_HAS(diagnose(), "the check health is flapping");
    ck_assert_int_eq(glbp_condition_kind(&world.active.items[0])->severity, GLBP_SEVERITY_NOTICE);
    glbp_check_view_expire(&world.check, world.check.outage_ms + 300001);
    ck_assert_str_eq(diagnose(), "");
}
END_TEST

static void assert_lasts(const char *text, uint64_t ms)
{
    ASSERT_HAS(diagnose(), text);
    pass_ms(ms - 1);
    ASSERT_HAS(diagnose(), text);
    pass_ms(1);
    ck_assert_str_eq(diagnose(), "");
}

START_TEST(a_past_event_is_a_warning_for_a_set_time)
{
    ck_assert_str_eq(diagnose(), "");
    world.facts.refused[0] = 1;
    assert_lasts("clients are being rejected", 60000);
    world.facts.refused_exports = 1;
    assert_lasts("refused a request for an export", 300000);
    world.facts.probe_failed_ms = world.facts.now.mono_ms;
    assert_lasts("cannot probe", 120000);
    world.check.rate_limited_ms = world.facts.now.mono_ms;
    assert_lasts("got 429", 300000);
    world.facts.now.wall_ms += 5000;
    assert_lasts("jumped by 5 s", 600000);
}
END_TEST

TCase *condition_tests(void)
{
    TCase *tcase = tcase_create("conditions");
    tcase_add_test(tcase, a_healthy_group_has_no_conditions);
    tcase_add_test(tcase, a_certificate_that_expires_is_one_condition_that_changes);
    tcase_add_loop_test(tcase, a_failing_check_names_its_likely_cause, 0,
                        sizeof(responses) / sizeof(*responses));
    tcase_add_loop_test(tcase, the_other_scheme_is_named_only_if_it_may_help, 0,
                        sizeof(schemes) / sizeof(*schemes));
    tcase_add_test(tcase, a_drain_file_is_named);
    tcase_add_test(tcase, a_check_that_cannot_measure_is_a_warning);
    tcase_add_test(tcase, a_full_group_does_not_blame_the_firewall);
    tcase_add_test(tcase, a_url_problem_ends_when_it_is_unchecked_or_its_node_is_gone);
    tcase_add_test(tcase, warnings_and_findings_do_not_displace_each_other);
    tcase_add_test(tcase, an_unusable_socket_explains_why_there_is_no_leader);
    tcase_add_test(tcase, a_full_list_keeps_the_most_severe_and_says_that_there_are_more);
    tcase_add_test(tcase, a_certificate_may_cover_any_name_of_the_agent);
    tcase_add_loop_test(tcase, an_error_whose_text_varies_is_one_incident, 0, 2);
    tcase_add_test(tcase, a_gateway_that_responds_is_in_no_crash_loop);
    tcase_add_test(tcase, a_stall_of_the_agent_neither_loses_nor_revives_a_runner);
    tcase_add_test(tcase, failed_runs_are_a_notice_for_five_minutes);
    tcase_add_test(tcase, a_past_event_is_a_warning_for_a_set_time);
    return tcase;
}
