/*
 * Cross-checks our payload reader against msgpack-c. The agent never gives network bytes to
 * msgpack-c. Here our reader has already bounded every count by the remaining bytes, which also
 * bounds msgpack-c's allocations.
 */
#ifndef FUZZ_ORACLE_H
#define FUZZ_ORACLE_H

#include "proto/wire/message.h"

/*
 * For an accepted payload: aborts unless msgpack-c consumes all of it and finds the values in *msg.
 * Returns whether the payload is canonical, that is, exactly as this version would pack it.
 */
bool oracle_compare(const uint8_t *payload, size_t len, const struct glbp_message *msg);

/*
 * For a rejected payload: msgpack-c must agree about truncation and trailing bytes. Other reasons
 * are not checked.
 */
void oracle_rejected(const uint8_t *payload, size_t len, enum glbp_reject reason);

#endif
