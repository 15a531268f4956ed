/* Creates and removes the control socket's file. */
#ifndef GLBP_CONTROL_SOCKET_H
#define GLBP_CONTROL_SOCKET_H

#include <stddef.h>
#include <sys/types.h>

/* A listening socket and the identity of its file. */
struct glbp_control_socket {
    int fd;
    dev_t dev;
    ino_t ino;
};

/*
 * Listens at `path` with mode 0660, replacing a stale socket file. Creates the directory (mode
 * 0750), but not its parents. Returns 0, or a negative UV_E* with the problem and its remedy in
 * `err`. Call it before the loop runs: it blocks on the file system and briefly changes the umask.
 */
int glbp_control_socket_open(const char *path, char *err, size_t errcap,
                             struct glbp_control_socket *ret);

/* Removes the file at `path` if it is still this socket. Does not close the descriptor. */
void glbp_control_socket_remove(const char *path, const struct glbp_control_socket *listener);

#endif
