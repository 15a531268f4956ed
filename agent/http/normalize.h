/* Prepares a request header for llhttp.
 *
 * llhttp rejects some harmless syntax that clients send, and its versions disagree about other
 * syntax. Its lenient modes would also relax the framing rules. So it stays strict, and gets a copy
 * of the header that every version reads alike. */
#ifndef GLBP_HTTP_NORMALIZE_H
#define GLBP_HTTP_NORMALIZE_H

#include "agent/http/rejection.h"

/* Copies a header, which ends in an empty line, to `text` and appends a NUL. That takes at most
 * len + 1 bytes, and one more per line. In the copy:
 *
 * - every line ends in CR LF, without blanks before it
 * - HTTP/1.2 to 1.9 are HTTP/1.1
 * - control characters in fields are "?", which is invalid in a name, a length and an encoding
 * - non-ASCII bytes in the request line are "_". Offsets in that line do not change, so the caller
 *   can take the target from the original. */
enum glbp_rejection glbp_normalize_header(const char *bytes, size_t len, char *text);

#endif
