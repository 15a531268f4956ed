/*
 * The state store and its writer thread. `loaded` is the file as loaded at startup. `next` is the
 * content to write: the protocol thread updates it, and the writer encodes it under the lock and
 * writes it with the lock released.
 */
#include "agent/state/state.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <syslog.h>

#include "agent/base/clock.h"
#include "agent/base/log.h"
#include "agent/base/writer.h"
#include "agent/state/state_file.h"
#include "proto/err.h"
#include "proto/wire/message.h"

#define FIRST_WRITE_MS 500
#define RETRY_MS       5000 /* pause after a failed write */
#define PACE_MS        100  /* pause after a success, so that flapping does not wear out the disk */

/* A group's last queued state, used to skip redundant updates. Protocol thread only. */
struct last_put {
    bool any;
    uint32_t id;
    uint64_t incarnation, term;
    struct glbp_commands commands;
    struct glbp_stamp stamp;
};

struct glbp_state_store {
    char *dir; /* NULL: no persistence and no thread */
    uint64_t incarnation;
    enum glbp_last_exit last_exit;
    struct glbp_state_content loaded; /* constant after startup */
    struct last_put last[GLBP_GROUPS_MAX];

    struct glbp_writer writer; /* its lock protects the fields below */
    struct glbp_state_content next;
    bool dirty;
    bool running;    /* the run marker should exist */
    bool marked;     /* it was created */
    uint64_t due_ms; /* the earliest time of the next write */
    struct glbp_state_status status;
};

/* ---- the writer thread ---- */

/*
 * Logs a change of the write error. Call it without the lock, because logging is synchronous until
 * the log's thread runs.
 */
static void report(const char *dir, int before, int error)
{
    if (error == before)
        return;
    if (error == 0)
        glbp_log(LOG_NOTICE, "STATE", "state file %s/%s is writable again", dir, GLBP_STATE_FILE);
    else
        glbp_log(
            LOG_WARNING, "STATE",
            "state file %s/%s cannot be written: %s; continuing without it, retrying every %d s",
            dir, GLBP_STATE_FILE, strerror(error), RETRY_MS / 1000);
}

static void lock_again(struct glbp_state_store *store)
{
    pthread_mutex_lock(&store->writer.lock);
    glbp_writer_park_if_abandoned(&store->writer);
}

/*
 * Writes `next` to disk. Called with the lock held, and releases it during I/O. The checksum is
 * computed under the lock so that this thread is never inside libcrypto when the process exits.
 */
static void write_next(struct glbp_state_store *store)
{
    size_t len = 0;
    uint8_t *bytes = glbp_state_encode(&store->next, &len);
    int before = store->status.error;
    int error = bytes == NULL || glbp_state_seal(bytes, len) != 0 ? ENOMEM : 0;
    bool mark = store->running && !store->marked;
    store->dirty = false;
    pthread_mutex_unlock(&store->writer.lock);

    if (mark) /* first, because the write syncs the directory */
        glbp_run_marker_create(store->dir);
    if (error == 0)
        error = glbp_state_file_write(store->dir, bytes, len);
    free(bytes);

    lock_again(store);
    pthread_mutex_unlock(&store->writer.lock);
    report(store->dir, before, error);

    lock_again(store);
    store->status.error = error;
    if (error == 0) {
        store->status.writes++;
        store->marked = store->marked || mark;
    } else {
        store->status.failures++;
        store->dirty = true;
    }
    store->due_ms = glbp_clock_mono_ms() + (error == 0 ? PACE_MS : RETRY_MS);
    pthread_cond_signal(&store->writer.idle);
}

