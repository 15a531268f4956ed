/* The simulated hosts and provider. */
#include <stdio.h>

#include "tests/unit/entry/entry_test.h"

struct world world;

unsigned draw(size_t bound)
{
    world.random = world.random * 6364136223846793005U + 1442695040888963407U;
    return (unsigned)((world.random >> 33) % bound);
}

void start_runner(struct host *host)
{
    struct glbp_entry_options options = {world.mode, TURN_MS, 60000};
    glbp_entry_init(&host->entry, &options);
}

void heal(void)
{
    for (struct host *host = world.hosts; host < world.hosts + world.n; host++) {
        host->powered = host->healthy = host->has_runner = host->reaches_api = true;
        host->reserve = host->unlabelled = host->responds = false;
        host->unchecked = false;
        host->side = 0;
    }
    world.failure_percent = 0;
}

static void learn(struct host *host)
{
    for (size_t i = 0; i < world.n; i++) {
        const struct host *other = &world.hosts[i];
        struct glbp_gateway *gateway = &host->gateways[i];
        bool live = other->powered && other->side == host->side;
        *gateway = (struct glbp_gateway){.slot = (uint32_t)i + 1, .weight = 100, .node = "a"};
        gateway->node[0] = (char)('a' + i);
        if (!other->unlabelled)
            snprintf(gateway->labels, sizeof(gateway->labels), "idle=x,id=%zu", i);
        host->gone[i] = !other->healthy && !other->responds;
        gateway->reported_flags = other->unchecked ? GLBP_FLAG_UNCHECKED : 0;
        gateway->agent = live ? GLBP_AGENT_LIVE : GLBP_AGENT_LOST;
        gateway->state = live && other->healthy ? GLBP_GATEWAY_ACTIVE
                         : other->reserve       ? GLBP_GATEWAY_SUSPECT
                                                : GLBP_GATEWAY_DOWN;
    }
    host->learns_ms = world.now_ms + 200 + draw(300);
}

static void show_view(struct host *host)
{
    static struct glbp_entry_view view;
    const struct glbp_gateway *self = &host->gateways[host - world.hosts];
    struct glbp_table table = {.head = {.hold_ms = 1000, .flags = world.lone ? GLBP_HEAD_LONE : 0},
                               .n = world.n,
                               .gateways = host->gateways};
    struct glbp_entry_source source = {&table, self->node, self->labels, 250, world.now_ms,
                                       0,      1,          host->gone};
    glbp_entry_view_build(&source, world.mode, "id", &view);
    glbp_entry_see(&host->entry, &view, world.now_ms);
}

static void begin_call(struct host *host)
{
    host->call_works = host->reaches_api && draw(100) >= world.failure_percent;
    host->call_ends_ms = world.now_ms + 100 + draw(host->call_works ? 200 : 5000);
}

static void begin_get(struct host *host)
{
    begin_call(host);
    host->read.n = 0;
    unsigned entry = world.misread != 0 ? world.misread : world.entry;
    for (unsigned i = 0; i < 10; i++)
        if ((entry >> i & 1) != 0)
            glbp_values_add(&host->read, (char[]){(char)('0' + i), '\0'});
}

static void begin_set(struct host *host)
{
    const struct glbp_values *want = &host->entry.want;
    unsigned entry = 0;
    if (!host->call_works || want->n == 0 || (world.mode == GLBP_ENTRY_ONE && want->n != 1))
        ck_abort_msg("a write after a failed read, or of %zu values", want->n);
    for (size_t i = 0; i < want->n; i++)
        entry |= 1U << (want->items[i][0] - '0');
    begin_call(host);
    if (!host->call_works && (!host->reaches_api || draw(2) == 0))
        return; /* other failed writes take effect all the same */
    world.queue[world.writes % QUEUE].entry = entry;
    world.queue[world.writes++ % QUEUE].at_ms = world.now_ms + world.api_delay_ms;
}

static void step_host(struct host *host)
{
    struct glbp_entry *entry = &host->entry;
    if (!host->powered || !host->has_runner) {
        start_runner(host);
        host->learns_ms = 0;
        return;
    }
    if (world.now_ms >= host->learns_ms) {
        learn(host);
        show_view(host);
    }
    if (entry->call == GLBP_CALL_SET && world.now_ms >= host->call_ends_ms)
        glbp_entry_wrote(entry, host->call_works, world.now_ms);
    else if (entry->call == GLBP_CALL_GET && world.now_ms >= host->call_ends_ms &&
             glbp_entry_read(entry, host->call_works ? &host->read : NULL, world.now_ms))
        begin_set(host);
    if (glbp_entry_poll(entry, world.now_ms))
        begin_get(host);
}

void run_ms(uint64_t ms)
{
    for (uint64_t end_ms = world.now_ms + ms; world.now_ms < end_ms; world.now_ms += STEP_MS) {
        while (world.applied < world.writes &&
               world.queue[world.applied % QUEUE].at_ms <= world.now_ms) {
            unsigned entry = world.queue[world.applied++ % QUEUE].entry;
            world.moves += entry != world.entry;
            world.entry = entry;
        }
        for (size_t i = 0; i < world.n; i++)
            step_host(&world.hosts[i]);
    }
}

void start(size_t n, enum glbp_entry_mode mode, uint64_t seed)
{
    world.n = n;
    world.mode = mode;
    world.random = seed;
    world.misread = 0;
    world.lone = false;
    world.now_ms = world.writes = world.applied = world.moves = world.api_delay_ms = 0;
    world.entry = mode == GLBP_ENTRY_ONE ? 1 : (1U << n) - 1;
    heal();
    for (size_t i = 0; i < n; i++) {
        start_runner(&world.hosts[i]);
        world.hosts[i].learns_ms = 0;
    }
    run_ms(10000);
    ck_assert_uint_eq(world.writes, 0);
}
