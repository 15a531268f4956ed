/* Startup and the event loop. Each pass reads from the agent, updates the kernel, reads the link
 * and then announces: the ring must be in place before traffic arrives (rule V8). */
#include "agent/modes/forward/forward.h"

#include <errno.h>
#include <poll.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>
#include <unistd.h>

#include "agent/base/clock.h"
#include "agent/base/dumps.h"
#include "agent/base/systemd.h"
#include "agent/modes/forward/admission.h"
#include "agent/modes/forward/firewall.h"
#include "agent/modes/forward/pinger.h"
#include "agent/modes/forward/preflight.h"
#include "agent/modes/forward/renewal.h"
#include "agent/modes/forward/report.h"
#include "agent/modes/service/agent_client.h"
#include "agent/modes/service/signals.h"

struct forwarder {
    struct glbp_host host;
    struct glbp_agent_client client;
    struct glbp_renewal renewal;
    struct glbp_pinger pinger;
    struct glbp_arp_budget arp_budget;
    struct glbp_log_limit ping_log;
    int signal_fd;
    uint64_t watchdog_due_ms;
    struct glbp_forward_group *reporting; /* the group that sent the last request */
    size_t groups_n;
    struct glbp_forward_group groups[] __attribute__((counted_by(groups_n)));
};

enum outcome { OUTCOME_CONTINUE, OUTCOME_STOPPED, OUTCOME_FAILED };

/* Renews the rules and routes. Also opens the ping socket if it is closed, or if the renewal
 * adopted a new address of the agent, because the socket is bound to that address. */
