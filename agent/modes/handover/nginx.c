#include "agent/modes/handover/nginx.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The titles that `ps` shows, as in the chapter "Controlling nginx" of its manual. */
#define MASTER_TITLE     "nginx: master process"
#define WORKER_TITLE     "nginx: worker process"
#define OLD_WORKER_TITLE "nginx: worker process is shutting down"

#define PATH_SIZE 64
#define PID_SIZE  sizeof("4194304 ")

void glbp_nginx_init(struct glbp_nginx *nginx, const char *pid_file)
{
    *nginx = (struct glbp_nginx){.pid_file = pid_file, .master_fd = -1};
}

void glbp_nginx_fini(struct glbp_nginx *nginx)
{
    if (nginx->master_fd >= 0)
        close(nginx->master_fd);
    nginx->master_fd = -1;
}

/* Reads the beginning of a file as a string. Returns 0 or -errno. */
static int read_text(int directory_fd, const char *path, char *ret, size_t size)
{
    int fd = openat(directory_fd, path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return -errno;
    size_t len = 0;
    ssize_t got;
    while ((got = read(fd, ret + len, size - 1 - len)) > 0)
        len += (size_t)got;
    int result = got < 0 ? -errno : 0;
    close(fd);
    ret[len] = '\0';
    return result;
}

static bool begins_with(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

/* An old kernel, or the filter of an old systemd, lacks the call that cannot hit another process.
 */
static int send_signal(const struct glbp_nginx *nginx, int number)
{
    long result = syscall(SYS_pidfd_send_signal, nginx->master_fd, number, NULL, 0);
    if (result != 0 && errno == ENOSYS)
        result = kill((pid_t)nginx->pid, number);
    return result == 0 ? 0 : -errno;
}

static bool is_same_version(const struct stat *a, const struct stat *b)
{
    return a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_mtim.tv_sec == b->st_mtim.tv_sec && a->st_mtim.tv_nsec == b->st_mtim.tv_nsec;
}

/* A PID is looked up only once for each version of the file, so a process that inherits it from a
 * dead master is never found. Returns 0 or -errno. */
static int follow_pid_file(struct glbp_nginx *nginx)
{
    struct stat file;
    if (stat(nginx->pid_file, &file) != 0)
        return -errno;
    if (is_same_version(&file, &nginx->written))
        return 0;
    char text[2 * PID_SIZE], path[PATH_SIZE];
    int result = read_text(AT_FDCWD, nginx->pid_file, text, sizeof(text));
    if (result != 0)
        return result;
    glbp_nginx_fini(nginx);
    nginx->pid = strtol(text, NULL, 10);
    (void)snprintf(path, sizeof(path), "/proc/%ld", nginx->pid);
    nginx->master_fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (nginx->master_fd < 0 && errno != ENOENT)
        return -errno;
    nginx->written = file;
    return 0;
}

static bool has_master(const struct glbp_nginx *nginx)
{
    char title[sizeof(MASTER_TITLE)];
    return nginx->master_fd >= 0 &&
           read_text(nginx->master_fd, "cmdline", title, sizeof(title)) == 0 &&
           begins_with(title, MASTER_TITLE);
}

/* Returns 0 or -errno. */
static int count_workers(const struct glbp_nginx *nginx, struct glbp_nginx_census *census)
{
    char children[GLBP_NGINX_WORKERS_MAX * PID_SIZE], path[PATH_SIZE];
    (void)snprintf(path, sizeof(path), "task/%ld/children", nginx->pid);
    int result = read_text(nginx->master_fd, path, children, sizeof(children));
    if (result != 0)
        return result;
    char *next = children;
    for (long pid; (pid = strtol(next, &next, 10)) > 0;) {
        char title[sizeof(OLD_WORKER_TITLE)];
        (void)snprintf(path, sizeof(path), "/proc/%ld/cmdline", pid);
        if (read_text(AT_FDCWD, path, title, sizeof(title)) != 0)
            continue;
        if (begins_with(title, OLD_WORKER_TITLE))
            census->old_n++;
        else if (begins_with(title, WORKER_TITLE) && census->current_n < GLBP_NGINX_WORKERS_MAX)
            census->current[census->current_n++] = (pid_t)pid;
    }
    return 0;
}

/* Returns the state, and describes any other than READY. */
static enum glbp_nginx_state inspect(struct glbp_nginx *nginx, struct glbp_nginx_census *census)
{
    char *detail = census->detail;
    const size_t size = sizeof(census->detail);
    int result = follow_pid_file(nginx);
    if (result != 0) {
        (void)snprintf(detail, size, "%s: %s", nginx->pid_file, strerror(-result));
        return result == -ENOENT ? GLBP_NGINX_ABSENT : GLBP_NGINX_INACCESSIBLE;
    }
    if (has_master(nginx)) {
        result = send_signal(nginx, 0); /* shows a missing privilege before it is needed */
        if (result == 0)
            result = count_workers(nginx, census);
        if (result == 0)
            return GLBP_NGINX_READY;
    }
    if (result != 0 && has_master(nginx)) { /* it may have exited meanwhile */
        (void)snprintf(detail, size, "process %ld: %s", nginx->pid, strerror(-result));
        return GLBP_NGINX_INACCESSIBLE;
    }
    (void)snprintf(detail, size, "%s names no running master process", nginx->pid_file);
    return GLBP_NGINX_ABSENT;
}

void glbp_nginx_count(struct glbp_nginx *nginx, struct glbp_nginx_census *ret)
{
    ret->detail[0] = '\0';
    ret->old_n = ret->current_n = 0;
    ret->state = inspect(nginx, ret);
    if (ret->state == GLBP_NGINX_READY && ret->current_n == 0)
        (void)snprintf(ret->detail, sizeof(ret->detail), "it is starting or quitting");
}

int glbp_nginx_reload(const struct glbp_nginx *nginx)
{
    return send_signal(nginx, SIGHUP);
}
