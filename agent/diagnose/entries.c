/* Conditions of this host's runners of glbpctl apply (rule E10). */
#include "agent/diagnose/parts.h"

static void diagnose_runner(const struct glbp_runner *runner, const char *group, uint64_t now_ms,
                            struct glbp_conditions *list)
{
    const struct {
        enum glbp_condition_code code;
        const char *detail;
    } conditions[] = {
        [GLBP_RUNNER_LOST] = {GLBP_COND_ENTRY_LOST, NULL},
        [GLBP_RUNNER_NO_LABEL] = {GLBP_COND_ENTRY_NO_LABEL, runner->report.label},
        [GLBP_RUNNER_FAILING] = {GLBP_COND_ENTRY_FAILING, runner->report.failure},
        [GLBP_RUNNER_OVERDUE] = {GLBP_COND_ENTRY_WRONG, runner->report.overdue},
        [GLBP_RUNNER_SHARED] = {GLBP_COND_ENTRY_SHARED, runner->shared},
    };
    enum glbp_runner_problem problem = glbp_runner_problem(runner, now_ms);
    if (problem != GLBP_RUNNER_FINE)
        glbp_conditions_add(list, conditions[problem].code,
                            (struct glbp_finding){.group = group,
                                                  .subject = runner->name,
                                                  .detail = conditions[problem].detail});
}

void glbp_diagnose_entries(const struct glbp_facts *facts, const struct glbp_group_facts *group,
                           struct glbp_conditions *list)
{
    for (size_t i = 0; facts->runners != NULL && i < facts->runners->n; i++) {
        const struct glbp_runner *runner = &facts->runners->items[i];
        if (runner->group_id == group->config->id)
            diagnose_runner(runner, group->config->name, facts->now.mono_ms, list);
    }
}
