/* Maps libcurl's socket and timer callbacks to libuv handles. */
#include "agent/check/curl_loop.h"

#include <stdlib.h>

#include "agent/base/clock.h"

struct watched_socket {
    uv_poll_t poll; /* must be first: callbacks cast it to the socket */
    int events;     /* what libcurl waits for */
};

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

static void on_poll(uv_poll_t *poll, int status, int events)
{
    struct glbp_curl_loop *transfers = poll->data;
    /*
     * A complete response may precede a reset, and CURL_CSELECT_ERR would discard it. So libcurl
     * reads on until it meets the error itself. libuv stops polling after an error.
     */
    if (status < 0) {
        events = ((struct watched_socket *)poll)->events;
        uv_poll_start(poll, events, on_poll);
    }
    int flags = 0;
    if ((events & UV_READABLE) != 0)
        flags |= CURL_CSELECT_IN;
    if ((events & UV_WRITABLE) != 0)
        flags |= CURL_CSELECT_OUT;
    uv_os_fd_t fd;
    if (uv_fileno((uv_handle_t *)poll, &fd) != 0)
        return;
    int running;
    curl_multi_socket_action(transfers->multi, fd, flags, &running);
    reap(transfers);
}

static void on_timer(uv_timer_t *timer)
{
    struct glbp_curl_loop *transfers = timer->data;
    int running;
    curl_multi_socket_action(transfers->multi, CURL_SOCKET_TIMEOUT, 0, &running);
    reap(transfers);
}

static void on_poll_closed(uv_handle_t *handle)
{
    free(handle);
}

static uv_poll_t *watch(struct glbp_curl_loop *transfers, curl_socket_t fd)
{
    struct watched_socket *watched = malloc(sizeof(*watched));
    if (watched == NULL)
        return NULL;
    uv_poll_t *poll = &watched->poll;
    if (uv_poll_init_socket(transfers->loop, poll, fd) != 0) {
        free(watched);
        return NULL;
    }
    poll->data = transfers;
    curl_multi_assign(transfers->multi, fd, poll);
    return poll;
}

static int on_socket(CURL *easy, curl_socket_t fd, int what, void *ctx, void *socket_ctx)
{
    struct glbp_curl_loop *transfers = ctx;
    uv_poll_t *poll = socket_ctx;
    int events = 0;
    if (what == CURL_POLL_REMOVE) {
        if (poll != NULL) {
            uv_poll_stop(poll);
            uv_close((uv_handle_t *)poll, on_poll_closed);
            curl_multi_assign(transfers->multi, fd, NULL);
        }
        return 0;
    }
    if (poll == NULL)
        poll = watch(transfers, fd);
    /*
     * Returning an error would abort every transfer. Instead this one times out, and its caller
     * learns the reason from glbp_request_local_error().
     */
    if (poll == NULL) {
        transfers->on_local_error(easy);
        return 0;
    }
    if ((what & CURL_POLL_IN) != 0)
        events |= UV_READABLE;
    if ((what & CURL_POLL_OUT) != 0)
        events |= UV_WRITABLE;
    ((struct watched_socket *)poll)->events = events;
    uv_poll_start(poll, events, on_poll);
    return 0;
}

static int on_timeout(CURLM *multi, long timeout_ms, void *ctx)
{
    struct glbp_curl_loop *transfers = ctx;
    /* Even a zero timeout uses the timer: libcurl must not be called from its own callback. */
    (void)multi;
    if (timeout_ms < 0) {
        uv_timer_stop(&transfers->timer);
        return 0;
    }
    glbp_clock_timer(&transfers->timer, on_timer, (uint64_t)timeout_ms);
    return 0;
}

int glbp_curl_loop_init(struct glbp_curl_loop *transfers, uv_loop_t *loop,
                        struct glbp_resolver *resolver)
{
    transfers->loop = loop;
    transfers->resolver = resolver;
    transfers->multi = curl_multi_init();
    if (transfers->multi == NULL)
        return UV_ENOMEM;
    curl_multi_setopt(transfers->multi, CURLMOPT_SOCKETFUNCTION, on_socket);
    curl_multi_setopt(transfers->multi, CURLMOPT_SOCKETDATA, transfers);
    curl_multi_setopt(transfers->multi, CURLMOPT_TIMERFUNCTION, on_timeout);
    curl_multi_setopt(transfers->multi, CURLMOPT_TIMERDATA, transfers);
    uv_timer_init(loop, &transfers->timer);
    transfers->timer.data = transfers;
    return 0;
}

void glbp_curl_loop_fini(struct glbp_curl_loop *transfers)
{
    /* This may still call on_timeout() and on_socket(), so close the timer afterwards. */
    curl_multi_cleanup(transfers->multi);
    uv_close((uv_handle_t *)&transfers->timer, NULL);
}

int glbp_curl_loop_add(struct glbp_curl_loop *transfers, CURL *easy)
{
    return curl_multi_add_handle(transfers->multi, easy) == CURLM_OK ? 0 : UV_ENOMEM;
}

void glbp_curl_loop_remove(struct glbp_curl_loop *transfers, CURL *easy)
{
    curl_multi_remove_handle(transfers->multi, easy);
}
