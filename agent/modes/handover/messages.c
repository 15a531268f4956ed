#include "agent/modes/handover/messages.h"

#include <stdio.h>

#include "agent/base/json.h"

static bool read_number(const json_t *json, const char *key, json_int_t max, json_int_t *ret)
{
    const json_t *value = json_object_get(json, key);
    *ret = json_integer_value(value);
    return json_is_integer(value) && *ret >= 0 && *ret <= max;
}

json_t *glbp_handover_report_encode(const struct glbp_handover_report *report)
{
    struct glbp_fields fields;
    glbp_fields_init(&fields);
    glbp_fields_uint(&fields, "state", report->state);
    glbp_fields_text(&fields, "detail", report->detail);
    glbp_fields_uint(&fields, "confirmed", report->confirmed);
    glbp_fields_uint(&fields, "old_workers", report->old_workers);
    glbp_fields_uint(&fields, "master_pid", report->master_pid);
    glbp_fields_bool(&fields, "exiting", report->exiting);
    return glbp_fields_done(&fields);
}

bool glbp_handover_report_decode(const json_t *json, struct glbp_handover_report *ret)
{
    json_int_t state, confirmed, old_workers, pid;
    const char *detail = json_string_value(json_object_get(json, "detail"));
    if (detail == NULL || !read_number(json, "state", GLBP_NGINX_STATES - 1, &state) ||
        !read_number(json, "confirmed", INT64_MAX, &confirmed) ||
        !read_number(json, "old_workers", UINT32_MAX, &old_workers))
        return false;
    ret->state = (enum glbp_nginx_state)state;
    (void)snprintf(ret->detail, sizeof(ret->detail), "%s", detail);
    ret->confirmed = (uint64_t)confirmed;
    ret->old_workers = (uint32_t)old_workers;
    ret->master_pid = read_number(json, "master_pid", INT32_MAX, &pid) ? (uint32_t)pid : 0;
    ret->exiting = json_is_true(json_object_get(json, "exiting"));
    return true;
}

json_t *glbp_handover_request_encode(const struct glbp_handover_request *request)
{
    struct glbp_fields fields;
    glbp_fields_init(&fields);
    glbp_fields_uint(&fields, "number", request->number);
    glbp_fields_bool(&fields, "for_drain", request->for_drain);
    return glbp_fields_done(&fields);
}

bool glbp_handover_request_decode(const json_t *json, struct glbp_handover_request *ret)
{
    json_int_t number;
    if (!read_number(json, "number", INT64_MAX, &number))
        return false;
    ret->number = (uint64_t)number;
    ret->for_drain = json_is_true(json_object_get(json, "for_drain"));
    return true;
}
