/* The only reader of time in the agent. */
#ifndef GLBP_CLOCK_H
#define GLBP_CLOCK_H

#include <time.h>
#include <uv.h>

#include "proto/types.h"

/* Monotonic: CLOCK_BOOTTIME, which runs on in a suspend (rule L6). Any thread. */
struct glbp_now glbp_clock_now(void);
uint64_t glbp_clock_mono_ms(void);

/* The time that pthread_cond_timedwait() wants for a wait of in_ms, on CLOCK_MONOTONIC. Any thread.
 */
struct timespec glbp_clock_deadline(uint64_t in_ms);

/* Starts a timer of the calling thread's loop that fires once, wait_ms from now. A loop reads its
 * clock once in a pass, so uv_timer_start() counts from then. uv_update_time() would mend that, but
 * a loop whose timers do so never leaves them when they take all its time: it would hear nothing,
 * not even that it is to end. */
void glbp_clock_timer(uv_timer_t *timer, uv_timer_cb callback, uint64_t wait_ms);

/* CPU time of the calling thread, us: for the bound on callbacks of the loop. */
uint64_t glbp_clock_thread_cpu_us(void);

/* Monotonic microseconds, for short intervals. Makes no system call. */
uint64_t glbp_clock_mono_us(void);

#endif
