/* A value that comes from a variable is the owner's to change, since the file may be a template. */
#include "agent/setup/config_change.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "agent/config/settings.h"
#include "agent/setup/memory.h"

const json_t *glbp_change_before(const struct glbp_changer *changer, const struct glbp_path *path)
{
    if (path == NULL)
        return changer->config->source;
    const json_t *parent = glbp_change_before(changer, path->up);
    return path->key != NULL ? json_object_get(parent, path->key)
                             : json_array_get(parent, path->index);
}

static const char *name_of(const struct glbp_path *path, char ret[GLBP_SETTING_PATH_SIZE])
{
    glbp_path_text(path, ret, GLBP_SETTING_PATH_SIZE);
    return ret;
}

void glbp_change_refuse(const struct glbp_changer *changer, const struct glbp_path *path,
                        const char *format, ...)
{
    va_list args;
    va_start(args, format);
    char name[GLBP_SETTING_PATH_SIZE], *text = glbp_setup_vformat(format, args);
    va_end(args);
    glbp_findings_add(changer->findings, GLBP_FINDING_PROBLEM, "%s in " GLBP_CONFIG_PATH " %s",
                      name_of(path, name), text);
    free(text);
}

static bool has_variable(const struct glbp_changer *changer, const struct glbp_path *path)
{
    const char *text = json_string_value(glbp_editor_get(changer->editor, path));
    return (text != NULL && strstr(text, "${") != NULL) ||
           (path != NULL && has_variable(changer, path->up));
}

/* Reports the change, or its refusal. `part` is the setting, or the item of it that changes. */
static bool announce(const struct glbp_changer *changer, const struct glbp_path *part,
                     const struct glbp_path *setting, const char *verb, const char *value)
{
    if (has_variable(changer, part)) {
        glbp_change_refuse(changer, setting,
                           "comes from a variable, so this command cannot %s %s there: do that "
                           "yourself, restart glbpd, and run the command again",
                           verb, value);
        return false;
    }
    char name[GLBP_SETTING_PATH_SIZE];
    glbp_findings_add(changer->findings, GLBP_FINDING_CHANGE, "%s: %s %s", name_of(setting, name),
                      verb, value);
    return true;
}

/* One string may stand for several items. */
static void spell_out(const struct glbp_changer *changer, const struct glbp_path *list)
{
    const char *text = json_string_value(glbp_editor_get(changer->editor, list));
    if (text == NULL || strpbrk(text, ", ") == NULL)
        return;
    char *items =
        glbp_setup_require(json_dumps(glbp_change_before(changer, list), JSON_ENCODE_ANY));
    glbp_editor_set(changer->editor, list, items);
    free(items);
}

void glbp_change_set(const struct glbp_changer *changer, const struct glbp_path *path,
                     const char *format, ...)
{
    va_list args;
    va_start(args, format);
    char *value = glbp_setup_vformat(format, args);
    va_end(args);
    if (announce(changer, path, path, "write", value))
        glbp_editor_set(changer->editor, path, value);
    free(value);
}

void glbp_change_add(const struct glbp_changer *changer, const struct glbp_path *path,
                     const char *format, ...)
{
    va_list args;
    va_start(args, format);
    char *item = glbp_setup_vformat(format, args);
    va_end(args);
    if (announce(changer, path, path, "add", item)) {
        spell_out(changer, path);
        glbp_editor_append(changer->editor, path, item);
    }
    free(item);
}

/* An empty list would mean multicast, or allow everything. */
void glbp_change_remove(const struct glbp_changer *changer, const struct glbp_path *path,
                        size_t index)
{
    const struct glbp_path *place = GLBP_AT_INDEX(path, index);
    char *item =
        glbp_setup_require(json_dumps(glbp_change_before(changer, place), JSON_ENCODE_ANY));
    if (announce(changer, place, path, "remove", item)) {
        spell_out(changer, path);
        if (json_array_size(glbp_editor_get(changer->editor, path)) > 1)
            glbp_editor_remove(changer->editor, place);
        else
            glbp_change_refuse(changer, path, "would be empty without %s: add another item", item);
    }
    free(item);
}

void glbp_change_replace(const struct glbp_changer *changer, const struct glbp_path *path,
                         const char *name, const char *value)
{
    char *quoted = glbp_setup_format("\"%s\"", value);
    char *member = glbp_setup_format("it by \"%s\": %s", name, quoted);
    const struct glbp_path *successor = GLBP_AT(path->up, name);
    if (glbp_editor_get(changer->editor, successor) != NULL) {
        glbp_change_refuse(changer, successor, "has no value: delete it");
    } else if (announce(changer, path, path, "replace", member)) {
        glbp_editor_set(changer->editor, path, quoted);
        glbp_editor_rename(changer->editor, path, name);
    }
    free(member);
    free(quoted);
}
