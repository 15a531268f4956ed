/* Starts threads that receive no signals. */
#ifndef GLBP_BASE_THREAD_H
#define GLBP_BASE_THREAD_H

#include <pthread.h>

/*
 * Like pthread_create(), but the thread has all signals blocked, because the main loop handles
 * them. That includes SIGPIPE: a write to a closed pipe fails with EPIPE, and so does one of
 * libcurl, which writes TLS without MSG_NOSIGNAL. `attr` may be NULL. Returns 0 or an errno.
 */
int glbp_thread_start(const pthread_attr_t *attr, void *(*run)(void *arg), void *arg,
                      pthread_t *ret);

#endif
