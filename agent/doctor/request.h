/* The HTTP requests that glbpctl doctor sends in place of a browser. */
#ifndef GLBP_DOCTOR_REQUEST_H
#define GLBP_DOCTOR_REQUEST_H

#include <curl/curl.h>
#include <jansson.h>

#include "proto/types.h"

#define GLBP_DOCTOR_URL_SIZE  1024
#define GLBP_DOCTOR_CHECK_DNS "this host's resolver, and the DNS record"

/* The zero value, with a URL, is a GET that verifies the certificate with the system's CAs. */
struct glbp_doctor_request {
    char url[GLBP_DOCTOR_URL_SIZE];
    const char *origin;     /* of the Origin header; NULL: none */
    const json_t *ca_files; /* paths of further CAs to trust, or NULL; borrowed */
    bool head;
    bool navigates; /* asks for HTML, which may be compressed */
    bool direct;    /* ignores a proxy in the environment */
    enum {
        GLBP_DOCTOR_VERIFY,
        /* Ignores the name, and connects again if the chain is rejected, because libcurl gives
         * both faults one code and shows only a certificate that it has accepted. */
        GLBP_DOCTOR_INSPECT,
        GLBP_DOCTOR_ACCEPT_ANY,
    } certificate;

    /* The result. */
    CURLcode code;
    long status;
    char error[CURL_ERROR_SIZE];    /* describes `code` */
    char distrust[CURL_ERROR_SIZE]; /* why the system's CAs rejected the certificate, or "" */
    char ca_error[CURL_ERROR_SIZE]; /* why a CA file could not be read, or "" */
    bool is_unverified;             /* `ca_files` rejected the inspected chain too */
    CURL *easy;
    struct curl_slist *headers;
    char *body; /* its first MiB */

    /* Private. */
    struct curl_slist *sent_headers;
    FILE *body_stream;
    size_t header_bytes, ca_files_tried;
};

/*
 * Sends the requests at the same time, and waits at most 5 s for all of them. Before libcurl 7.87,
 * it also waits for a name lookup that hangs. Release each with glbp_doctor_request_fini().
 */
void glbp_doctor_request_all(struct glbp_doctor_request *requests, size_t n);

/* The same with another deadline, on the monotonic clock. */
void glbp_doctor_request_until(struct glbp_doctor_request *requests, size_t n,
                               uint64_t deadline_ms);

void glbp_doctor_request_fini(struct glbp_doctor_request *request);

/* A header of the response, or "". Borrowed. */
const char *glbp_doctor_request_header(const struct glbp_doctor_request *request, const char *name);

/* The address at one end of the connection: CURLINFO_PRIMARY_IP or CURLINFO_LOCAL_IP. Returns false
 * if there is none. */
bool glbp_doctor_request_address(const struct glbp_doctor_request *request, CURLINFO end,
                                 struct glbp_addr *ret);

/* Whether the server has a loopback address. Debian's /etc/hosts gives one to the host's own name.
 */
bool glbp_doctor_request_went_to_loopback(const struct glbp_doctor_request *request);

/* Whether the request failed because the name lookup failed or timed out. */
bool glbp_doctor_request_is_unresolved(const struct glbp_doctor_request *request);

/* Whether the request failed because the server's certificate could not be verified. */
bool glbp_doctor_request_is_rejected(const struct glbp_doctor_request *request);

/* Whether the response is a 401 or a 403. */
bool glbp_doctor_request_is_denied(const struct glbp_doctor_request *request);

/* The name of the agent that sent the response, or "". Borrowed. */
const char *glbp_doctor_request_agent(const struct glbp_doctor_request *request);

/* Whether the response is an agent's 421, for a Host that http.hosts lacks. */
bool glbp_doctor_request_is_misdirected(const struct glbp_doctor_request *request);

/* Whether the response is a 2xx with an HTML document. */
bool glbp_doctor_request_got_html(const struct glbp_doctor_request *request);

/* The pool in the response, as a new reference, or NULL. */
json_t *glbp_doctor_request_pool(const struct glbp_doctor_request *request);

/* Whether the URL's path has /pool twice, as when http.url includes it. */
bool glbp_doctor_request_repeats_pool(const struct glbp_doctor_request *request);

/* Adds a finding if the server's certificate lacks the URL's host in its subjectAltName.
 * `alternative` is appended to the remedy. */
void glbp_doctor_check_alt_name(json_t *findings, const char *where,
                                const struct glbp_doctor_request *request, const char *alternative);

/* Adds the finding that the response should have been a pool, and says what it is instead.
 * `alternative` is appended to the remedy. */
void glbp_doctor_add_not_pool(json_t *findings, const struct glbp_doctor_request *request,
                              const char *alternative);

/* "https://bff-1.example.com:443/api" -> "https://bff-1.example.com:443" */
void glbp_doctor_origin_of(const char *url, char ret[GLBP_DOCTOR_URL_SIZE]);

#endif
