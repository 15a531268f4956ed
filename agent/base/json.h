/* Reading and writing JSON, safe when out of memory. */
#ifndef GLBP_JSON_H
#define GLBP_JSON_H

#include <jansson.h>

/* json_loadb(), but safe when out of memory: jansson 2.14 then drops characters of a string in
 * silence, or reports a syntax error. This returns NULL, and error->text is "".
 * text, flags, error: as for json_loadb(). Any thread; the first call comes before there are
 * others.
 */
json_t *glbp_json_load(const char *text, size_t len, size_t flags, json_error_t *error);

/* json_dumps(), compact. Out of memory, jansson may return a part of the text; this returns NULL.
 * Heap; any thread. json NULL: NULL. */
char *glbp_json_dump(const json_t *json);

#endif
