/* Chooses and words the hint for an unknown setting. */
#include "agent/config/hints.h"

#include <ctype.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "agent/config/synonyms.h"

#define HINT_SIZE   512 /* holds a suggestion and the settings of the largest object */
#define TYPOS_MAX   3
#define SECONDS_MAX 100 /* a larger number without a unit may already be milliseconds */
#define STEPS_MAX   2   /* a setting that is further away has the same name by chance */

/* ---- finding the setting that was meant ---- */

static const char *leaf(const struct glbp_setting *row)
{
    const char *dot = strrchr(row->path, '.');
    return dot == NULL ? row->path : dot + 1;
}

/* The number of typos in `key`. A missing or wrong unit, as in "hold" or "holdtime", is not one. */
static size_t typos(const struct glbp_setting *row, const char *key)
{
    static const char *const units[] = {"", "s", "sec", "seconds", "time"};
    const char *name = leaf(row);
    const char *unit = strstr(name, "_ms");
    size_t least = glbp_settings_distance(name, key);
    for (size_t i = 0; unit != NULL && i < countof(units); i++) {
        char variant[GLBP_SETTING_PATH_SIZE];
        (void)snprintf(variant, sizeof(variant), "%.*s%s", (int)(unit - name), name, units[i]);
        size_t distance = glbp_settings_distance(variant, key);
        least = distance < least ? distance : least;
    }
    return least;
}

/* One typo in four characters. With more, "port" would lead to "cors". */
static size_t typos_allowed(const char *key)
{
    size_t allowed = (strlen(key) + 1) / 4;
    return allowed < TYPOS_MAX ? allowed : TYPOS_MAX;
}

/* The member of the object that is closest to `key`, with at most `allowed` typos; or NULL. */
static const struct glbp_setting *find_member(const char *prefix, const char *key, size_t allowed)
{
    const struct glbp_setting *best = NULL;
    for (size_t i = 0; i < glbp_settings_n; i++) {
        const struct glbp_setting *row = &glbp_settings[i];
        if (glbp_settings_name(row, prefix) != NULL && typos(row, key) <= allowed &&
            (best == NULL || typos(row, key) < typos(best, key)))
            best = row;
    }
    return best;
}

/* The length of the prefix of the innermost object that contains both the object and `row`. */
static size_t common_len(const char *prefix, const struct glbp_setting *row)
{
    size_t len = 0;
    for (size_t i = 0; prefix[i] != '\0' && prefix[i] == row->path[i]; i++)
        if (prefix[i] == '.')
            len = i + 1;
    return len;
}

/* How many objects lie on the way from the object to `row`, first outwards and then inwards. */
static size_t steps(const char *prefix, const struct glbp_setting *row)
{
    size_t common = common_len(prefix, row);
    size_t n = 0;
    for (const char *c = prefix + common; *c != '\0'; c++)
        n += *c == '.';
    for (const char *c = row->path + common; *c != '\0'; c++)
        n += *c == '.';
    return n;
}

/* The nearest setting of this name in another object, or NULL. */
static const struct glbp_setting *find_misplaced(const char *prefix, const char *key)
{
    const struct glbp_setting *best = NULL;
    for (size_t i = 0; i < glbp_settings_n; i++) {
        const struct glbp_setting *row = &glbp_settings[i];
        if (typos(row, key) == 0 && steps(prefix, row) <= STEPS_MAX &&
            !glbp_synonyms_is_general(leaf(row)) &&
            (best == NULL || steps(prefix, row) < steps(prefix, best)))
            best = row;
    }
    return best;
}

/* ---- durations ---- */

uint32_t glbp_hints_duration_ms(const char *text)
{
    static const struct {
        const char *name;
        double ms;
    } units[] = {{"ms", 1}, {"s", 1000}, {"m", 60000}, {"h", 3600000}};
    char *unit;
    double count = strtod(text, &unit);
    unit += strspn(unit, " ");
    for (size_t i = 0; i < countof(units); i++) {
        double rounded = count * units[i].ms + 0.5;
        if (strcmp(unit, units[i].name) == 0 && rounded >= 1 && rounded < UINT32_MAX)
            return (uint32_t)rounded;
    }
    return 0;
}

