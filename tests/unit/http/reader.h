/* A test client for event streams. */
#ifndef HTTP_READER_H
#define HTTP_READER_H

#include "tests/unit/http/rig.h"

struct reader {
    int fd;
    struct reply reply; /* the response header */
    size_t raw_len;
    size_t text_len;
    bool ended;        /* the last chunk was received */
    char raw[65536];   /* received, but not a complete chunk yet */
    char text[262144]; /* the content of the complete chunks */
};

/* Requests `path` like rig_get(), and reads the response header. */
void reader_open(struct reader *reader, uint16_t port, const char *path, const char *fields);

/* Reads until `text` contains `want`. False after 3 s, or when the connection closes. */
bool reader_until(struct reader *reader, const char *want);

/* True if the stream ends cleanly: with the last chunk, and then a close. */
bool reader_to_end(struct reader *reader);

/* Drops the text read so far. */
void reader_forget(struct reader *reader);

/* Counts the occurrences of `what` in `text`. */
size_t reader_count(const struct reader *reader, const char *what);

#endif
