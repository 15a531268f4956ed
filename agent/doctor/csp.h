/* Decides whether a Content-Security-Policy (CSP) blocks a page's requests. Pure. */
#ifndef GLBP_DOCTOR_CSP_H
#define GLBP_DOCTOR_CSP_H

#include "agent/base/url.h"

/*
 * Whether the connect-src of some policy, or else its default-src, surely keeps a page at `page`
 * from fetching anything at the origin of `target`. Commas separate the `policies`, as in the
 * header. Returns false in any doubt: if browsers differ, if a source is malformed, if the answer
 * depends on the path, or if no source could name the target's host.
 */
bool glbp_csp_blocks(const char *policies, const struct glbp_url *page,
                     const struct glbp_url *target);

#endif