/* A user who wrote "timeout": 2 probably meant seconds, and would keep the 2. */
static void print_unit(FILE *out, const json_t *value)
{
    uint32_t ms = json_is_string(value) ? glbp_hints_duration_ms(json_string_value(value)) : 0;
    double seconds = json_number_value(value);
    (void)fputs(" It is in milliseconds", out);
    if (ms > 0)
        (void)fprintf(out, ": write %u", ms);
    else if (seconds > 0 && seconds < SECONDS_MAX)
        (void)fprintf(out, ": for %g s, write %.0f", seconds, seconds * 1000);
    (void)fputc('.', out);
}

/* ---- wording ---- */

/* Prints "a, b and c", with `last` between the last two. */
static void print_members(FILE *out, const char *prefix, const char *last)
{
    const char *pending = "";
    const char *separator = "";
    for (size_t i = 0; i < glbp_settings_n; i++) {
        const char *name = glbp_settings_name(&glbp_settings[i], prefix);
        if (name == NULL)
            continue;
        if (pending[0] != '\0') {
            (void)fprintf(out, "%s%s", separator, pending);
            separator = ", ";
        }
        pending = name;
    }
    (void)fprintf(out, "%s%s", last, pending);
}

/* Prints the path groups[].timers.hold_ms as "groups": [ { "timers": { "hold_ms": ... } } ]. */
static void print_nested(FILE *out, const char *path)
{
    size_t len = strcspn(path, "[.");
    const char *dot = strchr(path, '.');
    (void)fprintf(out, "\"%.*s\": ", (int)len, path);
    if (dot == NULL) {
        (void)fputs("...", out);
        return;
    }
    bool is_list = path[len] == '[';
    (void)fputs(is_list ? "[ { " : "{ ", out);
    if (strncmp(path, "checks[", strlen("checks[")) == 0 && strcmp(dot, ".url") != 0 &&
        strcmp(dot, ".file") != 0 && strcmp(dot, ".exec") != 0)
        (void)fputs("\"url\": \"/health\", ", out); /* a check needs a target */
    print_nested(out, dot + 1);
    (void)fputs(is_list ? " } ]" : " }", out);
}

/* Prints what to write for `row`, and where if that is outside the object. */
static void print_setting(FILE *out, const char *prefix, const struct glbp_setting *row,
                          const char *key, const json_t *value)
{
    bool lacks_unit = glbp_settings_is_ms(row->path) && !glbp_settings_is_ms(key);
    if (glbp_settings_name(row, prefix) != NULL) {
        (void)fprintf(out, "did you mean \"%s\"?", leaf(row));
        if (lacks_unit)
            print_unit(out, value);
        return;
    }
    size_t common = common_len(prefix, row);
    if (prefix[common] != '\0' && common == 0)
        (void)fputs("move it to the top level of the file, and ", out);
    else if (prefix[common] != '\0')
        (void)fprintf(out, "move it up to %.*s, and ", (int)common - 1, prefix);
    (void)fputs("write ", out);
    print_nested(out, row->path + common);
    if (lacks_unit) {
        (void)fputc('.', out);
        print_unit(out, value);
    }
}

static void print_advice(FILE *out, const char *advice, const json_t *value)
{
    json_int_t port = json_integer_value(value);
    const char *marker;
    while (port >= 1 && port <= UINT16_MAX && (marker = strstr(advice, "PORT")) != NULL) {
        (void)fprintf(out, "%.*s%d", (int)(marker - advice), advice, (int)port);
        advice = marker + strlen("PORT");
    }
    (void)fputs(advice, out);
}

static void print_synonym(FILE *out, const char *prefix, const struct glbp_synonym *synonym,
                          const char *key, const json_t *value)
{
    if (synonym->advice != NULL) {
        print_advice(out, synonym->advice, value);
        return;
    }
    const struct glbp_setting *row = glbp_settings_find("", synonym->setting);
    print_setting(out, prefix, row, key, value);
    /* A word of other software may also have been meant as a neighbour of that setting. */
    if (glbp_settings_name(row, prefix) != NULL) {
        (void)fputs(" The settings here are ", out);
        print_members(out, prefix, " and ");
    }
}

