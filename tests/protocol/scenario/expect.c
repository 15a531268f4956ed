/* The command `expect [within MS | for MS] SUBJECT … OPERATOR VALUE`.
 *
 * Expectations are independent of the timeline, so --rewrite cannot record wrong behaviour.
 * `within` advances time until the condition is true; `for` requires it throughout. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "proto/group/pool.h"
#include "tests/protocol/scenario/scenario.h"
#include "tests/protocol/sim/mem.h"

#define ANSWER_SIZE GLBP_URL_SIZE
#define STEP_MS     5

struct expect_query {
    struct scenario *scenario;
    char **words;
    size_t n;                  /* words before the operator, `at NODE` not counted */
    const struct sim_host *at; /* the host to check; NULL: all running hosts must agree */
    char answer[ANSWER_SIZE];
};

/* Formats a subject's value on one host into `ret`, which has ANSWER_SIZE bytes. */
typedef void ask(struct expect_query *query, const struct sim_host *host, char *ret);

static const char *or_none(const char *text)
{
    return text[0] ? text : "none";
}

static const char *yes_no(bool yes)
{
    return yes ? "yes" : "no";
}

static void read_status(struct expect_query *query, const struct sim_host *host, char *ret)
{
    const char *what = query->words[0];
    struct glbp_group_status status;
    sim_host_status(host, &status);
    if (strcmp(what, "avg") == 0)
        snprintf(ret, ANSWER_SIZE, "%s", or_none(status.avg));
    else if (strcmp(what, "standby") == 0)
        snprintf(ret, ANSWER_SIZE, "%s", or_none(status.standby));
    else if (strcmp(what, "state") == 0)
        snprintf(ret, ANSWER_SIZE, "%s", glbp_state_name(status.state));
    else if (strcmp(what, "stall_ms") == 0)
        snprintf(ret, ANSWER_SIZE, "%" PRIu64, (uint64_t)status.stall_ms_max);
    else
        snprintf(ret, ANSWER_SIZE, "%s", yes_no(status.duplicate));
}

static void read_pool(struct expect_query *query, const struct sim_host *host, char *ret)
{
    const struct glbp_table *table = glbp_group_table(host->group);
    const char *what = query->words[0];
    if (strcmp(what, "majority") == 0)
        snprintf(ret, ANSWER_SIZE, "%s", yes_no(table->head.flags & GLBP_HEAD_MAJORITY));
    else if (strcmp(what, "degraded") == 0)
        snprintf(ret, ANSWER_SIZE, "%s", yes_no(table->head.flags & GLBP_HEAD_DEGRADED));
    else if (strcmp(what, "panic") == 0)
        snprintf(ret, ANSWER_SIZE, "%s", yes_no(table->head.flags & GLBP_HEAD_PANIC));
    else if (strcmp(what, "lone") == 0)
        snprintf(ret, ANSWER_SIZE, "%s", yes_no(table->head.flags & GLBP_HEAD_LONE));
    else if (strcmp(what, "gateways") == 0)
        snprintf(ret, ANSWER_SIZE, "%zu", table->n);
    else
        snprintf(ret, ANSWER_SIZE, "%zu", glbp_pool_serving(table));
}

/* gateway NODE weight|state|slot|url|agent */
static void read_gateway(struct expect_query *query, const struct sim_host *host, char *ret)
{
    static const char *const agents[] = {"lost", "left", "live"};
    const struct glbp_table *table = glbp_group_table(host->group);
    const struct glbp_gateway *gateway = glbp_pool_find(table, query->words[1]);
    const char *what = query->words[2];
    if (!gateway)
        snprintf(ret, ANSWER_SIZE, "none");
    else if (strcmp(what, "weight") == 0)
        snprintf(ret, ANSWER_SIZE, "%u", glbp_pool_weight(table, gateway));
    else if (strcmp(what, "state") == 0)
        snprintf(ret, ANSWER_SIZE, "%s", glbp_gateway_state_name(gateway->state));
    else if (strcmp(what, "slot") == 0)
        snprintf(ret, ANSWER_SIZE, "%u", gateway->slot);
    else if (strcmp(what, "url") == 0)
        snprintf(ret, ANSWER_SIZE, "%s", gateway->url);
    else if (strcmp(what, "agent") == 0)
        snprintf(ret, ANSWER_SIZE, "%s", agents[gateway->agent]);
    else
        scenario_error(query->scenario, "unknown gateway property \"%s\"", what);
}

