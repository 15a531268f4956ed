/* Lookups in a list of interfaces and addresses. */
#include "agent/base/ifaces.h"

#include <stdlib.h>
#include <string.h>

#include "agent/base/addr.h"

void glbp_ifaces_fini(struct glbp_ifaces *ifaces)
{
    free(ifaces->items);
    ifaces->items = NULL;
    ifaces->n = 0;
}

const struct glbp_iface *glbp_ifaces_find(const struct glbp_ifaces *ifaces,
                                          const struct glbp_addr *addr)
{
    const struct glbp_iface *loopback = NULL;
    for (size_t i = 0; i < ifaces->n; i++) {
        const struct glbp_iface *item = &ifaces->items[i];
        /* The same link-local address may exist on two links. */
        if (item->has_addr && glbp_addr_cmp(&item->addr, addr) == 0 &&
            (addr->scope == 0 || addr->scope == item->index))
            return item;
        /* 127.0.0.2 is local although no interface lists it. */
        if (item->loopback && glbp_iface_covers(item, addr))
            loopback = item;
    }
    return loopback;
}

const struct glbp_iface *glbp_ifaces_named(const struct glbp_ifaces *ifaces, const char *name,
                                           bool v4)
{
    const struct glbp_iface *first = NULL;
    for (size_t i = 0; i < ifaces->n; i++) {
        const struct glbp_iface *item = &ifaces->items[i];
        if (strcmp(item->name, name) != 0)
            continue;
        if (item->has_addr && glbp_addr_is_v4(&item->addr) == v4)
            return item;
        if (first == NULL)
            first = item;
    }
    return first;
}

const struct glbp_iface *glbp_ifaces_best(const struct glbp_ifaces *ifaces, const char *name,
                                          bool v4)
{
    const struct glbp_iface *best = NULL;
    enum glbp_iface_grade to_beat = name != NULL ? GLBP_GRADE_UNUSABLE : GLBP_GRADE_LINK_LOCAL;
    for (size_t i = 0; i < ifaces->n; i++) {
        const struct glbp_iface *item = &ifaces->items[i];
        bool wanted =
            name != NULL ? strcmp(item->name, name) == 0 : !glbp_addr_is_loopback(&item->addr);
        bool wins_tie = best != NULL && best->guest_bridge && glbp_iface_may_be_lan(item);
        bool better = item->grade > to_beat || (item->grade == to_beat && wins_tie);
        if (wanted && item->up && better && glbp_addr_is_v4(&item->addr) == v4) {
            best = item;
            to_beat = item->grade;
        }
    }
    return best;
}

const struct glbp_iface *glbp_ifaces_stable(const struct glbp_ifaces *ifaces,
                                            const struct glbp_iface *entry)
{
    const struct glbp_iface *best = entry;
    for (size_t i = 0; i < ifaces->n && !entry->loopback; i++) {
        const struct glbp_iface *item = &ifaces->items[i];
        bool same_subnet = entry->prefix == 128
                               ? glbp_addr_is_v4(&item->addr) == glbp_addr_is_v4(&entry->addr)
                               : glbp_iface_covers(entry, &item->addr);
        if (item->index == entry->index && item->grade > best->grade && same_subnet)
            best = item;
    }
    return best->grade != GLBP_GRADE_UNUSABLE ? best : NULL;
}

bool glbp_iface_may_be_lan(const struct glbp_iface *iface)
{
    return !iface->loopback && !iface->tunnel && !iface->guest_bridge;
}

bool glbp_iface_covers(const struct glbp_iface *iface, const struct glbp_addr *addr)
{
    return iface->has_addr && glbp_addr_within(addr, &iface->addr, iface->prefix);
}
