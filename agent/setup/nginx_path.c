/* What a location does to the path of a request. */
#include "agent/setup/nginx_path.h"

#include <ctype.h>
#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "agent/setup/nginx_query.h"
#include "agent/setup/text.h"

#define GROUPS_MAX 16

/* The query does not count, because it chooses no route. */
static bool uses_variable(const char *uri, const char *name)
{
    size_t len = strlen(name);
    for (const char *at = uri; *(at += strcspn(at, "$?")) == '$';) {
        at += at[1] == '{' ? 2 : 1;
        if (strncasecmp(at, name, len) == 0 &&
            (isdigit((unsigned char)name[0]) ||
             (!isalnum((unsigned char)at[len]) && at[len] != '_')))
            return true;
    }
    return false;
}

/* `group` is the text behind the opening parenthesis. */
static bool uses_group(const char *uri, const char *group, unsigned number)
{
    char name[64];
    if (sscanf(group, "?%*[P<']%63[A-Za-z0-9_]", name) == 1 && uses_variable(uri, name))
        return true;
    snprintf(name, sizeof(name), "%u", number);
    return uses_variable(uri, name);
}

/* Whether the pattern ends in ".*" or ".+", inside a group that the URI uses. */
static bool uses_last_capture(const char *uri, const char *pattern)
{
    const char *end = pattern + strlen(pattern);
    while (end > pattern && strchr("$)?/", end[-1]) != NULL)
        end--;
    if (end - pattern < 2 || end[-2] != '.' || strchr("*+", end[-1]) == NULL)
        return false;

    bool is_used[GROUPS_MAX] = {}; /* for each depth: this group, or one around it */
    unsigned depth = 0, number = 0;
    for (const char *at = pattern; at < end; at += *at == '\\' ? 2 : 1) {
        if (*at == ')' && depth > 0)
            depth--;
        if (*at != '(')
            continue;
        if (++depth == countof(is_used))
            return false;
        bool captures = at[1] != '?' || (strchr("P<'", at[2]) != NULL && at[2] != '\0' &&
                                         strchr("=!", at[3]) == NULL);
        number += captures;
        is_used[depth] = is_used[depth - 1] || (captures && uses_group(uri, at + 1, number));
    }
    return is_used[depth];
}

/* `pattern` is the one whose captures the URI can use. */
static bool has_suffix(const char *uri, const char *pattern)
{
    static const char *const paths[] = {"uri", "request_uri", "document_uri", "request_filename",
                                        "fastcgi_script_name"};
    for (size_t i = 0; i < countof(paths); i++)
        if (uses_variable(uri, paths[i]))
            return true;
    return uses_last_capture(uri, pattern);
}

static bool is_redirect(const struct glbp_directive *rewrite)
{
    const char *uri = glbp_nginx_word(rewrite, 2);
    return glbp_text_is_in(glbp_nginx_word(rewrite, 3), "redirect permanent") ||
           glbp_text_starts(uri, "http://") || glbp_text_starts(uri, "https://") ||
           glbp_text_starts(uri, "$scheme");
}

/* Once a rewrite has changed the path, any later one may match. */
static bool rewrites_keep_suffix(const struct glbp_directive *location, const char *path)
{
    bool is_changed = false;
    GLBP_EACH_CHILD (child, location) {
        const struct glbp_directive *end = glbp_nginx_is(child, "if") ? child->end : child + 1;
        for (const struct glbp_directive *each = child; each < end; each++) {
            const char *pattern = glbp_nginx_word(each, 1);
            if (!glbp_nginx_is(each, "rewrite") || is_redirect(each) ||
                (!is_changed && glbp_nginx_matches(pattern, false, path) == GLBP_VERDICT_NO))
                continue;
            if (!has_suffix(glbp_nginx_word(each, 2), pattern))
                return false;
            is_changed |= glbp_nginx_word(each, 3)[0] == '\0';
        }
    }
    return true;
}

/* nginx appends the rest of the path to the URI of a proxy_pass, unless that line has a variable.
 */
static bool pass_keeps_suffix(const struct glbp_directive *location)
{
    const struct glbp_directive *pass = glbp_nginx_own(location, "proxy_pass");
    const char *url = glbp_nginx_word(pass, 1);
    if (strchr(url, '$') == NULL)
        return strchr(url, '?') == NULL;

    char target[GLBP_NGINX_WORD_SIZE];
    const char *scheme_end = strstr(url, "://");
    const char *uri = scheme_end != NULL ? scheme_end + strlen("://") : url;
    uri += strlen(glbp_nginx_target(pass, target));
    if (glbp_text_ends(target, ":") && uri[0] == '$') /* the port is a variable */
        uri += 1 + strcspn(uri + 1, "/$");
    return uri[0] == '\0' || has_suffix(uri, glbp_nginx_location(location).path);
}

bool glbp_nginx_keeps_suffix(const struct glbp_directive *location, const char *path)
{
    const char *fallback = glbp_nginx_last_word(glbp_nginx_own(location, "try_files"));
    return (fallback[0] != '/' || has_suffix(fallback, glbp_nginx_location(location).path)) &&
           rewrites_keep_suffix(location, path) && pass_keeps_suffix(location);
}

const char *glbp_nginx_fixed_script(const struct glbp_directive *location)
{
    if (glbp_nginx_own(location, "fastcgi_pass") == NULL)
        return NULL;
    GLBP_EACH_OWN (each, glbp_nginx_source(location, "fastcgi_param"), "fastcgi_param")
        if (strcmp(glbp_nginx_word(each, 1), "SCRIPT_FILENAME") == 0 &&
            !has_suffix(glbp_nginx_word(each, 2), glbp_nginx_location(location).path))
            return glbp_nginx_word(each, 2);
    return NULL;
}
