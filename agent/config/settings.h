/*
 * The table of settings in gateway.json. It drives the reader, and generates the JSON Schema and
 * the reference in docs/config.md.
 */
#ifndef GLBP_CONFIG_SETTINGS_H
#define GLBP_CONFIG_SETTINGS_H

#include <stddef.h>
#include <stdint.h>

enum glbp_setting_kind {
    GLBP_KIND_OBJECT,
    GLBP_KIND_OBJECTS, /* an array of `min`..`max` objects of `size` bytes */
    GLBP_KIND_UINT,    /* uint32_t `min`..`max` */
    GLBP_KIND_BOOL,
    GLBP_KIND_ENUM,   /* one of `names`, stored as its index + `min` */
    GLBP_KIND_TEXT,   /* `min`..`max` bytes, no control characters; heap */
    GLBP_KIND_MATCH,  /* like TEXT, but allows control characters */
    GLBP_KIND_PATH,   /* absolute, at most `max` bytes; may be "" if `min` is 0; heap */
    GLBP_KIND_URL,    /* HTTP or HTTPS, see glbp_value_url(); heap */
    GLBP_KIND_TIME,   /* RFC 3339, stored as uint64_t ms since 1970 */
    GLBP_KIND_TEXTS,  /* an array of at most `max` strings */
    GLBP_KIND_URLS,   /* an array of at most `max` URLs */
    GLBP_KIND_UINTS,  /* an array of numbers `min`..`max` */
    GLBP_KIND_LABELS, /* an object of strings, stored inline as "site=fra,version=2" */
};

/* The meaning of a text value, which determines its alternative spellings. */
enum glbp_setting_form {
    GLBP_FORM_VERBATIM,
    GLBP_FORM_NAME,         /* converted to lower case */
    GLBP_FORM_ADDRESS,      /* a host, address or network */
    GLBP_FORM_LISTEN,       /* also ":PORT", "*:PORT", "localhost:PORT", or a port alone */
    GLBP_FORM_LOCAL_LISTEN, /* the same, but a port alone means loopback */
    GLBP_FORM_URL,
    GLBP_FORM_ORIGIN,
    GLBP_FORM_HEADERS,  /* also an object */
    GLBP_FORM_COMMAND,  /* a program and its arguments */
    GLBP_FORM_FRONTEND, /* for the page: a URL may be a path alone, and labels are any text */
};

#define GLBP_SETTING_PATH_SIZE 64 /* longer than any path of the table */

/* The struct that stores a value. For lists, it is the element currently being read. */
enum glbp_setting_scope {
    GLBP_SCOPE_DRAFT,
    GLBP_SCOPE_CONFIG,
    GLBP_SCOPE_KEY,
    GLBP_SCOPE_GROUP,
    GLBP_SCOPE_CHECK,
    GLBP_SCOPE_GATEWAY,
    GLBP_SCOPES,
};

/* For a setting that needs a restart: the part of glbp_config that a reload preserves. */
struct glbp_setting_fixed {
    size_t offset, size;
    bool (*same)(const void *a, const void *b); /* NULL: bytes are compared */
    const char *shown;                          /* its name in messages; NULL: the setting's path */
};

struct glbp_setting {
    const char *path; /* "groups[].timers.hold_ms" */
    enum glbp_setting_kind kind;
    enum glbp_setting_form form;
    enum glbp_setting_scope scope;
    size_t offset, size;                   /* of the field; of one element for OBJECTS */
    enum glbp_setting_scope element_scope; /* OBJECTS: the scope of its elements */
    uint32_t min, max;
    uint32_t fallback;        /* UINT, BOOL, ENUM: the default, or 0 if a rule computes it */
    const char *const *names; /* ENUM: NULL-terminated */
    const char *shown;        /* the default as documented; NULL: print `fallback` */
    const char *shorthand;    /* OBJECT, OBJECTS: the member that a bare value sets */
    const char *short_for;    /* UINT: the sibling object whose `shorthand` this setting sets */
    const char *example;      /* TEXTS, URLS, UINTS: the elements of a valid list, for errors */
    const char *help;
    struct glbp_setting_fixed fixed;
    /* What applies a change, as documented. NULL: a restart if it is `fixed`, or else a reload. */
    const char *applied_by;
};

extern const struct glbp_setting glbp_settings[];
extern const size_t glbp_settings_n;

/* Members that are no settings, but are accepted with any value and then dropped. */
struct glbp_ignored_member {
    const char *prefix, *name, *help;
};

extern const struct glbp_ignored_member glbp_ignored_members[];
extern const size_t glbp_ignored_members_n;

/* Finds the row of prefix + key, such as "groups[]." + "name", ignoring case. NULL if unknown. */
const struct glbp_setting *glbp_settings_find(const char *prefix, const char *key);

/* The name of `row` in the object with this prefix, or NULL if it is not a member of that object.
 */
const char *glbp_settings_name(const struct glbp_setting *row, const char *prefix);

bool glbp_settings_is_list(const struct glbp_setting *row);

/* Whether a name or path ends in "_ms", as that of every duration does. */
bool glbp_settings_is_ms(const char *name);

/* The edit distance between two names, counting a swap as one. Ignores case and punctuation. */
size_t glbp_settings_distance(const char *a, const char *b);

#endif
