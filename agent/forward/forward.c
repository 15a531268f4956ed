/* Startup and the event loop. Each pass reads from the agent, updates the kernel, reads the link
 * and then announces: the ring must be in place before traffic arrives (rule V8). */
#include "agent/forward/forward.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/signalfd.h>
#include <syslog.h>
#include <unistd.h>

#include "agent/base/clock.h"
#include "agent/base/systemd.h"
#include "agent/forward/agent_client.h"
#include "agent/forward/firewall.h"
#include "agent/forward/group.h"
#include "agent/forward/preflight.h"
#include "agent/forward/ruleset.h"

#define RENEW_MS 5000
#define LEASE_S  15

struct forwarder {
    struct glbp_host host;
    struct glbp_agent_client client;
    int firewall_fd;
    bool flushed;                          /* the tables were deleted since they were written */
    struct glbp_forward_group *reporting;  /* the group that sent the last request */
    uint64_t renewed_ms;                   /* wall clock, which the rules expire by */
    char error[GLBP_HOLDERS_WARNING_SIZE]; /* of the last renewal, or "" */
    struct glbp_log_limit error_log;
    size_t groups_n;
    struct glbp_forward_group groups[];
};

/* trial: validates the rules with this ring instead of writing them; else NULL. */
static bool write_rules(struct forwarder *forwarder, const struct glbp_ring *trial)
{
    struct glbp_relay relays[GLBP_GROUPS_MAX];
    for (size_t i = 0; i < forwarder->groups_n; i++) {
        struct glbp_forward_group *group = &forwarder->groups[i];
        relays[i] = (struct glbp_relay){.group_id = group->id,
                                        .addresses = &group->addresses,
                                        .ring = group->plan.current ? &group->plan.ring : trial,
                                        .interface = forwarder->host.link.index,
                                        .expires_s = glbp_clock_now().wall_ms / 1000 + LEASE_S};
        group->written = group->plan.current ? group->plan.ring : (struct glbp_ring){.size = 0};
    }
    char why[GLBP_RULESET_ERROR_SIZE];
    if (glbp_ruleset_write(relays, forwarder->groups_n, trial != NULL, why))
        return true;
    (void)snprintf(forwarder->error, sizeof(forwarder->error),
                   "cannot write the nftables rules: %s", why);
    return false;
}

/* Other hosts relay to the agent's address, which may have been chosen again since startup. */
static void follow_agent_address(struct forwarder *forwarder)
{
    const struct glbp_forward_group *group = &forwarder->groups[0];
    for (size_t i = 0; group->plan.current && i < group->roster.n; i++) {
        const struct glbp_roster_host *entry = &group->roster.hosts[i];
        if (strcmp(entry->node, group->roster.node) == 0 &&
            !glbp_host_readdress(&forwarder->host, &entry->addr))
            (void)snprintf(forwarder->error, sizeof(forwarder->error),
                           "the agent's address is not on %s, so relayed connections are lost; set "
                           "transport.advertise",
                           forwarder->host.link.name);
    }
}

/* Rule V10. */
static bool renew(struct forwarder *forwarder)
{
    struct glbp_now now = glbp_clock_now();
    forwarder->renewed_ms = now.wall_ms;
    forwarder->error[0] = '\0';
    glbp_service_alive();
    follow_agent_address(forwarder);
    bool written = write_rules(forwarder, NULL);
    /* Our own changes may overflow the socket, but they delete no table. */
    forwarder->flushed = glbp_firewall_was_flushed(forwarder->firewall_fd, false);
    int result = glbp_host_apply(&forwarder->host);
    if (written && result == 0)
        return true;
    if (result != 0)
        (void)snprintf(forwarder->error, sizeof(forwarder->error),
                       "cannot set up the routes and the interface: %s", strerror(-result));
    glbp_log_limited(&forwarder->error_log, now.mono_ms, LOG_ERR, "FORWARD", "%s",
                     forwarder->error);
    return false;
}

static bool is_renewal_due(const struct forwarder *forwarder)
{
    for (size_t i = 0; i < forwarder->groups_n; i++) {
        const struct glbp_forward_group *group = &forwarder->groups[i];
        const struct glbp_ring *ring = &group->plan.ring;
        if (group->plan.current && (ring->size != group->written.size ||
                                    glbp_addr_cmp(&ring->next, &group->written.next) != 0))
            return true;
    }
    uint64_t wall_ms = glbp_clock_now().wall_ms;
    return wall_ms < forwarder->renewed_ms || wall_ms >= forwarder->renewed_ms + RENEW_MS;
}

static void read_agent(struct forwarder *forwarder, uint64_t now_ms)
{
    struct glbp_agent_client *client = &forwarder->client;
    bool changed = glbp_agent_client_poll(client, now_ms);
    json_t *response = glbp_agent_client_receive(client, now_ms);
    if (response != NULL)
        glbp_forward_group_follow(forwarder->reporting, response, now_ms);
    json_decref(response);
    for (size_t i = 0; i < forwarder->groups_n; i++) {
        struct glbp_forward_group *group = &forwarder->groups[i];
        if (changed && group->report_due_ms > now_ms)
            group->report_due_ms = now_ms;
        if (!glbp_agent_client_is_connected(client))
            glbp_forward_group_lose_agent(group, strerror(client->error));
        else if (group->plan.current && now_ms >= group->roster_until_ms)
            glbp_forward_group_lose_agent(group, "the forwarder stalled");
    }
}

