/* Chooses between the system's paths and the user's XDG directory. */
#include "agent/base/paths.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <pthread.h>
#include <pwd.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#define SOCKET_PATH_SIZE sizeof(((struct sockaddr_un *)NULL)->sun_path)

static char user_dir[SOCKET_PATH_SIZE], user_control[SOCKET_PATH_SIZE];
static struct glbp_paths paths = {.control = GLBP_SYSTEM_CONTROL, .state_dir = GLBP_SYSTEM_STATE};

bool glbp_paths_is_absent(const char *path)
{
    return access(path, F_OK) != 0 && (errno == ENOENT || errno == ENOTDIR);
}

/*
 * Whether an absolute path, or else its nearest ancestor that exists, belongs to this user and is
 * not world-writable. In a directory such as /tmp, another user could create the socket first.
 */
static bool is_private(const char *path)
{
    char copy[SOCKET_PATH_SIZE];
    (void)snprintf(copy, sizeof(copy), "%s", path);
    struct stat st;
    for (char *at = copy; stat(at, &st) != 0; at = dirname(at)) {
        if (errno != ENOENT)
            return false;
    }
    return st.st_uid == geteuid() && (st.st_mode & S_IWOTH) == 0;
}

/* Takes `base` + `below` as the user's directory, if it is private and a socket's path fits. */
static bool try_directory(const char *base, const char *below)
{
    int size = (int)SOCKET_PATH_SIZE;
    return base != NULL && base[0] == '/' &&
           snprintf(user_dir, SOCKET_PATH_SIZE, "%s%s/glbpd", base, below) < size &&
           snprintf(user_control, SOCKET_PATH_SIZE, "%s/control.sock", user_dir) < size &&
           is_private(base) && is_private(user_dir);
}

/* $HOME may be unset, or still be root's after su or setpriv. */
static bool try_account_home(void)
{
    struct passwd entry, *found = NULL;
    char strings[4096];
    return getpwuid_r(geteuid(), &entry, strings, sizeof(strings), &found) == 0 && found != NULL &&
           try_directory(found->pw_dir, "/.local/state");
}

/*
 * The socket is beside the state. $XDG_RUNTIME_DIR is the last resort, because cron and su do not
 * set it, and logging out removes it from under an agent that runs in tmux or pm2.
 */
static bool find_user_dir(void)
{
    return try_directory(getenv("XDG_STATE_HOME"), "") ||
           try_directory(getenv("HOME"), "/.local/state") || try_account_home() ||
           try_directory(getenv("XDG_RUNTIME_DIR"), "");
}

static const char *find_installation(void)
{
    static const char *const signs[] = {GLBP_CONFIG_PATH, GLBP_SYSTEM_STATE, GLBP_SYSTEM_RUN};
    for (size_t i = 0; i < countof(signs); i++) {
        if (!glbp_paths_is_absent(signs[i]))
            return signs[i];
    }
    return NULL;
}

/*
 * On an installed host, an agent that someone starts by hand must fail. With other paths it would
 * join under the host's name without the host's state, and so undo a drain.
 */
static void decide(void)
{
    paths.installed = find_installation();
    paths.user_dir = geteuid() != 0 && find_user_dir() ? user_dir : NULL;
    paths.are_users = paths.installed == NULL && paths.user_dir != NULL &&
                      faccessat(AT_FDCWD, "/run", W_OK, AT_EACCESS) != 0;
    if (paths.are_users) {
        paths.control = user_control;
        paths.state_dir = user_dir;
    }
}

const struct glbp_paths *glbp_paths_default(void)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, decide);
    return &paths;
}

int glbp_paths_create_user_dir(void)
{
    if (glbp_paths_default()->user_dir == NULL)
        return ENOENT;
    for (const char *end = user_dir; *end != '\0';) {
        end = strchrnul(end + 1, '/');
        char parent[SOCKET_PATH_SIZE];
        (void)snprintf(parent, sizeof(parent), "%.*s", (int)(end - user_dir), user_dir);
        if (mkdir(parent, 0700) != 0 && errno != EEXIST)
            return errno;
    }
    return 0;
}
