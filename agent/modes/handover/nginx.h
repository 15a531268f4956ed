/* Finds nginx's processes in /proc, and signals its master (rule H8). */
#ifndef GLBP_HANDOVER_NGINX_H
#define GLBP_HANDOVER_NGINX_H

#include <sys/stat.h>

#include "agent/modes/handover/reloader.h"

struct glbp_nginx {
    const char *pid_file; /* borrowed */
    struct stat written;  /* that file, when its PID was looked up */
    long pid;
    int master_fd; /* the directory /proc/PID, which stays with that one process; or -1 */
};

void glbp_nginx_init(struct glbp_nginx *nginx, const char *pid_file);
void glbp_nginx_fini(struct glbp_nginx *nginx);

void glbp_nginx_count(struct glbp_nginx *nginx, struct glbp_nginx_census *ret);

/* Sends SIGHUP to the master of the last census, which must be READY. Returns 0 or -errno. */
int glbp_nginx_reload(const struct glbp_nginx *nginx);

#endif
