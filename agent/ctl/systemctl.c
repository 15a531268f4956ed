/* Runs systemctl, and reads its output. */
#include "agent/ctl/systemctl.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "agent/base/program.h"

#define LIMIT_MS 10000

/* The output of "systemctl COMMAND OPTION -- UNIT", valid until the next call; NULL on failure. */
static const char *ask(char *command, char *option, char *unit)
{
    static char output[GLBP_PROGRAM_OUTPUT_MAX + 1];
    struct glbp_program program = {.output = output};
    char *const argv[] = {"/usr/bin/env", "systemctl", command, option, "--", unit, NULL};
    char why[GLBP_PROGRAM_TEXT_SIZE];
    if (glbp_program_run(&program, argv, LIMIT_MS, true, why) != 0) {
        fprintf(stderr, "glbpctl: systemctl %s %s: %s\n", command, unit, why);
        return NULL;
    }
    output[program.output_len] = '\0';
    return output;
}

/* A line of list-jobs is "812 bff.service restart waiting". */
static enum glbp_service_state state_of_running(char *id)
{
    const char *jobs = ask("list-jobs", "--no-legend", id);
    if (jobs == NULL)
        return GLBP_SERVICE_UNKNOWN;
    bool stops = strstr(jobs, " stop ") != NULL || strstr(jobs, " restart ") != NULL;
    return stops ? GLBP_SERVICE_STOP_QUEUED : GLBP_SERVICE_OTHER;
}

enum glbp_service_state glbp_systemctl_state(const char *unit)
{
    char name[NAME_MAX + 1];
    snprintf(name, sizeof(name), "%s", unit);
    const char *properties = ask("show", "--property=Id,LoadState,ActiveState", name);
    if (properties == NULL)
        return GLBP_SERVICE_UNKNOWN;
    if (strstr(properties, "LoadState=not-found\n") != NULL)
        return GLBP_SERVICE_NOT_FOUND;
    /* A service that has crashed can have a restart job too. */
    bool runs = strstr(properties, "ActiveState=active\n") != NULL ||
                strstr(properties, "ActiveState=reloading\n") != NULL;
    const char *line = strstr(properties, "Id=");
    /* list-jobs knows no aliases. */
    if (!runs || line == NULL || sscanf(line, "Id=%255s", name) != 1)
        return GLBP_SERVICE_OTHER;
    return state_of_running(name);
}
