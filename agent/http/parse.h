/* Parses one request with llhttp: the header in one piece, then the body as it arrives. */
#ifndef GLBP_HTTP_PARSE_H
#define GLBP_HTTP_PARSE_H

#include "agent/http/rejection.h"

/* Starts zeroed, and must not move. */
struct glbp_http_parser {
    struct glbp_http_request request;
    bool complete; /* the body has ended, or there is none */

    llhttp_t llhttp;
    void *storage;    /* the request's fields and strings */
    size_t allocated; /* bytes of `storage` and of a stored body */
    char *target;
    size_t target_len;
    size_t headers_max;
    bool in_body;
    size_t discarded; /* bytes of a body that is not stored */
};

/* The size of the header that starts at `bytes`, including its empty line; 0 if it is incomplete.
 * The first `searched` bytes are known not to contain its end. */
size_t glbp_parse_header_size(const char *bytes, size_t len, size_t searched);

/* Parses and copies a header. It is either complete, or longer than header_max. After a rejection,
 * only the request's `origin` is valid, and whether its `method` is HEAD. */
enum glbp_rejection glbp_parse_header(struct glbp_http_parser *parser, const char *bytes,
                                      size_t len, size_t header_max);

/* Stores the body, which has a validated Content-Length, instead of discarding it. False: out of
 * memory. */
bool glbp_parse_store_body(struct glbp_http_parser *parser);

/* Consumes bytes, at most up to the end of the body. */
enum glbp_rejection glbp_parse_body(struct glbp_http_parser *parser, const char *bytes, size_t len,
                                    size_t *ret_used);

/* Frees the request's strings and body. It may be called again. */
void glbp_parse_fini(struct glbp_http_parser *parser);

#endif
