/* Labels in the words of other programs. */
#include <ctype.h>
#include <string.h>

#include "agent/render/formats.h"

/* Bytes that neither program allows, or that would need escapes, become "_". */
static void write_word(const char *text, size_t len, const char *others, FILE *out)
{
    for (size_t i = 0; i < len; i++) {
        bool allowed = isalnum((unsigned char)text[i]) || strchr(others, text[i]) != NULL;
        (void)fputc(allowed ? text[i] : '_', out);
    }
}

void glbp_format_labels(const char *labels, const char *prefix, FILE *out)
{
    for (const char *at = labels; *at != '\0'; at += *at == ',') {
        size_t len = strcspn(at, ",");
        size_t key_len = strcspn(at, "=,");
        if (key_len < len) {
            (void)fprintf(out, "\"%s", prefix);
            write_word(at, key_len, "_", out);
            (void)fputs("\":\"", out);
            write_word(at + key_len + 1, len - key_len - 1, "._-", out);
            (void)fputs("\",", out);
        }
        at += len;
    }
}
