/* A small HTTP server on the test's loop, with scripted responses. */
#ifndef GLBP_CHECK_SERVER_H
#define GLBP_CHECK_SERVER_H

#include <stdint.h>
#include <uv.h>

#define SERVER_CONNECTIONS_MAX 512

struct server {
    uv_loop_t *loop;
    uv_tcp_t tcp;
    uv_pipe_t pipe;
    uint16_t port;

    /*
     * Raw responses by method, which a test may change at any time. With NULL, the connection stays
     * open without a response.
     */
    const char *head, *get, *options;
    unsigned delay_ms;
    bool hang_up;    /* close without a response */
    unsigned mute_n; /* ignore this many initial connections */
    bool endless;    /* send header lines forever after the response */

    /* What the server has observed. */
    unsigned connections, requests, heads, gets;
    unsigned open;      /* connections right now */
    size_t sent;        /* bytes written in endless mode */
    char request[4096]; /* the last one */
};

/* Zeroes `server` and listens on an ephemeral port of 127.0.0.1. */
void server_open(struct server *server, uv_loop_t *loop);
/* Like server_open(), on this IPv4 address and port. */
void server_open_at(struct server *server, uv_loop_t *loop, const char *host, uint16_t port);
/* Like server_open(), on a Unix socket. */
void server_open_unix(struct server *server, uv_loop_t *loop, const char *path);
/* The loop still uses `server` afterwards, until the fixture closes, so it must be static. */
void server_close(struct server *server);

/* A port on 127.0.0.1 where nobody listens. */
uint16_t server_free_port(void);

/* A port on 127.0.0.1 where connections stay pending until the process exits. */
uint16_t server_full_port(void);

/* Keeps connections to an IPv4 address and port pending, until the returned socket is closed. */
int server_silence(const char *host, uint16_t port);

#define SERVER_OK      "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nok"
#define SERVER_OK_HEAD "HTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\n"
#define SERVER_503     "HTTP/1.1 503 Service Unavailable\r\nContent-Length: 0\r\n\r\n"
#define SERVER_405     "HTTP/1.1 405 Method Not Allowed\r\nContent-Length: 0\r\n\r\n"

#endif
