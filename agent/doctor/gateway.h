/* Whether clients can reach this host's gateway, and whether its checks would notice if not. */
#ifndef GLBP_DOCTOR_GATEWAY_H
#define GLBP_DOCTOR_GATEWAY_H

#include <jansson.h>

/* Whether all checks of the group are up. With a small decrement, a gateway is healthy without
 * that. */
bool glbp_doctor_checks_pass(const json_t *group);

/* Adds the findings for one group of `status`. Connects to its URL, and so blocks. */
void glbp_doctor_gateway(json_t *findings, const json_t *status, const json_t *group);

#endif
