/* Keeps the last good addresses of names. Each line of the file is a name and its addresses. */
#include "agent/check/name_cache.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/base/addr.h"
#include "agent/base/clock.h"
#include "agent/check/target.h"

/* Limits the writes for a name server that answers with other addresses every time. */
#define SAVE_INTERVAL_MS 60000

/* A name still counts as answered while its next result is at most this late. The system's resolver
 * waits 5 s for one name server before it queries the next. */
#define SLOW_LOOKUP_MS 6000

struct glbp_cached_name {
    struct glbp_cached_name *next;
    bool wanted;          /* mark for forget_unwanted() */
    uint64_t resolved_ms; /* of the last successful lookup, or 0 */
    size_t n;
    struct glbp_addr *addrs;
    char host[];
};

struct save_job {
    struct glbp_job job;
    struct glbp_name_cache *cache; /* not used by the job's thread */
    bool saved;
    char path[PATH_MAX];
    char text[];
};

static struct glbp_cached_name *find(const struct glbp_name_cache *cache, const char *host)
{
    struct glbp_cached_name *name = cache->first;
    while (name != NULL && strcmp(name->host, host) != 0)
        name = name->next;
    return name;
}

/* Finds or adds a name, and marks it as wanted. Returns NULL if out of memory. */
static struct glbp_cached_name *want(struct glbp_name_cache *cache, const char *host)
{
    struct glbp_cached_name *name = find(cache, host);
    if (name == NULL) {
        size_t size = strlen(host) + 1;
        name = calloc(1, sizeof(*name) + size);
        if (name == NULL)
            return NULL;
        memcpy(name->host, host, size);
        name->next = cache->first;
        cache->first = name;
    }
    name->wanted = true;
    return name;
}

static void unmark_all(struct glbp_name_cache *cache)
{
    for (struct glbp_cached_name *name = cache->first; name != NULL; name = name->next)
        name->wanted = false;
}

static void forget_unwanted(struct glbp_name_cache *cache)
{
    struct glbp_cached_name **at = &cache->first;
    struct glbp_cached_name *name;
    while ((name = *at) != NULL) {
        if (name->wanted) {
            at = &name->next;
            continue;
        }
        *at = name->next;
        cache->unsaved |= name->n > 0;
        free(name->addrs);
        free(name);
    }
}

/* Keeps the old addresses if out of memory. n >= 1. */
static void set_addresses(struct glbp_cached_name *name, const struct glbp_addr *addrs, size_t n)
{
    struct glbp_addr *copy = n == name->n ? name->addrs : realloc(name->addrs, n * sizeof(*copy));
    if (copy == NULL)
        return;
    memcpy(copy, addrs, n * sizeof(*copy));
    name->addrs = copy;
    name->n = n;
}

/* True if the name has exactly these addresses, in any order: many name servers rotate them. */
static bool has_addresses(const struct glbp_cached_name *name, const struct glbp_addr *addrs,
                          size_t n)
{
    size_t matches = 0;
    for (size_t i = 0; i < n; i++)
        for (size_t j = 0; j < name->n; j++)
            matches += glbp_addr_cmp(&addrs[i], &name->addrs[j]) == 0;
    return n == name->n && matches == n;
}

/* ---- The file ---- */

static void parse_line(struct glbp_name_cache *cache, char *line)
{
    struct glbp_addr addrs[GLBP_NAME_ADDRS_MAX];
    size_t n = 0;
    char *rest = NULL;
    const char *host = strtok_r(line, " \n", &rest);
    const char *word;
    while (host != NULL && (word = strtok_r(NULL, " \n", &rest)) != NULL) {
        if (n == GLBP_NAME_ADDRS_MAX || !glbp_addr_parse(word, strlen(word), &addrs[n]))
            return;
        n++;
    }
    struct glbp_cached_name *name = n > 0 ? want(cache, host) : NULL;
    if (name != NULL)
        set_addresses(name, addrs, n);
}

void glbp_name_cache_load(struct glbp_name_cache *cache, const char *dir)
{
    char path[PATH_MAX];
    if (dir == NULL || (size_t)snprintf(path, sizeof(path), "%s/names", dir) >= sizeof(path))
        return;
    cache->path = strdup(path);
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return;
    char line[GLBP_NAME_SIZE + GLBP_NAME_ADDRS_MAX * GLBP_ADDR_TEXT_SIZE + 1];
    while (fgets(line, sizeof(line), file) != NULL)
        if (strchr(line, '\n') != NULL) /* a truncated address may look like another one */
            parse_line(cache, line);
    fclose(file);
}

static void write_file(struct glbp_job *job)
{
    struct save_job *save = (struct save_job *)job;
    char temporary[PATH_MAX + sizeof(".new")];
    snprintf(temporary, sizeof(temporary), "%s.new", save->path);
    FILE *file = fopen(temporary, "we");
    if (file == NULL)
        return;
    bool written = fputs(save->text, file) >= 0 && fflush(file) == 0 && fsync(fileno(file)) == 0;
    save->saved = fclose(file) == 0 && written && rename(temporary, save->path) == 0;
}

