/*
 * Requests this host's pools and gateways at their public URLs. Behind NAT or with a company's own
 * CA, a host cannot see itself as browsers do, so most failures are only notes.
 */
#include <stdlib.h>
#include <string.h>

#include "agent/base/addr.h"
#include "agent/base/libcurl.h"
#include "agent/base/url.h"
#include "agent/cli/format.h"
#include "agent/config/certificate.h"
#include "agent/config/values.h"
#include "agent/doctor/doctor.h"
#include "agent/doctor/gateway.h"
#include "agent/doctor/request.h"

#define ADDR_BITS 128
#define IF_UNUSED "; if no page uses the client, remove http.url instead"

/* What belongs to one request. */
struct visit {
    const json_t *group;
    char origin[GLBP_DOCTOR_URL_SIZE];
    const struct visit *first; /* to this origin; only that one examines the server */
    bool reached;              /* of the first: the server is worth a look at its responses */
};

struct visitor {
    json_t *findings, *notes;
    const char *node;
    const json_t *ca_files;
    size_t n;
    struct visit visits[2 * GLBP_GROUPS_MAX];
    struct glbp_doctor_request requests[2 * GLBP_GROUPS_MAX];
};

/* A gateway gets a HEAD, as from the peers' probes, because its root may be any page. */
static void plan(struct visitor *visitor, const json_t *group, bool is_pool)
{
    const char *url = glbp_fmt_text(group, is_pool ? "agent_url" : "url");
    struct visit *visit = &visitor->visits[visitor->n];
    visit->group = group;
    glbp_doctor_origin_of(url, visit->origin);
    visit->first = visitor->visits;
    while (strcmp(visit->first->origin, visit->origin) != 0)
        visit->first++;
    struct glbp_doctor_request *request = &visitor->requests[visitor->n++];
    snprintf(request->url, sizeof(request->url), "%s", url);
    request->head = !is_pool;
    request->direct = true;
    request->ca_files = visitor->ca_files;
    request->certificate = visit->first == visit ? GLBP_DOCTOR_INSPECT : GLBP_DOCTOR_ACCEPT_ANY;
}

/* Whether the server is this host or a peer, or proxies to an agent. */
static bool is_in_cluster(const json_t *group, const struct glbp_doctor_request *request)
{
    struct glbp_addr server, addr;
    if (glbp_doctor_request_agent(request)[0] != '\0')
        return true;
    if (!glbp_doctor_request_address(request, CURLINFO_PRIMARY_IP, &server))
        return false;
    const json_t *members = json_object_get(group, "members");
    for (size_t i = 0; i < json_array_size(members); i++) {
        const char *text = glbp_fmt_text(json_array_get(members, i), "address");
        if (glbp_value_address(text, 0, &addr) == NULL &&
            glbp_addr_within(&server, &addr, ADDR_BITS))
            return true;
    }
    return glbp_addr_is_loopback(&server) ||
           (glbp_doctor_request_address(request, CURLINFO_LOCAL_IP, &addr) &&
            glbp_addr_within(&server, &addr, ADDR_BITS));
}

/* Browsers reject a certificate for another name, whichever CA they trust. But they may never see
 * an untrusted one: a NAT router shows insiders its own login page, and the server on loopback may
 * be behind another that terminates TLS. */
static void report_other_name(const struct visitor *visitor, const struct visit *visit,
                              const struct glbp_doctor_request *request, const char *host)
{
    const char *ip = "";
    curl_easy_getinfo(request->easy, CURLINFO_PRIMARY_IP, &ip);
    if (request->distrust[0] == '\0' ||
        (is_in_cluster(visit->group, request) && !glbp_doctor_request_went_to_loopback(request)))
        glbp_doctor_add_finding(
            visitor->findings, visit->origin,
            "the server at %s has a certificate for another name, so browsers "
            "reject it: install one for %s there, or correct the DNS record" IF_UNUSED,
            ip, host);
    else
        glbp_doctor_add_finding(visitor->notes, visit->origin,
                                "could not be verified from this host: %s has an untrusted "
                                "certificate for another name. Unless browsers reach another "
                                "server, as behind NAT, check the certificate and the DNS record",
                                ip);
}

/* Returns whether the request reached a server of that name. */
static bool check_server(const struct visitor *visitor, const struct visit *visit,
                         const struct glbp_doctor_request *request)
{
    const char *pem = glbp_curl_server_certificate(request->easy);
    struct glbp_url url;
    if (pem != NULL && glbp_url_split(request->url, &url) == 0 &&
        !glbp_certificate_pem_covers(pem, strlen(pem), url.host)) {
        report_other_name(visitor, visit, request, url.host);
        return false;
    }

    /* If only a check's ca trusts the certificate, it may be an internal one behind a CDN. */
    bool may_be_internal =
        request->distrust[0] != '\0' || glbp_doctor_request_went_to_loopback(request);
    if (request->is_unverified)
        glbp_doctor_add_finding(visitor->notes, visit->origin,
                                "its certificate could not be verified (%s). Unless browsers trust "
                                "a CA that this host lacks, check its dates and intermediates",
                                request->distrust);
    else
        glbp_doctor_check_alt_name(may_be_internal ? visitor->notes : visitor->findings,
                                   visit->origin, request, IF_UNUSED);

    if (request->code == CURLE_OK)
        return true;
    /* A gateway that is known to be down needs no further word. */
    if (!request->head || glbp_fmt_yes(visit->group, "eligible"))
        glbp_doctor_add_finding(
            visitor->notes, visit->origin, "could not be verified from this host (%s). %s",
            request->error,
            glbp_doctor_request_is_unresolved(request)
                ? "Check " GLBP_DOCTOR_CHECK_DNS
                : "Behind NAT that is normal; otherwise check the DNS record and the server");
    return false;
}

