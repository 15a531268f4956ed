/* The file `running` in state_dir exists from the agent's start to its clean exit, and holds the
 * kernel's boot ID. It only serves a log line, so errors are ignored. All functions block. */
#ifndef GLBP_RUN_MARKER_H
#define GLBP_RUN_MARKER_H

enum glbp_last_exit {
    GLBP_LAST_EXIT_CLEAN, /* or unknown */
    GLBP_LAST_EXIT_UNCLEAN,
    GLBP_LAST_EXIT_REBOOT, /* unclean, and the host has booted since */
};

enum glbp_last_exit glbp_run_marker_read(const char *dir);
void glbp_run_marker_create(const char *dir);
void glbp_run_marker_remove(const char *dir);

#endif
