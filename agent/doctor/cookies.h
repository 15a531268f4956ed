/* Which hosts can share a cookie. Pure. */
#ifndef GLBP_DOCTOR_COOKIES_H
#define GLBP_DOCTOR_COOKIES_H

#include <jansson.h>

/* Whether the hosts of both URLs are the same, or are names under one domain. */
bool glbp_cookies_share_domain(const char *one, const char *other);

/* Adds a finding if the other `gateways` of a pool do not get the cookie that the one at `where`
 * has set without a Domain. `origin` is the page's. */
void glbp_cookies_advise_domain(json_t *findings, const json_t *gateways, const char *origin,
                                const char *where, const char *cookie);

#endif
