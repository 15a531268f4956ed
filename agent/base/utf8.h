/* UTF-8 in text from outside the agent, such as the output of a check. Independent of the locale.
 */
#ifndef GLBP_UTF8_H
#define GLBP_UTF8_H

#include <stddef.h>
#include <stdint.h>

/* Length in bytes of the first character of a NUL-terminated string; 0 if it is invalid UTF-8. */
size_t glbp_utf8_length(const char *text);

/* As glbp_utf8_length(), but also 0 for a character that is unsafe on a terminal or in a log:
 * control characters, line separators and overrides of the text direction. */
size_t glbp_utf8_printable_length(const char *text);

/* As glbp_utf8_length(), but only for a character beyond ASCII that looks like a space or like
 * nothing, and otherwise 0. */
size_t glbp_utf8_invisible_length(const char *text, uint32_t *ret_code);

#endif
