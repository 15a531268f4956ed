/* The agent's four listeners: public HTTP, admin HTTP, HAProxy's agent check, and DNS.
 *
 * A failed bind is recorded and retried. It does not stop the agent, because a healthy gateway
 * would then lose its traffic over a port conflict. A gateway's own port is left to the gateway,
 * see agent/config/clash.h. All functions belong to the protocol thread. */
#ifndef GLBP_LISTENERS_H
#define GLBP_LISTENERS_H

#include "agent/http/http.h"
#include "agent/snapshot/store.h"

enum glbp_listener {
    GLBP_LISTENER_HTTP,
    GLBP_LISTENER_ADMIN,
    GLBP_LISTENER_HAPROXY,
    GLBP_LISTENER_DNS,
    GLBP_LISTENERS
};

struct glbp_listeners;

/* Starts the listeners that the store's config enables. Their threads run at nice 5 with all
 * signals blocked, and the process ignores SIGPIPE from here on. Arguments as for glbp_http_new().
 * Returns 0 or an errno. */
int glbp_listeners_start(struct glbp_store *store, uint64_t started_ms,
                         struct glbp_listeners **ret);

/* Checks the listeners for clashes with the gateways' ports in `config`, and retries failed binds.
 * Call it every few seconds, and when the config changes. Does nothing if `listeners` is NULL. */
void glbp_listeners_retry(struct glbp_listeners *listeners, const struct glbp_config *config);

/* Waits up to 1 s for responses in flight, stops all threads, and frees. NULL is allowed. */
void glbp_listeners_stop(struct glbp_listeners *listeners);

/* The setting that holds the listener's address, such as "http.listen". */
const char *glbp_listeners_setting(const struct glbp_listeners *listeners,
                                   enum glbp_listener which);

/* Why a listener is down or in a gateway's way, and what to do; or NULL. */
const char *glbp_listeners_error(const struct glbp_listeners *listeners, enum glbp_listener which);

/* Valid until glbp_listeners_stop(), even if both HTTP addresses are disabled. */
struct glbp_http *glbp_listeners_http(const struct glbp_listeners *listeners);

#endif
