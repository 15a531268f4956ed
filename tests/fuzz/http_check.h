/* The invariants of the http target, checked with a parser that shares no code with the server. */
#ifndef FUZZ_HTTP_CHECK_H
#define FUZZ_HTTP_CHECK_H

#include <stddef.h>

#define HTTP_CHECK_HEADER_MAX 1024

/* Pairs all that a client sent with all that it received; a NUL follows both. Aborts unless every
 * request up to the close has one complete response, and only unambiguous requests were served. */
void http_check(const char *input, size_t input_len, const char *output, size_t output_len);

#endif
