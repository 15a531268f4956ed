/* The fixture of the state tests. */
#include "tests/unit/state/state_test.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/base/clock.h"

#define WALL_MS STATE_WALL_MS

/* In memory, because the store waits at most 1 s for a write, and a busy disk can take longer. */
#define DIR_TEMPLATE "/dev/shm/glbp-stateXXXXXX"

char fixture_dir[] = DIR_TEMPLATE;
char fixture_file_path[64], fixture_temp_path[64];
static char log_path[64];

void fixture_make_dir(void)
{
    ck_assert_ptr_nonnull(mkdtemp(fixture_dir));
    snprintf(fixture_file_path, sizeof(fixture_file_path), "%s/state", fixture_dir);
    snprintf(fixture_temp_path, sizeof(fixture_temp_path), "%s/state.tmp", fixture_dir);
    snprintf(log_path, sizeof(log_path), "%s.log", fixture_dir);
}

void fixture_remove_dir(void)
{
    unlink(fixture_file_path);
    unlink(fixture_temp_path);
    unlink(log_path);
    rmdir(fixture_dir);
    memcpy(fixture_dir, DIR_TEMPLATE, sizeof(fixture_dir));
}

void fixture_capture_log(void)
{
    int fd = open(log_path, O_RDWR | O_CREAT | O_TRUNC | O_APPEND, 0600);
    ck_assert_int_eq(dup2(fd, STDERR_FILENO), STDERR_FILENO);
    close(fd);
}

size_t fixture_log_count(const char *word)
{
    char text[8192] = "";
    FILE *in = fopen(log_path, "r");
    size_t n = 0;
    ck_assert_ptr_nonnull(in);
    text[fread(text, 1, sizeof(text) - 1, in)] = '\0';
    fclose(in);
    for (const char *at = strstr(text, word); at != NULL; at = strstr(at + 1, word))
        n++;
    return n;
}

/* ---- a store and a sample table ---- */

static struct glbp_gateway gateways[2];

struct glbp_table fixture_table(uint64_t term, uint64_t version)
{
    struct glbp_table table = {
        .stamp = {.term = term, .version = version, .avg = "bff-1"},
        .head = {.group_name = "web", .standby = "bff-2", .refresh_ms = 5000, .hold_ms = 1000},
        .n = 2,
        .gateways = gateways,
    };
    for (uint32_t i = 0; i < 2; i++) {
        gateways[i] = (struct glbp_gateway){
            .slot = i + 1, .url = "http://10.0.0.1:3000", .weight = 100, .agent = GLBP_AGENT_LIVE};
        snprintf(gateways[i].node, GLBP_NODE_SIZE, "bff-%u", i + 1);
        glbp_addr_parse("10.0.0.1", 8, &gateways[i].addr);
        gateways[i].addr.port = 3222;
    }
    return table;
}

static struct glbp_gateway got_gateways[8];

struct glbp_table fixture_storage(void)
{
    return (struct glbp_table){.gateways = got_gateways};
}

struct glbp_state_store *fixture_open(uint64_t wall_ms)
{
    struct glbp_state_store *store = glbp_state_open(fixture_dir, "bff-1", wall_ms);
    ck_assert_ptr_nonnull(store);
    return store;
}

void fixture_put(struct glbp_state_store *store, uint32_t group, uint64_t term, uint64_t version)
{
    const struct glbp_group_status status = {.incarnation = WALL_MS, .term = term};
    struct glbp_table table = fixture_table(term, version);
    glbp_state_put(store, group, &status, &table);
}

uint64_t fixture_loaded_version(const struct glbp_state_store *store, uint32_t group)
{
    struct glbp_table got = fixture_storage();
    return glbp_state_table(store, group, 8, &got) ? got.stamp.version : 0;
}

void fixture_await(struct glbp_state_store *store, uint64_t writes, uint64_t failures, int error)
{
    struct glbp_state_status status;
    uint64_t end_ms = glbp_clock_mono_ms() + 20000;
    do {
        glbp_state_status(store, &status);
        if (status.writes >= writes && status.failures >= failures && status.error == error)
            return;
        usleep(5000);
    } while (glbp_clock_mono_ms() < end_ms);
    ck_abort_msg("writes %llu, failures %llu, error %d", (unsigned long long)status.writes,
                 (unsigned long long)status.failures, status.error);
}