static bool lists_gateway(const json_t *pool, const json_t *group, const char *node)
{
    const json_t *gateways = json_object_get(pool, "gateways");
    for (size_t i = 0; i < json_array_size(gateways); i++) {
        const json_t *gateway = json_array_get(gateways, i);
        if (glbp_fmt_is(gateway, "id", node) &&
            glbp_fmt_is(gateway, "url", glbp_fmt_text(group, "url")))
            return true;
    }
    return false;
}

/* A cache or a proxy may rightly serve an older pool, or another agent's, so these are notes. */
static void check_source(const struct visitor *visitor, const json_t *group,
                         const struct glbp_doctor_request *request, const json_t *pool)
{
    const char *server = glbp_doctor_request_agent(request);
    bool url_is_shared = json_array_size(json_object_get(pool, "agents")) == 1;
    /* The pool has the leader's name for the group. If that differs, the agent warns of it. */
    bool is_own_pool = glbp_fmt_number(pool, "id") == glbp_fmt_number(group, "id") &&
                       glbp_fmt_is(pool, "avg", glbp_fmt_text(group, "avg"));
    if (!is_own_pool && !glbp_fmt_is(pool, "group", glbp_fmt_text(group, "name")))
        glbp_doctor_add_finding(visitor->notes, request->url,
                                "it serves the pool of the group %s: check the DNS record, and the "
                                "path that the web server proxies to",
                                glbp_fmt_text(pool, "group"));
    else if (!lists_gateway(pool, group, visitor->node))
        glbp_doctor_add_finding(
            visitor->notes, request->url,
            "its pool does not list this gateway, so it may be another "
            "cluster's: check the DNS record, and where the web server proxies");
    else if (server[0] != '\0' && strcmp(server, visitor->node) != 0 && !url_is_shared)
        glbp_doctor_add_finding(visitor->notes, request->url,
                                "it is served by the agent of %s. Unless a proxy chose that agent, "
                                "the DNS record leads to the wrong host",
                                server);
}

/* Without a certificate, nothing tells a server in front of this host from a NAT router. */
static bool is_surely_ours(const json_t *group, const struct glbp_doctor_request *request)
{
    return glbp_curl_server_certificate(request->easy) != NULL || is_in_cluster(group, request);
}

static void check_response(const struct visitor *visitor, const json_t *group,
                           const struct glbp_doctor_request *request)
{
    json_t *pool = glbp_doctor_request_pool(request);
    bool fails = request->status >= 500 && request->status != 501; /* 501: it has no HEAD */
    bool is_mistyped = request->status == 404 && glbp_doctor_request_repeats_pool(request);

    if (request->code != CURLE_OK)
        glbp_doctor_add_finding(visitor->notes, request->url, "could not be verified (%s)",
                                request->error);
    else if (request->head && fails && glbp_fmt_yes(group, "eligible"))
        glbp_doctor_add_finding(visitor->notes, request->url,
                                "could not be verified: it returned %ld%s", request->status,
                                glbp_doctor_checks_pass(group) ? ", although the checks pass" : "");
    else if (!request->head && glbp_doctor_request_is_denied(request))
        glbp_doctor_add_not_pool(visitor->notes, request, IF_UNUSED);
    else if (!request->head && glbp_doctor_request_is_misdirected(request))
        glbp_doctor_add_not_pool(visitor->findings, request, "");
    else if (!request->head && request->status / 100 != 2 && !is_mistyped)
        glbp_doctor_add_finding(visitor->notes, request->url,
                                "could not be verified: it returned %ld. Check that the web server "
                                "proxies this path to the agent",
                                request->status);
    else if (!request->head && pool == NULL)
        glbp_doctor_add_not_pool(is_surely_ours(group, request) ? visitor->findings
                                                                : visitor->notes,
                                 request, IF_UNUSED);
    else if (pool != NULL)
        check_source(visitor, group, request, pool);

    json_decref(pool);
}

void glbp_doctor_public(json_t *findings, json_t *notes, const json_t *status,
                        const json_t *ca_files)
{
    struct visitor *visitor = calloc(1, sizeof(*visitor));
    if (visitor == NULL)
        abort();
    visitor->findings = findings;
    visitor->notes = notes;
    visitor->ca_files = ca_files;
    visitor->node = glbp_fmt_text(status, "node");

    const json_t *groups = json_object_get(status, "groups");
    for (size_t i = 0; i < json_array_size(groups) && i < GLBP_GROUPS_MAX; i++) {
        const json_t *group = json_array_get(groups, i);
        if (json_string_length(json_object_get(group, "agent_url")) == 0)
            continue; /* without http.url, browsers may not use this host directly */
        plan(visitor, group, true);
        plan(visitor, group, false);
    }

    glbp_doctor_request_all(visitor->requests, visitor->n);
    for (size_t i = 0; i < visitor->n; i++) {
        struct visit *visit = &visitor->visits[i];
        if (visit->first == visit)
            visit->reached = check_server(visitor, visit, &visitor->requests[i]);
        if (visit->first->reached)
            check_response(visitor, visit->group, &visitor->requests[i]);
        glbp_doctor_request_fini(&visitor->requests[i]);
    }

    free(visitor);
}
