/* Runs a program: without a shell, in a process group of its own, with nothing open but 0 to 2.
 * When it ends, so does all that it started. */
#ifndef GLBP_PROGRAM_H
#define GLBP_PROGRAM_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define GLBP_PROGRAM_TEXT_SIZE  128
#define GLBP_PROGRAM_OUTPUT_MAX (64U * 1024) /* bytes; a program that writes more is killed */

/* Zeroed at first. */
struct glbp_program {
    pthread_mutex_t lock; /* guards the rest */
    pid_t pid;            /* 0: it does not run */
    bool unwanted;
};

/* Runs it to its end, or kills it after limit_ms. Blocks, longer than that if the kernel does.
 *   argv      begins with the path; NULL at the end
 *   hears     the first line of its output goes into ret_text; else all of it goes where ours does
 *   ret_text  "exit code 2: DISK CRITICAL"; GLBP_PROGRAM_TEXT_SIZE bytes
 * Returns 0 if its exit code was 0, 1 if it failed, -errno if it did not run. */
int glbp_program_run(struct glbp_program *program, char *const *argv, uint32_t limit_ms, bool hears,
                     char *ret_text);

/* Waits for what programs left behind: it is ours if the agent is process 1, as in a container. Now
 * and then, on the main thread. */
void glbp_program_reap(void);

/* Kills it with all that it started, now or as soon as it starts. Any thread. */
void glbp_program_kill(struct glbp_program *program);

#endif
