/* Brings gateway.json in line with the arguments of glbpd-setup. */
#ifndef GLBP_SETUP_CONFIG_EDIT_H
#define GLBP_SETUP_CONFIG_EDIT_H

#include "agent/setup/findings.h"
#include "agent/setup/jsonc_edit.h"

/* What the arguments require. Spaces separate a list's items, and "" requires nothing. */
struct glbp_wanted {
    const char *key, *key_for_now; /* the key's file, and where the key is until it is installed */
    const char *new_peers, *removed_peers; /* without ports */
    bool leaves;                           /* the agent is about to stop for good */

    /* For the address. */
    const char *address;
    const char *site_port, *site_ports; /* the port of --site, and all that the address serves */
    const char *site_check;             /* as JSON */

    /* For the client. */
    const char *url, *url_for_clones; /* this host's, and the same with a variable for its name */
    const char *urls;                 /* of all hosts */
    const char *pages, *removed_pages;
    const char *health_port; /* that of glbpd-health.conf */
};

/*
 * Reports each change, and each unit that must restart. A setting of the owner's that is in the way
 * is a problem, and so is a text that the agent would reject, before or after the changes.
 */
void glbp_config_edit(struct glbp_editor *editor, const struct glbp_wanted *wanted,
                      struct glbp_findings *findings);

#endif
