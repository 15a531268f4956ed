/* Parses decimal numbers in requests. */
#ifndef GLBP_BASE_DECIMAL_H
#define GLBP_BASE_DECIMAL_H

#include <stddef.h>
#include <stdint.h>

/* True if the `len` bytes are the digits of a number below 2^64. Unlike strtoull(), this accepts no
 * sign and no space. */
bool glbp_decimal_parse(const char *text, size_t len, uint64_t *ret);

#endif