static bool renew(struct forwarder *forwarder)
{
    const struct glbp_interface *link = &forwarder->host.link;
    struct glbp_addr before = link->own;
    bool ok = glbp_renewal_run(&forwarder->renewal);
    if (forwarder->pinger.fd >= 0 && glbp_addr_cmp(&before, &link->own) == 0)
        return ok;
    int result = glbp_pinger_open(&forwarder->pinger, link);
    if (result != 0)
        glbp_log_limited(&forwarder->ping_log, glbp_clock_mono_ms(), LOG_WARNING, "FORWARD",
                         "cannot ping the other hosts, so a failover waits for the agents: %s",
                         strerror(-result));
    return ok;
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
        else if (group->membership.fresh && now_ms >= group->roster_until_ms)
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
    glbp_agent_client_send(client, glbp_forward_report(next, forwarder->renewal.error, now_ms),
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

static void on_echo(void *ctx, const struct glbp_addr *from, bool is_reply)
{
    struct forwarder *forwarder = ctx;
    for (size_t i = 0; i < forwarder->groups_n; i++)
        glbp_membership_hear(&forwarder->groups[i].membership, from, is_reply);
}

/* If a tick is due, reads the replies, sends the next pings and runs the path test (rule V12). The
 * tick counts towards a host's silence only if all waiting replies have been read. */
static void ping(struct forwarder *forwarder, uint64_t now_ms)
{
    if (!glbp_pinger_tick(&forwarder->pinger, now_ms))
        return;
    bool caught_up = glbp_pinger_receive(&forwarder->pinger, on_echo, forwarder);
    for (size_t i = 0; i < forwarder->groups_n; i++) {
        if (caught_up)
            glbp_forward_group_tick(&forwarder->groups[i], now_ms);
        glbp_pinger_send(&forwarder->pinger, &forwarder->groups[i].membership);
        glbp_path_run(&forwarder->groups[i], now_ms);
    }
}

static uint64_t earlier(uint64_t a_ms, uint64_t b_ms)
{
    return a_ms < b_ms ? a_ms : b_ms;
}

/* Returns when the next pass is due. */
static uint64_t run_pass(struct forwarder *forwarder)
{
    read_agent(forwarder, glbp_clock_mono_ms());
    ping(forwarder, glbp_clock_mono_ms());
    if (glbp_renewal_is_urgent(&forwarder->renewal))
        (void)renew(forwarder);
    /* Taken before reading, so that a stall in between does not count as silence (rule V6). */
    uint64_t now_ms = glbp_clock_mono_ms();
    bool caught_up = glbp_link_receive(&forwarder->host.link, on_packet, forwarder);
    uint64_t next_ms = forwarder->pinger.due_ms;
    for (size_t i = 0; i < forwarder->groups_n; i++)
        next_ms =
            earlier(next_ms, glbp_forward_group_step(&forwarder->groups[i], caught_up, now_ms));
    if (glbp_renewal_is_due(&forwarder->renewal))
        (void)renew(forwarder);
    next_ms = earlier(next_ms, report(forwarder, glbp_clock_mono_ms()));
    return forwarder->renewal.flushed ? now_ms : next_ms;
}

/* Sleeps until there is input or the deadline passes. Pings wait for the next tick. */
static enum outcome wait_for_input(struct forwarder *forwarder, uint64_t deadline_ms)
{
    struct glbp_interface *link = &forwarder->host.link;
    const struct glbp_agent_client *client = &forwarder->client;
    uint64_t now_ms = glbp_clock_mono_ms();

    if (now_ms >= forwarder->watchdog_due_ms) {
        glbp_service_alive();
        forwarder->watchdog_due_ms = now_ms + glbp_service_alive_interval_ms();
    }
    deadline_ms = earlier(deadline_ms, forwarder->watchdog_due_ms);

    struct pollfd fds[] = {
        {.fd = forwarder->signal_fd, .events = POLLIN},
        {.fd = forwarder->renewal.firewall_fd, .events = POLLIN},
        {.fd = link->arp_fd, .events = POLLIN},
        {.fd = link->ndp_fd, .events = POLLIN},
        {.fd = client->events_fd, .events = POLLIN},
        {.fd = client->waiting ? client->requests_fd : -1, .events = POLLIN},
    };
    int wait_ms = deadline_ms > now_ms ? (int)(deadline_ms - now_ms) : 0;
    if (poll(fds, countof(fds), wait_ms) > 0 && fds[0].revents != 0)
        return OUTCOME_STOPPED;

    if (glbp_link_refresh(link) != -ENODEV)
        return OUTCOME_CONTINUE;
    glbp_log(LOG_ERR, "FORWARD", "interface %s was removed; exiting", link->name);
    return OUTCOME_FAILED;
}

static enum glbp_admission check_admission(const struct forwarder *forwarder, uint64_t now_ms)
{
    enum glbp_admission worst = GLBP_ADMISSION_GRANTED;
    for (size_t i = 0; i < forwarder->groups_n; i++) {
        enum glbp_admission admission = glbp_admission_check(&forwarder->groups[i], now_ms);
        if (admission > worst)
            worst = admission;
    }
    return worst;
}

/* Waits while a forwarder that the agent's table does not list announces an address that is new to
 * this host, and fails if that lasts too long (rule V14). Changes nothing on the host. */
static enum outcome await_admission(struct forwarder *forwarder)
{
    enum outcome outcome = OUTCOME_CONTINUE;
    bool notified = false;
    while (outcome == OUTCOME_CONTINUE) {
        uint64_t now_ms = glbp_clock_mono_ms();
        (void)glbp_link_receive(&forwarder->host.link, on_packet, forwarder);
        read_agent(forwarder, now_ms);
        enum glbp_admission admission = check_admission(forwarder, now_ms);
        if (admission != GLBP_ADMISSION_PENDING)
            return admission == GLBP_ADMISSION_GRANTED ? OUTCOME_CONTINUE : OUTCOME_FAILED;
        if (forwarder->groups[0].agent_lost && !notified) {
            glbp_log(LOG_NOTICE, "FORWARD",
                     "waiting for the agent to confirm that the addresses belong to this pool");
            glbp_service_ready(); /* the agent may be next in line to start */
            notified = true;
        }
        outcome = wait_for_input(forwarder, report(forwarder, now_ms));
    }
    return outcome;
}

static enum outcome start(struct forwarder *forwarder, const struct glbp_addr *own)
{
    struct glbp_host *host = &forwarder->host;
    if (!glbp_preflight_network(host, own, on_packet, forwarder) ||
        !glbp_renewal_check(&forwarder->renewal))
        return OUTCOME_FAILED;
    enum outcome outcome = await_admission(forwarder);
    if (outcome != OUTCOME_CONTINUE)
        return outcome;
    forwarder->renewal.firewall_fd = glbp_firewall_watch();
    if (forwarder->renewal.firewall_fd < 0)
        glbp_log(LOG_WARNING, "FORWARD", "cannot watch for firewall reloads: %s", strerror(errno));
    if (!glbp_host_prepare(host) || !renew(forwarder))
        return OUTCOME_FAILED;
    for (size_t i = 0; i < forwarder->groups_n; i++)
        forwarder->groups[i].report_due_ms = 0; /* a report makes the agent look for the routes */
    glbp_log(LOG_NOTICE, "FORWARD", "forwarder %s started on %s with %zu address%s; agent at %s",
             GLBP_VERSION, host->link.name, host->addresses_n, host->addresses_n == 1 ? "" : "es",
             forwarder->client.address.sun_path);
    glbp_service_ready();
    return OUTCOME_CONTINUE;
}

static bool run_loop(struct forwarder *forwarder, const struct glbp_addr *own)
{
    enum outcome outcome = start(forwarder, own);
    while (outcome == OUTCOME_CONTINUE)
        outcome = wait_for_input(forwarder, run_pass(forwarder));
    if (outcome == OUTCOME_FAILED)
        return false;
    for (size_t i = 0; i < forwarder->groups_n; i++)
        glbp_forward_group_stop(&forwarder->groups[i]);
    glbp_log(LOG_NOTICE, "FORWARD",
             "stopped; the routes stay until glbpctl forward --cleanup removes them");
    return true;
}

static bool serve(struct forwarder *forwarder, const struct glbp_addr *own, int signal_fd)
{
    if (!glbp_preflight_privileges() || !glbp_host_lock(&forwarder->host))
        return false;
    forwarder->signal_fd = signal_fd;
    bool ok = run_loop(forwarder, own);
    if (forwarder->renewal.firewall_fd >= 0)
        close(forwarder->renewal.firewall_fd);
    for (size_t i = 0; i < forwarder->groups_n; i++) {
        glbp_path_fini(&forwarder->groups[i].path);
        glbp_forward_group_fini(&forwarder->groups[i]);
    }
    glbp_pinger_close(&forwarder->pinger);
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
        if (section->addresses.n == 0)
            continue;
        /* The count must cover a group before its first use. */
        size_t index = forwarder->groups_n++;
        glbp_forward_group_init(&forwarder->groups[index], section, &host->link,
                                &forwarder->arp_budget);
        for (size_t k = 0; k < section->addresses.n; k++)
            host->addresses[host->addresses_n++] = section->addresses.items[k];
    }
    forwarder->pinger.fd = -1;
    forwarder->renewal = (struct glbp_renewal){.host = host,
                                               .groups = forwarder->groups,
                                               .groups_n = forwarder->groups_n,
                                               .firewall_fd = -1};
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

static enum glbp_forward_exit run_file(const char *path, const char *control)
{
    struct glbp_config *config;
    if (glbp_config_load(path, stderr, &config) != 0)
        return GLBP_FORWARD_BAD_CONFIG;
    int signal_fd = glbp_signals_watch();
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

enum glbp_forward_exit glbp_forward_run(const char *path, const char *control)
{
    glbp_dumps_disable();
    enum glbp_forward_exit result = run_file(path, control);
    if (result == GLBP_FORWARD_BAD_CONFIG && glbp_service_retries_config())
        return GLBP_FORWARD_FAILED;
    return result;
}
