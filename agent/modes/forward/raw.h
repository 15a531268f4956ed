/* Raw IP sockets, and the TCP segments without payload that tickles and relay tests send. */
#ifndef GLBP_FORWARD_RAW_H
#define GLBP_FORWARD_RAW_H

#include "proto/types.h"

#define GLBP_SEGMENT_MAX 60

struct glbp_raw_segment {
    struct glbp_addr from, to; /* with ports; of the same IP version */
    uint32_t sequence, acknowledgement;
    uint16_t window;
    uint8_t flags; /* TH_SYN and so on */
    uint8_t ttl;
};

/* A non-blocking socket with a large send buffer, or -1 with errno set. */
int glbp_raw_open(bool v4, int protocol);

/* Returns 0 or a negative errno, which is -EPERM if the host's firewall drops the packet. */
int glbp_raw_send(int fd, const void *bytes, size_t len, const struct glbp_addr *to);

/* Writes the IP and TCP headers, and returns their length. Pure. */
size_t glbp_raw_write_segment(const struct glbp_raw_segment *segment,
                              uint8_t ret[GLBP_SEGMENT_MAX]);

/* Reads the headers of a packet that starts at its IP header. Returns false unless TCP follows
 * directly, without IP options or extension headers. Pure. */
bool glbp_raw_read_segment(const uint8_t *bytes, size_t len, struct glbp_raw_segment *ret);

#endif