static void run(struct glbp_writer *writer)
{
    struct glbp_state_store *store =
        (struct glbp_state_store *)((char *)writer - offsetof(struct glbp_state_store, writer));
    bool last = false; /* stopping: make one final attempt */
    while (!last) {
        uint64_t now_ms = glbp_clock_mono_ms();
        last = writer->state != GLBP_WRITER_RUNNING;
        if (store->dirty && (last || now_ms >= store->due_ms)) {
            write_next(store);
        } else if (store->dirty) {
            struct timespec until = glbp_clock_deadline(store->due_ms - now_ms);
            pthread_cond_timedwait(&writer->wake, &writer->lock, &until);
        } else if (!last) {
            pthread_cond_wait(&writer->wake, &writer->lock);
        }
        glbp_writer_park_if_abandoned(writer);
    }
    if (store->running) {
        pthread_mutex_unlock(&writer->lock);
        glbp_run_marker_remove(store->dir);
        lock_again(store);
    }
}

/* ---- reading ---- */

/* Discards an incarnation or term far in the future, which nothing could supersede (rule T9). */
static void discard_future_times(struct glbp_state_store *store, uint64_t wall_ms)
{
    struct glbp_state_content *loaded = &store->loaded;
    uint64_t limit = wall_ms + GLBP_AHEAD_MAX_MS;
    bool ahead = loaded->incarnation > limit;
    if (ahead)
        loaded->incarnation = 0;
    for (size_t i = 0; i < loaded->records_n; i++) {
        if (loaded->records[i].term <= limit)
            continue;
        loaded->records[i].term = 0;
        ahead = true;
    }
    if (ahead)
        glbp_log(LOG_WARNING, "STATE",
                 "state file %s/%s holds a time more than 100 years ahead of the clock: that time "
                 "is not used",
                 store->dir, GLBP_STATE_FILE);
}

/* Logs why the file could not be decoded. */
static void log_undecodable(const char *dir, const uint8_t *bytes, size_t len)
{
    uint32_t format = glbp_state_format(bytes, len);
    if (format > GLBP_STATE_FORMAT)
        glbp_log(LOG_WARNING, "STATE",
                 "state file %s/%s has format %u, this version of glbpd reads format %u: starting "
                 "without it",
                 dir, GLBP_STATE_FILE, format, GLBP_STATE_FORMAT);
    else
        glbp_log(LOG_WARNING, "STATE", "state file %s/%s is damaged: starting without it", dir,
                 GLBP_STATE_FILE);
}

/* Loads the file. No error prevents startup, because the protocol works without it. */
static void load(struct glbp_state_store *store, const char *node, uint64_t wall_ms)
{
    uint8_t *bytes = NULL;
    size_t len = 0;
    int result = glbp_state_file_read(store->dir, &bytes, &len);
    if (result == ENOENT) {
        glbp_log(LOG_NOTICE, "STATE", "there is no state file %s/%s yet: this is the first start",
                 store->dir, GLBP_STATE_FILE);
        return;
    }
    if (result != 0) {
        glbp_log(LOG_WARNING, "STATE", "state file %s/%s cannot be read: %s; starting without it",
                 store->dir, GLBP_STATE_FILE, strerror(result));
        return;
    }

    if (glbp_state_decode(bytes, len, &store->loaded) != 0) {
        log_undecodable(store->dir, bytes, len);
    } else if (strcmp(store->loaded.node, node) != 0) {
        glbp_log(LOG_WARNING, "STATE",
                 "state file %s/%s was written by node %s, this one is %s: starting without it; if "
                 "both run on this host, give each its own, such as \"state_dir\": \"%s/%s\"",
                 store->dir, GLBP_STATE_FILE, store->loaded.node, node, store->dir, node);
        glbp_state_content_fini(&store->loaded);
    } else if (glbp_state_format(bytes, len) < GLBP_STATE_FORMAT) {
        glbp_log(LOG_NOTICE, "STATE", "state file %s/%s: migrating from format %u to format %u",
                 store->dir, GLBP_STATE_FILE, glbp_state_format(bytes, len), GLBP_STATE_FORMAT);
    }

    discard_future_times(store, wall_ms);
    free(bytes);
}

