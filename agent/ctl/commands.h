/* The commands of glbpctl: what each accepts, and the function that runs it. */
#ifndef GLBP_CTL_COMMANDS_H
#define GLBP_CTL_COMMANDS_H

#include "agent/cli/client.h"

struct glbp_ctl_arguments {
    const char *command;
    const char *socket, *origin, *pid_file, *unit;
    bool socket_given; /* by -s or the environment */
    bool cleanup, brief, json, follow, help;
    long last;       /* -n; -1 if absent */
    long wait_s;     /* --wait; 0 if absent */
    char **operands; /* the words after the command */
    int operands_n;
};

struct glbp_ctl_command {
    const char *name;
    int operands_min, operands_max;
    const char *flags; /* letters of the options that it accepts */
    enum glbp_ctl_exit (*run)(const struct glbp_ctl_arguments *arguments);
};

/* NULL if there is no such command. */
const struct glbp_ctl_command *glbp_ctl_find_command(const char *name);

#endif
