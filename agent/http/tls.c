#include "agent/http/tls.h"

#include <openssl/ssl.h>

void glbp_tls_init(struct glbp_http_tls *tls)
{
    *tls = (struct glbp_http_tls){.context = NULL};
    pthread_mutex_init(&tls->mutex, NULL);
}

void glbp_tls_fini(struct glbp_http_tls *tls)
{
    SSL_CTX_free(tls->context);
    glbp_certificate_unref(tls->certificate);
    pthread_mutex_destroy(&tls->mutex);
}

/* Open connections hold a reference to the old context. When out of memory, it stays in use. */
static void replace_context(struct glbp_http_tls *tls, struct glbp_certificate *certificate,
                            uint64_t mono_ms)
{
    SSL_CTX *context = glbp_certificate_new_context(certificate);
    if (context == NULL)
        return;
    /* Sessions resume from tickets alone, so clients cannot fill a cache. */
    SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
    /* A client that keeps sending records without data must not hold the thread in one read. */
    SSL_CTX_clear_mode(context, SSL_MODE_AUTO_RETRY);
    SSL_CTX_free(tls->context);
    glbp_certificate_unref(tls->certificate);
    tls->context = context;
    tls->certificate = glbp_certificate_ref(certificate);
    tls->expires_ms = mono_ms + GLBP_TLS_CONTEXT_MS;
}

SSL *glbp_tls_accept(struct glbp_http_tls *tls, struct glbp_certificate *certificate, int fd,
                     uint64_t mono_ms)
{
    pthread_mutex_lock(&tls->mutex);
    if (mono_ms >= tls->expires_ms || !glbp_certificate_same(tls->certificate, certificate))
        replace_context(tls, certificate, mono_ms);
    SSL *connection = tls->context != NULL ? SSL_new(tls->context) : NULL;
    pthread_mutex_unlock(&tls->mutex);
    if (connection == NULL || SSL_set_fd(connection, fd) != 1) {
        SSL_free(connection);
        return NULL;
    }
    SSL_set_accept_state(connection);
    return connection;
}
