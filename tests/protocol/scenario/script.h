/* A script as text: blocks of commands, each with the timeline that it must give.
 *
 *     # why this block is here
 *     crash a
 *     advance 4000
 *     expect avg == b
 *     ----
 *         8541 b state Standby -> Active (…)
 *
 * A block ends at a blank line or at the end of the file. */
#ifndef GLBP_SCENARIO_SCRIPT_H
#define GLBP_SCENARIO_SCRIPT_H

#include <stdbool.h>
#include <stddef.h>

struct line {
    const char *text;
    unsigned number;
};

struct lines {
    struct line *lines;
    size_t n, cap;
};

struct block {
    struct lines script;   /* commands and comments, verbatim */
    struct lines expected; /* below the dashes */
    struct lines actual;   /* filled by the run */
};

struct script {
    const char *path;
    struct block *blocks;
    size_t n, cap;
};

/* Reads a script into sim_alloc() memory. Returns false, with errno set, if it cannot. */
bool script_read(const char *path, struct script *ret);

/* Writes the script back, with the actual timelines in place of the expected ones. */
bool script_rewrite(const struct script *script);

/* Appends a copy of `text`. */
void lines_add(struct lines *lines, const char *text, unsigned number);

/* True if the actual timeline equals the expected one. Otherwise prints a diff. */
bool block_agrees(const struct script *script, const struct block *block);

#endif
