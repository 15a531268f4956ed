/* The bounded output buffer that the encoders write to. */
#include "proto/wire/bytes.h"

#include <string.h>

void glbp_sink_init(struct glbp_sink *sink, uint8_t *buf, size_t cap)
{
    sink->buf = buf;
    sink->cap = cap;
    sink->len = 0;
    sink->full = false;
}

int glbp_sink_write(void *sink, const char *bytes, size_t len)
{
    struct glbp_sink *to = sink;

    /* Stay full, or a later, shorter value would take the place of the one that did not fit. */
    if (to->full || len > to->cap - to->len) {
        to->full = true;
        return -1;
    }
    memcpy(to->buf + to->len, bytes, len);
    to->len += len;
    return 0;
}
