/* Looks up settings, and compares their names. */
#include <ctype.h>
#include <string.h>
#include <strings.h>

#include "agent/config/settings.h"

#define WORD_MAX 40 /* longer than any setting's name */

const struct glbp_setting *glbp_settings_find(const char *prefix, const char *key)
{
    size_t len = strlen(prefix);
    for (size_t i = 0; i < glbp_settings_n; i++)
        if (strncmp(glbp_settings[i].path, prefix, len) == 0 &&
            strcasecmp(glbp_settings[i].path + len, key) == 0)
            return &glbp_settings[i];
    return NULL;
}

const char *glbp_settings_name(const struct glbp_setting *row, const char *prefix)
{
    size_t len = strlen(prefix);
    if (strncmp(row->path, prefix, len) != 0 || strchr(row->path + len, '.') != NULL)
        return NULL;
    return row->path + len;
}

bool glbp_settings_is_ms(const char *name)
{
    const char *unit = strrchr(name, '_');
    return unit != NULL && strcmp(unit, "_ms") == 0;
}

bool glbp_settings_is_list(const struct glbp_setting *row)
{
    return row->kind == GLBP_KIND_OBJECTS || row->kind == GLBP_KIND_TEXTS ||
           row->kind == GLBP_KIND_URLS || row->kind == GLBP_KIND_UINTS;
}

/* Copies up to WORD_MAX letters and digits in lower case, and returns their number. */
static size_t fold(const char *word, char ret[WORD_MAX])
{
    size_t len = 0;
    for (; *word != '\0' && len < WORD_MAX; word++)
        if (isalnum((unsigned char)*word))
            ret[len++] = (char)tolower((unsigned char)*word);
    return len;
}

static size_t min3(size_t a, size_t b, size_t c)
{
    size_t least = a < b ? a : b;
    return least < c ? least : c;
}

/* Optimal string alignment: Levenshtein distance, with a third row for transpositions. */
size_t glbp_settings_distance(const char *a, const char *b)
{
    char x[WORD_MAX];
    char y[WORD_MAX];
    size_t x_len = fold(a, x);
    size_t y_len = fold(b, y);
    size_t rows[3][WORD_MAX + 1];
    size_t *before = rows[0];
    size_t *last = rows[1];
    size_t *row = rows[2];

    for (size_t j = 0; j <= y_len; j++)
        last[j] = j;

    for (size_t i = 1; i <= x_len; i++) {
        size_t *spare = before;
        row[0] = i;
        for (size_t j = 1; j <= y_len; j++) {
            row[j] = min3(last[j] + 1, row[j - 1] + 1, last[j - 1] + (x[i - 1] != y[j - 1]));
            if (i > 1 && j > 1 && x[i - 1] == y[j - 2] && x[i - 2] == y[j - 1])
                row[j] = min3(row[j], row[j], before[j - 2] + 1);
        }
        before = last;
        last = row;
        row = spare;
    }

    return last[y_len];
}
