#include "agent/modes/forward/firewall.h"

#include <errno.h>
#include <libmnl/libmnl.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define READS_MAX                                                                                  \
    32768 /* more than the buffer holds, so that no notification of our own is left                \
           */
#define BUFFER_BYTES (4 << 20) /* each bucket of a steering map causes a notification */

int glbp_firewall_watch(void)
{
    struct sockaddr_nl address = {.nl_family = AF_NETLINK,
                                  .nl_groups = 1U << (NFNLGRP_NFTABLES - 1)};
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_NONBLOCK | SOCK_CLOEXEC, NETLINK_NETFILTER);
    int size = BUFFER_BYTES;
    if (fd >= 0)
        (void)setsockopt(fd, SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(size));
    if (fd < 0 || bind(fd, (struct sockaddr *)&address, sizeof(address)) == 0)
        return fd;
    close(fd);
    return -1;
}

struct table_changes {
    bool table_deleted, rule_deleted;
};

static_assert((int)NFTA_TABLE_NAME == (int)NFTA_RULE_TABLE, "one parser reads both");

static int on_table_attribute(const struct nlattr *attribute, void *ctx)
{
    bool *flushed = ctx;
    if (mnl_attr_get_type(attribute) == NFTA_TABLE_NAME &&
        mnl_attr_validate(attribute, MNL_TYPE_NUL_STRING) == 0)
        *flushed |= strcmp(mnl_attr_get_str(attribute), "glbpd") == 0;
    return MNL_CB_OK;
}

static int on_notification(const struct nlmsghdr *message, void *ctx)
{
    struct table_changes *changes = ctx;
    unsigned type = NFNL_MSG_TYPE(message->nlmsg_type);
    if (type != NFT_MSG_DELTABLE && type != NFT_MSG_DELRULE)
        return MNL_CB_OK;
    bool *deleted = type == NFT_MSG_DELTABLE ? &changes->table_deleted : &changes->rule_deleted;
    return mnl_attr_parse(message, sizeof(struct nfgenmsg), on_table_attribute, deleted);
}

bool glbp_firewall_was_flushed(int fd, bool after_write)
{
    struct table_changes changes = {.table_deleted = false};
    for (int i = 0; i < READS_MAX; i++) {
        alignas(struct nlmsghdr) char bytes[8192];
        ssize_t len = recv(fd, bytes, sizeof(bytes), 0);
        if (len >= 0)
            (void)mnl_cb_run(bytes, (size_t)len, 0, 0, on_notification, &changes);
        else if (errno == ENOBUFS)
            changes.rule_deleted = true;
        else
            break;
    }
    return changes.table_deleted || (changes.rule_deleted && !after_write);
}

static bool is_word(const char *word, const char *expected)
{
    return word != NULL && strcmp(word, expected) == 0;
}

static bool is_flush(char *command)
{
    static const char spaces[] = " \t\r\n";
    char *rest;
    if (!is_word(strtok_r(command, spaces, &rest), "flush") ||
        !is_word(strtok_r(NULL, spaces, &rest), "ruleset"))
        return false;
    const char *family = strtok_r(NULL, spaces, &rest);
    return family == NULL || is_word(family, "ip") || is_word(family, "ip6");
}

unsigned glbp_firewall_find_flush(FILE *script)
{
    char *line = NULL;
    size_t size = 0;
    unsigned found = 0;
    for (unsigned number = 1; found == 0 && getline(&line, &size, script) >= 0; number++) {
        line[strcspn(line, "#\"")] = '\0';
        for (char *rest = line; rest != NULL;)
            if (is_flush(strsep(&rest, ";")))
                found = number;
    }
    free(line);
    return found;
}
