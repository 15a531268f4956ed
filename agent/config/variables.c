/* Expands ${NAME} from the environment. */
#include "agent/config/variables.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/utsname.h>

#include "agent/base/utf8.h"
#include "agent/config/values.h"

#define NAME_CHARS  "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_"
#define NAME_SIZE   256
#define FIRST_LABEL "%%.*"

/* One ${...} in a string. */
struct reference {
    char name[NAME_SIZE];
    bool optional;        /* ${?NAME} */
    bool first_label;     /* ${NAME%%.*} */
    const char *fallback; /* ${NAME:-text}: the text, which ends at `close`; or NULL */
    const char *close;    /* the closing brace */
};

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

/* `text` follows "${". Returns false for a syntax error. */
static bool parse_reference(const char *text, struct reference *ret)
{
    struct reference reference = {.optional = text[0] == '?'};
    const char *name = reference.optional ? text + 1 : text;
    size_t len = strspn(name, NAME_CHARS);
    const char *rest = name + len;
    if (!reference.optional && strncmp(rest, ":-", 2) == 0) {
        reference.fallback = rest + 2;
        rest += strcspn(rest, "{}");
    } else if (!reference.optional && strncmp(rest, FIRST_LABEL, strlen(FIRST_LABEL)) == 0) {
        reference.first_label = true;
        rest += strlen(FIRST_LABEL);
    }
    if (len == 0 || len >= NAME_SIZE || isdigit((unsigned char)name[0]) || *rest != '}')
        return false;
    memcpy(reference.name, name, len);
    reference.close = rest;
    *ret = reference;
    return true;
}

/* Whether `value` ends with the domain that follows it, as in bff-1.example.com + .example.com. */
static bool repeats_domain(const char *value, const char *following)
{
    size_t len = strspn(following, NAME_CHARS ".-");
    return following[0] == '.' && isalpha((unsigned char)following[len - 1]) &&
           strlen(value) > len && strncasecmp(value + strlen(value) - len, following, len) == 0;
}

static void write_value(const struct reference *reference, const char *value, FILE *out,
                        const struct glbp_path *path, struct glbp_errors *errors)
{
    (void)fwrite(value, 1, reference->first_label ? strcspn(value, ".") : strlen(value), out);
    if (!reference->first_label && repeats_domain(value, reference->close + 1))
        glbp_notice(errors, path,
                    "the domain appears twice, because %s already includes it: write ${%s%s} for "
                    "the name without its domain",
                    reference->name, reference->name, FIRST_LABEL);
}

/* `text` follows "${". Returns the text after the closing brace, or NULL for a syntax error. */
static const char *expand_one(const char *text, FILE *out, const struct glbp_path *path,
                              struct glbp_errors *errors)
{
    struct reference reference;
    if (!parse_reference(text, &reference)) {
        glbp_errors_add(errors, path,
                        "invalid variable: write ${NAME}, ${NAME:-default}, ${NAME%s} or ${?NAME}, "
                        "or $${ for a literal ${",
                        FIRST_LABEL);
        return NULL;
    }

    const char *name = reference.name;
    struct utsname host;
    const char *value = look_up(name, &host);

    if (reference.fallback != NULL && (value == NULL || value[0] == '\0'))
        (void)fwrite(reference.fallback, 1, (size_t)(reference.close - reference.fallback), out);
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
        write_value(&reference, value, out, path, errors);

    return reference.close + 1;
}

bool glbp_variables_is_absent(const char *text)
{
    struct reference reference;
    if (strncmp(text, "${?", 3) != 0 || !parse_reference(text + 2, &reference) ||
        reference.close[1] != '\0')
        return false;
    struct utsname host;
    const char *value = look_up(reference.name, &host);
    return value == NULL || value[0] == '\0';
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
