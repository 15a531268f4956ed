#include "tests/support/libcheck/stopwatch.h"

#include <check.h>
#include <pthread.h>
#include <stdatomic.h>
#include <threads.h>

#define TICK_MS 5

static pthread_t ticker;
static atomic_bool running;
static uint64_t counted_ms;

void stopwatch_sleep_ms(uint64_t ms)
{
    for (uint64_t slept_ms = 0; slept_ms < ms; slept_ms += TICK_MS)
        (void)thrd_sleep(&(struct timespec){.tv_nsec = TICK_MS * 1000000L}, NULL);
}

static void *count(void *unused)
{
    for (counted_ms = 0; running; counted_ms += running ? TICK_MS : 0)
        stopwatch_sleep_ms(TICK_MS);
    return unused;
}

void stopwatch_start(void)
{
    ck_assert(!atomic_exchange(&running, true));
    ck_assert_int_eq(pthread_create(&ticker, NULL, count, NULL), 0);
}

uint64_t stopwatch_stop_ms(void)
{
    ck_assert(atomic_exchange(&running, false));
    ck_assert_int_eq(pthread_join(ticker, NULL), 0);
    return counted_ms;
}
