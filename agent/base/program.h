/*
 * Runs a program without a shell, in its own process group, with only descriptors 0 to 2 open. When
 * it exits, the rest of the group is killed. It inherits the environment, except for the variables
 * with which it could notify systemd in this service's name.
 *
 * A program that starts just as the agent stops can outlive it. systemd and containers then kill
 * the program; elsewhere, it runs to its end.
 */
#ifndef GLBP_PROGRAM_H
#define GLBP_PROGRAM_H

#include <pthread.h>
#include <stdint.h>
#include <sys/types.h>

#define GLBP_PROGRAM_TEXT_SIZE  128
#define GLBP_PROGRAM_OUTPUT_MAX (64U * 1024)

/* Zero it before use. */
struct glbp_program {
    pthread_mutex_t lock; /* guards the rest */
    pid_t pid;            /* 0 while it is not running */
    bool cancelled;

    /* Optional, and not guarded: GLBP_PROGRAM_OUTPUT_MAX bytes that receive all of stdout. A
     * program that writes more is then killed, and the captured first line is that of stderr alone.
     */
    char *output;
    size_t output_len;

    bool finished; /* not guarded: the last run exited or crashed, instead of getting SIGKILL */
};

/*
 * Runs a program and waits for it, killing it after `limit_ms`. This blocks longer if the process
 * is stuck in the kernel.
 *
 *   argv      NULL-terminated, beginning with the path
 *   capture   capture the first line of output; otherwise stdout and stderr are inherited
 *   ret_text  GLBP_PROGRAM_TEXT_SIZE bytes: "exit code 2: DISK CRITICAL"
 *
 * Returns 0 for exit code 0, 1 if the program failed, -ECHILD if its exit status was lost, or
 * another -errno if it could not be run. It restores the default action of SIGCHLD.
 */
int glbp_program_run(struct glbp_program *program, char *const *argv, uint32_t limit_ms,
                     bool capture, char *ret_text);

/*
 * Reaps orphans, which the agent inherits when it is PID 1 of a container. Call it periodically on
 * the main thread.
 */
void glbp_program_reap(void);

/* Kills the program's process group, now or as soon as it starts. Any thread. */
void glbp_program_kill(struct glbp_program *program);

#endif
