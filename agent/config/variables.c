#include "agent/config/variables.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>

#include "agent/base/utf8.h"
#include "agent/config/values.h"

#define NAME_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define NAME_SIZE  256

/* Services do not inherit HOSTNAME from a shell, so the kernel provides it. */
static const char *look_up(const char *name, struct utsname *storage)
{
    const char *value = getenv(name);
    if ((value == NULL || value[0] == '\0') && strcmp(name, "HOSTNAME") == 0 && uname(storage) == 0)
        return storage->nodename;
    return value;
}

static bool is_utf8(const char *text)
{
    while (*text != '\0' && glbp_utf8_length(text) > 0)
        text += glbp_utf8_length(text);
    return *text == '\0';
}

/* `text` follows "${". Returns the text after the closing brace, or NULL for a syntax error. */
static const char *expand_one(const char *text, FILE *out, const struct glbp_path *path,
                              struct glbp_errors *errors)
{
    size_t len = strspn(text, NAME_CHARS);
    const char *fallback = strncmp(text + len, ":-", 2) == 0 ? text + len + 2 : NULL;
    const char *close = fallback != NULL ? fallback + strcspn(fallback, "{}") : text + len;
    if (len == 0 || len >= NAME_SIZE || isdigit((unsigned char)text[0]) || *close != '}') {
        glbp_errors_add(
            errors, path,
            "invalid variable: write ${NAME} or ${NAME:-default}, or $${ for a literal ${");
        return NULL;
    }
    char name[NAME_SIZE];
    (void)snprintf(name, sizeof(name), "%.*s", (int)len, text);
    struct utsname host;
    const char *value = look_up(name, &host);
    if (fallback != NULL && (value == NULL || value[0] == '\0'))
        (void)fwrite(fallback, 1, (size_t)(close - fallback), out);
    else if (value == NULL)
        glbp_errors_add(errors, path,
                        "environment variable %s is not set: set it (with systemd, in "
                        "/etc/default/glbpd) and restart, or write ${%s:-default}",
                        name, name);
    else if (glbp_value_plain(value) != NULL)
        glbp_errors_add(
            errors, path,
            "environment variable %s contains a line break or another control character", name);
    else if (!is_utf8(value))
        glbp_errors_add(errors, path, "environment variable %s is not valid UTF-8", name);
    else
        (void)fputs(value, out);
    return close + 1;
}

char *glbp_variables_expand(const char *text, const struct glbp_path *path,
                            struct glbp_errors *errors)
{
    size_t errors_before = errors->n;
    char *result = NULL;
    size_t len;
    FILE *out = open_memstream(&result, &len);
    while (out != NULL && text != NULL && *text != '\0') {
        if (strncmp(text, "$${", 3) == 0) {
            (void)fputs("${", out);
            text += 3;
        } else if (strncmp(text, "${", 2) == 0) {
            text = expand_one(text + 2, out, path, errors);
        } else {
            (void)fputc(*text++, out);
        }
    }
    errors->no_memory |= out == NULL || ferror(out);
    errors->no_memory |= out != NULL && (fclose(out) != 0 || result == NULL);
    if (errors->n == errors_before && !errors->no_memory)
        return result;
    free(result);
    return NULL;
}
