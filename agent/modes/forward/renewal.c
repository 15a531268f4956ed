#include "agent/modes/forward/renewal.h"

#include <errno.h>
#include <stdcountof.h>
#include <string.h>
#include <syslog.h>

#include "agent/base/clock.h"
#include "agent/modes/forward/firewall.h"
#include "agent/modes/forward/lease.h"
#include "agent/modes/forward/nft.h"
#include "agent/modes/forward/preflight.h"

/* A host that pauses stays in the ring for the long grace period (rule V18), which outlasts
 * LEASE_S. With its rules expired, a host resets the segments that it should relay, and its other
 * interfaces on the link answer ARP for the addresses unless they have arp_ignore=1. Making the two
 * periods agree would be worse: a long lease strands users in a second fault, and a short grace
 * period resets waiting POSTs, which are then applied twice. */
#define RENEW_MS   5000
#define LEASE_S    15
#define REWRITE_MS 60000 /* repairs changes that the firewall watch missed */

static const struct {
    enum glbp_ruleset_feature feature;
    const char *name, *consequence;
} optional_features[] = {
    {GLBP_RULESET_TIMEOUTS, "ct timeout", "a move may reset connections that reuse a port"},
    {GLBP_RULESET_ARP, "the arp family", "other interfaces on the link need arp_ignore=1"},
    {GLBP_RULESET_TICKLES, "dynamic sets or fib", "waiting clients of a lost host are not reset"},
    {GLBP_RULESET_TTL, "fib", "clients of containers may hang after a failover"},
};

static struct glbp_relay rules_of_group(const struct glbp_renewal *renewal,
                                        const struct glbp_forward_group *group)
{
    return (struct glbp_relay){.group_id = group->id,
                               .addresses = &group->addresses,
                               .ports = &group->ports,
                               .steering = &group->written_steering,
                               .detours = group->path.detours,
                               .link = &renewal->host->link,
                               .features = renewal->features,
                               .expires_s = glbp_clock_now().wall_ms / 1000 + LEASE_S};
}

static enum glbp_nft_result run_nft(struct glbp_renewal *renewal, const struct glbp_relay *relays,
                                    bool dry_run)
{
    char why[GLBP_NFT_ERROR_SIZE];
    enum glbp_nft_result result = glbp_nft_write(relays, renewal->groups_n, dry_run, why);
    if (result != GLBP_NFT_OK)
        (void)snprintf(renewal->error, sizeof(renewal->error),
                       "cannot write the nftables rules: %s", why);
    return result;
}

static enum glbp_nft_result try_features(struct glbp_renewal *renewal, unsigned features)
{
    const struct glbp_ring ring = {.size = 2, .next = renewal->host->link.own};
    const struct glbp_steering steering = {.n = 1, .targets = {{.addr = ring.next, .weight = 1}}};
    struct glbp_relay relays[GLBP_GROUPS_MAX];
    for (size_t i = 0; i < renewal->groups_n; i++) {
        relays[i] = rules_of_group(renewal, &renewal->groups[i]);
        relays[i].ring = &ring;
        relays[i].steering = &steering;
        relays[i].features = features;
    }
    return run_nft(renewal, relays, true);
}

bool glbp_renewal_check(struct glbp_renewal *renewal)
{
    renewal->features = GLBP_RULESET_ALL;
    if (try_features(renewal, GLBP_RULESET_ALL) == GLBP_NFT_OK)
        return true;
    enum glbp_nft_result result = try_features(renewal, 0);
    if (result != GLBP_NFT_OK) {
        glbp_log(LOG_ERR, "FORWARD", "%s", renewal->error);
        if (result == GLBP_NFT_REFUSED)
            glbp_preflight_explain_container();
        return false;
    }
    for (size_t i = 0; i < countof(optional_features); i++) {
        result = try_features(renewal, optional_features[i].feature);
        if (result == GLBP_NFT_OK)
            continue;
        if (result == GLBP_NFT_UNFINISHED) { /* a guess would hold until the next start */
            glbp_log(LOG_ERR, "FORWARD", "%s", renewal->error);
            return false;
        }
        renewal->features &= ~(unsigned)optional_features[i].feature;
        glbp_log(LOG_WARNING, "FORWARD", "nftables on this host lacks %s, so %s",
                 optional_features[i].name, optional_features[i].consequence);
    }
    renewal->error[0] = '\0';
    return true;
}

static bool is_same_detour(const struct glbp_detour *a, const struct glbp_detour *b)
{
    return a->resets == b->resets && a->closed_ports == b->closed_ports;
}

/* The steering to write: the plan's, or none if the group has no ports or the path test found a
 * fault. Steering into a path that does not work would lose every steered connection (rule V15). */
static const struct glbp_steering *wanted_steering(const struct glbp_forward_group *group)
{
    static const struct glbp_steering none;
    bool faulty = glbp_path_is_fault(glbp_path_state(&group->path));
    return group->ports.n > 0 && !faulty ? &group->plan.steering : &none;
}

static bool is_same_ring(const struct glbp_ring *a, const struct glbp_ring *b)
{
    return a->size == b->size && glbp_addr_cmp(&a->next, &b->next) == 0;
}

static bool has_new_ring(const struct glbp_forward_group *group)
{
    return group->plan.current && !is_same_ring(&group->plan.ring, &group->written);
}

