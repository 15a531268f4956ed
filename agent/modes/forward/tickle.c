#include "agent/modes/forward/tickle.h"

#include <netinet/in.h> /* must precede the kernel's headers */

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <netinet/tcp.h>
#include <stdlib.h>
#include <string.h>

#include "agent/modes/forward/raw.h"
#include "agent/modes/forward/ruleset.h"

#define PORT_FIELD_LEN 4                   /* nftables pads each part of a key */
#define CLIENTS_MAX    (2 * (size_t)65536) /* twice the set's size, as a dump may repeat elements */

#define READS_PER_BATCH   8
#define TICKLES_PER_BATCH 500

struct glbp_tickle_client {
    struct glbp_addr service, client;
};

int glbp_tickle_start(struct glbp_tickle *tickle, uint32_t group_id, bool v4)
{
    if (tickle->running) {
        tickle->rounds_waiting++;
        return 0;
    }
    char set[32];
    (void)snprintf(set, sizeof(set), GLBP_RULESET_CLIENTS "%u", group_id);
    alignas(struct nlmsghdr) char bytes[128] = {};
    struct nlmsghdr *message = mnl_nlmsg_put_header(bytes);
    message->nlmsg_type = NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETSETELEM;
    message->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
    struct nfgenmsg *head = mnl_nlmsg_put_extra_header(message, sizeof(*head));
    head->nfgen_family = v4 ? NFPROTO_IPV4 : NFPROTO_IPV6;
    mnl_attr_put_strz(message, NFTA_SET_ELEM_LIST_TABLE, "glbpd");
    mnl_attr_put_strz(message, NFTA_SET_ELEM_LIST_SET, set);

    *tickle = (struct glbp_tickle){.running = true, .v4 = v4, .group_id = group_id};
    tickle->clients = calloc(CLIENTS_MAX, sizeof(*tickle->clients));
    tickle->raw_fd = glbp_raw_open(v4, IPPROTO_RAW);
    tickle->set_fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_NETFILTER);
    if (tickle->clients != NULL && tickle->raw_fd >= 0 && tickle->set_fd >= 0 &&
        send(tickle->set_fd, message, message->nlmsg_len, 0) >= 0)
        return 0;
    int result = -errno;
    glbp_tickle_stop(tickle);
    return result;
}

void glbp_tickle_stop(struct glbp_tickle *tickle)
{
    if (tickle->running && tickle->raw_fd >= 0)
        close(tickle->raw_fd);
    if (tickle->running && tickle->set_fd >= 0)
        close(tickle->set_fd);
    free(tickle->clients);
    tickle->clients = NULL;
    tickle->running = false;
}

static struct glbp_addr read_endpoint(const uint8_t *ip, size_t ip_len, const uint8_t *port)
{
    struct glbp_addr addr = {.ip = {[10] = 0xff, [11] = 0xff},
                             .port = (uint16_t)(port[0] << 8 | port[1])};
    memcpy(addr.ip + sizeof(addr.ip) - ip_len, ip, ip_len);
    return addr;
}

/* A key holds the virtual address, the client's address, and their ports. */
static int on_key(const struct nlattr *attribute, void *ctx)
{
    struct glbp_tickle *tickle = ctx;
    size_t ip_len = tickle->v4 ? 4 : 16;
    if (mnl_attr_get_payload_len(attribute) != 2 * (ip_len + PORT_FIELD_LEN) ||
        tickle->clients_n == CLIENTS_MAX)
        return MNL_CB_OK;
    const uint8_t *ips = mnl_attr_get_payload(attribute), *ports = ips + 2 * ip_len;
    tickle->clients[tickle->clients_n++] = (struct glbp_tickle_client){
        .service = read_endpoint(ips, ip_len, ports),
        .client = read_endpoint(ips + ip_len, ip_len, ports + PORT_FIELD_LEN)};
    return MNL_CB_OK;
}

static int on_element_field(const struct nlattr *attribute, void *ctx)
{
    if (mnl_attr_get_type(attribute) != NFTA_SET_ELEM_KEY)
        return MNL_CB_OK;
    return mnl_attr_parse_nested(attribute, on_key, ctx);
}

static int on_element(const struct nlattr *attribute, void *ctx)
{
    return mnl_attr_parse_nested(attribute, on_element_field, ctx);
}

static int on_message_field(const struct nlattr *attribute, void *ctx)
{
    if (mnl_attr_get_type(attribute) != NFTA_SET_ELEM_LIST_ELEMENTS)
        return MNL_CB_OK;
    return mnl_attr_parse_nested(attribute, on_element, ctx);
}

/* Reads the next part of the set's dump, and closes set_fd at its end. It parses the messages
 * itself, because mnl_cb_run() would abandon the dump whenever the ruleset changes meanwhile. */
static void read_clients(struct glbp_tickle *tickle)
{
    alignas(struct nlmsghdr) char bytes[32768];
    int len = (int)recv(tickle->set_fd, bytes, sizeof(bytes), 0);
    bool more = false;
    for (const struct nlmsghdr *message = (const void *)bytes;
         len > 0 && mnl_nlmsg_ok(message, len); message = mnl_nlmsg_next(message, &len)) {
        more = message->nlmsg_type >= NLMSG_MIN_TYPE;
        if (more)
            (void)mnl_attr_parse(message, sizeof(struct nfgenmsg), on_message_field, tickle);
    }
    if (more)
        return;
    close(tickle->set_fd);
    tickle->set_fd = -1;
}

/* The tickle is a SYN-ACK, because a NAT drops a plain ACK that is outside its window. */
static void send_tickles(struct glbp_tickle *tickle)
{
    for (int i = 0; i < TICKLES_PER_BATCH && tickle->sent_n < tickle->clients_n; i++) {
        const struct glbp_tickle_client *entry = &tickle->clients[tickle->sent_n++];
        struct glbp_raw_segment segment = {.from = entry->service,
                                           .to = entry->client,
                                           .window = UINT16_MAX,
                                           .flags = TH_SYN | TH_ACK,
                                           .ttl = 64};
        uint8_t bytes[GLBP_SEGMENT_MAX];
        size_t len = glbp_raw_write_segment(&segment, bytes);
        (void)glbp_raw_send(tickle->raw_fd, bytes, len, &segment.to); /* the next round retries */
    }
}

bool glbp_tickle_continue(struct glbp_tickle *tickle)
{
    if (!tickle->running)
        return false;
    for (int i = 0; i < READS_PER_BATCH && tickle->set_fd >= 0; i++)
        read_clients(tickle);
    if (tickle->set_fd < 0)
        send_tickles(tickle);
    if (tickle->set_fd >= 0 || tickle->sent_n < tickle->clients_n)
        return true;
    unsigned waiting = tickle->rounds_waiting;
    glbp_tickle_stop(tickle);
    if (waiting == 0 || glbp_tickle_start(tickle, tickle->group_id, tickle->v4) != 0)
        return false;
    tickle->rounds_waiting = waiting - 1;
    return true;
}
