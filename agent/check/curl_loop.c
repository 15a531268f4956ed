/* Runs libcurl's own poll loop, with the libuv loop as one more descriptor. */
#include "agent/check/curl_loop.h"

#include <limits.h>

/* The longest wait during a transfer. When libcurl 7.88 gives up on an address, it connects to the
 * next only in a further call, for which it sets no timer. */
#define TRANSFER_WAIT_MS 25

/* Reports finished transfers. The callback may safely start and cancel others. */
static void reap(struct glbp_curl_loop *transfers)
{
    CURLMsg *msg;
    int left;
    while ((msg = curl_multi_info_read(transfers->multi, &left)) != NULL) {
        CURL *easy = msg->easy_handle;
        CURLcode code = msg->data.result;
        if (msg->msg != CURLMSG_DONE)
            continue;
        curl_multi_remove_handle(transfers->multi, easy);
        transfers->on_done(easy, code);
    }
}

/* Waits until a transfer or the libuv loop has work to do. */
static void wait_for_work(struct glbp_curl_loop *transfers, int limit_ms)
{
    struct curl_waitfd events = {.fd = uv_backend_fd(transfers->loop), .events = CURL_WAIT_POLLIN};
    uv_update_time(transfers->loop);
    int wait_ms = uv_backend_timeout(transfers->loop);
    if (wait_ms < 0 || wait_ms > limit_ms)
        wait_ms = limit_ms;
    /* Waiting fails only for lack of resources. Transfers still progress, but must not spin. */
    if (curl_multi_poll(transfers->multi, &events, 1, wait_ms, NULL) != CURLM_OK)
        uv_sleep(1);
    uv_update_time(transfers->loop);
}

void glbp_curl_loop_run(struct glbp_curl_loop *transfers)
{
    int running = 0;
    while (uv_run(transfers->loop, UV_RUN_NOWAIT) != 0 && transfers->multi != NULL) {
        wait_for_work(transfers, running > 0 ? TRANSFER_WAIT_MS : INT_MAX);
        curl_multi_perform(transfers->multi, &running);
        transfers->passes++;
        reap(transfers);
    }
    uv_run(transfers->loop, UV_RUN_DEFAULT); /* the handles that are still closing */
}

int glbp_curl_loop_init(struct glbp_curl_loop *transfers, uv_loop_t *loop,
                        struct glbp_resolver *resolver)
{
    transfers->loop = loop;
    transfers->resolver = resolver;
    transfers->passes = 0;
    transfers->multi = curl_multi_init();
    return transfers->multi == NULL ? UV_ENOMEM : 0;
}

void glbp_curl_loop_fini(struct glbp_curl_loop *transfers)
{
    curl_multi_cleanup(transfers->multi);
    transfers->multi = NULL;
}

int glbp_curl_loop_add(struct glbp_curl_loop *transfers, CURL *easy)
{
    return curl_multi_add_handle(transfers->multi, easy) == CURLM_OK ? 0 : UV_ENOMEM;
}

void glbp_curl_loop_remove(struct glbp_curl_loop *transfers, CURL *easy)
{
    curl_multi_remove_handle(transfers->multi, easy);
}
