/* unit-diagnose: the conditions and the history of agent/diagnose. */
#include "tests/unit/diagnose/fixture.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/err.h"

struct fixture world;

static void log_line(const char *prefix, const char *text)
{
    size_t len = strlen(world.log);
    snprintf(world.log + len, sizeof(world.log) - len, "%s%s\n", prefix, text);
}

static void on_event(void *ctx, const struct glbp_event *event)
{
    (void)ctx;
    char text[GLBP_EVENT_TEXT_SIZE];
    glbp_event_text(event, text, sizeof(text));
    log_line("", text);
}

static void on_note(void *ctx, const char *aspect, const struct glbp_note *note)
{
    (void)ctx;
    (void)aspect;
    log_line("", note->text);
}

const struct glbp_history_sink sink = {.event = on_event, .note = on_note};

static void on_transition(void *ctx, enum glbp_transition transition,
                          const struct glbp_condition *condition)
{
    (void)ctx;
    static const char *const names[] = {"began ", "changed ", "cleared ", "inapplicable ",
                                        "unchecked "};
    log_line(names[transition], glbp_condition_kind(condition)->code);
}

static void on_problem_end(void *ctx, enum glbp_transition outcome,
                           const struct glbp_condition *condition, const struct glbp_event *begin)
{
    (void)begin;
    on_transition(ctx, outcome, condition);
}

static void set_up_hosts(void)
{
    for (size_t i = 0; i < 3; i++) {
        struct glbp_gateway *gateway = &world.gateways[i];
        snprintf(gateway->node, sizeof(gateway->node), "bff-%zu", i + 1);
        gateway->state = GLBP_GATEWAY_ACTIVE;
        gateway->agent = GLBP_AGENT_LIVE;
        gateway->reported_flags = GLBP_FLAG_HEALTHY;
        gateway->weight = 100;
        if (i == 0)
            continue;
        struct glbp_member_view *member = &world.members[i - 1];
        *member = (struct glbp_member_view){.heard = true, .alive = true, .direct = true};
        memcpy(member->node, gateway->node, sizeof(member->node));
        const char *ip = i == 1 ? "10.0.0.2" : "10.0.0.3";
        ck_assert(glbp_addr_parse(ip, strlen(ip), &member->report.addr));
        member->report.addr.port = 3222;
        gateway->addr = member->report.addr;
        member->report.flags = GLBP_FLAG_HEALTHY;
    }
    world.table = (struct glbp_table){
        .stamp = {.term = 1, .avg = "bff-1"}, .n = 3, .gateways = world.gateways};
}

void set_up(void)
{
    memset(&world, 0, sizeof(world));
    set_up_hosts();
    world.config.auth.keys_n = 1;
    world.config.auth.mode = GLBP_AUTH_ENFORCE;
    world.config.transport.listen.port = 3222;
    world.section.core = (struct glbp_group_config){
        .name = "web", .hello_ms = 250, .hold_ms = HOLD_MS, .max_members = 3};
    world.check_config = (struct glbp_check_config){
        .name = "health", .kind = GLBP_CHECK_HTTP, .target = "http://127.0.0.1:3000/health"};
    world.section.checks_n = 1;
    world.section.checks = &world.check_config;
    world.check =
        (struct glbp_check_view){.name = "health", .known = true, .up = true, .last = "result"};
    ck_assert(glbp_history_init(&world.history, 3));
    world.group = (struct glbp_group_facts){
        .config = &world.section.core,
        .section = &world.section,
        .status = {.node = "bff-1",
                   .state = GLBP_ACTIVE,
                   .follows = true,
                   .avg = "bff-1",
                   .members_n = 2},
        .table = &world.table,
        .members = world.members,
        .checks_n = 1,
        .checks = &world.check,
        .history = &world.history,
    };
    world.facts.now = (struct glbp_now){.mono_ms = 100000, .wall_ms = UINT64_C(1800000000000)};
    world.facts.config = &world.config;
    world.facts.rejections = &world.rejections;
    world.facts.groups_n = 1;
    world.facts.groups = &world.group;
    world.facts.renewal_error = world.facts.reload_error = "";
    happen((struct glbp_event){.kind = GLBP_EV_MEMBER_JOINED, .node = "bff-2"});
    world.log[0] = '\0';
}

void tear_down(void)
{
    glbp_history_fini(&world.history);
}

void pass_ms(uint64_t ms)
{
    world.facts.now.mono_ms += ms;
    world.facts.now.wall_ms += ms;
}

void happen(struct glbp_event event)
{
    static struct glbp_output out = {.table_changed = true, .events_n = 1};
    event.at = world.facts.now;
    out.events[0] = event;
    /* The protocol marks the member when it emits one of these warnings. */
    struct glbp_member_view *member = &world.members[strcmp(event.node, "bff-3") == 0];
    if (event.kind == GLBP_EV_URL)
        member->url_warned = event.to == 0;
    if (event.kind == GLBP_EV_ONEWAY)
        member->oneway_warned = event.to != 0;
    glbp_history_step(&world.group, &out, event.at.mono_ms, &sink);
}

void lose_agent(size_t index, enum glbp_gateway_state state)
{
    world.members[index].alive = world.members[index].direct = false;
    world.gateways[index + 1].state = (uint8_t)state;
    world.gateways[index + 1].agent = GLBP_AGENT_LOST;
}

const char *diagnose(void)
{
    static struct glbp_diagnosis diagnosis;
    static char text[16384];
    glbp_problems_expire(&world.group, world.facts.now, on_problem_end, NULL);
    glbp_diagnose(&world.facts, &world.host, &diagnosis);
    glbp_conditions_update(&world.active, &diagnosis.conditions, world.facts.now, on_transition,
                           NULL);
    text[0] = '\0';
    for (size_t i = 0; i < world.active.n; i++) {
        char message[GLBP_CONDITION_TEXT_SIZE];
        if (!world.active.items[i].secondary)
            snprintf(text + strlen(text), sizeof(text) - strlen(text), "%s\n",
                     glbp_condition_message(&world.active.items[i], message));
    }
    return text;
}

int main(void)
{
    Suite *suite = suite_create("diagnose");
    TCase *cases[] = {certificate_tests(), condition_tests(), incident_tests(), history_tests(),
                      names_tests(),       overload_tests(),  setup_tests()};
    for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
        tcase_add_checked_fixture(cases[i], set_up, tear_down);
        tcase_set_timeout(cases[i], 60);
        suite_add_tcase(suite, cases[i]);
    }
    SRunner *runner = srunner_create(suite);
    srunner_run_all(runner, CK_ENV);
    bool passed = srunner_ntests_failed(runner) == 0;
    srunner_free(runner);
    return passed ? EXIT_SUCCESS : EXIT_FAILURE;
}
