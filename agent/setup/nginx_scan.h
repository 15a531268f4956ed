/* Splits one of nginx's files into statements, as nginx does. */
#ifndef GLBP_SETUP_NGINX_SCAN_H
#define GLBP_SETUP_NGINX_SCAN_H

#include <stddef.h>

struct glbp_nginx_scanner {
    const char *at, *end; /* the text that is left */
    unsigned line;        /* of `at`, from 1 */
};

struct glbp_nginx_statement {
    char ending;   /* ';', '{' or '}'. A block of Lua code is skipped, and counts as ';' */
    unsigned line; /* of the ending */
    size_t words_n;
    char *
        *words; /* without quotes; one allocation, for the caller to free. NULL if there is none */
};

/* False at the end of the text, where an unfinished statement is dropped. Accepts any bytes. */
bool glbp_nginx_scan(struct glbp_nginx_scanner *scanner, struct glbp_nginx_statement *ret);

#endif
