/* Builds the packets of the wire tests: from text, at random, and at their maximum size. */
#include "tests/unit/wire/packet.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const struct packet_pair packet_hello[] = {
    {0, "00 00"},                                           /* kind: hello */
    {1, "01 cd 03 ff"},                                     /* group: 1023 */
    {2, "02 a5 'bff-1'"},                                   /* node */
    {3, "03 cf 00 00 01 a2 2a e1 58 00"},                   /* incarnation: 1796000012288 */
    {4, "04 cd 12 34"},                                     /* seq: 4660 */
    {6, "06 05"},                                           /* state: Active */
    {7, "07 6e"},                                           /* priority: 110 */
    {8, "08 cd 03 e8"},                                     /* hello_ms: 1000 */
    {9, "09 cd 0d ac"},                                     /* hold_ms: 3500 */
    {10, "0a 92 a9 '10.0.0.11' cd 0c 96"},                  /* address, port 3222 */
    {11, "0b 0a"},                                          /* flags: preempt, healthy */
    {12, "0c cf 00 00 01 a2 2a e1 54 18"},                  /* term */
    {13, "0d 93 cf 00 00 01 a2 2a e1 54 18 a5 'bff-1' 11"}, /* stamp: term, AVG, version 17 */
    {14, "0e ae 'https://bff/x~'"},                         /* gateway URL */
    {15, "0f 92 32 64"},                                    /* weight: 50 of 100 */
    {16, "10 cd 05 dc"},                                    /* latency_us: 1500 */
    {17, "11 92 93 01 02 03 93 cf ff*8 05 cd 01 2c"},       /* heard: [id, seq, age_ms] twice */
    {19, "13 92 07 cf 80 00*7"},                            /* ask: two ids */
    /* follows: AVG, its incarnation, seq of its hello, since, followers, age_ms */
    {20, "14 96 a5 'bff-1' cf 00 00 01 a2 2a e1 58 00 cd 12 34 cf 00 00 01 a2 2a e1 54 18 02 00"},
    {21, "15 91 92 09 0a"},           /* unproven: [id, seq] */
    {22, "16 93 a5 'bff-9' 05 06"},   /* echo: node, refused, held */
    {23, "17 b0 'http://bff/pool/'"}, /* pool URL */
    {0, NULL},
};

const struct packet_pair packet_goodbye[] = {
    {0, "00 02"}, {1, "01 0a"}, {2, "02 a5 'bff-1'"}, {3, "03 05"}, {4, "04 06"}, {0, NULL},
};

const struct packet_pair packet_relay[] = {
    {0, "00 03"}, {1, "01 0a"}, {2, "02 a5 'bff-2'"},
    {3, "03 05"}, {4, "04 06"}, {24, "18 92 07 a3 80 c1 ff"},
    {0, NULL}, /* hops, bytes */
};

static unsigned hex_value(char c)
{
    const char *digits = "0123456789abcdef", *at = c == '\0' ? NULL : strchr(digits, c);
    if (at == NULL)
        ck_abort_msg("'%c' is not a hex digit", c);
    return (unsigned)(at - digits);
}

/* Consumes one byte, with any repeat count, or one 'string' from *text. Returns the bytes
 * written. */
static size_t parse_bytes(const char **text, uint8_t *buf, size_t cap)
{
    const char *at = *text;
    size_t n = 0;
    if (*at == '\'') {
        for (at++; *at != '\''; at++) {
            require(n < cap && *at != '\0');
            buf[n++] = (uint8_t)*at;
        }
        *text = at + 1;
        return n;
    }
    require(cap > 0);
    buf[0] = (uint8_t)(hex_value(at[0]) << 4 | hex_value(at[1]));
    *text = at + 2;
    if (at[2] != '*')
        return 1;
    n = strtoul(at + 3, (char **)(void *)text, 10);
    require(n <= cap);
    memset(buf, buf[0], n);
    return n;
}

