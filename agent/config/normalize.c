/*
 * Builds the canonical JSON of a config without modifying the input. Each normalize_*() function
 * returns a new reference, or NULL when out of memory.
 */
#include "agent/config/normalize.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "agent/config/settings.h"
#include "agent/config/spelling.h"
#include "agent/config/variables.h"

#define EXPAND_ENV "expand_env"

static json_t *normalize_object(struct glbp_normalizer *normalizer, json_t *object,
                                const char *prefix, const struct glbp_path *path);

static void set(struct glbp_normalizer *normalizer, json_t *object, const char *key, json_t *value)
{
    normalizer->errors->no_memory |= json_object_set_new(object, key, value) != 0;
}

static void append(struct glbp_normalizer *normalizer, json_t *array, json_t *value)
{
    normalizer->errors->no_memory |= json_array_append_new(array, value) != 0;
}

static bool is_absent(const struct glbp_normalizer *normalizer, const json_t *value)
{
    return json_is_null(value) || (normalizer->expand && json_is_string(value) &&
                                   glbp_variables_is_absent(json_string_value(value)));
}

/* ---- scalars ---- */

/* A number or boolean as the file spells it, so that version 1.10 does not become 1.1. Heap. */
static char *source_text(struct glbp_errors *errors, const struct glbp_path *path)
{
    struct glbp_position at = glbp_position_find(errors->text, errors->len, path, false);
    char *text = strndup(errors->text + at.offset, at.len);
    errors->no_memory |= text == NULL;
    return text;
}

/*
 * Copies `text`, expanding variables, or returns NULL after an error. The arguments of a command
 * stay literal, because a shell may expand them. So does the setting that turns variables off.
 */
static char *string_text(struct glbp_normalizer *normalizer, const struct glbp_setting *row,
                         const char *text, const struct glbp_path *path)
{
    bool is_argument = row->form == GLBP_FORM_COMMAND && path->index > 0;
    bool is_literal = !normalizer->expand || is_argument || strcmp(row->path, EXPAND_ENV) == 0;
    if (is_literal || strstr(text, "${") == NULL)
        return glbp_errors_copy(normalizer->errors, text);
    normalizer->has_host_name |= strstr(text, "HOSTNAME") != NULL;
    return glbp_variables_expand(text, path, normalizer->errors);
}

/*
 * Whether a number or boolean is reparsed from its source text. A boolean counts as text only in
 * labels, headers and commands: "cluster": false does not name a cluster.
 */
static bool is_read_as_text(const struct glbp_setting *row, const json_t *value)
{
    if (json_is_boolean(value))
        return row->kind == GLBP_KIND_LABELS || row->form == GLBP_FORM_HEADERS ||
               row->form == GLBP_FORM_COMMAND;
    if (row->kind == GLBP_KIND_UINT || row->kind == GLBP_KIND_UINTS)
        return json_is_real(value);
    return json_is_number(value);
}

static json_t *normalize_scalar(struct glbp_normalizer *normalizer, const struct glbp_setting *row,
                                json_t *value, const struct glbp_path *path)
{
    if (!json_is_string(value) && !is_read_as_text(row, value))
        return json_incref(value);
    char *text = json_is_string(value)
                     ? string_text(normalizer, row, json_string_value(value), path)
                     : source_text(normalizer->errors, path);
    json_t *result = text != NULL ? glbp_spelling_canonical(row, text) : json_null();
    free(text);
    return result;
}

/* An object whose member names the user chooses: labels or headers. */
static json_t *normalize_map(struct glbp_normalizer *normalizer, const struct glbp_setting *row,
                             json_t *map, const struct glbp_path *path)
{
    json_t *result = json_object();
    const char *name;
    json_t *value;
    json_object_foreach(map, name, value)
    {
        if (!is_absent(normalizer, value))
            set(normalizer, result, name,
                normalize_scalar(normalizer, row, value, GLBP_AT(path, name)));
    }
    return result;
}

/* A bare value in place of an object sets its main member: 10 becomes { "max": 10 }. */
static json_t *expand_shorthand(struct glbp_normalizer *normalizer, const struct glbp_setting *row,
                                const char *prefix, json_t *value, const struct glbp_path *path)
{
    json_t *object = json_object();
    set(normalizer, object, row->shorthand,
        normalize_scalar(normalizer, glbp_settings_find(prefix, row->shorthand), value, path));
    return object;
}

