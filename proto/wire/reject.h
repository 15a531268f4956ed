/* The reasons for rejecting a datagram. Each has a counter of that name in /status and /metrics. */
#ifndef GLBP_REJECT_H
#define GLBP_REJECT_H

#include "proto/err.h"

/* Each row has the constant, the counter's name and the log message. */
#define GLBP_REJECTS(X)                                                                            \
    X(GLBP_REJECT_LENGTH, "length", "shorter than a header or longer than 1232 bytes")             \
    X(GLBP_REJECT_MAGIC, "magic", "not a GLB2 datagram")                                           \
    X(GLBP_REJECT_UNSIGNED, "unsigned", "not signed, and this agent requires a signature")         \
    X(GLBP_REJECT_KEY_UNKNOWN, "key_unknown", "signed with a key that is not in the key chain")    \
    X(GLBP_REJECT_KEY_TIME, "key_time", "signed with a key outside its accept window")             \
    X(GLBP_REJECT_BAD_MAC, "bad_mac", "wrong signature: another key or another cluster name")      \
    X(GLBP_REJECT_KIND, "kind", "a kind of datagram that only a later version knows")              \
    X(GLBP_REJECT_TRUNCATED, "truncated", "ends in the middle of a value")                         \
    X(GLBP_REJECT_TRAILING, "trailing", "extra bytes after the payload's map")                     \
    X(GLBP_REJECT_TYPE, "type", "a value of the wrong type")                                       \
    X(GLBP_REJECT_RANGE, "range", "a value out of its range")                                      \
    X(GLBP_REJECT_ORDER, "order", "a key out of order or twice")                                   \
    X(GLBP_REJECT_MISSING, "missing", "a required key is missing")                                 \
    X(GLBP_REJECT_NESTING, "nesting", "nested deeper than 8")                                      \
    X(GLBP_REJECT_COUNT, "count", "claims more elements than bytes remain")                        \
    X(GLBP_REJECT_OWN, "own", "this node's own datagram came back")                                \
    X(GLBP_REJECT_GROUP, "group", "a group that this agent does not serve")                        \
    X(GLBP_REJECT_SOURCE, "source", "unsigned, from an address that is not a known peer")          \
    X(GLBP_REJECT_DOWNGRADE, "downgrade", "unsigned, from a node that signs")                      \
    X(GLBP_REJECT_OLD_INCARNATION, "old_incarnation", "an earlier incarnation of its sender")      \
    X(GLBP_REJECT_FORGOTTEN, "forgotten", "not above the incarnations that were forgotten")        \
    X(GLBP_REJECT_DUPLICATE_NAME, "duplicate_name", "a live node already has this name")           \
    X(GLBP_REJECT_RESIGNED, "resigned", "its sender has resigned")                                 \
    X(GLBP_REJECT_REPLAY, "replay", "seen before, or too old")                                     \
    X(GLBP_REJECT_UNPROVEN, "unproven", "the sender has not yet proved that it is not a replay")   \
    X(GLBP_REJECT_FUTURE, "future", "a term or incarnation 100 years ahead of this node's clock")  \
    X(GLBP_REJECT_URL, "url", "a URL that url_allow rejects")                                      \
    X(GLBP_REJECT_TIMERS, "timers", "hold_ms below 3 x hello_ms")                                  \
    X(GLBP_REJECT_MEMBERS_FULL, "members_full", "one member more than max_members")                \
    X(GLBP_REJECT_TABLE_SIZE, "table_size", "a table larger than max_members here: raise it")      \
    X(GLBP_REJECT_CLUSTER, "cluster", "from a cluster with another name")                          \
    X(GLBP_REJECT_RECIPIENT, "recipient", "meant for an agent that used to run at this address")   \
    X(GLBP_REJECT_GROUP_NAME, "group_name", "from a group with another name")

#define GLBP_REJECT_ENUM(name, counter, text) name,
enum glbp_reject { GLBP_ACCEPTED = 0, GLBP_REJECTS(GLBP_REJECT_ENUM) GLBP_REJECT_COUNT_ };
#undef GLBP_REJECT_ENUM

/* A reason's counter name and log message, in static storage; "?" for an unknown value. */
const char *glbp_reject_name(enum glbp_reject reason);
const char *glbp_reject_text(enum glbp_reject reason);

#endif