size_t packet_parse(const char *text, uint8_t *buf, size_t cap, unsigned *ret_pairs)
{
    unsigned pairs = 0;
    size_t len = 0;
    while (*text != '\0') {
        if (*text == '#') {
            text += strcspn(text, "\n");
        } else if (isspace((unsigned char)*text)) {
            text++;
        } else if (*text == '|') {
            pairs++;
            text++;
        } else {
            len += parse_bytes(&text, buf + len, cap - len);
        }
    }
    if (ret_pairs != NULL)
        *ret_pairs = len > 0 ? pairs + 1 : 0;
    return len;
}

size_t packet_build(const struct packet_pair *pairs, unsigned change, const char *instead,
                    uint8_t *buf, size_t cap)
{
    unsigned n = 0, found = 0;
    size_t len = 3; /* room for a map 16 header, filled in at the end */
    for (; pairs->text != NULL; pairs++) {
        const char *text = pairs->key == change ? instead : pairs->text;
        unsigned more;
        found |= pairs->key == change;
        len += packet_parse(text, buf + len, cap - len, &more);
        n += more;
    }
    if (!found && change != PACKET_AS_IS) {
        unsigned more;
        len += packet_parse(instead, buf + len, cap - len, &more);
        n += more;
    }
    buf[0] = 0xde;
    buf[1] = (uint8_t)(n >> 8);
    buf[2] = (uint8_t)(n & 0xff);
    return len;
}

enum glbp_reject packet_read(const uint8_t *payload, size_t len, struct glbp_message *ret)
{
    uint8_t *exact = malloc(len > 0 ? len : 1);
    require(exact != NULL);
    memcpy(exact, payload, len);
    enum glbp_reject reason = glbp_message_read(exact, len, ret);
    struct glbp_entries entries;
    struct glbp_gateway gateway;
    if (reason == GLBP_ACCEPTED && ret->kind == GLBP_SLICE) {
        size_t n = 0;
        entries = ret->entries;
        while (glbp_entry_next(&entries, &gateway))
            n++;
        require(n == ret->entries.n);
        ret->entries.bytes = payload + (ret->entries.bytes - exact);
    }
    if (reason == GLBP_ACCEPTED && ret->kind == GLBP_RELAY)
        ret->relayed = payload + (ret->relayed - exact);
    free(exact);
    return reason;
}

uint64_t random_next(uint64_t *state)
{
    *state ^= *state >> 12;
    *state ^= *state << 25;
    *state ^= *state >> 27;
    return *state * UINT64_C(0x2545f4914f6cdd1d);
}

uint64_t random_below(uint64_t *state, uint64_t bound)
{
    return (random_next(state) >> 11) % bound;
}

/* A number of random width, so that every integer encoding occurs. */
static uint64_t random_uint(uint64_t *state, uint64_t max)
{
    uint64_t value = random_next(state) >> random_below(state, 64);
    return value <= max ? value : max - value % (max / 2 + 1);
}

static void random_text(uint64_t *state, const char *letters, size_t least, size_t most, char *ret)
{
    size_t len = least + random_below(state, most - least + 1);
    for (size_t i = 0; i < len; i++)
        ret[i] = letters[random_below(state, strlen(letters))];
    ret[len] = '\0';
}

static void random_name(uint64_t *state, size_t least, char *ret)
{
    random_text(state, "abcxyz0189._-", least, GLBP_NODE_MAX, ret);
}

static void random_url(uint64_t *state, size_t least, char *ret)
{
    random_text(state, "!aZ09:/.~", least, random_below(state, 4) == 0 ? GLBP_URL_MAX : 40, ret);
}

static void random_addr(uint64_t *state, struct glbp_addr *ret)
{
    bool v4 = random_below(state, 2) == 0;
    memset(ret, 0, sizeof(*ret));
    for (size_t i = v4 ? 12 : 0; i < 16; i++)
        ret->ip[i] = random_below(state, 2) == 0 ? 0 : (uint8_t)random_below(state, 256);
    if (v4)
        ret->ip[10] = ret->ip[11] = 0xff;
    ret->port = (uint16_t)(1 + random_below(state, UINT16_MAX));
}

