/* Blocks all signals while it creates a thread, which inherits that mask. */
#include "agent/base/thread.h"

#include <signal.h>

int glbp_thread_start(const pthread_attr_t *attr, void *(*run)(void *arg), void *arg,
                      pthread_t *ret)
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    int result = pthread_create(ret, attr, run, arg);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return result;
}
