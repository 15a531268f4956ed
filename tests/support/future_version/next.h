/*
 * The packers of proto/wire under their --wrap names. A program linked with glbp-next calls
 * __wrap_*(), which extend the output of __real_*().
 */
#ifndef TESTS_NEXT_NEXT_H
#define TESTS_NEXT_NEXT_H

#include "proto/wire/message.h"

/* Flags that this version does not know, set in each hello and resign. */
#define NEXT_FLAGS 0x80008000U

int __real_glbp_message_pack(const struct glbp_message *msg, uint8_t *buf, size_t cap);
int __real_glbp_relay_pack(const struct glbp_message *msg, uint8_t *buf, size_t cap);
int __real_glbp_slice_pack(const struct glbp_message *msg, const struct glbp_table *table,
                           size_t first, uint8_t *buf, size_t cap, size_t *ret_next);
int __wrap_glbp_message_pack(const struct glbp_message *msg, uint8_t *buf, size_t cap);
int __wrap_glbp_relay_pack(const struct glbp_message *msg, uint8_t *buf, size_t cap);
int __wrap_glbp_slice_pack(const struct glbp_message *msg, const struct glbp_table *table,
                           size_t first, uint8_t *buf, size_t cap, size_t *ret_next);

#endif
