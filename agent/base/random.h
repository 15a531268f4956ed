/* Random numbers for jitter. Not for keys. */
#ifndef GLBP_RANDOM_H
#define GLBP_RANDOM_H

#include <stdint.h>

/* A number in [0, bound); bound is at least 1. Any thread; never blocks. */
uint32_t glbp_random_below(uint32_t bound);

#endif
