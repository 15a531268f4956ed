/* The helpers that the wire tests share, and the list of their suites. */
#ifndef WIRE_PACKET_H
#define WIRE_PACKET_H

#include <check.h>

#include "proto/wire/envelope.h"
#include "proto/wire/message.h"

/* Converts text to at most `cap` bytes, and returns their number. Invalid text fails the test.
 *   0a      a byte in hex
 *   0a*3    that byte three times
 *   'abc'   literal characters
 *   |       separates two pairs of a map; *ret_pairs, unless NULL, gets the number of pairs
 *   #       starts a comment up to the end of the line */
size_t packet_parse(const char *text, uint8_t *buf, size_t cap, unsigned *ret_pairs);

/* One pair of a payload: the key's number, and both key and value as text for packet_parse(). */
struct packet_pair {
    unsigned key;
    const char *text;
};

/* A leader's hello with the optional keys 16 to 23, a minimal goodbye, and a minimal relay. */
extern const struct packet_pair packet_hello[], packet_goodbye[], packet_relay[];

/* Builds a payload from `pairs`, which end with a NULL text, and returns its length. The pair with
 * key `change` is replaced by `instead`, which may be "". If there is none, `instead` is
 * appended. */
size_t packet_build(const struct packet_pair *pairs, unsigned change, const char *instead,
                    uint8_t *buf, size_t cap);
#define PACKET_AS_IS UINT32_MAX

/* Like glbp_message_read(), but from a heap copy of exactly `len` bytes, so that AddressSanitizer
 * catches any overread. Also decodes each entry of a slice. */
enum glbp_reject packet_read(const uint8_t *payload, size_t len, struct glbp_message *ret);

/* A fast ck_assert() for loops; the real one writes to a file even on success. A failure prints
 * `row`. */
#define require_of(row, what)                                                                      \
    do {                                                                                           \
        if (!(what))                                                                               \
            ck_abort_msg("%s: %s", row, #what);                                                    \
    } while (0)
#define require(what) require_of("random", what)

#define ROWS(table) (sizeof(table) / sizeof((table)[0]))

/* Fails the test, with both names, unless the reasons are equal. */
#define assert_reason(is, want, what)                                                              \
    do {                                                                                           \
        enum glbp_reject is_ = (is), want_ = (want);                                               \
        if (is_ != want_)                                                                          \
            ck_abort_msg("%s: is %s, not %s", what, glbp_reject_name(is_),                         \
                         glbp_reject_name(want_));                                                 \
    } while (0)

/* Repeatable random numbers: xorshift64*. The state must not be 0. */
uint64_t random_next(uint64_t *state);
uint64_t random_below(uint64_t *state, uint64_t bound);

/* A random valid message, without a cluster tag or keys 27 to 29. */
void random_message(uint64_t *state, enum glbp_kind kind, struct glbp_message *ret);

/* A random table of n entries, stored in `gateways`. */
void random_table(uint64_t *state, size_t n, struct glbp_gateway *gateways, struct glbp_table *ret);

/* A message with the longest names, URLs and numbers, but no claim, lists, program or keys 27 to
 * 29; and the largest table of one gateway. */
void largest_message(enum glbp_kind kind, struct glbp_message *ret);
void largest_table(struct glbp_gateway *gateway, struct glbp_table *ret);

/* Field by field: the structs have padding. */
bool gateway_equal(const struct glbp_gateway *a, const struct glbp_gateway *b);
bool head_equal(const struct glbp_head *a, const struct glbp_head *b);

Suite *types_suite(void);
Suite *mp_suite(void);
Suite *message_suite(void);
Suite *reject_suite(void);
Suite *slice_suite(void);
Suite *table_suite(void);
Suite *table_v1_suite(void);
Suite *envelope_suite(void);
Suite *crypto_suite(void);
Suite *rotation_suite(void);
Suite *replay_suite(void);
Suite *golden_suite(void);

/* Regenerates the golden files (golden_test.c). Returns 0, or 1 on failure. */
int golden_rewrite(void);

#endif
