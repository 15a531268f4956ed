/* What the rules print for the shell: findings with a kind, and facts. */
#include "agent/setup/findings.h"

#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "agent/cli/client.h"
#include "agent/setup/memory.h"

#define QUOTES_MAX 20 /* further ones are only counted */

/* reader.sh reads these. */
static const char *const KIND_NAMES[] = {
    [GLBP_FINDING_PROBLEM] = "problem", [GLBP_FINDING_LAYOUT] = "layout",
    [GLBP_FINDING_NOTE] = "note",       [GLBP_FINDING_CHANGE] = "change",
    [GLBP_FINDING_RESTART] = "restart",
};

/* A site's text must neither control the terminal nor begin a line of its own. */
static char *make_one_line(char *text)
{
    for (char *space = text; (space = strpbrk(space, "\t\r\n")) != NULL;)
        *space = ' ';
    glbp_ctl_make_printable(text);
    return text;
}

static FILE *open_text(char **ret, size_t *ret_len)
{
    return glbp_setup_require(open_memstream(ret, ret_len));
}

static void close_text(FILE *text)
{
    if (fclose(text) != 0)
        glbp_setup_require(NULL);
}

void glbp_findings_init(struct glbp_findings *findings, FILE *out)
{
    *findings = (struct glbp_findings){.out = out, .quotes = glbp_setup_require(json_object())};
}

void glbp_findings_fini(struct glbp_findings *findings)
{
    json_decref(findings->quotes);
}

void glbp_findings_quote_as(struct glbp_findings *findings, const struct glbp_directive *directive,
                            const char *text)
{
    char *quote = glbp_setup_format("\"%s\" (%s:%u)", text, directive->file, directive->line);
    glbp_setup_table_add(findings->quotes, make_one_line(quote), 0);
    free(quote);
}

void glbp_findings_quote(struct glbp_findings *findings, const struct glbp_directive *directive)
{
    if (directive == NULL)
        return;
    char *text;
    size_t len;
    FILE *out = open_text(&text, &len);
    for (size_t i = 0; i < directive->words_n; i++) {
        const char *word = directive->words[i];
        fprintf(out, "%s%s", i > 0 ? " " : "", word[0] != '\0' ? word : "''");
    }
    close_text(out);
    glbp_findings_quote_as(findings, directive, text);
    free(text);
}

char *glbp_findings_take_quotes(struct glbp_findings *findings)
{
    char *text;
    size_t len, n = 0;
    FILE *out = open_text(&text, &len);
    for (void *each = json_object_iter(findings->quotes); each != NULL && n < QUOTES_MAX;
         each = json_object_iter_next(findings->quotes, each))
        fprintf(out, "%s%s", n++ > 0 ? ", " : "", json_object_iter_key(each));
    if (json_object_size(findings->quotes) > n)
        fprintf(out, " and %zu more", json_object_size(findings->quotes) - n);
    close_text(out);
    json_object_clear(findings->quotes);
    return text;
}

[[gnu::format(printf, 4, 0)]] static void print_finding(struct glbp_findings *findings,
                                                        enum glbp_finding_kind kind,
                                                        const char *quotes, const char *format,
                                                        va_list args)
{
    fprintf(findings->out, "%s %s%s", KIND_NAMES[kind], quotes, quotes[0] != '\0' ? ": " : "");
    vfprintf(findings->out, format, args);
    fputc('\n', findings->out);
    findings->problems_n += kind == GLBP_FINDING_PROBLEM || kind == GLBP_FINDING_LAYOUT;
}

void glbp_findings_add(struct glbp_findings *findings, enum glbp_finding_kind kind,
                       const char *format, ...)
{
    va_list args;
    va_start(args, format);
    print_finding(findings, kind, "", format, args);
    va_end(args);
}

void glbp_findings_report(struct glbp_findings *findings, enum glbp_finding_kind kind,
                          const char *format, ...)
{
    char *quotes = glbp_findings_take_quotes(findings);
    va_list args;
    va_start(args, format);
    if (quotes[0] != '\0')
        print_finding(findings, kind, quotes, format, args);
    va_end(args);
    free(quotes);
}

/* ---- Facts. ---- */

/* Between single quotes, only that quote is special to the shell. */
static void print_for_shell(FILE *out, const char *text)
{
    for (; *text != '\0'; text++) {
        if (*text == '\'')
            fputs("'\\''", out);
        else
            fputc(*text, out);
    }
}

void glbp_fact_text(FILE *out, const char *name, const char *value)
{
    fprintf(out, "%s='", name);
    print_for_shell(out, value);
    fputs("'\n", out);
}

void glbp_fact_flag(FILE *out, const char *name, bool value)
{
    glbp_fact_text(out, name, value ? "true" : "false");
}

void glbp_fact_list(FILE *out, const char *name, json_t *table, char separator)
{
    fprintf(out, "%s='", name);
    for (void *each = json_object_iter(table); each != NULL;) {
        print_for_shell(out, json_object_iter_key(each));
        each = json_object_iter_next(table, each);
        if (each != NULL)
            fputc(separator, out);
    }
    fputs("'\n", out);
    json_decref(table);
}
