/* Compares each field of a decoded message with msgpack-c's view of the payload. */
#include "tests/fuzz/oracle.h"

#include <arpa/inet.h>
#include <msgpack.h>
#include <string.h>

#include "tests/fuzz/fuzz.h"

#define HELLO  1U
#define SLICE  2U
#define RESIGN 4U
#define RELAY  8U
#define SEEK   16U
#define ALL    (HELLO | SLICE | RESIGN | RELAY | SEEK)

/* The state of one comparison. */
struct comparison {
    const msgpack_object_map *map;
    bool exact; /* canonical so far */
};

/* ---- values ---- */

static uint64_t number(const msgpack_object *object)
{
    FUZZ_REQUIRE(object->type == MSGPACK_OBJECT_POSITIVE_INTEGER);
    return object->via.u64;
}

static void same_text(const msgpack_object *object, const char *text)
{
    FUZZ_REQUIRE(object->type == MSGPACK_OBJECT_STR);
    FUZZ_REQUIRE(object->via.str.size == strlen(text));
    FUZZ_REQUIRE(memcmp(object->via.str.ptr, text, strlen(text)) == 0);
}

/* The elements of an array with at least `known` of them; a newer version may add more. */
static const msgpack_object *elements(struct comparison *in, const msgpack_object *object,
                                      uint32_t known)
{
    FUZZ_REQUIRE(object->type == MSGPACK_OBJECT_ARRAY);
    FUZZ_REQUIRE(object->via.array.size >= known);
    in->exact = in->exact && object->via.array.size == known;
    return object->via.array.ptr;
}

