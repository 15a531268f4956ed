/*
 * Edits the checks and weighting of many groups at random, and reloads. The real parser, checks
 * thread and protocol must take each gateway to where a fresh start would, without a detour.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/support/keyless.h"
#include "tests/unit/check/fixture.h"

#define GROUPS     32
#define CHECKS_MAX 4
#define ROUNDS     8
#define SEEDS      3
#define SETTLED    3 /* runs of each check after a reload: more than any rise or fall here */

/* A file check fails while its file exists. */
static const struct {
    const char *path;
    bool fails;
} files[] = {{"/", true},         {"/dev", true},      {"/dev/null", true},
             {"/no/such", false}, {"/no/file", false}, {"/no/where", false}};

struct plan_check {
    uint32_t name; /* 0: unnamed */
    uint32_t file;
    uint32_t decrement; /* 0: the default */
    uint32_t interval_ms, rise_fall;
    bool drain;
};

struct plan {
    uint32_t max, lower;
    uint32_t checks_n;
    struct plan_check checks[CHECKS_MAX];
};

struct outcome {
    uint32_t weight;
    bool healthy, draining;
};

static struct gateway {
    struct plan before, plan;
    struct outcome was, expected;
    struct glbp_group *group;
    unsigned runs[CHECKS_MAX];
} gateways[GROUPS];

static struct glbp_config *config;
static uint64_t random_state;
static uint32_t names;

/* ---- random edits ---- */

static uint32_t below(uint32_t bound)
{
    random_state = random_state * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
    return (uint32_t)(random_state >> 33) % bound;
}

static void insert(struct plan *plan, struct plan_check check)
{
    uint32_t at = below(plan->checks_n + 1);
    memmove(&plan->checks[at + 1], &plan->checks[at], (plan->checks_n++ - at) * sizeof(check));
    plan->checks[at] = check;
}

static void insert_new(struct plan *plan)
{
    struct plan_check check = {.interval_ms = 100};
    check.name = below(3) == 0 ? ++names : 0;
    check.file = below(sizeof(files) / sizeof(*files));
    check.decrement = below(4) == 0 ? 0 : 1 + below(plan->max) / 2;
    check.rise_fall = 1 + below(2);
    check.drain = below(6) == 0;
    insert(plan, check);
}

static void edit_check(struct plan *plan)
{
    uint32_t at = below(plan->checks_n);
    struct plan_check check = plan->checks[at];
    memmove(&plan->checks[at], &plan->checks[at + 1], (--plan->checks_n - at) * sizeof(check));
    switch (below(8)) {
    case 0:
        check.file = below(sizeof(files) / sizeof(*files));
        break;
    case 1:
        check.decrement = below(plan->max + 1);
        break;
    case 2:
        check.name = below(2) == 0 ? ++names : 0;
        break;
    case 3:
        check.interval_ms = 100 + below(10); /* changes the default timeout too */
        break;
    case 4:
        check.drain = !check.drain;
        break;
    case 5:
        break; /* it only moves */
    default:
        return; /* it is deleted */
    }
    insert(plan, check);
}

static void edit_max(struct plan *plan)
{
    static const uint32_t maxima[] = {1, 10, 100, 65535};
    uint32_t max = maxima[below(4)];
    bool scales = below(2) == 0;
    for (uint32_t i = 0; scales && i < plan->checks_n; i++)
        plan->checks[i].decrement = plan->checks[i].decrement * max / plan->max % 65536;
    plan->max = max;
    plan->lower = plan->lower < max ? plan->lower : 1;
}

static void edit(struct plan *plan)
{
    uint32_t kind = below(8);
    if (kind == 0)
        edit_max(plan);
    else if (kind == 1)
        plan->lower = below(2) == 0 ? 1 : 1 + below(plan->max);
    else if (plan->checks_n == 0 || (kind < 4 && plan->checks_n < CHECKS_MAX))
        insert_new(plan);
    else
        edit_check(plan);
}

/* ---- the config ---- */

