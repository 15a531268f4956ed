/*
 * Turns a draft into a config: checks the rules between settings, and computes dependent defaults.
 * Each function reports its errors and continues, skipping checks that depend on an invalid value.
 * Strings are moved, not copied.
 */
#ifndef GLBP_RULES_H
#define GLBP_RULES_H

#include "agent/config/draft.h"

/* Applies all of the following, in order. */
void glbp_rules(struct glbp_draft *draft, struct glbp_errors *errors);

/* Addresses and peers. Must precede the groups, whose defaults depend on the node's address. */
void glbp_rules_transport(struct glbp_draft *draft, struct glbp_errors *errors);

/* Signing keys: their files and validity periods; after transport. */
void glbp_rules_auth(struct glbp_draft *draft, struct glbp_errors *errors);

/* Listen addresses, origins, hosts. */
void glbp_rules_http(struct glbp_draft *draft, struct glbp_errors *errors);

/* Names, timers, weighting and URLs. Creates config->groups. */
void glbp_rules_groups(struct glbp_draft *draft, struct glbp_errors *errors);

/* Virtual addresses; after transport and the groups. */
void glbp_rules_addresses(struct glbp_draft *draft, struct glbp_errors *errors);

/* Creates the checks of the group at `path`. Its weighting must be final. */
void glbp_rules_checks(struct glbp_group_draft *group, const struct glbp_path *path,
                       struct glbp_errors *errors);

#endif
