#include "agent/modes/forward/host.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/ip.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#include "agent/base/addr.h"
#include "agent/base/log.h"
#include "agent/modes/forward/netlink.h"
#include "agent/modes/forward/ruleset.h"

#define RUNTIME_DIRECTORY "/run/glbpd-forward"
#define UNTOUCHED         (-1)
#define SYSCTLS           2

/* These keep the kernel from using a virtual address in ARP. With arp_ignore=3, it still answers
 * for the addresses of other interfaces, such as those of another service on lo. */
static const struct {
    const char *name;
    uint16_t setting;
    int minimum; /* a setting below this is replaced with `value` */
    uint32_t value;
} sysctls[SYSCTLS] = {
    {"arp_ignore", IPV4_DEVCONF_ARP_IGNORE, 1, 3},
    {"arp_announce", IPV4_DEVCONF_ARP_ANNOUNCE, 2, 2},
};

struct undo {
    int interface;         /* 0: nothing to undo */
    int original[SYSCTLS]; /* or UNTOUCHED */
    struct glbp_addr hop;  /* the link-local address that was added, or :: */
};

static bool succeeded(int result, const char *action)
{
    if (result != 0)
        glbp_log(LOG_ERR, "FORWARD", "cannot %s: %s", action, strerror(-result));
    return result == 0;
}

/* Identifies the network namespace until the next boot; 0 before Linux 5.14. */
static uint64_t namespace_cookie(void)
{
    uint64_t cookie = 0;
    socklen_t len = sizeof(cookie);
    int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    if (fd >= 0) {
        (void)getsockopt(fd, SOL_SOCKET, SO_NETNS_COOKIE, &cookie, &len);
        close(fd);
    }
    return cookie;
}