static void print_plan(FILE *out, const struct plan *plan)
{
    fprintf(out, "\"weighting\": {\"max\": %u, \"lower\": %u}, \"checks\": [", plan->max,
            plan->lower);
    for (uint32_t i = 0; i < plan->checks_n; i++) {
        const struct plan_check *check = &plan->checks[i];
        fprintf(out, "%s{\"file\": \"%s\", \"interval_ms\": %u, \"rise\": %u, \"fall\": %u",
                i > 0 ? ", " : "", files[check->file].path, check->interval_ms, check->rise_fall,
                check->rise_fall);
        if (check->name != 0)
            fprintf(out, ", \"name\": \"n%u\"", check->name);
        if (check->drain)
            fputs(", \"drain\": true", out);
        else if (check->decrement != 0)
            fprintf(out, ", \"decrement\": %u", check->decrement);
        fputs("}", out);
    }
    fputs("]", out);
}

static void parse_plans(void)
{
    char *text;
    size_t len;
    FILE *out = open_memstream(&text, &len);
    fputs("{\"node\": \"a\", \"state_dir\": \"/no/such\", \"groups\": [", out);
    for (size_t i = 0; i < GROUPS; i++) {
        fprintf(out, "%s{\"name\": \"g%zu\", \"id\": %zu, \"url\": \"http://127.0.0.1:1\", ",
                i > 0 ? ", " : "", i, i);
        print_plan(out, &gateways[i].plan);
        fputs("}", out);
    }
    fputs("]}", out);
    fclose(out);
    glbp_config_unref(config);
    ck_assert_int_eq(parse_keyless(text, len, "gateway.json", stderr, &config), 0);
    free(text);
}

/* ---- the properties ---- */

/* The first round compares this with a real start. */
static struct outcome fresh_start(const struct plan *plan)
{
    struct outcome outcome = {.weight = plan->max};
    for (uint32_t i = 0; i < plan->checks_n; i++) {
        const struct plan_check *check = &plan->checks[i];
        uint32_t decrement = check->decrement != 0 ? check->decrement : plan->max;
        if (files[check->file].fails && check->drain)
            outcome.draining = true;
        else if (files[check->file].fails)
            outcome.weight -= decrement < outcome.weight ? decrement : outcome.weight;
    }
    outcome.healthy = outcome.weight >= plan->lower;
    return outcome;
}

static struct outcome observe(const struct gateway *gateway)
{
    struct glbp_group_status status;
    glbp_group_status(gateway->group, &status);
    return (struct outcome){.weight = status.report.weight,
                            .healthy = glbp_has_flag(&status.report, GLBP_FLAG_HEALTHY),
                            .draining = glbp_has_flag(&status.report, GLBP_FLAG_DRAINING)};
}

static bool is_in(struct outcome outcome)
{
    return outcome.healthy && !outcome.draining && outcome.weight > 0;
}

static void require(bool holds, const struct gateway *gateway, const char *property)
{
    if (holds)
        return;
    struct outcome now = observe(gateway);
    fputs("before: ", stderr);
    print_plan(stderr, &gateway->before);
    fputs("\nafter:  ", stderr);
    print_plan(stderr, &gateway->plan);
    fputs("\n", stderr);
    ck_abort_msg("%s: weight %u, healthy %d, draining %d", property, now.weight, now.healthy,
                 now.draining);
}

static void step(struct gateway *gateway, struct glbp_input input)
{
    static struct glbp_output out;
    input.now = (struct glbp_now){.mono_ms = 1, .wall_ms = 1};
    ck_assert_int_eq(glbp_group_step(gateway->group, &input, &out), 0);
    bool was_in = is_in(gateway->was);
    if (was_in == is_in(gateway->expected))
        require(is_in(observe(gateway)) == was_in, gateway,
                was_in ? "out, though both configs have it in" : "in, though both have it out");
}

static void on_health(void *ctx, uint32_t group_id, const struct glbp_health *health, bool urgent)
{
    (void)ctx, (void)urgent;
    step(&gateways[group_id], (struct glbp_input){.kind = GLBP_IN_HEALTH, .as.health = *health});
}

