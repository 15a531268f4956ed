/* Non-blocking I/O on an accepted TCP socket, with or without TLS. The process must ignore
 * SIGPIPE. */
#ifndef GLBP_HTTP_SOCKET_H
#define GLBP_HTTP_SOCKET_H

#include <stddef.h>
#include <stdint.h>

/* The most data in one TLS record. A read of this size leaves nothing buffered in OpenSSL, where
 * polling the descriptor would miss it. */
#define GLBP_SOCKET_BLOCK 16384

struct glbp_http_socket {
    int fd;
    struct ssl_st *tls; /* NULL: plain TCP */
};

/* With TLS, a read may have to wait until the socket is writable, and the reverse. */
enum glbp_io { GLBP_IO_DONE, GLBP_IO_WANT_READ, GLBP_IO_WANT_WRITE, GLBP_IO_CLOSED };

/* Reads at most GLBP_SOCKET_BLOCK bytes. Performs the TLS handshake first. */
enum glbp_io glbp_socket_read(struct glbp_http_socket *socket, char *block, size_t *ret_len);

/* Whether a TLS handshake or record has begun to arrive, but is incomplete. */
bool glbp_socket_has_partial_input(const struct glbp_http_socket *socket);

/* Writes at least one byte. After GLBP_IO_WANT_…, the next call must pass equal bytes. */
enum glbp_io glbp_socket_write(struct glbp_http_socket *socket, const char *bytes, size_t len,
                               size_t *ret_len);

/* Whether the kernel holds data that it could not send yet. ret_acked: the bytes that the peer has
 * acknowledged so far. */
bool glbp_socket_has_backlog(const struct glbp_http_socket *socket, uint64_t *ret_acked);

/* Makes the kernel fail the connection if sent data stays unacknowledged for that long. */
void glbp_socket_set_timeout(const struct glbp_http_socket *socket, uint32_t timeout_ms);

/* Ends the output, and TLS with it. Later reads return undecrypted bytes. */
void glbp_socket_shutdown(struct glbp_http_socket *socket);

/* Makes glbp_socket_close() discard unsent data, which the kernel would keep for minutes. */
void glbp_socket_drop_backlog(const struct glbp_http_socket *socket);

/* Lets the kernel go on sending such data after glbp_socket_close(), but only until the peer has
 * taken none of it for that long. */
void glbp_socket_limit_backlog(const struct glbp_http_socket *socket, uint32_t timeout_ms);

void glbp_socket_close(struct glbp_http_socket *socket);

#endif
