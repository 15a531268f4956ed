/* For tests of other settings, whose configs would otherwise all have to name a key. */
#ifndef GLBP_TEST_KEYLESS_H
#define GLBP_TEST_KEYLESS_H

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "agent/config/config.h"

/*
 * Like glbp_config_parse(), but a text without "auth" gets an empty auth.keys. That goes before the
 * last brace, so that no other setting changes its position.
 */
static inline int parse_keyless(const char *text, size_t len, const char *name, FILE *errors,
                                struct glbp_config **ret)
{
    static const char auth[] = "\"auth\"";
    const char *brace = len == 0 ? NULL : memrchr(text, '}', len);
    if (brace == NULL || brace == text || memmem(text, len, auth, strlen(auth)) != NULL)
        return glbp_config_parse(text, len, name, errors, ret);

    const char *last = brace - 1;
    while (last > text && isspace((unsigned char)*last))
        last--;
    char *whole = NULL;
    size_t whole_len = 0;
    FILE *out = open_memstream(&whole, &whole_len);
    if (out == NULL)
        abort();
    (void)fwrite(text, 1, (size_t)(brace - text), out);
    (void)fprintf(out, "%s%s: {\"keys\": []}", *last == '{' || *last == ',' ? "" : ", ", auth);
    (void)fwrite(brace, 1, len - (size_t)(brace - text), out);
    (void)fclose(out);
    int errors_n = glbp_config_parse(whole, whole_len, name, errors, ret);
    free(whole);
    return errors_n;
}

#endif
