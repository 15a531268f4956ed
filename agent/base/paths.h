/*
 * The default paths of the control socket and the state. They are the system's, except for an
 * ordinary user on a host where glbpd is not installed, such as a developer's laptop.
 */
#ifndef GLBP_PATHS_H
#define GLBP_PATHS_H

#define GLBP_CONFIG_PATH    "/etc/glbpd/gateway.json"
#define GLBP_SYSTEM_STATE   "/var/lib/glbpd"
#define GLBP_SYSTEM_RUN     "/run/glbpd"
#define GLBP_SYSTEM_CONTROL GLBP_SYSTEM_RUN "/control.sock"

struct glbp_paths {
    const char *control, *state_dir;
    bool are_users;        /* they are in the user's directory */
    const char *installed; /* a path that shows that glbpd is installed on this host, or NULL */
    const char *user_dir;  /* such as ~/.local/state/glbpd, even if unused; NULL if there is none */
};

/*
 * The paths for this process. glbpd and glbpctl both call this, so that they agree. The first call
 * decides, and a reload therefore sees no change. Creates nothing. Any thread.
 */
const struct glbp_paths *glbp_paths_default(void);

/* Creates the user's directory and its parents, with mode 0700. Returns 0 or an errno. */
int glbp_paths_create_user_dir(void);

/* An inaccessible file does not count as absent, or a configured host would pass for a new one. */
bool glbp_paths_is_absent(const char *path);

#endif
