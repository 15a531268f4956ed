#include "agent/http/output.h"

#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "proto/err.h"

static void append(struct glbp_http_output *output, const char *bytes, size_t len)
{
    /* Every part has a bounded length. The only one from the client is a validated origin. */
    GLBP_ASSERT(len <= GLBP_OUTPUT_HEAD_SIZE - output->head_len);
    memcpy(output->buffers->head + output->head_len, bytes, len);
    output->head_len += len;
}

void glbp_output_text(struct glbp_http_output *output, const char *text)
{
    append(output, text, strlen(text));
}

void glbp_output_number(struct glbp_http_output *output, uint64_t number, unsigned base)
{
    char digits[64];
    size_t first = sizeof(digits);
    do {
        digits[--first] = "0123456789abcdef"[number % base];
        number /= base;
    } while (number > 0);
    append(output, digits + first, sizeof(digits) - first);
}

/* Copies the next unsent bytes into the block, so that a small response is one TLS record and one
 * packet. Returns their number. */
static size_t fill_block(const struct glbp_http_output *output)
{
    const struct {
        const char *bytes;
        size_t len;
    } parts[] = {
        {output->saved_head != NULL ? output->saved_head : output->buffers->head, output->head_len},
        {output->body, output->body_len},
        {"\r\n", output->ends_chunk ? 2 : 0},
    };
    size_t len = 0;
    size_t skip = output->sent;
    for (size_t i = 0; i < countof(parts); i++) {
        size_t from = MIN(skip, parts[i].len);
        size_t n = MIN(parts[i].len - from, GLBP_SOCKET_BLOCK - len);
        if (n > 0)
            memcpy(output->buffers->block + len, parts[i].bytes + from, n);
        skip -= from;
        len += n;
    }
    return len;
}

enum glbp_io glbp_output_flush(struct glbp_http_output *output, struct glbp_http_socket *socket)
{
    for (size_t len; (len = fill_block(output)) > 0;) {
        size_t written = 0;
        enum glbp_io result = glbp_socket_write(socket, output->buffers->block, len, &written);
        if (result != GLBP_IO_DONE) {
            if (output->saved_head == NULL)
                output->saved_head = strndup(output->buffers->head, output->head_len);
            return output->saved_head != NULL ? result : GLBP_IO_CLOSED;
        }
        output->sent += written;
    }
    glbp_output_clear(output);
    return GLBP_IO_DONE;
}

void glbp_output_clear(struct glbp_http_output *output)
{
    if (output->release != NULL)
        output->release(output->owner);
    free(output->saved_head);
    *output = (struct glbp_http_output){.buffers = output->buffers};
}
