/* The fixture: a real server on 127.0.0.1 with synthetic tables, and a raw HTTP client. */
#ifndef HTTP_RIG_H
#define HTTP_RIG_H

#include <check.h>
#include <sys/types.h>

#include "agent/daemon/listeners.h"

#define RIG_TERM        1796000000000
#define RIG_HOLD_MS     1000
#define RIG_INCARNATION 1796000000001

/* Node "bff-1" with the groups "web" (10) and "mobile" (11). A test may change `config` between
 * rig_init() and rig_start(). */
struct http_rig {
    struct glbp_config config;
    struct glbp_group_section sections[2];
    struct glbp_store *store;
    struct glbp_listeners *listeners;
    struct glbp_http *http;
    uint16_t port;
    uint16_t admin_port;
};

void rig_init(struct http_rig *rig);
void rig_start(struct http_rig *rig);
void rig_reconfigure(struct http_rig *rig); /* reloads `config` */
void rig_stop(struct http_rig *rig);

/* The snapshot that is served now. */
struct glbp_snapshot *rig_snapshot(const struct http_rig *rig);

/* ---- tables ---- */

#define RIG_GATEWAYS_MAX 5

/* bff-1 (AVG), bff-2 (standby) and so on, all active. The next call overwrites it. */
struct glbp_table *rig_table_of(uint64_t version, size_t count);

/* The same with three gateways. */
struct glbp_table *rig_table(uint64_t version);

/* Publishes a table for group `index`, confirmed as if this node were the leader. */
void rig_put(struct http_rig *rig, size_t index, const struct glbp_table *served);

/* ---- client ---- */

struct reply {
    int status; /* 0: closed or timed out without a response */
    size_t head_len;
    size_t body_len;
    char head[4096];
    char body[65536];
};

uint16_t rig_free_port(void);
int rig_connect(uint16_t port);
void rig_send(int fd, const char *bytes, size_t len);
/* recv(), which gives up after 5 s on a socket of rig_connect(). So a request that asks to wait for
 * 30 s fails to get a response if it blocks. */
ssize_t rig_recv(int fd, void *bytes, size_t len, int flags);
/* Reads one response. to_head: the request was HEAD, so no body follows. */
void rig_read(int fd, bool to_head, struct reply *ret);
/* True if the other side closes within 5 s without another byte. */
bool rig_is_closed(int fd);
/* The server runs in this process, so its end of a connection is among our descriptors. */
int rig_server_end_of(int client_fd);

/* Sends "GET path HTTP/1.1" with a Host and `fields` ("" or lines that end in CR LF) on a new
 * connection. */
void rig_get(uint16_t port, const char *path, const char *fields, struct reply *ret);
/* Like rig_get(), with any method. */
void rig_request(uint16_t port, const char *method, const char *path, const char *fields,
                 struct reply *ret);
/* The value of a field, NULL: none. The next call overwrites it. */
const char *rig_field(const struct reply *reply, const char *name);

/* GET /pool on an open connection. */
void rig_get_pool(int fd, struct reply *ret);
uint64_t rig_counter(const struct http_rig *rig, enum glbp_http_counter which);
/* Waits for that value. Gives up once the counter has not changed for 3 s. */
bool rig_counter_becomes(const struct http_rig *rig, enum glbp_http_counter which, uint64_t value);
uint64_t rig_open_now(const struct http_rig *rig);             /* connections */
bool rig_becomes_open(const struct http_rig *rig, uint64_t n); /* waits in the same way */

uint64_t rig_now_ms(void);
void rig_sleep_ms(uint64_t ms);
/* Threads and open descriptors of this process. */
unsigned rig_threads(void);
unsigned rig_files(void);

Suite *pool_suite(bool rewrite);
Suite *negotiate_suite(void);
Suite *route_suite(void);
Suite *cors_suite(void);
Suite *consul_suite(void);
Suite *validate_suite(void);
Suite *https_suite(void);
Suite *limit_suite(void);
Suite *crowd_suite(void);
Suite *load_suite(void);
Suite *life_suite(void);
Suite *gateway_port_suite(void);
Suite *next_suite(void);
Suite *wait_suite(void);
Suite *events_suite(void);
Suite *stream_suite(void);

#endif
