/* Builds lists of conditions, and formats them. */
#include "agent/diagnose/condition.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/text.h"

#define ROW(name, code, mnemonic, severity, reporting, text, remedy)                               \
    {code, mnemonic, GLBP_SEVERITY_##severity, GLBP_REPORT_##reporting, text, remedy},
static const struct glbp_condition_kind kinds[] = {GLBP_CONDITIONS(ROW)};
#undef ROW

const struct glbp_condition_kind *glbp_condition_kind(const struct glbp_condition *condition)
{
    return &kinds[condition->code];
}

bool glbp_condition_is_warning(const struct glbp_condition *condition)
{
    return kinds[condition->code].reporting != GLBP_REPORT_FINDING;
}

const char *glbp_severity_name(enum glbp_severity severity)
{
    static const char *const names[] = {[GLBP_SEVERITY_ERROR] = "error",
                                        [GLBP_SEVERITY_WARNING] = "warning",
                                        [GLBP_SEVERITY_NOTICE] = "notice"};
    return names[severity];
}

/* ---- lists ---- */

static void copy(char *to, size_t size, const char *from)
{
    (void)snprintf(to, size, "%s", from != NULL ? from : "");
}

void glbp_condition_init(struct glbp_condition *condition, enum glbp_condition_code code,
                         struct glbp_finding finding)
{
    *condition = (struct glbp_condition){.code = code,
                                         .variant = finding.variant,
                                         .value = finding.value,
                                         .secondary = finding.secondary};
    copy(condition->group, sizeof(condition->group), finding.group);
    copy(condition->node, sizeof(condition->node), finding.node);
    copy(condition->subject, sizeof(condition->subject), finding.subject);
    copy(condition->detail, sizeof(condition->detail), finding.detail);
}

const struct glbp_condition *glbp_conditions_find(const struct glbp_conditions *list,
                                                  const struct glbp_condition *like)
{
    for (size_t i = 0; i < list->n; i++) {
        const struct glbp_condition *item = &list->items[i];
        if (item->code == like->code && strcmp(item->group, like->group) == 0 &&
            strcmp(item->node, like->node) == 0 && strcmp(item->subject, like->subject) == 0)
            return item;
    }
    return NULL;
}

/* Lower is more important. doctor and the status page hide secondary conditions. */
static unsigned rank_of(const struct glbp_condition *condition)
{
    return condition->secondary ? GLBP_SEVERITY_NOTICE + 1 : kinds[condition->code].severity;
}

/* Removes the last of the least important conditions that compete with `wanted`, if that is less
 * important than `wanted`. Returns whether it did. */
static bool make_room(struct glbp_conditions *list, const struct glbp_condition *wanted)
{
    bool warns = glbp_condition_is_warning(wanted);
    const struct glbp_condition *least = wanted;
    for (size_t i = list->n; i-- > 0;)
        if (glbp_condition_is_warning(&list->items[i]) == warns &&
            rank_of(&list->items[i]) > rank_of(least))
            least = &list->items[i];
    if (least == wanted)
        return false;
    size_t at = (size_t)(least - list->items);
    list->n--;
    list->warnings_n -= warns;
    memmove(&list->items[at], &list->items[at + 1], (list->n - at) * sizeof(*list->items));
    return true;
}

void glbp_conditions_add(struct glbp_conditions *list, enum glbp_condition_code code,
                         struct glbp_finding finding)
{
    struct glbp_condition condition;
    glbp_condition_init(&condition, code, finding);
    bool warns = glbp_condition_is_warning(&condition);
    bool full = warns ? list->warnings_n == GLBP_WARNINGS_MAX
                      : list->n - list->warnings_n == GLBP_FINDINGS_MAX;
    if (glbp_conditions_find(list, &condition) != NULL)
        return;
    list->truncated = list->truncated || full;
    if (full && !make_room(list, &condition))
        return;
    list->items[list->n++] = condition;
    list->warnings_n += warns;
}

void glbp_conditions_finish(struct glbp_conditions *list)
{
    if (list->truncated)
        glbp_condition_init(&list->items[list->n++], GLBP_COND_TRUNCATED, (struct glbp_finding){0});
}

/* ---- text ---- */

/* The start of the variant in "A|B|C". It ends at the next '|', or with the string. */
static const char *select_variant(const char *pattern, unsigned variant)
{
    for (; variant > 0 && strchr(pattern, '|') != NULL; variant--)
        pattern = strchr(pattern, '|') + 1;
    return pattern;
}

static void put_field(struct glbp_text *text, const struct glbp_condition *condition, char letter)
{
    char number[24];
    switch (letter) {
    case 'g':
        glbp_text_str(text, condition->group);
        break;
    case 'n':
        glbp_text_str(text, condition->node);
        break;
    case 's':
        glbp_text_str(text, condition->subject);
        break;
    case 'v':
        (void)snprintf(number, sizeof(number), "%" PRId64, condition->value);
        glbp_text_str(text, number);
        break;
    default:
        glbp_text_str(text, condition->detail);
    }
}

static void expand(struct glbp_text *text, const struct glbp_condition *condition,
                   const char *pattern)
{
    for (const char *c = select_variant(pattern, condition->variant); *c != '\0' && *c != '|';
         c++) {
        if (c[0] == '%' && c[1] != '\0')
            put_field(text, condition, *++c);
        else
            glbp_text_char(text, *c);
    }
}

const char *glbp_condition_text(const struct glbp_condition *condition, char *ret)
{
    struct glbp_text text;
    glbp_text_init(&text, ret, GLBP_CONDITION_TEXT_SIZE);
    expand(&text, condition, kinds[condition->code].text);
    return ret;
}

const char *glbp_condition_remedy(const struct glbp_condition *condition, char *ret)
{
    struct glbp_text text;
    glbp_text_init(&text, ret, GLBP_CONDITION_TEXT_SIZE);
    expand(&text, condition, kinds[condition->code].remedy);
    return ret;
}

const char *glbp_condition_message(const struct glbp_condition *condition, char *ret)
{
    const struct glbp_condition_kind *kind = &kinds[condition->code];
    struct glbp_text text;
    glbp_text_init(&text, ret, GLBP_CONDITION_TEXT_SIZE);
    if (condition->group[0] != '\0')
        expand(&text, condition, "group %g: ");
    expand(&text, condition, kind->text);
    if (kind->remedy[0] != '\0') /* a second colon would be hard to read */
        glbp_text_str(&text, strchr(kind->text, ':') != NULL ? "; " : ": ");
    expand(&text, condition, kind->remedy);
    return ret;
}

bool glbp_condition_quotes(const struct glbp_condition *condition)
{
    return strstr(kinds[condition->code].text, "%q") != NULL;
}

const char *glbp_condition_stable_message(const struct glbp_condition *condition, char *ret)
{
    struct glbp_condition stable = *condition;
    if (glbp_condition_quotes(condition))
        copy(stable.detail, sizeof(stable.detail), "...");
    return glbp_condition_message(&stable, ret);
}