static void random_stamp(uint64_t *state, uint64_t least, struct glbp_stamp *ret)
{
    memset(ret, 0, sizeof(*ret));
    ret->term = random_uint(state, GLBP_UINT53_MAX);
    if (ret->term < least)
        ret->term = least;
    if (ret->term > 0) {
        random_name(state, 1, ret->avg);
        ret->version = random_uint(state, GLBP_UINT53_MAX);
    }
}

static void random_report(uint64_t *state, struct glbp_report *ret)
{
    ret->state = (enum glbp_state)random_below(state, GLBP_STATES);
    ret->priority = 1 + (uint32_t)random_below(state, 255);
    ret->hello_ms = GLBP_HELLO_MS_MIN + (uint32_t)random_below(state, 50000);
    ret->hold_ms = 3 * ret->hello_ms + (uint32_t)random_below(state, 400000);
    ret->flags = (uint32_t)random_uint(state, UINT32_MAX);
    ret->weight = (uint32_t)random_uint(state, GLBP_WEIGHT_MAX);
    ret->weight_max = (uint32_t)random_uint(state, GLBP_WEIGHT_MAX);
    ret->latency_us = (uint32_t)random_uint(state, UINT32_MAX);
    random_url(state, 1, ret->url);
    random_url(state, 0, ret->agent_url);
    random_name(state, 0, ret->labels);
    random_name(state, 0, ret->version);
    if (ret->version[0] == '\0')
        return;
    ret->key = (uint32_t)random_uint(state, UINT32_MAX);
    ret->fingerprint = (uint32_t)random_uint(state, UINT32_MAX);
}

static void random_follows(uint64_t *state, struct glbp_claim_ref *ret)
{
    ret->present = true;
    random_name(state, 1, ret->node);
    ret->incarnation = random_uint(state, GLBP_UINT53_MAX);
    ret->seq = random_uint(state, GLBP_UINT53_MAX);
    ret->since = random_uint(state, GLBP_UINT53_MAX);
    ret->followers = (uint32_t)random_below(state, GLBP_MEMBERS_MAX + 1);
    ret->age_ms = (uint32_t)random_uint(state, UINT32_MAX);
}

/* The parts of a hello that refer to other nodes. */
static void random_others(uint64_t *state, struct glbp_message *ret)
{
    ret->heard_n = random_below(state, 10);
    for (size_t i = 0; i < ret->heard_n; i++)
        ret->heard[i] =
            (struct glbp_seen){random_uint(state, UINT64_MAX), random_uint(state, GLBP_UINT53_MAX),
                               (uint32_t)random_uint(state, UINT32_MAX)};
    ret->ask_n = random_below(state, 5);
    for (size_t i = 0; i < ret->ask_n; i++)
        ret->ask[i] = random_uint(state, UINT64_MAX);
    ret->unproven_n = random_below(state, 5);
    for (size_t i = 0; i < ret->unproven_n; i++)
        ret->unproven[i] = (struct glbp_seen){random_uint(state, UINT64_MAX),
                                              random_uint(state, GLBP_UINT53_MAX), 0};
    if (ret->report.state == GLBP_ACTIVE || random_below(state, 2) == 0)
        random_follows(state, &ret->follows);
    ret->echo.present = random_below(state, 2) == 0;
    if (ret->echo.present) {
        random_name(state, 1, ret->echo.node);
        ret->echo.refused = random_uint(state, GLBP_UINT53_MAX);
        ret->echo.held = random_uint(state, GLBP_UINT53_MAX);
    }
}

/* Any bytes will do, because decoding a relay does not decode the hello in it. */
static void random_relayed(uint64_t *state, struct glbp_message *ret)
{
    static uint8_t bytes[800];
    for (size_t i = 0; i < sizeof(bytes); i++)
        bytes[i] = (uint8_t)random_next(state);
    ret->relayed = bytes;
    ret->relayed_len = random_below(state, sizeof(bytes) + 1);
    ret->hops = (uint32_t)random_below(state, 256);
}

