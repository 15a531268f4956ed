/*
 * Validates and parses the string values of gateway.json. Functions that return a string return
 * NULL for valid text, or else a static error message that continues the quoted value: "is not
 * ...".
 */
#ifndef GLBP_VALUES_H
#define GLBP_VALUES_H

#include "proto/types.h"

/* Rejects control characters, which usually come from an unescaped backslash. */
const char *glbp_value_plain(const char *text);

/* True for one or more letters, digits, '.', '_' and '-'. */
bool glbp_value_is_word(const char *text);

/* An absolute path of a file. */
const char *glbp_value_path(const char *text);

/* The path of a URL, without a query or fragment. */
const char *glbp_value_url_path(const char *text);

/* An HTTP or HTTPS URL with an optional port and path, but no user info, query or fragment. */
const char *glbp_value_url(const char *text);

/* A URL without a path, as in a browser's Origin header. */
const char *glbp_value_origin(const char *text);

/* An origin whose host may begin with "*.", for all subdomains. */
const char *glbp_value_origin_pattern(const char *text);
/* Whether the origin is that of an app's web view, such as capacitor://localhost. */
bool glbp_value_is_app_origin(const char *text);

/* A pattern of url_allow (struct glbp_url_rule). */
const char *glbp_value_url_rule(const char *text);

/* tls://host:port, and the name that such a check sends. */
const char *glbp_value_tls(const char *text);
const char *glbp_value_server_name(const char *text);

/* tcp://host:port. */
const char *glbp_value_tcp(const char *text);

/* A group's name: like a node name, but not a number. */
const char *glbp_value_group_name(const char *text);

/* "2026-12-31T00:00:00Z" or with a fraction or an offset, years 2000 to 9999. */
const char *glbp_value_time(const char *text, uint64_t *ret_ms);

/*
 * Parses "host", "host:port", "[IPv6%zone]:port" or "IPv6%zone". `ret_host` (GLBP_HOST_SIZE bytes)
 * gets the host with its zone, without brackets. *ret_port is -1 if there is no port.
 */
#define GLBP_HOST_SIZE 280
const char *glbp_value_endpoint(const char *text, char *ret_host, int *ret_port);

/*
 * Like glbp_value_endpoint(), but the host must be an IP address, and its zone an existing
 * interface. `port` is the default port.
 */
const char *glbp_value_address(const char *text, uint16_t port, struct glbp_addr *ret);

/* Parses "10.0.0.7", "10.0.0.0/8" or "fd00::/8". For IPv4, *ret_bits is 96 + the prefix length. */
const char *glbp_value_prefix(const char *text, struct glbp_addr *ret, unsigned *ret_bits);

/* True if `host` is an address, with or without a zone; *ret then holds it, port and scope 0. */
bool glbp_value_is_address(const char *host, struct glbp_addr *ret);

#endif
