#include "agent/doctor/front.h"

#include <string.h>

#include "agent/cli/format.h"
#include "agent/doctor/doctor.h"
#include "agent/modes/forward/listeners.h"

#define HTTP_PORT  80
#define HTTPS_PORT 443

/* A program that accepts users' connections. */
struct front {
    uint16_t port;
    struct glbp_process process;
};

/* A group that lists no ports is taken to use the usual ones. */
static void read_site(const json_t *group, struct glbp_holders *ret)
{
    if (!glbp_holders_decode(group, ret))
        memset(ret, 0, sizeof(*ret));
    if (ret->ports.n == 0)
        ret->ports = (struct glbp_ports){.n = 2, .items = {HTTP_PORT, HTTPS_PORT}};
}

static bool serves_https(const struct glbp_holders *site)
{
    for (size_t i = 0; i < site->ports.n; i++)
        if (site->ports.items[i] == HTTPS_PORT)
            return glbp_listeners_find(GLBP_SOCKET_TCP, HTTPS_PORT, site) != 0;
    return false;
}

/* Beside HTTPS, port 80 only redirects. Docker's proxy leaves connections to the container. */
static size_t find_fronts(const json_t *group, struct front ret[GLBP_PORTS_MAX])
{
    struct glbp_holders site;
    read_site(group, &site);
    size_t n = 0;
    for (size_t i = 0; i < site.ports.n; i++) {
        uint16_t port = site.ports.items[i];
        if (port == HTTP_PORT && serves_https(&site))
            continue;
        ino_t inode = glbp_listeners_find(GLBP_SOCKET_TCP, port, &site);
        if (inode != 0 && glbp_listeners_find_owner(inode, &ret[n].process) &&
            strcmp(ret[n].process.name, "docker-proxy") != 0)
            ret[n++].port = port;
    }
    return n;
}

bool glbp_doctor_front_is_not_nginx(const json_t *group)
{
    struct front fronts[GLBP_PORTS_MAX];
    size_t n = find_fronts(group, fronts);
    for (size_t i = 0; i < n; i++)
        if (!fronts[i].process.is_nginx)
            return true;
    return false;
}

/* The agent may name no master, and a PID from a container means nothing here. */
static bool is_second_nginx(const struct glbp_process *process, pid_t master)
{
    struct glbp_process reloaded;
    return process->pid != master && process->parent != master &&
           glbp_listeners_read_process(master, &reloaded) && reloaded.is_nginx;
}

/* Only notes, because a proxy of TCP connections passes nginx's closing on to the browser. */
void glbp_doctor_front_tcp(json_t *notes, const json_t *handover, const json_t *group)
{
    const char *name = glbp_fmt_text(group, "name");
    pid_t master = (pid_t)glbp_fmt_number(handover, "master_pid");
    struct front fronts[GLBP_PORTS_MAX];
    size_t n = find_fronts(group, fronts);

    for (size_t i = 0; i < n; i++) {
        const struct glbp_process *process = &fronts[i].process;
        if (!process->is_nginx)
            glbp_doctor_add_finding(
                notes, name,
                "%s (PID %d) has TCP port %u, but glbpd-handover reloads only nginx, so open pages "
                "stay with a failed gateway. Unless that program only passes TCP connections on to "
                "nginx, run systemctl disable --now glbpd-handover",
                process->name, process->pid, fronts[i].port);
        else if (is_second_nginx(process, master))
            glbp_doctor_add_finding(
                notes, name,
                "one nginx (PID %d) has TCP port %u, but glbpd-handover reloads another (PID %d), "
                "so open pages stay with a failed gateway. Unless the first only passes TCP "
                "connections on, write HANDOVER=\"--pid-file PATH\" with its PID file to "
                "/etc/glbpd/handover.conf, and restart glbpd-handover",
                process->pid, fronts[i].port, master);
    }
}

void glbp_doctor_front_udp(json_t *notes, const json_t *group)
{
    struct glbp_holders site;
    read_site(group, &site);
    for (size_t i = 0; i < site.ports.n; i++) {
        ino_t inode = glbp_listeners_find(GLBP_SOCKET_UDP, site.ports.items[i], &site);
        struct glbp_process process;
        if (inode != 0)
            glbp_doctor_add_finding(
                notes, glbp_fmt_text(group, "name"),
                "%s listens on UDP port %u. If that is HTTP/3, turn it off: its connections break "
                "whenever a virtual address moves, even in a drain, so browsers can repeat their "
                "POSTs. In nginx, remove the listen lines with quic, and the Alt-Svc header",
                glbp_listeners_find_owner(inode, &process) ? process.name : "a program",
                site.ports.items[i]);
    }
}
