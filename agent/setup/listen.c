/*
 * Rule: the virtual address reaches the site's server block.
 *
 * nginx chooses among the blocks that list a connection's own address, or if there are none, among
 * those that list no address. Only then does it compare names, and it prefers an exact name to a
 * wildcard. One block without an address, such as Debian's default site, makes nginx listen on all.
 * So the sockets alone prove nothing.
 */
#include "agent/setup/listen.h"

#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>

#include "agent/setup/memory.h"
#include "agent/setup/text.h"

#define KEEP_DEFAULT                                                                               \
    "If no block that already listens on all addresses of that port has default_server, first "    \
    "add it to the first such block"

/* How well a block's names fit the site's, from worst to best. */
enum fit {
    FIT_OTHER_NAME,
    FIT_NO_NAME, /* or only patterns, which are not evaluated */
    FIT_WILDCARD,
    FIT_EXACT,
};

/* One address at which a block takes TCP connections to the port. */
struct endpoint {
    const struct glbp_directive *server;
    const struct glbp_directive *listen; /* NULL if the block has none */
    char host[GLBP_NGINX_WORD_SIZE];     /* "*" for all IPv4 addresses */
    enum fit fit;
    bool is_block_reached; /* through this endpoint or another one of the block */
};

struct survey {
    const struct glbp_setup_options *options;
    const struct glbp_setup_port *port;
    bool is_site_port;
    size_t n;
    struct endpoint *endpoints;
    bool has_address;   /* some block lists the virtual address, so only such blocks get it */
    bool is_dual_stack; /* [::] takes IPv4 too */
    enum fit best_fit;
};

/* ---- The survey. ---- */

static enum fit fit_of_name(const char *name, const char *site)
{
    if (strcasecmp(name, site) == 0)
        return FIT_EXACT;
    if (strcmp(name, "_") == 0 || name[0] == '~' || name[0] == '\0')
        return FIT_NO_NAME;

    char pattern[GLBP_NGINX_WORD_SIZE];
    snprintf(pattern, sizeof(pattern), "%s%s", name[0] == '.' ? "*" : "", name);
    bool matches = fnmatch(pattern, site, FNM_CASEFOLD) == 0 ||
                   (name[0] == '.' && strcasecmp(name + 1, site) == 0);
    return matches ? FIT_WILDCARD : FIT_OTHER_NAME;
}

static enum fit fit_of_block(const struct glbp_directive *server, const char *site)
{
    enum fit best = FIT_NO_NAME;
    GLBP_EACH_OWN (names, server, "server_name") {
        for (size_t i = 1; i < names->words_n; i++) {
            enum fit fit = fit_of_name(names->words[i], site);
            if (fit != FIT_NO_NAME && (best == FIT_NO_NAME || fit > best))
                best = fit;
        }
    }
    return best;
}

/* Returns false unless the line takes TCP connections to that port. QUIC uses UDP. */
static bool read_host(const struct glbp_directive *listen, const char *port,
                      char ret[GLBP_NGINX_WORD_SIZE])
{
    const char *text = listen != NULL ? glbp_nginx_word(listen, 1) : "80",
               *colon = strrchr(text, ':');
    bool is_number = glbp_text_is_number(text);
    bool has_port = colon != NULL && glbp_text_is_number(colon + 1);
    snprintf(ret, GLBP_NGINX_WORD_SIZE, "%.*s",
             (int)(has_port ? (size_t)(colon - text) : strlen(text)), text);
    if (is_number || strcmp(ret, "0.0.0.0") == 0)
        snprintf(ret, GLBP_NGINX_WORD_SIZE, "*");
    return strcmp(is_number  ? text
                  : has_port ? colon + 1
                             : "80",
                  port) == 0 &&
           !glbp_text_starts(text, "unix:") && !glbp_nginx_has_word(listen, "quic");
}

static bool is_loopback(const char *host)
{
    return glbp_text_starts(host, "127.") || glbp_text_is_in(host, "localhost [::1]");
}

