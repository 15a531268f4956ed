/* A message queue from any thread to a libuv loop. Every message is delivered, in order. */
#ifndef GLBP_QUEUE_H
#define GLBP_QUEUE_H

#include <uv.h>

/* The first member of a message. */
struct glbp_queue_item {
    struct glbp_queue_item *next;
};

/* Receives a message, and owns it from then on. */
typedef void (*glbp_queue_cb)(void *ctx, struct glbp_queue_item *item);

struct glbp_queue {
    uv_mutex_t mutex;
    uv_async_t wake;
    struct glbp_queue_item *first;
    struct glbp_queue_item **last;
    unsigned later; /* non-urgent pushes since the last wakeup */
    glbp_queue_cb on_item;
    void *ctx;
    uv_close_cb on_closed;
};

/* on_item is called for each message, on the thread that runs the loop. The queue keeps the loop
 * alive until it is closed. Returns 0 or UV_E*. */
int glbp_queue_init(struct glbp_queue *queue, uv_loop_t *loop, glbp_queue_cb on_item, void *ctx);

/*
 * Takes ownership of a message and wakes the loop. Any thread, but all pushes must finish before
 * glbp_queue_close().
 */
void glbp_queue_push(struct glbp_queue *queue, struct glbp_queue_item *item);

/* Like glbp_queue_push(), but only every 64th non-urgent message wakes the loop. */
void glbp_queue_push_later(struct glbp_queue *queue, struct glbp_queue_item *item);

/* Delivers the queued messages now. Call it on the loop's thread. */
void glbp_queue_take(struct glbp_queue *queue);

/*
 * Delivers the remaining messages and closes the queue. Call it once, on the loop's thread. The
 * queue may be freed in `on_closed` (may be NULL), whose handle->data points to it.
 */
void glbp_queue_close(struct glbp_queue *queue, uv_close_cb on_closed);

#endif
