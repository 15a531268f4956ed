#include "agent/modes/forward/leftovers.h"

#include <netinet/in.h> /* must precede the kernel's headers */

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

#include "agent/base/log.h"
#include "agent/modes/forward/netlink.h"

struct search {
    const struct glbp_relay *relays;
    size_t relays_n;
    FILE *script;
};

struct chain {
    const char *table, *name;
    bool hooked;
};

static int read_attribute(const struct nlattr *attribute, void *ctx)
{
    struct chain *chain = ctx;
    uint16_t type = mnl_attr_get_type(attribute);
    if (type == NFTA_CHAIN_HOOK)
        chain->hooked = true;
    else if (type == NFTA_CHAIN_TABLE && mnl_attr_validate(attribute, MNL_TYPE_NUL_STRING) == 0)
        chain->table = mnl_attr_get_str(attribute);
    else if (type == NFTA_CHAIN_NAME && mnl_attr_validate(attribute, MNL_TYPE_NUL_STRING) == 0)
        chain->name = mnl_attr_get_str(attribute);
    return MNL_CB_OK;
}

/* NULL for a family in which the forwarder has no table. */
static const char *family_name(uint8_t family)
{
    switch (family) {
    case NFPROTO_IPV4:
        return "ip";
    case NFPROTO_IPV6:
        return "ip6";
    case NFPROTO_ARP:
        return "arp";
    default:
        return NULL;
    }
}

/* A group's chain is named by a word and the ID, as in "record7". No other name may reach nft. */
static bool is_leftover(const struct search *search, const char *name, bool v4)
{
    const char *digits = name + strspn(name, "abcdefghijklmnopqrstuvwxyz");
    if (digits == name || digits[0] == '\0' || digits[strspn(digits, "0123456789")] != '\0')
        return false;
    unsigned long id = strtoul(digits, NULL, 10);
    for (size_t i = 0; i < search->relays_n; i++) {
        const struct glbp_relay *relay = &search->relays[i];
        if (relay->group_id == id && glbp_addresses_count(relay->addresses, v4) > 0)
            return false;
    }
    return true;
}

static int on_chain(const struct nlmsghdr *message, void *ctx)
{
    const struct search *search = ctx;
    const struct nfgenmsg *head = mnl_nlmsg_get_payload(message);
    const char *family = family_name(head->nfgen_family);
    struct chain chain = {.table = "", .name = ""};
    int state = mnl_attr_parse(message, sizeof(*head), read_attribute, &chain);
    if (family != NULL && chain.hooked && strcmp(chain.table, "glbpd") == 0 &&
        is_leftover(search, chain.name, head->nfgen_family != NFPROTO_IPV6))
        (void)fprintf(search->script, "flush chain %s glbpd %s\ndelete chain %s glbpd %s\n", family,
                      chain.name, family, chain.name);
    return state;
}

/* Returns 0 or a negative errno, which is -EINTR if the ruleset changed meanwhile. */
static int search_chains(struct search *search)
{
    alignas(struct nlmsghdr) char bytes[NLMSG_SPACE(sizeof(struct nfgenmsg))];
    struct nlmsghdr *request = mnl_nlmsg_put_header(bytes);
    request->nlmsg_type = NFNL_SUBSYS_NFTABLES << 8 | NFT_MSG_GETCHAIN;
    request->nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP;
    struct nfgenmsg *head = mnl_nlmsg_put_extra_header(request, sizeof(*head));
    head->nfgen_family = NFPROTO_UNSPEC;
    return glbp_netlink_exchange(NETLINK_NETFILTER, request, on_chain, search);
}

char *glbp_leftovers_script(const struct glbp_relay *relays, size_t n)
{
    char *script = NULL;
    size_t len = 0;
    struct search search = {
        .relays = relays, .relays_n = n, .script = open_memstream(&script, &len)};
    if (search.script == NULL)
        return NULL;

    /* A failure must not hold up the current rules. The next rewrite searches again. */
    int result = search_chains(&search);
    if (result != 0 && result != -EINTR)
        glbp_log(LOG_WARNING, "FORWARD", "cannot look for the rules of former groups: %s",
                 strerror(-result));
    bool complete = result == 0 && ferror(search.script) == 0;
    if (fclose(search.script) == 0 && complete && len > 0)
        return script;
    free(script);
    return NULL;
}