static void add_endpoint(struct survey *survey, struct endpoint endpoint)
{
    if (!read_host(endpoint.listen, survey->port->number, endpoint.host) ||
        (is_loopback(endpoint.host) && !survey->is_site_port))
        return;
    survey->has_address |= strcmp(endpoint.host, survey->options->address) == 0;
    survey->is_dual_stack |=
        strcmp(endpoint.host, "[::]") == 0 && glbp_nginx_has_word(endpoint.listen, "ipv6only=off");
    if (endpoint.fit > survey->best_fit)
        survey->best_fit = endpoint.fit;
    survey->endpoints = glbp_setup_grow(survey->endpoints, survey->n, sizeof(endpoint));
    survey->endpoints[survey->n++] = endpoint;
}

static bool is_reached(const struct survey *survey, const char *host)
{
    if (survey->has_address)
        return strcmp(host, survey->options->address) == 0;
    return strcmp(host, "*") == 0 || (survey->is_dual_stack && strcmp(host, "[::]") == 0);
}

/* A block's endpoints are neighbours. */
static void mark_reached_blocks(struct survey *survey)
{
    for (size_t first = 0, end; first < survey->n; first = end) {
        bool reached = false;
        for (end = first;
             end < survey->n && survey->endpoints[end].server == survey->endpoints[first].server;
             end++)
            reached |= is_reached(survey, survey->endpoints[end].host);
        for (size_t i = first; i < end; i++)
            survey->endpoints[i].is_block_reached = reached;
    }
}

static void survey_blocks(struct survey *survey, const struct glbp_directive *http)
{
    GLBP_EACH_OWN (server, http, "server") {
        struct endpoint endpoint = {.server = server,
                                    .fit = fit_of_block(server, survey->options->site_name)};
        if (glbp_nginx_own(server, "listen") == NULL)
            add_endpoint(survey, endpoint);
        GLBP_EACH_OWN (listen, server, "listen") {
            endpoint.listen = listen;
            add_endpoint(survey, endpoint);
        }
    }
    mark_reached_blocks(survey);
}

/* ---- The causes. ---- */

static bool reaches_site(const struct survey *survey)
{
    for (size_t i = 0; i < survey->n && survey->best_fit >= FIT_WILDCARD; i++)
        if (survey->endpoints[i].fit == survey->best_fit && survey->endpoints[i].is_block_reached)
            return true;
    return false;
}

/* If no block has the site's name, any block on an IPv4 address other than loopback may be the
 * site's, unless it has a name of its own. */
static bool is_cause(const struct survey *survey, const struct endpoint *endpoint)
{
    if (survey->best_fit >= FIT_WILDCARD)
        return survey->has_address ? is_reached(survey, endpoint->host)
                                   : endpoint->fit == survey->best_fit;
    return endpoint->fit == FIT_NO_NAME && survey->is_site_port && !endpoint->is_block_reached &&
           strchr("*[", endpoint->host[0]) == NULL && !is_loopback(endpoint->host);
}

struct causes {
    char *quotes;
    bool has_http2, has_address;
};

static struct causes find_causes(const struct survey *survey, struct glbp_findings *findings)
{
    struct causes causes = {};
    for (size_t i = 0, n = reaches_site(survey) ? 0 : survey->n; i < n; i++) {
        const struct endpoint *endpoint = &survey->endpoints[i];
        if (!is_cause(survey, endpoint))
            continue;
        glbp_findings_quote(findings, endpoint->listen);
        causes.has_http2 |= glbp_nginx_has_word(endpoint->listen, "http2");
        causes.has_address |= strcmp(endpoint->host, survey->options->address) == 0;
    }
    causes.quotes = glbp_findings_take_quotes(findings);
    return causes;
}

static bool gives_own_socket(const char *option)
{
    char name[sizeof("so_keepalive=")];
    snprintf(name, sizeof(name), "%.*s", (int)strcspn(option, "=") + 1, option);
    return glbp_text_is_in(
        name, "bind deferred reuseport backlog= fastopen= rcvbuf= sndbuf= so_keepalive=");
}

/* Beside a socket for one IPv4 address, nginx cannot listen on all addresses. "nginx -t" passes all
 * the same, and the next start fails. */
