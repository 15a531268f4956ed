/* Detects Jansson's allocation failures through a custom allocator. */
#include "agent/base/json.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "agent/base/utf8.h"

static _Thread_local bool allocation_failed; /* an allocation has failed since begin() */

static void *allocate(size_t size)
{
    void *memory = malloc(size);
    allocation_failed = allocation_failed || memory == NULL;
    return memory;
}

static void set_allocator(void)
{
    json_set_alloc_funcs(allocate, free);
}

static void begin(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, set_allocator);
    allocation_failed = false;
}

json_t *glbp_json_load(const char *text, size_t len, size_t flags, json_error_t *error)
{
    begin();
    json_t *json = json_loadb(text, len, flags, error);
    if (!allocation_failed)
        return json;
    json_decref(json);
    error->text[0] = '\0';
    return NULL;
}

char *glbp_json_dump(const json_t *json)
{
    if (json == NULL)
        return NULL;
    begin();
    char *text = json_dumps(json, JSON_COMPACT);
    if (!allocation_failed)
        return text;
    free(text);
    return NULL;
}

void glbp_fields_init(struct glbp_fields *fields)
{
    fields->object = json_object();
    fields->failed = fields->object == NULL;
}

void glbp_fields_json(struct glbp_fields *fields, const char *key, json_t *json)
{
    /* This takes the reference even on failure, and rejects a NULL object or value. */
    if (json_object_set_new(fields->object, key, json) != 0)
        fields->failed = true;
}

json_t *glbp_json_text(const char *text)
{
    json_t *json = json_string(text);
    if (json != NULL)
        return json;
    char *repaired = strdup(text);
    if (repaired == NULL)
        return NULL;
    for (char *p = repaired; *p != '\0';) {
        size_t len = glbp_utf8_length(p);
        if (len == 0)
            *p++ = '?';
        p += len;
    }
    json = json_string(repaired);
    free(repaired);
    return json;
}

void glbp_fields_text(struct glbp_fields *fields, const char *key, const char *text)
{
    glbp_fields_json(fields, key, glbp_json_text(text));
}

void glbp_fields_uint(struct glbp_fields *fields, const char *key, uint64_t value)
{
    glbp_fields_json(fields, key, json_integer((json_int_t)value));
}

void glbp_fields_bool(struct glbp_fields *fields, const char *key, bool value)
{
    glbp_fields_json(fields, key, json_boolean(value));
}

json_t *glbp_fields_done(struct glbp_fields *fields)
{
    if (!fields->failed)
        return fields->object;
    json_decref(fields->object);
    return NULL;
}
