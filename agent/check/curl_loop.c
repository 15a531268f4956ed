/* Maps libcurl's socket and timer callbacks to libuv handles. */
#include "agent/check/curl_loop.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/base/clock.h"
#include "agent/base/libcurl.h"

/*
 * libuv needs a descriptor to stay open while it is polled, but libcurl may close its own before it
 * asks to stop, as 7.88 does with a pending connection. So libuv polls a duplicate.
 */
struct watched_socket {
    uv_poll_t poll;   /* must be first: callbacks cast it to the socket */
    curl_socket_t fd; /* libcurl's descriptor */
    int duplicate;
    int events; /* what libcurl waits for */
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
    const struct watched_socket *watched = (struct watched_socket *)poll;
    /*
     * A complete response may precede a reset, and CURL_CSELECT_ERR would discard it. So libcurl
     * reads on until it meets the error itself. libuv stops polling after an error.
     */
    if (status < 0) {
        events = watched->events;
        uv_poll_start(poll, events, on_poll);
    }
    int flags = 0;
    if ((events & UV_READABLE) != 0)
        flags |= CURL_CSELECT_IN;
    if ((events & UV_WRITABLE) != 0)
        flags |= CURL_CSELECT_OUT;
    int running;
    curl_multi_socket_action(transfers->multi, watched->fd, flags, &running);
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

/* Returns NULL if this host lacks memory or descriptors. */
static struct watched_socket *watch(struct glbp_curl_loop *transfers, curl_socket_t fd)
{
    int duplicate = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    if (duplicate < 0)
        return NULL;
    struct watched_socket *watched = malloc(sizeof(*watched));
    if (watched == NULL || uv_poll_init_socket(transfers->loop, &watched->poll, duplicate) != 0) {
        free(watched);
        close(duplicate);
        return NULL;
    }
    watched->poll.data = transfers;
    watched->fd = fd;
    watched->duplicate = duplicate;
    curl_multi_assign(transfers->multi, fd, watched);
    return watched;
}

static void unwatch(struct glbp_curl_loop *transfers, struct watched_socket *watched)
{
    curl_multi_assign(transfers->multi, watched->fd, NULL);
    uv_poll_stop(&watched->poll);
    uv_close((uv_handle_t *)&watched->poll, on_poll_closed);
    close(watched->duplicate);
}

static int on_socket(CURL *easy, curl_socket_t fd, int what, void *ctx, void *socket_ctx)
{
    struct glbp_curl_loop *transfers = ctx;
    struct watched_socket *watched = socket_ctx;
    if (what == CURL_POLL_REMOVE) {
        if (watched != NULL)
            unwatch(transfers, watched);
        return 0;
    }
    if (watched == NULL)
        watched = watch(transfers, fd);
    /*
     * Returning an error would abort every transfer. Instead this one times out, and its caller
     * learns the reason from glbp_request_local_error().
     */
    if (watched == NULL) {
        transfers->on_local_error(easy);
        return 0;
    }
    watched->events = 0;
    if ((what & CURL_POLL_IN) != 0)
        watched->events |= UV_READABLE;
    if ((what & CURL_POLL_OUT) != 0)
        watched->events |= UV_WRITABLE;
    uv_poll_start(&watched->poll, watched->events, on_poll);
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
    glbp_curl_bound_leaks(transfers->multi);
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
