/* Builds lists of conditions, and formats them. */
#include "agent/diagnose/condition.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "proto/text.h"

#define ROW(name, code, mnemonic, severity, reporting, text, remedy)                               \
    {code, mnemonic, GLBP_SEVERITY_##severity, GLBP_REPORT_##reporting, text, remedy},
static const struct glbp_condition_kind kinds[] = {GLBP_CONDITIONS(ROW, GLBP_ROW_SKIP)};
#undef ROW

#define SAME                        NULL
#define VARIANT(name, text, remedy) [name] = {text, remedy},
static const struct {
    const char *text, *remedy;
} variants[] = {[GLBP_VARIANT_NONE] = {SAME, SAME}, GLBP_CONDITIONS(GLBP_ROW_SKIP, VARIANT)};
#undef VARIANT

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
    copy(condition->label, sizeof(condition->label), finding.label);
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
        glbp_condition_init(&list->items[list->n++], GLBP_COND_TRUNCATED, (struct glbp_finding){});
}

/* ---- text ---- */

static const char *text_of(const struct glbp_condition *condition)
{
    const char *text = variants[condition->variant].text;
    return text != SAME ? text : kinds[condition->code].text;
}

static const char *remedy_of(const struct glbp_condition *condition)
{
    const char *remedy = variants[condition->variant].remedy;
    return remedy != SAME ? remedy : kinds[condition->code].remedy;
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
    case 'l':
        glbp_text_str(text, condition->label[0] != '\0' ? condition->label : condition->subject);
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
    for (const char *c = pattern; *c != '\0'; c++) {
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
    expand(&text, condition, text_of(condition));
    return ret;
}

const char *glbp_condition_remedy(const struct glbp_condition *condition, char *ret)
{
    struct glbp_text text;
    glbp_text_init(&text, ret, GLBP_CONDITION_TEXT_SIZE);
    expand(&text, condition, remedy_of(condition));
    return ret;
}

const char *glbp_condition_message(const struct glbp_condition *condition, char *ret)
{
    struct glbp_text text;
    glbp_text_init(&text, ret, GLBP_CONDITION_TEXT_SIZE);
    if (condition->group[0] != '\0')
        expand(&text, condition, "group %g: ");
    expand(&text, condition, text_of(condition));
    if (remedy_of(condition)[0] != '\0') /* a second colon would be hard to read */
        glbp_text_str(&text, strchr(text_of(condition), ':') != NULL ? "; " : ": ");
    expand(&text, condition, remedy_of(condition));
    return ret;
}

bool glbp_condition_quotes(const struct glbp_condition *condition)
{
    return strstr(text_of(condition), "%q") != NULL;
}

const char *glbp_condition_stable_message(const struct glbp_condition *condition, char *ret)
{
    struct glbp_condition stable = *condition;
    if (glbp_condition_quotes(condition))
        copy(stable.detail, sizeof(stable.detail), "...");
    return glbp_condition_message(&stable, ret);
}
