/*
 * Measures the CPU time of a leader's step with 4 to 1000 members, which send hellos in turn.
 *
 *   bench-step [rounds of hellos, default 200]
 */
#define _POSIX_C_SOURCE 200809L

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "proto/core.h"

_Noreturn void glbp_assert_failed(const char *what, const char *file, int line)
{
    fprintf(stderr, "%s:%d: assertion failed: %s\n", file, line, what);
    abort();
}

static struct glbp_output out;
static struct glbp_group *group;
static struct glbp_now now = {1000000, UINT64_C(1796000000000)};
static size_t steps;

static double clock_us(void)
{
    struct timespec time;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time);
    return (double)time.tv_sec * 1e6 + (double)time.tv_nsec / 1e3;
}

static void step(struct glbp_input *in)
{
    in->now = now;
    (void)glbp_group_step(group, in, &out);
    steps++;
}

static void pass_ms(uint64_t until_ms)
{
    struct glbp_input tick = {.kind = GLBP_IN_TICK};
    while (glbp_group_next_deadline_ms(group) <= until_ms) {
        if (glbp_group_next_deadline_ms(group) > now.mono_ms)
            now.mono_ms = glbp_group_next_deadline_ms(group);
        step(&tick);
    }
    now.mono_ms = until_ms;
}

/* Delivers the hello of healthy member `i`. */
static void deliver_hello(struct glbp_message *msg, unsigned i, uint64_t seq)
{
    static uint8_t payload[GLBP_PAYLOAD_MAX];
    struct glbp_input in = {.kind = GLBP_IN_DATAGRAM};
    struct glbp_group_status status;
    glbp_group_status(group, &status);
    (void)snprintf(msg->node, sizeof(msg->node), "n%04u", i);
    (void)snprintf(msg->report.url, sizeof(msg->report.url), "http://n%04u:3000", i);
    msg->incarnation = 5;
    msg->seq = seq;
    msg->report.addr =
        (struct glbp_addr){.ip = {10, 0, (uint8_t)(i >> 8), (uint8_t)i}, .port = 3222};
    msg->report.stamp = glbp_group_table(group)->stamp;
    msg->heard_n = 1;
    msg->heard[0] =
        (struct glbp_seen){glbp_node_id(status.node, status.incarnation), status.sent - 1, 0};
    msg->follows.present = status.state == GLBP_ACTIVE;
    memcpy(msg->follows.node, status.node, sizeof(status.node));
    in.as.datagram.payload = payload;
    in.as.datagram.len = (size_t)glbp_message_pack(msg, payload, sizeof(payload));
    in.as.datagram.known_source = true;
    step(&in);
}

static void run(uint32_t n, unsigned rounds)
{
    static struct glbp_message msg;
    struct glbp_group_config config = {.name = "web",
                                       .url = "http://a:3000",
                                       .priority = 200,
                                       .hello_ms = 250,
                                       .hold_ms = 1000,
                                       .timeout_ms = 600000,
                                       .weight_max = 100,
                                       .weight_lower = 1,
                                       .weight_upper = 100,
                                       .max_members = n,
                                       .refresh_ms = 5000};
    struct glbp_identity identity = {.node = "a", .incarnation = 7};
    struct glbp_input up = {.kind = GLBP_IN_LINK};
    void *memory = malloc(glbp_group_size(n));
    if (memory == NULL || glbp_group_init(memory, &config, &identity, now, &group) != 0)
        exit(1);
    up.as.link.link = GLBP_LINK_UP;
    up.as.link.addr = (struct glbp_addr){.ip = {9}, .port = 3222};
    step(&up);
    pass_ms(now.mono_ms + 600);
    msg.report = (struct glbp_report){.state = GLBP_LISTEN,
                                      .priority = 100,
                                      .hello_ms = 250,
                                      .hold_ms = 1000,
                                      .flags = GLBP_FLAG_HEALTHY,
                                      .weight = 100,
                                      .weight_max = 100};
    double spent_us = 0;
    for (unsigned round = 0; round < rounds + 20; round++) {
        double begin_us = clock_us();
        if (round == 20) /* warmed up: all members are in the table */
            spent_us = 0, steps = 0;
        for (unsigned i = 1; i < n; i++) {
            deliver_hello(&msg, i, round);
            pass_ms(now.mono_ms + (i % (n / 4) == 0 ? 62 : 0));
        }
        spent_us += clock_us() - begin_us;
    }
    printf("%5u members: %6.2f us a step, %zu steps, table of %zu\n", n, spent_us / (double)steps,
           steps, glbp_group_table(group)->n);
    free(memory);
}

int main(int argc, char **argv)
{
    static const uint32_t sizes[] = {4, 50, 200, 1000};
    unsigned rounds = argc > 1 ? (unsigned)strtoul(argv[1], NULL, 10) : 200;
    for (size_t i = 0; i < sizeof(sizes) / sizeof(sizes[0]); i++)
        run(sizes[i], rounds);
    return 0;
}
