/* The state of a running scenario script, shared by the files of glbp-scenario. */
#ifndef GLBP_SCENARIO_H
#define GLBP_SCENARIO_H

#include "tests/protocol/scenario/script.h"
#include "tests/protocol/sim/world.h"

#define WORDS_MAX 40

/* What the timeline shows. */
enum scenario_show {
    SHOW_STATE = 1,   /* election states */
    SHOW_CLAIM = 2,   /* changes of leader, and raised terms */
    SHOW_MEMBER = 4,  /* joined, lost, back or shut down; only from the leader */
    SHOW_GATEWAY = 8, /* gateway states; only from the leader */
    SHOW_POOL = 16,   /* each table */
    SHOW_WEIGHT = 32, /* own weight and drain */
    SHOW_OTHER = 64,  /* the rest, such as minority, one-way links and stalls */
};
#define SHOW_USUAL (SHOW_STATE | SHOW_MEMBER | SHOW_GATEWAY | SHOW_OTHER)

/* One host's counters since the last `mark` command. */
struct tally {
    uint64_t changes, claims, tables, sent;
    uint64_t tables_sent;
    struct glbp_stamp last_sent; /* of the last slice that it sent */
};

struct scenario {
    struct scenario_script script;
    struct script_block *block; /* the block being run */
    unsigned line;              /* line number of the current command */
    struct sim_world *world;
    size_t hosts_named; /* hosts declared by `node` so far */
    struct glbp_group_config defaults;
    uint32_t show;
    enum glbp_state *states; /* per host */
    struct tally *tallies;   /* per host */
    unsigned failures;       /* failed `expect` commands */
    bool verbose;            /* every event goes to stdout */
    uint64_t times;          /* multiplies every `repeat` count */
};

/* Aborts the run because of an error in the script. */
void scenario_error(struct scenario *scenario, const char *format, ...)
    __attribute__((noreturn, format(printf, 2, 3)));

/* Adds a line to the timeline, with the current time. */
void scenario_record(struct scenario *scenario, const struct sim_host *host, const char *text);

struct sim_host *scenario_host(struct scenario *scenario, const char *label);

/* Parses an integer, or LOW..HIGH for a random one in that range. */
int64_t scenario_number(struct scenario *scenario, const char *text);

/* commands.c */
void scenario_command(struct scenario *scenario, char **words, size_t n);

/* links.c: runs a network command, such as `cut`. Returns false for any other command. */
bool scenario_network(struct scenario *scenario, char **words, size_t n);

/* settings.c: applies one key=value. With a NULL host, only group settings are allowed. */
void scenario_set(struct scenario *scenario, struct sim_host *host,
                  struct glbp_group_config *config, const char *word);

/* expect.c: runs an `expect` command, given its arguments. */
void scenario_expect(struct scenario *scenario, char **words, size_t n);

/* timeline.c: hooks */
void scenario_after(void *ctx, struct sim_host *host, const struct glbp_input *in, int result,
                    const struct glbp_output *out);
void scenario_life(void *ctx, struct sim_host *host);
uint32_t scenario_show_named(struct scenario *scenario, const char *word);

#endif
