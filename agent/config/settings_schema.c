/* The table of settings as a JSON Schema (draft 7), for completion and validation in editors. It
 * covers names, types and ranges; the rules between settings need `glbpctl check-config`. */
#include <ctype.h>
#include <jansson.h>
#include <string.h>

#include "agent/config/config.h"
#include "agent/config/settings.h"
#include "agent/config/spelling.h"

/* A string with a variable may stand for any scalar. */
#define OR_VARIABLE    "|\\$\\{"
#define NUMBER_PATTERN "^ *[0-9][0-9.eE+]* *$" OR_VARIABLE
#define URL_PATTERN    "^ *[Hh][Tt][Tt][Pp][Ss]?://" OR_VARIABLE
#define PATTERN_SIZE   512

static json_t *object_schema(const char *prefix);

/* Matches one of the words in any letter case. JSON Schema has no flag for that. */
static json_t *any_case(const char *const *words)
{
    char pattern[PATTERN_SIZE] = "";
    FILE *out = fmemopen(pattern, sizeof(pattern), "w");
    if (out == NULL)
        return NULL;
    for (const char *const *word = words; *word != NULL; word++) {
        (void)fputs(word == words ? "^ *(" : "|", out);
        for (const unsigned char *c = (const unsigned char *)*word; *c != '\0'; c++)
            (void)(isalpha(*c) ? fprintf(out, "[%c%c]", toupper(*c), tolower(*c)) : fputc(*c, out));
    }
    (void)fputs(") *$" OR_VARIABLE, out);
    (void)fclose(out);
    return json_string(pattern);
}

static json_t *enum_schema(const struct glbp_setting *row)
{
    json_t *names = json_array();
    for (const char *const *name = row->names; *name != NULL; name++)
        json_array_append_new(names, json_string(*name));
    return json_pack("{s[{so}, {s[ss], so}]}", "anyOf", "enum", names, "type", "string", "null",
                     "pattern", any_case(row->names));
}

/* An object whose member names the user chooses. */
static json_t *map_schema(void)
{
    return json_pack("{s[ss], s{s[ssss]}}", "type", "object", "null", "additionalProperties",
                     "type", "string", "number", "boolean", "null");
}

static json_t *scalar_schema(const struct glbp_setting *row)
{
    if (row->kind == GLBP_KIND_UINT || row->kind == GLBP_KIND_UINTS)
        return json_pack("{s[sss], sI, sI, ss}", "type", "integer", "string", "null", "minimum",
                         (json_int_t)row->min, "maximum", (json_int_t)row->max, "pattern",
                         NUMBER_PATTERN);
    if (row->kind == GLBP_KIND_BOOL)
        return json_pack("{s[ssss], si, si, so}", "type", "boolean", "integer", "string", "null",
                         "minimum", 0, "maximum", 1, "pattern", any_case(glbp_spelling_booleans));
    if (row->kind == GLBP_KIND_ENUM)
        return enum_schema(row);
    if (row->kind == GLBP_KIND_PATH)
        return json_pack("{s[ss], ss}", "type", "string", "null", "pattern", "^(/|$)" OR_VARIABLE);
    if (row->kind == GLBP_KIND_URL || row->kind == GLBP_KIND_URLS)
        return json_pack("{s[ss], ss}", "type", "string", "null", "pattern",
                         row->form == GLBP_FORM_FRONTEND ? URL_PATTERN "|^ */" : URL_PATTERN);
    return json_pack("{s[sss s*]}", "type", "string", "number", "null",
                     row->form == GLBP_FORM_COMMAND ? "boolean" : NULL);
}

/* A list, or a single element in its place. */
static json_t *list_schema(const struct glbp_setting *row, json_t *element)
{
    json_t *array = json_pack("{ss, sO}", "type", "array", "items", element);
    if (row->kind != GLBP_KIND_UINTS)
        json_object_set_new(array, "maxItems", json_integer(row->max));
    return json_pack("{s[ooo*]}", "anyOf", array, element,
                     row->form == GLBP_FORM_HEADERS ? map_schema() : NULL);
}

