/* Tests for how long a socket that never runs empty postpones a tick, and with it the hellos. No
 * sender outruns the agent reliably, so each real read is followed by a claim that more is left. */
#include <arpa/inet.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/net/net.h"
#include "proto/core.h"
#include "proto/wire/message.h"
#include "tests/unit/daemon/fixture.h"

#define USUAL_READS  16
#define BUFFER_READS 256

/* Shared with the agent's process; NULL without a flood. */
static struct flood {
    atomic_uint reads;       /* since the last tick */
    atomic_uint usual_ticks; /* after USUAL_READS */
    atomic_uint late_ticks;  /* after BUFFER_READS or more */
    atomic_bool has_hellos;  /* a hello arrives before each read */
    atomic_uint changes;     /* of the table, by those hellos */
} *flood;

/* Sends the agent a hello of its peer, whose gateway fails or returns with each one. */
static void send_changing_hello(void)
{
    static struct glbp_message msg = {.node = "bff-2",
                                      .incarnation = 1,
                                      .report = {.state = GLBP_LISTEN,
                                                 .priority = 1,
                                                 .hello_ms = 250,
                                                 .hold_ms = 1000,
                                                 .url = "http://127.0.0.1:2",
                                                 .weight = 100,
                                                 .weight_max = 100}};
    msg.seq++;
    msg.report.flags ^= GLBP_FLAG_HEALTHY;
    (void)glbp_addr_parse("127.0.0.2", 9, &msg.report.addr);
    msg.report.addr.port = (uint16_t)agent_fixture.port;
    uint8_t datagram[GLBP_DATAGRAM_MAX] = "GLB2";
    int len = glbp_message_pack(&msg, datagram + GLBP_HEADER_LEN, GLBP_PAYLOAD_MAX);

    struct sockaddr_in addr = {.sin_family = AF_INET,
                               .sin_port = htons(msg.report.addr.port),
                               .sin_addr = {htonl(INADDR_LOOPBACK + 1)}};
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    GLBP_ASSERT(len > 0 && bind(fd, (struct sockaddr *)&addr, sizeof(addr)) == 0);
    addr.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    (void)sendto(fd, datagram, GLBP_HEADER_LEN + (size_t)len, 0, (struct sockaddr *)&addr,
                 sizeof(addr));
    close(fd);
}

bool __real_glbp_net_drain(struct glbp_net *net);
bool __wrap_glbp_net_drain(struct glbp_net *net);
bool __wrap_glbp_net_drain(struct glbp_net *net)
{
    if (flood != NULL && flood->has_hellos) {
        usleep(1500); /* a long read ends in a later millisecond than it began */
        send_changing_hello();
    }
    bool drained = __real_glbp_net_drain(net);
    if (flood == NULL)
        return drained;
    flood->reads++;
    return false;
}

int __real_glbp_group_step(struct glbp_group *group, const struct glbp_input *in,
                           struct glbp_output *out);
int __wrap_glbp_group_step(struct glbp_group *group, const struct glbp_input *in,
                           struct glbp_output *out);
int __wrap_glbp_group_step(struct glbp_group *group, const struct glbp_input *in,
                           struct glbp_output *out)
{
    if (flood != NULL && in->kind == GLBP_IN_TICK) {
        unsigned reads = atomic_exchange(&flood->reads, 0);
        flood->usual_ticks += reads == USUAL_READS;
        flood->late_ticks += reads >= BUFFER_READS;
    }
    int result = __real_glbp_group_step(group, in, out);
    if (flood != NULL && in->kind == GLBP_IN_DATAGRAM)
        flood->changes += out->table_changed;
    return result;
}

static void start_flooded(void)
{
    flood = mmap(NULL, sizeof(*flood), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
    ck_assert_ptr_ne(flood, MAP_FAILED);
    agent_setup();
}

static void await_usual_ticks(void)
{
    flood->usual_ticks = 0;
    while (flood->usual_ticks < 5)
        usleep(10000);
}

static void stall_agent(void)
{
    ck_assert_int_eq(kill(agent_fixture.pid, SIGSTOP), 0);
    sleep(2); /* two holds */
    ck_assert_int_eq(kill(agent_fixture.pid, SIGCONT), 0);
}

START_TEST(l1_a_flood_postpones_a_tick_by_few_reads)
{
    await_usual_ticks();
}
END_TEST

START_TEST(l6_only_the_tick_after_a_stall_waits_for_a_whole_buffer)
{
    pid_t peer = fork();
    ck_assert_int_ge(peer, 0);
    if (peer == 0) {
        flood = NULL;
        agent_run(2);
    }
    while (agent_counter("received") == 0)
        usleep(10000);

    stall_agent();
    await_usual_ticks();
    ck_assert_int_eq(kill(peer, SIGTERM), 0);
    ck_assert_int_eq(waitpid(peer, NULL, 0), peer);
    ck_assert_uint_ge(flood->late_ticks, 1);
}
END_TEST

/* Such a datagram makes a tick due at once: on the leader for its table, and after a stall. */
START_TEST(l1_ticks_run_although_every_read_makes_one_due_again)
{
    flood->has_hellos = true;
    while (flood->changes < USUAL_READS)
        usleep(10000);
    await_usual_ticks();

    stall_agent();
    await_usual_ticks();
    ck_assert_uint_ge(flood->late_ticks, 1);
}
END_TEST

TCase *agent_flood_tcase(void)
{
    TCase *tcase = tcase_create("flood");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, start_flooded, agent_teardown);
    tcase_add_test(tcase, l1_a_flood_postpones_a_tick_by_few_reads);
    tcase_add_test(tcase, l6_only_the_tick_after_a_stall_waits_for_a_whole_buffer);
    tcase_add_test(tcase, l1_ticks_run_although_every_read_makes_one_due_again);
    return tcase;
}
