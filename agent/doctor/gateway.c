/* Connects to the local gateway's URL for glbpctl doctor, and explains a failure. */
#include "agent/doctor/gateway.h"

#include <curl/curl.h>
#include <errno.h>
#include <stdlib.h>
#include <strings.h>

#include "agent/base/addr.h"
#include "agent/base/libcurl.h"
#include "agent/base/url.h"
#include "agent/cli/format.h"
#include "agent/config/values.h"
#include "agent/doctor/doctor.h"

#define CONNECT_TIMEOUT_S 3L

struct connection {
    CURLcode code;
    long os_error;
};

/* Opens a TCP connection and sends nothing. */
static struct connection try_connect(const char *host, unsigned port)
{
    char url[2 * GLBP_URL_SIZE];
    snprintf(url, sizeof(url), "http://%s:%u", host, port);
    glbp_doctor_progress(url);
    CURL *easy = curl_easy_init();
    if (easy == NULL)
        abort();
    curl_easy_setopt(easy, CURLOPT_URL, url);
    glbp_curl_restrict(easy);
    curl_easy_setopt(easy, CURLOPT_PROXY, "");
    curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT, CONNECT_TIMEOUT_S);
    curl_easy_setopt(easy, CURLOPT_CONNECT_ONLY, 1L);
    struct connection connection = {.code = curl_easy_perform(easy)};
    curl_easy_getinfo(easy, CURLINFO_OS_ERRNO, &connection.os_error);
    curl_easy_cleanup(easy);
    return connection;
}

static bool is_loopback(const char *endpoint)
{
    struct glbp_addr addr;
    return strcasecmp(endpoint, "localhost") == 0 ||
           (glbp_value_address(endpoint, 0, &addr) == NULL &&
            (glbp_addr_is_loopback(&addr) || glbp_addr_is_any(&addr)));
}

static bool has_remote_member(const json_t *group)
{
    const json_t *members = json_object_get(group, "members");
    for (size_t i = 0; i < json_array_size(members); i++)
        if (!is_loopback(glbp_fmt_text(json_array_get(members, i), "address")))
            return true;
    return false;
}

static bool listens_on_loopback(unsigned port)
{
    return try_connect("127.0.0.1", port).code == CURLE_OK ||
           try_connect("[::1]", port).code == CURLE_OK;
}

/* Whether peers' probes of this gateway succeed. Without a standby, none is current. */
static bool peers_reach(const json_t *group, const char *node)
{
    const json_t *gateways = json_object_get(group, "gateways");
    if (json_string_length(json_object_get(group, "standby")) == 0)
        return false;
    for (size_t i = 0; i < json_array_size(gateways); i++)
        if (glbp_fmt_is(json_array_get(gateways, i), "node", node))
            return glbp_fmt_is(json_array_get(gateways, i), "probe", "ok");
    return false;
}

static void explain_failure(json_t *findings, const json_t *group, const struct glbp_url *url,
                            struct connection connection)
{
    const char *name = glbp_fmt_text(group, "name");
    const char *text = glbp_fmt_text(group, "url");
    /* The last attempt rules out a gateway that has started in between. */
    bool only_loopback = connection.os_error == ECONNREFUSED && listens_on_loopback(url->port) &&
                         try_connect(url->host, url->port).code != CURLE_OK;
    bool unresolved = connection.code == CURLE_COULDNT_RESOLVE_HOST;
    json_t *found = json_array();
    if (only_loopback)
        glbp_doctor_add_finding(
            found, name,
            "the gateway accepts connections on loopback (127.0.0.1 or ::1), but not "
            "at %s: bind it to 0.0.0.0 or ::, or correct groups[].url",
            text);
    else if (glbp_fmt_yes(group, "eligible"))
        glbp_doctor_add_finding(found, name,
                                "the checks pass, but this host cannot connect to %s (%s): correct "
                                "groups[].url or DNS%s",
                                text, curl_easy_strerror(connection.code),
                                unresolved ? "" : ", or start the server in front of the gateway");
    /* A known cause goes before the agent's conditions, which only describe its effects. */
    bool is_cause = only_loopback || unresolved;
    if (json_array_size(found) > 0)
        json_array_insert(findings, is_cause ? 0 : json_array_size(findings),
                          json_array_get(found, 0));
    json_decref(found);
}

/* Reports only what the operator can correct: this host must have a way to the URL's port. */
static void check_coverage(json_t *findings, const json_t *group, const struct glbp_url *url,
                           bool connects)
{
    if (!json_is_false(json_object_get(group, "checks_cover_url")))
        return;
    bool local = try_connect("127.0.0.1", url->port).code == CURLE_OK;
    if (local || connects)
        glbp_doctor_add_finding(
            findings, glbp_fmt_text(group, "name"),
            "no check covers port %u, which clients use, so the gateway keeps its traffic if the "
            "server there stops: add { \"url\": \"tcp://%s:%u\" } to groups[].checks",
            url->port, local ? "127.0.0.1" : url->host, url->port);
}

/* Behind NAT or port mapping, a host may be unable to reach its own public URL. Peers' probes
 * therefore take precedence, and a local timeout proves nothing. */
void glbp_doctor_gateway(json_t *findings, const json_t *group, const char *node)
{
    const char *name = glbp_fmt_text(group, "name");
    const char *text = glbp_fmt_text(group, "url");
    struct glbp_url url;
    if (glbp_url_split(text, &url) != 0)
        return;
    if (is_loopback(url.host)) {
        if (has_remote_member(group))
            glbp_doctor_add_finding(
                findings, name,
                "the gateway's URL %s only works on this host: set groups[].url to "
                "the URL that clients use",
                text);
        check_coverage(findings, group, &url, false);
        return;
    }
    struct connection connection = try_connect(url.host, url.port);
    bool connects = connection.code == CURLE_OK;
    if (!connects && connection.code != CURLE_OPERATION_TIMEDOUT && !peers_reach(group, node))
        explain_failure(findings, group, &url, connection);
    check_coverage(findings, group, &url, connects);
}
