/* What a runner reports to its agent, once a second and after each change (rule E10). Pure. */
#ifndef GLBP_ENTRY_REPORT_H
#define GLBP_ENTRY_REPORT_H

#include <jansson.h>

#include "agent/modes/entry/decide.h"

#define GLBP_ENTRY_NAME_SIZE    GLBP_VALUE_SIZE
#define GLBP_ENTRY_PROBLEM_SIZE 256
#define GLBP_ENTRY_TTL_MAX_S    86400

struct glbp_entry_report {
    char name[GLBP_ENTRY_NAME_SIZE]; /* has the form of a value */
    uint64_t instance;               /* random; identifies the process */
    uint64_t uptime_ms;
    bool exiting; /* the runner was told to stop */

    enum glbp_entry_mode mode;
    char label[GLBP_VALUE_SIZE]; /* "" for --self */
    uint32_t ttl_s;

    enum glbp_entry_reading reading;
    char values[GLBP_VALUES_TEXT_SIZE];    /* as last read; "" before that */
    uint64_t vacated_for;                  /* as in struct glbp_entry */
    char failure[GLBP_ENTRY_PROBLEM_SIZE]; /* why a call has failed, or "" */
    char overdue[GLBP_ENTRY_PROBLEM_SIZE]; /* why the entry is still wrong after 3 turns, or "" */
    uint64_t writes, failures;             /* calls of `set`; failed calls of either kind */
};

/* A new reference, or NULL if out of memory. */
json_t *glbp_entry_report_encode(const struct glbp_entry_report *report);

/* Returns false, and leaves *ret unchanged, if `json` is NULL or not a valid report. */
bool glbp_entry_report_decode(const json_t *json, struct glbp_entry_report *ret);

#endif
