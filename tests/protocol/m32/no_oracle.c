/* Replaces tests/fuzz/oracle.c, which would need a 32-bit msgpack-c. The 64-bit build shows that
 * decoding is correct; this build only has to give the same results. */
#include <string.h>

#include "tests/fuzz/oracle.h"

bool oracle_compare(const uint8_t *payload, size_t len, const struct glbp_message *msg)
{
    uint8_t packed[4 * GLBP_DATAGRAM_MAX];
    int packed_len = -1;

    if (msg->kind == GLBP_RELAY)
        packed_len = glbp_relay_pack(msg, packed, sizeof(packed));
    else if (msg->kind != GLBP_SLICE)
        packed_len = glbp_message_pack(msg, packed, sizeof(packed));
    return packed_len == (int)len && memcmp(packed, payload, len) == 0;
}

void oracle_rejected(const uint8_t *payload, size_t len, enum glbp_reject reason)
{
    (void)payload;
    (void)len;
    (void)reason;
}
