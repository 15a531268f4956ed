/*
 * Fuzzes the decoders of the state file and its tables.
 *
 * After a first byte of 0, the input is a whole file. After 1, it is a body that gets a valid
 * header, so that the checksum does not shield the decoder. The same bytes are also read as a table
 * of format 1.
 */
#include <stdlib.h>
#include <string.h>

#include "agent/state/state_file.h"
#include "proto/wire/message.h"
#include "proto/wire/table_v1.h"
#include "tests/fuzz/fuzz.h"

#define HEADER_LEN   44 /* magic, version, length, checksum */
#define GATEWAYS_CAP 16

static void check_round_trip(struct glbp_table *table)
{
    size_t cap = glbp_table_size(table->n);
    uint8_t *packed = malloc(cap);
    int n = glbp_table_pack(table, packed, cap);
    FUZZ_REQUIRE(n > 0);
    FUZZ_REQUIRE(glbp_table_read(packed, (size_t)n, table->n, table) == 0);
    free(packed);
}

static void check_table(const struct glbp_state_record *record)
{
    struct glbp_gateway gateways[GATEWAYS_CAP];
    struct glbp_table table = {.gateways = gateways};
    if (record->table_len == 0)
        return;
    if (glbp_table_read(record->table, record->table_len, GATEWAYS_CAP, &table) != 0)
        return;
    FUZZ_REQUIRE(table.n <= GATEWAYS_CAP);
    for (size_t i = 1; i < table.n; i++)
        FUZZ_REQUIRE(strcmp(gateways[i - 1].node, gateways[i].node) < 0);
    check_round_trip(&table);
}

/* Any table that migrates must be valid in the current encoding. */
static void check_table_v1(const uint8_t *bytes, size_t len)
{
    static struct glbp_gateway gateways[GLBP_MEMBERS_MAX];
    struct glbp_table table = {.gateways = gateways};
    if (glbp_table_read_v1(bytes, len, &table) == 0)
        check_round_trip(&table);
}

/* Decoded content must be in range, and must survive encoding and decoding unchanged. */
static void check_content(const struct glbp_state_content *content, size_t file_len)
{
    FUZZ_REQUIRE(strlen(content->node) <= GLBP_NODE_MAX);
    FUZZ_REQUIRE(content->incarnation < GLBP_UINT53_MAX);
    for (size_t i = 0; i < content->records_n; i++) {
        FUZZ_REQUIRE(i == 0 || content->records[i - 1].id < content->records[i].id);
        FUZZ_REQUIRE(content->records[i].term <= GLBP_UINT53_MAX);
        check_table(&content->records[i]);
    }
    size_t len;
    uint8_t *bytes = glbp_state_encode(content, &len);
    FUZZ_REQUIRE(bytes != NULL && len <= file_len && glbp_state_seal(bytes, len) == 0);
    struct glbp_state_content again;
    FUZZ_REQUIRE(glbp_state_decode(bytes, len, &again) == 0);
    size_t twice_len;
    uint8_t *twice = glbp_state_encode(&again, &twice_len);
    FUZZ_REQUIRE(twice != NULL && glbp_state_seal(twice, twice_len) == 0);
    FUZZ_REQUIRE(len == twice_len && memcmp(bytes, twice, len) == 0);
    free(bytes);
    free(twice);
    glbp_state_content_fini(&again);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct fuzz_bytes in = {data, data + size};
    bool sealed = fuzz_below(&in, 2) == 1;
    size_t len = fuzz_left(&in) + (sealed ? HEADER_LEN : 0);
    struct glbp_state_content content = {.incarnation = 42};
    uint8_t *bytes = malloc(len + (len == 0));
    memcpy(bytes + (sealed ? HEADER_LEN : 0), in.at, fuzz_left(&in));
    check_table_v1(in.at, fuzz_left(&in));
    if (sealed)
        FUZZ_REQUIRE(glbp_state_seal(bytes, len) == 0);
    if (glbp_state_decode(bytes, len, &content) == 0) {
        /* A migrated file may grow. */
        check_content(&content,
                      glbp_state_format(bytes, len) == GLBP_STATE_FORMAT ? len : SIZE_MAX);
        glbp_state_content_fini(&content);
    } else {
        FUZZ_REQUIRE(content.incarnation == 42 && content.records == NULL);
    }
    free(bytes);
    return 0;
}