/* Sends the most overdue report. Returns when the agent needs attention again. */
static uint64_t report(struct forwarder *forwarder, uint64_t now_ms)
{
    struct glbp_agent_client *client = &forwarder->client;
    if (!glbp_agent_client_is_connected(client) || client->waiting)
        return client->deadline_ms;
    struct glbp_forward_group *next = &forwarder->groups[0];
    for (size_t i = 1; i < forwarder->groups_n; i++)
        if (forwarder->groups[i].report_due_ms < next->report_due_ms)
            next = &forwarder->groups[i];
    if (now_ms < next->report_due_ms)
        return next->report_due_ms;
    forwarder->reporting = next;
    glbp_agent_client_send(client, glbp_forward_group_report(next, forwarder->error, now_ms),
                           now_ms);
    return client->deadline_ms;
}

static void on_packet(void *ctx, const struct glbp_packet *packet)
{
    struct forwarder *forwarder = ctx;
    uint64_t now_ms = glbp_clock_mono_ms();
    for (size_t i = 0; i < forwarder->groups_n; i++)
        glbp_forward_group_hear(&forwarder->groups[i], packet, now_ms);
}

static uint64_t earlier(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms < b_ms ? a_ms : b_ms;
}

/* Returns how long to wait for the next pass, in milliseconds. */
static int run_pass(struct forwarder *forwarder)
{
    read_agent(forwarder, glbp_clock_mono_ms());
    forwarder->flushed |= glbp_firewall_was_flushed(forwarder->firewall_fd, true);
    if (forwarder->flushed || is_renewal_due(forwarder))
        (void)renew(forwarder);
    /* Taken before reading, so that a stall in between does not count as silence (rule V6). */
    uint64_t now_ms = glbp_clock_mono_ms();
    bool caught_up = glbp_link_receive(&forwarder->host.link, on_packet, forwarder);
    uint64_t next_ms = forwarder->flushed ? now_ms : GLBP_NEVER_MS;
    for (size_t i = 0; i < forwarder->groups_n; i++)
        next_ms =
            earlier(next_ms, glbp_forward_group_step(&forwarder->groups[i], caught_up, now_ms));
    next_ms = earlier(next_ms, report(forwarder, now_ms));
    return next_ms > now_ms ? (int)(next_ms - now_ms) : 0;
}

static bool run_loop(struct forwarder *forwarder, int signal_fd)
{
    struct glbp_interface *link = &forwarder->host.link;
    const struct glbp_agent_client *client = &forwarder->client;
    while (glbp_link_refresh(link) != -ENODEV) {
        int wait_ms = run_pass(forwarder);
        struct pollfd fds[] = {
            {.fd = signal_fd, .events = POLLIN},
            {.fd = forwarder->firewall_fd, .events = POLLIN},
            {.fd = link->arp_fd, .events = POLLIN},
            {.fd = link->ndp_fd, .events = POLLIN},
            {.fd = client->events_fd, .events = POLLIN},
            {.fd = client->waiting ? client->requests_fd : -1, .events = POLLIN},
        };
        if (poll(fds, sizeof(fds) / sizeof(*fds), wait_ms) > 0 && fds[0].revents != 0) {
            for (size_t i = 0; i < forwarder->groups_n; i++)
                glbp_forward_group_stop(&forwarder->groups[i]);
            glbp_log(LOG_NOTICE, "FORWARD",
                     "stopped; the routes stay until glbpctl forward --cleanup removes them");
            return true;
        }
    }
    glbp_log(LOG_ERR, "FORWARD", "interface %s was removed; exiting", link->name);
    return false;
}

static bool start(struct forwarder *forwarder, const struct glbp_addr *own)
{
    struct glbp_host *host = &forwarder->host;
    if (!glbp_preflight_network(host, own))
        return false;
    if (!write_rules(forwarder, &(struct glbp_ring){.size = 2, .next = *own})) {
        glbp_log(LOG_ERR, "FORWARD", "%s", forwarder->error);
        return false;
    }
    if (!glbp_host_prepare(host) || !renew(forwarder))
        return false;
    glbp_log(LOG_NOTICE, "FORWARD", "forwarder %s started on %s with %zu address%s; agent at %s",
             GLBP_VERSION, host->link.name, host->addresses_n, host->addresses_n == 1 ? "" : "es",
             forwarder->client.address.sun_path);
    glbp_service_ready();
    return true;
}

