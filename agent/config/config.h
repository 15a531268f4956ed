/* gateway.json, read, checked and filled with defaults.
 *
 * One table in settings.c gives every key its name, type, range, default and help. The reader goes
 * by it, and docs/config.md shows it. All strings are owned by the config. A config that is in use
 * never changes: another one takes its place. So all threads read it, and each part of the agent
 * holds a reference to the one that it works by. */
#ifndef GLBP_CONFIG_H
#define GLBP_CONFIG_H

#include <stdatomic.h>
#include <stdio.h>

#include "agent/base/addresses.h"
#include "proto/core.h"
#include "proto/wire/envelope.h"

enum glbp_check_kind { GLBP_CHECK_HTTP, GLBP_CHECK_TCP, GLBP_CHECK_FILE, GLBP_CHECK_EXEC };
enum glbp_check_method { GLBP_METHOD_HEAD, GLBP_METHOD_GET, GLBP_METHOD_OPTIONS };

/* One check of the local BFF. */
struct glbp_check_config {
    char *name; /* unique within the group: its identity over a reload */
    enum glbp_check_kind kind;
    char *target; /* url, tcp://host:port, or the path of the file or program */
    enum glbp_check_method method;
    uint32_t interval_ms, fast_interval_ms, timeout_ms;
    uint32_t rise, fall;
    uint32_t decrement;
    bool drain;       /* file: present = drain */
    uint32_t load_ms; /* a load that is reported is averaged for so long, see load.h */
    size_t expect_n;
    uint32_t *expect; /* HTTP statuses; none: any 2xx */
    char *body;       /* text that the body must hold; NULL none */
    size_t headers_n;
    char **headers; /* "Name: value" */
    size_t argv_n;
    char **argv;     /* of a program; begins with its path */
    char *unix_path; /* NULL none */
    char *ca;        /* NULL the system's */
    bool verify;
};

struct glbp_group_section {
    struct glbp_group_config core;
    bool url_default;   /* core.url was made from the own address, not given */
    bool check_default; /* the one check was made from core.url, not given; see ownaddr.h */
    uint32_t witness_timeout_ms;
    char prefer[GLBP_LABELS_SIZE]; /* "site=fra", of core.labels; "" none */
    struct glbp_addresses addresses;
    struct glbp_ports ports;
    size_t checks_n;
    struct glbp_check_config *checks;
    struct { /* without effect; only reported in /status */
        uint32_t max_forwarders, forwarder_preempt_delay_ms, redirect_ms;
    } deprecated;
};

struct glbp_peer_config {
    char *host; /* address or DNS name, IPv6 without brackets, with %zone where given */
    uint16_t port;
};

struct glbp_transport_config { /* begins with listen, see settings.c */
    struct glbp_addr listen;   /* port 3222 by default */
    bool advertise_set;
    struct glbp_addr advertise; /* port 0: the listen port */
    bool multicast;
    struct glbp_addr multicast_group; /* port: the listen port */
    char *multicast_interface;        /* NULL: the one that holds the own address */
    uint32_t multicast_ttl;
    size_t peers_n;
    struct glbp_peer_config *peers;
};

struct glbp_prefix {
    struct glbp_addr addr;
    unsigned bits; /* 96 + n for IPv4 */
};

#define GLBP_PROXIES_MAX 32

struct glbp_http_listen {
    struct glbp_addr addr;
    bool enabled; /* it is not "" */
};

struct json_t;
struct glbp_certificate;

struct glbp_config {
    atomic_uint refs;
    char *path;            /* of the file, NULL built-in defaults */
    struct json_t *source; /* its content in canonical form, likewise */
    char *notices;         /* lines about deprecated settings and the like; NULL none */
    char node[GLBP_NODE_SIZE];
    char cluster[GLBP_CLUSTER_SIZE];
    char *state_dir; /* NULL none: nothing is kept */
    char *control;   /* NULL none: no control socket */
    int log_level;   /* syslog severity: 3 error, 4 warning, 5 notice, 6 info, 7 debug */
    bool log_json;

    struct glbp_transport_config transport;
    struct glbp_addr own; /* the own address: what is made from it, see ownaddr.h */

