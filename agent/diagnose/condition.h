/* A condition is one thing that is wrong, as a value. table.h turns it into text. */
#ifndef GLBP_CONDITION_H
#define GLBP_CONDITION_H

#include "agent/diagnose/table.h"
#include "proto/types.h"

#define GLBP_WARNINGS_MAX        32  /* active at one time */
#define GLBP_FINDINGS_MAX        128 /* conditions that are not warnings; two for each group */
#define GLBP_CONDITIONS_MAX      (GLBP_WARNINGS_MAX + GLBP_FINDINGS_MAX + 1) /* with `truncated` */
#define GLBP_PARAMETER_SIZE      256
#define GLBP_CONDITION_TEXT_SIZE 768
#define GLBP_SUBJECT_LABEL_SIZE  128

#define GLBP_ROW_NAME(name, ...) name,
#define GLBP_ROW_SKIP(...)
enum glbp_condition_code { GLBP_CONDITIONS(GLBP_ROW_NAME, GLBP_ROW_SKIP) GLBP_CONDITION_CODES };
enum glbp_variant { GLBP_VARIANT_NONE, GLBP_CONDITIONS(GLBP_ROW_SKIP, GLBP_ROW_NAME) };

/* /status, doctor and the status page show all conditions. All but findings are warnings too. */
enum glbp_reporting {
    GLBP_REPORT_LOGGED,      /* the daemon logs its start, its changes and its end */
    GLBP_REPORT_MODULE_LOGS, /* the module that found it logs it; the daemon logs only its end */
    GLBP_REPORT_EVENTS_LOG,  /* other events log both its start and its end */
    GLBP_REPORT_FINDING,     /* as EVENTS_LOG, but it has metrics of its own, so it is no warning */
};

enum glbp_severity { GLBP_SEVERITY_ERROR, GLBP_SEVERITY_WARNING, GLBP_SEVERITY_NOTICE };

/* An X row of the table. */
struct glbp_condition_kind {
    const char *code, *mnemonic;
    enum glbp_severity severity;
    enum glbp_reporting reporting;
    const char *text, *remedy;
};

struct glbp_condition {
    /* Its identity. A string that does not apply is "". */
    enum glbp_condition_code code;
    char group[GLBP_GROUP_NAME_SIZE];
    char node[GLBP_NODE_SIZE];
    char subject[GLBP_PARAMETER_SIZE]; /* such as a check, a file or a setting */

    /* Its parameters, which may change while it lasts. */
    enum glbp_variant variant;
    char label[GLBP_SUBJECT_LABEL_SIZE];
    int64_t value;
    char detail[GLBP_PARAMETER_SIZE];
    bool secondary; /* another condition is its likely cause, so its remedy would mislead */

    struct glbp_now since; /* set by glbp_conditions_update() */
};

struct glbp_conditions {
    size_t n, warnings_n;
    bool truncated; /* a condition was dropped for lack of room */
    struct glbp_condition items[GLBP_CONDITIONS_MAX];
};

/* The arguments of glbp_conditions_add(): a condition with borrowed strings, which may be NULL. */
struct glbp_finding {
    const char *group, *node, *subject;
    enum glbp_variant variant;
    const char *label;
    int64_t value;
    const char *detail;
    bool secondary;
};

void glbp_condition_init(struct glbp_condition *condition, enum glbp_condition_code code,
                         struct glbp_finding finding);

/* Does nothing if the list has a condition of that identity. A full list drops its least important
 * condition, which may be the new one. Warnings and findings do not displace each other. */
void glbp_conditions_add(struct glbp_conditions *list, enum glbp_condition_code code,
                         struct glbp_finding finding);

/* Call it once, after the last addition. A list that dropped a condition then says so. */
void glbp_conditions_finish(struct glbp_conditions *list);

/* The condition with the same identity as `like`, or NULL. */
const struct glbp_condition *glbp_conditions_find(const struct glbp_conditions *list,
                                                  const struct glbp_condition *like);

const struct glbp_condition_kind *glbp_condition_kind(const struct glbp_condition *condition);
bool glbp_condition_is_warning(const struct glbp_condition *condition);
const char *glbp_severity_name(enum glbp_severity severity);

/* Each writes to `ret`, which has GLBP_CONDITION_TEXT_SIZE bytes, and returns it. The remedy is ""
 * if the text includes it. The message is "group NAME: TEXT: REMEDY", as in `warnings`. */
const char *glbp_condition_text(const struct glbp_condition *condition, char *ret);
const char *glbp_condition_remedy(const struct glbp_condition *condition, char *ret);
const char *glbp_condition_message(const struct glbp_condition *condition, char *ret);

/* The message with "..." for a quoted result. It stays the same until the condition changes. */
const char *glbp_condition_stable_message(const struct glbp_condition *condition, char *ret);
bool glbp_condition_quotes(const struct glbp_condition *condition);

#endif
