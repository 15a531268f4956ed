/* glbpctl forward --cleanup: restores the host, and takes it out of the ring (rule V17). */
#include <poll.h>
#include <stdio.h>
#include <syslog.h>

#include "agent/base/clock.h"
#include "agent/base/log.h"
#include "agent/cli/client.h"
#include "agent/modes/forward/forward.h"
#include "agent/modes/forward/host.h"
#include "agent/modes/forward/nft.h"
#include "agent/modes/forward/preflight.h"

#define LEAVE_TIMEOUT_MS 5000 /* long enough for an election */
#define POLL_MS          20

static bool has_label(json_t *pool, json_t *node)
{
    size_t i;
    json_t *gateway;
    json_array_foreach(json_object_get(pool, "gateways"), i, gateway)
    {
        if (json_equal(json_object_get(gateway, "id"), node))
            return json_object_get(json_object_get(gateway, "labels"), "fwd") != NULL;
    }
    return false;
}

/* Waits until the group's table lists this host without the label of rule V2. */
static bool await_table(struct glbp_ctl_client *client, json_t *group, json_t *node,
                        uint64_t deadline_ms)
{
    do {
        json_t *pool;
        json_t *request = json_pack("{ss, sO}", "cmd", "pool", "group", group);
        if (glbp_ctl_client_request(client, request, &pool) != GLBP_CTL_DONE)
            return false;
        bool takes_part = has_label(pool, node);
        json_decref(pool);
        if (!takes_part)
            return true;
        (void)poll(NULL, 0, POLL_MS);
    } while (glbp_clock_mono_ms() < deadline_ms);
    return false;
}

/* Waits until this host has lost its label in every group's table. The request for the status lists
 * the groups, and also makes the agent notice that the routes are gone. */
static bool await_tables(struct glbp_ctl_client *client)
{
    json_t *status;
    if (glbp_ctl_client_request(client, json_pack("{ss}", "cmd", "status"), &status) !=
        GLBP_CTL_DONE)
        return false;
    uint64_t deadline_ms = glbp_clock_mono_ms() + LEAVE_TIMEOUT_MS;
    json_t *groups = json_object_get(status, "groups");
    bool left = true;
    for (size_t i = 0; left && i < json_array_size(groups); i++)
        left = await_table(client, json_object_get(json_array_get(groups, i), "name"),
                           json_object_get(status, "node"), deadline_ms);
    json_decref(status);
    return left;
}

/* Waits for the agent to take this host out of the ring, and warns if it does not. Only the agent
 * can inform the other hosts, and removing the package stops the agent right after this. */
static void leave_ring(const char *control)
{
    struct glbp_ctl_client client;
    bool left = glbp_ctl_client_open(&client, control) == GLBP_CTL_DONE && await_tables(&client);
    glbp_ctl_client_close(&client);
    if (!left)
        (void)fputs("glbpctl: warning: the other hosts may still relay connections to this one, "
                    "where they hang.\n"
                    "  Unless this host's agent runs again, name this host on another one: glbpctl "
                    "evict NODE\n",
                    stderr);
}

enum glbp_forward_exit glbp_forward_cleanup(const char *control)
{
    struct glbp_host host = {.addresses_n = 0};
    if (!glbp_preflight_privileges() || !glbp_host_lock(&host))
        return GLBP_FORWARD_FAILED;
    bool ok = glbp_host_restore(&host);
    leave_ring(control);
    char why[GLBP_NFT_ERROR_SIZE];
    if (!glbp_nft_remove(why)) {
        glbp_log(LOG_ERR, "FORWARD", "cannot remove the nftables tables: %s", why);
        ok = false;
    }
    glbp_host_unlock(&host);
    if (ok)
        puts("removed the forwarder's routes and nftables tables, and restored the ARP settings");
    return ok ? GLBP_FORWARD_DONE : GLBP_FORWARD_FAILED;
}
