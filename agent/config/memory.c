/* Allocates, copies and reference-counts configs, and protects the keys in them. */
#include "agent/config/memory.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "agent/config/certificate.h"

static size_t locked_size(void)
{
    size_t page = (size_t)sysconf(_SC_PAGESIZE);
    return (sizeof(struct glbp_config) + page - 1) / page * page;
}

/*
 * The struct contains the keys, so it gets its own pages, which are excluded from core dumps and,
 * if RLIMIT_MEMLOCK allows, from swap.
 */
struct glbp_config *glbp_config_new(void)
{
    size_t size = locked_size();
    struct glbp_config *config = aligned_alloc((size_t)sysconf(_SC_PAGESIZE), size);
    if (config == NULL)
        return NULL;
    memset(config, 0, size);
    atomic_init(&config->refs, 1);
    /* Best effort: the agent must also run in a container that may not lock memory. */
    (void)mlock(config, size);
    (void)madvise(config, size, MADV_DONTDUMP);
    return config;
}

static void free_locked(struct glbp_config *config)
{
    size_t size = locked_size();
    explicit_bzero(config, size);
    (void)madvise(config, size, MADV_DODUMP);
    (void)munlock(config, size);
    free(config);
}

/* ---- what a config owns ---- */

/* One traversal of a config's allocations serves both to copy and to free them. */
struct config_walk {
    bool copies; /* true: replace each block with a copy; false: free it */
    bool no_memory;
};

/* Returns the block whose children to visit: a copy, or the original. Pair it with leave(). */
static void *enter(struct config_walk *walk, void *block, size_t size)
{
    if (!walk->copies || block == NULL)
        return block;
    void *copy = malloc(size);
    walk->no_memory |= copy == NULL;
    return copy != NULL ? memcpy(copy, block, size) : NULL;
}

/* Returns the pointer to store in the parent: the copy, or NULL after freeing the block. */
static void *leave(const struct config_walk *walk, void *block)
{
    if (walk->copies)
        return block;
    free(block);
    return NULL;
}

static void walk_text(struct config_walk *walk, char **text)
{
    size_t size = *text != NULL ? strlen(*text) + 1 : 0;
    *text = leave(walk, enter(walk, *text, size));
}

static void walk_texts(struct config_walk *walk, char ***texts, size_t n)
{
    char **items = enter(walk, *texts, n * sizeof(*items));
    for (size_t i = 0; items != NULL && i < n; i++)
        walk_text(walk, &items[i]);
    *texts = leave(walk, items);
}

static void walk_check(struct config_walk *walk, struct glbp_check_config *check)
{
    walk_text(walk, &check->name);
    walk_text(walk, &check->target);
    walk_text(walk, &check->url_path);
    walk_text(walk, &check->body);
    walk_text(walk, &check->unix_path);
    walk_text(walk, &check->ca);
    walk_text(walk, &check->server_name);
    walk_texts(walk, &check->headers, check->headers_n);
    walk_texts(walk, &check->argv, check->argv_n);
    check->expect = leave(walk, enter(walk, check->expect, check->expect_n * sizeof(uint32_t)));
}

static void walk_groups(struct config_walk *walk, struct glbp_config *config)
{
    struct glbp_group_section *groups =
        enter(walk, config->groups, config->groups_n * sizeof(*groups));
    for (size_t i = 0; groups != NULL && i < config->groups_n; i++) {
        size_t n = groups[i].checks_n;
        struct glbp_check_config *checks = enter(walk, groups[i].checks, n * sizeof(*checks));
        for (size_t j = 0; checks != NULL && j < n; j++)
            walk_check(walk, &checks[j]);
        groups[i].checks = leave(walk, checks);
    }
    config->groups = leave(walk, groups);
}

/* A certificate is immutable, so copies share it. */
static void walk_certificate(const struct config_walk *walk, struct glbp_certificate **certificate)
{
    if (walk->copies)
        (void)glbp_certificate_ref(*certificate);
    else
        glbp_certificate_unref(*certificate);
}

static void walk_config(struct config_walk *walk, struct glbp_config *config)
{
    struct glbp_transport_config *transport = &config->transport;
    struct glbp_peer_config *peers =
        enter(walk, transport->peers, transport->peers_n * sizeof(*peers));
    for (size_t i = 0; peers != NULL && i < transport->peers_n; i++)
        walk_text(walk, &peers[i].host);
    transport->peers = leave(walk, peers);
    walk_text(walk, &transport->multicast_interface);
    walk_text(walk, &config->path);
    walk_text(walk, &config->notices);
    walk_text(walk, &config->state_dir);
    walk_text(walk, &config->control);
    walk_text(walk, &config->http.url);
    walk_certificate(walk, &config->http.certificate);
    walk_text(walk, &config->dns.domain);
    walk_texts(walk, &config->dns.nameservers, config->dns.nameservers_n);
    walk_texts(walk, &config->http.hosts, config->http.hosts_n);
    walk_texts(walk, &config->http.cors, config->http.cors_n);
    walk_groups(walk, config);
}

void glbp_check_config_fini(struct glbp_check_config *check)
{
    walk_check(&(struct config_walk){.copies = false}, check);
}

struct glbp_config *glbp_config_copy(const struct glbp_config *config)
{
    struct glbp_config *copy = glbp_config_new();
    struct config_walk walk = {.copies = true};
    if (copy == NULL)
        return NULL;
    /* Skip the reference count, which other threads may be changing. */
    size_t counted = offsetof(struct glbp_config, path);
    memcpy((char *)copy + counted, (const char *)config + counted, sizeof(*copy) - counted);
    json_incref(copy->source);
    walk_config(&walk, copy);
    if (!walk.no_memory)
        return copy;
    glbp_config_unref(copy);
    return NULL;
}

/* The reference count is the only mutable field. */
static atomic_uint *refs_of(const struct glbp_config *config)
{
    return &((struct glbp_config *)(uintptr_t)config)->refs;
}

const struct glbp_config *glbp_config_ref(const struct glbp_config *config)
{
    atomic_fetch_add_explicit(refs_of(config), 1, memory_order_relaxed);
    return config;
}

void glbp_config_unref(const struct glbp_config *config)
{
    if (config == NULL || atomic_fetch_sub_explicit(refs_of(config), 1, memory_order_acq_rel) != 1)
        return;
    struct glbp_config *last = (struct glbp_config *)(uintptr_t)config;
    walk_config(&(struct config_walk){.copies = false}, last);
    json_decref(last->source);
    free_locked(last);
}