static bool has_new_steering(const struct glbp_forward_group *group)
{
    return group->plan.current &&
           (!glbp_steering_eq(&group->written_steering, wanted_steering(group)) ||
            !is_same_detour(&group->written_detours.v4, &group->path.detours.v4) ||
            !is_same_detour(&group->written_detours.v6, &group->path.detours.v6));
}

static bool has_new_link(const struct glbp_renewal *renewal)
{
    const struct glbp_interface *link = &renewal->host->link;
    return strcmp(link->name, renewal->link.name) != 0 ||
           memcmp(link->mac, renewal->link.mac, GLBP_MAC_LEN) != 0;
}

static bool write_rules(struct glbp_renewal *renewal, uint64_t now_ms)
{
    bool intact = !renewal->flushed && !has_new_link(renewal) && now_ms < renewal->rewrite_due_ms;
    if (!intact)
        renewal->rewrite_due_ms = now_ms + REWRITE_MS;

    struct glbp_relay relays[GLBP_GROUPS_MAX];
    for (size_t i = 0; i < renewal->groups_n; i++) {
        struct glbp_forward_group *group = &renewal->groups[i];
        relays[i] = rules_of_group(renewal, group);
        if (!group->plan.current) {
            group->written.size = 0;
            continue;
        }

        relays[i].ring = &group->plan.ring;
        relays[i].from_scratch = !intact || group->written.size == 0;
        relays[i].new_successor = glbp_addr_cmp(&group->written.next, &group->plan.ring.next) != 0;
        if (!renewal->flushed) /* the check needs the "probe" chain, which a flush deletes */
            glbp_path_check_firewall(group);
        relays[i].lease_only = intact && !has_new_ring(group) && !has_new_steering(group);
        if (!relays[i].lease_only)
            group->report_due_ms = 0;

        group->written = group->plan.ring;
        group->written_steering = *wanted_steering(group);
        group->written_detours = group->path.detours;
    }

    return run_nft(renewal, relays, false) == GLBP_NFT_OK;
}

/* If nft succeeded, records the rings that it installed. If it failed, extends the installed rules
 * over netlink where their ring is still right, and lets the others expire (rule V10). */
static void keep_correct_rules(struct glbp_renewal *renewal, bool written)
{
    for (size_t i = 0; i < renewal->groups_n; i++) {
        const struct glbp_forward_group *group = &renewal->groups[i];
        if (!group->plan.current)
            continue;
        struct glbp_relay relay = rules_of_group(renewal, group);
        if (written)
            renewal->installed[i] = group->plan.ring;
        else if (is_same_ring(&renewal->installed[i], &group->plan.ring))
            (void)glbp_lease_extend(&relay); /* the failure of nft is reported anyway */
    }
}

/* Adopts the agent's address from the roster. Other hosts relay to that address, and it may have
 * changed since startup. */
static void follow_agent_address(struct glbp_renewal *renewal)
{
    const struct glbp_membership *membership = &renewal->groups[0].membership;
    if (!membership->fresh)
        return;
    size_t self = glbp_roster_find(&membership->roster, membership->roster.node);
    if (!glbp_host_readdress(renewal->host, &membership->roster.hosts[self].addr))
        (void)snprintf(renewal->error, sizeof(renewal->error),
                       "the agent's address is not on %s, so relayed connections are lost; set "
                       "transport.advertise",
                       renewal->host->link.name);
}

bool glbp_renewal_run(struct glbp_renewal *renewal)
{
    struct glbp_now now = glbp_clock_now();
    renewal->renewed_ms = now.wall_ms;
    renewal->error[0] = '\0';
    follow_agent_address(renewal);
    bool written = write_rules(renewal, now.mono_ms);
    keep_correct_rules(renewal, written);
    if (!written)
        renewal->rewrite_due_ms = 0;
    renewal->link = renewal->host->link;
    renewal->flushed = glbp_firewall_was_flushed(renewal->firewall_fd, true);
    int result = glbp_host_apply(renewal->host);
    if (written && result == 0)
        return true;
    if (result != 0)
        (void)snprintf(renewal->error, sizeof(renewal->error),
                       "cannot set up the routes and the interface: %s", strerror(-result));
    glbp_log_limited(&renewal->error_log, now.mono_ms, LOG_ERR, "FORWARD", "%s", renewal->error);
    return false;
}

bool glbp_renewal_is_urgent(struct glbp_renewal *renewal)
{
    renewal->flushed |= glbp_firewall_was_flushed(renewal->firewall_fd, false);
    for (size_t i = 0; i < renewal->groups_n; i++)
        if (has_new_ring(&renewal->groups[i]))
            return true;
    bool expired = glbp_clock_now().wall_ms / 1000 >= renewal->renewed_ms / 1000 + LEASE_S;
    return renewal->flushed || expired || has_new_link(renewal);
}

bool glbp_renewal_is_due(const struct glbp_renewal *renewal)
{
    for (size_t i = 0; i < renewal->groups_n; i++)
        if (has_new_steering(&renewal->groups[i]))
            return true;
    uint64_t wall_ms = glbp_clock_now().wall_ms;
    return wall_ms < renewal->renewed_ms || wall_ms >= renewal->renewed_ms + RENEW_MS;
}
