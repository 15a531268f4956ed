/*
 * The mutator of the target `asks`. ldns is a system library without coverage counters, so
 * libFuzzer cannot see which inputs reach new code in it, and never builds records step by step.
 * One input in four is therefore a new DNS query with well-framed runs of records.
 */
#include <stdlib.h>
#include <string.h>

#include "agent/modes/responder/responder.h"

#define DATA_MAX     24
#define COMMON_TYPES 264 /* nearly all assigned types are below this number */
#define COUNTS_AT    5   /* where START has the number of questions */
#define SECTIONS     4

/* The target's byte for UDP, and a DNS header whose counts are zero. */
static const uint8_t START[13] = {2, 0, 7, 1};
static const uint8_t NAME[] = "\007default\004glbp";

struct message {
    uint8_t bytes[GLBP_QUERY_MAX];
    size_t len, cap;
    unsigned random;
};

size_t LLVMFuzzerMutate(uint8_t *data, size_t size, size_t max_size);
size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t max_size, unsigned seed);

static unsigned below(struct message *message, unsigned bound)
{
    return (unsigned)rand_r(&message->random) % bound;
}

/* Appends up to four copies of a record of any type, as far as they fit. */
static void add_run(struct message *message, size_t section)
{
    uint8_t record[sizeof(NAME) + 10 + DATA_MAX] = {};
    memcpy(record, NAME, sizeof(NAME));
    uint8_t *fields = record + sizeof(NAME);
    unsigned type = below(message, below(message, 8) == 0 ? UINT16_MAX + 1 : COMMON_TYPES);
    fields[0] = (uint8_t)(type >> 8);
    fields[1] = (uint8_t)type;
    fields[3] = 1; /* the class IN */
    size_t len = sizeof(NAME) + 4;
    if (section > 0) {
        fields[9] = (uint8_t)(below(message, 2) * below(message, DATA_MAX + 1));
        for (size_t i = 0; i < fields[9]; i++) /* mostly small, to be valid as a length */
            fields[10 + i] = (uint8_t)below(message, below(message, 4) == 0 ? 256 : 2);
        len += 6 + (size_t)fields[9];
    }
    for (unsigned n = 1 + below(message, 4); n > 0 && message->len + len <= message->cap; n--) {
        memcpy(message->bytes + message->len, record, len);
        message->len += len;
        message->bytes[COUNTS_AT + 2 * section + 1]++;
    }
}

size_t LLVMFuzzerCustomMutator(uint8_t *data, size_t size, size_t max_size, unsigned seed)
{
    struct message message = {.len = sizeof(START), .random = seed};
    message.cap = max_size < sizeof(message.bytes) ? max_size : sizeof(message.bytes);
    if (message.cap < sizeof(START) || below(&message, 4) != 0)
        return LLVMFuzzerMutate(data, size, max_size);

    memcpy(message.bytes, START, sizeof(START));
    for (size_t section = 0; section < SECTIONS; section++)
        for (unsigned runs = section == 0 ? 1 : below(&message, 3); runs > 0; runs--)
            add_run(&message, section);
    memcpy(data, message.bytes, message.len);
    return message.len;
}
