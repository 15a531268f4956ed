/*
 * Scans well-formed JSON for a path, skipping values without parsing them. Recursion depth depends
 * on the path, not on the nesting of the text.
 */
#include "agent/config/position.h"

#include <jansson.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

/* The scan position. It never passes `end`, even in invalid JSON. */
struct scan {
    const char *at, *end;
    const char *key; /* name of the last member entered, or NULL */
};

static void skip_space(struct scan *scan)
{
    while (scan->at < scan->end && strchr(" \t\r\n", *scan->at) != NULL)
        scan->at++;
}

/* Consumes the character `c`, if it is next, and the white space around it. */
static bool take(struct scan *scan, char c)
{
    skip_space(scan);
    if (scan->at == scan->end || *scan->at != c)
        return false;
    scan->at++;
    skip_space(scan);
    return true;
}

static void skip_string(struct scan *scan)
{
    scan->at++;
    while (scan->at < scan->end && *scan->at != '"')
        scan->at += *scan->at == '\\' && scan->end - scan->at > 1 ? 2 : 1;
    if (scan->at < scan->end)
        scan->at++;
}

/* Skips one value by counting the brackets outside strings. */
static void skip_value(struct scan *scan)
{
    size_t depth = 0;
    do {
        skip_space(scan);
        if (scan->at == scan->end)
            return;
        if (*scan->at == '"') {
            skip_string(scan);
        } else if (strchr("[{", *scan->at) != NULL) {
            depth++;
            scan->at++;
        } else if (strchr("]}", *scan->at) != NULL) {
            depth--;
            scan->at++;
        } else if (strchr(",:", *scan->at) != NULL) {
            scan->at++;
        } else {
            while (scan->at < scan->end && strchr(" \t\r\n,:]}", *scan->at) == NULL)
                scan->at++;
        }
    } while (depth > 0);
}

/* Compares `token`, a string with its quotes, to `key`. Jansson decodes any escapes. */
static bool is_key(const char *token, size_t len, const char *key, bool any_case)
{
    int (*compare)(const char *, const char *, size_t) = any_case ? strncasecmp : strncmp;
    if (memchr(token, '\\', len) == NULL)
        return len == strlen(key) + 2 && compare(token + 1, key, len - 2) == 0;
    json_t *string = json_loadb(token, len, JSON_DECODE_ANY, NULL);
    bool same = string != NULL && compare(json_string_value(string), key, strlen(key) + 1) == 0;
    json_decref(string);
    return same;
}

/* Advances from an object to the value of one member, and records where its name begins. */
static bool enter_member(struct scan *scan, const char *key, bool any_case)
{
    if (!take(scan, '{'))
        return false;
    while (scan->at < scan->end && *scan->at == '"') {
        const char *token = scan->at;
        skip_string(scan);
        if (is_key(token, (size_t)(scan->at - token), key, any_case)) {
            scan->key = token;
            return take(scan, ':');
        }
        take(scan, ':');
        skip_value(scan);
        take(scan, ',');
    }
    return false;
}

static bool enter_element(struct scan *scan, size_t index)
{
    if (!take(scan, '['))
        return index == 0; /* a single value in place of a list */
    while (index-- > 0) {
        skip_value(scan);
        if (!take(scan, ','))
            return false;
    }
    return true;
}

/*
 * Advances to the value at `path`. If it is absent, stops at its nearest ancestor and returns
 * false.
 */
static bool enter(struct scan *scan, const struct glbp_path *path)
{
    if (path == NULL)
        return true;
    if (!enter(scan, path->up))
        return false;
    /* The exact spelling first: labels may differ in case only. */
    for (int any_case = 0; any_case < 2; any_case++) {
        struct scan inside = {.at = scan->at, .end = scan->end};
        if (path->key != NULL ? enter_member(&inside, path->key, any_case)
                              : enter_element(&inside, path->index)) {
            *scan = inside;
            return true;
        }
    }
    return false;
}

struct glbp_position glbp_position_at(const char *text, size_t len, size_t offset)
{
    struct glbp_position position = {.line = 1, .column = 1, .offset = offset};
    for (size_t i = 0; i < offset && i < len; i++) {
        if (text[i] == '\n') {
            position.line++;
            position.column = 1;
        } else if (((uint8_t)text[i] & 0xc0) != 0x80) { /* not a UTF-8 continuation byte */
            position.column++;
        }
    }
    return position;
}

struct glbp_position glbp_position_find(const char *text, size_t len, const struct glbp_path *path,
                                        bool on_key)
{
    struct scan scan = {.at = text, .end = text + len};
    skip_space(&scan);
    if (enter(&scan, path) && on_key && scan.key != NULL)
        scan.at = scan.key;
    const char *begin = scan.at;
    skip_value(&scan);
    struct glbp_position position = glbp_position_at(text, len, (size_t)(begin - text));
    position.len = (size_t)(scan.at - begin);
    return position;
}

void glbp_path_text(const struct glbp_path *path, char *ret, size_t cap)
{
    if (path == NULL) {
        ret[0] = '\0';
        return;
    }
    glbp_path_text(path->up, ret, cap);
    size_t len = strlen(ret);
    if (path->key == NULL)
        snprintf(ret + len, cap - len, "[%zu]", path->index);
    else
        snprintf(ret + len, cap - len, "%s%s", len > 0 ? "." : "", path->key);
}
