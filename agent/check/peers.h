/*
 * Resolves the names in transport.peers every 30 s, and sooner after a failure. Only successes are
 * reported, so the old addresses stay in use while lookups fail. If DNS is down at startup, the
 * addresses of the previous run are reported. Checks thread only.
 */
#ifndef GLBP_PEERS_H
#define GLBP_PEERS_H

#include "agent/check/checks.h"
#include "agent/check/resolver.h"

#define GLBP_RESOLVE_MS       30000
#define GLBP_RESOLVE_RETRY_MS 1000 /* doubled with each failure, up to GLBP_RESOLVE_MS */
#define GLBP_RESOLVE_AGAIN_MS 2000 /* minimum interval when unknown hosts trigger lookups */

struct glbp_peer_name;

struct glbp_peers {
    uv_loop_t *loop;
    struct glbp_resolver *resolver;
    const struct glbp_checks_callbacks *callbacks; /* on_resolved must be set */
    struct glbp_peer_name *first;
};

void glbp_peers_init(struct glbp_peers *peers, uv_loop_t *loop, struct glbp_resolver *resolver,
                     const struct glbp_checks_callbacks *callbacks);

/*
 * Replaces the set of names, ignoring literal addresses. An existing name keeps its schedule, and
 * is not reported again before its next lookup. Returns 0, or UV_ENOMEM with nothing changed.
 */
int glbp_peers_apply(struct glbp_peers *peers, const struct glbp_peer_config *configs, size_t n);

/* The loop must keep running until the handles are closed. */
void glbp_peers_fini(struct glbp_peers *peers);

/* Resolves all names soon, because an unknown sender may be a new address of one of them. */
void glbp_peers_refresh(struct glbp_peers *peers);

#endif