static void on_check(void *ctx, const struct glbp_check_report *report)
{
    (void)ctx;
    if (report->section != &config->groups[report->group_id])
        return;
    unsigned *runs = &gateways[report->group_id].runs[report->index];
    bool has_result = strncmp(report->text, "no result", 9) != 0;
    *runs = report->verdict == GLBP_VERDICT_UNKNOWN ? 0 : *runs + has_result;
}

static bool all_have_run(void)
{
    for (size_t i = 0; i < GROUPS; i++)
        for (uint32_t k = 0; k < gateways[i].plan.checks_n; k++)
            if (gateways[i].runs[k] < SETTLED)
                return false;
    return true;
}

static void settle(void)
{
    fixture_until(30000, all_have_run());
    for (struct gateway *gateway = gateways; gateway < gateways + GROUPS; gateway++) {
        struct outcome now = observe(gateway);
        struct outcome expected = gateway->expected;
        /* A failing check that turns into a drain may let the weight reach `upper` on the way. */
        if (expected.draining && now.healthy)
            expected = fresh_start(&gateway->plan);
        require(now.weight == expected.weight && now.healthy == expected.healthy &&
                    now.draining == expected.draining,
                gateway, "it settles elsewhere than a fresh start");
        gateway->was = now;
        memset(gateway->runs, 0, sizeof(gateway->runs));
    }
}

static void start(void)
{
    static const struct glbp_checks_callbacks callbacks = {.on_health = on_health,
                                                           .on_check = on_check};
    static const struct glbp_identity identity = {.node = "a", .incarnation = 1};
    for (size_t i = 0; i < GROUPS; i++) {
        gateways[i] = (struct gateway){.plan = {.max = 100, .lower = 1}};
        for (int k = 0; k < 5; k++)
            edit(&gateways[i].plan);
        gateways[i].expected = fresh_start(&gateways[i].plan);
    }
    parse_plans();
    for (size_t i = 0; i < GROUPS; i++) {
        const struct glbp_group_config *core = &config->groups[i].core;
        ck_assert_int_eq(glbp_group_init(malloc(glbp_group_size(core->max_members)), core,
                                         &identity, (struct glbp_now){1, 1}, &gateways[i].group),
                         0);
    }
    ck_assert_int_eq(glbp_checks_start(&fixture.loop, config, &callbacks, &fixture.checks), 0);
}

static void edit_and_reload(void)
{
    for (struct gateway *gateway = gateways; gateway < gateways + GROUPS; gateway++) {
        gateway->before = gateway->plan;
        for (uint32_t n = 1 + below(4); n > 0; n--)
            edit(&gateway->plan);
        gateway->expected = fresh_start(&gateway->plan);
        /* The one exception: a gateway that was out stays out below `upper`. */
        if (!gateway->was.healthy && gateway->expected.weight < gateway->plan.max)
            gateway->expected.healthy = false;
    }
    parse_plans();
    for (size_t i = 0; i < GROUPS; i++)
        step(&gateways[i],
             (struct glbp_input){.kind = GLBP_IN_CONFIG, .as.config = &config->groups[i].core});
    ck_assert_int_eq(glbp_checks_reload(fixture.checks, config), 0);
}

START_TEST(a_reload_ends_where_a_restart_would)
{
    random_state = (uint64_t)_i; /* the seed, which a failure reports after the test's name */
    start();
    settle();
    for (int round = 0; round < ROUNDS; round++) {
        edit_and_reload();
        settle();
    }
    glbp_checks_stop(fixture.checks);
    fixture.checks = NULL;
    for (size_t i = 0; i < GROUPS; i++)
        free(gateways[i].group);
    glbp_config_unref(config);
    config = NULL;
}
END_TEST

Suite *check_edits_suite(void)
{
    Suite *suite = suite_create("check edits");
    TCase *tcase = tcase_create("edits");
    tcase_add_checked_fixture(tcase, fixture_open, fixture_close);
    tcase_set_timeout(tcase, 120);
    tcase_add_loop_test(tcase, a_reload_ends_where_a_restart_would, 0, SEEDS);
    suite_add_tcase(suite, tcase);
    return suite;
}
