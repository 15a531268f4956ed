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

#include <stddef.h>

struct script_line {
    const char *text;
    unsigned number;
};

struct script_lines {
    struct script_line *lines;
    size_t n, cap;
};

struct script_block {
    struct script_lines script;   /* commands and comments, verbatim */
    struct script_lines expected; /* below the dashes */
    struct script_lines actual;   /* filled by the run */
};

struct scenario_script {
    const char *path;
    struct script_block *blocks;
    size_t n, cap;
};

/* Reads a script into sim_alloc() memory. Returns false, with errno set, if it cannot. */
bool script_read(const char *path, struct scenario_script *ret);

/* Writes the script back, with the actual timelines in place of the expected ones. */
bool script_rewrite(const struct scenario_script *script);

/* Appends a copy of `text`. */
void lines_add(struct script_lines *lines, const char *text, unsigned number);

/* True if the actual timeline equals the expected one. Otherwise prints a diff. */
bool block_agrees(const struct scenario_script *script, const struct script_block *block);

#endif
