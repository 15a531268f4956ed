/* Operators save these tables along with their firewall, and load them at boot or much later (rule
 * V10). So no rule needs an interface to exist, and every rule that diverts a packet either expires
 * or requires the address to be local. */
#include "agent/modes/forward/ruleset.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "agent/base/addr.h"
#include "agent/modes/forward/path_tester.h"
#include "proto/err.h"

#define BEFORE_RAW      "priority -310"
#define BEFORE_TRACKING "priority -300"
#define BEFORE_DNAT     "priority -150"
#define AFTER_SNAT      "priority 150"
#define DELIVERY_TTL    16

/* How nft spells things for one IP version. */
struct family {
    bool v4;
    const char *name, *ttl, *address_type, *icmp_errors, *connection;
};

static const struct family ipv4 = {
    .v4 = true,
    .name = "ip",
    .ttl = "ip ttl",
    .address_type = "ipv4_addr",
    .icmp_errors = "icmp type destination-unreachable",
    .connection = "ip saddr . ip daddr . tcp sport . tcp dport",
};

static const struct family ipv6 = {
    .name = "ip6",
    .ttl = "ip6 hoplimit",
    .address_type = "ipv6_addr",
    .icmp_errors = "icmpv6 type { destination-unreachable, packet-too-big }",
    .connection = "ip6 saddr . ip6 daddr . tcp sport . tcp dport",
};

struct nft_script {
    FILE *out;
    const struct glbp_relay *relay;
    const struct family *family;
    const char *table; /* its nftables family */
    uint32_t id;
};

struct glbp_addr glbp_ruleset_hop(const struct glbp_addr *agent, bool v4)
{
    const uint8_t *ip = agent->ip;
    if (v4 || !glbp_addr_is_v4(agent))
        return *agent;
    return (struct glbp_addr){
        .ip = {0xfe, 0x80, [10] = 0x32, 0x22, ip[12], ip[13], ip[14], ip[15]}};
}

bool glbp_ruleset_accepts_name(const char *name)
{
    return strpbrk(name, "\"\\*") == NULL;
}

__attribute__((format(printf, 2, 3))) static void put(const struct nft_script *script,
                                                      const char *format, ...)
{
    va_list args;
    va_start(args, format);
    (void)vfprintf(script->out, format, args);
    va_end(args);
}

