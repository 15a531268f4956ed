/* One call of the operator's program. It runs on a thread, so that the runner keeps reporting. */
#ifndef GLBP_APPLY_CALL_H
#define GLBP_APPLY_CALL_H

#include "agent/base/program.h"
#include "agent/modes/apply/apply.h"

struct glbp_apply_call {
    int done_fd; /* readable once the call has ended */
    bool running;
    pthread_t thread;
    char **argv; /* the program's words, then those of the call */
    size_t program_n;
    uint32_t limit_ms;
    struct glbp_program program; /* its `output` has what the program printed */
    int result;                  /* as glbp_program_run() */
    char text[GLBP_PROGRAM_TEXT_SIZE];
};

/* `call` is zeroed. Returns false, with errno set, if resources are exhausted. */
bool glbp_apply_call_init(struct glbp_apply_call *call, const struct glbp_apply_options *options);

/* Kills the program if it is running. Safe after a failed initialization. */
void glbp_apply_call_fini(struct glbp_apply_call *call);

/* Starts `set` with `values`, which must not change during the call, or `get` if that is NULL. */
void glbp_apply_call_start(struct glbp_apply_call *call, struct glbp_values *values);

/* Collects the result, once done_fd is readable. */
void glbp_apply_call_finish(struct glbp_apply_call *call);

#endif
