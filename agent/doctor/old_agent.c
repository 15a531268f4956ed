/* Findings for an agent before 0.4.0, whose /status has no conditions. New ones belong in
 * agent/diagnose. */
#include <stdio.h>
#include <string.h>

#include "agent/cli/format.h"
#include "agent/doctor/doctor.h"

#define FORGET_SIZE      512
#define FLAPPING_OUTAGES 3
#define SAME_KEYS        "give all hosts the same auth.keys and the same cluster"

static bool is_rising(const json_t *before, const json_t *now, const char *reason)
{
    return glbp_fmt_number(json_object_get(now, "rejected"), reason) >
           glbp_fmt_number(json_object_get(before, "rejected"), reason);
}

/*
 * Returns whether datagrams arrive but are rejected, which rules out the network. A neighbouring
 * cluster is reported only if this node is `alone` in some group.
 */
static bool check_rejections(json_t *findings, const json_t *before, const json_t *now, bool alone)
{
    static const struct {
        const char *reason, *advice;
        bool only_if_alone;
    } causes[] = {
        {"unsigned", SAME_KEYS, false},
        {"key_unknown", SAME_KEYS, false},
        {"bad_mac", SAME_KEYS, false},
        {"key_time", "check the clocks, and accept_from and accept_until in auth.keys", false},
        {"url", "give all hosts the same url_allow", false},
        {"future", "correct the clocks", false},
        {"source", "without keys, list every host in transport.peers", false},
        {"cluster", "if this host belongs with them, give it the same cluster", true},
        {"group", "if this host belongs with them, give it the same groups[].id", true},
        {"magic", "they use another protocol version; upgrade all hosts", true},
    };

    bool found = false;
    for (size_t i = 0; i < sizeof(causes) / sizeof(*causes); i++) {
        if ((causes[i].only_if_alone && !alone) ||
            !is_rising(json_object_get(before, "counters"), json_object_get(now, "counters"),
                       causes[i].reason))
            continue;
        glbp_doctor_add_finding(findings, "this host",
                                "datagrams from other agents are rejected (%s): %s",
                                causes[i].reason, causes[i].advice);
        found = true;
    }
    return found;
}

/* Only the AVG can forget a node. In a minority, silent nodes are probably beyond a partition. */
static bool may_forget(const json_t *group, const char *node)
{
    if (!glbp_fmt_is(group, "state", "Active") || glbp_fmt_yes(group, "minority"))
        return false;
    const json_t *gateway = glbp_fmt_find(group, "gateways", "node", node);
    return gateway != NULL && glbp_fmt_number(gateway, "weight") == 0;
}

static const char *or_forget(const json_t *group, const char *node, char ret[FORGET_SIZE])
{
    ret[0] = '\0';
    if (may_forget(group, node))
        snprintf(ret, FORGET_SIZE, ", or run glbpctl forget %s if that host is gone for good",
                 node);
    return ret;
}

/* Reports gateways that are down. Skips the local one if a failing check has `explained` it. */
static void check_gateways(json_t *findings, const json_t *group, const char *self, bool explained)
{
    const char *name = glbp_fmt_text(group, "name");
    const json_t *gateway;
    size_t i;
    json_array_foreach(json_object_get(group, "gateways"), i, gateway)
    {
        const char *node = glbp_fmt_text(gateway, "node");
        bool local = strcmp(node, self) == 0;
        char forget[FORGET_SIZE];

        if (!local && glbp_fmt_is(gateway, "state", "suspect") &&
            glbp_fmt_is(gateway, "agent", "left"))
            glbp_doctor_add_finding(
                findings, name,
                "the agent of %s has shut down, but its gateway still gets traffic: "
                "start glbpd there, or run glbpctl evict %s",
                node, node);

        if (!glbp_fmt_is(gateway, "state", "down") || (local && explained))
            continue;
        if (local)
            glbp_doctor_add_finding(
                findings, name,
                "this gateway is down although no check fails: see its weight and "
                "state in glbpctl status, and the cause in glbpctl events");
        else if (glbp_fmt_is(gateway, "agent", "left"))
            glbp_doctor_add_finding(
                findings, name,
                "the gateway of %s is down, and its agent has shut down: start both%s", node,
                or_forget(group, node, forget));
        else
            glbp_doctor_add_finding(
                findings, name,
                "the gateway of %s is down and gets no traffic: run glbpctl doctor on "
                "that host",
                node);
    }
}

/* A node with a duplicate name receives datagrams, but takes no part. */
static bool is_alone(const json_t *group)
{
    return json_array_size(json_object_get(group, "members")) == 0 &&
           !glbp_fmt_yes(group, "duplicate");
}

