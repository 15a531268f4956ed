#include "agent/modes/forward/path.h"

#include <errno.h>
#include <stdarg.h>
#include <string.h>
#include <sys/random.h>
#include <syslog.h>

#include "agent/base/addr.h"
#include "agent/modes/forward/group.h"
#include "agent/modes/forward/netlink.h"
#include "agent/modes/forward/refusal.h"
#include "agent/modes/forward/relay_probe.h"

static const char *const family_names[GLBP_PATH_FAMILIES] = {"IPv4", "IPv6"};

static enum glbp_path_state worse(enum glbp_path_state a, enum glbp_path_state b)
{
    if (glbp_path_is_fault(a) || b == GLBP_PATH_UNTESTED)
        return a;
    return b;
}

enum glbp_path_state glbp_path_state(const struct glbp_path *path)
{
    if (path->blocked)
        return GLBP_PATH_FIREWALL;
    return worse(path->tests[0].verdict.state, path->tests[1].verdict.state);
}

enum glbp_path_state glbp_path_state_of(const struct glbp_path *path, const char *node)
{
    enum glbp_path_state state = GLBP_PATH_UNTESTED;
    for (size_t family = 0; family < GLBP_PATH_FAMILIES; family++) {
        const struct glbp_path_tester *test = &path->tests[family];
        for (size_t i = 0; i < test->n; i++)
            if (strcmp(test->hosts[i].node, node) == 0)
                state = worse(state, test->hosts[i].state);
    }
    return state;
}

static bool firewall_blocks_relaying(const struct glbp_forward_group *group)
{
    struct glbp_relay_probe probe = {.link = group->link, .first = group->plan.ring.next};
    for (size_t i = 0; i < group->addresses.n && group->plan.ring.size > 1; i++) {
        probe.service = group->addresses.items[i];
        for (size_t k = 0; k < group->ports.n; k++) {
            probe.service.port = group->ports.items[k];
            if (glbp_relay_probe_send(&probe) == -EPERM)
                return true;
        }
    }
    return false;
}

void glbp_path_check_firewall(struct glbp_forward_group *group)
{
    group->path.blocked = firewall_blocks_relaying(group);
}

__attribute__((format(printf, 2, 3))) static void warn(struct glbp_path_warnings *warnings,
                                                       const char *format, ...)
{
    if (warnings->n == GLBP_HOLDERS_WARNINGS)
        return;
    va_list args;
    va_start(args, format);
    (void)vsnprintf(warnings->items[warnings->n++], GLBP_HOLDERS_WARNING_SIZE, format, args);
    va_end(args);
}

/* Names only the first closed port, and only the first IP version in which it is closed. */
static void warn_of_ports(const struct glbp_path *path, size_t family, size_t host,
                          struct glbp_path_warnings *warnings)
{
    const struct glbp_path_tester *test = &path->tests[family];
    uint64_t closed = glbp_path_tester_closed_ports(test, host);
    if (family > 0 && host < path->tests[0].n)
        closed &= ~glbp_path_tester_closed_ports(&path->tests[0], host);
    if (closed == 0)
        return;
    uint16_t port = test->ports->items[__builtin_ctzll(closed)];
    char text[GLBP_HOLDERS_WARNING_SIZE];
    warn(warnings, "%s", glbp_refusal_warning(test->hosts[host].node, &test->service, port, text));
}

static void collect_warnings(const struct glbp_path *path, struct glbp_path_warnings *warnings)
{
    enum glbp_path_state state = glbp_path_state(path);
    if (glbp_path_is_fault(state))
        warn(warnings, "this host does not spread connections: %s", glbp_path_state_text(state));
    for (size_t family = 0; family < GLBP_PATH_FAMILIES; family++) {
        const struct glbp_path_tester *test = &path->tests[family];
        for (size_t i = 0; i < test->n; i++) {
            warn_of_ports(path, family, i, warnings);
            if (glbp_path_tester_lacks_route(test, i))
                warn(warnings,
                     "%s has no default route for %s, so it passes clients that it cannot reach on "
                     "to another host; restore the route",
                     test->hosts[i].node, family_names[family]);
        }
    }
}

