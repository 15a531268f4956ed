/*
 * Chooses the certificates that an HTTPS check trusts, and whether libcurl may use its cached copy.
 *
 * Parsing the system's CA bundle takes longer than most checks. libcurl can cache one parsed file,
 * but does not notice when it changes, and caches nothing if a CA directory is in use too. So a
 * check trusts the bundle alone at first, and adds the directory if a certificate needs it.
 */
#ifndef GLBP_CHECK_TRUST_H
#define GLBP_CHECK_TRUST_H

#include <stdint.h>
#include <sys/stat.h>

/* What one request trusts. */
struct glbp_trust {
    const char *file; /* the only source of certificates; NULL for all that the system has */
    long max_age_s;   /* a cached copy of `file` must be younger; 0: read the file */
};

/* What a check remembers about its CA file between runs. Zero it first. */
struct glbp_ca_watch {
    struct stat seen;     /* the file at the last run */
    uint64_t changed_ms;  /* when it was first seen like that */
    bool needs_directory; /* the system's bundle alone rejected a certificate that is trusted */
};

/* What to trust in the next request. `ca` is the check's setting, or NULL; the result borrows it.
 */
struct glbp_trust glbp_trust_choose(struct glbp_ca_watch *watch, const char *ca, uint64_t now_ms);

#endif
