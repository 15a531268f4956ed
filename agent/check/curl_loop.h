/* Drives libcurl's multi interface from a libuv loop. Checks thread only. */
#ifndef GLBP_CHECK_CURL_LOOP_H
#define GLBP_CHECK_CURL_LOOP_H

#include <curl/curl.h>
#include <uv.h>

#include "agent/check/resolver.h"

struct glbp_curl_loop {
    uv_loop_t *loop;
    struct glbp_resolver *resolver;
    CURLM *multi;
    uv_timer_t timer;
    /* A transfer finished. `easy` has left the multi handle, and the callback must free it. */
    void (*on_done)(CURL *easy, CURLcode code);
    /* Polling this transfer's socket lacked memory or a descriptor, so it may stall. */
    void (*on_local_error)(CURL *easy);
};

/* Returns 0 or UV_ENOMEM. on_done and on_local_error are set by glbp_request_setup(). */
int glbp_curl_loop_init(struct glbp_curl_loop *transfers, uv_loop_t *loop,
                        struct glbp_resolver *resolver);

/* Remove all transfers first. Keep the struct until the loop has run the close callbacks. */
void glbp_curl_loop_fini(struct glbp_curl_loop *transfers);

/* Returns 0 or UV_ENOMEM. */
int glbp_curl_loop_add(struct glbp_curl_loop *transfers, CURL *easy);

/* Aborts a transfer in progress. */
void glbp_curl_loop_remove(struct glbp_curl_loop *transfers, CURL *easy);

#endif
