/* Opens listening sockets, and budgets file descriptors for their connections. */
#ifndef GLBP_LISTEN_H
#define GLBP_LISTEN_H

#include <stddef.h>

#include "proto/types.h"

/*
 * Opens a non-blocking SOCK_STREAM or SOCK_DGRAM socket at `addr`; [::] also accepts IPv4. Returns
 * the descriptor and stores the bound port. On failure returns a negative errno, and writes the
 * cause and remedy to `error`, prefixed with the setting's name `key`.
 */
int glbp_listen(const struct glbp_addr *addr, int type, const char *key, char *error, size_t errcap,
                uint16_t *ret_port);

/*
 * Raises the soft descriptor limit to cover `wanted` connections, the open descriptors and a
 * reserve. Returns how many connections fit, at most `wanted`.
 */
unsigned glbp_listen_descriptors(unsigned wanted);

/* A port to suggest in a message when `port` is taken. */
unsigned glbp_listen_other_port(unsigned port);

#define GLBP_LISTEN_EXAMPLE_SIZE 128

/* Writes the end of such a message, and returns it: `, such as "http": {"listen": "[::]:8090"}`. */
const char *glbp_listen_example(const struct glbp_addr *addr, const char *key,
                                char ret[GLBP_LISTEN_EXAMPLE_SIZE]);

#endif
