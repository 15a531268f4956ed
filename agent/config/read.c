/*
 * The table-driven reader. It looks up each member by its prefix and name ("groups[]." + "name"),
 * validates it by kind, and stores it at the scope and offset given in its row.
 */
#include "agent/config/read.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "agent/base/addr.h"
#include "agent/config/hints.h"
#include "agent/config/settings.h"
#include "agent/config/values.h"
#include "proto/err.h"

#define ADVICE_SIZE      200
#define ABBREVIATION_MIN 3

struct config_reader {
    struct glbp_errors *errors;
    void *base[GLBP_SCOPES]; /* the objects that are being filled */
};

static void read_object(struct config_reader *reader, json_t *object, const char *prefix,
                        const struct glbp_path *path);

static void *field(const struct config_reader *reader, const struct glbp_setting *row)
{
    return (char *)reader->base[row->scope] + row->offset;
}

/* ---- type errors ---- */

static const char *type_name(const json_t *json)
{
    switch (json_typeof(json)) {
    case JSON_OBJECT:
        return "an object";
    case JSON_ARRAY:
        return "an array";
    case JSON_STRING:
        return "a string";
    case JSON_INTEGER:
    case JSON_REAL:
        return "a number";
    case JSON_TRUE:
        return "true";
    case JSON_FALSE:
        return "false";
    case JSON_NULL:
    default:
        return "null";
    }
}

static void wrong_type(struct config_reader *reader, const json_t *json,
                       const struct glbp_path *path, const char *wanted)
{
    const char *text = json_string_value(json);
    if (json_is_null(json) && glbp_errors_has(reader->errors, path))
        return; /* reported by normalize.c */
    if (text != NULL)
        glbp_errors_add_text(reader->errors, path, text, "is not %s", wanted);
    else
        glbp_errors_add(reader->errors, path, "must be %s, not %s", wanted, type_name(json));
}

/* An element of a list, or a value in its place, has the wrong type. */
static void wrong_element(struct config_reader *reader, const struct glbp_setting *row,
                          const json_t *json, const struct glbp_path *path)
{
    const char *text = json_string_value(json);
    const char *dot = strrchr(row->path, '.');
    char advice[ADVICE_SIZE];
    (void)snprintf(advice, sizeof(advice), "list each value, as in \"%s\": [ %s ] (default: %s)",
                   dot != NULL ? dot + 1 : row->path, row->example, row->shown);
    if (text != NULL)
        glbp_errors_add_text(reader->errors, path, text, "is not a whole number: %s", advice);
    else
        glbp_errors_add(reader->errors, path, "cannot be %s: %s", type_name(json), advice);
}

static void wrong_number(struct config_reader *reader, const struct glbp_setting *row,
                         const json_t *json, const struct glbp_path *path)
{
    const char *text = json_string_value(json);
    bool is_ms = glbp_settings_is_ms(row->path);
    if (json_is_real(json))
        glbp_errors_add(reader->errors, path, "must be a whole number%s",
                        is_ms ? " of milliseconds" : "");
    else if (row->example != NULL && !json_is_null(json))
        wrong_element(reader, row, json, path);
    else if (text == NULL)
        wrong_type(reader, json, path, "a number");
    else if (is_ms && glbp_hints_duration_ms(text) > 0)
        glbp_errors_add_text(reader->errors, path, text,
                             "is not a whole number of milliseconds: write %u",
                             glbp_hints_duration_ms(text));
    else
        wrong_type(
            reader, json, path,
            is_ms ? "a whole number of milliseconds: for example, write 90000 for 90 s"
                  : "a whole number: write digits only, without a unit, separator or leading zero");
}

/* ---- one value ---- */

/* Reports a value that was meant for another setting, and returns whether it is one. */
static bool is_misdirected(struct config_reader *reader, const struct glbp_setting *row,
                           const json_t *json, const struct glbp_path *path)
{
    const char *why = glbp_hints_other_setting(row, json);
    if (why != NULL)
        glbp_errors_add(reader->errors, path, "%s", why);
    return why != NULL;
}

static bool take_uint(struct config_reader *reader, const struct glbp_setting *row,
                      const json_t *json, const struct glbp_path *path, uint32_t *ret)
{
    if (is_misdirected(reader, row, json, path))
        return false;
    json_int_t value = json_integer_value(json);
    if (!json_is_integer(json)) {
        wrong_number(reader, row, json, path);
    } else if (value < row->min || value > row->max) {
        glbp_errors_add(reader->errors, path, "must be %u to %u, not %lld", row->min, row->max,
                        (long long)value);
    } else {
        *ret = (uint32_t)value;
        return true;
    }
    return false;
}

