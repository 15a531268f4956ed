#include "agent/modes/forward/listeners.h"

#include <dirent.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/base/addr.h"

#define NGINX_TITLE "nginx: " /* also of OpenResty, whose program has another name */
#define WORD_DIGITS 8
#define PATH_SIZE   64
#define LINE_SIZE   256

/* ---- sockets ---- */

struct socket_row {
    struct glbp_addr addr;
    unsigned long state;
    ino_t inode;
};

/* The kernel prints an address as one or four words, each in the machine's byte order. */
static void parse_address(const char *digits, struct glbp_addr *ret)
{
    size_t words = strlen(digits) / WORD_DIGITS;
    *ret = (struct glbp_addr){.ip = {[10] = 0xff, 0xff}};
    uint8_t *first = ret->ip + sizeof(ret->ip) - words * sizeof(uint32_t);
    for (size_t i = 0; i < words; i++) {
        char text[WORD_DIGITS + 1] = "";
        memcpy(text, digits + i * WORD_DIGITS, WORD_DIGITS);
        uint32_t word = (uint32_t)strtoul(text, NULL, 16);
        memcpy(first + i * sizeof(word), &word, sizeof(word));
    }
}

/* Returns false for the table's heading. */
static bool parse_row(const char *line, struct socket_row *ret)
{
    char address[33], port[5], state[3], inode[21];
    if (sscanf(line, "%*s %32[0-9A-F]:%4s %*s %2s %*s %*s %*s %*s %*s %20s", address, port, state,
               inode) != 4)
        return false;
    parse_address(address, &ret->addr);
    ret->addr.port = (uint16_t)strtoul(port, NULL, 16);
    ret->state = strtoul(state, NULL, 16);
    ret->inode = (ino_t)strtoull(inode, NULL, 10);
    return true;
}

static bool is_wanted(struct glbp_addr addr, const struct glbp_holders *site)
{
    if (site == NULL)
        return !glbp_addr_is_loopback(&addr);
    addr.port = 0;
    for (size_t i = 0; i < site->n; i++)
        if (glbp_addr_cmp(&site->items[i].addr, &addr) == 0)
            return true;
    return glbp_addr_is_any(&addr);
}

static ino_t search_table(const char *path, enum glbp_socket_kind kind, uint16_t port,
                          const struct glbp_holders *site)
{
    FILE *table = fopen(path, "re");
    if (table == NULL)
        return 0;
    unsigned long listening = kind == GLBP_SOCKET_TCP ? TCP_LISTEN : TCP_CLOSE;
    ino_t found = 0;
    char line[LINE_SIZE];
    while (found == 0 && fgets(line, sizeof(line), table) != NULL) {
        struct socket_row row;
        if (!parse_row(line, &row))
            continue;
        if (row.state == listening && row.addr.port == port && is_wanted(row.addr, site))
            found = row.inode;
        if (row.state != listening && kind == GLBP_SOCKET_TCP)
            break; /* the listeners come first, and a busy host has very many connections */
    }
    (void)fclose(table);
    return found;
}

ino_t glbp_listeners_find(enum glbp_socket_kind kind, uint16_t port,
                          const struct glbp_holders *site)
{
    bool tcp = kind == GLBP_SOCKET_TCP;
    ino_t found = search_table(tcp ? "/proc/net/tcp" : "/proc/net/udp", kind, port, site);
    if (found == 0)
        found = search_table(tcp ? "/proc/net/tcp6" : "/proc/net/udp6", kind, port, site);
    return found;
}

/* ---- processes ---- */

/* Reads the beginning of /proc/PID/NAME. */
static bool read_file(pid_t pid, const char *name, char ret[LINE_SIZE])
{
    char path[PATH_SIZE];
    (void)snprintf(path, sizeof(path), "/proc/%d/%s", pid, name);
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return false;
    ret[fread(ret, 1, LINE_SIZE - 1, file)] = '\0';
    (void)fclose(file);
    return true;
}

bool glbp_listeners_read_process(pid_t pid, struct glbp_process *ret)
{
    char stat[LINE_SIZE], title[LINE_SIZE];
    if (!read_file(pid, "stat", stat) || !read_file(pid, "cmdline", title))
        return false;
    /* "PID (NAME) STATE PARENT ...", where the name may contain parentheses. */
    const char *name = strchr(stat, '('), *end = strrchr(stat, ')');
    if (name == NULL || end == NULL || strlen(end) < strlen(") S 1"))
        return false;
    name++;
    ret->pid = pid;
    ret->parent = (pid_t)strtol(end + strlen(") S "), NULL, 10);
    (void)snprintf(ret->name, sizeof(ret->name), "%.*s", (int)(end - name), name);
    ret->is_nginx = strncmp(title, NGINX_TITLE, strlen(NGINX_TITLE)) == 0;
    return true;
}

static bool has_socket(pid_t pid, ino_t inode)
{
    char path[PATH_SIZE], wanted[PATH_SIZE];
    (void)snprintf(path, sizeof(path), "/proc/%d/fd", pid);
    int len = snprintf(wanted, sizeof(wanted), "socket:[%llu]", (unsigned long long)inode);
    DIR *descriptors = opendir(path);
    if (descriptors == NULL)
        return false;
    bool found = false;
    for (const struct dirent *entry; !found && (entry = readdir(descriptors)) != NULL;) {
        char target[PATH_SIZE];
        /* NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): an open directory has an fd */
        found = readlinkat(dirfd(descriptors), entry->d_name, target, sizeof(target)) == len &&
                memcmp(target, wanted, (size_t)len) == 0;
    }
    (void)closedir(descriptors);
    return found;
}

bool glbp_listeners_find_owner(ino_t inode, struct glbp_process *ret)
{
    DIR *processes = opendir("/proc");
    if (processes == NULL)
        return false;
    bool found = false;
    for (const struct dirent *entry; !found && (entry = readdir(processes)) != NULL;) {
        pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
        /* systemd keeps a copy of the sockets that it opens for a service. */
        found = pid > 1 && has_socket(pid, inode) && glbp_listeners_read_process(pid, ret);
    }
    (void)closedir(processes);
    return found;
}
