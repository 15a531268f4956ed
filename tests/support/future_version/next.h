/* The packers of proto/wire by the names that the linker's --wrap gives them: __wrap_… is what a
 * program calls that links glbp-next, __real_… what others call. */
#ifndef TESTS_NEXT_NEXT_H
#define TESTS_NEXT_NEXT_H

#include "proto/wire/message.h"

/* Flags that this version does not know, set in each hello and resign. */
#define NEXT_FLAGS 0x80000100U

int __real_glbp_message_pack(const struct glbp_message *msg, uint8_t *buf, size_t cap);
int __real_glbp_relay_pack(const struct glbp_message *msg, uint8_t *buf, size_t cap);
int __real_glbp_slice_pack(const struct glbp_message *msg, const struct glbp_table *table,
                           size_t first, uint8_t *buf, size_t cap, size_t *ret_next);
int __wrap_glbp_message_pack(const struct glbp_message *msg, uint8_t *buf, size_t cap);
int __wrap_glbp_relay_pack(const struct glbp_message *msg, uint8_t *buf, size_t cap);
int __wrap_glbp_slice_pack(const struct glbp_message *msg, const struct glbp_table *table,
                           size_t first, uint8_t *buf, size_t cap, size_t *ret_next);

#endif
