/* The names of transport.peers, looked up again and again: every 30 s;
 * after a failure sooner, at first after a second. The old answer stands while lookups fail, so
 * only good ones are told. On the checks thread. */
#ifndef GLBP_PEERS_H
#define GLBP_PEERS_H

#include "agent/check/checks.h"
#include "agent/check/resolver.h"

#define GLBP_RESOLVE_MS       30000
#define GLBP_RESOLVE_RETRY_MS 1000 /* doubled with each failure, up to GLBP_RESOLVE_MS */
#define GLBP_RESOLVE_AGAIN_MS 2000 /* at least, from one lookup to one that a stranger causes */

struct glbp_peer_name;

struct glbp_peers {
    uv_loop_t *loop;
    struct glbp_resolver *names;
    const struct glbp_checks_callbacks *callbacks; /* on_resolved, set */
    struct glbp_peer_name *first;
};

void glbp_peers_init(struct glbp_peers *peers, uv_loop_t *loop, struct glbp_resolver *names,
                     const struct glbp_checks_callbacks *callbacks);

/* Makes these the names. A name that stays keeps its clock; its last answer is told again by the
 * next lookup only. Addresses among them are left out. Returns 0 or UV_ENOMEM (nothing changed). */
int glbp_peers_apply(struct glbp_peers *peers, const struct glbp_peer_config *configs, size_t n);

/* The loop must run on until the handles are closed. */
void glbp_peers_fini(struct glbp_peers *peers);

/* Looks all names up soon: a stranger called, which may be a peer that a name has gained. */
void glbp_peers_look_again(struct glbp_peers *peers);

#endif
