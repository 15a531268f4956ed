/* Runs getaddrinfo() as a job, once per name, and delivers the result to all waiters. */
#include "agent/check/resolver.h"

#include <netdb.h>
#include <resolv.h>
#include <stdlib.h>
#include <string.h>

#include "agent/base/addr.h"
#include "proto/err.h"

struct glbp_resolver_entry {
    struct glbp_resolver_entry *next;
    struct glbp_resolver *resolver;
    struct glbp_lookup *waiting;
    char host[GLBP_NAME_SIZE];
};

struct lookup_job {
    struct glbp_job job;
    struct glbp_resolver_entry *entry; /* not used by the job's thread */
    char host[GLBP_NAME_SIZE];
    int error;
    size_t n;
    struct glbp_addr addrs[GLBP_NAME_ADDRS_MAX];
};

void glbp_resolver_init(struct glbp_resolver *resolver, struct glbp_jobs *jobs)
{
    resolver->jobs = jobs;
    resolver->entries = NULL;
    glbp_name_cache_init(&resolver->cache, jobs);
}

void glbp_resolver_fini(struct glbp_resolver *resolver)
{
    struct glbp_resolver_entry *entry;
    while ((entry = resolver->entries) != NULL) {
        resolver->entries = entry->next;
        free(entry);
    }
    glbp_name_cache_fini(&resolver->cache);
}

static void add_addr(struct lookup_job *lookup, const struct sockaddr *sa)
{
    struct glbp_addr addr;
    if (lookup->n == GLBP_NAME_ADDRS_MAX || !glbp_addr_from_sockaddr(sa, &addr))
        return;
    for (size_t i = 0; i < lookup->n; i++) {
        if (glbp_addr_cmp(&lookup->addrs[i], &addr) == 0)
            return;
    }
    lookup->addrs[lookup->n++] = addr;
}

/* True if the name servers deny the name, in a direct query. getaddrinfo() cannot show that,
 * because it reports the result of the last source in nsswitch.conf. With "files dns myhostname",
 * as on RHEL, every name therefore seems not to exist while the name servers are down. */
static bool dns_denies(const char *host)
{
    unsigned char response[NS_PACKETSZ];
    struct __res_state state = {};
    if (res_ninit(&state) != 0)
        return false;
    int len = res_nsearch(&state, host, ns_c_in, ns_t_a, response, sizeof(response));
    bool denied = len < 0 && state.res_h_errno != TRY_AGAIN && state.res_h_errno != NETDB_INTERNAL;
    res_nclose(&state);
    return denied;
}

static void work(struct glbp_job *job)
{
    struct lookup_job *lookup = (struct lookup_job *)job;
    /* Without a socket type, each address is returned three times. */
    const struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_DGRAM};
    struct addrinfo *found = NULL;
    lookup->error = getaddrinfo(lookup->host, NULL, &hints, &found);
    if (lookup->error == EAI_NONAME && !dns_denies(lookup->host))
        lookup->error = EAI_AGAIN;
    if (lookup->error != 0)
        return;
    for (const struct addrinfo *ai = found; ai != NULL; ai = ai->ai_next)
        add_addr(lookup, ai->ai_addr);
    freeaddrinfo(found);
    if (lookup->n == 0)
        lookup->error = EAI_NODATA;
}

static void unlink_entry(struct glbp_resolver_entry *entry)
{
    struct glbp_resolver_entry **at = &entry->resolver->entries;
    while (*at != entry)
        at = &(*at)->next;
    *at = entry->next;
}

static void done(struct glbp_job *job)
{
    struct lookup_job *lookup = (struct lookup_job *)job;
    struct glbp_resolver_entry *entry = lookup->entry;
    /* Unlink first, so that a lookup from a callback starts a new query. */
    unlink_entry(entry);
    if (lookup->error == 0)
        glbp_name_cache_put(&entry->resolver->cache, entry->host, lookup->addrs, lookup->n);
    struct glbp_lookup *waiter;
    while ((waiter = entry->waiting) != NULL) {
        entry->waiting = waiter->next;
        waiter->entry = NULL;
        waiter->on_done(waiter, lookup->error, lookup->addrs, lookup->n);
    }
    free(entry);
    free(lookup);
}

static struct glbp_resolver_entry *find(struct glbp_resolver *resolver, const char *host)
{
    for (struct glbp_resolver_entry *entry = resolver->entries; entry != NULL;
         entry = entry->next) {
        if (strcmp(entry->host, host) == 0)
            return entry;
    }
    return NULL;
}

static int begin(struct glbp_resolver *resolver, const char *host, struct glbp_resolver_entry **ret)
{
    struct glbp_resolver_entry *entry = calloc(1, sizeof(*entry));
    struct lookup_job *lookup = calloc(1, sizeof(*lookup));
    int result = UV_ENOMEM;
    if (entry == NULL || lookup == NULL)
        goto err;
    memcpy(entry->host, host, strlen(host) + 1);
    memcpy(lookup->host, host, strlen(host) + 1);
    lookup->job.work = work;
    lookup->job.done = done;
    lookup->entry = entry;
    result = glbp_jobs_run(resolver->jobs, &lookup->job);
    if (result != 0)
        goto err;
    entry->resolver = resolver;
    entry->next = resolver->entries;
    resolver->entries = entry;
    *ret = entry;
    return 0;

err:
    free(lookup);
    free(entry);
    return result;
}

int glbp_resolver_lookup(struct glbp_resolver *resolver, const char *host,
                         struct glbp_lookup *lookup, glbp_lookup_cb on_done)
{
    struct glbp_resolver_entry *entry = find(resolver, host);
    GLBP_ASSERT(lookup->entry == NULL);
    if (strlen(host) >= GLBP_NAME_SIZE)
        return UV_ENAMETOOLONG;
    /* An entry outlives its cancelled waiters, so a hanging name uses only one thread. */
    if (entry == NULL) {
        int result = begin(resolver, host, &entry);
        if (result != 0)
            return result;
    }
    lookup->entry = entry;
    lookup->on_done = on_done;
    lookup->next = entry->waiting;
    entry->waiting = lookup;
    return 0;
}

void glbp_lookup_cancel(struct glbp_lookup *lookup)
{
    if (lookup->entry == NULL)
        return;
    struct glbp_lookup **at = &lookup->entry->waiting;
    while (*at != lookup)
        at = &(*at)->next;
    *at = lookup->next;
    lookup->entry = NULL;
}

bool glbp_lookup_found_nothing(int error)
{
    return error == EAI_NONAME || error == EAI_NODATA || error == EAI_ADDRFAMILY;
}
