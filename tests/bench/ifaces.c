/* CPU time of reading the host's addresses, which the protocol thread does after each change,
 * compared with getifaddrs(). README.md shows how to run it with many addresses. */
#include <ifaddrs.h>
#include <stdio.h>
#include <time.h>

#include "agent/base/ifaces.h"

#define ROUNDS 200

static double ms_per_round(clock_t since)
{
    return 1000.0 * (double)(clock() - since) / CLOCKS_PER_SEC / ROUNDS;
}

int main(void)
{
    struct glbp_ifaces ifaces = {.n = 0};
    clock_t start = clock();
    for (int i = 0; i < ROUNDS; i++)
        if (glbp_ifaces_read(&ifaces) != 0)
            return 1;
    double own_ms = ms_per_round(start);
    start = clock();
    for (int i = 0; i < ROUNDS; i++) {
        struct ifaddrs *list;
        if (getifaddrs(&list) != 0)
            return 1;
        freeifaddrs(list);
    }
    double peer_ms = ms_per_round(start);
    printf("%zu links and addresses: glbpd %.2f ms, getifaddrs %.2f ms, ratio %.2f\n", ifaces.n,
           own_ms, peer_ms, own_ms / peer_ms);
    glbp_ifaces_fini(&ifaces);
    return 0;
}
