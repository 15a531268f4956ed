/* Test nodes: real instances of glbp_net on one loop, with a record of their callbacks. */
#ifndef GLBP_NET_FIXTURE_H
#define GLBP_NET_FIXTURE_H

#include "agent/net/net.h"
#include "tests/unit/check/fixture.h"

#define NODES_MAX 3
#define PEERS_MAX 8
#define HEARD_MAX 4096

struct node {
    struct glbp_net *net;
    struct glbp_config config;
    struct glbp_group_section group;
    struct glbp_peer_config peers[PEERS_MAX];

    unsigned links; /* calls of on_link() */
    enum glbp_link link;
    struct glbp_addr own;
    bool own_was_loopback; /* it advertised a loopback address at some time */

    unsigned heard;
    size_t heard_len;          /* of the last datagram */
    uint8_t heard_bytes[2048]; /* of the last datagram */
    struct glbp_addr heard_from;
    void (*on_heard)(struct node *node);
};

extern struct node nodes[NODES_MAX];

/* Configures a node that listens on `listen`, or on 0.0.0.0 if that is NULL, at net_port(). It has
 * a hello of 100 ms, no peers and no multicast. */
void node_init(struct node *node, const char *listen);
void node_multicast(struct node *node, const char *group, const char *interface);
void node_peer(struct node *node, const char *host); /* at net_port() */
void node_start(struct node *node);
int node_try(struct node *node); /* returns the result of glbp_net_new() */
void node_stop(struct node *node);
void node_send(struct node *node, const char *text);
bool node_heard(const struct node *node, const char *text); /* as its last datagram */

uint16_t net_port(void); /* unique to this test process; later forks inherit it */
struct glbp_addr net_addr(const char *text, uint16_t port);

Suite *net_suite(void);
Suite *net_unicast_suite(void);
Suite *net_ration_suite(void);
Suite *net_link_suite(void);
Suite *net_address_suite(void);

#endif