/* Copies the loaded records to `next`, so that they stay in the file until they are updated. */
static void begin_next(struct glbp_state_store *store, const char *node)
{
    struct glbp_state_content *next = &store->next;
    GLBP_ASSERT(strlen(node) <= GLBP_NODE_MAX);
    memcpy(next->node, node, strlen(node) + 1);
    next->incarnation = store->incarnation;
    for (size_t i = 0; i < store->loaded.records_n; i++) {
        const struct glbp_state_record *from = &store->loaded.records[i];
        struct glbp_state_record *to = glbp_state_record_get(next, from->id);
        if (to == NULL)
            continue;
        to->term = from->term;
        to->commands = from->commands;
        to->table = from->table_len > 0 ? malloc(from->table_len) : NULL;
        if (to->table != NULL) {
            memcpy(to->table, from->table, from->table_len);
            to->table_len = from->table_len;
        }
    }
}

/*
 * Waits for the new incarnation to reach the disk. If the agent advertised it first and then
 * crashed, the next process could reuse it. A hung disk delays startup by FIRST_WRITE_MS at most.
 */
static void wait_for_first_write(struct glbp_state_store *store)
{
    struct timespec until = glbp_clock_deadline(FIRST_WRITE_MS);
    int result = 0;
    pthread_mutex_lock(&store->writer.lock);
    while (result == 0 && store->status.writes + store->status.failures == 0)
        result = pthread_cond_timedwait(&store->writer.idle, &store->writer.lock, &until);
    pthread_mutex_unlock(&store->writer.lock);
}

struct glbp_state_store *glbp_state_open(const char *dir, const char *node, uint64_t wall_ms)
{
    struct glbp_state_store *store = calloc(1, sizeof(*store));
    if (store == NULL)
        return NULL;

    if (dir != NULL) {
        store->dir = strdup(dir);
        if (store->dir == NULL) {
            free(store);
            return NULL;
        }
        load(store, node, wall_ms);
        store->last_exit = glbp_run_marker_read(dir);
    }

    store->incarnation = store->loaded.incarnation + 1;
    if (store->incarnation < wall_ms)
        store->incarnation = wall_ms;
    begin_next(store, node);
    store->dirty = true;

    pthread_mutex_init(&store->writer.lock, NULL);
    int result = dir == NULL ? 0 : glbp_writer_start(&store->writer, run);
    if (result != 0) {
        glbp_log(LOG_WARNING, "STATE",
                 "cannot start the state file's writer thread: %s; state will not persist",
                 strerror(result));
        free(store->dir);
        store->dir = NULL;
    }

    if (store->dir != NULL)
        wait_for_first_write(store);
    return store;
}

enum glbp_last_exit glbp_state_mark_running(struct glbp_state_store *store)
{
    if (store->dir == NULL)
        return GLBP_LAST_EXIT_CLEAN;
    pthread_mutex_lock(&store->writer.lock);
    store->running = true;
    store->dirty = true;
    pthread_cond_signal(&store->writer.wake);
    pthread_mutex_unlock(&store->writer.lock);
    return store->last_exit;
}

uint64_t glbp_state_incarnation(const struct glbp_state_store *store)
{
    return store->incarnation;
}

uint64_t glbp_state_term(const struct glbp_state_store *store, uint32_t group_id)
{
    const struct glbp_state_record *record = glbp_state_record_find(&store->loaded, group_id);
    return record == NULL ? 0 : record->term;
}

struct glbp_commands glbp_state_commands(const struct glbp_state_store *store, uint32_t group_id)
{
    const struct glbp_state_record *record = glbp_state_record_find(&store->loaded, group_id);
    const struct glbp_commands none = {};
    return record == NULL ? none : record->commands;
}

bool glbp_state_table(const struct glbp_state_store *store, uint32_t group_id, size_t cap,
                      struct glbp_table *ret)
{
    const struct glbp_state_record *record = glbp_state_record_find(&store->loaded, group_id);
    if (record == NULL || record->table == NULL)
        return false;
    int result = glbp_table_read(record->table, record->table_len, cap, ret);
    if (result != 0)
        glbp_log(LOG_WARNING, "STATE", "state file %s/%s: the table of group %u is not used: %s",
                 store->dir, GLBP_STATE_FILE, group_id, glbp_strerror(result));
    return result == 0;
}

