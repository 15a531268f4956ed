/*
 * Decides whether one of the agent's listeners has the port of a gateway. An agent that takes that
 * port keeps the gateway from starting, and then passes its checks in the gateway's place.
 *
 * An equal number proves nothing: the gateway may be on another address, or behind a port mapping.
 * So such a config is valid, and only the listener gives way.
 */
#ifndef GLBP_CONFIG_CLASH_H
#define GLBP_CONFIG_CLASH_H

#include "agent/base/ifaces.h"
#include "agent/config/config.h"

/* From weakest to strongest. */
enum glbp_clash {
    GLBP_CLASH_NONE,
    GLBP_CLASH_NUMBER,    /* a group's port, URL or check has the listener's number */
    GLBP_CLASH_CHECK,     /* a check connects to the listener */
    GLBP_CLASH_UNDECIDED, /* GLBP_CLASH_PORT may follow once the host has an address */
    GLBP_CLASH_PORT,      /* the default URL, which has groups[].port, leads to the listener */
};

/* The strongest clash of any group with the listener at `listen`. Resolves no name but localhost,
 * and allocates nothing. `ifaces` never decides whether there is a clash, only how strong it is. */
enum glbp_clash glbp_clash_find(const struct glbp_config *config, const struct glbp_ifaces *ifaces,
                                const struct glbp_addr *listen);

/* Whether a closed listener must stay closed. `was_taken`: its last bind found the port in use.
 * A retry would take the port while the gateway restarts. */
bool glbp_clash_leaves_port(enum glbp_clash clash, bool was_taken);

#endif
