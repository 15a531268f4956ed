/*
 * A thread for writes that may hang, such as to a disk or pipe. Other threads wait for it only with
 * a timeout: 1 s at shutdown.
 */
#ifndef GLBP_WRITER_H
#define GLBP_WRITER_H

#include <pthread.h>

enum glbp_writer_state {
    GLBP_WRITER_NONE, /* not started, or exited */
    GLBP_WRITER_RUNNING,
    GLBP_WRITER_STOPPING,  /* should exit once everything is written */
    GLBP_WRITER_ABANDONED, /* abandoned at shutdown; its data must not be freed */
};

/* Zero it and initialize the lock before use. */
struct glbp_writer {
    pthread_mutex_t lock; /* guards all data shared with the thread */
    enum glbp_writer_state state;
    pthread_cond_t wake; /* signals the thread that there is work or a new state */
    pthread_cond_t idle; /* signalled by the thread when it makes progress */
    void (*run)(struct glbp_writer *writer);
    pthread_t thread;
};

/*
 * Runs `function` on a new thread. It is entered and must return with the lock held, and should
 * release it during I/O. Returns 0 or an errno.
 */
int glbp_writer_start(struct glbp_writer *writer, void (*function)(struct glbp_writer *writer));

/* Stops and joins the thread. After 1 s, abandons it and returns false. */
bool glbp_writer_stop(struct glbp_writer *writer);

/*
 * The thread calls this whenever it has reacquired the lock. If it was abandoned, it sleeps
 * forever: the process is shutting down, so both library calls and thread exit are unsafe.
 */
void glbp_writer_park_if_abandoned(struct glbp_writer *writer);

#endif
