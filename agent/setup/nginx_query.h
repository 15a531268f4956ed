/* What nginx's directives mean: inheritance, the targets of requests, and conditions. Every
 * function accepts NULL for a directive. */
#ifndef GLBP_SETUP_NGINX_QUERY_H
#define GLBP_SETUP_NGINX_QUERY_H

#include "agent/setup/nginx_tree.h"

/* Longer names and addresses are truncated. */
#define GLBP_NGINX_WORD_SIZE 512

/* nginx accepts no longer argument. */
#define GLBP_NGINX_PATTERN_SIZE 4096

/* Whether its name is in a list that spaces separate. */
bool glbp_nginx_is(const struct glbp_directive *directive, const char *names);

/* Its argument, counted from 1, or its last word. "" if there is none. */
const char *glbp_nginx_word(const struct glbp_directive *directive, size_t i);
const char *glbp_nginx_last_word(const struct glbp_directive *directive);

/* Whether any argument is that word. Ignores case. */
bool glbp_nginx_has_word(const struct glbp_directive *directive, const char *word);

/* The block's first own directive with that name and first argument, or NULL. Ignores the
 * argument's case. */
const struct glbp_directive *glbp_nginx_own_with(const struct glbp_directive *block,
                                                 const char *name, const char *argument);

/* The block whose directives of that name apply in this one, or NULL. nginx inherits them all or
 * none. */
const struct glbp_directive *glbp_nginx_source(const struct glbp_directive *block,
                                               const char *name);

/* The first directive of that name that applies in the block, or the first with that argument. */
const struct glbp_directive *glbp_nginx_applied(const struct glbp_directive *block,
                                                const char *name);
const struct glbp_directive *glbp_nginx_applied_with(const struct glbp_directive *block,
                                                     const char *name, const char *argument);

/* The same as glbp_nginx_applied(), but NULL if its argument is "off". */
const struct glbp_directive *glbp_nginx_enabled(const struct glbp_directive *block,
                                                const char *name);

/* The add_header line for that header that applies in the block, by add_header_inherit too. */
const struct glbp_directive *glbp_nginx_added_header(const struct glbp_directive *block,
                                                     const char *header);

/* The location's proxy_pass, or its counterpart for another protocol. */
const struct glbp_directive *glbp_nginx_pass(const struct glbp_directive *location);

/* Where such a line leads: an upstream's name or an address, without the scheme and the path.
 * Returns `ret`. */
const char *glbp_nginx_target(const struct glbp_directive *pass, char ret[GLBP_NGINX_WORD_SIZE]);

/* The upstream to which such a line leads, or NULL. */
const struct glbp_directive *glbp_nginx_upstream_of(const struct glbp_nginx_tree *tree,
                                                    const struct glbp_directive *pass);

/* Whether an address, which may have a port, is the name localhost, or any on loopback. */
bool glbp_nginx_is_localhost(const char *address);
bool glbp_nginx_is_loopback(const char *address);

enum glbp_location_kind {
    GLBP_LOCATION_PREFIX,
    GLBP_LOCATION_EXACT,
    GLBP_LOCATION_PATTERN,
    GLBP_LOCATION_NAMED,
};

struct glbp_location {
    enum glbp_location_kind kind;
    const char *path; /* without the modifier */
};

struct glbp_location glbp_nginx_location(const struct glbp_directive *location);

/* The condition of an "if", such as ($host !~* ^www). */
struct glbp_nginx_condition {
    const char *variable;   /* with its "$" */
    const char *comparison; /* "=", "~" or "~*"; "" for any other condition */
    bool is_negated;
    char operand[GLBP_NGINX_PATTERN_SIZE];
};

struct glbp_nginx_condition glbp_nginx_condition(const struct glbp_directive *block);

enum glbp_verdict {
    GLBP_VERDICT_NO,
    GLBP_VERDICT_YES,
    GLBP_VERDICT_UNKNOWN,
};

/* Whether the "if" is true for every request with that method, or for none. */
enum glbp_verdict glbp_nginx_holds_for(const struct glbp_directive *block, const char *method);

/* Whether one of nginx's regular expressions matches. Unknown for those that POSIX cannot express,
 * as with a lookahead. */
enum glbp_verdict glbp_nginx_matches(const char *pattern, bool ignores_case, const char *text);

#endif
