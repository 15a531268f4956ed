/* Tries many TCP connections at once, and sends nothing on them. */
#ifndef GLBP_FORWARD_CONNECT_H
#define GLBP_FORWARD_CONNECT_H

#include <stddef.h>

#include "proto/types.h"

struct glbp_connect_attempt {
    struct glbp_addr to;
    int error; /* the result: 0 if it was accepted, or an errno such as ETIMEDOUT */
};

/* Blocks for at most 3.5 s. */
void glbp_connect_try_all(struct glbp_connect_attempt *attempts, size_t n);

#endif
