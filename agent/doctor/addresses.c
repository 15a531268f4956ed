/* Checks the holders of virtual addresses, and this host's routes and nftables rules. */
#include "agent/doctor/addresses.h"

#include <fcntl.h>
#include <stdcountof.h>
#include <string.h>
#include <unistd.h>

#include "agent/base/addr.h"
#include "agent/cli/format.h"
#include "agent/doctor/doctor.h"
#include "agent/doctor/relay_check.h"
#include "agent/modes/forward/firewall.h"
#include "agent/modes/forward/netlink.h"
#include "agent/modes/forward/nft.h"
#include "agent/modes/forward/preflight.h"
#include "agent/modes/forward/show.h"

#define ADVICE "a running forwarder restores this within 5 s; see journalctl -u glbpd-forward"

static void check_holder(json_t *findings, const json_t *entry)
{
    const char *address = glbp_fmt_text(entry, "address");
    if (glbp_fmt_is(entry, "reason", glbp_hold_reason_name(GLBP_HOLD_NONE)))
        glbp_doctor_add_of_kind(
            findings, GLBP_DOCTOR_UNIT_ADVICE, address,
            "no host holds this address; start glbpd-forward on the healthy hosts");
    else if (glbp_fmt_is(entry, "reason", glbp_hold_reason_name(GLBP_HOLD_SILENCE)))
        glbp_doctor_add_of_kind(
            findings, GLBP_DOCTOR_UNIT_ADVICE, address,
            "%s took this address because no owner announced it; check that glbpd and "
            "glbpd-forward run on every host",
            glbp_fmt_text(entry, "holder"));
}

/* Only a privileged user can read the ruleset. Its chains are named after the ID that the group had
 * when the forwarder started. */
static void check_rules(json_t *findings, const json_t *group, bool v4)
{
    char why[GLBP_NFT_ERROR_SIZE];
    if (glbp_preflight_has_capability(CAP_NET_ADMIN) &&
        !glbp_nft_exists((uint32_t)glbp_fmt_number(group, "id"), v4, why))
        glbp_doctor_add_of_kind(
            findings, GLBP_DOCTOR_UNIT_ADVICE, "this host",
            "the %s nftables rules of group %s are missing (%s); " ADVICE
            ". If you have changed the group's id, run systemctl restart glbpd-forward",
            v4 ? "IPv4" : "IPv6", glbp_fmt_text(group, "name"), why);
}

static void check_group(json_t *findings, const json_t *group)
{
    bool has_v4 = false, has_v6 = false;
    const json_t *entry;
    size_t i;
    json_array_foreach(json_object_get(group, "addresses"), i, entry)
    {
        const char *address = glbp_fmt_text(entry, "address");
        struct glbp_addr addr;
        if (!glbp_addr_parse(address, strlen(address), &addr))
            continue;
        has_v4 |= glbp_addr_is_v4(&addr);
        has_v6 |= !glbp_addr_is_v4(&addr);
        check_holder(findings, entry);
        if (glbp_netlink_lookup(&addr, 0) != GLBP_ROUTE_VIRTUAL)
            glbp_doctor_add_of_kind(findings, GLBP_DOCTOR_UNIT_ADVICE, address,
                                    "its local route is missing; " ADVICE);
    }
    if (has_v4)
        check_rules(findings, group, true);
    if (has_v6)
        check_rules(findings, group, false);
}

/* Not a finding, because failover still works (rule V12). */
static void print_unanswered_pings(const json_t *group)
{
    const json_t *host;
    size_t i;
    json_array_foreach(json_object_get(group, "forwarding_hosts"), i, host)
    {
        if (glbp_fmt_yes(host, "in_ring") && !glbp_fmt_yes(host, "answers_pings"))
            printf("%s: %s does not answer pings; allow ICMP echo between the hosts for a faster "
                   "failover\n",
                   glbp_fmt_text(group, "name"), glbp_fmt_text(host, "node"));
    }
}

#define FLUSH_ADVICE                                                                               \
    "line %u has \"flush ruleset\", so each reload deletes the forwarder's rules and resets "      \
    "connections; replace it with two commands for each table that the file defines "              \
    "(table inet filter; delete table inet filter)"

/* Debian installs such a file with nft, but does not load it. So it is a finding only where the
 * service is enabled or running. */
static void check_firewall_files(json_t *findings)
{
    static const char *const paths[] = {"/etc/nftables.conf", "/etc/sysconfig/nftables.conf"};
    bool in_use = false;
    static const char *const links[] = {
        "/etc/systemd/system/sysinit.target.wants/nftables.service",
        "/etc/systemd/system/multi-user.target.wants/nftables.service",
        "/run/systemd/units/invocation:nftables.service"};
    for (size_t i = 0; i < countof(links); i++)
        in_use |= faccessat(AT_FDCWD, links[i], F_OK, AT_SYMLINK_NOFOLLOW) == 0;
    for (size_t i = 0; i < countof(paths); i++) {
        FILE *script = fopen(paths[i], "re");
        if (script == NULL)
            continue;
        unsigned line = glbp_firewall_find_flush(script);
        (void)fclose(script);
        if (line > 0 && in_use)
            glbp_doctor_add_finding(findings, paths[i], FLUSH_ADVICE, line);
        else if (line > 0)
            printf("%s: warning, in case you load this file: " FLUSH_ADVICE "\n", paths[i], line);
    }
}

void glbp_ctl_check_addresses(json_t *findings, const json_t *status)
{
    const json_t *group;
    size_t i;
    bool forwards = false;
    glbp_doctor_progress("");
    json_array_foreach(json_object_get(status, "groups"), i, group)
    {
        if (glbp_fmt_yes(group, "forwarder")) {
            forwards = true;
            glbp_addresses_print_holders(stdout, "", status, group);
            print_unanswered_pings(group);
            glbp_ctl_check_relays(findings, group);
        }
        check_group(findings, group);
    }
    if (forwards)
        check_firewall_files(findings);
}
