/* Converts a runner's report to and from JSON. */
#include "agent/modes/entry/report.h"

#include <string.h>

#include "agent/base/json.h"

json_t *glbp_entry_report_encode(const struct glbp_entry_report *report)
{
    struct glbp_fields fields;
    glbp_fields_init(&fields);
    glbp_fields_text(&fields, "name", report->name);
    glbp_fields_uint(&fields, "instance", report->instance);
    glbp_fields_uint(&fields, "uptime_ms", report->uptime_ms);
    glbp_fields_bool(&fields, "exiting", report->exiting);
    glbp_fields_uint(&fields, "mode", report->mode);
    glbp_fields_text(&fields, "label", report->label);
    glbp_fields_uint(&fields, "ttl_s", report->ttl_s);
    glbp_fields_uint(&fields, "reading", report->reading);
    glbp_fields_text(&fields, "values", report->values);
    glbp_fields_uint(&fields, "vacated_for", report->vacated_for);
    glbp_fields_text(&fields, "failure", report->failure);
    glbp_fields_text(&fields, "overdue", report->overdue);
    glbp_fields_uint(&fields, "writes", report->writes);
    glbp_fields_uint(&fields, "failures", report->failures);
    return glbp_fields_done(&fields);
}

/* Remembers an invalid field, so that only the result needs checking. */
struct reader {
    const json_t *object;
    bool failed;
};

static uint64_t read_number(struct reader *reader, const char *key, uint64_t max)
{
    const json_t *value = json_object_get(reader->object, key);
    json_int_t number = json_integer_value(value);
    if (json_is_integer(value) && number >= 0 && (uint64_t)number <= max)
        return (uint64_t)number;
    reader->failed = true;
    return 0;
}

static void read_text(struct reader *reader, const char *key, char *ret, size_t size)
{
    const json_t *value = json_object_get(reader->object, key);
    if (json_is_string(value) && json_string_length(value) < size)
        memcpy(ret, json_string_value(value), json_string_length(value) + 1);
    else
        reader->failed = true;
}

bool glbp_entry_report_decode(const json_t *json, struct glbp_entry_report *ret)
{
    struct reader reader = {.object = json};
    struct glbp_entry_report report = {.exiting = json_is_true(json_object_get(json, "exiting"))};
    read_text(&reader, "name", report.name, sizeof(report.name));
    report.instance = read_number(&reader, "instance", GLBP_UINT53_MAX);
    report.uptime_ms = read_number(&reader, "uptime_ms", GLBP_UINT53_MAX);
    report.mode = (enum glbp_entry_mode)read_number(&reader, "mode", GLBP_ENTRY_SELF);
    read_text(&reader, "label", report.label, sizeof(report.label));
    report.ttl_s = (uint32_t)read_number(&reader, "ttl_s", GLBP_ENTRY_TTL_MAX_S);
    report.reading = (enum glbp_entry_reading)read_number(&reader, "reading", GLBP_READING_WRONG);
    read_text(&reader, "values", report.values, sizeof(report.values));
    report.vacated_for = read_number(&reader, "vacated_for", GLBP_UINT53_MAX);
    read_text(&reader, "failure", report.failure, sizeof(report.failure));
    read_text(&reader, "overdue", report.overdue, sizeof(report.overdue));
    report.writes = read_number(&reader, "writes", GLBP_UINT53_MAX);
    report.failures = read_number(&reader, "failures", GLBP_UINT53_MAX);
    if (reader.failed || !glbp_values_is_valid(report.name, strlen(report.name)) ||
        (report.mode != GLBP_ENTRY_SELF &&
         !glbp_values_is_valid(report.label, strlen(report.label))))
        return false;
    *ret = report;
    return true;
}
