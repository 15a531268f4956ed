/* Names a file for another process, which may have another working directory or file system. */
#ifndef GLBP_BASE_LOCATION_H
#define GLBP_BASE_LOCATION_H

#include <limits.h>

struct glbp_location {
    char path[PATH_MAX]; /* absolute */
    /* "DEVICE:INODE", which differs if the same path leads into a container's own file system. It
     * is that of the directory, because editors replace the file itself. */
    char directory_id[48];
};

/* Returns false unless `path` is a regular file that others can open by a name. Symbolic links stay
 * in the path, because they may later lead to a newer file. Blocks on the disk. */
bool glbp_location_find(const char *path, struct glbp_location *ret);

#endif
