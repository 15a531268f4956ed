/* The agent's record of the runners on its host (rules E9 and E10). Pure. */
#ifndef GLBP_ENTRY_REGISTRY_H
#define GLBP_ENTRY_REGISTRY_H

#include "agent/modes/entry/report.h"

#define GLBP_RUNNERS_MAX       8 /* each needs two of the control socket's connections */
#define GLBP_RUNNER_TIMEOUT_MS 4000

struct glbp_runner {
    char name[GLBP_ENTRY_NAME_SIZE + 2]; /* unique: the reported name, perhaps with ".2" */
    uint32_t group_id;
    uint64_t reported_ms;
    uint64_t resumed_ms; /* when the agent last resumed after a stall; 0 if it never did */
    struct glbp_entry_report report;

    /* From the view that it was last sent. */
    enum glbp_entry_obstacle obstacle;
    char shared[GLBP_VALUE_SIZE];

    bool vacated; /* a read since the last drain has found that the entry avoids this host */
    uint64_t cached_until_ms; /* until when clients may have cached this host, once vacated */
};

/* A zeroed registry is empty. */
struct glbp_runners {
    size_t n;
    struct glbp_runner items[GLBP_RUNNERS_MAX];
};

/*
 * Stores a report and the view that the runner gets in response, or removes a runner that exits.
 * Returns false if there is no room.
 */
bool glbp_runners_update(struct glbp_runners *runners, uint32_t group_id,
                         const struct glbp_entry_report *report, const struct glbp_entry_view *view,
                         uint64_t now_ms);

/* After a drain command, earlier reads no longer count. */
void glbp_runners_note_drain(struct glbp_runners *runners, uint32_t group_id);

/* The agent could read no reports from `begun_ms` until now. Each runner that was not lost by then
 * gets a full timeout again. */
void glbp_runners_note_stall(struct glbp_runners *runners, uint64_t begun_ms, uint64_t now_ms);

/* Whether an entry of the group that has a TTL may still lead clients to this host. */
bool glbp_runners_may_be_cached(const struct glbp_runners *runners, uint32_t group_id,
                                uint64_t now_ms);

/* Whether the runner has stopped reporting without being told to exit. */
bool glbp_runner_is_lost(const struct glbp_runner *runner, uint64_t now_ms);

/* What is wrong with a runner. If several things are, the one that comes first here. */
enum glbp_runner_problem {
    GLBP_RUNNER_FINE,
    GLBP_RUNNER_LOST,
    GLBP_RUNNER_NO_LABEL,
    GLBP_RUNNER_FAILING,
    GLBP_RUNNER_OVERDUE,
    GLBP_RUNNER_SHARED,
};

enum glbp_runner_problem glbp_runner_problem(const struct glbp_runner *runner, uint64_t now_ms);

#endif
