/* Snapshots (ARCHITECTURE.md, Threads): everything that HTTP serves, encoded once.
 *
 * The protocol thread makes a snapshot and swaps it in; an HTTP thread takes a reference, sends
 * from it, and gives it back. Once it is in place nothing in it changes but the counts of
 * references and the time of confirmation. Bodies that did not change are shared with the snapshot
 * before. Nothing here reads a clock. */
#ifndef GLBP_SNAPSHOT_H
#define GLBP_SNAPSHOT_H

#include <pthread.h>
#include <stdatomic.h>

#include "agent/config/config.h"
#include "agent/render/formats.h"
#include "agent/render/render.h"

/* The stamp, a dash, 16 hex digits, in quotes. */
#define GLBP_ETAG_SIZE (GLBP_STAMP_TEXT_SIZE + 1 + 16 + 2)

struct glbp_body {
    size_t len;
    char *bytes;
};

/* One entry of `gateways`, for /next. */
struct glbp_next_entry {
    struct glbp_body json;
    struct glbp_body url;
};

/* The pool of one group at one stamp. */
struct glbp_pool_doc {
    atomic_uint refs;
    /* When the AVG behind this stamp was last proved alive, monotonic ms, doubled; plus 1 if this
     * node is that AVG. One word, so that no reader sees one without the other. */
    atomic_uint_fast64_t confirmed;
    struct glbp_stamp stamp;
    char stamp_text[GLBP_STAMP_TEXT_SIZE];
    char etag[GLBP_ETAG_SIZE];
    uint32_t hold_ms;        /* the AVG's */
    uint32_t load_balancing; /* enum glbp_load_balancing */
    struct glbp_body json;
    size_t entries_n; /* as many as gateways */
    struct glbp_next_entry *entries;
    struct glbp_table table; /* a copy, for formats */
    struct glbp_table near;  /* what /next and DNS choose from: as `table`, by `prefer` */
    char prefer[GLBP_LABELS_SIZE];
    /* What follows is made by the first request for it: the loop has no time for that. */
    pthread_mutex_t late_mutex;
    struct glbp_endpoint *endpoints;
    bool order_made;
    size_t order_n;
    uint16_t *order;            /* entries in smooth weighted order */
    struct glbp_body formats[]; /* as glbp_formats */
};

/* A finished body that is not a pool. */
struct glbp_doc {
    atomic_uint refs;
    struct glbp_body body;
};

/* One group within a snapshot. */
struct glbp_group_doc {
    struct glbp_pool_doc *pool; /* NULL: there never was a table */
    enum glbp_state state;
    char reason[GLBP_EVENT_TEXT_SIZE]; /* why Disabled or Initial, "" otherwise */
};

/* An answer to GET /pool that can be sent again, and what its headers say; see answer.c. */
struct glbp_kept_answer {
    void *response; /* opaque; NULL: there is none yet */
    void (*destroy)(void *response);
    struct glbp_pool_doc *pool;
    char origin[GLBP_URL_SIZE];
    uint64_t confirmed_ms;
    uint64_t age_ms;
    bool stale;
};

struct glbp_snapshot {
    atomic_uint refs;
    pthread_mutex_t kept_mutex;
    struct glbp_kept_answer kept[2];  /* the last 200 and the last 304 */
    const struct glbp_config *config; /* a reference; its groups are those of the snapshot */
    struct glbp_doc *status;          /* NULL: nothing was published yet, likewise below */
    struct glbp_doc *metrics;
    struct glbp_doc *ready;
    size_t groups_n; /* as many as the config names, in their order */
    struct glbp_group_doc groups[];
};

/* A snapshot with one reference and nothing in it: no table, every group Disabled. Takes a
 * reference of `config`. NULL: out of memory. */
struct glbp_snapshot *glbp_snapshot_new(const struct glbp_config *config);

/* The content of `before` under another config with the same groups. NULL: out of memory. */
struct glbp_snapshot *glbp_snapshot_copy(const struct glbp_snapshot *before,
                                         const struct glbp_config *config);

/* A snapshot of `view`, whose groups are those of the config. Pools whose stamp stayed are taken
 * over from `before`, and so is its config; unless it is to be `whole`, all but pools and states
 * are, too. NULL: out of memory. Protocol thread. */
struct glbp_snapshot *glbp_snapshot_of(const struct glbp_view *view, bool whole,
                                       const struct glbp_snapshot *before);

/* The index of the group with that name, or else with that number; -1 none. */
int glbp_snapshot_group(const struct glbp_snapshot *snapshot, const char *name_or_id);

/* One reference more, for who holds one. Any thread. */
struct glbp_snapshot *glbp_snapshot_ref(struct glbp_snapshot *snapshot);

/* One reference less; the last one frees. NULL is allowed. Any thread. */
void glbp_snapshot_unref(struct glbp_snapshot *snapshot);

/* The pool document of a table, whose term is above 0, with one reference; never confirmed yet.
 * prefer: a label, "site=fra", "" none. NULL: out of memory. */
struct glbp_pool_doc *glbp_pool_doc_new(const struct glbp_table *table, uint32_t group_id,
                                        const char *prefer);
struct glbp_pool_doc *glbp_pool_doc_ref(struct glbp_pool_doc *doc); /* NULL is allowed */
void glbp_pool_doc_unref(struct glbp_pool_doc *doc);

/* The entry that /next serves at place `turn` of the smooth weighted order (round-robin: of the
 * equal one); -1 when nothing is alive. HTTP threads. */
int glbp_pool_doc_place(struct glbp_pool_doc *doc, uint64_t turn);

/* The pool with its parsed URLs, valid as long as `doc`. False: out of memory. Server threads. */
bool glbp_pool_doc_export(struct glbp_pool_doc *doc, struct glbp_export *ret);

/* The pool in that format of glbp_formats. NULL: out of memory. HTTP threads. */
const struct glbp_body *glbp_pool_doc_format(struct glbp_pool_doc *doc, size_t format);

/* Notes when the AVG behind it was last proved alive. Protocol thread. See glbp_store_confirm(). */
void glbp_pool_doc_confirm(struct glbp_pool_doc *doc, uint64_t confirmed_ms, bool active);

/* What GLBP-Confirmed and GLBP-Stale say at mono_ms: ms since the AVG was last proved alive, 0 on
 * the AVG unless its loop stood for more than hold; more than hold when it never was since
 * started_ms. Any thread.
 */
uint64_t glbp_pool_doc_age_ms(struct glbp_pool_doc *doc, uint64_t mono_ms, uint64_t started_ms);
bool glbp_pool_doc_is_stale(const struct glbp_pool_doc *doc, uint64_t age_ms);

/* The place where the current snapshot stands. The lock guards a pointer and a count, never
 * longer. */
struct glbp_snapshot_cell {
    pthread_mutex_t mutex;
    struct glbp_snapshot
        *current; /* written by the protocol thread only, which may read it freely */
};

/* Takes the reference of `first` over. */
void glbp_snapshot_cell_init(struct glbp_snapshot_cell *cell, struct glbp_snapshot *first);
/* No other thread uses it any more. */
void glbp_snapshot_cell_fini(struct glbp_snapshot_cell *cell);

/* The current snapshot with a reference for the caller. Any thread. */
struct glbp_snapshot *glbp_snapshot_get(struct glbp_snapshot_cell *cell);

/* Puts `snapshot` in place, taking its reference over, and gives back the one before. Protocol
 * thread. */
void glbp_snapshot_put(struct glbp_snapshot_cell *cell, struct glbp_snapshot *snapshot);

#endif