    struct {
        enum glbp_auth_mode mode;
        size_t keys_n;
        struct glbp_key keys[GLBP_KEYS_MAX]; /* locked, MADV_DONTDUMP; cleansed when freed */
    } auth;

    struct {
        struct glbp_http_listen listen, admin_listen, haproxy;
        struct glbp_certificate *certificate; /* of listen; NULL: plain HTTP */
        bool admin_on_public;
        char *url; /* NULL none */
        size_t hosts_n;
        char **hosts;
        uint32_t threads; /* 0: one a core, at most 4 */
        size_t cors_n;
        char **cors; /* origins; n = 0: "*" */
        size_t proxies_n;
        struct glbp_prefix proxies[GLBP_PROXIES_MAX];
        struct {
            uint32_t connections, per_address, streams, polls;
            uint32_t header_ms, send_ms, idle_ms, header_bytes;
        } limits;
    } http;

    struct {
        struct glbp_http_listen listen;
        char *domain; /* NULL: GLBP_DNS_DOMAIN */
        bool cname;
        size_t nameservers_n;
        char **nameservers;
    } dns;

    size_t groups_n;
    struct glbp_group_section *groups; /* at least one; url never "" */
};

#define GLBP_DNS_DOMAIN "glbp"

/* Where the file is looked for when nobody names one. */
#define GLBP_CONFIG_PATH "/etc/glbpd/gateway.json"

/* Reads and checks a file.
 *   path    NULL: the built-in defaults
 *   errors  one line a mistake: "gateway.json:12:7: groups[0].timers.hold_ms: ..."; all in one run
 *   ret     one reference; set only on success
 * Returns 0, or the number of mistakes. Blocks on the disk: off the loop. */
int glbp_config_load(const char *path, FILE *errors, struct glbp_config **ret);

/* The same from text in memory; `name` stands for the file in messages and becomes config->path.
 * Key files are still read. */
int glbp_config_parse(const char *text, size_t len, const char *name, FILE *errors,
                      struct glbp_config **ret);

/* Prints the notices, and a warning for each check whose program cannot be run now. That is not an
 * error: an agent has to start without it, too. */
void glbp_config_warn(const struct glbp_config *config, FILE *out);

/* Whether http.cors allows this Origin header. Any thread. */
bool glbp_config_allows_origin(const struct glbp_config *config, const char *origin);

/* Any thread. */
const struct glbp_config *glbp_config_ref(const struct glbp_config *config);

/* The last one overwrites the keys and frees. NULL is allowed. Any thread. */
void glbp_config_unref(const struct glbp_config *config);

/* A config of its own with one reference, to be changed before it is used. NULL: out of memory. */
struct glbp_config *glbp_config_copy(const struct glbp_config *config);

/* What a reload from `before` to `after` cannot change without a restart: writes one "path: why" a
 * line; returns how many. (Node, cluster, listen addresses, max_members, groups that come or go, …)
 */
int glbp_config_needs_restart(const struct glbp_config *before, const struct glbp_config *after,
                              FILE *out);

/* Writes one line: which keys of the file say something else, or that nothing changed. Returns how
 * many, or GLBP_E_FULL. */
int glbp_config_changes(const struct glbp_config *before, const struct glbp_config *after,
                        FILE *out);

/* Writes a line for each change that has no effect now. */
void glbp_config_idle(const struct glbp_config *before, const struct glbp_config *after, FILE *out);

/* Carries what needs a restart from the config in use over into one that is to follow it, so that
 * it says what is running and the next reload compares with that. What hangs on such a key stays
 * with it: all of transport on its `listen`, all of a group on its name. `next` then has the groups
 * that run, in their order: one that is new in it is dropped, one that is not in it comes along
 * with its checks. Returns 0, or GLBP_E_FULL: `next` is good for nothing then. */
int glbp_config_keep_running(const struct glbp_config *running, struct glbp_config *next);

/* Prints the table of keys: as Markdown for docs/config.md, or as mdoc for the man page. */
void glbp_config_print_keys(FILE *out, bool mdoc);

/* Prints a JSON Schema of gateway.json. Returns 0, or -1 on failure. */
int glbp_config_print_schema(FILE *out);

#endif