static void quote_socket_options(const struct glbp_directive *listen, const char *port,
                                 struct glbp_findings *findings)
{
    char host[GLBP_NGINX_WORD_SIZE];
    if (!read_host(listen, port, host) || strchr("*[", host[0]) != NULL)
        return;
    for (size_t i = 2; i < listen->words_n; i++)
        if (gives_own_socket(listen->words[i]))
            glbp_findings_quote_as(findings, listen, listen->words[i]);
}

/* ---- The findings. ---- */

/* Without ssl, http2 would turn HTTP/1.1 off. */
static const char *protocols_of(const struct survey *survey, const struct causes *causes)
{
    if (!survey->is_site_port || !glbp_text_starts(survey->options->site, "https:"))
        return "";
    return causes->has_http2 ? " ssl http2" : " ssl";
}

/* It only adds lines. If the site's block lost its address, users of that address would get any
 * other block that has it. A quoted line may belong to an internal block, which must not become
 * public. */
static char *word_remedy(const struct survey *survey, const struct causes *causes)
{
    const char *port = survey->port->number, *protocols = protocols_of(survey, causes);
    char *at_address =
        glbp_setup_format(" and \"listen %s:%s%s;\"", survey->options->address, port, protocols);
    char *remedy = glbp_setup_format(
        "make sure that the site's block for port %s has %s in its server_name, and has \"listen "
        "%s%s;\"%s beside its listen lines. "
        "Remove none of those, and add no listen line to other blocks",
        port, survey->options->site_name, port, protocols, causes->has_address ? at_address : "");
    free(at_address);
    return remedy;
}

static void report_narrow_sockets(const struct survey *survey, const struct glbp_directive *http,
                                  const struct causes *causes, const char *remedy,
                                  struct glbp_findings *findings)
{
    const char *port = survey->port->number, *rival = survey->port->rival;
    GLBP_EACH_OWN (server, http, "server")
        GLBP_EACH_OWN (listen, server, "listen")
            quote_socket_options(listen, port, findings);
    char *options = glbp_findings_take_quotes(findings);

    char *move_rival =
        glbp_setup_format("first move %s to another port, or nginx will not start. Next, ", rival);
    char *move_options =
        glbp_setup_format(". Move %s to the line \"listen %s%s;\", or nginx will not start",
                          options, port, protocols_of(survey, causes));
    glbp_findings_add(
        findings, GLBP_FINDING_LAYOUT,
        "nginx listens on port %s of some addresses only%s%s: %s%s%s. Then run nginx -t, and "
        "restart nginx. "
        "If it does not start, as when a stream block has the port, undo the edit and start it",
        port, causes->quotes[0] != '\0' ? ", because of " : "", causes->quotes,
        rival[0] != '\0' ? move_rival : "", remedy, options[0] != '\0' ? move_options : "");
    free(move_options);
    free(move_rival);
    free(options);
}

void glbp_check_listen(const struct glbp_nginx_tree *tree, const struct glbp_setup_options *options,
                       const struct glbp_setup_port *port, struct glbp_findings *findings)
{
    const struct glbp_directive *http = glbp_nginx_own(tree->directives, "http");
    struct survey survey = {.options = options,
                            .port = port,
                            .is_site_port = strcmp(port->number, options->site_port) == 0};
    survey_blocks(&survey, http);
    struct causes causes = find_causes(&survey, findings);
    char *remedy = word_remedy(&survey, &causes);

    bool has_causes = causes.quotes[0] != '\0';
    if (!port->has_wildcard && (survey.is_site_port || has_causes))
        report_narrow_sockets(&survey, http, &causes, remedy, findings);
    else if (has_causes && strcmp(options->address, "none") != 0)
        glbp_findings_add(findings, GLBP_FINDING_LAYOUT,
                          "port %s of %s may lead to another server block than the site's, because "
                          "of %s: %s. " KEEP_DEFAULT ". Then reload nginx",
                          port->number, options->address, causes.quotes, remedy);
    else if (has_causes)
        glbp_findings_add(findings, GLBP_FINDING_NOTE,
                          "a floating IP may lead to another server block than the site's, because "
                          "of %s. Before you add one, %s. " KEEP_DEFAULT ". Then reload nginx.",
                          causes.quotes, remedy);

    free(remedy);
    free(causes.quotes);
    free(survey.endpoints);
}
