/* glbpctl apply: keeps a floating address, DNS records or a route on hosts in rotation. */
#ifndef GLBP_APPLY_APPLY_H
#define GLBP_APPLY_APPLY_H

#include "agent/cli/client.h"
#include "agent/modes/entry/decide.h"

/* Strings are borrowed. */
struct glbp_apply_options {
    const char *socket, *group;
    const char *name;  /* of the runner, in the status and the metrics */
    const char *label; /* "" for --self */
    struct glbp_entry_options entry;
    uint32_t ttl_s;
    char **program; /* its path, and its arguments */
    size_t program_n;
};

/*
 * Parses the command line, which begins with the word "apply". The caller has set
 * ret->socket. Returns false after printing an error.
 */
bool glbp_apply_parse(int argc, char **argv, struct glbp_apply_options *ret);

/* Runs until SIGTERM, SIGINT or SIGHUP, or until the agent refuses the first report. */
enum glbp_ctl_exit glbp_apply(const struct glbp_apply_options *options);

#endif
