/* Prints a datagram as an annotated hex dump. It shares no code with the decoder under test. */
#ifndef WIRE_DISSECT_H
#define WIRE_DISSECT_H

#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

/* `datagram` includes the header. Malformed MessagePack fails the test. */
void dissect(FILE *out, const uint8_t *datagram, size_t len);

#endif
