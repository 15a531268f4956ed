/* Splits one of nginx's files into statements, as nginx does. */
#include "agent/setup/nginx_scan.h"

#include <stdlib.h>
#include <string.h>

#include "agent/setup/memory.h"

#define LUA_SUFFIX "_by_lua_block"

/* The words of a statement, each followed by a NUL. */
struct letters {
    char *items;
    size_t n, words_n;
};

static bool is_among(char c, const char *set)
{
    return c != '\0' && strchr(set, c) != NULL;
}

/* The byte that many places ahead, or NUL beyond the text. */
static char peek(const struct glbp_nginx_scanner *scanner, size_t ahead)
{
    if (ahead >= (size_t)(scanner->end - scanner->at))
        return '\0';
    return scanner->at[ahead];
}

static void skip(struct glbp_nginx_scanner *scanner, size_t n)
{
    for (; n > 0 && scanner->at < scanner->end; n--)
        scanner->line += *scanner->at++ == '\n';
}

static void skip_to_line_end(struct glbp_nginx_scanner *scanner)
{
    while (scanner->at < scanner->end && *scanner->at != '\n')
        scanner->at++;
}

/* ---- Lua, in whose strings and comments a brace does not count. ---- */

/* The length of a bracket such as "[==[" or "]]" that begins here, or 0. */
static size_t long_bracket(const struct glbp_nginx_scanner *scanner, char bracket)
{
    if (peek(scanner, 0) != bracket)
        return 0;
    size_t len = 1;
    while (peek(scanner, len) == '=')
        len++;
    return peek(scanner, len) == bracket ? len + 1 : 0;
}

static void skip_long_string(struct glbp_nginx_scanner *scanner, size_t bracket_len)
{
    skip(scanner, bracket_len);
    while (scanner->at < scanner->end && long_bracket(scanner, ']') != bracket_len)
        skip(scanner, 1);
    skip(scanner, bracket_len);
}

static void skip_short_string(struct glbp_nginx_scanner *scanner, char quote)
{
    skip(scanner, 1);
    while (scanner->at < scanner->end && *scanner->at != quote && *scanner->at != '\n')
        skip(scanner, *scanner->at == '\\' ? 2 : 1);
    skip(scanner, 1);
}

static void skip_lua_block(struct glbp_nginx_scanner *scanner)
{
    for (size_t depth = 1; depth > 0 && scanner->at < scanner->end;) {
        bool is_comment = peek(scanner, 0) == '-' && peek(scanner, 1) == '-';
        skip(scanner, is_comment ? 2 : 0);

        char c = peek(scanner, 0);
        size_t bracket_len = long_bracket(scanner, '[');
        if (bracket_len > 0) {
            skip_long_string(scanner, bracket_len);
        } else if (is_comment) {
            skip_to_line_end(scanner);
        } else if (is_among(c, "\"'")) {
            skip_short_string(scanner, c);
        } else {
            depth += c == '{';
            depth -= c == '}';
            skip(scanner, 1);
        }
    }
}

/* ---- Words. ---- */

static void add_letter(struct letters *letters, char c)
{
    letters->items = glbp_setup_grow(letters->items, letters->n, 1);
    letters->items[letters->n++] = c;
}

/* A NUL would end the word early. */
static void take_letter(struct glbp_nginx_scanner *scanner, struct letters *letters)
{
    if (scanner->at == scanner->end)
        return;
    add_letter(letters, (char)(*scanner->at == '\0' ? '?' : *scanner->at));
    skip(scanner, 1);
}

/* Without quotes, "}" and "#" belong to a word that has begun, and so does the "{" of "${". */
static void take_word(struct glbp_nginx_scanner *scanner, struct letters *letters)
{
    const char quote[] = {*scanner->at, '\0'};
    bool is_quoted = is_among(quote[0], "\"'");
    skip(scanner, is_quoted);

    while (scanner->at < scanner->end && !is_among(*scanner->at, is_quoted ? quote : " \t\r\n;{")) {
        char c = *scanner->at, next = peek(scanner, 1);
        if (c == '\\' && is_among(next, "\"'\\"))
            skip(scanner, 1);
        else if (c == '\\' || (c == '$' && next == '{'))
            take_letter(scanner, letters);
        take_letter(scanner, letters);
    }

    skip(scanner, is_quoted);
    add_letter(letters, '\0');
    letters->words_n++;
}

/* The array of pointers, followed by the letters. */
static char **pack_words(const struct letters *letters)
{
    char **words = glbp_setup_require(malloc(letters->words_n * sizeof(*words) + letters->n));
    char *word = memcpy(words + letters->words_n, letters->items, letters->n);
    for (size_t i = 0; i < letters->words_n; i++) {
        words[i] = word;
        word += strlen(word) + 1;
    }
    return words;
}

static bool opens_lua(const char *name)
{
    const char *suffix = strstr(name, LUA_SUFFIX);
    return suffix != NULL && strcmp(suffix, LUA_SUFFIX) == 0;
}

bool glbp_nginx_scan(struct glbp_nginx_scanner *scanner, struct glbp_nginx_statement *ret)
{
    struct letters letters = {};
    while (scanner->at < scanner->end && !is_among(*scanner->at, ";{}")) {
        if (is_among(*scanner->at, " \t\r\n"))
            skip(scanner, 1);
        else if (*scanner->at == '#')
            skip_to_line_end(scanner);
        else
            take_word(scanner, &letters);
    }

    bool is_complete = scanner->at < scanner->end;
    if (is_complete) {
        *ret = (struct glbp_nginx_statement){
            .ending = *scanner->at++,
            .line = scanner->line,
            .words_n = letters.words_n,
            .words = letters.items != NULL ? pack_words(&letters) : NULL,
        };
        if (ret->ending == '{' && letters.items != NULL && opens_lua(letters.items)) {
            skip_lua_block(scanner);
            ret->ending = ';';
        }
    }
    free(letters.items);
    return is_complete;
}