static bool serve(struct forwarder *forwarder, const struct glbp_addr *own, int signal_fd)
{
    if (!glbp_preflight_privileges() || !glbp_host_lock(&forwarder->host))
        return false;
    forwarder->firewall_fd = glbp_firewall_watch();
    if (forwarder->firewall_fd < 0)
        glbp_log(LOG_WARNING, "FORWARD", "cannot watch for firewall reloads: %s", strerror(errno));
    bool ok = start(forwarder, own) && run_loop(forwarder, signal_fd);
    if (forwarder->firewall_fd >= 0)
        close(forwarder->firewall_fd);
    glbp_agent_client_fini(&forwarder->client);
    glbp_link_close(&forwarder->host.link);
    glbp_host_unlock(&forwarder->host);
    return ok;
}

/* Copies what it needs, so that the config and its secrets can be freed. */
static struct forwarder *new_forwarder(const struct glbp_config *config, const char *control)
{
    struct forwarder *forwarder =
        calloc(1, sizeof(*forwarder) + config->groups_n * sizeof(*forwarder->groups));
    if (forwarder == NULL)
        return NULL;
    struct glbp_host *host = &forwarder->host;
    glbp_agent_client_init(&forwarder->client, control);
    for (size_t i = 0; i < config->groups_n; i++) {
        const struct glbp_group_section *section = &config->groups[i];
        if (section->addresses.n > 0)
            glbp_forward_group_init(&forwarder->groups[forwarder->groups_n++], section,
                                    &host->link);
        for (size_t k = 0; k < section->addresses.n; k++)
            host->addresses[host->addresses_n++] = section->addresses.items[k];
    }
    return forwarder;
}

static bool check_config(const struct glbp_config *config)
{
    size_t addresses_n = 0;
    for (size_t i = 0; i < config->groups_n; i++)
        addresses_n += config->groups[i].addresses.n;
    if (addresses_n == 0)
        glbp_log(LOG_ERR, "CONFIG",
                 "%s: no group has \"addresses\"; add them, or remove earlier ones from this host "
                 "with glbpctl forward --cleanup",
                 config->path);
    else if (config->control == NULL)
        glbp_log(LOG_ERR, "CONFIG",
                 "%s: \"control\" is empty, but the forwarder needs the control socket; remove the "
                 "setting",
                 config->path);
    else if (config->auth.keys_n == 0 || config->auth.mode != GLBP_AUTH_ENFORCE)
        glbp_log(LOG_WARNING, "CONFIG",
                 "no keys are enforced: any host that reaches the agents can join and divert "
                 "traffic for the virtual addresses; set auth.keys");
    return addresses_n > 0 && config->control != NULL;
}

/* Takes over the reference to the config. */
static enum glbp_forward_exit run_config(struct glbp_config *config, const char *control,
                                         int signal_fd)
{
    if (!check_config(config)) {
        glbp_config_unref(config);
        return GLBP_FORWARD_BAD_CONFIG;
    }
    struct forwarder *forwarder =
        new_forwarder(config, control != NULL ? control : config->control);
    struct glbp_addr own = config->own;
    glbp_config_unref(config);
    if (forwarder == NULL)
        glbp_log(LOG_ERR, "MEMORY", "out of memory: the forwarder cannot start");
    bool ok = forwarder != NULL && serve(forwarder, &own, signal_fd);
    free(forwarder);
    return ok ? GLBP_FORWARD_DONE : GLBP_FORWARD_FAILED;
}

/* Returns a descriptor that becomes readable when the process should exit, or -1. */
static int watch_signals(void)
{
    (void)signal(SIGPIPE, SIG_IGN);
    sigset_t signals;
    (void)sigemptyset(&signals);
    (void)sigaddset(&signals, SIGTERM);
    (void)sigaddset(&signals, SIGINT);
    (void)pthread_sigmask(SIG_BLOCK, &signals, NULL);
    return signalfd(-1, &signals, SFD_CLOEXEC);
}

enum glbp_forward_exit glbp_forward_run(const char *path, const char *control)
{
    struct glbp_config *config;
    if (glbp_config_load(path, stderr, &config) != 0)
        return GLBP_FORWARD_BAD_CONFIG;
    int signal_fd = watch_signals();
    if (signal_fd < 0 || glbp_log_start(config->log_level, config->log_json) != 0) {
        perror("glbpctl: the forwarder cannot start");
        glbp_config_unref(config);
        return GLBP_FORWARD_FAILED;
    }
    enum glbp_forward_exit result = run_config(config, control, signal_fd);
    glbp_log_stop();
    close(signal_fd);
    return result;
}

enum glbp_forward_exit glbp_forward_cleanup(void)
{
    struct glbp_host host = {.addresses_n = 0};
    if (!glbp_preflight_privileges() || !glbp_host_lock(&host))
        return GLBP_FORWARD_FAILED;
    bool ok = glbp_host_restore(&host);
    char why[GLBP_RULESET_ERROR_SIZE];
    if (!glbp_ruleset_remove(why)) {
        glbp_log(LOG_ERR, "FORWARD", "cannot remove the nftables tables: %s", why);
        ok = false;
    }
    glbp_host_unlock(&host);
    if (ok)
        puts("removed the forwarder's routes and nftables tables, and restored the ARP settings");
    return ok ? GLBP_FORWARD_DONE : GLBP_FORWARD_FAILED;
}
