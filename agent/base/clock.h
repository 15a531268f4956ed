/* The agent's clocks. No other module reads the system time. */
#ifndef GLBP_CLOCK_H
#define GLBP_CLOCK_H

#include <time.h>
#include <uv.h>

#include "proto/types.h"

/* Monotonic time is CLOCK_BOOTTIME, which includes suspend (rule L6). Any thread. */
struct glbp_now glbp_clock_now(void);
uint64_t glbp_clock_mono_ms(void);

/* The CLOCK_MONOTONIC time `in_ms` from now, for pthread_cond_timedwait(). Any thread. */
struct timespec glbp_clock_deadline(uint64_t in_ms);

/*
 * Starts a one-shot timer that fires `wait_ms` from the real current time. Call it on the timer's
 * loop. uv_timer_start() alone counts from the start of the loop's pass. Calling uv_update_time()
 * instead would let busy timers starve all I/O, including the request to stop.
 */
void glbp_clock_timer(uv_timer_t *timer, uv_timer_cb callback, uint64_t wait_ms);

/* CPU time of the calling thread, for enforcing the time limit of loop callbacks. */
uint64_t glbp_clock_thread_cpu_us(void);

/* Monotonic microseconds, for short intervals. Makes no system call. */
uint64_t glbp_clock_mono_us(void);

#endif
