/* A network namespace for a test (root only), with one net in it. `d0` is one end of a wire whose
 * other end nobody listens at: what is multicast there comes back to the sender alone, if its
 * membership holds. */
#ifndef GLBP_NET_WIRE_H
#define GLBP_NET_WIRE_H

#include "tests/unit/net/fixture.h"

#define GROUP "239.255.32.22"

extern struct node *const node;

void wire_open(void);
void wire_close(void);

void wire_run(const char *line); /* a program; words are separated by one blank */
void wire_ip(const char *arguments);
void wire_sysctl(const char *path, const char *value);

void wire_add(const char *name); /* its other end, NAME-end, is up */
void wire_up(const char *name);  /* and waits for its carrier */

/* Starts the node with multicast and waits until it tells its link. */
void wire_start(const char *listen, const char *interface);
bool wire_is_up_at(const char *address);
void wire_hear_self(void); /* one multicast comes back: the membership holds */

#endif
