#include "agent/http/stream.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/base/random.h"

#define COMMENT_MS 15000
/* The jitter keeps clients from all reconnecting at once after a restart. */
#define RETRY_MS        1000
#define RETRY_JITTER_MS 4000
/* Holds "id: " and two numbers below 2^64. */
#define LINE_SIZE 64
/* The limit of ?last=N. The other half of the feed is for events that arrive while they are sent.
 */
#define LAST_MAX (GLBP_FEED_KEPT / 2)

static void release_item(void *item)
{
    glbp_feed_item_unref(item);
}

/* Makes one chunk of `line` and the output's body. */
static void put_chunk(const struct glbp_http_stream *stream, const char *line,
                      struct glbp_http_output *output)
{
    if (stream->chunked) {
        glbp_output_number(output, strlen(line) + output->body_len, 16);
        glbp_output_text(output, "\r\n");
        output->ends_chunk = true;
    }
    glbp_output_text(output, line);
}

/* The ID of the last event that the client has, or NULL. With ?last=N, a new client counts as
 * having all but the last N; that ID is formatted in `buf`. */
static const char *last_event_id(const struct glbp_http_request *request,
                                 const struct glbp_feed *feed, uint64_t newest, char buf[LINE_SIZE])
{
    const char *id = glbp_request_header(request, "Last-Event-ID");
    const char *last = glbp_request_parameter(request, "last");
    if (id != NULL || last == NULL)
        return id;
    uint64_t wanted = strtoul(last, NULL, 10);
    uint64_t n = wanted < LAST_MAX ? wanted : LAST_MAX;
    snprintf(buf, LINE_SIZE, "%" PRIu64 "-%" PRIu64, feed->incarnation,
             newest > n ? newest - n : 0);
    return buf;
}

void glbp_stream_start(struct glbp_http_stream *stream, struct glbp_feed *feed,
                       const struct glbp_feed_watch *watch, const struct glbp_http_request *request,
                       struct glbp_http_output *output)
{
    const char *follow = glbp_request_parameter(request, "follow");
    *stream = (struct glbp_http_stream){.feed = feed,
                                        .comment_ms = request->mono_ms + COMMENT_MS,
                                        .chunked = !request->http10,
                                        .follows = follow == NULL || strcmp(follow, "0") != 0};
    char id[LINE_SIZE];
    glbp_feed_cursor_init(feed, watch, last_event_id(request, feed, watch->seen, id),
                          &stream->cursor);
    stream->cursor.replays = !watch->pools_only &&
                             glbp_request_parameter(request, "incidents") != NULL &&
                             glbp_request_header(request, "Last-Event-ID") == NULL;
    char line[LINE_SIZE];
    snprintf(line, sizeof(line), "retry: %" PRIu32 "\n\n",
             RETRY_MS + glbp_random_below(RETRY_JITTER_MS));
    put_chunk(stream, line, output);
}

bool glbp_stream_next(struct glbp_http_stream *stream, uint64_t mono_ms,
                      struct glbp_http_output *output)
{
    char line[LINE_SIZE] = ":\n\n";
    struct glbp_feed_item *item;
    uint64_t number;
    if (glbp_feed_next(stream->feed, &stream->cursor, &item, &number)) {
        snprintf(line, sizeof(line), "id: %" PRIu64 "-%" PRIu64 "\n", stream->feed->incarnation,
                 number);
        output->body = item->bytes;
        output->body_len = item->len;
        output->owner = item;
        output->release = release_item;
    } else if (!stream->follows && !stream->sent_last_id) {
        /* Without a pool, a stream that cannot resume has no event whose ID would show that. */
        snprintf(line, sizeof(line), "id: %" PRIu64 "-%" PRIu64 "\n\n", stream->feed->incarnation,
                 stream->cursor.watch.seen);
        stream->sent_last_id = true;
    } else if (mono_ms < stream->comment_ms) {
        return false;
    }
    put_chunk(stream, line, output);
    stream->comment_ms = mono_ms + COMMENT_MS;
    return true;
}

void glbp_stream_end(const struct glbp_http_stream *stream, struct glbp_http_output *output)
{
    put_chunk(stream, "", output);
}