static bool contains(const struct glbp_path_warnings *warnings, const char *text)
{
    for (size_t i = 0; i < warnings->n; i++)
        if (strcmp(warnings->items[i], text) == 0)
            return true;
    return false;
}

static void update_warnings(struct glbp_forward_group *group)
{
    struct glbp_path_warnings warnings = {.n = 0};
    collect_warnings(&group->path, &warnings);
    for (size_t i = 0; i < warnings.n; i++)
        if (!contains(&group->path.warnings, warnings.items[i]))
            glbp_log(LOG_WARNING, "FORWARD", "%s Grp %u %s", group->name, group->id,
                     warnings.items[i]);
    if (warnings.n == 0 && group->path.warnings.n > 0)
        glbp_log(LOG_NOTICE, "FORWARD", "%s Grp %u the path test no longer finds a fault",
                 group->name, group->id);
    group->path.warnings = warnings;
}

static void update_detour(struct glbp_forward_group *group, size_t family)
{
    const struct glbp_path_tester *test = &group->path.tests[family];
    struct glbp_detour *detour = family == 0 ? &group->path.detours.v4 : &group->path.detours.v6;
    if (detour->resets != test->verdict.resets)
        glbp_log(LOG_NOTICE, "FORWARD", "%s Grp %u %s %s connections that this host does not know",
                 group->name, group->id, test->verdict.resets ? "resets" : "again relays",
                 family_names[family]);
    detour->resets = test->verdict.resets;
    detour->closed_ports = glbp_path_tester_closed_ports(test, test->self);
}

/* Returns false if the group has no address of that IP version. */
static bool prepare_test(struct glbp_forward_group *group, size_t family)
{
    struct glbp_path_tester *test = &group->path.tests[family];
    for (size_t i = 0; i < group->addresses.n && test->ports == NULL; i++) {
        if (glbp_addr_is_v4(&group->addresses.items[i]) != (family == 0))
            continue;
        test->service = group->addresses.items[i];
        test->ports = &group->ports;
        test->send = glbp_path_socket_send;
        test->ctx = &group->path.sockets[family];
        if (getrandom(&test->secret, sizeof(test->secret), GRND_NONBLOCK) < 0)
            test->secret = glbp_packet_node(group->roster.node); /* early in the boot */
    }
    return test->ports != NULL;
}

static void step(struct glbp_forward_group *group, size_t family, uint64_t now_ms)
{
    struct glbp_path_tester *test = &group->path.tests[family];
    int result = glbp_path_socket_open(&group->path.sockets[family], group->link, &test->service);
    if (result != 0) {
        glbp_log_limited(&group->path.error_log, now_ms, LOG_WARNING, "FORWARD",
                         "cannot test the path of steered connections: %s", strerror(-result));
        test->due_ms = now_ms + GLBP_PATH_ROUND_MS;
        return;
    }
    glbp_path_tester_follow(test, &group->membership.roster, &group->plan,
                            glbp_netlink_has_default_route(family == 0));
    glbp_path_tester_step(test, now_ms);
    update_detour(group, family);
}

/* Takes no step until a ring has been written to nftables, because the test's segments need the
 * rules. */
void glbp_path_run(struct glbp_forward_group *group, uint64_t now_ms)
{
    bool can_step = group->ports.n > 0 && group->plan.current && group->written.size > 0;
    bool stepped = false;
    for (size_t family = 0; family < GLBP_PATH_FAMILIES; family++) {
        struct glbp_path_tester *test = &group->path.tests[family];
        if (group->path.sockets[family].link != NULL)
            glbp_path_socket_receive(&group->path.sockets[family], test);
        if (can_step && now_ms >= test->due_ms && prepare_test(group, family)) {
            step(group, family, now_ms);
            stepped = true;
        }
    }
    if (stepped)
        update_warnings(group);
}

void glbp_path_fini(struct glbp_path *path)
{
    for (size_t family = 0; family < GLBP_PATH_FAMILIES; family++)
        glbp_path_socket_close(&path->sockets[family]);
}