/* ---- lists ---- */

/* { "Name": "value" } becomes [ "Name: value" ]. */
static json_t *header_lines(struct glbp_normalizer *normalizer, const struct glbp_setting *row,
                            json_t *headers, const struct glbp_path *path)
{
    json_t *map = normalize_map(normalizer, row, headers, path);
    json_t *lines = map != NULL ? json_array() : NULL;
    const char *name;
    json_t *value;
    json_object_foreach(map, name, value)
    {
        if (strchr(name, ':') != NULL)
            glbp_errors_add_key(normalizer->errors, GLBP_AT(path, name),
                                "a header name cannot contain a colon");
        else if (json_is_string(value))
            append(normalizer, lines, json_sprintf("%s: %s", name, json_string_value(value)));
        else if (!json_is_null(value))
            glbp_errors_add(normalizer->errors, GLBP_AT(path, name), "must be a string");
    }
    json_decref(map);
    return lines;
}

static json_t *normalize_element(struct glbp_normalizer *normalizer, const struct glbp_setting *row,
                                 json_t *element, const struct glbp_path *path)
{
    if (row->kind != GLBP_KIND_OBJECTS)
        return normalize_scalar(normalizer, row, element, path);
    char prefix[GLBP_SETTING_PATH_SIZE];
    (void)snprintf(prefix, sizeof(prefix), "%s[].", row->path);
    if (row->shorthand == NULL || !json_is_string(element))
        return normalize_object(normalizer, element, prefix, path);
    return expand_shorthand(normalizer, row, prefix, element, path);
}

/* "a, b c" becomes [ "a", "b", "c" ], so that one variable can hold a list. Text without any
 * element stays, to be reported as invalid. */
static json_t *split_list(struct glbp_normalizer *normalizer, const struct glbp_setting *row,
                          const char *list, const struct glbp_path *path)
{
    json_t *result = json_array();
    char *text = string_text(normalizer, row, list, GLBP_AT_INDEX(path, 0));
    if (text == NULL) {
        append(normalizer, result, json_null());
        return result;
    }
    char *rest;
    for (char *item = strtok_r(text, ", ", &rest); item != NULL; item = strtok_r(NULL, ", ", &rest))
        append(normalizer, result, glbp_spelling_canonical(row, item));
    if (json_array_size(result) == 0)
        append(normalizer, result, glbp_spelling_canonical(row, text));
    free(text);
    return result;
}

static json_t *normalize_list(struct glbp_normalizer *normalizer, const struct glbp_setting *row,
                              json_t *list, const struct glbp_path *path)
{
    if (row->form == GLBP_FORM_HEADERS && json_is_object(list))
        return header_lines(normalizer, row, list, path);
    if ((row->form == GLBP_FORM_ADDRESS || row->form == GLBP_FORM_ORIGIN) && json_is_string(list))
        return split_list(normalizer, row, json_string_value(list), path);
    if (json_array_size(list) > row->max)
        return json_incref(list);
    bool single = !json_is_array(list);
    json_t *result = json_array();
    for (size_t i = 0; i < (single ? 1 : json_array_size(list)); i++)
        append(normalizer, result,
               normalize_element(normalizer, row, single ? list : json_array_get(list, i),
                                 GLBP_AT_INDEX(path, i)));
    const char *first = json_string_value(json_array_get(result, 0));
    if (single && row->form == GLBP_FORM_COMMAND && first != NULL && strchr(first, ' ') != NULL)
        glbp_errors_add(normalizer->errors, path,
                        "is not run by a shell: write [\"/path/to/program\", \"argument\", ...]");
    return result;
}

/* ---- objects ---- */

static bool is_ignored(const char *prefix, const char *key)
{
    for (size_t i = 0; i < glbp_ignored_members_n; i++)
        if (strcmp(prefix, glbp_ignored_members[i].prefix) == 0 &&
            strcasecmp(key, glbp_ignored_members[i].name) == 0)
            return true;
    return prefix[0] == '\0' && strcmp(key, "$schema") == 0;
}

