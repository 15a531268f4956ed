/* The queue is a linked list under a mutex, with a uv_async_t for wakeups. */
#include "agent/base/queue.h"

#include <stddef.h>

#define LATER_MAX 64

static struct glbp_queue_item *pop(struct glbp_queue *queue)
{
    uv_mutex_lock(&queue->mutex);
    struct glbp_queue_item *item = queue->first;
    if (item != NULL) {
        queue->first = item->next;
        if (queue->first == NULL)
            queue->last = &queue->first;
    }
    uv_mutex_unlock(&queue->mutex);
    return item;
}

/* Pops one message at a time, so that order is preserved if a callback closes the queue. */
void glbp_queue_take(struct glbp_queue *queue)
{
    struct glbp_queue_item *item;
    while ((item = pop(queue)) != NULL)
        queue->on_item(queue->ctx, item);
}

static void on_wake(uv_async_t *wake)
{
    glbp_queue_take(wake->data);
}

static void on_wake_closed(uv_handle_t *wake)
{
    struct glbp_queue *queue = wake->data;
    uv_mutex_destroy(&queue->mutex);
    if (queue->on_closed != NULL)
        queue->on_closed(wake);
}

int glbp_queue_init(struct glbp_queue *queue, uv_loop_t *loop, glbp_queue_cb on_item, void *ctx)
{
    queue->first = NULL;
    queue->last = &queue->first;
    queue->later = 0;
    queue->on_item = on_item;
    queue->ctx = ctx;
    queue->on_closed = NULL;
    int result = uv_mutex_init(&queue->mutex);
    if (result != 0)
        return result;
    result = uv_async_init(loop, &queue->wake, on_wake);
    if (result != 0)
        uv_mutex_destroy(&queue->mutex);
    queue->wake.data = queue;
    return result;
}

static void push(struct glbp_queue *queue, struct glbp_queue_item *item, bool urgent)
{
    item->next = NULL;
    uv_mutex_lock(&queue->mutex);
    *queue->last = item;
    queue->last = &item->next;
    /*
     * Wake under the lock. Otherwise the receiver could take this message and close the handle
     * before uv_async_send() runs.
     */
    if (urgent || ++queue->later == LATER_MAX) {
        queue->later = 0;
        uv_async_send(&queue->wake);
    }
    uv_mutex_unlock(&queue->mutex);
}

void glbp_queue_push(struct glbp_queue *queue, struct glbp_queue_item *item)
{
    push(queue, item, true);
}

void glbp_queue_push_later(struct glbp_queue *queue, struct glbp_queue_item *item)
{
    push(queue, item, false);
}

void glbp_queue_close(struct glbp_queue *queue, uv_close_cb on_closed)
{
    glbp_queue_take(queue);
    queue->on_closed = on_closed;
    uv_close((uv_handle_t *)&queue->wake, on_wake_closed);
}
