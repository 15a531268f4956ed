/* Converts digits to a number, and detects overflow. */
#include "agent/base/decimal.h"

#include <stdckdint.h>

bool glbp_decimal_parse(const char *text, size_t len, uint64_t *ret)
{
    uint64_t value = 0;
    if (len == 0)
        return false;
    for (size_t i = 0; i < len; i++) {
        if (text[i] < '0' || text[i] > '9')
            return false;
        if (ckd_mul(&value, value, 10) || ckd_add(&value, value, text[i] - '0'))
            return false;
    }
    *ret = value;
    return true;
}
