/* Sets up a test's network namespace and its veth pairs with ip(8). */
#include "tests/unit/net/wire.h"

#include <net/if.h>
#include <sched.h>
#include <spawn.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

void wire_run(const char *line)
{
    char words[256];
    size_t n = 0;
    snprintf(words, sizeof(words), "%s", line);
    char *argv[24];
    for (char *word = words; word != NULL; n++) {
        ck_assert_uint_lt(n, sizeof(argv) / sizeof(argv[0]) - 1);
        argv[n] = word;
        word = strchr(word, ' ');
        if (word != NULL)
            *word++ = '\0';
    }
    argv[n] = NULL;
    pid_t pid;
    ck_assert_int_eq(posix_spawnp(&pid, argv[0], NULL, NULL, argv, environ), 0);
    int status;
    ck_assert_int_eq(waitpid(pid, &status, 0), pid);
    ck_assert_msg(status == 0, "%s", line);
}

void wire_ip(const char *arguments)
{
    char line[256];
    snprintf(line, sizeof(line), "ip %s", arguments);
    wire_run(line);
}

void wire_add(const char *name)
{
    char arguments[128];
    snprintf(arguments, sizeof(arguments), "link add %s type veth peer name %s-end", name, name);
    wire_ip(arguments);
    snprintf(arguments, sizeof(arguments), "link set %s-end up", name);
    wire_ip(arguments);
}

/* The kernel may take a second to report the carrier. */
void wire_up(const char *name)
{
    struct ifreq request = {.ifr_flags = 0};
    char arguments[128];
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    snprintf(arguments, sizeof(arguments), "link set %s up", name);
    wire_ip(arguments);
    snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", name);
    while (ioctl(fd, SIOCGIFFLAGS, &request) == 0 && (request.ifr_flags & IFF_RUNNING) == 0)
        usleep(1000);
    close(fd);
}

void wire_sysctl(const char *path, const char *value)
{
    FILE *file = fopen(path, "w");
    ck_assert_msg(file != NULL && fputs(value, file) >= 0 && fclose(file) == 0, "%s", path);
}

void wire_open(void)
{
    ck_assert_int_eq(unshare(CLONE_NEWNET), 0);
    wire_sysctl("/proc/sys/net/ipv6/conf/default/accept_dad", "0");
    wire_ip("link set lo up");
    wire_add("d0");
    fixture_open();
}

void wire_close(void)
{
    for (size_t i = 0; i < NODES_MAX; i++)
        node_stop(&nodes[i]);
    fixture_close();
}

struct node *const node = &nodes[0];

void wire_start(const char *listen, const char *interface)
{
    node_init(node, listen);
    node_multicast(node, GROUP, interface);
    node_start(node);
    fixture_until(5000, node->links == 1);
}

bool wire_is_up_at(const char *address)
{
    struct glbp_addr want = net_addr(address, net_port());
    return node->link == GLBP_LINK_UP && glbp_addr_eq(&node->own, &want);
}

void wire_hear_self(void)
{
    unsigned before = node->heard;
    node_send(node, "hello");
    fixture_until(5000, node->heard == before + 1);
}