/* Stores `value` in a field of `size` bytes: a bool or a 32-bit type. */
static void store(void *to, size_t size, uint32_t value)
{
    GLBP_ASSERT(size == sizeof(bool) || size == sizeof(value));
    if (size == sizeof(bool))
        *(bool *)to = value != 0;
    else
        memcpy(to, &value, sizeof(value)); /* uint32_t, int or an enum */
}

static void read_uint(struct config_reader *reader, const struct glbp_setting *row,
                      const json_t *json, const struct glbp_path *path)
{
    uint32_t value;
    if (take_uint(reader, row, json, path, &value))
        store(field(reader, row), row->size, value);
}

static void read_bool(struct config_reader *reader, const struct glbp_setting *row,
                      const json_t *json, const struct glbp_path *path)
{
    if (json_is_boolean(json))
        store(field(reader, row), row->size, json_is_true(json));
    else
        wrong_type(reader, json, path, "true or false");
}

/* Reports an invalid enum value with the allowed ones, suggesting one that it misspells or
 * abbreviates. */
static void wrong_name(struct config_reader *reader, const struct glbp_setting *row,
                       const char *text, const struct glbp_path *path)
{
    const char *suggestion = NULL;
    char list[80] = "";
    for (const char *const *name = row->names; *name != NULL; name++) {
        snprintf(list + strlen(list), sizeof(list) - strlen(list), "%s%s",
                 name == row->names ? "" : ", ", *name);
        if (glbp_settings_distance(*name, text) <= 1 ||
            (strlen(text) >= ABBREVIATION_MIN && strncasecmp(*name, text, strlen(text)) == 0))
            suggestion = *name;
    }
    if (suggestion != NULL)
        glbp_errors_add_text(reader->errors, path, text, "is not one of %s; did you mean \"%s\"?",
                             list, suggestion);
    else
        glbp_errors_add_text(reader->errors, path, text, "is not one of %s", list);
}

static void read_enum(struct config_reader *reader, const struct glbp_setting *row,
                      const json_t *json, const struct glbp_path *path)
{
    const char *text = json_string_value(json);
    if (text == NULL) {
        wrong_type(reader, json, path, "a string");
        return;
    }
    for (uint32_t i = 0; row->names[i] != NULL; i++) {
        if (strcmp(row->names[i], text) == 0) {
            store(field(reader, row), row->size, row->min + i);
            return;
        }
    }
    wrong_name(reader, row, text, path);
}

/* Validates a string setting. Returns NULL or the error message. */
static const char *validate_text(const struct glbp_setting *row, const char *text)
{
    size_t len = strlen(text);
    if (len < row->min)
        return "is empty";
    if (row->kind == GLBP_KIND_PATH)
        return len == 0 ? NULL : glbp_value_path(text);
    if (row->form == GLBP_FORM_FRONTEND && text[0] == '/' && text[1] != '/')
        return glbp_value_url_path(text);
    if (row->kind == GLBP_KIND_URL || row->kind == GLBP_KIND_URLS)
        return glbp_value_url(text);
    return row->kind == GLBP_KIND_MATCH ? NULL : glbp_value_plain(text);
}

/* Returns a copy of a valid string, or NULL after reporting an error. */
static char *take_text(struct config_reader *reader, const struct glbp_setting *row,
                       const json_t *json, const struct glbp_path *path)
{
    const char *text = json_string_value(json);
    if (text == NULL) {
        if (row->example != NULL && !json_is_null(json))
            wrong_element(reader, row, json, path);
        else
            wrong_type(reader, json, path, "a string");
        return NULL;
    }

    if (is_misdirected(reader, row, json, path))
        return NULL;
    if (row->max > 0 && !glbp_settings_is_list(row) && strlen(text) > row->max) {
        glbp_errors_add_text(reader->errors, path, text,
                             "is too long: it has %zu bytes, and %u are allowed", strlen(text),
                             row->max);
        return NULL;
    }

    const char *why = validate_text(row, text);
    if (why != NULL) {
        glbp_errors_add_text(reader->errors, path, text, "%s", why);
        return NULL;
    }

    char *copy = strdup(text);
    reader->errors->no_memory |= copy == NULL;
    return copy;
}

static void read_text(struct config_reader *reader, const struct glbp_setting *row,
                      const json_t *json, const struct glbp_path *path)
{
    *(char **)field(reader, row) = take_text(reader, row, json, path);
}

static void read_time(struct config_reader *reader, const struct glbp_setting *row,
                      const json_t *json, const struct glbp_path *path)
{
    const char *text = json_string_value(json);
    if (text == NULL) {
        wrong_type(reader, json, path, "a string");
        return;
    }
    const char *why = glbp_value_time(text, (uint64_t *)field(reader, row));
    if (why != NULL)
        glbp_errors_add_text(reader->errors, path, text, "%s", why);
}

/* ---- arrays ---- */

