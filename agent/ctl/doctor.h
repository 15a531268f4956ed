/* glbpctl doctor: what is wrong with the pool and with this host, and what to do about it. */
#ifndef GLBP_CTL_DOCTOR_H
#define GLBP_CTL_DOCTOR_H

#include <jansson.h>

#include "agent/config/config.h"
#include "agent/ctl/client.h"

/* Adds a finding to an array of texts; one that stands there already is left out.
 *   where  what it is about: a url, a group */
void glbp_doctor_find(json_t *findings, const char *where, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

/* Tells on a terminal whose answer is awaited, "" for nobody's. The next text overwrites it. */
void glbp_doctor_busy(const char *whom);

/* Asks the urls of a pool as a page does, and adds what would fail there. Blocks.
 *   url     of the pool
 *   origin  of the page: "https://shop.example.com" */
void glbp_doctor_page(json_t *findings, const char *url, const char *origin);

/* What the agent says of this host.
 *   before, now  its status, twice, some hellos apart */
void glbp_doctor_host(json_t *findings, const json_t *before, const json_t *now);

/* Prints past trouble that needs no action now: gateways that had several outages. */
void glbp_doctor_notes(FILE *out, const json_t *status);

/* Requests the agent's own /pool, and connects to the URLs of its gateways. Blocks. */
void glbp_doctor_local(json_t *findings, const json_t *status);

/* Prints all findings: GLBP_CTL_REFUSED if there is one.
 *   url, origin  as above; NULL: looks at this host only */
enum glbp_ctl_exit glbp_doctor(const char *socket, const char *url, const char *origin);

#endif
