/* A group's list of virtual addresses, and the label that advertises it (rule V2). */
#ifndef GLBP_ADDRESSES_H
#define GLBP_ADDRESSES_H

#include "proto/types.h"

#define GLBP_ROSTER_MAX           64   /* further gateways, by name, do not take part */
#define GLBP_BUCKETS              1024 /* into which connections are hashed (rule V11) */
#define GLBP_PORTS_MAX            64
#define GLBP_ADDRESSES_PER_FAMILY 8
#define GLBP_ADDRESSES_MAX        (2 * GLBP_ADDRESSES_PER_FAMILY)

/* The label holds two hashes. That of the first address decides which gateways work together, and
 * that of the whole list reveals hosts that are configured differently. */
#define GLBP_ADDRESSES_LABEL_SIZE   sizeof("fwd=123456-1234")
#define GLBP_ADDRESSES_LABEL_SHARED (sizeof("fwd=123456") - 1)

struct glbp_addresses {
    size_t n;
    struct glbp_addr items[GLBP_ADDRESSES_MAX];
};

/* The TCP ports whose connections are steered by weight (rule V11). */
struct glbp_ports {
    size_t n;
    uint16_t items[GLBP_PORTS_MAX];
};

/* The number of IPv4 or IPv6 addresses. */
size_t glbp_addresses_count(const struct glbp_addresses *list, bool v4);

/* The list must not be empty. */
void glbp_addresses_label(const struct glbp_addresses *list, char ret[GLBP_ADDRESSES_LABEL_SIZE]);

/* Where "fwd=" starts in labels such as "site=fra,fwd=123456-1234", or NULL. */
const char *glbp_addresses_find_label(const char *labels);

#endif
