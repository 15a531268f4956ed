/* The suites of unit-setup, and the sites that they judge. */
#ifndef GLBP_TEST_SETUP_FIXTURE_H
#define GLBP_TEST_SETUP_FIXTURE_H

#include <check.h>

#include "agent/setup/rules.h"

Suite *agent_suite(void);
Suite *config_edit_suite(void);
Suite *jsonc_edit_suite(void);
Suite *listen_suite(void);
Suite *pattern_suite(void);
Suite *site_facts_suite(void);
Suite *site_suite(void);
Suite *tree_suite(void);

#define MAIN_FILE     "/etc/nginx/nginx.conf"
#define HEADING(path) "# configuration file " path ":\n"

#define SERVER_INCLUDE "include glbpd/server*.conf;"
#define API_INCLUDE    "include glbpd/api*.conf;"
#define PASS           "proxy_pass http://127.0.0.1:3000;"
#define ALLOW          "add_header Access-Control-Allow-Origin * always;"

extern const struct glbp_setup_options OPTIONS;

/* A site with both includes, on one line. Each field may be NULL. */
struct layout {
    const char *main;           /* replaces sufficient limits */
    const char *http;           /* above the server block */
    const char *above, *server; /* around the server's include */
    const char *first, *api;    /* around that of the API */
    const char *pass;           /* replaces PASS */
    const char *nginx, *health_port;
};

/* Each returns what was printed. The text is valid until the next call of any of them. */
const char *findings_of(const struct layout *layout);
const char *facts_of(const struct layout *layout);
const char *findings_of_text(const char *dump);

/* For other output: print to the first, and then call the second. */
FILE *start_output(void);
const char *end_output(FILE *out);

/* `text` has one line, with all the parts that "|" separates, in their order. For NULL it is empty.
 */
void assert_line(const char *text, const char *parts);

/* A copy on the heap, with double quotes in place of single ones. */
char *with_double_quotes(const char *text);

/* `text` has this whole line. */
void assert_has_line(const char *text, const char *line);

#endif
