/* Encoders for the values that several messages share, built on msgpack-c's inline packers.
 * Internal to proto/wire. They return no errors: an overflow sets `full` in the sink, which the
 * caller checks at the end. */
#ifndef GLBP_PACK_H
#define GLBP_PACK_H

#include <msgpack/pack.h>

#include "proto/wire/bytes.h"
#include "proto/wire/message.h"

/* Starts a packer that writes at most cap bytes to `buf`. `sink` and `buf` must outlive it. */
void glbp_pack_init(msgpack_packer *packer, struct glbp_sink *sink, uint8_t *buf, size_t cap);

void glbp_pack_str(msgpack_packer *packer, const char *str);

/* Two values: the address as text, the port. */
void glbp_pack_addr(msgpack_packer *packer, const struct glbp_addr *addr);

void glbp_pack_stamp(msgpack_packer *packer, const struct glbp_stamp *stamp);
void glbp_pack_head(msgpack_packer *packer, const struct glbp_head *head);
void glbp_pack_check(msgpack_packer *packer, const struct glbp_peer_check *check);

/* Starts a payload: the map header, keys 0 to 4, and the cluster tag if there is one. `fields` is
 * the number of keys in the whole payload, not counting that tag. */
void glbp_pack_begin(msgpack_packer *packer, uint32_t fields, const struct glbp_message *msg);

#endif
