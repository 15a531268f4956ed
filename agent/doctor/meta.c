/* Reads a page's head as the HTML standard's tokenizer does, and stops at whatever may end the
 * head. The functions that return a position return NULL to stop the search. */
#include "agent/doctor/meta.h"

#include <ctype.h>
#include <stdcountof.h>
#include <string.h>
#include <strings.h>

#define SPACE    " \t\n\f\r"
#define NAME_END SPACE "/>"

/* A name or a value in the page. `at` is NULL if it is absent. */
struct word {
    const char *at;
    size_t len;
};

struct tag {
    struct word name, http_equiv, content;
};

static bool begins(const char *at, const char *prefix)
{
    return strncasecmp(at, prefix, strlen(prefix)) == 0;
}

static bool is_word(struct word word, const char *text)
{
    return word.at != NULL && word.len == strlen(text) && begins(word.at, text);
}

/* ---- Tags. ---- */

/* `at` follows an attribute's name. An attribute without "=" has an empty value. */
static const char *read_value(const char *at, struct word *ret)
{
    at += strspn(at, SPACE);
    if (*at != '=') {
        *ret = (struct word){at, 0};
        return at;
    }
    at += 1 + strspn(at + 1, SPACE);
    if (*at != '"' && *at != '\'') {
        *ret = (struct word){at, strcspn(at, SPACE ">")};
        return at + ret->len;
    }
    const char *quote = strchr(at + 1, *at);
    if (quote == NULL)
        return NULL;
    *ret = (struct word){at + 1, (size_t)(quote - at - 1)};
    return quote + 1;
}

/* `at` is the tag's name. Of two attributes with one name, the first counts. */
static const char *read_tag(const char *at, struct tag *ret)
{
    struct tag tag = {.name = {at, strcspn(at, NAME_END)}};
    at += tag.name.len;
    for (at += strspn(at, SPACE "/"); *at != '>'; at += strspn(at, SPACE "/")) {
        if (*at == '\0')
            return NULL;
        struct word name = {at, 1 + strcspn(at + 1, NAME_END "=")}, value;
        at = read_value(at + name.len, &value);
        if (at == NULL)
            return NULL;
        if (is_word(name, "http-equiv") && tag.http_equiv.at == NULL)
            tag.http_equiv = value;
        if (is_word(name, "content") && tag.content.at == NULL)
            tag.content = value;
    }
    *ret = tag;
    return at + 1;
}

/* `at` follows "<!--". */
static const char *skip_comment(const char *at)
{
    if (begins(at, ">") || begins(at, "->"))
        return strchr(at, '>') + 1;
    for (; *at != '\0'; at++)
        if (begins(at, "-->") || begins(at, "--!>"))
            return strchr(at, '>') + 1;
    return NULL;
}

/* Skips the text of an element, and its end tag. In a script, "<!--" can hide the next end tag. */
static const char *skip_text(const char *at, const char *element)
{
    for (; (at = strchr(at, '<')) != NULL; at++) {
        if (strcmp(element, "script") == 0 && begins(at, "<!--"))
            return NULL;
        struct tag end;
        if (at[1] == '/' && begins(at + 2, element) &&
            strchr(NAME_END, at[2 + strlen(element)]) != NULL)
            return read_tag(at + 2, &end);
    }
    return NULL;
}

/* ---- Policies. ---- */

/* The length of the character reference for an apostrophe at `at`, or 0. Templates write these. */
static size_t apostrophe_length(const char *at)
{
    static const char *const references[] = {"&#39;", "&#039;", "&#x27;", "&apos;"};
    for (size_t i = 0; i < countof(references); i++)
        if (strncmp(at, references[i], strlen(references[i])) == 0)
            return strlen(references[i]);
    return 0;
}

/* Leaves out a policy with another character reference, or with a comma, at which only some
 * browsers split it. */
static void write_policy(struct word content, FILE *out)
{
    for (size_t i = 0; i < content.len; i++)
        if (content.at[i] == ',' ||
            (content.at[i] == '&' && apostrophe_length(content.at + i) == 0))
            return;
    for (size_t i = 0; i < content.len;) {
        size_t len = apostrophe_length(content.at + i);
        (void)fputc(len > 0 ? '\'' : content.at[i], out);
        i += len > 0 ? len : 1;
    }
    (void)fputc(',', out);
}

/* `at` is the name in a start tag. */
static const char *read_element(const char *at, FILE *out)
{
    static const char *const without_text[] = {"html", "head", "base", "link", "meta"};
    static const char *const with_text[] = {"title", "style", "script", "noscript"};
    struct tag tag;
    at = read_tag(at, &tag);
    if (at == NULL)
        return NULL;

    if (is_word(tag.name, "meta") && is_word(tag.http_equiv, "Content-Security-Policy"))
        write_policy(tag.content, out);
    for (size_t i = 0; i < countof(without_text); i++)
        if (is_word(tag.name, without_text[i]))
            return at;
    for (size_t i = 0; i < countof(with_text); i++)
        if (is_word(tag.name, with_text[i]))
            return skip_text(at, with_text[i]);
    return NULL;
}

static const char *read_next(const char *at, FILE *out)
{
    at += strspn(at, SPACE);
    if (begins(at, "<!--"))
        return skip_comment(at + strlen("<!--"));
    if (begins(at, "<!") || begins(at, "<?")) { /* such as the doctype */
        const char *end = strchr(at, '>');
        return end != NULL ? end + 1 : NULL;
    }
    return at[0] == '<' && isalpha((unsigned char)at[1]) ? read_element(at + 1, out) : NULL;
}

void glbp_meta_write_policies(const char *html, FILE *out)
{
    static const char byte_order_mark[] = "\xef\xbb\xbf";
    const char *at = begins(html, byte_order_mark) ? html + strlen(byte_order_mark) : html;
    while (at != NULL)
        at = read_next(at, out);
}
