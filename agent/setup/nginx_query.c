/* What nginx's directives mean: inheritance, the targets of requests, and conditions. */
#include "agent/setup/nginx_query.h"

#include <stdcountof.h>
#include <stdio.h>
#include <string.h>

#include "agent/setup/text.h"

bool glbp_nginx_is(const struct glbp_directive *directive, const char *names)
{
    return directive != NULL && glbp_text_is_in(directive->words[0], names);
}

const char *glbp_nginx_word(const struct glbp_directive *directive, size_t i)
{
    return directive != NULL && i < directive->words_n ? directive->words[i] : "";
}

const char *glbp_nginx_last_word(const struct glbp_directive *directive)
{
    return directive != NULL ? directive->words[directive->words_n - 1] : "";
}

bool glbp_nginx_has_word(const struct glbp_directive *directive, const char *word)
{
    for (size_t i = 1; directive != NULL && i < directive->words_n; i++)
        if (strcasecmp(directive->words[i], word) == 0)
            return true;
    return false;
}

/* ---- Inheritance. ---- */

const struct glbp_directive *glbp_nginx_own_with(const struct glbp_directive *block,
                                                 const char *name, const char *argument)
{
    GLBP_EACH_OWN (each, block, name)
        if (strcasecmp(glbp_nginx_word(each, 1), argument) == 0)
            return each;
    return NULL;
}

const struct glbp_directive *glbp_nginx_source(const struct glbp_directive *block, const char *name)
{
    while (block != NULL && glbp_nginx_own(block, name) == NULL)
        block = block->parent;
    return block;
}

const struct glbp_directive *glbp_nginx_applied(const struct glbp_directive *block,
                                                const char *name)
{
    return glbp_nginx_own(glbp_nginx_source(block, name), name);
}

const struct glbp_directive *glbp_nginx_applied_with(const struct glbp_directive *block,
                                                     const char *name, const char *argument)
{
    return glbp_nginx_own_with(glbp_nginx_source(block, name), name, argument);
}

const struct glbp_directive *glbp_nginx_enabled(const struct glbp_directive *block,
                                                const char *name)
{
    const struct glbp_directive *found = glbp_nginx_applied(block, name);
    return strcmp(glbp_nginx_word(found, 1), "off") == 0 ? NULL : found;
}

const struct glbp_directive *glbp_nginx_added_header(const struct glbp_directive *block,
                                                     const char *header)
{
    for (; block != NULL; block = block->parent) {
        const struct glbp_directive *found = glbp_nginx_own_with(block, "add_header", header);
        const char *mode = glbp_nginx_word(glbp_nginx_applied(block, "add_header_inherit"), 1);
        bool inherits = strcmp(mode, "merge") == 0 ||
                        (strcmp(mode, "off") != 0 && glbp_nginx_own(block, "add_header") == NULL);
        if (found != NULL || !inherits)
            return found;
    }
    return NULL;
}

/* ---- Locations. ---- */

const struct glbp_directive *glbp_nginx_pass(const struct glbp_directive *location)
{
    static const char *const names[] = {"proxy_pass", "fastcgi_pass", "uwsgi_pass", "scgi_pass",
                                        "grpc_pass"};
    const struct glbp_directive *pass = NULL;
    for (size_t i = 0; i < countof(names) && pass == NULL; i++)
        pass = glbp_nginx_own(location, names[i]);
    return pass;
}

const char *glbp_nginx_target(const struct glbp_directive *pass, char ret[GLBP_NGINX_WORD_SIZE])
{
    const char *target = glbp_nginx_word(pass, 1), *scheme_end = strstr(target, "://");
    if (scheme_end != NULL)
        target = scheme_end + strlen("://");

    /* A variable at the start is the whole target. A socket's path ends at a second colon. */
    size_t len = strspn(target, "$");
    len += strcspn(target + len, "/$");
    const char *colon = strchr(target, ':');
    if (colon != NULL && glbp_text_starts(target, "unix:"))
        len = (size_t)(strchrnul(colon + 1, ':') - target);
    snprintf(ret, GLBP_NGINX_WORD_SIZE, "%.*s", (int)len, target);
    return ret;
}

const struct glbp_directive *glbp_nginx_upstream_of(const struct glbp_nginx_tree *tree,
                                                    const struct glbp_directive *pass)
{
    char target[GLBP_NGINX_WORD_SIZE];
    return pass == NULL ? NULL : glbp_nginx_upstream(tree, glbp_nginx_target(pass, target));
}

bool glbp_nginx_is_localhost(const char *address)
{
    size_t len = strlen("localhost");
    return strncasecmp(address, "localhost", len) == 0 &&
           (address[len] == '\0' || address[len] == ':');
}

bool glbp_nginx_is_loopback(const char *address)
{
    bool is_numeric = address[strspn(address, "0123456789.:")] == '\0';
    return glbp_nginx_is_localhost(address) || glbp_text_starts(address, "[::1]") ||
           (glbp_text_starts(address, "127.") && is_numeric);
}

struct glbp_location glbp_nginx_location(const struct glbp_directive *location)
{
    const char *first = glbp_nginx_word(location, 1), *path = glbp_nginx_word(location, 2);
    if (path[0] == '\0') /* the modifier needs no space after it */
        path = first + strspn(first, "=^~*");
    return (struct glbp_location){
        .kind = first[0] == '='   ? GLBP_LOCATION_EXACT
                : first[0] == '~' ? GLBP_LOCATION_PATTERN
                : first[0] == '@' ? GLBP_LOCATION_NAMED
                                  : GLBP_LOCATION_PREFIX,
        .path = path,
    };
}

/* ---- Conditions. ---- */

/* Each parenthesis is a word by itself, or part of its neighbour. */
struct glbp_nginx_condition glbp_nginx_condition(const struct glbp_directive *block)
{
    bool has_space = strcmp(glbp_nginx_word(block, 1), "(") == 0;
    size_t first = has_space ? 2 : 1;
    const char *variable = glbp_nginx_word(block, first);
    const char *comparison = glbp_nginx_word(block, first + 1);
    const char *operand = glbp_nginx_word(block, first + 2);

    struct glbp_nginx_condition condition = {.variable = variable + (variable[0] == '('),
                                             .is_negated = comparison[0] == '!'};
    comparison += condition.is_negated;
    condition.comparison = glbp_text_is_in(comparison, "= ~ ~*") ? comparison : "";

    size_t len = strlen(operand);
    if (len > 0 && glbp_nginx_word(block, first + 3)[0] == '\0')
        len--;
    snprintf(condition.operand, sizeof(condition.operand), "%.*s", (int)len, operand);
    return condition;
}

enum glbp_verdict glbp_nginx_holds_for(const struct glbp_directive *block, const char *method)
{
    struct glbp_nginx_condition condition = glbp_nginx_condition(block);
    if (strcasecmp(condition.variable, "$request_method") != 0 || condition.comparison[0] == '\0' ||
        condition.operand[0] == '$')
        return GLBP_VERDICT_UNKNOWN;

    enum glbp_verdict verdict =
        strcmp(condition.operand, method) == 0 ? GLBP_VERDICT_YES : GLBP_VERDICT_NO;
    if (condition.comparison[0] == '~')
        verdict = glbp_nginx_matches(condition.operand, condition.comparison[1] == '*', method);
    if (verdict == GLBP_VERDICT_UNKNOWN || !condition.is_negated)
        return verdict;
    return verdict == GLBP_VERDICT_YES ? GLBP_VERDICT_NO : GLBP_VERDICT_YES;
}
