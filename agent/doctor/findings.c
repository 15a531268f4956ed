/* Collects the findings of glbpctl doctor, and shows its progress. */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "agent/cli/format.h"
#include "agent/doctor/doctor.h"

/* A server's text must neither control the terminal nor begin a line of its own. */
static void make_one_line(char *text)
{
    glbp_ctl_make_printable(text);
    for (char *end = text; (end = strchr(end, '\n')) != NULL;)
        *end = '?';
}

void glbp_doctor_progress(const char *whom)
{
    if (!isatty(STDERR_FILENO))
        return;
    char text[61];
    snprintf(text, sizeof(text), "%s", whom);
    make_one_line(text);
    fprintf(stderr, "\033[K%s%s\r", text[0] == '\0' ? "" : "checking ", text);
}

void glbp_doctor_add_of_kind(json_t *findings, enum glbp_doctor_kind kind, const char *where,
                             const char *format, ...)
{
    char text[1024];
    int len = snprintf(text, sizeof(text), "%.256s: ", where);
    va_list args;
    va_start(args, format);
    (void)vsnprintf(text + len, sizeof(text) - (size_t)len, format, args);
    va_end(args);
    make_one_line(text);
    const json_t *other;
    size_t i;
    json_array_foreach(findings, i, other)
    {
        if (glbp_fmt_is(other, "text", text))
            return;
    }
    json_array_append_new(findings, json_pack("{si, ss}", "kind", (int)kind, "text", text));
}

size_t glbp_doctor_count_except(const json_t *findings, unsigned kinds)
{
    size_t n = 0;
    for (size_t i = 0; i < json_array_size(findings); i++)
        n += (glbp_fmt_number(json_array_get(findings, i), "kind") & kinds) == 0;
    return n;
}
