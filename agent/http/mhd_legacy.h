/* Workarounds for the request parser of libmicrohttpd 0.9.x (Debian 12, Ubuntu 22.04).
 *
 * This is the only code that depends on the library's internals. With 1.0 or later loaded, both
 * workarounds do nothing. The check is made at run time because the two series share a soname. */
#ifndef GLBP_MHD_LEGACY_H
#define GLBP_MHD_LEGACY_H

#include <microhttpd.h>
#include <stdbool.h>

/* True if the loaded library is older than 1.0. */
bool glbp_mhd_is_legacy(void);

/* 0.9.x sends no response if query parameters exhaust the connection's memory. This hides the query
 * of a request that will be rejected anyway. Call it from the URI callback. */
void glbp_mhd_legacy_drop_query(const char *target);

/* 0.9.x silently truncates at a NUL, and appends a folded line to the field's name. A proxy would
 * read such a request differently. True if either happened.
 *
 * method, version  as passed to the first call of the request handler
 * target_len       strlen() of the target in the URI callback
 * header_size      MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE */
bool glbp_mhd_legacy_misparsed(struct MHD_Connection *connection, const char *method,
                               size_t target_len, const char *version, size_t header_size);

#endif
