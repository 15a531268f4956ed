/*
 * Loads a config in stages: text -> JSON (jsonc.c) -> canonical JSON (normalize.c) -> draft
 * (read.c) -> config (rules*.c). All stages add to one list of errors.
 */
#include "agent/config/config.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/config/draft.h"
#include "agent/config/jsonc.h"
#include "agent/config/memory.h"
#include "agent/config/normalize.h"
#include "agent/config/read.h"
#include "agent/config/rules.h"
#include "proto/err.h"

#define FILE_MAX (4U << 20)

/* Fills a new draft from the parsed file. */
static void make_draft(json_t *json, struct glbp_errors *collected, struct glbp_draft *ret)
{
    struct glbp_normalizer normalizer = {.errors = collected};
    *ret = (struct glbp_draft){.config = glbp_config_new()};
    collected->no_memory |= ret->config == NULL;
    if (ret->config != NULL) {
        ret->config->path = glbp_errors_copy(collected, collected->name);
        ret->config->source = glbp_normalize(&normalizer, json);
        ret->json = ret->config->source;
        ret->config->uses_host_name =
            normalizer.has_host_name || json_object_get(ret->json, "node") == NULL;
    }
    if (!collected->no_memory)
        glbp_read(ret, collected);
    if (!collected->no_memory)
        glbp_rules(ret, collected);
}

/* What the caller gets of a file whose settings have errors. */
enum leniency { VALID_ONLY, INVALID_TOO };

/* Builds a config from `json`. Prints the errors and returns their number. */
static int build(json_t *json, enum leniency leniency, struct glbp_errors *collected, FILE *errors,
                 struct glbp_config **ret)
{
    struct glbp_draft draft;
    make_draft(json, collected, &draft);
    glbp_draft_fini(&draft);
    if (draft.config == NULL || collected->no_memory || collected->n > 0) {
        if (leniency == INVALID_TOO && !collected->no_memory)
            *ret = draft.config;
        else
            glbp_config_unref(draft.config);
        return glbp_errors_report(collected, errors);
    }
    /* Validation here must be at least as strict as the protocol's. */
    for (size_t i = 0; i < draft.config->groups_n; i++)
        GLBP_ASSERT(glbp_config_check(&draft.config->groups[i].core) == 0);
    draft.config->notices = collected->notices;
    *ret = draft.config;
    return 0;
}

static int parse(const char *text, size_t len, const char *name, enum leniency leniency,
                 FILE *errors, struct glbp_config **ret)
{
    struct glbp_errors collected = {.name = name};
    char *plain;
    json_t *json = glbp_jsonc_parse(text, len, &collected, &plain);
    int n = json != NULL ? build(json, leniency, &collected, errors, ret)
                         : glbp_errors_report(&collected, errors);
    json_decref(json);
    free(plain);
    return n;
}

int glbp_config_parse(const char *text, size_t len, const char *name, FILE *errors,
                      struct glbp_config **ret)
{
    return parse(text, len, name, VALID_ONLY, errors, ret);
}

/* Read as a stream: the file may be a pipe. Returns 0 or an errno. */
static int read_file(const char *path, char **ret, size_t *ret_len)
{
    FILE *file = fopen(path, "re");
    char *text = file == NULL ? NULL : malloc(FILE_MAX + 1);
    if (file == NULL)
        return errno;
    int result;
    if (text == NULL) {
        result = ENOMEM;
        goto fail;
    }
    size_t len = fread(text, 1, FILE_MAX + 1, file);
    result = ferror(file) ? errno : 0;
    if (result == 0 && len > FILE_MAX)
        result = EFBIG;
    if (result != 0)
        goto fail;
    fclose(file);
    *ret = text;
    *ret_len = len;
    return 0;

fail:
    free(text);
    fclose(file);
    return result;
}

static int load(const char *path, enum leniency leniency, FILE *errors, struct glbp_config **ret)
{
    struct glbp_errors collected = {.name = path};
    char *text = NULL;
    size_t len = 0;
    int result = read_file(path, &text, &len);
    if (result != 0 || text == NULL) {
        glbp_errors_add(&collected, NULL, "cannot be read: %s",
                        result == EFBIG ? "it is larger than 4 MiB" : strerror(result));
        return glbp_errors_report(&collected, errors);
    }
    result = parse(text, len, path, leniency, errors, ret);
    free(text);
    return result;
}

int glbp_config_load(const char *path, FILE *errors, struct glbp_config **ret)
{
    return load(path, VALID_ONLY, errors, ret);
}

int glbp_config_inspect(const char *path, FILE *errors, struct glbp_config **ret)
{
    return load(path, INVALID_TOO, errors, ret);
}

void glbp_config_warn(const struct glbp_config *config, FILE *out)
{
    if (config->notices != NULL)
        (void)fputs(config->notices, out);
    for (size_t i = 0; i < config->groups_n; i++) {
        for (size_t k = 0; k < config->groups[i].checks_n; k++) {
            const struct glbp_check_config *check = &config->groups[i].checks[k];
            if (!glbp_check_traits(check->kind).runs_program || access(check->target, X_OK) == 0)
                continue;

            /* Arguments that were written into the path may include a password. */
            int len = (int)strcspn(check->target, " ");
            (void)fprintf(
                out, "warning: groups[%zu].checks[%zu].exec: %.*s%s: %s, so this check fails\n", i,
                k, len, check->target, check->target[len] != '\0' ? " ..." : "", strerror(errno));
        }
    }
}
