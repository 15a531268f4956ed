/* Renders the reports of the runners (rule E10). */
#include "agent/render/entries.h"

#include <inttypes.h>

#include "agent/modes/entry/registry.h"
#include "agent/render/metric_head.h"

static const char *state_of(const struct glbp_runner *runner, uint64_t now_ms)
{
    static const char *const names[] = {[GLBP_READING_UNKNOWN] = "unknown",
                                        [GLBP_READING_RIGHT] = "right",
                                        [GLBP_READING_WRONG] = "wrong"};
    return glbp_runner_is_lost(runner, now_ms) ? "lost" : names[runner->report.reading];
}

static json_t *render_entry(const struct glbp_runner *runner, uint64_t now_ms)
{
    const struct glbp_entry_report *report = &runner->report;
    struct glbp_fields fields;
    glbp_fields_init(&fields);
    glbp_fields_text(&fields, "name", runner->name);
    glbp_fields_text(&fields, "mode", glbp_entry_mode_name(report->mode));
    glbp_fields_text(&fields, "label", report->label);
    glbp_fields_text(&fields, "state", state_of(runner, now_ms));
    glbp_fields_text(&fields, "values", report->values);
    glbp_fields_bool(&fields, "vacated", runner->vacated && !glbp_runner_is_lost(runner, now_ms));
    glbp_fields_uint(&fields, "ttl_ms", 1000 * (uint64_t)report->ttl_s);
    glbp_fields_uint(&fields, "writes", report->writes);
    glbp_fields_uint(&fields, "failures", report->failures);
    return glbp_fields_done(&fields);
}

void glbp_render_entry_status(struct glbp_fields *fields, const struct glbp_view *view,
                              uint32_t group_id)
{
    json_t *array = NULL;
    for (size_t i = 0; view->runners != NULL && i < view->runners->n; i++) {
        const struct glbp_runner *runner = &view->runners->items[i];
        if (runner->group_id != group_id)
            continue;
        if (array == NULL)
            array = json_array();
        if (json_array_append_new(array, render_entry(runner, view->now.mono_ms)) != 0)
            fields->failed = true;
    }
    if (array != NULL)
        glbp_fields_json(fields, "entries", array);
}

enum metric { METRIC_OK, METRIC_WRITES, METRIC_FAILURES, METRICS };

static uint64_t value_of(enum metric metric, const struct glbp_runner *runner, uint64_t now_ms)
{
    if (metric == METRIC_OK)
        return glbp_runner_problem(runner, now_ms) == GLBP_RUNNER_FINE;
    return metric == METRIC_WRITES ? runner->report.writes : runner->report.failures;
}

void glbp_render_entry_metrics(FILE *out, const struct glbp_view *view)
{
    static const struct {
        const char *name, *type, *help;
    } metrics[] = {
        [METRIC_OK] = {"glbp_entry_ok", "gauge", "1 unless the agent warns about the runner."},
        [METRIC_WRITES] = {"glbp_entry_writes_total", "counter", "Calls of set by the runner."},
        [METRIC_FAILURES] = {"glbp_entry_failures_total", "counter", "Failed calls of get or set."},
    };

    if (view->runners == NULL || view->runners->n == 0)
        return;
    for (enum metric m = METRIC_OK; m < METRICS; m++) {
        glbp_metric_head(out, metrics[m].name, metrics[m].type, metrics[m].help);
        for (size_t i = 0; i < view->groups_n; i++) {
            const struct glbp_group_config *group = glbp_group_config(view->groups[i].group);
            for (size_t k = 0; k < view->runners->n; k++) {
                const struct glbp_runner *runner = &view->runners->items[k];
                if (runner->group_id == group->id)
                    fprintf(out, "%s{group=\"%s\",entry=\"%s\"} %" PRIu64 "\n", metrics[m].name,
                            group->name, runner->name, value_of(m, runner, view->now.mono_ms));
            }
        }
    }
}
