/*
 * Lists the settings that a reload changed. Values are never printed, because a check's header may
 * contain a password.
 */
#include <jansson.h>
#include <string.h>

#include "agent/config/certificate.h"
#include "agent/config/config.h"
#include "proto/err.h"

#define PATH_SIZE   256
#define CHANGES_MAX 20 /* further changes are only counted */

struct changes {
    FILE *out;
    int n;
};

static void add_change(struct changes *changes, const char *path)
{
    changes->n++;
    if (changes->n <= CHANGES_MAX)
        (void)fprintf(changes->out, "%s%s", changes->n == 1 ? "changed: " : ", ", path);
}

static void compare(struct changes *changes, const char *path, const json_t *before,
                    const json_t *after);

static void compare_objects(struct changes *changes, const char *path, const json_t *before,
                            const json_t *after)
{
    const char *dot = path[0] != '\0' ? "." : "";
    char child[PATH_SIZE];
    const char *key;
    json_t *value;
    json_object_foreach((json_t *)(uintptr_t)after, key, value)
    {
        (void)snprintf(child, sizeof(child), "%s%s%s", path, dot, key);
        compare(changes, child, json_object_get(before, key), value);
    }
    json_object_foreach((json_t *)(uintptr_t)before, key, value)
    {
        (void)snprintf(child, sizeof(child), "%s%s%s", path, dot, key);
        if (json_object_get(after, key) == NULL)
            add_change(changes, child);
    }
}

/*
 * Descends into objects, and into equally long arrays of objects. Any other difference is reported
 * for the value as a whole.
 */
static void compare(struct changes *changes, const char *path, const json_t *before,
                    const json_t *after)
{
    if (json_equal(before, after))
        return;
    if (json_is_object(before) && json_is_object(after)) {
        compare_objects(changes, path, before, after);
        return;
    }
    if (!json_is_array(before) || !json_is_array(after) ||
        json_array_size(before) != json_array_size(after) ||
        !json_is_object(json_array_get(after, 0))) {
        add_change(changes, path);
        return;
    }
    char child[PATH_SIZE];
    for (size_t i = 0; i < json_array_size(after); i++) {
        (void)snprintf(child, sizeof(child), "%s[%zu]", path, i);
        compare(changes, child, json_array_get(before, i), json_array_get(after, i));
    }
}

static bool same_keys(const struct glbp_config *before, const struct glbp_config *after)
{
    if (before->auth.keys_n != after->auth.keys_n)
        return false;
    for (size_t i = 0; i < after->auth.keys_n; i++)
        if (memcmp(before->auth.keys[i].bytes, after->auth.keys[i].bytes, GLBP_KEY_LEN) != 0)
            return false;
    return true;
}

int glbp_config_changes(const struct glbp_config *before, const struct glbp_config *after,
                        FILE *out)
{
    struct changes changes = {.out = out};
    compare(&changes, "", before->source, after->source);
    if (changes.n == 0 && !same_keys(before, after))
        add_change(&changes, "the content of a key file");
    if (changes.n == 0 && !glbp_certificate_same(before->http.certificate, after->http.certificate))
        add_change(&changes, "the certificate");
    if (changes.n > CHANGES_MAX)
        (void)fprintf(out, " and %d more", changes.n - CHANGES_MAX);
    (void)fputs(changes.n == 0 ? "nothing changed\n" : "\n", out);
    return changes.n;
}

void glbp_config_print_deferred(const struct glbp_config *before, const struct glbp_config *after,
                                FILE *out)
{
    for (size_t i = 0; i < before->groups_n && i < after->groups_n; i++) {
        const struct glbp_group_config *core = &after->groups[i].core;
        if (core->id == before->groups[i].core.id && !core->preempt &&
            core->priority != before->groups[i].core.priority)
            (void)fprintf(out,
                          "groups[%zu].priority: takes effect at the next election; enable preempt "
                          "to apply it now\n",
                          i);
    }
}
