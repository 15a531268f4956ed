#include "agent/modes/forward/steering.h"

#include <math.h>
#include <string.h>

#define HALF_BITS 5
#define ROUNDS    4

/* Any seed works. This one was selected for accurate shares among the first six slots. */
#define SEED (UINT64_C(5817) << 32)

static_assert(GLBP_BUCKETS == 1 << 2 * HALF_BITS, "rank() permutes the buckets");

/* SplitMix64, reduced to its top 32 bits. */
static uint32_t mix(uint64_t x)
{
    x = (x + SEED) * UINT64_C(0x9e3779b97f4a7c15);
    x = (x ^ x >> 30) * UINT64_C(0xbf58476d1ce4e5b9);
    x = (x ^ x >> 27) * UINT64_C(0x94d049bb133111eb);
    return (uint32_t)(x >> 32);
}

/* A Feistel network gives each slot its own permutation of the buckets. Unlike with a plain hash,
 * every slot then has the same set of scores, which keeps the shares closer to the weights. */
static uint32_t rank(uint32_t slot, uint32_t bucket)
{
    const uint32_t mask = (1U << HALF_BITS) - 1;
    uint32_t left = bucket >> HALF_BITS, right = bucket & mask;
    for (uint32_t i = 0; i < ROUNDS; i++) {
        uint32_t mixed = left ^ (mix((slot * ROUNDS + i) << HALF_BITS | right) & mask);
        left = right;
        right = mixed;
    }
    return left << HALF_BITS | right;
}

/* Weighted rendezvous hashing. The lowest slot wins a tie. */
const struct glbp_steering_target *glbp_steering_pick(const struct glbp_steering *steering,
                                                      uint32_t bucket)
{
    const struct glbp_steering_target *best = NULL;
    double best_cost = 0;
    for (size_t i = 0; i < steering->n; i++) {
        const struct glbp_steering_target *target = &steering->targets[i];
        double cost = -log((rank(target->slot, bucket) + 0.5) / GLBP_BUCKETS) / target->weight;
        if (best == NULL || cost < best_cost) {
            best = target;
            best_cost = cost;
        }
    }
    return best;
}

void glbp_steering_count(const struct glbp_steering *steering, uint32_t ret[GLBP_MEMBERS_MAX + 1])
{
    memset(ret, 0, (GLBP_MEMBERS_MAX + 1) * sizeof(*ret));
    for (uint32_t bucket = 0; bucket < GLBP_BUCKETS && steering->n > 0; bucket++)
        ret[glbp_steering_pick(steering, bucket)->slot]++;
}

bool glbp_steering_eq(const struct glbp_steering *a, const struct glbp_steering *b)
{
    bool equal = a->n == b->n && a->by_address == b->by_address && a->declines == b->declines;
    for (size_t i = 0; equal && i < a->n; i++) {
        const struct glbp_steering_target *left = &a->targets[i], *right = &b->targets[i];
        equal = left->slot == right->slot && left->weight == right->weight &&
                left->self == right->self && glbp_addr_cmp(&left->addr, &right->addr) == 0;
    }
    return equal;
}