static void read_rejected(struct expect_query *query, const struct sim_host *host, char *ret)
{
    for (int reason = 1; reason < GLBP_REJECT_COUNT_; reason++) {
        if (strcmp(glbp_reject_name((enum glbp_reject)reason), query->words[1]) == 0) {
            snprintf(ret, ANSWER_SIZE, "%" PRIu64,
                     glbp_group_rejected(host->group, (enum glbp_reject)reason));
            return;
        }
    }
    scenario_error(query->scenario, "no reason \"%s\"", query->words[1]);
}

static void read_dropped(struct expect_query *query, const struct sim_host *host, char *ret)
{
    (void)host;
    snprintf(ret, ANSWER_SIZE, "%" PRIu64, query->scenario->world->net.dropped);
}

/* A hash of the whole table, from which /pool is rendered. */
static void read_pools(struct expect_query *query, const struct sim_host *host, char *ret)
{
    const struct glbp_table *table = glbp_group_table(host->group);
    uint64_t hash = sim_hash_of(table->stamp.term, &table->stamp.version, sizeof(uint64_t));
    (void)query;
    if (table->stamp.term == 0) {
        snprintf(ret, ANSWER_SIZE, "none");
        return;
    }
    uint8_t *bytes = sim_alloc(glbp_table_size(table->n));
    hash =
        sim_hash_of(hash, bytes, (size_t)glbp_table_pack(table, bytes, glbp_table_size(table->n)));
    sim_free(bytes);
    snprintf(ret, ANSWER_SIZE, "%" PRIx64, hash);
}

/* ---- totals of all hosts, since `mark` ---- */

static uint64_t sum_of(const struct expect_query *query, const char *what)
{
    const struct scenario *scenario = query->scenario;
    uint64_t sum = 0;
    for (size_t i = 0; i < scenario->world->hosts_n; i++) {
        const struct tally *tally = &scenario->tallies[i];
        if (query->at && query->at->index != i)
            continue;
        if (strcmp(what, "actives") == 0)
            sum += scenario->states[i] == GLBP_ACTIVE;
        else
            sum += strcmp(what, "changes") == 0       ? tally->changes
                   : strcmp(what, "claims") == 0      ? tally->claims
                   : strcmp(what, "tables") == 0      ? tally->tables
                   : strcmp(what, "tables_sent") == 0 ? tally->tables_sent
                                                      : tally->sent;
    }
    return sum;
}

static const struct {
    const char *name;
    size_t words;
    ask *ask; /* NULL: a sum */
} subjects[] = {
    {"avg", 1, read_status},      {"standby", 1, read_status},  {"state", 1, read_status},
    {"majority", 1, read_pool},   {"degraded", 1, read_pool},   {"duplicate", 1, read_status},
    {"panic", 1, read_pool},      {"lone", 1, read_pool},       {"gateways", 1, read_pool},
    {"serving", 1, read_pool},    {"gateway", 3, read_gateway}, {"rejected", 2, read_rejected},
    {"pools", 1, read_pools},     {"actives", 1, NULL},         {"changes", 1, NULL},
    {"claims", 1, NULL},          {"tables", 1, NULL},          {"sent", 1, NULL},
    {"stall_ms", 1, read_status}, {"dropped", 1, read_dropped}, {"tables_sent", 1, NULL},
};

