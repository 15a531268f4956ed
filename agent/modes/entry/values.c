/* Sorted sets of values, and the parser for the output of the operator's program. */
#include "agent/modes/entry/values.h"

#include <stdio.h>
#include <string.h>

#include "proto/err.h"
#include "proto/types.h"

#define QUOTED_MAX 32 /* bytes of an invalid word that an error shows */

const char *glbp_entry_mode_name(enum glbp_entry_mode mode)
{
    return mode == GLBP_ENTRY_ONE ? "one" : mode == GLBP_ENTRY_ALL ? "all" : "self";
}

static bool is_value_character(char c)
{
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' ||
           c == '_' || c == '-';
}

bool glbp_values_is_valid(const char *text, size_t len)
{
    if (len == 0 || len >= GLBP_VALUE_SIZE || text[0] == '-')
        return false;
    for (size_t i = 0; i < len; i++)
        if (!is_value_character(text[i]))
            return false;
    return true;
}

bool glbp_values_has(const struct glbp_values *values, const char *value)
{
    size_t at = glbp_name_bound(values->items, values->n, GLBP_VALUE_SIZE, value);
    return at < values->n && strcmp(values->items[at], value) == 0;
}

bool glbp_values_add(struct glbp_values *values, const char *value)
{
    GLBP_ASSERT(glbp_values_is_valid(value, strlen(value)));
    if (glbp_values_has(values, value))
        return true;
    if (values->n == GLBP_MEMBERS_MAX)
        return false;
    size_t at = glbp_name_bound(values->items, values->n, GLBP_VALUE_SIZE, value);
    memmove(values->items + at + 1, values->items + at, (values->n - at) * GLBP_VALUE_SIZE);
    memcpy(values->items[at], value, strlen(value) + 1);
    values->n++;
    return true;
}

bool glbp_values_equal(const struct glbp_values *a, const struct glbp_values *b)
{
    bool equal = a->n == b->n;
    for (size_t i = 0; equal && i < a->n; i++)
        equal = strcmp(a->items[i], b->items[i]) == 0;
    return equal;
}

void glbp_values_copy(const struct glbp_values *values, struct glbp_values *ret)
{
    ret->n = values->n;
    memcpy(ret->items, values->items, values->n * GLBP_VALUE_SIZE);
}

const char *glbp_values_text(const struct glbp_values *values, char *ret)
{
    size_t len = 0;
    (void)snprintf(ret, GLBP_VALUES_TEXT_SIZE, "(empty)");
    for (size_t i = 0; i < values->n; i++) {
        bool fits = len + 1 + strlen(values->items[i]) + sizeof(" ...") <= GLBP_VALUES_TEXT_SIZE;
        len += (size_t)snprintf(ret + len, GLBP_VALUES_TEXT_SIZE - len, "%s%s", i > 0 ? " " : "",
                                fits ? values->items[i] : "...");
        if (!fits)
            break;
    }
    return ret;
}

/* ---- parsing ---- */

static bool is_space(char c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

static void reject_word(const char *word, size_t len, char *err)
{
    char quoted[QUOTED_MAX + 1] = "";
    for (size_t i = 0; i < len && i < QUOTED_MAX; i++)
        quoted[i] = (char)(word[i] > ' ' && word[i] <= '~' ? word[i] : '?');
    (void)snprintf(err, GLBP_VALUES_ERROR_SIZE,
                   "it printed '%s%s', but a value has up to %d letters, digits and . _ - and does "
                   "not start with -",
                   quoted, len > QUOTED_MAX ? "..." : "", GLBP_VALUE_SIZE - 1);
}

static bool fits_mode(enum glbp_entry_mode mode, const struct glbp_values *values, size_t words,
                      char *err)
{
    if (mode == GLBP_ENTRY_ALL)
        return true;
    const char *expected = mode == GLBP_ENTRY_ONE ? "exactly one value" : "in or out";
    if (words == 0)
        (void)snprintf(err, GLBP_VALUES_ERROR_SIZE, "it printed nothing, but must print %s",
                       mode == GLBP_ENTRY_ONE
                           ? "the holder's value; none is only for a free address"
                           : expected);
    else if (words > 1)
        (void)snprintf(err, GLBP_VALUES_ERROR_SIZE, "it printed %zu words, but must print %s",
                       words, expected);
    else if (mode == GLBP_ENTRY_SELF && !glbp_values_has(values, "in") &&
             !glbp_values_has(values, "out"))
        (void)snprintf(err, GLBP_VALUES_ERROR_SIZE, "it printed '%s', but must print %s",
                       values->items[0], expected);
    else
        return true;
    return false;
}

bool glbp_values_parse(enum glbp_entry_mode mode, const char *text, size_t len,
                       struct glbp_values *ret, char *err)
{
    size_t words = 0;
    ret->n = 0;
    for (size_t at = 0; at < len; at++) {
        size_t start = at;
        while (at < len && !is_space(text[at]))
            at++;
        if (at == start)
            continue;

        if (!glbp_values_is_valid(text + start, at - start)) {
            reject_word(text + start, at - start, err);
            return false;
        }

        char value[GLBP_VALUE_SIZE] = "";
        memcpy(value, text + start, at - start);
        if (!glbp_values_add(ret, value)) {
            (void)snprintf(err, GLBP_VALUES_ERROR_SIZE, "it printed more than %d values",
                           GLBP_MEMBERS_MAX);
            return false;
        }
        words++;
    }

    return fits_mode(mode, ret, words, err);
}
