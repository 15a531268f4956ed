/*
 * An LD_PRELOAD library that simulates a suspend. It advances only CLOCK_BOOTTIME, by the number of
 * seconds in the file $SUSPEND_FILE.
 */
#define _GNU_SOURCE
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static long suspended_s(void)
{
    const char *path = getenv("SUSPEND_FILE");
    FILE *file = path != NULL ? fopen(path, "re") : NULL;
    long seconds = 0;

    if (file == NULL)
        return 0;
    if (fscanf(file, "%ld", &seconds) != 1)
        seconds = 0;
    fclose(file);
    return seconds;
}

int clock_gettime(clockid_t clock, struct timespec *ret)
{
    int result = (int)syscall(SYS_clock_gettime, clock, ret);
    if (result == 0 && clock == CLOCK_BOOTTIME)
        ret->tv_sec += suspended_s();
    return result;
}