/* Compares an address (text and port), parsing the text with inet_pton(). */
static void same_addr(struct comparison *in, const msgpack_object *two,
                      const struct glbp_addr *addr)
{
    static const uint8_t mapped[12] = {[10] = 0xff, [11] = 0xff};
    char text[INET6_ADDRSTRLEN + 1] = "";
    FUZZ_REQUIRE(two[0].type == MSGPACK_OBJECT_STR && two[0].via.str.size < sizeof(text));
    memcpy(text, two[0].via.str.ptr, two[0].via.str.size);
    uint8_t ip[16];
    memcpy(ip, mapped, sizeof(mapped));
    if (strchr(text, ':') == NULL)
        FUZZ_REQUIRE(inet_pton(AF_INET, text, ip + 12) == 1);
    else
        FUZZ_REQUIRE(inet_pton(AF_INET6, text, ip) == 1);
    FUZZ_REQUIRE(memcmp(ip, addr->ip, sizeof(ip)) == 0);
    FUZZ_REQUIRE(number(&two[1]) == addr->port && addr->port > 0);
    char canonical[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(addr, canonical);
    in->exact = in->exact && strcmp(text, canonical) == 0;
}

static void same_stamp(struct comparison *in, const msgpack_object *object,
                       const struct glbp_stamp *stamp)
{
    const msgpack_object *three = elements(in, object, 3);
    FUZZ_REQUIRE(number(&three[0]) == stamp->term);
    if (stamp->term == 0) { /* no table; the other fields are ignored */
        FUZZ_REQUIRE(stamp->avg[0] == '\0' && stamp->version == 0);
        in->exact = in->exact && three[1].via.str.size == 0 && number(&three[2]) == 0;
        return;
    }
    same_text(&three[1], stamp->avg);
    FUZZ_REQUIRE(number(&three[2]) == stamp->version);
}

static void same_seen(struct comparison *in, const msgpack_object *object, size_t n,
                      const struct glbp_seen *seen, bool with_age)
{
    FUZZ_REQUIRE(object->type == MSGPACK_OBJECT_ARRAY && object->via.array.size == n);
    for (size_t i = 0; i < n; i++) {
        const msgpack_object *item = elements(in, &object->via.array.ptr[i], with_age ? 3 : 2);
        FUZZ_REQUIRE(number(&item[0]) == seen[i].id && number(&item[1]) == seen[i].seq);
        FUZZ_REQUIRE((with_age ? number(&item[2]) : 0) == seen[i].age_ms);
    }
}

static void same_check(struct comparison *in, const msgpack_object *object,
                       const struct glbp_peer_check *check)
{
    const msgpack_object *three = object != NULL ? elements(in, object, 3) : NULL;
    FUZZ_REQUIRE((three != NULL ? number(&three[1]) : 0) == check->timeout_ms);
    if (three == NULL || check->timeout_ms == 0) {
        in->exact = in->exact && three == NULL;
        return;
    }
    same_text(&three[0], check->path);
    FUZZ_REQUIRE(number(&three[2]) == check->fall);
}

/* ---- a slice ---- */

static void same_gateway(struct comparison *in, const msgpack_object *object,
                         const struct glbp_gateway *gateway)
{
    const msgpack_object *twelve = elements(in, object, 12);
    same_text(&twelve[0], gateway->node);
    FUZZ_REQUIRE(number(&twelve[1]) == gateway->slot && gateway->slot > 0);
    same_addr(in, &twelve[2], &gateway->addr);
    same_text(&twelve[4], gateway->url);
    same_text(&twelve[5], gateway->agent_url);
    FUZZ_REQUIRE(number(&twelve[6]) == gateway->weight);
    FUZZ_REQUIRE(number(&twelve[7]) == gateway->latency_us);
    FUZZ_REQUIRE(number(&twelve[8]) == gateway->agent && number(&twelve[9]) == gateway->state);
    FUZZ_REQUIRE(number(&twelve[10]) == gateway->reported_flags);
    same_text(&twelve[11], gateway->labels);
    if (object->via.array.size < 14)
        return;
    same_check(in, &twelve[12], &gateway->check);
    const msgpack_object *ramp = elements(in, &twelve[13], 2);
    FUZZ_REQUIRE(number(&ramp[0]) == gateway->ramp_step &&
                 number(&ramp[1]) == gateway->full_weight);
    if (object->via.array.size < 16)
        return;
    const msgpack_object *drain = elements(in, &twelve[14], 2);
    FUZZ_REQUIRE(number(&drain[0]) == gateway->drain_ticket &&
                 number(&drain[1]) == gateway->withheld_weight);
    FUZZ_REQUIRE(number(&twelve[15]) == gateway->reach);
}

static void same_head(struct comparison *in, const msgpack_object *object,
                      const struct glbp_head *head)
{
    const msgpack_object *six = elements(in, object, 6);
    same_text(&six[0], head->group_name);
    same_text(&six[1], head->standby);
    FUZZ_REQUIRE(number(&six[2]) == head->flags && number(&six[3]) == head->load_balancing);
    FUZZ_REQUIRE(number(&six[4]) == head->refresh_ms && number(&six[5]) == head->hold_ms);
}

static void same_slice(struct comparison *in, const msgpack_object *object,
                       const struct glbp_message *msg)
{
    const msgpack_object *four = elements(in, object, 4);
    struct glbp_entries entries = msg->entries;
    size_t i = 0;
    FUZZ_REQUIRE(number(&four[0]) == msg->total && number(&four[1]) == msg->first);
    same_head(in, &four[2], &msg->head);
    FUZZ_REQUIRE(four[3].type == MSGPACK_OBJECT_ARRAY);
    FUZZ_REQUIRE(four[3].via.array.size == entries.n);
    struct glbp_gateway gateway;
    for (; glbp_entry_next(&entries, &gateway); i++)
        same_gateway(in, &four[3].via.array.ptr[i], &gateway);
    FUZZ_REQUIRE(i == msg->entries.n);
    in->exact = false; /* we pack the gateway count in a wider form than msgpack-c does */
}

/* ---- a message ---- */

static const msgpack_object *find(const struct comparison *in, uint64_t key)
{
    for (uint32_t i = 0; i < in->map->size; i++)
        if (number(&in->map->ptr[i].key) == key)
            return &in->map->ptr[i].val;
    return NULL;
}

/* Keys that this version reads, and whether it always packs them. */
static const struct {
    uint8_t key, kinds;
    bool always;
} KEYS[] = {{0, ALL, true},
            {1, ALL, true},
            {2, ALL, true},
            {3, ALL, true},
            {4, ALL, true},
            {5, ALL, false},
            {6, HELLO, true},
            {7, HELLO, true},
            {8, HELLO, true},
            {9, HELLO, true},
            {10, HELLO | SLICE, true},
            {11, HELLO | RESIGN, true},
            {12, HELLO | SLICE, true},
            {13, HELLO | SLICE, true},
            {14, HELLO, true},
            {15, HELLO, true},
            {16, HELLO, true},
            {17, HELLO, true},
            {18, SLICE, true},
            {19, HELLO | SEEK, false},
            {20, HELLO, false},
            {21, HELLO, false},
            {22, HELLO, false},
            {23, HELLO, false},
            {24, RELAY, true},
            {25, HELLO, false},
            {26, HELLO, false},
            {27, HELLO, false},
            {28, HELLO, false},
            {29, HELLO, false},
            {30, HELLO, false},
            {31, HELLO, false},
            {32, HELLO, false}};

/* A canonical payload has all mandatory keys of its kind, and no others but its optional ones. */
static void check_keys(struct comparison *in, unsigned kind)
{
    size_t known = 0;
    for (size_t i = 0; i < sizeof(KEYS) / sizeof(KEYS[0]); i++) {
        bool carried = (KEYS[i].kinds & 1U << kind) != 0;
        bool there = find(in, KEYS[i].key) != NULL;
        known += carried && there;
        if (carried && KEYS[i].always && !there)
            in->exact = false;
    }
    if (known != in->map->size)
        in->exact = false;
}

static void same_number(const struct comparison *in, uint64_t key, uint64_t value)
{
    const msgpack_object *object = find(in, key);
    FUZZ_REQUIRE((object == NULL ? 0 : number(object)) == value);
}

/* A number that is packed only if it is not 0. */
static void same_optional(struct comparison *in, uint64_t key, uint64_t value)
{
    same_number(in, key, value);
    in->exact = in->exact && (value != 0 || find(in, key) == NULL);
}

static void same_report(struct comparison *in, const struct glbp_report *report)
{
    const msgpack_object *weight = elements(in, find(in, 15), 2);
    same_number(in, 6, report->state);
    same_number(in, 7, report->priority);
    same_number(in, 8, report->hello_ms);
    same_number(in, 9, report->hold_ms);
    same_number(in, 11, report->flags);
    same_text(find(in, 14), report->url);
    FUZZ_REQUIRE(number(&weight[0]) == report->weight && number(&weight[1]) == report->weight_max);
    same_number(in, 16, report->latency_us);
    same_check(in, find(in, 27), &report->check);
    same_optional(in, 28, report->panic_weight);
    same_optional(in, 29, report->evict);
    same_optional(in, 30, report->drain_ticket);
    same_optional(in, 31, report->leader_reach);
}

static void same_follows(struct comparison *in, const struct glbp_claim_ref *follows)
{
    const msgpack_object *object = find(in, 20);
    FUZZ_REQUIRE(follows->present == (object != NULL));
    if (object == NULL)
        return;
    const msgpack_object *six = elements(in, object, 6);
    same_text(&six[0], follows->node);
    FUZZ_REQUIRE(number(&six[1]) == follows->incarnation && number(&six[2]) == follows->seq);
    FUZZ_REQUIRE(number(&six[3]) == follows->since && number(&six[4]) == follows->followers);
    FUZZ_REQUIRE(number(&six[5]) == follows->age_ms);
}

static void same_ask(struct comparison *in, const struct glbp_message *msg)
{
    const msgpack_object *object = find(in, 19);
    FUZZ_REQUIRE((object == NULL ? 0 : object->via.array.size) == msg->ask_n);
    for (size_t i = 0; i < msg->ask_n; i++)
        FUZZ_REQUIRE(number(&object->via.array.ptr[i]) == msg->ask[i]);
    in->exact = in->exact && (object == NULL || msg->ask_n > 0 || msg->kind == GLBP_SEEK);
}

static void same_program(struct comparison *in, const struct glbp_report *report)
{
    const msgpack_object *object = find(in, 25);
    if (object == NULL) {
        FUZZ_REQUIRE(report->version[0] == '\0' && report->key == 0);
        return;
    }
    const msgpack_object *three = elements(in, object, 3);
    same_text(&three[0], report->version);
    FUZZ_REQUIRE(number(&three[1]) == report->key && number(&three[2]) == report->fingerprint);
    in->exact = in->exact && report->version[0] != '\0';
}

static void same_others(struct comparison *in, const struct glbp_message *msg)
{
    const msgpack_object *heard = find(in, 17), *unproven = find(in, 21), *echo = find(in, 22);
    const msgpack_object *agent_url = find(in, 23), *labels = find(in, 26);
    if (heard != NULL)
        same_seen(in, heard, msg->heard_n, msg->heard, true);
    if (unproven != NULL)
        same_seen(in, unproven, msg->unproven_n, msg->unproven, false);
    FUZZ_REQUIRE(heard != NULL || msg->heard_n == 0);
    FUZZ_REQUIRE(unproven != NULL || msg->unproven_n == 0);
    same_ask(in, msg);
    same_follows(in, &msg->follows);
    FUZZ_REQUIRE(msg->echo.present == (echo != NULL));
    if (echo != NULL) {
        const msgpack_object *three = elements(in, echo, 3);
        same_text(&three[0], msg->echo.node);
        FUZZ_REQUIRE(number(&three[1]) == msg->echo.refused);
        FUZZ_REQUIRE(number(&three[2]) == msg->echo.held);
    }
    if (agent_url != NULL)
        same_text(agent_url, msg->report.agent_url);
    FUZZ_REQUIRE(agent_url != NULL || msg->report.agent_url[0] == '\0');
    if (labels != NULL)
        same_text(labels, msg->report.labels);
    FUZZ_REQUIRE(labels != NULL || msg->report.labels[0] == '\0');
    in->exact = in->exact && (unproven == NULL || msg->unproven_n > 0) &&
                (labels == NULL || msg->report.labels[0] != '\0') &&
                (agent_url == NULL || msg->report.agent_url[0] != '\0');
}

static void same_relayed(struct comparison *in, const struct glbp_message *msg)
{
    const msgpack_object *two = elements(in, find(in, 24), 2);
    FUZZ_REQUIRE(number(&two[0]) == msg->hops && two[1].type == MSGPACK_OBJECT_STR);
    FUZZ_REQUIRE(two[1].via.str.size == msg->relayed_len);
    FUZZ_REQUIRE(memcmp(two[1].via.str.ptr, msg->relayed, msg->relayed_len) == 0);
}

static void same_message(struct comparison *in, const struct glbp_message *msg)
{
    same_number(in, 0, msg->kind);
    same_number(in, 1, msg->group);
    same_text(find(in, 2), msg->node);
    same_number(in, 3, msg->incarnation);
    same_number(in, 4, msg->seq);
    same_optional(in, 5, msg->cluster);
    check_keys(in, msg->kind);
    if (msg->kind == GLBP_SEEK)
        same_ask(in, msg);
    if (msg->kind == GLBP_GOODBYE)
        same_number(in, 11, msg->report.flags);
    if (msg->kind == GLBP_RELAY)
        same_relayed(in, msg);
    if (msg->kind != GLBP_HELLO && msg->kind != GLBP_SLICE)
        return;
    same_addr(in, elements(in, find(in, 10), 2), &msg->report.addr);
    same_number(in, 12, msg->report.term);
    same_stamp(in, find(in, 13), &msg->report.stamp);
    if (msg->kind == GLBP_SLICE) {
        same_slice(in, find(in, 18), msg);
        return;
    }
    same_report(in, &msg->report);
    same_optional(in, 32, msg->group_tag);
    same_program(in, &msg->report);
    same_others(in, msg);
}

/* True if msgpack-c packs what it read into the same bytes: every length in its shortest form. */
static bool is_shortest(const msgpack_object *object, const uint8_t *payload, size_t len)
{
    msgpack_sbuffer packed;
    msgpack_sbuffer_init(&packed);
    msgpack_packer packer;
    msgpack_packer_init(&packer, &packed, msgpack_sbuffer_write);
    FUZZ_REQUIRE(msgpack_pack_object(&packer, *object) == 0);
    bool same = packed.size == len && memcmp(packed.data, payload, len) == 0;
    msgpack_sbuffer_destroy(&packed);
    return same;
}

bool oracle_compare(const uint8_t *payload, size_t len, const struct glbp_message *msg)
{
    struct comparison in = {.exact = true};
    msgpack_unpacked result;
    size_t used = 0;
    msgpack_unpacked_init(&result);
    FUZZ_REQUIRE(glbp_message_peek_cluster(payload, len) == msg->cluster);
    FUZZ_REQUIRE(msgpack_unpack_next(&result, (const char *)payload, len, &used) ==
                 MSGPACK_UNPACK_SUCCESS);
    FUZZ_REQUIRE(used == len && result.data.type == MSGPACK_OBJECT_MAP);
    in.map = &result.data.via.map;
    same_message(&in, msg);
    in.exact = in.exact && is_shortest(&result.data, payload, len);
    msgpack_unpacked_destroy(&result);
    return in.exact;
}

void oracle_rejected(const uint8_t *payload, size_t len, enum glbp_reject reason)
{
    size_t used = 0;
    if (reason != GLBP_REJECT_TRUNCATED && reason != GLBP_REJECT_TRAILING)
        return;
    msgpack_unpacked result;
    msgpack_unpacked_init(&result);
    msgpack_unpack_return got = msgpack_unpack_next(&result, (const char *)payload, len, &used);
    if (reason == GLBP_REJECT_TRAILING)
        FUZZ_REQUIRE(got == MSGPACK_UNPACK_SUCCESS && used < len);
    else
        FUZZ_REQUIRE(got != MSGPACK_UNPACK_SUCCESS);
    msgpack_unpacked_destroy(&result);
}
