/* The simulation's only source of randomness: splitmix64. It uses only integers, so a seed gives
 * the same numbers with every compiler and machine. */
#ifndef GLBP_SIM_RNG_H
#define GLBP_SIM_RNG_H

#include <stdint.h>

struct sim_rng {
    uint64_t state;
};

static inline uint64_t sim_rng_next(struct sim_rng *rng)
{
    uint64_t x = rng->state += UINT64_C(0x9e3779b97f4a7c15);

    x = (x ^ (x >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ (x >> 27)) * UINT64_C(0x94d049bb133111eb);
    return x ^ (x >> 31);
}

/* A number in 0..n-1, or 0 if n is 0. n must be below 2^32. */
static inline uint64_t sim_rng_below(struct sim_rng *rng, uint64_t n)
{
    return ((sim_rng_next(rng) >> 32) * n) >> 32;
}

/* low..high, both included. */
static inline uint64_t sim_rng_range(struct sim_rng *rng, uint64_t low, uint64_t high)
{
    return low + sim_rng_below(rng, high - low + 1);
}

/* True with a probability of `times` in 1000. */
static inline bool sim_rng_permille(struct sim_rng *rng, uint32_t times)
{
    return sim_rng_below(rng, 1000) < times;
}

#endif
