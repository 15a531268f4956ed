#include "agent/modes/forward/lease.h"

#include <netinet/in.h> /* must precede the kernel's headers */

#include <endian.h>
#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <unistd.h>

#define NS_PER_S UINT64_C(1000000000)

struct batch {
    alignas(struct nlmsghdr) char bytes[4096]; /* three tables need less than half of it */
    size_t len;                                /* without the last message */
    struct nlmsghdr *last;
    char chain[32];
};

struct expression {
    struct nlattr *element, *data;
};

static struct nlmsghdr *add_message(struct batch *batch, uint16_t type, uint8_t family)
{
    if (batch->last != NULL)
        batch->len += batch->last->nlmsg_len;
    batch->last = mnl_nlmsg_put_header(batch->bytes + batch->len);
    batch->last->nlmsg_type = type;
    batch->last->nlmsg_flags = NLM_F_REQUEST;
    struct nfgenmsg *head = mnl_nlmsg_put_extra_header(batch->last, sizeof(*head));
    head->nfgen_family = family;
    head->res_id = htons(NFNL_SUBSYS_NFTABLES);
    return batch->last;
}

static struct nlmsghdr *add_rule_message(struct batch *batch, uint16_t type, uint8_t family)
{
    struct nlmsghdr *message = add_message(batch, NFNL_SUBSYS_NFTABLES << 8 | type, family);
    if (type == NFT_MSG_NEWRULE)
        message->nlmsg_flags |= NLM_F_CREATE | NLM_F_APPEND;
    mnl_attr_put_strz(message, NFTA_RULE_TABLE, "glbpd");
    mnl_attr_put_strz(message, NFTA_RULE_CHAIN, batch->chain);
    return message;
}

static struct expression begin_expression(struct nlmsghdr *message, const char *name)
{
    struct nlattr *element = mnl_attr_nest_start(message, NFTA_LIST_ELEM);
    mnl_attr_put_strz(message, NFTA_EXPR_NAME, name);
    return (struct expression){element, mnl_attr_nest_start(message, NFTA_EXPR_DATA)};
}

static void end_expression(struct nlmsghdr *message, struct expression expression)
{
    mnl_attr_nest_end(message, expression.data);
    mnl_attr_nest_end(message, expression.element);
}

static void put_number(struct nlmsghdr *message, uint16_t type, uint32_t value)
{
    mnl_attr_put_u32(message, type, htonl(value));
}

/* `meta time >= EXPIRY`. The kernel compares bytes, so the time must be made big-endian first. */
static void put_time_match(struct nlmsghdr *message, uint64_t expires_s)
{
    uint64_t expires_ns = htobe64(expires_s * NS_PER_S);
    struct expression expression = begin_expression(message, "meta");
    put_number(message, NFTA_META_KEY, NFT_META_TIME_NS);
    put_number(message, NFTA_META_DREG, NFT_REG_1);
    end_expression(message, expression);

    expression = begin_expression(message, "byteorder");
    put_number(message, NFTA_BYTEORDER_SREG, NFT_REG_1);
    put_number(message, NFTA_BYTEORDER_DREG, NFT_REG_1);
    put_number(message, NFTA_BYTEORDER_OP, NFT_BYTEORDER_HTON);
    put_number(message, NFTA_BYTEORDER_LEN, sizeof(expires_ns));
    put_number(message, NFTA_BYTEORDER_SIZE, sizeof(expires_ns));
    end_expression(message, expression);

    expression = begin_expression(message, "cmp");
    put_number(message, NFTA_CMP_SREG, NFT_REG_1);
    put_number(message, NFTA_CMP_OP, NFT_CMP_GTE);
    struct nlattr *data = mnl_attr_nest_start(message, NFTA_CMP_DATA);
    mnl_attr_put(message, NFTA_DATA_VALUE, sizeof(expires_ns), &expires_ns);
    mnl_attr_nest_end(message, data);
    end_expression(message, expression);
}

static void put_verdict(struct nlmsghdr *message, int code)
{
    struct expression expression = begin_expression(message, "immediate");
    put_number(message, NFTA_IMMEDIATE_DREG, NFT_REG_VERDICT);
    struct nlattr *data = mnl_attr_nest_start(message, NFTA_IMMEDIATE_DATA);
    struct nlattr *verdict = mnl_attr_nest_start(message, NFTA_DATA_VERDICT);
    put_number(message, NFTA_VERDICT_CODE, (uint32_t)code);
    mnl_attr_nest_end(message, verdict);
    mnl_attr_nest_end(message, data);
    end_expression(message, expression);
}

/* Writes the same two rules as write_lease() in ruleset.c. */
static void replace_chain(struct batch *batch, uint8_t family, uint64_t expires_s)
{
    (void)add_rule_message(batch, NFT_MSG_DELRULE, family);

    struct nlmsghdr *message = add_rule_message(batch, NFT_MSG_NEWRULE, family);
    struct nlattr *expressions = mnl_attr_nest_start(message, NFTA_RULE_EXPRESSIONS);
    put_time_match(message, expires_s);
    put_verdict(message, NF_ACCEPT);
    mnl_attr_nest_end(message, expressions);

    message = add_rule_message(batch, NFT_MSG_NEWRULE, family);
    expressions = mnl_attr_nest_start(message, NFTA_RULE_EXPRESSIONS);
    put_verdict(message, NFT_RETURN);
    mnl_attr_nest_end(message, expressions);
}

/* The kernel applies the batch before send() returns, and responds only to report an error. */
static int commit(const struct batch *batch)
{
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_NETFILTER);
    if (fd < 0)
        return -errno;
    int result = send(fd, batch->bytes, batch->len + batch->last->nlmsg_len, 0) < 0 ? -errno : 0;
    alignas(struct nlmsghdr) char bytes[8192];
    ssize_t len = result == 0 ? recv(fd, bytes, sizeof(bytes), 0) : 0;
    if (len > 0 && mnl_cb_run(bytes, (size_t)len, 0, 0, NULL, NULL) == MNL_CB_ERROR)
        result = -errno;
    close(fd);
    return result;
}

int glbp_lease_extend(const struct glbp_relay *relay)
{
    struct batch batch = {.len = 0};
    (void)snprintf(batch.chain, sizeof(batch.chain), "lease%u", relay->group_id);
    bool has_v4 = glbp_addresses_count(relay->addresses, true) > 0;
    (void)add_message(&batch, NFNL_MSG_BATCH_BEGIN, NFPROTO_UNSPEC);
    if (has_v4)
        replace_chain(&batch, NFPROTO_IPV4, relay->expires_s);
    if (has_v4 && (relay->features & GLBP_RULESET_ARP) != 0)
        replace_chain(&batch, NFPROTO_ARP, relay->expires_s);
    if (glbp_addresses_count(relay->addresses, false) > 0)
        replace_chain(&batch, NFPROTO_IPV6, relay->expires_s);
    (void)add_message(&batch, NFNL_MSG_BATCH_END, NFPROTO_UNSPEC);
    return commit(&batch);
}
