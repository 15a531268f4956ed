#include "agent/forward/ruleset.h"

#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/base/addr.h"
#include "proto/err.h"

#define NFT_TIMEOUT_MS 5000
#define PRIORITY       "-150" /* after connection tracking, before DNAT */
#define CHAIN_SIZE     32

struct glbp_addr glbp_ruleset_ipv6_hop(const struct glbp_addr *agent)
{
    const uint8_t *ip = agent->ip;
    if (!glbp_addr_is_v4(agent))
        return *agent;
    return (struct glbp_addr){
        .ip = {0xfe, 0x80, [10] = 0x32, 0x22, ip[12], ip[13], ip[14], ip[15]}};
}

static const char *family_name(bool v4)
{
    return v4 ? "ip" : "ip6";
}

static void name_chain(uint32_t group_id, bool v4, char ret[CHAIN_SIZE])
{
    (void)snprintf(ret, CHAIN_SIZE, "%s glbpd group%" PRIu32, family_name(v4), group_id);
}

/* Starts a rule for the segments of connections that this host does not know. */
static void begin_rule(FILE *out, const char *chain, const struct glbp_relay *relay, bool v4)
{
    (void)fprintf(out, "add rule %s ct state new,invalid iif %u %s daddr {", chain,
                  relay->interface, family_name(v4));
    for (size_t i = 0; i < relay->addresses->n; i++) {
        char text[GLBP_ADDR_TEXT_SIZE];
        glbp_addr_text(&relay->addresses->items[i], text);
        if (glbp_addr_is_v4(&relay->addresses->items[i]) == v4)
            (void)fprintf(out, " %s,", text);
    }
    (void)fprintf(out, " } tcp flags & syn == 0 meta time < %" PRIu64 " ", relay->expires_s);
}

static void write_family(FILE *out, const struct glbp_relay *relay, bool v4)
{
    const char *family = family_name(v4);
    (void)fprintf(out, "add table %s glbpd\n", family);
    /* Any rule that mentions connection tracking keeps it on, even if no packet reaches it. */
    (void)fprintf(out, "add chain %s glbpd track\n", family);
    (void)fprintf(out, "flush chain %s glbpd track\n", family);
    (void)fprintf(out, "add rule %s glbpd track ct state new\n", family);
    const struct glbp_ring *ring = relay->ring;
    if (ring == NULL)
        return;
    char chain[CHAIN_SIZE];
    name_chain(relay->group_id, v4, chain);
    (void)fprintf(out, "add chain %s { type filter hook prerouting priority " PRIORITY "; }\n",
                  chain);
    (void)fprintf(out, "flush chain %s\n", chain);
    if (ring->size < 2 || (v4 && !glbp_addr_is_v4(&ring->next)))
        return;
    struct glbp_addr next = v4 ? ring->next : glbp_ruleset_ipv6_hop(&ring->next);
    char hop[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(&next, hop);
    /* `dup` decrements the TTL, so a segment stops after one lap. */
    const char *ttl = v4 ? "ip ttl" : "ip6 hoplimit";
    begin_rule(out, chain, relay, v4);
    (void)fprintf(out, "%s > %zu %s set %zu\n", ttl, ring->size + 1, ttl, ring->size + 1);
    begin_rule(out, chain, relay, v4);
    (void)fprintf(out, "%s > 1 dup to %s device %u drop\n", ttl, hop, relay->interface);
}

char *glbp_ruleset_script(const struct glbp_relay *relay)
{
    char *script = NULL;
    size_t len;
    FILE *out = open_memstream(&script, &len);
    if (out == NULL)
        return NULL;
    if (glbp_addresses_count(relay->addresses, true) > 0)
        write_family(out, relay, true);
    if (glbp_addresses_count(relay->addresses, false) > 0)
        write_family(out, relay, false);
    bool complete = ferror(out) == 0;
    if (fclose(out) == 0 && complete)
        return script;
    free(script);
    return NULL;
}

/* Searches the absolute directories in PATH. */
static bool find_nft(char path[PATH_MAX])
{
    const char *at = getenv("PATH");
    if (at == NULL)
        at = "/usr/sbin:/sbin:/usr/bin";
    while (*at != '\0') {
        size_t len = strcspn(at, ":");
        if (snprintf(path, PATH_MAX, "%.*s/nft", (int)len, at) < PATH_MAX && at[0] == '/' &&
            access(path, X_OK) == 0)
            return true;
        at += len + (at[len] == ':');
    }
    return false;
}

/* nft joins its arguments into one script. */
static bool run_nft(char *const *scripts, size_t n, bool dry_run, char *ret_error)
{
    char path[PATH_MAX];
    if (!find_nft(path)) {
        (void)snprintf(ret_error, GLBP_RULESET_ERROR_SIZE,
                       "nft is not in PATH; install the package nftables");
        return false;
    }
    char *argv[GLBP_GROUPS_MAX + 3] = {path, "--check"};
    memcpy(argv + (dry_run ? 2 : 1), scripts, n * sizeof(*scripts));
    struct glbp_program program = {.lock = PTHREAD_MUTEX_INITIALIZER};
    char outcome[GLBP_PROGRAM_TEXT_SIZE];
    if (glbp_program_run(&program, argv, NFT_TIMEOUT_MS, true, outcome) == 0)
        return true;
    memcpy(ret_error, outcome, sizeof(outcome));
    return false;
}

bool glbp_ruleset_write(const struct glbp_relay *relays, size_t n, bool dry_run, char *ret_error)
{
    GLBP_ASSERT(n > 0 && n <= GLBP_GROUPS_MAX);
    char *scripts[GLBP_GROUPS_MAX];
    bool ok = true;
    for (size_t i = 0; i < n; i++) {
        scripts[i] = glbp_ruleset_script(&relays[i]);
        ok &= scripts[i] != NULL;
    }
    if (ok)
        ok = run_nft(scripts, n, dry_run, ret_error);
    else
        (void)snprintf(ret_error, GLBP_RULESET_ERROR_SIZE, "out of memory");
    for (size_t i = 0; i < n; i++)
        free(scripts[i]);
    return ok;
}

bool glbp_ruleset_exists(uint32_t group_id, bool v4, char *ret_error)
{
    char chain[CHAIN_SIZE];
    name_chain(group_id, v4, chain);
    char *words[] = {"list chain", chain};
    return run_nft(words, 2, false, ret_error);
}

bool glbp_ruleset_remove(char *ret_error)
{
    /* Adding a table first makes deleting it succeed whether or not it existed. */
    char *script = "add table ip glbpd; delete table ip glbpd; "
                   "add table ip6 glbpd; delete table ip6 glbpd";
    return run_nft(&script, 1, false, ret_error);
}