static json_t *normalize_value(struct glbp_normalizer *normalizer, const struct glbp_setting *row,
                               json_t *value, const struct glbp_path *path)
{
    if (row->kind == GLBP_KIND_OBJECT) {
        char prefix[GLBP_SETTING_PATH_SIZE];
        (void)snprintf(prefix, sizeof(prefix), "%s.", row->path);
        if (row->shorthand == NULL || json_is_object(value) || json_is_array(value))
            return normalize_object(normalizer, value, prefix, path);
        return expand_shorthand(normalizer, row, prefix, value, path);
    }
    if (row->kind == GLBP_KIND_LABELS)
        return json_is_object(value) ? normalize_map(normalizer, row, value, path)
                                     : json_incref(value);
    return glbp_settings_is_list(row) ? normalize_list(normalizer, row, value, path)
                                      : normalize_scalar(normalizer, row, value, path);
}

/*
 * Moves a short setting to the one that it stands for: "weight" to "weighting": { "max" }. An
 * invalid value stays, so that the reader reports it under the name that the file uses.
 */
static void move_short_setting(struct glbp_normalizer *normalizer, json_t *object,
                               const struct glbp_setting *row, const char *prefix,
                               const struct glbp_path *path)
{
    const char *key = glbp_settings_name(row, prefix);
    if (key == NULL)
        return;
    json_t *value = json_object_get(object, key);
    if (json_integer_value(value) < row->min || json_integer_value(value) > row->max)
        return;
    const char *member = glbp_settings_find(prefix, row->short_for)->shorthand;
    if (json_object_get(object, row->short_for) == NULL)
        set(normalizer, object, row->short_for, json_object());
    json_t *section = json_object_get(object, row->short_for);
    if (json_object_get(section, member) != NULL)
        glbp_errors_add_key(normalizer->errors, GLBP_AT(path, key),
                            "is short for %s.%s, which is set too: remove one", row->short_for,
                            member);
    else if (json_is_object(section))
        set(normalizer, section, member, json_incref(value));
    (void)json_object_del(object, key);
}

static json_t *normalize_object(struct glbp_normalizer *normalizer, json_t *object,
                                const char *prefix, const struct glbp_path *path)
{
    if (!json_is_object(object))
        return json_incref(object);

    json_t *result = json_object();
    const char *key;
    json_t *value;
    json_object_foreach(object, key, value)
    {
        const struct glbp_setting *row = glbp_settings_find(prefix, key);
        const char *name = row != NULL ? row->path + strlen(prefix) : key;
        if ((row != NULL && is_absent(normalizer, value)) || is_ignored(prefix, key))
            continue;
        if (row == NULL)
            set(normalizer, result, key, json_incref(value));
        else if (json_object_get(result, name) != NULL)
            glbp_errors_add_key(normalizer->errors, GLBP_AT(path, key),
                                "is set twice, in different letter case: remove one");
        else
            set(normalizer, result, name,
                normalize_value(normalizer, row, value, GLBP_AT(path, key)));
    }

    for (size_t i = 0; i < glbp_settings_n; i++)
        if (glbp_settings[i].short_for != NULL)
            move_short_setting(normalizer, result, &glbp_settings[i], prefix, path);
    return result;
}

/* Whether the file sets expand_env to false, in any spelling. */
static bool turns_variables_off(struct glbp_normalizer *normalizer, json_t *root)
{
    const char *key;
    json_t *value;
    json_object_foreach(root, key, value)
    {
        if (strcasecmp(key, EXPAND_ENV) != 0)
            continue;
        json_t *setting =
            normalize_scalar(normalizer, glbp_settings_find("", key), value, GLBP_AT(NULL, key));
        bool is_off = json_is_false(setting);
        normalizer->errors->no_memory |= setting == NULL;
        json_decref(setting);
        return is_off;
    }
    return false;
}

json_t *glbp_normalize(struct glbp_normalizer *normalizer, json_t *root)
{
    normalizer->expand = !turns_variables_off(normalizer, root);
    json_t *result = normalize_object(normalizer, root, "", NULL);
    normalizer->errors->no_memory |= result == NULL;
    return result;
}
