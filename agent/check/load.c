/* Parses load reports, and adjusts the weight reduction once per period. */
#include "agent/check/load.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#define HIGH 80
#define LOW  60

/* The percentage of the weight that remains at each step: four fifths of the previous one. */
static const uint8_t left[] = {100, 80, 64, 51, 41, 33, 26, 20};

/* A utilization above 1 means overload. Returns -1 for an invalid one. */
static int to_percent(double value)
{
    if (!isfinite(value) || value < 0)
        return -1;
    return value < 1 ? (int)(value * 100 + 0.5) : 100;
}

static int parse_percent(const char *text)
{
    char *end;
    double value = strtod(text, &end);
    bool whole = end != text && (*end == '\0' || strchr(", ", *end) != NULL);
    return whole ? to_percent(value) : -1;
}

static int find_in_text(const char *list, const char *name)
{
    size_t len = strlen(name);
    while (*list != '\0') {
        list += strspn(list, ", ");
        if (strncmp(list, name, len) == 0 && list[len] == '=')
            return parse_percent(list + len + 1);
        list += strcspn(list, ",");
    }
    return -1;
}

/* Protobuf's JSON mapping allows two spellings of a name, and a number in quotes. */
static int find_in_json(const json_t *report, const char *name, const char *camel_case)
{
    const json_t *value = json_object_get(report, name);
    if (value == NULL)
        value = json_object_get(report, camel_case);
    if (json_is_string(value))
        return parse_percent(json_string_value(value));
    return json_is_number(value) ? to_percent(json_number_value(value)) : -1;
}

int glbp_load_read(const char *text)
{
    int application;
    int cpu;
    if (strncmp(text, "TEXT ", 5) == 0) {
        application = find_in_text(text + 5, "application_utilization");
        cpu = find_in_text(text + 5, "cpu_utilization");
    } else {
        const char *json = strncmp(text, "JSON ", 5) == 0 ? text + 5 : text;
        json_t *report = json_loads(json, JSON_DECODE_INT_AS_REAL, NULL);
        application = find_in_json(report, "application_utilization", "applicationUtilization");
        cpu = find_in_json(report, "cpu_utilization", "cpuUtilization");
        json_decref(report);
    }
    return application > 0 || cpu < 0 ? application : cpu;
}

bool glbp_load_record(struct glbp_load *load, int percent, uint64_t now_ms, uint32_t period_ms)
{
    if (percent >= 0) {
        load->sum += (uint32_t)percent;
        load->n++;
    }
    if (load->begun_ms == 0)
        load->begun_ms = now_ms;
    if (now_ms - load->begun_ms < period_ms)
        return false;
    load->known = load->n > 0;
    load->percent = load->known ? load->sum / load->n : 0;
    load->sum = load->n = 0;
    load->begun_ms = now_ms;
    if (load->percent > HIGH && load->step + 1 < sizeof(left))
        load->step++;
    else if (load->percent < LOW && load->step > 0)
        load->step--;
    else
        return false;
    load->taken = 100U - left[load->step];
    return true;
}
