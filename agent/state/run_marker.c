/* Creates, reads and removes the marker that reveals an unclean exit. */
#include "agent/state/run_marker.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define BOOT_ID_PATH "/proc/sys/kernel/random/boot_id"
#define BOOT_ID_LEN  36
#define OPEN_FLAGS   (O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)

/* "" if the path is too long. */
static const char *marker_path(const char *dir, char buf[PATH_MAX])
{
    return snprintf(buf, PATH_MAX, "%s/running", dir) < PATH_MAX ? buf : "";
}

/* Returns the number of bytes read, or -1. */
static ssize_t read_id(const char *path, char ret[BOOT_ID_LEN])
{
    int fd = open(path, O_RDONLY | OPEN_FLAGS);
    if (fd < 0)
        return -1;
    ssize_t len = read(fd, ret, BOOT_ID_LEN);
    close(fd);
    return len;
}

enum glbp_last_exit glbp_run_marker_read(const char *dir)
{
    char path[PATH_MAX], then[BOOT_ID_LEN], now[BOOT_ID_LEN];
    ssize_t len = read_id(marker_path(dir, path), then);
    if (len < 0)
        return GLBP_LAST_EXIT_CLEAN;
    bool rebooted = len == BOOT_ID_LEN && read_id(BOOT_ID_PATH, now) == BOOT_ID_LEN &&
                    memcmp(then, now, BOOT_ID_LEN) != 0;
    return rebooted ? GLBP_LAST_EXIT_REBOOT : GLBP_LAST_EXIT_UNCLEAN;
}

void glbp_run_marker_create(const char *dir)
{
    char path[PATH_MAX], id[BOOT_ID_LEN];
    int fd = open(marker_path(dir, path), O_WRONLY | O_CREAT | O_TRUNC | OPEN_FLAGS, 0600);
    if (fd < 0)
        return;
    if (read_id(BOOT_ID_PATH, id) == BOOT_ID_LEN && write(fd, id, BOOT_ID_LEN) == BOOT_ID_LEN)
        (void)fsync(fd);
    close(fd);
}

void glbp_run_marker_remove(const char *dir)
{
    char path[PATH_MAX];
    (void)unlink(marker_path(dir, path));
}
