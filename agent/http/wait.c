#include "agent/http/wait.h"

#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/base/decimal.h"

/* Reads one term of a duration, such as "1.5s", and advances *text. */
static bool read_term(const char **text, double *ret_ms)
{
    static const struct {
        const char *name;
        double ms;
    } units[] = {{"ns", 1e-6}, {"us", 1e-3}, {"µs", 1e-3},  {"ms", 1},
                 {"s", 1000},  {"m", 60000}, {"h", 3600000}};
    char *end;
    double value = strtod(*text, &end);
    if (end == *text || end != *text + strspn(*text, "0123456789."))
        return false;
    for (size_t i = 0; i < countof(units); i++) {
        size_t len = strlen(units[i].name);
        if (strncmp(end, units[i].name, len) == 0) {
            *text = end + len;
            *ret_ms = value * units[i].ms;
            return true;
        }
    }
    return false;
}

/* A duration in Go's syntax, which Consul's clients use. */
static bool read_wait(const char *text, uint64_t *ret_ms)
{
    double total_ms = 0;
    if (strcmp(text, "0") == 0)
        text = "0s";
    do {
        double term_ms;
        if (!read_term(&text, &term_ms))
            return false;
        total_ms += term_ms;
    } while (*text != '\0');
    if (total_ms > 0 && total_ms < 1) /* 0 would mean the default */
        total_ms = 1;
    *ret_ms = total_ms < GLBP_WAIT_MS_MAX ? (uint64_t)total_ms : GLBP_WAIT_MS_MAX;
    return true;
}

static bool read_stamp(const char *text, struct glbp_stamp *ret)
{
    struct glbp_stamp stamp = {};
    const char *first = strchr(text, '.');
    const char *last = strrchr(text, '.');
    if (first == NULL || first == last)
        return false;
    size_t avg_len = (size_t)(last - first) - 1;
    if (!glbp_decimal_parse(text, (size_t)(first - text), &stamp.term) ||
        !glbp_decimal_parse(last + 1, strlen(last + 1), &stamp.version) ||
        !glbp_node_valid(first + 1, avg_len))
        return false;
    memcpy(stamp.avg, first + 1, avg_len);
    *ret = stamp;
    return true;
}

bool glbp_wait_parse(const char *wait, const char *stamp, struct glbp_http_wait *ret, char *error,
                     size_t errcap)
{
    struct glbp_http_wait parsed = {.wait_ms = 0};
    if (wait != NULL && !read_wait(wait, &parsed.wait_ms)) {
        snprintf(error, errcap,
                 "wait: \"%.32s\" is not a duration: use a number and a unit, such as 30s or 500ms",
                 wait);
        return false;
    }
    parsed.has_stamp = stamp != NULL && stamp[0] != '\0';
    if (parsed.has_stamp && !read_stamp(stamp, &parsed.stamp)) {
        snprintf(error, errcap,
                 "stamp: \"%.128s\" is not a stamp: write TERM.AVG.VERSION, as in GLBP-Stamp",
                 stamp);
        return false;
    }
    *ret = parsed;
    return true;
}