void random_message(uint64_t *state, enum glbp_kind kind, struct glbp_message *ret)
{
    memset(ret, 0, sizeof(*ret));
    ret->kind = kind;
    ret->group = (uint32_t)random_below(state, GLBP_GROUP_ID_MAX + 1);
    random_name(state, 1, ret->node);
    ret->incarnation = random_uint(state, GLBP_UINT53_MAX);
    ret->seq = random_uint(state, GLBP_UINT53_MAX);
    ret->id = glbp_node_id(ret->node, ret->incarnation);
    if (kind == GLBP_GOODBYE) {
        ret->report.flags = (uint32_t)random_uint(state, UINT32_MAX);
        return;
    }
    if (kind == GLBP_RELAY) {
        random_relayed(state, ret);
        return;
    }
    if (kind == GLBP_HELLO) {
        random_report(state, &ret->report);
        random_others(state, ret);
    }
    random_addr(state, &ret->report.addr);
    ret->report.term = random_uint(state, GLBP_UINT53_MAX);
    random_stamp(state, kind == GLBP_SLICE, &ret->report.stamp);
}

static void random_gateway(uint64_t *state, struct glbp_gateway *ret)
{
    memset(ret, 0, sizeof(*ret));
    random_name(state, 8, ret->node);
    ret->slot = 1 + (uint32_t)random_below(state, GLBP_MEMBERS_MAX);
    random_addr(state, &ret->addr);
    random_url(state, 1, ret->url);
    random_url(state, 0, ret->agent_url);
    ret->weight = (uint32_t)random_uint(state, GLBP_WEIGHT_MAX);
    ret->latency_us = (uint32_t)random_uint(state, UINT32_MAX);
    ret->agent = (uint8_t)random_below(state, GLBP_AGENT_LIVE + 1);
    ret->state = (uint8_t)random_below(state, GLBP_GATEWAY_DOWN + 1);
    ret->reported_flags = (uint8_t)random_below(state, 256);
    random_name(state, 0, ret->labels);
}

static int by_name(const void *a, const void *b)
{
    const struct glbp_gateway *left = a, *right = b;
    return strcmp(left->node, right->node);
}

void random_table(uint64_t *state, size_t n, struct glbp_gateway *gateways, struct glbp_table *ret)
{
    memset(ret, 0, sizeof(*ret));
    random_stamp(state, 1, &ret->stamp);
    random_name(state, 1, ret->head.group_name);
    random_name(state, 0, ret->head.standby);
    ret->head.flags = (uint8_t)random_below(state, 256);
    ret->head.load_balancing = (uint8_t)random_below(state, GLBP_LB_NONE + 1);
    ret->head.refresh_ms = (uint32_t)random_uint(state, UINT32_MAX);
    ret->head.hold_ms = (uint32_t)random_uint(state, GLBP_HOLD_MS_MAX);
    ret->n = n;
    ret->gateways = gateways;
    for (size_t i = 0; i < n; i++)
        random_gateway(state, &gateways[i]);
    qsort(gateways, n, sizeof(*gateways), by_name);
}

static void fill(char *str, size_t len)
{
    memset(str, 'x', len);
    str[len] = '\0';
}

static void largest_addr(struct glbp_addr *ret)
{
    memset(ret->ip, 0xfe, sizeof(ret->ip));
    ret->port = UINT16_MAX;
}

static void largest_stamp(struct glbp_stamp *ret)
{
    ret->term = ret->version = GLBP_UINT53_MAX;
    fill(ret->avg, GLBP_NODE_MAX);
}

