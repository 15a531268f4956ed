/* Conditions of the local gateway: its health checks, and the operator's commands. */
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/param.h>

#include "agent/base/url.h"
#include "agent/base/utf8.h"
#include "agent/config/coverage.h"
#include "agent/diagnose/parts.h"

#define TARGET_SHOWN 100 /* bytes */

/* How long a 429 is reported. After a quota is reset, none comes until it is used up again. */
#define RATE_LIMITED_MS 300000

/* This long without a new outage ends a check's series. It is shorter than a gateway's
 * GLBP_STABLE_MS, since a failed run may harm nobody. */
#define SERIES_GAP_MS 300000

#define HEALTH_FILE_URL "http://127.0.0.1:8008/health" /* what glbpd-health.conf serves */

void glbp_check_view_expire(struct glbp_check_view *check, uint64_t now_ms)
{
    if (now_ms - check->outage_ms > SERIES_GAP_MS)
        check->recent_outages = 0;
}

const char *glbp_check_label(const struct glbp_group_section *section, size_t index,
                             char ret[GLBP_SUBJECT_LABEL_SIZE])
{
    const struct glbp_check_config *check = &section->checks[index];
    /* A secret may be in the URL's query or path parameters, or in arguments that were written
     * into a program's path. The config allows no credentials in a URL. */
    size_t len = MIN(strcspn(check->target, "?#; "), TARGET_SHOWN);
    while (len > 0 && check->target[len] != '\0' && glbp_utf8_length(check->target + len) == 0)
        len--; /* back to the start of a character */
    if (check->is_unnamed)
        (void)snprintf(ret, GLBP_SUBJECT_LABEL_SIZE, "%.*s (%s)", (int)len, check->target,
                       check->name);
    else
        (void)snprintf(ret, GLBP_SUBJECT_LABEL_SIZE, "%s", check->name);
    return ret;
}

/* The remedy for a failed request, or none if nothing responded. */
static enum glbp_variant likely_cause(uint32_t status, enum glbp_check_fault fault)
{
    if (fault == GLBP_FAULT_CERTIFICATE)
        return GLBP_VARIANT_UNTRUSTED;
    if (fault == GLBP_FAULT_TIMEOUT)
        return GLBP_VARIANT_HANGS;
    if (fault == GLBP_FAULT_SOCKET_DENIED)
        return GLBP_VARIANT_SOCKET_DENIED;
    if (fault == GLBP_FAULT_NO_SUCH_NAME)
        return GLBP_VARIANT_NO_SUCH_NAME;

    switch (status) {
    case 0:
        return GLBP_VARIANT_NONE;
    case 301:
    case 302:
    case 303:
    case 307:
    case 308:
        return GLBP_VARIANT_REDIRECT;
    case 400:
    case 421:
        return GLBP_VARIANT_HOST_HEADER;
    case 401:
        return GLBP_VARIANT_LOGIN;
    case 403:
        return GLBP_VARIANT_ACCESS_DENIED;
    case 404:
        return GLBP_VARIANT_NO_SUCH_PATH;
    case 500:
        return GLBP_VARIANT_SERVER_ERROR;
    case 502: /* from a proxy in front of a stopped gateway */
        return GLBP_VARIANT_BAD_GATEWAY;
    case 503:
        return GLBP_VARIANT_UNHEALTHY;
    case 504:
        return GLBP_VARIANT_HANGS;
    default:
        return GLBP_VARIANT_UNEXPECTED;
    }
}

/* Chooses the remedy for a refused connection. If another check reaches a TCP port, the remedy
 * names the closed port, because advice to start the gateway and its proxy would mislead. */
static enum glbp_variant refusal_cause(const struct glbp_group_facts *group, const char *target,
                                       uint16_t port)
{
    if (strcmp(target, HEALTH_FILE_URL) == 0)
        return GLBP_VARIANT_NO_HEALTH_FILE;
    for (size_t i = 0; port != 0 && i < group->checks_n && i < group->section->checks_n; i++)
        if (group->checks[i].passed && glbp_check_port(&group->section->checks[i]) != 0)
            return GLBP_VARIANT_NOT_LISTENING;
    return GLBP_VARIANT_NONE;
}

/* The remedy for a check that may have the wrong scheme, or none. A proxy in front of a stopped
 * gateway can look the same. nginx, Tomcat and Go respond to plain HTTP on a TLS port with 400. */
static enum glbp_variant scheme_cause(const char *target, const struct glbp_check_view *check)
{
    if (check->fault == GLBP_FAULT_NO_HANDSHAKE)
        return GLBP_VARIANT_MAY_BE_HTTP;
    if (strncasecmp(target, "http:", strlen("http:")) != 0 || strcmp(target, HEALTH_FILE_URL) == 0)
        return GLBP_VARIANT_NONE;
    if (check->fault == GLBP_FAULT_NO_HTTP)
        return GLBP_VARIANT_MAY_BE_HTTPS;
    return check->status == 400 ? GLBP_VARIANT_HTTPS_OR_HOST : GLBP_VARIANT_NONE;
}

static void add_down(const struct glbp_group_facts *group, size_t index,
                     struct glbp_finding finding, struct glbp_conditions *list)
{
    const struct glbp_check_config *config = &group->section->checks[index];
    const struct glbp_check_view *check = &group->checks[index];
    bool is_file = glbp_check_traits(config->kind).reads_marker;

