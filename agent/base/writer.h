/* A thread that writes to what may hang: a disk, a pipe. Nobody else ever waits for that, but for
 * the end, and there 1 s at most. */
#ifndef GLBP_WRITER_H
#define GLBP_WRITER_H

#include <pthread.h>
#include <stdbool.h>

enum glbp_writer_state {
    GLBP_WRITER_NONE, /* there is no thread: not yet, or it has ended */
    GLBP_WRITER_RUNS,
    GLBP_WRITER_STOPS, /* it is to end as soon as nothing is left to write */
    GLBP_WRITER_HANGS, /* it did not end in time, and keeps all that it uses */
};

/* Zero at first, but for the lock. */
struct glbp_writer {
    pthread_mutex_t lock; /* for all that the thread shares with others */
    enum glbp_writer_state state;
    pthread_cond_t wake; /* for the thread: there is something to write, or `state` changed */
    pthread_cond_t idle; /* for those that wait for the thread */
    void (*run)(struct glbp_writer *writer);
    pthread_t thread;
};

/* function() is the thread. It is called and returns with the lock, which it gives up to write.
 * Returns 0 or an errno. */
int glbp_writer_start(struct glbp_writer *writer, void (*function)(struct glbp_writer *writer));

/* Returns false if the thread hangs. */
bool glbp_writer_stop(struct glbp_writer *writer);

/* The thread calls this with the lock, each time that it was without it. If the agent ended without
 * waiting for the thread, the process and its libraries are ending, too. The thread may neither use
 * them nor end any more, and sleeps for ever. */
void glbp_writer_go_on(struct glbp_writer *writer);

#endif
