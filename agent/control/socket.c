/* Binds the control socket without disturbing another agent or an unrelated file. */
#include "agent/control/socket.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>
#include <uv.h>

#define BACKLOG 64
#define LOCK_MS 1000

/*
 * Locks `fd` with a timeout. A starting agent holds the lock for milliseconds, but any user can
 * lock a world-readable directory indefinitely, and that must not hang startup.
 */
static int lock_within(int fd, unsigned timeout_ms)
{
    const struct timespec step = {.tv_nsec = 10 * 1000000};
    for (unsigned waited_ms = 0; flock(fd, LOCK_EX | LOCK_NB) != 0; waited_ms += 10) {
        if (errno != EWOULDBLOCK || waited_ms >= timeout_ms)
            return -errno;
        (void)nanosleep(&step, NULL);
    }
    return 0;
}

/*
 * Opens and locks the socket's directory, creating it if needed. Without the lock, two agents that
 * start together could find the same stale file and remove each other's socket. Returns the
 * descriptor or a negative errno.
 */
static int lock_directory(const char *path, char *err, size_t errcap)
{
    char copy[sizeof(((struct sockaddr_un *)NULL)->sun_path)];
    snprintf(copy, sizeof(copy), "%s", path);
    const char *directory = dirname(copy);
    if (mkdir(directory, 0750) != 0 && errno != EEXIST) {
        int error = -errno;
        snprintf(err, errcap, "%s cannot be created: %s", directory, strerror(-error));
        return error;
    }
    int fd = open(directory, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    int error = fd < 0 ? -errno : lock_within(fd, LOCK_MS);
    if (error == 0)
        return fd;
    snprintf(err, errcap, "%s: %s", directory,
             error == -EWOULDBLOCK
                 ? "another process holds its lock: set \"control\" to a path in another directory"
                 : strerror(-error));
    if (fd >= 0)
        close(fd);
    return error;
}

/* Returns 0 if nothing listens at `address`, UV_EADDRINUSE if something does, or another error. */
static int probe(const struct sockaddr_un *address)
{
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -errno;
    int error = connect(fd, (const struct sockaddr *)address, sizeof(*address)) == 0 ? 0 : errno;
    close(fd);
    /* EAGAIN means that there is a listener, and its backlog is full. */
    if (error == 0 || error == EAGAIN)
        return UV_EADDRINUSE;
    return error == ECONNREFUSED || error == ENOENT ? 0 : -error;
}

/* Removes a stale socket file. Anything else at the path is an error, and is left alone. */
static int clear_path(const struct sockaddr_un *address, char *err, size_t errcap)
{
    const char *path = address->sun_path;
    struct stat st;
    if (lstat(path, &st) != 0) {
        if (errno == ENOENT)
            return 0;
        snprintf(err, errcap, "%s: %s", path, strerror(errno));
        return -errno;
    }

    if (S_ISLNK(st.st_mode)) {
        snprintf(err, errcap, "%s is a symbolic link: remove it, or name its target", path);
        return UV_EEXIST;
    }
    if (!S_ISSOCK(st.st_mode)) {
        snprintf(err, errcap, "%s: a file that is not a socket is there: remove it", path);
        return UV_EEXIST;
    }

    int result = probe(address);
    if (result == UV_EADDRINUSE) {
        snprintf(err, errcap,
                 "%s: another agent uses this socket: stop it, or set \"control\" to another path",
                 path);
        return result;
    }

    if (result == 0 && unlink(path) != 0)
        result = -errno;
    if (result != 0)
        snprintf(err, errcap, "%s: the socket that is there cannot be replaced: %s", path,
                 strerror(-result));
    return result;
}

static int bind_and_listen(const struct sockaddr_un *address, char *err, size_t errcap,
                           struct glbp_control_socket *ret)
{
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    int result;
    if (fd < 0) {
        result = -errno;
        goto fail;
    }
    if (bind(fd, (const struct sockaddr *)address, sizeof(*address)) != 0) {
        result = -errno;
        goto fail;
    }
    struct stat st;
    if (lstat(address->sun_path, &st) != 0 || listen(fd, BACKLOG) != 0) {
        result = -errno;
        unlink(address->sun_path);
        goto fail;
    }
    ret->fd = fd;
    ret->dev = st.st_dev;
    ret->ino = st.st_ino;
    return 0;

fail:
    if (fd >= 0)
        close(fd);
    snprintf(err, errcap, "%s: cannot create the socket: %s", address->sun_path, strerror(-result));
    return result;
}

int glbp_control_socket_open(const char *path, char *err, size_t errcap,
                             struct glbp_control_socket *ret)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    size_t len = strlen(path);
    if (len == 0 || len >= sizeof(address.sun_path)) {
        snprintf(err, errcap, "the path has %zu bytes, a Unix socket allows 1 to %zu", len,
                 sizeof(address.sun_path) - 1);
        return UV_ENAMETOOLONG;
    }
    memcpy(address.sun_path, path, len);

    mode_t umask_before = umask(0027);
    int lock = lock_directory(path, err, errcap);
    int result = lock < 0 ? lock : clear_path(&address, err, errcap);
    if (result == 0) {
        /*
         * bind() creates the file with 0777 minus the umask. A later chmod() would let an
         * unauthorized client connect in between.
         */
        umask(0117);
        result = bind_and_listen(&address, err, errcap, ret);
    }
    umask(umask_before);
    if (lock >= 0)
        close(lock);
    return result;
}

void glbp_control_socket_remove(const char *path, const struct glbp_control_socket *listener)
{
    struct stat st;
    if (lstat(path, &st) == 0 && st.st_dev == listener->dev && st.st_ino == listener->ino)
        unlink(path);
}
