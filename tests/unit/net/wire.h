/* A network namespace with one test node (root only). `d0` is one end of a veth pair with no
 * listener at the other, so a multicast returns only to its sender, and only while that is in the
 * group. */
#ifndef GLBP_NET_WIRE_H
#define GLBP_NET_WIRE_H

#include "tests/unit/net/fixture.h"

#define GROUP "239.255.32.22"

extern struct node *const node;

void wire_open(void);
void wire_close(void);

void wire_run(const char *line); /* runs a command, split at single spaces */
void wire_ip(const char *arguments);
void wire_sysctl(const char *path, const char *value);

void wire_add(const char *name); /* adds a veth pair; the other end, NAME-end, is up */
void wire_up(const char *name);  /* sets the interface up, and waits for its carrier */

/* Starts the node with multicast, and waits for its first on_link(). */
void wire_start(const char *listen, const char *interface);
bool wire_is_up_at(const char *address);
void wire_hear_self(void); /* asserts that the node receives its own multicast */

#endif
