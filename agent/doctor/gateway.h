/* Whether clients can reach this host's gateway, and whether its checks would notice if not. */
#ifndef GLBP_DOCTOR_GATEWAY_H
#define GLBP_DOCTOR_GATEWAY_H

#include <jansson.h>

/* Adds the findings for one group of `status`. Connects to its URL, and so blocks. */
void glbp_doctor_gateway(json_t *findings, const json_t *status, const json_t *group);

#endif
