/*
 * A user's access link, which delays real packets without needing netem in the kernel.
 * tests/support/browser/link.mjs starts it, and sets up the addresses and routes.
 *
 *   glbp-link ROUND_TRIP_MS UP_KBIT_S DOWN_KBIT_S QUEUE_MS
 *
 * It creates the tun device "downlink", moves to a new network namespace, which is the user's, and
 * creates "uplink" there. Each direction sends at its rate, and drops a packet that would have to
 * wait for longer than QUEUE_MS.
 *
 * For each byte on stdin, it prints its counters as a line of JSON, and resets them. It exits at
 * the end of stdin.
 */
#define _GNU_SOURCE

#include <err.h>
#include <fcntl.h>
#include <inttypes.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/queue.h>
#include <time.h>
#include <unistd.h>

enum { MTU = 1500, US_PER_MS = 1000, US_PER_S = 1000000, MAX_ARGUMENT = 1000000 };

struct packet {
    STAILQ_ENTRY(packet) next;
    int64_t arrives_us;
    size_t size;
    unsigned char data[MTU];
};

STAILQ_HEAD(packets, packet);

struct direction {
    int from, to;
    int64_t rate_kbit_s, delay_us, queue_us;
    int64_t idle_at_us;             /* when the last queued packet will have been sent */
    struct packets in_flight;       /* in the order of arrival */
    int64_t bytes, longest_wait_us; /* the counters */
};

static int64_t now_us(void)
{
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * US_PER_S + now.tv_nsec / 1000;
}

static int64_t parse_argument(const char *text)
{
    char *end;
    long value = strtol(text, &end, 10);
    if (*end != '\0' || value < 1 || value > MAX_ARGUMENT)
        errx(2, "\"%s\" must be a whole number from 1 to %d", text, MAX_ARGUMENT);
    return value;
}

static int create_device(const char *name)
{
    struct ifreq request = {.ifr_flags = IFF_TUN | IFF_NO_PI};
    snprintf(request.ifr_name, sizeof(request.ifr_name), "%s", name);
    int fd = open("/dev/net/tun", O_RDWR | O_CLOEXEC);
    if (fd < 0 || ioctl(fd, TUNSETIFF, &request) != 0)
        err(1, "cannot create the device %s with /dev/net/tun", name);
    return fd;
}

static void enqueue(struct direction *direction)
{
    struct packet *packet = malloc(sizeof(*packet));
    if (packet == NULL)
        err(1, "cannot store a packet");
    ssize_t size = read(direction->from, packet->data, sizeof(packet->data));
    if (size < 0)
        err(1, "cannot read a packet");

    int64_t now = now_us();
    int64_t wait_us = direction->idle_at_us > now ? direction->idle_at_us - now : 0;
    if (wait_us > direction->queue_us) {
        free(packet);
        return;
    }
    direction->idle_at_us = now + wait_us + (int64_t)size * 8 * US_PER_MS / direction->rate_kbit_s;
    packet->arrives_us = direction->idle_at_us + direction->delay_us;
    packet->size = (size_t)size;
    STAILQ_INSERT_TAIL(&direction->in_flight, packet, next);

    direction->bytes += size;
    if (wait_us > direction->longest_wait_us)
        direction->longest_wait_us = wait_us;
}

/* Delivers the packets that are due. Returns the time until the next one, or else a second. */
static int64_t deliver(struct direction *direction)
{
    while (!STAILQ_EMPTY(&direction->in_flight)) {
        struct packet *packet = STAILQ_FIRST(&direction->in_flight);
        int64_t remaining_us = packet->arrives_us - now_us();
        if (remaining_us > 0)
            return remaining_us;
        if (write(direction->to, packet->data, packet->size) < 0)
            warn("cannot deliver a packet");
        STAILQ_REMOVE_HEAD(&direction->in_flight, next);
        free(packet);
    }
    return US_PER_S;
}

static void report(struct direction *up, struct direction *down)
{
    printf("{\"upBytes\": %" PRId64 ", \"downBytes\": %" PRId64 ", \"upQueueMs\": %" PRId64 "}\n",
           up->bytes, down->bytes, up->longest_wait_us / US_PER_MS);
    fflush(stdout);
    up->bytes = down->bytes = up->longest_wait_us = down->longest_wait_us = 0;
}

/* Waits for a packet or a request for the counters. Returns false at the end of stdin. */
static bool step(struct direction *up, struct direction *down)
{
    int64_t up_us = deliver(up);
    int64_t down_us = deliver(down);
    int64_t pause_us = up_us < down_us ? up_us : down_us;
    const struct timespec pause = {pause_us / US_PER_S, pause_us % US_PER_S * 1000};
    struct pollfd inputs[] = {{.fd = up->from, .events = POLLIN},
                              {.fd = down->from, .events = POLLIN},
                              {.fd = STDIN_FILENO, .events = POLLIN}};
    if (ppoll(inputs, 3, &pause, NULL) < 0)
        err(1, "cannot wait for packets");

    if (inputs[0].revents != 0)
        enqueue(up);
    if (inputs[1].revents != 0)
        enqueue(down);
    if (inputs[2].revents != 0) {
        char request;
        if (read(STDIN_FILENO, &request, 1) != 1)
            return false;
        report(up, down);
    }
    return true;
}

int main(int argc, char **argv)
{
    if (argc != 5)
        errx(2, "usage: glbp-link ROUND_TRIP_MS UP_KBIT_S DOWN_KBIT_S QUEUE_MS");
    static struct direction up, down;
    up.delay_us = down.delay_us = parse_argument(argv[1]) * US_PER_MS / 2;
    up.rate_kbit_s = parse_argument(argv[2]);
    down.rate_kbit_s = parse_argument(argv[3]);
    up.queue_us = down.queue_us = parse_argument(argv[4]) * US_PER_MS;
    STAILQ_INIT(&up.in_flight);
    STAILQ_INIT(&down.in_flight);

    up.to = down.from = create_device("downlink");
    if (unshare(CLONE_NEWNET) != 0)
        err(1, "cannot create the user's network namespace");
    up.from = down.to = create_device("uplink");

    while (step(&up, &down))
        continue;
    return 0;
}
