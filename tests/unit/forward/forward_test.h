/* Test cases and fixtures of the forwarder's unit tests. */
#ifndef GLBP_FORWARD_TEST_H
#define GLBP_FORWARD_TEST_H

#include <check.h>

#include "agent/modes/forward/ownership.h"

TCase *forward_plan_tests(void);
TCase *forward_hold_tests(void);
TCase *forward_arp_tests(void);
TCase *forward_format_tests(void);
TCase *forward_steering_tests(void);
TCase *forward_membership_tests(void);
TCase *forward_pause_tests(void);
TCase *forward_conflict_tests(void);
TCase *forward_grace_tests(void);
TCase *forward_path_tests(void);

struct glbp_addr parse_address(const char *text);

/* A current, quorate roster of n active gateways: bff-1 in slot 1 at 10.0.0.1, and so on. */
struct glbp_roster healthy_roster(size_t n);

/* A valid roster of one host as an agent sends it. The caller owns it. */
json_t *roster_json(void);

/* Decodes that roster with one field of it or of its host replaced by `value`, whose reference it
 * takes over. NULL removes the field. */
bool decode_roster_with(const char *key, json_t *value, struct glbp_roster *ret);

/* 10.0.0.101 and up, then fd00::101 and up. */
struct glbp_addresses virtual_addresses(size_t v4_n, size_t v6_n);

/* Updates the plan of the roster's host at index `self`. */
void plan_for(struct glbp_plan *plan, const struct glbp_addresses *addresses,
              struct glbp_roster *roster, size_t self);

/* Also sets the weight and the flags that usually go with the state. */
void set_state(struct glbp_roster_host *host, enum glbp_gateway_state state);

#endif
