/* Reading and writing JSON, safe when out of memory. */
#ifndef GLBP_JSON_H
#define GLBP_JSON_H

#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

/* json_loadb(), but safe when out of memory: jansson 2.14 then drops characters of a string in
 * silence, or reports a syntax error. This returns NULL, and error->text is "".
 * text, flags, error: as for json_loadb(). Any thread; the first call comes before there are
 * others.
 */
json_t *glbp_json_load(const char *text, size_t len, size_t flags, json_error_t *error);

/* json_dumps(), compact. Out of memory, jansson may return a part of the text; this returns NULL.
 * Heap; any thread. json NULL: NULL. */
char *glbp_json_dump(const json_t *json);

/* JSON objects built field by field. The first failure (out of memory) sticks, so that one look at
 * the end is enough. */
struct glbp_fields {
    json_t *object;
    bool failed;
};

void glbp_fields_init(struct glbp_fields *fields);

/* Each appends one field; `key` is not in the object yet. A text that is not UTF-8 stands with
 * a question mark for each byte that is invalid. json is taken over, NULL is a failure. */
void glbp_fields_text(struct glbp_fields *fields, const char *key, const char *text);
void glbp_fields_uint(struct glbp_fields *fields, const char *key, uint64_t value);
void glbp_fields_bool(struct glbp_fields *fields, const char *key, bool value);
void glbp_fields_json(struct glbp_fields *fields, const char *key, json_t *json);

/* The object, or NULL if anything failed (then it is gone). */
json_t *glbp_fields_done(struct glbp_fields *fields);

/* A string value by the rule above. NULL: out of memory. */
json_t *glbp_json_text(const char *text);

#endif