/* Tries the explanations from the most certain to the least. */
static void print_hint(FILE *out, const char *prefix, const char *key, const json_t *value)
{
    const struct glbp_setting *row = glbp_settings_find(prefix, key);
    if (row != NULL) { /* a path from the reference, such as "log.level" */
        (void)fputs("nest the objects: ", out);
        print_nested(out, row->path + strlen(prefix));
        return;
    }
    row = find_member(prefix, key, 0);
    const struct glbp_synonym *synonym = row == NULL ? glbp_synonyms_find(prefix, key) : NULL;
    if (synonym != NULL) {
        print_synonym(out, prefix, synonym, key, value);
        return;
    }
    row = find_member(prefix, key, typos_allowed(key));
    if (row == NULL)
        row = find_misplaced(prefix, key);
    if (row != NULL) {
        print_setting(out, prefix, row, key, value);
    } else {
        (void)fputs("the settings here are ", out);
        print_members(out, prefix, " and ");
    }
}

void glbp_hints_unknown(struct glbp_errors *errors, const char *prefix, const json_t *value,
                        const struct glbp_path *path)
{
    char hint[HINT_SIZE] = "";
    FILE *out = fmemopen(hint, sizeof(hint) - 1, "w");
    errors->no_memory |= out == NULL;
    if (out == NULL)
        return;
    print_hint(out, prefix, path->key, value);
    (void)fclose(out);
    glbp_errors_add_key(errors, path, "unknown setting; %s", hint);
}

/* HTTP clients write http+unix://..., and nginx writes http://unix:/path. */
static bool is_unix_url(const char *url)
{
    static const char *const starts[] = {"unix:", "http+unix:", "http://unix:/"};
    for (size_t i = 0; i < countof(starts); i++)
        if (strncasecmp(url, starts[i], strlen(starts[i])) == 0)
            return true;
    return false;
}

const char *glbp_hints_other_setting(const struct glbp_setting *row, const json_t *value)
{
    const char *text = json_is_string(value) ? json_string_value(value) : "";
    if (strcmp(row->path, "groups[].checks[].expect") == 0 && text[0] != '\0' &&
        !isdigit((unsigned char)text[0]))
        return "is a text, not a status such as 200: for a text in the response, write \"body\" "
               "instead of \"expect\"";
    if (strcmp(row->path, "groups[].checks[].url") == 0 && is_unix_url(text))
        return "cannot name a Unix socket: write \"url\": \"http://localhost/health\", \"unix\": "
               "\"/path/to/socket\"";
    if (strcmp(row->path, "groups[].url") == 0 && is_unix_url(text))
        return "cannot name a Unix socket: write the URL that clients use. To check a socket, set "
               "\"unix\" in a check";
    if (strcmp(row->path, "groups[].port") == 0 && json_is_array(value))
        return "must be one number, the port of the gateway's URL: for the ports of virtual "
               "addresses, write \"ports\"";
    bool is_weight = strcmp(row->path, "groups[].weight") == 0 ||
                     strcmp(row->path, "groups[].weighting.max") == 0;
    if (is_weight && json_is_integer(value) && json_integer_value(value) == 0)
        return "must be 1 to 65535, not 0: to take this gateway out of rotation, run glbpctl drain "
               "GROUP; see also docs/config.md#drain-with-a-file";
    return NULL;
}

void glbp_hints_not_object(struct glbp_errors *errors, const char *prefix,
                           const struct glbp_path *path)
{
    char members[HINT_SIZE] = "";
    FILE *out = fmemopen(members, sizeof(members) - 1, "w");
    errors->no_memory |= out == NULL;
    if (out == NULL)
        return;
    print_members(out, prefix, " or ");
    if (strcmp(prefix, "transport.multicast.") == 0) /* an object that is also a switch */
        (void)fputs("; {} turns multicast on, and peers without multicast turns it off", out);
    (void)fclose(out);
    glbp_errors_add(errors, path, "must be an object, with %s", members);
}

void glbp_hints_file_is_array(struct glbp_errors *errors, const json_t *array)
{
    const json_t *first = json_array_get(array, 0);
    if (json_is_string(first) || json_object_get(first, "url") != NULL)
        glbp_errors_add(errors, NULL, "must be an object, not a list of gateways; %s",
                        glbp_synonyms_find("", "gateways")->advice);
    else
        glbp_errors_add(errors, NULL, "must be an object: { \"node\": \"...\" }, not an array");
}