/* Allocates zeroed storage for an array's elements, or returns NULL after reporting an error. */
static void *take_array(struct config_reader *reader, const json_t *json,
                        const struct glbp_path *path, size_t max_items, size_t size)
{
    size_t n = json_array_size(json);
    if (n > max_items) {
        glbp_errors_add(reader->errors, path, "has %zu elements; %zu are allowed", n, max_items);
        return NULL;
    }
    void *items = calloc(n + 1, size);
    reader->errors->no_memory |= items == NULL;
    return items;
}

/* An invalid element stays NULL, and the rules skip it. */
static void read_texts(struct config_reader *reader, const struct glbp_setting *row,
                       const json_t *json, const struct glbp_path *path)
{
    struct glbp_texts *texts = field(reader, row);
    char **items = take_array(reader, json, path, row->max, sizeof(*items));
    if (items == NULL)
        return;
    texts->n = json_array_size(json);
    texts->items = items;
    for (size_t i = 0; i < texts->n; i++)
        items[i] = take_text(reader, row, json_array_get(json, i), GLBP_AT_INDEX(path, i));
}

static void read_uints(struct config_reader *reader, const struct glbp_setting *row,
                       const json_t *json, const struct glbp_path *path)
{
    struct glbp_numbers *numbers = field(reader, row);
    uint32_t *items = take_array(reader, json, path, 64, sizeof(*items));
    if (items == NULL)
        return;
    numbers->n = json_array_size(json);
    numbers->items = items;
    if (numbers->n == 0)
        glbp_errors_add(reader->errors, path,
                        "is empty, so nothing would match: add a value, or remove the setting");
    for (size_t i = 0; i < numbers->n; i++)
        take_uint(reader, row, json_array_get(json, i), GLBP_AT_INDEX(path, i), &items[i]);
}

