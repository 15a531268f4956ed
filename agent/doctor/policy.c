/* Downloads the site's page, and names the origins that its Content-Security-Policy blocks. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "agent/base/clock.h"
#include "agent/base/url.h"
#include "agent/cli/format.h"
#include "agent/doctor/csp.h"
#include "agent/doctor/doctor.h"
#include "agent/doctor/meta.h"
#include "agent/doctor/request.h"

#define TIMEOUT_MS    2000 /* with all redirects; short, because the result is at most a note */
#define REDIRECTS_MAX 5
#define LIST_MAX      500 /* bytes of origins that fit into a note beside the longest URL */
#define HEADER        "Content-Security-Policy:"

/* ---- The page. ---- */

/* The web views of Capacitor and Tauri make up such origins. A server on this host is not theirs.
 */
static bool may_be_app(const struct glbp_url *origin)
{
    const char *dot = strrchr(origin->host, '.');
    return strcasecmp(dot != NULL ? dot + 1 : origin->host, "localhost") == 0 &&
           glbp_url_has_default_port(origin);
}

/* The URL to which the response redirects, if it has the same origin, or NULL. Borrowed. */
static const char *redirect_within(const struct glbp_doctor_request *reply,
                                   const struct glbp_url *origin)
{
    const char *next = NULL;
    struct glbp_url url;
    curl_easy_getinfo(reply->easy, CURLINFO_REDIRECT_URL, &next);
    if (next == NULL || strlen(next) >= sizeof(reply->url) || glbp_url_split(next, &url) != 0)
        return NULL;
    bool is_same = url.https == origin->https && url.port == origin->port &&
                   strcasecmp(url.host, origin->host) == 0;
    return is_same ? next : NULL;
}

/* Sends the request, and replaces it with one for each redirect. */
static void download(struct glbp_doctor_request *request, const struct glbp_url *origin)
{
    uint64_t deadline_ms = glbp_clock_mono_ms() + TIMEOUT_MS;
    struct glbp_doctor_request unsent = *request;
    for (int redirects = 0;; redirects++) {
        glbp_doctor_request_until(request, 1, deadline_ms);
        const char *next = redirect_within(request, origin);
        if (next == NULL || redirects == REDIRECTS_MAX)
            return;
        snprintf(unsent.url, sizeof(unsent.url), "%s", next);
        glbp_doctor_request_fini(request);
        *request = unsent;
    }
}

static bool is_page(const struct glbp_doctor_request *reply)
{
    const char *type = glbp_doctor_request_header(reply, "Content-Type");
    return reply->code == CURLE_OK && reply->status == 200 &&
           strncasecmp(type, "text/html", strlen("text/html")) == 0 &&
           glbp_doctor_request_got_html(reply);
}

/* All policies of the page, separated by commas. The caller frees the text. */
static char *policies_of(const struct glbp_doctor_request *page)
{
    char *text = NULL;
    size_t len;
    FILE *out = open_memstream(&text, &len);
    if (out == NULL)
        abort();
    for (const struct curl_slist *field = page->headers; field != NULL; field = field->next)
        if (strncasecmp(field->data, HEADER, strlen(HEADER)) == 0) {
            (void)fputs(field->data + strlen(HEADER), out);
            (void)fputc(',', out);
        }
    glbp_meta_write_policies(page->body, out);
    if (fclose(out) != 0)
        abort();
    return text;
}

/* ---- The note. ---- */

/* The origins that the policies block among `urls`, as the keys of a new object. */
static json_t *blocked_origins(const char *policies, const struct glbp_url *page,
                               const json_t *urls)
{
    json_t *origins = json_object();
    for (size_t i = 0; i < json_array_size(urls); i++) {
        struct glbp_url url;
        if (glbp_url_split(glbp_fmt_item(json_array_get(urls, i)), &url) != 0 ||
            !glbp_csp_blocks(policies, page, &url))
            continue;
        char origin[GLBP_DOCTOR_URL_SIZE], port[sizeof(":65535")] = "";
        if (!glbp_url_has_default_port(&url))
            snprintf(port, sizeof(port), ":%u", url.port);
        snprintf(origin, sizeof(origin), "%s://%s%s", url.https ? "https" : "http", url.host, port);
        json_object_set_new(origins, origin, json_true());
    }
    return origins;
}

/* Whether all origins are below the page's name, with its scheme and port. A wildcard then admits
 * later hosts too, and no other site. */
static bool are_below(json_t *origins, const struct glbp_url *page)
{
    const char *origin;
    const json_t *unused;
    json_object_foreach(origins, origin, unused)
    {
        struct glbp_url url;
        if (glbp_url_split(origin, &url) != 0 || url.https != page->https ||
            url.port != page->port ||
            !glbp_url_is_subdomain(url.host, page->host, strlen(page->host)))
            return false;
    }
    return true;
}

/* Only a note, because the page at / may not be the app. */
static void add_note(json_t *notes, const char *where, json_t *origins, const char *sources)
{
    char list[LIST_MAX] = "", more[48] = "";
    size_t len = 0, omitted = 0;
    const char *origin;
    const json_t *unused;
    json_object_foreach(origins, origin, unused)
    {
        if (len + 1 + strlen(origin) < sizeof(list))
            len += (size_t)snprintf(list + len, sizeof(list) - len, " %s", origin);
        else
            omitted++;
    }
    if (omitted > 0)
        snprintf(more, sizeof(more), " and %zu more", omitted);
    glbp_doctor_add_finding(notes, where,
                            "its Content-Security-Policy blocks requests to%s%s. If this page uses "
                            "the client, add %s to connect-src. A new connect-src also "
                            "needs the sources of default-src, such as 'self'",
                            list, more, sources);
}

void glbp_doctor_policy(json_t *notes, const json_t *urls, const char *origin,
                        const json_t *ca_files)
{
    struct glbp_url page;
    if (glbp_url_split(origin, &page) != 0 || may_be_app(&page))
        return;

    struct glbp_doctor_request request = {.navigates = true, .ca_files = ca_files};
    snprintf(request.url, sizeof(request.url), "%s/", origin);
    download(&request, &page);
    if (is_page(&request)) {
        char *policies = policies_of(&request);
        json_t *origins = blocked_origins(policies, &page, urls);
        char wildcard[GLBP_DOCTOR_URL_SIZE];
        snprintf(wildcard, sizeof(wildcard), "%s://*.%s", page.https ? "https" : "http",
                 strstr(origin, "://") + strlen("://"));
        if (json_object_size(origins) > 0)
            add_note(notes, request.url, origins,
                     are_below(origins, &page) ? wildcard : "those origins");
        json_decref(origins);
        free(policies);
    }
    glbp_doctor_request_fini(&request);
}