/* The name under "definitions" of the elements of a list of objects. */
static const char *definition_name(const struct glbp_setting *row)
{
    const char *dot = strrchr(row->path, '.');
    return dot != NULL ? dot + 1 : row->path;
}

static json_t *value_schema(const struct glbp_setting *row)
{
    if (row->kind == GLBP_KIND_OBJECT) {
        char prefix[GLBP_SETTING_PATH_SIZE];
        (void)snprintf(prefix, sizeof(prefix), "%s.", row->path);
        if (row->shorthand == NULL)
            return object_schema(prefix);
        return json_pack("{s[oo]}", "anyOf", object_schema(prefix),
                         scalar_schema(glbp_settings_find(prefix, row->shorthand)));
    }
    if (row->kind == GLBP_KIND_OBJECTS)
        return list_schema(row, json_pack("{ss+}", "$ref", "#/definitions/", definition_name(row)));
    if (row->kind == GLBP_KIND_LABELS)
        return map_schema();
    return glbp_settings_is_list(row) ? list_schema(row, scalar_schema(row)) : scalar_schema(row);
}

static bool is_required(const struct glbp_setting *row)
{
    return row->shown != NULL && strcmp(row->shown, "required") == 0;
}

static json_t *setting_schema(const struct glbp_setting *row)
{
    json_t *schema = json_pack("{so}", "description",
                               row->shown == NULL || is_required(row)
                                   ? json_string(row->help)
                                   : json_sprintf("%s (default: %s)", row->help, row->shown));
    json_object_update_new(schema, value_schema(row));
    if (row->shown != NULL)
        return schema;
    if (row->kind == GLBP_KIND_UINT)
        json_object_set_new(schema, "default", json_integer(row->fallback));
    else if (row->kind == GLBP_KIND_BOOL)
        json_object_set_new(schema, "default", json_boolean(row->fallback));
    else if (row->kind == GLBP_KIND_ENUM)
        json_object_set_new(schema, "default", json_string(row->names[row->fallback - row->min]));
    return schema;
}

static json_t *object_schema(const char *prefix)
{
    json_t *properties = json_object();
    json_t *required = json_array();
    for (size_t i = 0; i < glbp_settings_n; i++) {
        const struct glbp_setting *row = &glbp_settings[i];
        const char *name = glbp_settings_name(row, prefix);
        if (name == NULL)
            continue;
        json_object_set_new(properties, name, setting_schema(row));
        if (is_required(row))
            json_array_append_new(required, json_string(name));
    }
    for (size_t i = 0; i < glbp_ignored_members_n; i++) {
        const struct glbp_ignored_member *member = &glbp_ignored_members[i];
        if (strcmp(member->prefix, prefix) == 0)
            json_object_set_new(properties, member->name,
                                json_pack("{ss}", "description", member->help));
    }
    return json_pack("{s[ss], sb, so, so}", "type", "object", "null", "additionalProperties", 0,
                     "required", required, "properties", properties);
}

static json_t *definitions(void)
{
    json_t *all = json_object();
    for (size_t i = 0; i < glbp_settings_n; i++) {
        const struct glbp_setting *row = &glbp_settings[i];
        if (row->kind != GLBP_KIND_OBJECTS)
            continue;
        char prefix[GLBP_SETTING_PATH_SIZE];
        (void)snprintf(prefix, sizeof(prefix), "%s[].", row->path);
        json_t *schema = object_schema(prefix);
        if (row->shorthand != NULL)
            json_array_append_new(json_object_get(schema, "type"), json_string("string"));
        json_object_set_new(all, definition_name(row), schema);
    }
    return all;
}

int glbp_config_print_schema(FILE *out)
{
    json_t *schema =
        json_pack("{ss, ss, sb, sb}", "$schema", "http://json-schema.org/draft-07/schema#", "title",
                  "glbpd gateway.json", "allowComments", 1, "allowTrailingCommas", 1);
    json_object_update_new(schema, object_schema(""));
    json_object_set_new(json_object_get(schema, "properties"), "$schema",
                        json_pack("{ss}", "type", "string"));
    json_object_set_new(schema, "definitions", definitions());
    int result = json_dumpf(schema, out, JSON_INDENT(2));
    (void)fputc('\n', out);
    json_decref(schema);
    return result;
}
