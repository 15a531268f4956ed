/* Finds room for the CORS headers that the BFF adds, as glbpd-buffer.conf does for the whole http
 * block. nginx's default proxy_buffer_size is one memory page. */
#include <stdcountof.h>
#include <stdlib.h>
#include <sys/param.h>

#include "agent/setup/rules.h"

#define HEADER_BYTES    8192
#define DEFAULT_BUFFERS 8

/* Larger values change no result, and this keeps their products in range. */
#define NUMBER_MAX (1ULL << 20)

/* A size such as "8k", or 0 for "". */
static unsigned long long bytes_of(const char *size)
{
    char *unit;
    unsigned long long number = strtoull(size, &unit, 10);
    unsigned shift = *unit == '\0' ? 0 : *unit == 'k' || *unit == 'K' ? 10 : 20;
    return MIN(number, NUMBER_MAX) << shift;
}

static unsigned long long applied_bytes(const struct glbp_directive *block, const char *name)
{
    return bytes_of(glbp_nginx_word(glbp_nginx_applied(block, name), 1));
}

/* The busy buffers default to twice the size, and must leave one buffer free. */
static unsigned long long room_in_busy_buffers(const struct glbp_directive *block,
                                               size_t page_bytes)
{
    unsigned long long given = applied_bytes(block, "proxy_busy_buffers_size");
    if (given > 0)
        return given;
    const struct glbp_directive *buffers = glbp_nginx_applied(block, "proxy_buffers");
    if (buffers == NULL)
        return (DEFAULT_BUFFERS - 1) * page_bytes / 2;
    unsigned long long n = applied_bytes(block, "proxy_buffers");
    return (MAX(MIN(n, NUMBER_MAX), 1) - 1) * bytes_of(glbp_nginx_word(buffers, 2)) / 2;
}

/* The largest size up to HEADER_BYTES that nginx accepts beside this block's other buffers. */
static unsigned long long room_in(const struct glbp_directive *block, size_t page_bytes)
{
    const unsigned long long limits[] = {room_in_busy_buffers(block, page_bytes),
                                         applied_bytes(block, "proxy_temp_file_write_size"),
                                         applied_bytes(block, "proxy_max_temp_file_size")};
    unsigned long long room = HEADER_BYTES;
    for (size_t i = 0; i < countof(limits); i++)
        if (limits[i] > 0)
            room = MIN(room, limits[i]);
    return room;
}

/* The size must fit every location that inherits it. A site's own size stays. */
void glbp_buffers_print_facts(const struct glbp_site *site, FILE *out)
{
    size_t page_bytes = site->options->page_bytes;
    unsigned long long size = 0;
    if (glbp_nginx_applied(site->server, "proxy_buffer_size") == NULL)
        size = room_in(site->server, page_bytes);
    GLBP_EACH_INSIDE (each, site->server) {
        if (!glbp_nginx_is(each, "location") ||
            glbp_nginx_applied(each, "proxy_buffer_size") != NULL)
            continue;
        unsigned long long room = room_in(each, page_bytes);
        size = MIN(size, room);
    }

    char text[sizeof("18446744073709551615")] = "";
    if (size > page_bytes)
        snprintf(text, sizeof(text), "%llu", size);
    glbp_fact_text(out, "buffer_bytes", text);
}
