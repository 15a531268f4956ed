#include "agent/http/tls.h"

#include <openssl/ssl.h>
#include <stdatomic.h>

/* ---- groups for the key exchange ---- */

typedef int (*security_callback)(const SSL *connection, const SSL_CTX *context, int operation,
                                 int bits, int nid, void *object, void *data);

/* OpenSSL's own callback, which enforces the system's security level. All contexts share it. */
static _Atomic(security_callback) system_allows;

/* A client chooses the group, and these cost the server up to a hundred times the CPU time of
 * X25519. No browser offers them, and OpenSSL 3.5 omits them from its defaults too. */
static bool is_large_group(int operation, int nid)
{
    return (operation == SSL_SECOP_CURVE_SUPPORTED || operation == SSL_SECOP_CURVE_SHARED ||
            operation == SSL_SECOP_CURVE_CHECK) &&
           (nid == NID_ffdhe4096 || nid == NID_ffdhe6144 || nid == NID_ffdhe8192);
}

static int allows(const SSL *connection, const SSL_CTX *context, int operation, int bits, int nid,
                  void *object, void *data)
{
    return !is_large_group(operation, nid) &&
           atomic_load(&system_allows)(connection, context, operation, bits, nid, object, data);
}

/* A list of groups would replace the system's list, which OpenSSL does not reveal. A callback can
 * only remove groups from that list, so the hybrid groups of a newer OpenSSL stay. */
static void refuse_large_groups(SSL_CTX *context)
{
    security_callback callback = SSL_CTX_get_security_callback(context);
    if (callback == NULL) /* ours alone would not enforce the security level */
        return;
    atomic_store(&system_allows, callback);
    SSL_CTX_set_security_callback(context, allows);
}

/* ---- the shared context ---- */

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
    refuse_large_groups(context);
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
