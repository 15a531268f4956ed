/* Text -> JSON (jansson) -> draft (read.c) -> config (rules*.c). One list of mistakes runs through
 * all of it and decides at the end. */
#include "agent/config/config.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/base/json.h"
#include "agent/config/draft.h"
#include "agent/config/memory.h"
#include "agent/config/read.h"
#include "agent/config/rules.h"
#include "agent/config/syntax.h"
#include "proto/err.h"

#define FILE_MAX (4U << 20)

/* ---- text ---- */

/* jansson says what it expected; a hint says what people did. Its own words stay in front. */
static void syntax_mistake(struct glbp_mistakes *mistakes, const json_error_t *error)
{
    const char *hint = glbp_syntax_hint(mistakes->text, mistakes->len, error);
    glbp_mistake_at(mistakes,
                    (struct glbp_position){
                        .line = error->line > 0 ? (unsigned)error->line : 1,
                        .column = error->column > 0 ? (unsigned)error->column : 1,
                    },
                    "%s%s", error->text, hint);
}

/* A copy in which the lines that begin with // are blank, so that all else keeps its place. No
 * string of JSON goes over a line end, so none of these lines is a part of one. */
static char *without_comments(const char *text, size_t len)
{
    char *copy = malloc(len + 1);
    bool comment = false;
    if (copy == NULL)
        return NULL;
    for (size_t i = 0, begin = 0; i < len; i++) {
        if (text[i] == '\n')
            comment = false;
        else if (i == begin)
            comment = len - i > 1 && text[i] == '/' && text[i + 1] == '/';
        if (text[i] == '\n' || (i == begin && strchr(" \t", text[i]) != NULL))
            begin = i + 1;
        copy[i] = comment && text[i] != '\r' ? ' ' : text[i];
    }
    copy[len] = '\0';
    return copy;
}

/* The parsed text, or NULL and one mistake: behind the first one nothing can be trusted. */
static json_t *parse(struct glbp_mistakes *mistakes)
{
    static const char utf16[] = "is not UTF-8 text (UTF-16?): save the file as UTF-8";
    const char *nul = memchr(mistakes->text, '\0', mistakes->len);
    if (mistakes->len == 0) {
        glbp_mistake(mistakes, NULL, "the file is empty: write {} to use the defaults");
        return NULL;
    }
    /* jansson takes a NUL for white space, and position.c works on strings of C. */
    if (nul != NULL || (mistakes->len >= 2 && (memcmp(mistakes->text, "\xff\xfe", 2) == 0 ||
                                               memcmp(mistakes->text, "\xfe\xff", 2) == 0))) {
        glbp_mistake_at(mistakes,
                        glbp_position_at(mistakes->text, mistakes->len,
                                         nul == NULL ? 0 : (size_t)(nul - mistakes->text)),
                        utf16);
        return NULL;
    }
    json_error_t error;
    json_t *json = glbp_json_load(mistakes->text, mistakes->len, JSON_REJECT_DUPLICATES, &error);
    if (json == NULL && error.text[0] == '\0')
        mistakes->no_memory = true;
    else if (json == NULL)
        syntax_mistake(mistakes, &error);
    return json;
}

/* ---- the whole ---- */

/* json NULL: the defaults. Takes mistakes along and tells them. */
static int build(json_t *json, const char *path, struct glbp_mistakes *mistakes, FILE *errors,
                 struct glbp_config **ret)
{
    struct glbp_draft draft = {.json = json, .config = glbp_config_new()};
    if (draft.config == NULL) {
        mistakes->no_memory = true;
        return glbp_mistakes_tell(mistakes, errors);
    }
    if (path != NULL)
        draft.config->path = glbp_mistakes_copy(mistakes, path);
    glbp_read(&draft, mistakes);
    if (!mistakes->no_memory)
        glbp_rules(&draft, mistakes);
    draft.config->notices = mistakes->notices;
    int n = glbp_mistakes_tell(mistakes, errors);
    glbp_draft_fini(&draft);
    if (n > 0) {
        glbp_config_unref(draft.config);
        return n;
    }
    /* The table of keys and the rules are stricter than the core, or one of them is wrong. */
    for (size_t i = 0; i < draft.config->groups_n; i++)
        GLBP_ASSERT(glbp_config_check(&draft.config->groups[i].core) == 0);
    draft.config->source = json_incref(json);
    *ret = draft.config;
    return 0;
}

int glbp_config_parse(const char *text, size_t len, const char *name, FILE *errors,
                      struct glbp_config **ret)
{
    size_t bom = len >= 3 && memcmp(text, "\xef\xbb\xbf", 3) == 0 ? 3 : 0;
    char *plain = without_comments(text + bom, len - bom);
    struct glbp_mistakes mistakes = {
        .name = name, .text = plain, .len = len - bom, .no_memory = plain == NULL};
    json_t *json = plain != NULL ? parse(&mistakes) : NULL;
    int n = json != NULL ? build(json, name, &mistakes, errors, ret)
                         : glbp_mistakes_tell(&mistakes, errors);
    json_decref(json);
    free(plain);
    return n;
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

int glbp_config_load(const char *path, FILE *errors, struct glbp_config **ret)
{
    struct glbp_mistakes mistakes = {.name = path == NULL ? "built-in defaults" : path};
    char *text = NULL;
    size_t len = 0;
    if (path == NULL)
        return build(NULL, NULL, &mistakes, errors, ret);
    int result = read_file(path, &text, &len);
    if (result != 0 || text == NULL) {
        glbp_mistake(&mistakes, NULL, "cannot be read: %s", strerror(result));
        return glbp_mistakes_tell(&mistakes, errors);
    }
    result = glbp_config_parse(text, len, path, errors, ret);
    free(text);
    return result;
}

void glbp_config_warn(const struct glbp_config *config, FILE *out)
{
    if (config->notices != NULL)
        (void)fputs(config->notices, out);
    for (size_t i = 0; i < config->groups_n; i++) {
        for (size_t k = 0; k < config->groups[i].checks_n; k++) {
            const struct glbp_check_config *check = &config->groups[i].checks[k];
            if (check->kind == GLBP_CHECK_EXEC && access(check->target, X_OK) != 0)
                (void)fprintf(
                    out, "warning: groups[%zu].checks[%zu].exec: %s: %s, so this check fails\n", i,
                    k, check->target, strerror(errno));
        }
    }
}