/* A job with the file's new text, or NULL if out of memory. */
static struct save_job *make_job(struct glbp_name_cache *cache)
{
    size_t size = 1;
    for (const struct glbp_cached_name *name = cache->first; name != NULL; name = name->next)
        size += strlen(name->host) + name->n * GLBP_ADDR_TEXT_SIZE + 1;
    struct save_job *save = calloc(1, sizeof(*save) + size);
    if (save == NULL)
        return NULL;
    save->cache = cache;
    snprintf(save->path, sizeof(save->path), "%s", cache->path);
    size_t len = 0;
    for (const struct glbp_cached_name *name = cache->first; name != NULL; name = name->next) {
        for (size_t i = 0; i < name->n; i++) {
            char text[GLBP_ADDR_TEXT_SIZE];
            glbp_addr_text(&name->addrs[i], text);
            len += (size_t)snprintf(save->text + len, size - len, "%s %s%s",
                                    i == 0 ? name->host : "", text, i + 1 == name->n ? "\n" : "");
        }
    }
    return save;
}

static void save_if_due(struct glbp_name_cache *cache);

/* A failure is not logged: the state file in the same directory has a warning for that. */
static void on_written(struct glbp_job *job)
{
    struct save_job *save = (struct save_job *)job;
    struct glbp_name_cache *cache = save->cache;
    cache->saving = false;
    cache->unsaved |= !save->saved;
    free(save);
    save_if_due(cache);
}

static void save_if_due(struct glbp_name_cache *cache)
{
    uint64_t now_ms = glbp_clock_mono_ms();
    if (cache->path == NULL || !cache->unsaved || cache->saving || now_ms < cache->save_ms)
        return;
    struct save_job *save = make_job(cache);
    if (save == NULL)
        return;
    save->job.work = write_file;
    save->job.done = on_written;
    if (glbp_jobs_run(cache->jobs, &save->job) != 0) {
        free(save);
        return;
    }
    cache->unsaved = false;
    cache->saving = true;
    cache->save_ms = now_ms + SAVE_INTERVAL_MS;
}

/* ---- The interface ---- */

void glbp_name_cache_init(struct glbp_name_cache *cache, struct glbp_jobs *jobs)
{
    *cache = (struct glbp_name_cache){.jobs = jobs};
}

void glbp_name_cache_fini(struct glbp_name_cache *cache)
{
    unmark_all(cache);
    forget_unwanted(cache);
    free(cache->path);
    cache->path = NULL;
}

/* Returns false if out of memory. */
static bool want_host_of(struct glbp_name_cache *cache, const struct glbp_check_config *check)
{
    if (!glbp_check_traits(check->kind).connects)
        return true;
    struct glbp_target target;
    if (glbp_target_init(&target, check->target) != 0)
        return false;
    bool ok = !target.needs_lookup || want(cache, target.host) != NULL;
    glbp_target_fini(&target);
    return ok;
}

int glbp_name_cache_apply(struct glbp_name_cache *cache, const struct glbp_config *config)
{
    unmark_all(cache);
    for (size_t i = 0; i < config->transport.peers_n; i++)
        if (want(cache, config->transport.peers[i].host) == NULL)
            return UV_ENOMEM;
    for (size_t i = 0; i < config->groups_n; i++)
        for (size_t j = 0; j < config->groups[i].checks_n; j++)
            if (!want_host_of(cache, &config->groups[i].checks[j]))
                return UV_ENOMEM;
    forget_unwanted(cache);
    save_if_due(cache);
    return 0;
}

void glbp_name_cache_put(struct glbp_name_cache *cache, const char *host,
                         const struct glbp_addr *addrs, size_t n)
{
    struct glbp_cached_name *name = find(cache, host);
    if (name == NULL)
        return;
    if (name->n == 0)
        cache->save_ms = 0; /* a name's first addresses are stored at once */
    name->resolved_ms = glbp_clock_mono_ms();
    cache->unsaved |= !has_addresses(name, addrs, n);
    set_addresses(name, addrs, n);
    save_if_due(cache);
}

size_t glbp_name_cache_get(const struct glbp_name_cache *cache, const char *host,
                           const struct glbp_addr **ret_addrs)
{
    const struct glbp_cached_name *name = find(cache, host);
    if (name == NULL || name->n == 0)
        return 0;
    *ret_addrs = name->addrs;
    return name->n;
}

bool glbp_name_cache_is_answered(const struct glbp_name_cache *cache, const char *host,
                                 uint64_t interval_ms)
{
    const struct glbp_cached_name *name = find(cache, host);
    return name != NULL && name->resolved_ms != 0 &&
           glbp_clock_mono_ms() - name->resolved_ms < interval_ms + SLOW_LOOKUP_MS;
}