static void put_address(const struct nft_script *script, struct glbp_addr addr)
{
    char text[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(&addr, text);
    put(script, "%s", text);
}

static bool can_reach(const struct nft_script *script, const struct glbp_addr *agent)
{
    return !script->family->v4 || glbp_addr_is_v4(agent);
}

static bool has_successor(const struct nft_script *script)
{
    return script->relay->ring->size > 1 && can_reach(script, &script->relay->ring->next);
}

static const struct glbp_detour *detour_of(const struct nft_script *script)
{
    return script->family->v4 ? &script->relay->detours.v4 : &script->relay->detours.v6;
}

static void dup_to_successor(const struct nft_script *script)
{
    put(script, "dup to ");
    put_address(script, glbp_ruleset_hop(&script->relay->ring->next, script->family->v4));
}

/* Replaces a chain. hook: NULL for one that is only jumped to. */
static void begin_chain(const struct nft_script *script, const char *name, const char *hook)
{
    put(script, "add chain %s glbpd %s%u", script->table, name, script->id);
    if (hook != NULL)
        put(script, " { type filter hook %s; }", hook);
    put(script, "\nflush chain %s glbpd %s%u\n", script->table, name, script->id);
    put(script, "table %s glbpd {\nchain %s%u {\n", script->table, name, script->id);
}

/* Closes a chain with `return`. Loading a saved ruleset without a flush appends its old rules to
 * the chain, and the `return` makes them unreachable. */
static void end_chain(const struct nft_script *script)
{
    put(script, "return\n}\n}\n");
}

static void skip_other_addresses(const struct nft_script *script, const char *field)
{
    const struct glbp_addresses *addresses = script->relay->addresses;
    put(script, "%s %s != { ", script->table, field);
    for (size_t i = 0; i < addresses->n; i++) {
        if (glbp_addr_is_v4(&addresses->items[i]) != script->family->v4)
            continue;
        put_address(script, addresses->items[i]);
        put(script, ", ");
    }
    put(script, "} return\n");
}

/* With br_netfilter, the hook also sees frames that a bridge only passes on or floods. */
static void skip_local_and_bridged(const struct nft_script *script)
{
    char mac[GLBP_MAC_TEXT_SIZE];
    glbp_mac_text(script->relay->link->mac, mac);
    put(script, "iifname \"lo\" return\n");
    put(script, "meta iifkind \"bridge\" ether daddr != %s return\n", mac);
}

/* The expiry has a chain of its own, so that extending it is cheap. */
static void write_lease(const struct nft_script *script)
{
    begin_chain(script, "lease", NULL);
    put(script, "meta time >= %" PRIu64 " accept\n", script->relay->expires_s);
    end_chain(script);
}

static void skip_if_expired(const struct nft_script *script)
{
    put(script, "jump lease%u\n", script->id);
}

/* Writes the chain that relays a packet to the successor (rule V8). It caps the TTL, which `dup`
 * decrements, so a segment stops after one lap of the ring. */
static void write_ring(const struct nft_script *script)
{
    const char *ttl = script->family->ttl;
    size_t lap = script->relay->ring->size + 1;
    begin_chain(script, "ring", NULL);
    /* If the path test has stopped relaying (rule V15), relay only probes, so that doctor can still
     * test the path. */
    if (detour_of(script)->resets)
        put(script, "tcp sport != %u return\n", GLBP_RULESET_PROBE_PORT);
    if (has_successor(script)) {
        put(script, "%s > %zu %s set %zu\n", ttl, lap, ttl, lap);
        put(script, "iifname \"%s\" %s > 1 ", script->relay->link->name, ttl);
        dup_to_successor(script);
        put(script, " device iif drop\n");
    }
    /* Also relay IPv4 from other interfaces. Linux answers ARP for its own address on every
     * interface, so a relayed segment may arrive on a second one. */
    if (has_successor(script) && script->family->v4) {
        put(script, "%s > 1 ", ttl);
        dup_to_successor(script);
        put(script, " drop\n");
    }
    end_chain(script);
}

static void match_ports(const struct nft_script *script)
{
    put(script, "iifname \"%s\" tcp dport { ", script->relay->link->name);
    for (size_t i = 0; i < script->relay->ports->n; i++)
        put(script, "%u, ", script->relay->ports->items[i]);
    put(script, "} ");
}

/* Opens the rule that hashes a segment to a bucket and sends it to that bucket's host. That host
 * receives the TTL of a full lap, which is too low for the segment to be steered again. */
static void begin_map(const struct nft_script *script)
{
    const char *ttl = script->family->ttl;
    size_t limit = script->relay->ring->size + 2;
    match_ports(script);
    put(script, "%s > %zu %s set %zu ", ttl, limit, ttl, limit);
    put(script, "dup to jhash %s saddr%s mod %d seed 3222 map { ", script->table,
        script->relay->steering->by_address ? "" : " . tcp sport", GLBP_BUCKETS);
}

/* Writes the map from buckets to hosts (rule V11). It omits this host's buckets, so their segments
 * continue with the next rule. A host without weight relays what it did not steer. */
static void write_steering(const struct nft_script *script)
{
    const struct glbp_steering *steering = script->relay->steering;
    size_t mapped_n = 0;
    for (uint32_t bucket = 0; bucket < GLBP_BUCKETS; bucket++) {
        const struct glbp_steering_target *target = glbp_steering_pick(steering, bucket);
        if (target == NULL || target->self || !can_reach(script, &target->addr))
            continue;
        if (mapped_n++ == 0)
            begin_map(script);
        put(script, "%u : ", bucket);
        put_address(script, glbp_ruleset_hop(&target->addr, script->family->v4));
        put(script, ", ");
    }
    if (mapped_n > 0)
        put(script, "} device iif drop\n");
    if (steering->declines) {
        match_ports(script);
        put(script, "goto ring%u\n", script->id);
    }
}

/* Rule V15: passes on the connections that this host could not serve. If no host can, the SYN
 * completes its lap and stays here after all. */
static void write_detours(const struct nft_script *script)
{
    const struct glbp_relay *relay = script->relay;
    if (relay->steering->n == 0)
        return;
    for (size_t i = 0; i < relay->ports->n; i++)
        if ((detour_of(script)->closed_ports >> i & 1) != 0)
            put(script, "tcp dport %u goto ring%u\n", relay->ports->items[i], script->id);
    if ((relay->features & GLBP_RULESET_TTL) != 0) {
        match_ports(script);
        put(script, "fib saddr oif missing goto ring%u\n", script->id);
    }
}

/* For packets of connections that this host does not know. */
static void write_unknown(const struct nft_script *script)
{
    begin_chain(script, "unknown", NULL);
    skip_if_expired(script);
    put(script, "%s 1 tcp sport %u tcp window 0 tcp flags == ack drop\n", script->family->ttl,
        GLBP_RULESET_PROBE_PORT);
    if (script->relay->ports->n > 0) {
        write_steering(script);
        write_detours(script);
    }
    put(script, "tcp flags & syn == 0 goto ring%u\n", script->id);
    put(script, "%s goto ring%u\n", script->family->icmp_errors, script->id);
    end_chain(script);
}

static void write_incoming(const struct nft_script *script)
{
    /* Track closed connections for 1 s, and open ones for 5 days (rule V8). The entry of a closed
     * connection would capture another host's connection with the same ports. An idle connection
     * needs its entry, however short the host's own timeout is. */
    bool timeouts = (script->relay->features & GLBP_RULESET_TIMEOUTS) != 0;
    if (timeouts)
        put(script,
            "add ct timeout %s glbpd lifetimes { protocol tcp; l3proto %s; "
            "policy = { established: 432000, time_wait: 1, close: 1 }; }\n",
            script->table, script->table);
    begin_chain(script, "group", "prerouting " BEFORE_DNAT);
    skip_other_addresses(script, "daddr");
    skip_local_and_bridged(script);
    put(script, "ct state new,invalid jump unknown%u\n", script->id);
    if (timeouts)
        put(script, "ct state new meta l4proto tcp ct timeout set \"lifetimes\"\n");
    /* Raise the low TTL of a packet that stays on this host, because it may still have to be
     * routed, to a container for example. */
    if ((script->relay->features & GLBP_RULESET_TTL) != 0)
        put(script, "%s < %d fib daddr type local %s set %d\n", script->family->ttl, DELIVERY_TTL,
            script->family->ttl, DELIVERY_TTL);
    end_chain(script);
}

static void skip_unless_path_test(const struct nft_script *script)
{
    put(script, "meta l4proto != tcp return\n");
    put(script, "tcp sport < %u return\n", GLBP_PATH_FIRST_PORT);
    put(script, "tcp window != { %u, %u } return\n", GLBP_PATH_WINDOW, GLBP_PATH_TRIAL_WINDOW);
    put(script, "meta length != %d return\n", script->family->v4 ? 40 : 60); /* no data */
}

/* Rule V15: relays the trials of the path test, also while nothing else is relayed. Its other
 * segments are for the forwarder's capture alone, except for the direct ones with TTL 1. */
static void write_path_test(const struct nft_script *script)
{
    const char *ttl = script->family->ttl;
    begin_chain(script, "path", "prerouting " BEFORE_RAW);
    skip_other_addresses(script, "daddr");
    skip_unless_path_test(script);
    skip_local_and_bridged(script);
    skip_if_expired(script);
    if ((script->relay->features & GLBP_RULESET_TTL) != 0)
        put(script, "fib saddr type local drop\n");
    put(script, "%s != %u return\n", ttl, GLBP_PATH_ON_LINK_TTL);
    if (has_successor(script)) {
        put(script, "iifname \"%s\" tcp window %u %s set 2 ", script->relay->link->name,
            GLBP_PATH_TRIAL_WINDOW, ttl);
        dup_to_successor(script);
        put(script, " device iif\n");
    }
    put(script, "drop\n");
    end_chain(script);
}

/* Exempts outgoing relay probes and path test segments from connection tracking. Relayed segments
 * leave untracked, and firewalls and NAT must treat the tests in the same way. */
static void write_probes(const struct nft_script *script)
{
    begin_chain(script, "probe", "output " BEFORE_TRACKING);
    skip_other_addresses(script, "daddr");
    put(script, "tcp sport %u tcp window 0 tcp flags == ack notrack\n", GLBP_RULESET_PROBE_PORT);
    skip_unless_path_test(script);
    put(script, "notrack\n");
    end_chain(script);
}

static void add_connection_set(const struct nft_script *script, const char *name,
                               const char *timeout)
{
    const char *type = script->family->address_type;
    put(script,
        "add set %s glbpd %s%u { type %s . %s . inet_service . inet_service; "
        "flags dynamic,timeout; size 65536; timeout %s; }\n",
        script->table, name, script->id, type, type, timeout);
}

/* Rule V13: sends the successor one segment per connection and 10 s, and every FIN and RST. */
static void write_copying(const struct nft_script *script)
{
    const char *connection = script->family->connection;
    add_connection_set(script, "copied", "10s");
    begin_chain(script, "copy", "postrouting " AFTER_SNAT);
    if (has_successor(script)) {
        skip_other_addresses(script, "saddr");
        put(script, "tcp flags & (syn|fin|rst) == 0 %s @copied%u return\n", connection, script->id);
        skip_if_expired(script);
        put(script, "tcp flags & syn != 0 delete @copied%u { %s } return\n", script->id,
            connection);
        put(script, "oifname \"%s\" ct direction reply update @copied%u { %s } ",
            script->relay->link->name, script->id, connection);
        dup_to_successor(script);
        put(script, " device oif\n");
    }
    end_chain(script);
    if (script->relay->new_successor)
        put(script, "flush set %s glbpd copied%u\n", script->table, script->id);
}

/* Rule V13: records the predecessor's connections from its copies. */
static void write_recording(const struct nft_script *script)
{
    const char *connection = script->family->connection;
    add_connection_set(script, GLBP_RULESET_CLIENTS, "5m");
    begin_chain(script, "record", "prerouting " BEFORE_TRACKING);
    skip_other_addresses(script, "saddr");
    skip_local_and_bridged(script);
    put(script, "fib saddr type != local return\n");
    put(script, "meta l4proto tcp fib daddr type local drop\n"); /* a response to the path test */
    put(script, "tcp flags & (fin|rst) == 0 update @" GLBP_RULESET_CLIENTS "%u { %s }\n",
        script->id, connection);
    put(script, "tcp flags & (fin|rst) != 0 delete @" GLBP_RULESET_CLIENTS "%u { %s }\n",
        script->id, connection);
    put(script, "meta l4proto tcp drop\n");
    end_chain(script);
}

/* Rule V1: hides ARP for the addresses from the kernel, which would answer on other interfaces and
 * log announcements as martians. The forwarder's packet socket still receives it. */
static void write_arp(struct nft_script script)
{
    script.table = "arp";
    put(&script, "add table arp glbpd\n");
    write_lease(&script);
    if (script.relay->lease_only)
        return;
    begin_chain(&script, "group", "input priority 0");
    skip_other_addresses(&script, "daddr ip");
    skip_if_expired(&script);
    put(&script, "drop\n");
    end_chain(&script);
}

static void write_family(FILE *out, const struct glbp_relay *relay, const struct family *family)
{
    if (glbp_addresses_count(relay->addresses, family->v4) == 0)
        return;

    const struct nft_script script = {
        .out = out, .relay = relay, .family = family, .table = family->name, .id = relay->group_id};
    if (family->v4 && (relay->features & GLBP_RULESET_ARP) != 0)
        write_arp(script);
    if (relay->lease_only) {
        write_lease(&script);
        return;
    }

    put(&script, "add table %s glbpd\n", family->name);
    /* Any rule that mentions connection tracking keeps it on, even if no packet reaches it. */
    put(&script, "add chain %s glbpd track\n", family->name);
    put(&script, "flush chain %s glbpd track\n", family->name);
    put(&script, "add rule %s glbpd track ct state new\n", family->name);
    write_probes(&script);

    if (relay->ring == NULL)
        return;
    write_lease(&script);
    write_ring(&script);
    write_unknown(&script);
    write_incoming(&script);
    write_path_test(&script);
    if ((relay->features & GLBP_RULESET_TICKLES) != 0) {
        write_copying(&script);
        write_recording(&script);
    }
}

char *glbp_ruleset_script(const struct glbp_relay *relay)
{
    GLBP_ASSERT(glbp_ruleset_accepts_name(relay->link->name));
    char *script = NULL;
    size_t len;
    FILE *out = open_memstream(&script, &len);
    if (out == NULL)
        return NULL;
    write_family(out, relay, &ipv4);
    write_family(out, relay, &ipv6);
    bool complete = ferror(out) == 0;
    if (fclose(out) == 0 && complete)
        return script;
    free(script);
    return NULL;
}
