/* The HTTP server's counters, and their names in /status and /metrics. */
#ifndef GLBP_RENDER_HTTP_COUNTERS_H
#define GLBP_RENDER_HTTP_COUNTERS_H

#include <stdint.h>

/* To add a counter, list it here and describe it in http_counters.c and docs/metrics.md. */
enum glbp_http_counter {
    GLBP_HTTP_REQUESTS,
    GLBP_HTTP_RESPONSES_2XX,
    GLBP_HTTP_RESPONSES_3XX,
    GLBP_HTTP_RESPONSES_4XX,
    GLBP_HTTP_RESPONSES_5XX,
    GLBP_HTTP_CONNECTIONS,
    GLBP_HTTP_STREAMS,
    GLBP_HTTP_POLLS,
    GLBP_HTTP_ACCEPTED,
    GLBP_HTTP_REFUSED_FULL,
    GLBP_HTTP_REFUSED_ADDRESS,
    GLBP_HTTP_REFUSED_QUOTA,
    GLBP_HTTP_REFUSED_REQUEST,
    GLBP_HTTP_REFUSED_HELLO,
    GLBP_HTTP_REFUSED_EXPORT,
    GLBP_HTTP_EXPIRED,
    GLBP_HTTP_EVICTED,
    GLBP_HTTP_COUNTERS
};

struct glbp_http_counters {
    uint64_t values[GLBP_HTTP_COUNTERS];
};

struct glbp_http_counter_names {
    const char *field; /* in the `http` object of /status; NULL: not shown there */
    const char *metric;
    const char *labels;
    const char *type, *help; /* NULL: a further series of the previous metric */
};

extern const struct glbp_http_counter_names glbp_http_counter_names[GLBP_HTTP_COUNTERS];

#endif
