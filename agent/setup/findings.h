/* What the rules print for the shell: findings with a kind, and facts. */
#ifndef GLBP_SETUP_FINDINGS_H
#define GLBP_SETUP_FINDINGS_H

#include <stdio.h>

#include "agent/setup/nginx_tree.h"

enum glbp_finding_kind {
    GLBP_FINDING_PROBLEM,
    GLBP_FINDING_LAYOUT, /* a problem, unless the owner sets the host up by hand */
    GLBP_FINDING_NOTE,
    GLBP_FINDING_CHANGE,  /* to gateway.json */
    GLBP_FINDING_RESTART, /* names a unit that a change needs to restart */
};

/* A rule quotes the lines that it concerns, and then reports them. */
struct glbp_findings {
    FILE *out; /* gets one line for each finding: its kind, a space, and its text */
    size_t problems_n;
    json_t *quotes; /* since the last finding; each is a key */
};

void glbp_findings_init(struct glbp_findings *findings, FILE *out);
void glbp_findings_fini(struct glbp_findings *findings);

/* Quotes the directive with its place, unless it is NULL or quoted already. */
void glbp_findings_quote(struct glbp_findings *findings, const struct glbp_directive *directive);

/* Quotes this text instead of the directive's words. */
void glbp_findings_quote_as(struct glbp_findings *findings, const struct glbp_directive *directive,
                            const char *text);

/* Removes the quotes, and returns them as a list on the heap. It is empty if there are none. */
char *glbp_findings_take_quotes(struct glbp_findings *findings);

/* Prints a finding. */
[[gnu::format(printf, 3, 4)]] void glbp_findings_add(struct glbp_findings *findings,
                                                     enum glbp_finding_kind kind,
                                                     const char *format, ...);

/* Prints a finding that begins with the quotes, but only if there are any. */
[[gnu::format(printf, 3, 4)]] void glbp_findings_report(struct glbp_findings *findings,
                                                        enum glbp_finding_kind kind,
                                                        const char *format, ...);

/* Prints an assignment for the shell's eval. A flag is "true" or "false". */
void glbp_fact_text(FILE *out, const char *name, const char *value);
void glbp_fact_flag(FILE *out, const char *name, bool value);

/* Prints the keys of the table as one value, with the separator between them. Frees the table. */
void glbp_fact_list(FILE *out, const char *name, json_t *table, char separator);

#endif
