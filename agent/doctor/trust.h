/* Which certificates glbpctl doctor trusts, and why it rejects one. */
#ifndef GLBP_DOCTOR_TRUST_H
#define GLBP_DOCTOR_TRUST_H

#include <jansson.h>

#include "agent/doctor/request.h"

/* Appends the `ca` of each check in the agent's `status` to the array `ca_files`, once. */
void glbp_doctor_collect_ca_files(json_t *ca_files, const json_t *status);

/* If the request failed on the server's certificate, adds a finding with the cause, and returns
 * true. Connects to the server again, and so blocks. */
bool glbp_doctor_explain_rejection(json_t *findings, const char *where,
                                   const struct glbp_doctor_request *request);

#endif
