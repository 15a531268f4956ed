/* Recognizes a web page, which a site's fallback route returns even while its gateway is dead. */
#ifndef GLBP_HTML_H
#define GLBP_HTML_H

#include <stddef.h>

/*
 * Whether a body begins with an HTML doctype or <html>, after any byte order mark, white space,
 * comments and XML declaration. Content-Type cannot tell: Express sends "ok" as text/html.
 */
bool glbp_html_is_document(const char *body, size_t len);

#endif