static void check_members(json_t *findings, const json_t *group, bool rejecting)
{
    const char *name = glbp_fmt_text(group, "name");
    if (is_alone(group) && !rejecting)
        glbp_doctor_add_finding(
            findings, name,
            "no other agent found: install glbpd on the other hosts and allow UDP "
            "between them (port 3222 by default); without multicast, list them in "
            "transport.peers");
    const json_t *member;
    size_t i;
    json_array_foreach(json_object_get(group, "members"), i, member)
    {
        const char *node = glbp_fmt_text(member, "node");
        const char *port = strrchr(glbp_fmt_text(member, "address"), ':');
        char forget[FORGET_SIZE];
        if (!glbp_fmt_yes(member, "alive") && !glbp_fmt_yes(member, "resigned"))
            glbp_doctor_add_finding(
                findings, name,
                "the agent of %s is silent: start it, or open UDP port %s between "
                "both hosts%s",
                node, port != NULL ? port + 1 : "3222", or_forget(group, node, forget));
    }
}

/* Returns whether a check is down, or has no verdict yet. */
static bool check_health(json_t *findings, const json_t *group)
{
    const char *name = glbp_fmt_text(group, "name");
    bool down = false;
    const json_t *check;
    size_t i;
    json_array_foreach(json_object_get(group, "checks"), i, check)
    {
        if (glbp_fmt_number(check, "recent_outages") >= FLAPPING_OUTAGES)
            glbp_doctor_add_finding(
                findings, name,
                "the check %s is flapping (%lld recent outages, last: %s): the gateway "
                "may be in a crash loop, see its log",
                glbp_fmt_text(check, "name"), (long long)glbp_fmt_number(check, "recent_outages"),
                glbp_fmt_text(check, "last_failure"));

        if (glbp_fmt_yes(check, "up"))
            continue;
        down = true;
        if (!json_is_false(json_object_get(check, "known")))
            glbp_doctor_add_finding(
                findings, name,
                "the check %s is down (%s): start the gateway, or correct the check",
                glbp_fmt_text(check, "name"), glbp_fmt_text(check, "last"));
    }
    return down;
}

static void check_flapping(json_t *findings, const json_t *group)
{
    const json_t *gateway;
    size_t i;
    json_array_foreach(json_object_get(group, "gateways"), i, gateway)
    {
        char ago[GLBP_FMT_SIZE];
        if (glbp_fmt_yes(gateway, "flapping"))
            glbp_doctor_add_finding(
                findings, glbp_fmt_text(group, "name"),
                "the gateway of %s is flapping (%lld outages, the last %s ago): see "
                "glbpctl events and the gateway's log on that host",
                glbp_fmt_text(gateway, "node"),
                (long long)glbp_fmt_number(gateway, "recent_outages"),
                glbp_fmt_ago(glbp_fmt_number(gateway, "last_outage_age_ms"), ago));
    }
}

static void check_overrides(json_t *findings, const json_t *group)
{
    const char *name = glbp_fmt_text(group, "name");
    const json_t *weight = json_object_get(group, "commanded_weight");
    if (glbp_fmt_yes(group, "commanded_drain"))
        glbp_doctor_add_finding(
            findings, name, "this gateway was drained manually: clear that with glbpctl undrain %s",
            name);
    if (json_is_integer(weight) && json_integer_value(weight) == 0)
        glbp_doctor_add_finding(
            findings, name,
            "the weight was set to 0 manually: clear that with glbpctl weight %s auto", name);
}

static bool check_capacity(json_t *findings, const json_t *before, const json_t *group)
{
    if (!is_rising(before, group, "members_full") && !is_rising(before, group, "table_size"))
        return false;
    glbp_doctor_add_finding(
        findings, glbp_fmt_text(group, "name"),
        "there are more agents than max_members (%lld) allows: raise it on every host "
        "and restart the agents",
        (long long)glbp_fmt_number(group, "max_members"));
    return true;
}

void glbp_doctor_old_agent(json_t *findings, const json_t *before, const json_t *now)
{
    const json_t *groups = json_object_get(now, "groups");
    bool full = false, alone = false;
    const json_t *item;
    size_t i;
    json_array_foreach(groups, i, item)
    {
        full |=
            check_capacity(findings, json_array_get(json_object_get(before, "groups"), i), item);
        alone |= is_alone(item);
    }

    /* Agents without room for a node ignore it, which looks like a firewall between them. */
    json_array_foreach(json_object_get(now, "warnings"), i, item)
    {
        if (!full || strstr(glbp_fmt_item(item), "firewalls") == NULL)
            glbp_doctor_add_finding(findings, "this host", "%s", glbp_fmt_item(item));
    }

    bool rejecting = check_rejections(findings, before, now, alone);
    json_array_foreach(groups, i, item)
    {
        check_overrides(findings, item);
        if (!full)
            check_members(findings, item, rejecting);
        check_gateways(findings, item, glbp_fmt_text(now, "node"), check_health(findings, item));
        check_flapping(findings, item);
    }
}
