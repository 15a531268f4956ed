/* The TLS context that the threads of one address share, so that a session resumes on any of them.
 *
 * It is replaced when the certificate changes, and after GLBP_TLS_CONTEXT_MS. That also replaces
 * the key of the session tickets, which could decrypt recorded TLS 1.2 traffic if it were stolen.
 */
#ifndef GLBP_HTTP_TLS_H
#define GLBP_HTTP_TLS_H

#include <pthread.h>
#include <stdatomic.h>

#include "agent/config/certificate.h"

#define GLBP_TLS_CONTEXT_MS (UINT64_C(12) * 3600 * 1000)

struct glbp_http_tls {
    pthread_mutex_t mutex;
    struct glbp_certificate *certificate; /* a reference */
    SSL_CTX *context;
    uint64_t expires_ms;
    atomic_uint_fast64_t *refused;
};

/* `refused` counts the ClientHellos that are too large, and must outlive all connections. */
void glbp_tls_init(struct glbp_http_tls *tls, atomic_uint_fast64_t *refused);
void glbp_tls_fini(struct glbp_http_tls *tls);

/* The server side of a new connection on `fd`. NULL: out of memory. Any thread. */
SSL *glbp_tls_accept(struct glbp_http_tls *tls, struct glbp_certificate *certificate, int fd,
                     uint64_t mono_ms);

#endif
