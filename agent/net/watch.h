/* Changes of interfaces, addresses and default routes, reported by the kernel (rtnetlink). */
#ifndef GLBP_NET_WATCH_H
#define GLBP_NET_WATCH_H

#include <uv.h>

/* Called after a change. `lost` is true if the watched interface went down, disappeared or lost an
 * address, even briefly, or if the kernel dropped notifications. */
typedef void (*glbp_watch_cb)(void *ctx, bool lost);

struct glbp_watch {
    uv_poll_t poll;
    int fd;
    unsigned index; /* the watched interface, set by the owner; 0 none */
    glbp_watch_cb on_change;
    void *ctx;
};

/* Returns 0 or UV_E*. */
int glbp_watch_init(struct glbp_watch *watch, uv_loop_t *loop, glbp_watch_cb on_change, void *ctx);

/* *watch may be freed once on_closed has run. The `data` of its handle points to the watch. */
void glbp_watch_close(struct glbp_watch *watch, uv_close_cb on_closed);

#endif
