#include "agent/http/socket.h"

#include <errno.h>
#include <linux/tcp.h> /* glibc's tcp_info is shorter */
#include <netinet/in.h>
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <sys/socket.h>
#include <unistd.h>

static enum glbp_io tcp_outcome(ssize_t result, enum glbp_io blocked, size_t *ret_len)
{
    if (result <= 0)
        return result < 0 && (errno == EAGAIN || errno == EINTR) ? blocked : GLBP_IO_CLOSED;
    *ret_len = (size_t)result;
    return GLBP_IO_DONE;
}

static enum glbp_io tls_outcome(SSL *tls, int result)
{
    switch (SSL_get_error(tls, result)) {
    case SSL_ERROR_NONE:
        return GLBP_IO_DONE;
    case SSL_ERROR_WANT_READ:
        return GLBP_IO_WANT_READ;
    case SSL_ERROR_WANT_WRITE:
        return GLBP_IO_WANT_WRITE;
    case SSL_ERROR_ZERO_RETURN:
        return GLBP_IO_CLOSED;
    default: /* nothing may be sent after a fatal error */
        SSL_set_quiet_shutdown(tls, 1);
        return GLBP_IO_CLOSED;
    }
}

enum glbp_io glbp_socket_read(struct glbp_http_socket *socket, char *block, size_t *ret_len)
{
    if (socket->tls == NULL)
        return tcp_outcome(recv(socket->fd, block, GLBP_SOCKET_BLOCK, 0), GLBP_IO_WANT_READ,
                           ret_len);
    ERR_clear_error(); /* or SSL_get_error() would report another connection's error */
    return tls_outcome(socket->tls, SSL_read_ex(socket->tls, block, GLBP_SOCKET_BLOCK, ret_len));
}

bool glbp_socket_has_partial_input(const struct glbp_http_socket *socket)
{
    return socket->tls != NULL &&
           (!SSL_is_init_finished(socket->tls) || SSL_has_pending(socket->tls));
}

enum glbp_io glbp_socket_write(struct glbp_http_socket *socket, const char *bytes, size_t len,
                               size_t *ret_len)
{
    if (socket->tls == NULL)
        return tcp_outcome(send(socket->fd, bytes, len, MSG_NOSIGNAL), GLBP_IO_WANT_WRITE, ret_len);
    ERR_clear_error();
    return tls_outcome(socket->tls, SSL_write_ex(socket->tls, bytes, len, ret_len));
}

bool glbp_socket_has_backlog(const struct glbp_http_socket *socket, uint64_t *ret_acked)
{
    struct tcp_info info = {};
    socklen_t len = sizeof(info);
    (void)getsockopt(socket->fd, IPPROTO_TCP, TCP_INFO, &info, &len);
    *ret_acked = info.tcpi_bytes_acked;
    return info.tcpi_notsent_bytes > 0;
}

void glbp_socket_set_timeout(const struct glbp_http_socket *socket, uint32_t timeout_ms)
{
    (void)setsockopt(socket->fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, sizeof(timeout_ms));
}

/* Without close_notify, a client may consider the response truncated. One attempt is made. */
static void end_tls(struct glbp_http_socket *socket)
{
    if (socket->tls == NULL)
        return;
    if (SSL_is_init_finished(socket->tls) && !SSL_get_quiet_shutdown(socket->tls))
        (void)SSL_shutdown(socket->tls);
    SSL_free(socket->tls);
    socket->tls = NULL;
}

void glbp_socket_shutdown(struct glbp_http_socket *socket)
{
    end_tls(socket);
    (void)shutdown(socket->fd, SHUT_WR);
}

void glbp_socket_drop_backlog(const struct glbp_http_socket *socket)
{
    const struct linger reset = {.l_onoff = 1, .l_linger = 0};
    uint64_t acked;
    if (glbp_socket_has_backlog(socket, &acked))
        (void)setsockopt(socket->fd, SOL_SOCKET, SO_LINGER, &reset, sizeof(reset));
}

void glbp_socket_limit_backlog(const struct glbp_http_socket *socket, uint32_t timeout_ms)
{
    uint64_t acked;
    if (glbp_socket_has_backlog(socket, &acked))
        glbp_socket_set_timeout(socket, timeout_ms);
}

void glbp_socket_close(struct glbp_http_socket *socket)
{
    end_tls(socket);
    close(socket->fd);
}
