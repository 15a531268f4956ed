/* Matches reports to runners, so that a restarted runner replaces the one that crashed. */
#include "agent/modes/entry/registry.h"

#include <stdio.h>
#include <string.h>
#include <sys/param.h>

bool glbp_runner_is_lost(const struct glbp_runner *runner, uint64_t now_ms)
{
    return now_ms > MAX(runner->reported_ms, runner->resumed_ms) + GLBP_RUNNER_TIMEOUT_MS;
}

enum glbp_runner_problem glbp_runner_problem(const struct glbp_runner *runner, uint64_t now_ms)
{
    if (glbp_runner_is_lost(runner, now_ms))
        return GLBP_RUNNER_LOST;
    if (runner->obstacle == GLBP_OBSTACLE_NO_LABEL)
        return GLBP_RUNNER_NO_LABEL;
    if (runner->report.failure[0] != '\0')
        return GLBP_RUNNER_FAILING;
    if (runner->report.overdue[0] != '\0')
        return GLBP_RUNNER_OVERDUE;
    return runner->shared[0] != '\0' ? GLBP_RUNNER_SHARED : GLBP_RUNNER_FINE;
}

static struct glbp_runner *find_instance(struct glbp_runners *runners, uint64_t instance)
{
    for (size_t i = 0; i < runners->n; i++)
        if (runners->items[i].report.instance == instance)
            return &runners->items[i];
    return NULL;
}

/*
 * The runner of the same name that has been silent for longest, and since before this one started.
 * If it is alive after all, its next report adds it again.
 */
static struct glbp_runner *find_predecessor(struct glbp_runners *runners,
                                            const struct glbp_entry_report *report, uint64_t now_ms)
{
    struct glbp_runner *found = NULL;
    for (size_t i = 0; i < runners->n; i++) {
        struct glbp_runner *runner = &runners->items[i];
        if (strcmp(runner->report.name, report->name) == 0 &&
            runner->reported_ms + report->uptime_ms <= now_ms &&
            (found == NULL || runner->reported_ms < found->reported_ms))
            found = runner;
    }
    return found;
}

static void remove_runner(struct glbp_runners *runners, struct glbp_runner *runner)
{
    size_t following = runners->n - 1 - (size_t)(runner - runners->items);
    memmove(runner, runner + 1, following * sizeof(*runner));
    runners->n--;
}

static bool is_name_taken(const struct glbp_runners *runners, const char *name)
{
    for (size_t i = 0; i < runners->n; i++)
        if (strcmp(runners->items[i].name, name) == 0)
            return true;
    return false;
}

/* If there is no room, a lost runner makes way. */
static struct glbp_runner *add_runner(struct glbp_runners *runners, const char *name,
                                      uint64_t now_ms)
{
    for (size_t i = 0; runners->n == GLBP_RUNNERS_MAX && i < runners->n; i++)
        if (glbp_runner_is_lost(&runners->items[i], now_ms))
            remove_runner(runners, &runners->items[i]);
    if (runners->n == GLBP_RUNNERS_MAX)
        return NULL;
    struct glbp_runner *runner = &runners->items[runners->n];
    runner->vacated = false;
    (void)snprintf(runner->name, sizeof(runner->name), "%s", name);
    for (char number = '2'; is_name_taken(runners, runner->name); number++)
        (void)snprintf(runner->name, sizeof(runner->name), "%s.%c", name, number);
    runners->n++;
    return runner;
}

bool glbp_runners_update(struct glbp_runners *runners, uint32_t group_id,
                         const struct glbp_entry_report *report, const struct glbp_entry_view *view,
                         uint64_t now_ms)
{
    struct glbp_runner *runner = find_instance(runners, report->instance);
    if (report->exiting) {
        if (runner != NULL)
            remove_runner(runners, runner);
        return true;
    }

    if (runner == NULL)
        runner = find_predecessor(runners, report, now_ms);
    if (runner == NULL)
        runner = add_runner(runners, report->name, now_ms);
    if (runner == NULL)
        return false;

    runner->group_id = group_id;
    runner->reported_ms = now_ms;
    runner->report = *report;
    runner->obstacle = view->obstacle;
    memcpy(runner->shared, view->shared, sizeof(runner->shared));
    if (!runner->vacated)
        runner->cached_until_ms = now_ms + 1000ULL * report->ttl_s;
    runner->vacated = view->obstacle == GLBP_OBSTACLE_NONE && !view->in_rotation &&
                      report->vacated_for == view->drain;
    return true;
}

bool glbp_runners_may_be_cached(const struct glbp_runners *runners, uint32_t group_id,
                                uint64_t now_ms)
{
    for (size_t i = 0; i < runners->n; i++) {
        const struct glbp_runner *runner = &runners->items[i];
        if (runner->group_id == group_id && runner->report.ttl_s > 0 &&
            (!runner->vacated || now_ms < runner->cached_until_ms))
            return true;
    }
    return false;
}

void glbp_runners_note_drain(struct glbp_runners *runners, uint32_t group_id)
{
    for (size_t i = 0; i < runners->n; i++)
        if (runners->items[i].group_id == group_id)
            runners->items[i].vacated = false;
}

void glbp_runners_note_stall(struct glbp_runners *runners, uint64_t begun_ms, uint64_t now_ms)
{
    for (size_t i = 0; i < runners->n; i++)
        if (!glbp_runner_is_lost(&runners->items[i], begun_ms))
            runners->items[i].resumed_ms = now_ms;
}
