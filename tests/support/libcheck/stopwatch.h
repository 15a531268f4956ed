/* Time for upper limits. A busy machine stops a process for long moments, which the real clock
 * counts against the code under test. This time counts short sleeps instead, so a stall adds only
 * one of them. It never exceeds the real time, so a lower limit needs the real clock. */
#ifndef GLBP_TEST_STOPWATCH_H
#define GLBP_TEST_STOPWATCH_H

#include <stdint.h>

/* One stopwatch runs at a time, in a thread of its own. */
void stopwatch_start(void);
uint64_t stopwatch_stop_ms(void);

/* Sleeps until the process has been able to run for that long. */
void stopwatch_sleep_ms(uint64_t ms);

#endif
