/* Reading and writing JSON, safe when out of memory. */
#ifndef GLBP_JSON_H
#define GLBP_JSON_H

#include <jansson.h>
#include <stdint.h>

/*
 * Like json_loadb(), but returns NULL with an empty error->text when out of memory. Jansson 2.14
 * alone would silently drop characters or report a syntax error. Any thread, but the first call
 * must precede the creation of other threads.
 */
json_t *glbp_json_load(const char *text, size_t len, size_t flags, json_error_t *error);

/*
 * Compact JSON for the caller to free. Returns NULL if `json` is NULL or memory ran out, where
 * json_dumps() might return partial text. Any thread.
 */
char *glbp_json_dump(const json_t *json);

/* Builds a JSON object. An allocation failure is remembered, so only the result needs checking. */
struct glbp_fields {
    json_t *object;
    bool failed;
};

void glbp_fields_init(struct glbp_fields *fields);

/*
 * Each adds a field with a new key. Text is converted with glbp_json_text(). glbp_fields_json()
 * takes the reference to `json`, and treats NULL as a failure.
 */
void glbp_fields_text(struct glbp_fields *fields, const char *key, const char *text);
void glbp_fields_uint(struct glbp_fields *fields, const char *key, uint64_t value);
void glbp_fields_bool(struct glbp_fields *fields, const char *key, bool value);
void glbp_fields_json(struct glbp_fields *fields, const char *key, json_t *json);

/* Returns the object, or frees it and returns NULL if any step failed. */
json_t *glbp_fields_done(struct glbp_fields *fields);

/* A JSON string with each invalid UTF-8 byte replaced by '?', or NULL if out of memory. */
json_t *glbp_json_text(const char *text);

#endif