/* ---- writing ---- */

/* Returns the group's entry in store->last, a free entry if it has none, or NULL if full. */
static struct last_put *last_of(struct glbp_state_store *store, uint32_t group_id)
{
    for (size_t i = 0; i < GLBP_GROUPS_MAX; i++)
        if (!store->last[i].any || store->last[i].id == group_id)
            return &store->last[i];
    return NULL;
}

static bool is_same(const struct last_put *a, const struct last_put *b)
{
    return a->any && a->incarnation == b->incarnation && a->term == b->term &&
           a->commands.drain == b->commands.drain &&
           a->commands.has_weight == b->commands.has_weight &&
           a->commands.weight == b->commands.weight && glbp_stamp_cmp(&a->stamp, &b->stamp) == 0;
}

/* Encodes the table on the heap. Returns NULL if there is no table or no memory. */
static uint8_t *pack(const struct glbp_table *table, size_t *ret_len)
{
    size_t cap = glbp_table_size(table->n);
    uint8_t *bytes = table->stamp.term == 0 ? NULL : malloc(cap);
    if (bytes == NULL)
        return NULL;
    int len = glbp_table_pack(table, bytes, cap);
    GLBP_ASSERT(len > 0);
    *ret_len = (size_t)len;
    return bytes;
}

void glbp_state_put(struct glbp_state_store *store, uint32_t group_id,
                    const struct glbp_group_status *status, const struct glbp_table *table)
{
    struct last_put put = {.any = true,
                           .id = group_id,
                           .incarnation = status->incarnation,
                           .term = status->term,
                           .commands = status->commands,
                           .stamp = table->stamp};
    struct last_put *last = last_of(store, group_id);
    size_t len = 0;
    if (store->dir == NULL || (last != NULL && is_same(last, &put)))
        return;

    uint8_t *bytes = pack(table, &len);
    pthread_mutex_lock(&store->writer.lock);
    /* The next process needs an incarnation above that of every group. */
    if (store->next.incarnation < put.incarnation)
        store->next.incarnation = put.incarnation;

    struct glbp_state_record *record = glbp_state_record_get(&store->next, group_id);
    bool taken = record != NULL && (bytes != NULL || table->stamp.term == 0);
    if (record != NULL && record->term < put.term)
        record->term = put.term;
    if (record != NULL)
        record->commands = put.commands;
    if (record != NULL && bytes != NULL) {
        uint8_t *old = record->table;
        record->table = bytes;
        record->table_len = len;
        bytes = old;
    }

    store->dirty = true;
    pthread_cond_signal(&store->writer.wake);
    pthread_mutex_unlock(&store->writer.lock);

    free(bytes);               /* the old table, freed outside the lock */
    if (taken && last != NULL) /* after an allocation failure, the next call retries */
        *last = put;
}

void glbp_state_status(struct glbp_state_store *store, struct glbp_state_status *ret)
{
    if (store->dir == NULL) {
        *ret = (struct glbp_state_status){};
        return;
    }
    pthread_mutex_lock(&store->writer.lock);
    *ret = store->status;
    pthread_mutex_unlock(&store->writer.lock);
}

void glbp_state_stop(struct glbp_state_store *store)
{
    if (store == NULL)
        return;
    if (store->dir != NULL && !glbp_writer_stop(&store->writer)) {
        glbp_log(LOG_WARNING, "STATE",
                 "state file %s/%s: the write timed out, so the last changes are lost", store->dir,
                 GLBP_STATE_FILE);
        return;
    }
    pthread_mutex_destroy(&store->writer.lock);
    glbp_state_content_fini(&store->loaded);
    glbp_state_content_fini(&store->next);
    free(store->dir);
    free(store);
}