void largest_message(enum glbp_kind kind, struct glbp_message *ret)
{
    memset(ret, 0, sizeof(*ret));
    ret->kind = kind;
    fill(ret->node, GLBP_NODE_MAX);
    ret->group = GLBP_GROUP_ID_MAX;
    ret->incarnation = ret->seq = GLBP_UINT53_MAX;
    ret->cluster = UINT64_MAX;
    ret->hops = UINT8_MAX;
    ret->report = (struct glbp_report){.state = GLBP_STANDBY,
                                       .priority = 255,
                                       .hello_ms = GLBP_HELLO_MS_MAX,
                                       .hold_ms = GLBP_HOLD_MS_MAX,
                                       .flags = UINT32_MAX,
                                       .term = GLBP_UINT53_MAX,
                                       .weight = GLBP_WEIGHT_MAX,
                                       .weight_max = GLBP_WEIGHT_MAX,
                                       .latency_us = UINT32_MAX};
    largest_addr(&ret->report.addr);
    largest_stamp(&ret->report.stamp);
    fill(ret->report.url, GLBP_URL_MAX);
    fill(ret->report.agent_url, GLBP_URL_MAX);
    fill(ret->report.labels, GLBP_LABELS_MAX);
}

void largest_table(struct glbp_gateway *gateway, struct glbp_table *ret)
{
    *ret = (struct glbp_table){.n = 1, .gateways = gateway};
    largest_stamp(&ret->stamp);
    fill(ret->head.group_name, GLBP_GROUP_NAME_MAX);
    fill(ret->head.standby, GLBP_NODE_MAX);
    ret->head.flags = UINT8_MAX;
    ret->head.load_balancing = GLBP_LB_NONE;
    ret->head.refresh_ms = UINT32_MAX;
    ret->head.hold_ms = GLBP_HOLD_MS_MAX;
    *gateway = (struct glbp_gateway){.slot = GLBP_MEMBERS_MAX,
                                     .weight = GLBP_WEIGHT_MAX,
                                     .latency_us = UINT32_MAX,
                                     .agent = GLBP_AGENT_LIVE,
                                     .state = GLBP_GATEWAY_DOWN,
                                     .reported_flags = UINT8_MAX,
                                     .ramp_step = GLBP_RAMP_STEPS - 1,
                                     .full_weight = GLBP_WEIGHT_MAX,
                                     .drain_ticket = GLBP_UINT53_MAX,
                                     .withheld_weight = GLBP_WEIGHT_MAX,
                                     .reach = UINT8_MAX,
                                     .check = {"", GLBP_CHECK_TIMEOUT_MS_MAX, GLBP_CHECK_FALL_MAX}};
    fill(gateway->node, GLBP_NODE_MAX);
    largest_addr(&gateway->addr);
    fill(gateway->url, GLBP_URL_MAX);
    fill(gateway->agent_url, GLBP_URL_MAX);
    fill(gateway->labels, GLBP_LABELS_MAX);
}

bool gateway_equal(const struct glbp_gateway *a, const struct glbp_gateway *b)
{
    return strcmp(a->node, b->node) == 0 && a->slot == b->slot &&
           glbp_addr_eq(&a->addr, &b->addr) && strcmp(a->url, b->url) == 0 &&
           strcmp(a->agent_url, b->agent_url) == 0 && a->weight == b->weight &&
           a->latency_us == b->latency_us && a->agent == b->agent && a->state == b->state &&
           a->reported_flags == b->reported_flags && strcmp(a->labels, b->labels) == 0 &&
           glbp_peer_check_eq(&a->check, &b->check) && a->ramp_step == b->ramp_step &&
           a->full_weight == b->full_weight && a->drain_ticket == b->drain_ticket &&
           a->withheld_weight == b->withheld_weight && a->reach == b->reach;
}

bool head_equal(const struct glbp_head *a, const struct glbp_head *b)
{
    return strcmp(a->group_name, b->group_name) == 0 && strcmp(a->standby, b->standby) == 0 &&
           a->flags == b->flags && a->load_balancing == b->load_balancing &&
           a->refresh_ms == b->refresh_ms && a->hold_ms == b->hold_ms;
}
