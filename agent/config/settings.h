/* The table of keys of gateway.json: what may stand there, and what it means. The reader walks a
 * file along it; the table in docs/config.md is printed from it. */
#ifndef GLBP_CONFIG_SETTINGS_H
#define GLBP_CONFIG_SETTINGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum glbp_setting_kind {
    GLBP_KIND_OBJECT,
    GLBP_KIND_OBJECTS, /* an array of them: `min`..`max` elements of `size` bytes */
    GLBP_KIND_UINT,    /* uint32_t `min`..`max` */
    GLBP_KIND_BOOL,
    GLBP_KIND_ENUM,   /* one of `names`, stored as its number there + `min` */
    GLBP_KIND_TEXT,   /* `min`..`max` bytes, no control characters; heap */
    GLBP_KIND_MATCH,  /* the same with control characters: sought in a body */
    GLBP_KIND_PATH,   /* absolute, at most `max` bytes; "" if `min` is 0; heap */
    GLBP_KIND_URL,    /* http or https, see glbp_value_url(); heap */
    GLBP_KIND_TIME,   /* RFC 3339 in UTC; uint64_t ms since 1970 */
    GLBP_KIND_TEXTS,  /* an array of at most `max` texts */
    GLBP_KIND_URLS,   /* an array of at most `max` urls */
    GLBP_KIND_UINTS,  /* an array of numbers `min`..`max` */
    GLBP_KIND_LABELS, /* an object of words; "site=fra,version=2" in the field itself */
};

/* What the text of a TEXT or TEXTS setting is. That decides which other spellings it has. */
enum glbp_setting_form {
    GLBP_FORM_VERBATIM,
    GLBP_FORM_NAME,         /* converted to lower case */
    GLBP_FORM_ADDRESS,      /* a host, address or network */
    GLBP_FORM_LISTEN,       /* also ":PORT", "*:PORT", "localhost:PORT", or a port alone */
    GLBP_FORM_LOCAL_LISTEN, /* the same, but a port alone means loopback */
    GLBP_FORM_URL,
    GLBP_FORM_ORIGIN,
    GLBP_FORM_HEADERS, /* also an object */
    GLBP_FORM_COMMAND, /* a program and its arguments */
};

#define GLBP_SETTING_PATH_SIZE 64 /* longer than any path of the table */

/* Which struct a value goes into: the object of this kind that is read just now. */
enum glbp_setting_scope {
    GLBP_SCOPE_DRAFT,
    GLBP_SCOPE_CONFIG,
    GLBP_SCOPE_KEY,
    GLBP_SCOPE_GROUP,
    GLBP_SCOPE_CHECK,
    GLBP_SCOPE_GATEWAY,
    GLBP_SCOPES,
};

/* The part of struct glbp_config that a reload leaves as it is: only a restart changes it. */
struct glbp_setting_fixed {
    size_t offset, size;
    bool (*same)(const void *a, const void *b); /* NULL: bytes are compared */
    const char *shown;                          /* what is fixed; NULL: the key */
};

struct glbp_setting {
    const char *path; /* "groups[].timers.hold_ms" */
    enum glbp_setting_kind kind;
    enum glbp_setting_form form;
    enum glbp_setting_scope place;
    size_t offset, size;        /* of the field; of one element for OBJECTS */
    enum glbp_setting_scope of; /* OBJECTS: what its elements are */
    uint32_t min, max;
    uint32_t fallback;        /* of UINT, BOOL, ENUM: the default, or 0 where a rule makes it */
    const char *const *names; /* ENUM: NULL-terminated */
    const char *shown;        /* the default as people read it; NULL: the number or name itself */
    const char *shorthand;    /* OBJECTS: the member that a string in place of an element sets */
    const char *help;
    bool deprecated; /* accepted with a notice, which is `help` */
    struct {
        const char *from, *to;
    } renamed; /* ENUM: a deprecated name and its replacement */
    struct glbp_setting_fixed fixed;
};

extern const struct glbp_setting glbp_settings[];
extern const size_t glbp_settings_n;

/* The row of prefix + key, e.g. "groups[]." and "name", in any case; NULL: no such key. */
const struct glbp_setting *glbp_settings_find(const char *prefix, const char *key);

bool glbp_settings_is_list(const struct glbp_setting *row);

/* The key that was probably meant by an unknown one: a name beside it that differs in a letter or
 * two, or the same name elsewhere. Returns its path below `prefix`, or its whole path; NULL: no
 * idea. */
const char *glbp_settings_suggest(const char *prefix, const char *key);

/* Letters to add, drop, change or swap between two words; case, '_' and '-' do not count. */
size_t glbp_settings_distance(const char *a, const char *b);

#endif
