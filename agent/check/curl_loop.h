/* libcurl's multi interface on a libuv loop: curl says which descriptors and which timeout it
 * waits for, the loop says what became of them. On the checks thread. */
#ifndef GLBP_CHECK_CURL_LOOP_H
#define GLBP_CHECK_CURL_LOOP_H

#include <curl/curl.h>
#include <uv.h>

#include "agent/check/resolver.h"

struct glbp_curl_loop {
    uv_loop_t *loop;
    struct glbp_resolver *names;
    CURLM *multi;
    uv_timer_t timer;
    /* A transfer ended; `easy` is out of the multi handle, and the callback frees it. */
    void (*on_done)(CURL *easy, CURLcode code);
    /* The loop cannot watch a descriptor of this transfer (memory), which goes on in silence. */
    void (*on_shortage)(CURL *easy);
};

/* Returns 0 or UV_ENOMEM. on_done and on_shortage are set by glbp_request_setup(). */
int glbp_curl_loop_init(struct glbp_curl_loop *web, uv_loop_t *loop, struct glbp_resolver *names);

/* All transfers must be out. The storage may go when the loop has run the close callbacks. */
void glbp_curl_loop_fini(struct glbp_curl_loop *web);

/* Returns 0 or UV_ENOMEM. */
int glbp_curl_loop_add(struct glbp_curl_loop *web, CURL *easy);

/* Takes a transfer out before its end. */
void glbp_curl_loop_remove(struct glbp_curl_loop *web, CURL *easy);

#endif