/* Fills query->answer with the value on the selected hosts, or "differs" if they disagree. */
static void read_all(struct expect_query *query, ask *about)
{
    struct sim_world *world = query->scenario->world;
    bool pools = about == read_pools;
    char value[ANSWER_SIZE];
    size_t asked = 0;
    for (size_t i = 0; i < world->hosts_n; i++) {
        const struct sim_host *host = &world->hosts[i];
        if (!host->group || (query->at ? query->at != host : host->stalled))
            continue;
        about(query, host, value);
        if (asked++ == 0)
            memcpy(query->answer, value, sizeof(value));
        else if (strcmp(value, query->answer) != 0)
            snprintf(query->answer, sizeof(query->answer), "%s", "differs");
    }
    if (asked == 0)
        snprintf(query->answer, sizeof(query->answer), "%s", "nobody");
    else if (pools && strcmp(query->answer, "differs") != 0 && strcmp(query->answer, "none") != 0)
        snprintf(query->answer, sizeof(query->answer), "%s", "equal");
}

static void evaluate(struct expect_query *query)
{
    for (size_t i = 0; i < sizeof(subjects) / sizeof(subjects[0]); i++) {
        if (strcmp(subjects[i].name, query->words[0]) != 0)
            continue;
        if (query->n != subjects[i].words)
            scenario_error(query->scenario, "\"%s\" wants %zu words", subjects[i].name,
                           subjects[i].words);
        if (subjects[i].ask)
            read_all(query, subjects[i].ask);
        else
            snprintf(query->answer, sizeof(query->answer), "%" PRIu64,
                     sum_of(query, subjects[i].name));
        return;
    }
    scenario_error(query->scenario, "unknown subject \"%s\"", query->words[0]);
}

static bool holds(struct expect_query *query, const char *operator, const char *value)
{
    evaluate(query);
    char *end;
    long long left = strtoll(query->answer, &end, 10);
    char *other_end;
    long long right = strtoll(value, &other_end, 10);
    int order;
    if (*end || *other_end || end == query->answer || other_end == value)
        order = strcmp(query->answer, value);
    else
        order = (left > right) - (left < right);
    if (strcmp(operator, "==") == 0)
        return order == 0;
    if (strcmp(operator, "!=") == 0)
        return order != 0;
    if (strcmp(operator, "<=") == 0)
        return order <= 0;
    if (strcmp(operator, ">=") == 0)
        return order >= 0;
    scenario_error(query->scenario, "== != <= or >=, not \"%s\"", operator);
}

static void report_failure(struct scenario *scenario, const struct expect_query *query,
                           char **words, size_t n)
{
    printf("%s:%u: at %" PRIu64 " ms: expect", scenario->script.path, scenario->line,
           scenario->world->now_ms);
    for (size_t i = 0; i < n; i++)
        printf(" %s", words[i]);
    printf(": it is %s\n", query->answer);
    scenario->failures++;
}

void scenario_expect(struct scenario *scenario, char **words, size_t n)
{
    struct expect_query query = {.scenario = scenario};
    bool within = n > 2 && strcmp(words[0], "within") == 0;
    bool lasting = n > 2 && strcmp(words[0], "for") == 0;
    size_t first = within || lasting ? 2 : 0;
    uint64_t until_ms = scenario->world->now_ms;
    if (n < first + 3)
        scenario_error(scenario, "expect [within MS|for MS] SUBJECT OPERATOR VALUE");
    if (first)
        until_ms += (uint64_t)scenario_number(scenario, words[1]);
    query.words = words + first;
    query.n = n - first - 2;
    if (query.n > 2 && strcmp(query.words[query.n - 2], "at") == 0) {
        query.at = scenario_host(scenario, query.words[query.n - 1]);
        query.n -= 2;
    }
    for (;;) {
        bool true_now = holds(&query, words[n - 2], words[n - 1]);
        bool over = scenario->world->now_ms >= until_ms;
        if (!true_now && (lasting || over)) {
            report_failure(scenario, &query, words, n);
            return;
        }
        if (over || (true_now && !lasting))
            return;
        sim_world_run(scenario->world, scenario->world->now_ms + STEP_MS);
    }
}
