/* Builds a string in the caller's buffer without stdio. The string is always NUL-terminated, and
 * truncated to fit.
 *
 *     char buf[64];
 *     struct glbp_text text;
 *     glbp_text_init(&text, buf, sizeof buf);
 *     glbp_text_str(&text, "silent for ");
 *     glbp_text_uint(&text, silent_ms);
 *     glbp_text_str(&text, " ms");
 *     return text.len; */
#ifndef GLBP_TEXT_H
#define GLBP_TEXT_H

#include <stddef.h>
#include <stdint.h>

struct glbp_text {
    char *buf;
    size_t cap;
    size_t len; /* bytes written, without the NUL; below cap */
};

/* Starts an empty string in `buf`, which has cap > 0 bytes and must outlive *text. */
void glbp_text_init(struct glbp_text *text, char *buf, size_t cap);

/* Each appends as much as fits. Nothing is escaped, and numbers are decimal. */
void glbp_text_char(struct glbp_text *text, char c);
void glbp_text_str(struct glbp_text *text, const char *str);
void glbp_text_bytes(struct glbp_text *text, const char *bytes, size_t len);
void glbp_text_uint(struct glbp_text *text, uint64_t value);

/* Appends "850 ms", "42 s", "3 min 5 s", "2 h 10 min" or "7 d 2 h", rounded down. */
void glbp_text_duration(struct glbp_text *text, uint64_t ms);

#endif
