/* Matches nginx's regular expressions, which are PCRE's, by translating them for regcomp(). */
#include <ctype.h>
#include <regex.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/setup/memory.h"
#include "agent/setup/nginx_query.h"
#include "agent/setup/text.h"

/* regcomp() copies what a quantifier repeats, and its work is exponential in the number of anchors
 * and quantifiers. Each of those multiplies a pattern's cost, but alternatives only add theirs. */
#define COST_MAX  (1U << 16)
#define DEPTH_MAX 32

struct translation {
    const char *at;
    FILE *out;
    size_t cost; /* of the current alternative */
    unsigned depth;
    bool ignores_case;
};

/* Each function consumes one construct, and returns false if POSIX lacks it. */

/* A shorthand such as \d, as the contents of a bracket expression, or NULL. */
static const char *class_of(char letter)
{
    return letter == 'd'   ? "0-9"
           : letter == 'w' ? "[:alnum:]_"
           : letter == 's' ? "[:space:]"
                           : NULL;
}

static bool translate_escape(struct translation *t)
{
    char c = t->at[1];
    const char *class = class_of((char)tolower((unsigned char)c));
    if (c == '\0' || (class == NULL && isalnum((unsigned char)c)))
        return false;
    t->at += 2;
    if (class != NULL)
        fprintf(t->out, "[%s%s]", isupper((unsigned char)c) ? "^" : "", class);
    else
        fprintf(t->out, strchr(".[]()*+?{}|^$\\", c) != NULL ? "\\%c" : "%c", c);
    return true;
}

/* POSIX has no escapes between brackets, so a hyphen that is no range moves to the end. */
static bool translate_brackets(struct translation *t)
{
    bool has_hyphen = false, follows_letter = false;
    fputc(*t->at++, t->out);
    while (*t->at != ']') {
        bool is_escaped = *t->at == '\\';
        t->at += is_escaped;
        char c = *t->at++;
        const char *class = is_escaped ? class_of(c) : NULL;
        if (c == '\0' || c == '[' || (is_escaped && class == NULL && strchr("._-/:", c) == NULL))
            return false;

        bool is_range = c == '-' && !is_escaped && follows_letter && isalnum((unsigned char)*t->at);
        follows_letter = !is_escaped && isalnum((unsigned char)c);
        if (class != NULL)
            fputs(class, t->out);
        else if (c == '-' && !is_range)
            has_hyphen = true;
        else
            fputc(c, t->out);
    }
    t->at++;
    fputs(has_hyphen ? "-]" : "]", t->out);
    return true;
}

static bool translate_alternatives(struct translation *t);

/* A name, or the mark that a group captures nothing, does not change what it matches. */
static bool translate_group(struct translation *t)
{
    if (glbp_text_starts(t->at, "(?i)")) {
        t->ignores_case = true;
        t->at += strlen("(?i)");
        return true;
    }

    fputc(*t->at++, t->out);
    if (*t->at == '?') {
        int len = 0;
        (void)sscanf(t->at, "?%*[P<']%*[A-Za-z0-9_]%*1[>']%n", &len);
        if (t->at[1] == ':')
            len = 2;
        if (len == 0)
            return false;
        t->at += len;
    }
    if (++t->depth > DEPTH_MAX || !translate_alternatives(t) || *t->at != ')')
        return false;
    t->depth--;
    fputc(*t->at++, t->out);
    return true;
}

/* A lazy quantifier matches the same texts as a greedy one. */
static bool translate_quantifier(struct translation *t)
{
    size_t len = 1, copies_n = 2;
    if (*t->at == '{') {
        len = 1 + strspn(t->at + 1, "0123456789,");
        if (t->at[len++] != '}' || len > strlen("{123,123}"))
            return false;
        for (const char *number = t->at; number < t->at + len; number++)
            if (*number == '{' || *number == ',')
                copies_n += strtoul(number + 1, NULL, 10);
    }
    t->cost *= copies_n;
    fwrite(t->at, 1, len, t->out);
    t->at += len + (t->at[len] == '?');
    return *t->at == '\0' || strchr("*+?{", *t->at) == NULL;
}

static bool translate_next(struct translation *t)
{
    switch (*t->at) {
    case '\\':
        return translate_escape(t);
    case '[':
        return translate_brackets(t);
    case '(':
        return translate_group(t);
    case '*':
    case '+':
    case '?':
    case '{':
        return translate_quantifier(t);
    default:
        t->cost *= strchr("^$", *t->at) != NULL ? 2 : 1;
        fputc(*t->at++, t->out);
        return true;
    }
}

/* Stops at the end of the pattern, or of the current group. */
static bool translate_alternatives(struct translation *t)
{
    size_t outer_cost = t->cost, earlier_cost = 0;
    t->cost = 1;
    while (*t->at != '\0' && *t->at != ')') {
        if (*t->at == '|') {
            earlier_cost += t->cost - 1;
            t->cost = 1;
        }
        if (!translate_next(t) || earlier_cost + t->cost > COST_MAX / outer_cost)
            return false;
    }
    t->cost = outer_cost * (earlier_cost + t->cost);
    return true;
}

enum glbp_verdict glbp_nginx_matches(const char *pattern, bool ignores_case, const char *text)
{
    char *posix = NULL;
    size_t len;
    struct translation t = {.at = pattern,
                            .out = glbp_setup_require(open_memstream(&posix, &len)),
                            .cost = 1 + strlen(pattern) / 8,
                            .ignores_case = ignores_case};
    bool is_known = strlen(pattern) < GLBP_NGINX_PATTERN_SIZE - 1 && translate_alternatives(&t) &&
                    *t.at == '\0';
    is_known &= fclose(t.out) == 0;

    enum glbp_verdict verdict = GLBP_VERDICT_UNKNOWN;
    regex_t compiled;
    int flags = REG_EXTENDED | REG_NOSUB | (t.ignores_case ? REG_ICASE : 0);
    if (is_known && regcomp(&compiled, posix, flags) == 0) {
        verdict = regexec(&compiled, text, 0, NULL, 0) == 0 ? GLBP_VERDICT_YES : GLBP_VERDICT_NO;
        regfree(&compiled);
    }
    free(posix);
    return verdict;
}
