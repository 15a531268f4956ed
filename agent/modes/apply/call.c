/* Runs `PROGRAM get` and `PROGRAM set VALUE...` in the background. */
#include "agent/modes/apply/call.h"

#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

bool glbp_apply_call_init(struct glbp_apply_call *call, const struct glbp_apply_options *options)
{
    char ttl[16];
    (void)snprintf(ttl, sizeof(ttl), "%u", (unsigned)options->ttl_s);
    call->done_fd = eventfd(0, EFD_CLOEXEC);
    call->argv = calloc(options->program_n + GLBP_MEMBERS_MAX + 2, sizeof(*call->argv));
    call->program.output = malloc(GLBP_PROGRAM_OUTPUT_MAX);
    if (call->done_fd < 0 || call->argv == NULL || call->program.output == NULL)
        return false;
    memcpy(call->argv, options->program, options->program_n * sizeof(*call->argv));
    call->program_n = options->program_n;
    call->limit_ms = glbp_entry_call_limit_ms(&options->entry);
    return setenv("GLBP_TTL", ttl, 1) == 0;
}

void glbp_apply_call_fini(struct glbp_apply_call *call)
{
    glbp_program_kill(&call->program);
    if (call->running)
        (void)pthread_join(call->thread, NULL);
    if (call->done_fd >= 0)
        close(call->done_fd);
    free(call->argv);
    free(call->program.output);
}

static void *run(void *arg)
{
    struct glbp_apply_call *call = arg;
    call->result = glbp_program_run(&call->program, call->argv, call->limit_ms, true, call->text);
    (void)eventfd_write(call->done_fd, 1);
    return NULL;
}

void glbp_apply_call_start(struct glbp_apply_call *call, struct glbp_values *values)
{
    static char get[] = "get", set[] = "set";
    char **word = call->argv + call->program_n;
    *word++ = values != NULL ? set : get;
    for (size_t i = 0; values != NULL && i < values->n; i++)
        *word++ = values->items[i];
    *word = NULL;
    int error = pthread_create(&call->thread, NULL, run, call);
    call->running = error == 0;
    if (error != 0) {
        call->result = -error;
        (void)snprintf(call->text, sizeof(call->text), "cannot be started: %s", strerror(error));
        (void)eventfd_write(call->done_fd, 1);
    }
}

void glbp_apply_call_finish(struct glbp_apply_call *call)
{
    eventfd_t count;
    (void)eventfd_read(call->done_fd, &count);
    if (call->running)
        (void)pthread_join(call->thread, NULL);
    call->running = false;
    glbp_program_reap();
}
