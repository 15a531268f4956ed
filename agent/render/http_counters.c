/* The status field, metric and help text of each HTTP counter. */
#include "agent/render/http_counters.h"

#include <stddef.h>

const struct glbp_http_counter_names glbp_http_counter_names[GLBP_HTTP_COUNTERS] = {
    [GLBP_HTTP_REQUESTS] = {"requests", "glbp_http_requests_total", "", "counter",
                            "HTTP requests."},
    [GLBP_HTTP_RESPONSES_2XX] = {NULL, "glbp_http_responses_total", "{class=\"2xx\"}", "counter",
                                 "HTTP responses, by status class."},
    [GLBP_HTTP_RESPONSES_3XX] = {NULL, "glbp_http_responses_total", "{class=\"3xx\"}", NULL, NULL},
    [GLBP_HTTP_RESPONSES_4XX] = {NULL, "glbp_http_responses_total", "{class=\"4xx\"}", NULL, NULL},
    [GLBP_HTTP_RESPONSES_5XX] = {NULL, "glbp_http_responses_total", "{class=\"5xx\"}", NULL, NULL},
    [GLBP_HTTP_CONNECTIONS] = {"connections", "glbp_http_connections", "", "gauge",
                               "Open HTTP connections."},
    [GLBP_HTTP_STREAMS] = {"streams", "glbp_http_streams", "", "gauge", "Open event streams."},
    [GLBP_HTTP_POLLS] = {"polls", "glbp_http_polls", "", "gauge", "Waiting long polls."},
    [GLBP_HTTP_ACCEPTED] = {"accepted", "glbp_http_accepted_total", "", "counter",
                            "HTTP connections accepted."},
    [GLBP_HTTP_REFUSED_FULL] = {"refused_full", "glbp_http_refused_full_total", "", "counter",
                                "Connections rejected by http.limits.connections."},
    [GLBP_HTTP_REFUSED_ADDRESS] = {"refused_address", "glbp_http_refused_address_total", "",
                                   "counter",
                                   "Connections and requests rejected by http.limits.per_address."},
    [GLBP_HTTP_REFUSED_QUOTA] = {"refused_place", "glbp_http_refused_place_total", "", "counter",
                                 "Requests rejected by http.limits.polls or http.limits.streams."},
    [GLBP_HTTP_REFUSED_REQUEST] = {"refused_request", "glbp_http_refused_request_total", "",
                                   "counter", "Requests rejected as malformed or too large."},
    [GLBP_HTTP_REFUSED_HELLO] = {"refused_hello", "glbp_http_refused_hello_total", "", "counter",
                                 "TLS handshakes rejected because the ClientHello is too large."},
    [GLBP_HTTP_REFUSED_EXPORT] =
        {"refused_export", "glbp_http_refused_export_total", "", "counter",
         "Requests for an export rejected because http.exports is not set."},
    [GLBP_HTTP_EXPIRED] = {"expired", "glbp_http_expired_total", "", "counter",
                           "HTTP connections closed by a timeout or by eviction."},
    [GLBP_HTTP_EVICTED] = {"evicted", "glbp_http_evicted_total", "", "counter",
                           "Idle HTTP connections evicted near the connection limit."},
};
