/* Prints the reference of settings as Markdown or mdoc. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "agent/config/config.h"
#include "agent/config/settings.h"

static const char *type_name(enum glbp_setting_kind kind)
{
    switch (kind) {
    case GLBP_KIND_OBJECT:
        return "object";
    case GLBP_KIND_OBJECTS:
        return "array of objects";
    case GLBP_KIND_BOOL:
        return "true or false";
    case GLBP_KIND_PATH:
        return "absolute path";
    case GLBP_KIND_URL:
        return "URL";
    case GLBP_KIND_TIME:
        return "time";
    case GLBP_KIND_TEXTS:
        return "array of strings";
    case GLBP_KIND_URLS:
        return "array of URLs";
    case GLBP_KIND_LABELS:
        return "object of strings";
    case GLBP_KIND_TEXT:
    case GLBP_KIND_MATCH:
    case GLBP_KIND_ENUM:
    case GLBP_KIND_UINT:
    case GLBP_KIND_UINTS:
    default:
        return "string";
    }
}

static void print_type(FILE *out, const struct glbp_setting *row)
{
    const char *plural = row->kind == GLBP_KIND_UINTS ? "array of " : "";
    if (row->kind == GLBP_KIND_UINT || row->kind == GLBP_KIND_UINTS) {
        fprintf(out, "%s%" PRIu32 "..%" PRIu32, plural, row->min, row->max);
        return;
    }
    if (row->kind != GLBP_KIND_ENUM) {
        fputs(type_name(row->kind), out);
        return;
    }
    for (const char *const *name = row->names; *name != NULL; name++)
        fprintf(out, "%s%s", name == row->names ? "" : ", ", *name);
}

static void print_default(FILE *out, const struct glbp_setting *row)
{
    if (row->shown != NULL)
        fputs(row->shown, out);
    else if (row->kind == GLBP_KIND_UINT)
        fprintf(out, "%" PRIu32, row->fallback);
    else if (row->kind == GLBP_KIND_BOOL)
        fputs(row->fallback != 0 ? "true" : "false", out);
    else if (row->kind == GLBP_KIND_ENUM)
        fputs(row->names[row->fallback - row->min], out);
}

/* What makes a change take effect. Returns "" for a section whose members have their own rows, and
 * for a setting that the agent does not use. */
static const char *applied_by(const struct glbp_setting *row)
{
    if (row->applied_by != NULL)
        return row->applied_by;
    if (row->fixed.size > 0)
        return "restart";
    bool is_section = row->kind == GLBP_KIND_OBJECT && row->shown == NULL;
    bool is_frontend = strncmp(row->path, "frontend", strlen("frontend")) == 0;
    return is_section || is_frontend ? "" : "reload";
}

static void print_markdown(FILE *out)
{
    fputs("| setting | value | default | a change needs | description |\n| --- | --- | --- | --- | "
          "--- |\n",
          out);
    for (size_t i = 0; i < glbp_settings_n; i++) {
        fprintf(out, "| `%s` | ", glbp_settings[i].path);
        print_type(out, &glbp_settings[i]);
        fputs(" | ", out);
        print_default(out, &glbp_settings[i]);
        fprintf(out, " | %s | %s |\n", applied_by(&glbp_settings[i]), glbp_settings[i].help);
    }
}

#define MAN_LINE 78

/*
 * Wraps `text` for a man page. mdoc requires a line break after each sentence, and \& keeps a
 * leading dot from being read as a macro.
 */
static void print_wrapped(FILE *out, const char *text)
{
    size_t column = 0;
    bool ended = false;
    for (size_t len; *text != '\0'; text += len) {
        text += strspn(text, " ");
        len = strcspn(text, " ");
        if (column > 0 && (ended || column + 1 + len > MAN_LINE)) {
            fputc('\n', out);
            column = 0;
        }
        column += (size_t)fprintf(out, "%s%.*s",
                                  column > 0     ? " "
                                  : *text == '.' ? "\\&"
                                                 : "",
                                  (int)len, text);
        ended = len > 1 && text[len - 1] == '.';
    }
    fputc('\n', out);
}

static void print_mdoc_row(FILE *out, const struct glbp_setting *row)
{
    char *text = NULL;
    size_t len;
    FILE *memory = open_memstream(&text, &len);
    if (memory == NULL)
        return;
    fprintf(memory, "%s (", row->help);
    print_type(memory, row);
    if (row->shown != NULL || row->names != NULL || row->kind == GLBP_KIND_UINT ||
        row->kind == GLBP_KIND_BOOL) {
        fputs("; default: ", memory);
        print_default(memory, row);
    }
    if (strstr(applied_by(row), "restart") != NULL)
        fprintf(memory, "; a change needs a %s", applied_by(row));
    fputs(")", memory);
    if (fclose(memory) == 0) {
        fprintf(out, ".It Ic %s\n", row->path);
        print_wrapped(out, text);
    }
    free(text);
}

static void print_mdoc(FILE *out)
{
    fputs(".Bl -tag -width Ds\n", out);
    for (size_t i = 0; i < glbp_settings_n; i++)
        print_mdoc_row(out, &glbp_settings[i]);
    fputs(".El\n", out);
}

void glbp_config_print_settings(FILE *out, bool mdoc)
{
    if (mdoc)
        print_mdoc(out);
    else
        print_markdown(out);
}