    finding.detail = check->last;
    if (check->passed) {
        finding.variant = GLBP_VARIANT_RECOVERING;
        finding.value = config->rise;
    } else if (is_file) {
        finding.variant = config->drain ? GLBP_VARIANT_DRAIN_FILE : GLBP_VARIANT_NONE;
        finding.detail = config->target;
    } else if (glbp_check_traits(config->kind).runs_program) {
        finding.variant = GLBP_VARIANT_PROGRAM;
    } else if (check->fault == GLBP_FAULT_REFUSED) {
        uint16_t port = glbp_check_port(config);
        finding.variant = refusal_cause(group, config->target, port);
        finding.value = port;
    } else {
        finding.variant = scheme_cause(config->target, check);
        if (finding.variant == GLBP_VARIANT_NONE)
            finding.variant = likely_cause(check->status, check->fault);
    }

    glbp_conditions_add(list, is_file ? GLBP_COND_FILE_PRESENT : GLBP_COND_CHECK_DOWN, finding);
}

/* Reports a flapping check. The default remedy suspects a crash loop, so another is used if the
 * last failure suggests a different cause, as a timeout or any response but 502 does. */
static void add_flapping(const struct glbp_check_view *check, struct glbp_finding finding,
                         struct glbp_conditions *list)
{
    enum glbp_variant cause = likely_cause(check->failure_status, check->failure_fault);
    if (cause != GLBP_VARIANT_NONE && cause != GLBP_VARIANT_BAD_GATEWAY)
        finding.variant = GLBP_VARIANT_FAILS_AT_TIMES;
    finding.value = check->recent_outages;
    finding.detail = check->last_failure;
    glbp_conditions_add(list, GLBP_COND_CHECK_FLAPPING, finding);
}

static bool ends_with(const char *text, size_t len, const char *suffix)
{
    size_t suffix_len = strlen(suffix);
    return len >= suffix_len && strncasecmp(text + len - suffix_len, suffix, suffix_len) == 0;
}

/* True if the check may expect an HTML page: it tests the body, or requests "/" or an HTML file.
 * Any other check that gets a page has probably fallen through to a single-page app's index.html,
 * which the web server delivers without the gateway. A HEAD check never sees that page. */
static bool is_meant_for_page(const struct glbp_check_config *config)
{
    struct glbp_url url;
    if (config->body != NULL || glbp_url_split(config->target, &url) != 0)
        return true;
    const char *path = config->url_path != NULL ? config->url_path : url.rest;
    size_t len = strcspn(path, "?#");
    return len <= strlen("/") || ends_with(path, len, ".html") || ends_with(path, len, ".htm");
}

static void check_commands(const struct glbp_group_facts *group, struct glbp_conditions *list)
{
    const struct glbp_commands *commands = &group->status.commands;
    const struct glbp_finding finding = {.group = group->config->name};
    if (commands->drain)
        glbp_conditions_add(list, GLBP_COND_DRAINED, finding);
    if (commands->has_weight && commands->weight == 0)
        glbp_conditions_add(list, GLBP_COND_WEIGHT_ZERO, finding);
}

/* Reports a gateway that only weighting.upper keeps down: the checks that still fail would not have
 * taken it out (rule G12). */
static void check_upper(const struct glbp_group_facts *group, struct glbp_conditions *list)
{
    const struct glbp_group_config *config = group->config;
    const struct glbp_group_status *status = &group->status;
    if (glbp_has_flag(&status->report, GLBP_FLAG_HEALTHY) ||
        glbp_has_flag(&status->report, GLBP_FLAG_UNCHECKED) ||
        (status->commands.has_weight && status->commands.weight < config->weight_lower))
        return;

    int64_t weight = config->weight_max;
    for (size_t i = 0; i < group->checks_n && i < group->section->checks_n; i++) {
        if (!group->checks[i].known)
            return;
        if (!group->checks[i].up)
            weight -= group->section->checks[i].decrement;
    }
    if (weight < config->weight_lower || weight >= config->weight_upper)
        return;

    char upper[GLBP_PARAMETER_SIZE];
    (void)snprintf(upper, sizeof(upper), "%u", (unsigned)config->weight_upper);
    glbp_conditions_add(
        list, GLBP_COND_BELOW_UPPER,
        (struct glbp_finding){.group = config->name, .value = weight, .detail = upper});
}

bool glbp_diagnose_checks(const struct glbp_group_facts *group, struct glbp_now now,
                          struct glbp_conditions *list)
{
    bool explained = group->status.commands.has_weight && group->status.commands.weight == 0;
    check_commands(group, list);
    check_upper(group, list);

    for (size_t i = 0; i < group->checks_n && i < group->section->checks_n; i++) {
        const struct glbp_check_view *check = &group->checks[i];
        char label[GLBP_SUBJECT_LABEL_SIZE];
        struct glbp_finding finding = {.group = group->config->name,
                                       .subject = check->name,
                                       .label = glbp_check_label(group->section, i, label)};

        if (check->known && !check->up)
            add_down(group, i, finding, list);
        if (check->recent_outages >= GLBP_FLAPPING_OUTAGES)
            add_flapping(check, finding, list);
        if (check->up && check->html_document && !is_meant_for_page(&group->section->checks[i]))
            glbp_conditions_add(list, GLBP_COND_CHECK_GETS_PAGE, finding);
        if (check->rate_limited_ms != 0 && now.mono_ms < check->rate_limited_ms + RATE_LIMITED_MS)
            glbp_conditions_add(list, GLBP_COND_CHECK_RATE_LIMITED, finding);
        if (check->unresolved)
            glbp_conditions_add(list, GLBP_COND_CHECK_UNRESOLVED, finding);
        finding.detail = check->last;
        if (check->inconclusive)
            glbp_conditions_add(list, GLBP_COND_CHECK_INCONCLUSIVE, finding);

        explained = explained || !check->up;
    }
    return explained;
}
