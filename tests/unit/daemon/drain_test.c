/* Tests the tickets that a complete agent gives to drains (rule G8). */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "agent/state/state_file.h"
#include "proto/wire/message.h"
#include "tests/unit/daemon/fixture.h"

#define HOUR_MS 3600000
#define WEB     0 /* the groups' records in the state file, which are sorted by ID */
#define API     1

/* The gateway's ticket in a group's stored table, or 0. */
static uint64_t stored_ticket(size_t group)
{
    char dir[64];
    uint8_t *bytes = NULL;
    size_t len = 0;
    struct glbp_state_content content;
    struct glbp_gateway gateway = {.drain_ticket = 0};
    struct glbp_table table = {.gateways = &gateway};
    snprintf(dir, sizeof(dir), "%s/state", agent_fixture.dir);
    ck_assert_int_eq(glbp_state_file_read(dir, &bytes, &len), 0);
    ck_assert_int_eq(glbp_state_decode(bytes, len, &content), 0);
    if (group < content.records_n && content.records[group].table != NULL) {
        const struct glbp_state_record *record = &content.records[group];
        ck_assert_int_eq(glbp_table_read(record->table, record->table_len, 1, &table), 0);
    }
    glbp_state_content_fini(&content);
    free(bytes);
    return gateway.drain_ticket;
}

static uint64_t drain(const char *name, size_t group)
{
    json_t *result = agent_request(json_pack("{ss, ss}", "cmd", "drain", "group", name));
    ck_assert_ptr_nonnull(result);
    json_decref(result);
    while (stored_ticket(group) == 0)
        usleep(10000);
    return stored_ticket(group);
}

START_TEST(g8_a_ticket_is_above_those_of_every_group)
{
    agent_stop(SIGTERM);
    agent_fixture.more_groups =
        ",{\"name\":\"api\",\"id\":1000,\"url\":\"http://127.0.0.1:2\",\"checks\":[]}";
    *agent_fixture.jump_ms = HOUR_MS;
    agent_start();
    uint64_t earlier = drain("api", API);
    *agent_fixture.jump_ms = 0;
    ck_assert_uint_gt(drain("web", WEB), earlier);
}
END_TEST

TCase *agent_drain_tcase(void)
{
    TCase *tcase = tcase_create("drain");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, agent_setup, agent_teardown);
    tcase_add_test(tcase, g8_a_ticket_is_above_those_of_every_group);
    return tcase;
}
