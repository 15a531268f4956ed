/* Analyses connectivity: the sides of a partition, and which leader must win when it heals. */
#include <string.h>

#include "tests/protocol/sim/mem.h"
#include "tests/protocol/sim/phases.h"

static bool two_way(const struct run *run, size_t a, size_t b)
{
    return run->world->hosts[a].group && run->world->hosts[b].group &&
           sim_net_link(run->world, a, b)->cuts == 0 && sim_net_link(run->world, b, a)->cuts == 0;
}

void sides_find(struct run *run)
{
    size_t n = run->world->hosts_n;
    for (size_t i = 0; i < n; i++)
        run->side_of[i] = (uint8_t)i;
    for (bool changed = true; changed;) {
        changed = false;
        for (size_t i = 0; i < n * n; i++) {
            uint8_t *a = &run->side_of[i / n], *b = &run->side_of[i % n];
            if (*a > *b && two_way(run, i / n, i % n)) {
                *a = *b;
                changed = true;
            }
        }
    }
}

size_t sides_select(struct run *run, size_t side)
{
    size_t n = 0;
    for (size_t i = 0; i < run->world->hosts_n; i++) {
        run->in[i] = run->side_of[i] == side;
        n += run->in[i];
    }
    return n;
}

size_t sides_diameter(const struct run *run)
{
    size_t n = run->world->hosts_n, longest = 0;
    size_t *hops = sim_alloc(n * n * sizeof(*hops)); /* 0: no path */
    for (size_t i = 0; i < n * n; i++)
        hops[i] = run->world->hosts[i / n].group && run->world->hosts[i % n].group &&
                  i / n != i % n && run->world->net.links[i].cuts == 0;
    for (size_t over = 0; over < n; over++) {
        for (size_t i = 0; i < n * n; i++) {
            size_t there = hops[i / n * n + over], on = hops[over * n + i % n];
            if (there && on && i / n != i % n && (!hops[i] || there + on < hops[i]))
                hops[i] = there + on;
        }
    }
    for (size_t i = 0; i < n * n; i++)
        longest = hops[i] > longest ? hops[i] : longest;
    sim_free(hops);
    return longest;
}

/* A side with more than half of all running agents stays the largest, in whatever order the others
 * merge. */
const struct sim_host *sides_majority_leader(const struct run *run)
{
    for (size_t side = 0; side < run->world->hosts_n && !run->check.preempts; side++) {
        const struct sim_host *avg = NULL;
        struct glbp_group_status status;
        size_t here = 0, all = 0;
        for (size_t i = 0; i < run->world->hosts_n; i++) {
            const struct sim_host *host = &run->world->hosts[i];
            if (host->group == NULL)
                continue;
            all++;
            if (run->side_of[i] != side)
                continue;
            sim_host_status(host, &status);
            here += status.follows; /* false for an agent that has just restarted */
            if (status.state == GLBP_ACTIVE)
                avg = host;
        }
        if (2 * here > all)
            return avg;
    }
    return NULL;
}

bool sides_unheard(struct run *run, size_t side)
{
    struct sim_world *world = run->world;
    size_t n = world->hosts_n, first = n;
    if (sides_select(run, side) < 2)
        return false;
    for (size_t i = n; i-- > 0;)
        first = run->in[i] && sim_check_counts(&run->check, i) ? i : first;
    for (bool changed = true; changed;) {
        changed = false;
        for (size_t i = 0; i < n * n; i++) {
            if (!run->in[i / n] || run->in[i % n] || !world->hosts[i % n].group ||
                !world->hosts[i / n].group || world->net.links[i].cuts > 0)
                continue;
            run->in[i % n] = 1;
            changed = true;
        }
    }
    if (first == n)
        return false;
    struct glbp_group_status status;
    sim_host_status(&world->hosts[first], &status);
    for (size_t i = 0; status.follows && i < n; i++) {
        if (strcmp(world->hosts[i].node, status.avg) == 0)
            return !run->in[i];
    }
    return false;
}