/* Runners compare labels as text, so an IPv6 address has one spelling (docs/modes/entry.md). */
static void wrong_label(struct config_reader *reader, const char *word,
                        const struct glbp_path *path)
{
    struct glbp_addr address;
    if (strchr(word, ':') == NULL || !glbp_value_is_address(word, &address)) {
        glbp_errors_add(reader->errors, path,
                        "a label and its value must be made of letters, digits and . _ -");
        return;
    }
    char text[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(&address, text);
    for (char *colon = strchr(text, ':'); colon != NULL; colon = strchr(colon, ':'))
        *colon = '-';
    glbp_errors_add(reader->errors, path, "a label cannot contain a colon: write \"%s\"", text);
}

/* Appends a label to "key=value,...". Returns false, and changes nothing, if it does not fit. */
static bool append_label(char *labels, size_t max, const char *key, const char *word)
{
    size_t used = strlen(labels);
    int len = snprintf(labels + used, max + 1 - used, "%s%s=%s", used > 0 ? "," : "", key, word);
    bool fits = used + (size_t)len <= max;
    if (!fits)
        labels[used] = '\0';
    return fits;
}

/* Labels in "frontend" may be any text, because they are neither stored nor sent. */
static void read_labels(struct config_reader *reader, const struct glbp_setting *row, json_t *json,
                        const struct glbp_path *path)
{
    if (!json_is_object(json))
        glbp_errors_add(reader->errors, path, "must be an object, such as { \"site\": \"fra\" }");

    bool fit = true;
    const char *key;
    json_t *value;
    json_object_foreach(json, key, value)
    {
        const char *word = json_string_value(value);
        if (word == NULL)
            wrong_type(reader, value, GLBP_AT(path, key), "a string");
        else if (row->form == GLBP_FORM_FRONTEND)
            continue;
        else if (!glbp_value_is_word(key) || !glbp_value_is_word(word))
            wrong_label(reader, word, GLBP_AT(path, key));
        else if (!append_label(field(reader, row), row->max, key, word))
            fit = false;
    }

    if (!fit)
        glbp_errors_add(
            reader->errors, path,
            "is too long: joined as site=fra,version=2, the labels may have %u characters",
            row->max);
}

static void set_defaults(struct config_reader *reader, enum glbp_setting_scope scope)
{
    for (size_t i = 0; i < glbp_settings_n; i++) {
        const struct glbp_setting *row = &glbp_settings[i];
        if (row->scope != scope)
            continue;
        if (row->kind == GLBP_KIND_UINT || row->kind == GLBP_KIND_BOOL ||
            row->kind == GLBP_KIND_ENUM)
            store(field(reader, row), row->size, row->fallback);
    }
}

/*
 * Reads a list of objects, starting each from its defaults. Lists can nest, because each scope has
 * its own entry in reader->base.
 */
static void read_objects(struct config_reader *reader, const struct glbp_setting *row, json_t *json,
                         const struct glbp_path *path)
{
    struct glbp_list *list = field(reader, row);
    void *items = take_array(reader, json, path, row->max, row->size);
    if (items == NULL)
        return;
    list->n = json_array_size(json);
    list->items = items;
    if (list->n < row->min)
        glbp_errors_add(reader->errors, path, "is empty: add an element, or remove the setting");
    char prefix[GLBP_SETTING_PATH_SIZE];
    snprintf(prefix, sizeof(prefix), "%s[].", row->path);
    for (size_t i = 0; i < list->n; i++) {
        json_t *element = json_array_get(json, i);
        void *item = (char *)items + i * row->size;
        reader->base[row->element_scope] = item;
        *(json_t **)item = element;
        set_defaults(reader, row->element_scope);
        read_object(reader, element, prefix, GLBP_AT_INDEX(path, i));
    }
}

/* ---- objects ---- */

static void read_value(struct config_reader *reader, const struct glbp_setting *row, json_t *json,
                       const struct glbp_path *path)
{
    char prefix[GLBP_SETTING_PATH_SIZE];
    switch (row->kind) {
    case GLBP_KIND_OBJECT:
        snprintf(prefix, sizeof(prefix), "%s.", row->path);
        read_object(reader, json, prefix, path);
        break;
    case GLBP_KIND_OBJECTS:
        read_objects(reader, row, json, path);
        break;
    case GLBP_KIND_UINT:
        read_uint(reader, row, json, path);
        break;
    case GLBP_KIND_BOOL:
        read_bool(reader, row, json, path);
        break;
    case GLBP_KIND_ENUM:
        read_enum(reader, row, json, path);
        break;
    case GLBP_KIND_TEXT:
    case GLBP_KIND_MATCH:
    case GLBP_KIND_PATH:
    case GLBP_KIND_URL:
        read_text(reader, row, json, path);
        break;
    case GLBP_KIND_TIME:
        read_time(reader, row, json, path);
        break;
    case GLBP_KIND_TEXTS:
    case GLBP_KIND_URLS:
        read_texts(reader, row, json, path);
        break;
    case GLBP_KIND_UINTS:
        read_uints(reader, row, json, path);
        break;
    case GLBP_KIND_LABELS:
        read_labels(reader, row, json, path);
        break;
    }
}

/* Whether a name is written as a path, like "log.level". No real name contains '.' or '['. */
static bool is_path(const char *key)
{
    return strpbrk(key, ".[") != NULL;
}

static void read_object(struct config_reader *reader, json_t *object, const char *prefix,
                        const struct glbp_path *path)
{
    if (!json_is_object(object))
        glbp_hints_not_object(reader->errors, prefix, path);
    const char *key;
    json_t *value;
    json_object_foreach(object, key, value)
    {
        const struct glbp_setting *row = is_path(key) ? NULL : glbp_settings_find(prefix, key);
        const struct glbp_path *at = GLBP_AT(path, key);
        /* An error rather than a warning, because a misspelt setting would keep its default. */
        if (row != NULL)
            read_value(reader, row, value, at);
        else if (reader->errors->n <= GLBP_ERRORS_MAX)
            glbp_hints_unknown(reader->errors, prefix, value, at);
    }
}

/* Fills an omitted list with one element that has only defaults. */
static void one_default(struct config_reader *reader, struct glbp_list *list,
                        enum glbp_setting_scope scope, size_t size)
{
    list->items = calloc(1, size);
    list->n = list->items != NULL;
    reader->errors->no_memory |= list->items == NULL;
    reader->base[scope] = list->items;
    if (list->n > 0)
        set_defaults(reader, scope);
}

static void add_defaults(struct config_reader *reader, struct glbp_draft *draft)
{
    struct glbp_group_draft *groups;
    if (glbp_draft_given(draft->json, NULL, "groups") == NULL)
        one_default(reader, &draft->groups, GLBP_SCOPE_GROUP, sizeof(*groups));
    groups = draft->groups.items;
    for (size_t i = 0; i < draft->groups.n; i++)
        if (glbp_draft_given(groups[i].json, NULL, "checks") == NULL)
            one_default(reader, &groups[i].checks, GLBP_SCOPE_CHECK,
                        sizeof(struct glbp_check_draft));
}

void glbp_read(struct glbp_draft *draft, struct glbp_errors *errors)
{
    struct config_reader reader = {.errors = errors};
    reader.base[GLBP_SCOPE_DRAFT] = draft;
    reader.base[GLBP_SCOPE_CONFIG] = draft->config;
    set_defaults(&reader, GLBP_SCOPE_DRAFT);
    set_defaults(&reader, GLBP_SCOPE_CONFIG);
    if (json_is_object(draft->json))
        read_object(&reader, draft->json, "", NULL);
    else if (draft->json != NULL) /* the parser accepts only an object or an array */
        glbp_hints_file_is_array(errors, draft->json);
    add_defaults(&reader, draft);
}
