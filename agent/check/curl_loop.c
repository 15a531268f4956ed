/* Maps libcurl's socket and timer callbacks to libuv handles. */
#include "agent/check/curl_loop.h"

#include <stdlib.h>

#include "agent/base/clock.h"

/* Reports finished transfers. The callback may safely start and cancel others. */
static void reap(struct glbp_curl_loop *web)
{
    CURLMsg *msg;
    int left;
    while ((msg = curl_multi_info_read(web->multi, &left)) != NULL) {
        CURL *easy = msg->easy_handle;
        CURLcode code = msg->data.result;
        if (msg->msg != CURLMSG_DONE)
            continue;
        curl_multi_remove_handle(web->multi, easy);
        web->on_done(easy, code);
    }
}

static void on_poll(uv_poll_t *poll, int status, int events)
{
    struct glbp_curl_loop *web = poll->data;
    int flags = 0;
    /* libcurl reads the error from the socket itself. */
    if (status < 0)
        flags = CURL_CSELECT_ERR;
    if ((events & UV_READABLE) != 0)
        flags |= CURL_CSELECT_IN;
    if ((events & UV_WRITABLE) != 0)
        flags |= CURL_CSELECT_OUT;
    uv_os_fd_t fd;
    if (uv_fileno((uv_handle_t *)poll, &fd) != 0)
        return;
    int running;
    curl_multi_socket_action(web->multi, fd, flags, &running);
    reap(web);
}

static void on_timer(uv_timer_t *timer)
{
    struct glbp_curl_loop *web = timer->data;
    int running;
    curl_multi_socket_action(web->multi, CURL_SOCKET_TIMEOUT, 0, &running);
    reap(web);
}

static void on_poll_closed(uv_handle_t *handle)
{
    free(handle);
}

static uv_poll_t *watch(struct glbp_curl_loop *web, curl_socket_t fd)
{
    uv_poll_t *poll = malloc(sizeof(*poll));
    if (poll == NULL)
        return NULL;
    if (uv_poll_init_socket(web->loop, poll, fd) != 0) {
        free(poll);
        return NULL;
    }
    poll->data = web;
    curl_multi_assign(web->multi, fd, poll);
    return poll;
}

static int on_socket(CURL *easy, curl_socket_t fd, int what, void *ctx, void *socket_ctx)
{
    struct glbp_curl_loop *web = ctx;
    uv_poll_t *poll = socket_ctx;
    int events = 0;
    if (what == CURL_POLL_REMOVE) {
        if (poll != NULL) {
            uv_poll_stop(poll);
            uv_close((uv_handle_t *)poll, on_poll_closed);
            curl_multi_assign(web->multi, fd, NULL);
        }
        return 0;
    }
    if (poll == NULL)
        poll = watch(web, fd);
    /*
     * Returning an error would abort every transfer. Instead this one times out, and its caller
     * learns the reason from glbp_request_local_error().
     */
    if (poll == NULL) {
        web->on_local_error(easy);
        return 0;
    }
    if ((what & CURL_POLL_IN) != 0)
        events |= UV_READABLE;
    if ((what & CURL_POLL_OUT) != 0)
        events |= UV_WRITABLE;
    uv_poll_start(poll, events, on_poll);
    return 0;
}

static int on_timeout(CURLM *multi, long timeout_ms, void *ctx)
{
    struct glbp_curl_loop *web = ctx;
    /* Even a zero timeout uses the timer: libcurl must not be called from its own callback. */
    (void)multi;
    if (timeout_ms < 0) {
        uv_timer_stop(&web->timer);
        return 0;
    }
    glbp_clock_timer(&web->timer, on_timer, (uint64_t)timeout_ms);
    return 0;
}

int glbp_curl_loop_init(struct glbp_curl_loop *web, uv_loop_t *loop, struct glbp_resolver *resolver)
{
    web->loop = loop;
    web->resolver = resolver;
    web->multi = curl_multi_init();
    if (web->multi == NULL)
        return UV_ENOMEM;
    curl_multi_setopt(web->multi, CURLMOPT_SOCKETFUNCTION, on_socket);
    curl_multi_setopt(web->multi, CURLMOPT_SOCKETDATA, web);
    curl_multi_setopt(web->multi, CURLMOPT_TIMERFUNCTION, on_timeout);
    curl_multi_setopt(web->multi, CURLMOPT_TIMERDATA, web);
    uv_timer_init(loop, &web->timer);
    web->timer.data = web;
    return 0;
}

void glbp_curl_loop_fini(struct glbp_curl_loop *web)
{
    /* This may still call on_timeout() and on_socket(), so close the timer afterwards. */
    curl_multi_cleanup(web->multi);
    uv_close((uv_handle_t *)&web->timer, NULL);
}

int glbp_curl_loop_add(struct glbp_curl_loop *web, CURL *easy)
{
    return curl_multi_add_handle(web->multi, easy) == CURLM_OK ? 0 : UV_ENOMEM;
}

void glbp_curl_loop_remove(struct glbp_curl_loop *web, CURL *easy)
{
    curl_multi_remove_handle(web->multi, easy);
}