bool glbp_host_lock(struct glbp_host *host)
{
    const char *directory = getenv("RUNTIME_DIRECTORY");
    if (directory == NULL)
        directory = RUNTIME_DIRECTORY;
    (void)mkdir(directory, 0700);
    (void)snprintf(host->undo_path, sizeof(host->undo_path), "%s/undo-%" PRIu64 ".json", directory,
                   namespace_cookie());
    host->undo_fd = open(host->undo_path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (host->undo_fd < 0) {
        glbp_log(LOG_ERR, "FORWARD",
                 "cannot open %s: %s; make it writable for this user, or set RUNTIME_DIRECTORY",
                 host->undo_path, strerror(errno));
        return false;
    }
    if (flock(host->undo_fd, LOCK_EX | LOCK_NB) == 0)
        return true;
    glbp_log(LOG_ERR, "FORWARD",
             "a forwarder is already running on this host; stop it with systemctl stop "
             "glbpd-forward");
    glbp_host_unlock(host);
    return false;
}

void glbp_host_unlock(struct glbp_host *host)
{
    close(host->undo_fd);
    host->undo_fd = -1;
}

static struct undo read_undo(const struct glbp_host *host)
{
    char text[256];
    ssize_t len = pread(host->undo_fd, text, sizeof(text), 0);
    json_t *json = len > 0 ? json_loadb(text, (size_t)len, JSON_DISABLE_EOF_CHECK, NULL) : NULL;
    struct undo undo = {.interface = 0};
    const char *hop;
    if (json_unpack(json, "{si, si, si, ss}", "interface", &undo.interface, sysctls[0].name,
                    &undo.original[0], sysctls[1].name, &undo.original[1], "hop", &hop) != 0 ||
        !glbp_addr_parse(hop, strlen(hop), &undo.hop))
        undo = (struct undo){.original = {UNTOUCHED, UNTOUCHED}};
    json_decref(json);
    return undo;
}

static int write_undo(const struct glbp_host *host, const struct undo *undo)
{
    char hop[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(&undo->hop, hop);
    (void)lseek(host->undo_fd, 0, SEEK_SET);
    int len =
        dprintf(host->undo_fd, "{\"interface\": %d, \"%s\": %d, \"%s\": %d, \"hop\": \"%s\"}\n",
                undo->interface, sysctls[0].name, undo->original[0], sysctls[1].name,
                undo->original[1], hop);
    return len > 0 && ftruncate(host->undo_fd, len) == 0 ? 0 : -errno;
}

static int read_sysctl(const char *interface, size_t which)
{
    char path[64 + IF_NAMESIZE], text[16] = "";
    (void)snprintf(path, sizeof(path), "/proc/sys/net/ipv4/conf/%s/%s", interface,
                   sysctls[which].name);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    int value = fd >= 0 && read(fd, text, sizeof(text) - 1) > 0 ? (int)strtol(text, NULL, 10) : 0;
    if (fd >= 0)
        close(fd);
    return value;
}

/* The interface's value if it has to be raised, else UNTOUCHED. The kernel uses the higher of that
 * and the value for "all". */
static int value_to_raise(const struct glbp_interface *link, size_t which)
{
    bool has_ipv4 = link->arp_fd >= 0;
    if (!has_ipv4 || read_sysctl("all", which) >= sysctls[which].minimum)
        return UNTOUCHED;
    int value = read_sysctl(link->name, which);
    return value < sysctls[which].minimum ? value : UNTOUCHED;
}

/* The value that the interface needs now, else UNTOUCHED. arp_ignore=3 is higher than the 1 or 2
 * that kube-proxy or a real server of LVS may later give "all", and would expose the addresses that
 * they hide. So the interface then gets its original value back. */
static int value_to_set(const struct glbp_host *host, size_t which)
{
    int raised = (int)sysctls[which].value;
    if (value_to_raise(&host->link, which) != UNTOUCHED)
        return raised;
    int all = read_sysctl("all", which);
    bool overrides_all = all >= sysctls[which].minimum && all < raised &&
                         read_sysctl(host->link.name, which) == raised;
    return overrides_all ? read_undo(host).original[which] : UNTOUCHED;
}

/* The address at which other hosts relay IPv6 to a host whose agent uses IPv4, else ::. */
static struct glbp_addr needed_hop(const struct glbp_interface *link)
{
    return link->ndp_fd >= 0 && glbp_addr_is_v4(&link->own) ? glbp_ruleset_hop(&link->own, false)
                                                            : (struct glbp_addr){.port = 0};
}

static bool revert(const struct undo *undo)
{
    unsigned interface = (unsigned)undo->interface;
    int result = 0;
    for (size_t i = 0; i < SYSCTLS && result == 0; i++)
        if (undo->original[i] != UNTOUCHED)
            result =
                glbp_netlink_set_ipv4(interface, sysctls[i].setting, (uint32_t)undo->original[i]);
    if (result == 0 && !glbp_addr_is_any(&undo->hop))
        result = glbp_netlink_set_link_local(interface, &undo->hop, false);
    return result == -ENODEV || succeeded(result, "restore the interface's settings");
}

bool glbp_host_has_moved(const struct glbp_host *host)
{
    int before = read_undo(host).interface;
    return before != 0 && before != (int)host->link.index;
}

bool glbp_host_prepare(const struct glbp_host *host)
{
    struct undo obsolete = read_undo(host);
    struct undo undo = {.interface = (int)host->link.index, .hop = needed_hop(&host->link)};
    bool same_interface = obsolete.interface == undo.interface;
    for (size_t i = 0; i < SYSCTLS; i++) {
        undo.original[i] = value_to_raise(&host->link, i);
        if (same_interface && obsolete.original[i] != UNTOUCHED) {
            undo.original[i] = obsolete.original[i];
            obsolete.original[i] = UNTOUCHED;
        }
    }
    if (same_interface && glbp_addr_cmp(&obsolete.hop, &undo.hop) == 0)
        memset(&obsolete.hop, 0, sizeof(obsolete.hop));
    return succeeded(glbp_netlink_prune_routes(host->addresses, host->addresses_n),
                     "remove old routes") &&
           revert(&obsolete) && succeeded(write_undo(host, &undo), "write the undo file");
}

bool glbp_host_readdress(struct glbp_host *host, const struct glbp_addr *own)
{
    if (glbp_addr_cmp(own, &host->link.own) == 0)
        return true;
    struct glbp_interface found;
    bool same_interface = glbp_link_open(&found, own) == 0 && found.index == host->link.index;
    glbp_link_close(&found);
    if (same_interface) {
        host->link.own = *own;
        (void)glbp_host_prepare(host);
    }
    return same_interface;
}

int glbp_host_apply(const struct glbp_host *host)
{
    const struct glbp_interface *link = &host->link;
    int result = 0;
    for (size_t i = 0; i < SYSCTLS && result == 0; i++) {
        int value = value_to_set(host, i);
        if (value != UNTOUCHED)
            result = glbp_netlink_set_ipv4(link->index, sysctls[i].setting, (uint32_t)value);
    }
    struct glbp_addr hop = needed_hop(link);
    if (result == 0 && !glbp_addr_is_any(&hop))
        result = glbp_netlink_set_link_local(link->index, &hop, true);
    /* Backwards, because a group's first route tells the agent that all are there (rule V2). */
    for (size_t i = host->addresses_n; i > 0 && result == 0; i--)
        result = glbp_netlink_add_route(&host->addresses[i - 1]);
    return result;
}

bool glbp_host_restore(const struct glbp_host *host)
{
    /* Routes first: with its original settings, the kernel would answer ARP for them. */
    struct undo undo = read_undo(host);
    return succeeded(glbp_netlink_prune_routes(NULL, 0), "remove the routes") && revert(&undo) &&
           succeeded(unlink(host->undo_path) == 0 ? 0 : -errno, "delete the undo file");
}
