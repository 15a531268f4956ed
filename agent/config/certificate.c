#include "agent/config/certificate.h"

#include <errno.h>
#include <gnutls/x509.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Tools renew a certificate when a third of its time is left: 30 of 90 days. */
#define NEAR_MS    (UINT64_C(14) * 24 * 3600 * 1000)
#define NEAR_SHARE 6

static const char *load(const char *path, gnutls_datum_t *ret, char *buf, size_t cap)
{
    errno = 0;
    if (gnutls_load_file(path, ret) == 0)
        return NULL;
    (void)snprintf(buf, cap, "cannot be read: %s%s", strerror(errno != 0 ? errno : ENOMEM),
                   errno == EACCES ? ": make it readable by the agent's user" : "");
    return buf;
}

/* A key may stand in it. */
static void forget(gnutls_datum_t *text)
{
    if (text->data != NULL)
        explicit_bzero(text->data, text->size);
    gnutls_free(text->data);
}

/* ---- what stands in the files ---- */

/* The first certificate is that of the server itself. */
static const char *read_times(struct glbp_certificate *certificate)
{
    gnutls_x509_crt_t *chain = NULL;
    unsigned n = 0;
    int result = gnutls_x509_crt_list_import2(&chain, &n, &certificate->text, GNUTLS_X509_FMT_PEM,
                                              GNUTLS_X509_CRT_LIST_SORT);
    if (result < 0)
        return "does not contain a certificate in PEM format";
    certificate->from_ms = (uint64_t)gnutls_x509_crt_get_activation_time(chain[0]) * 1000;
    certificate->until_ms = (uint64_t)gnutls_x509_crt_get_expiration_time(chain[0]) * 1000;
    for (unsigned i = 0; i < n; i++)
        gnutls_x509_crt_deinit(chain[i]);
    gnutls_free(chain);
    return NULL;
}

static const char *read_key(struct glbp_certificate *certificate, const gnutls_datum_t *key)
{
    int result = gnutls_certificate_allocate_credentials(&certificate->credentials);
    if (result == 0)
        result = gnutls_certificate_set_x509_key_mem2(certificate->credentials, &certificate->text,
                                                      key, GNUTLS_X509_FMT_PEM, NULL, 0);
    if (result >= 0)
        return NULL;
    if (result == GNUTLS_E_CERTIFICATE_KEY_MISMATCH)
        return "does not match the certificate: use the key that the certificate was issued for";
    if (result == GNUTLS_E_DECRYPTION_FAILED)
        return "needs a passphrase: store the key without one";
    return "does not contain a private key in PEM format";
}

static const char *fill(struct glbp_certificate *certificate, struct glbp_certificate_error *error)
{
    gnutls_datum_t key = {NULL, 0};
    const char *why = read_times(certificate);
    if (why != NULL)
        return why;
    error->of_key = true;
    why = load(certificate->key_path, &key, error->why, sizeof(error->why));
    if (why == NULL)
        why = read_key(certificate, &key);
    forget(&key);
    return why;
}

/* ---- the door ---- */

/* Takes `text` over. */
static struct glbp_certificate *make(const char *cert_path, const char *key_path,
                                     gnutls_datum_t text, struct glbp_certificate_error *error)
{
    struct glbp_certificate *certificate = calloc(1, sizeof(*certificate));
    const char *why = "out of memory";
    if (certificate == NULL) {
        forget(&text);
    } else {
        atomic_init(&certificate->refs, 1);
        certificate->text = text;
        certificate->cert_path = strdup(cert_path);
        certificate->key_path = strdup(key_path);
        if (certificate->cert_path != NULL && certificate->key_path != NULL)
            why = fill(certificate, error);
    }
    if (why == NULL)
        return certificate;
    if (why != error->why)
        (void)snprintf(error->why, sizeof(error->why), "%s", why);
    glbp_certificate_unref(certificate);
    return NULL;
}

struct glbp_certificate *glbp_certificate_read(const char *cert_path, const char *key_path,
                                               struct glbp_certificate_error *error)
{
    gnutls_datum_t text = {NULL, 0};
    error->of_key = false;
    if (load(cert_path, &text, error->why, sizeof(error->why)) != NULL)
        return NULL;
    return make(cert_path, key_path, text, error);
}

static bool same_text(const gnutls_datum_t *a, const gnutls_datum_t *b)
{
    return a->size == b->size && memcmp(a->data, b->data, a->size) == 0;
}

struct glbp_certificate *glbp_certificate_renew(struct glbp_certificate *before,
                                                struct glbp_certificate_error *error)
{
    gnutls_datum_t text = {NULL, 0};
    error->of_key = false;
    if (load(before->cert_path, &text, error->why, sizeof(error->why)) != NULL)
        return NULL;
    if (!same_text(&text, &before->text))
        return make(before->cert_path, before->key_path, text, error);
    forget(&text);
    return glbp_certificate_ref(before);
}

struct glbp_certificate *glbp_certificate_ref(struct glbp_certificate *certificate)
{
    if (certificate != NULL)
        atomic_fetch_add_explicit(&certificate->refs, 1, memory_order_relaxed);
    return certificate;
}

void glbp_certificate_unref(struct glbp_certificate *certificate)
{
    if (certificate == NULL ||
        atomic_fetch_sub_explicit(&certificate->refs, 1, memory_order_acq_rel) != 1)
        return;
    if (certificate->credentials != NULL)
        gnutls_certificate_free_credentials(certificate->credentials);
    forget(&certificate->text);
    free(certificate->cert_path);
    free(certificate->key_path);
    free(certificate);
}

bool glbp_certificate_same(const struct glbp_certificate *a, const struct glbp_certificate *b)
{
    return a == b || (a != NULL && b != NULL && same_text(&a->text, &b->text));
}

bool glbp_certificate_ends(const struct glbp_certificate *certificate, uint64_t wall_ms)
{
    uint64_t near_ms = (certificate->until_ms - certificate->from_ms) / NEAR_SHARE;
    return wall_ms + (near_ms < NEAR_MS ? near_ms : NEAR_MS) > certificate->until_ms;
}
