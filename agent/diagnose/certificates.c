/* Conditions of certificates: the agent's own, those that the gateway presents to its checks, and
 * those that other agents report as expired. */
#include <time.h>

#include "agent/base/url.h"
#include "agent/config/certificate.h"
#include "agent/diagnose/parts.h"
#include "proto/group/pool.h"

#define DATE_SIZE sizeof("2027-03-01")

/* Formats the date in UTC. */
static const char *date_text(uint64_t wall_ms, char buf[DATE_SIZE])
{
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm tm;
    return gmtime_r(&seconds, &tm) != NULL && strftime(buf, DATE_SIZE, "%F", &tm) > 0 ? buf : "?";
}

/* The texts for a certificate's validity period. Without a variant, the condition says that the
 * certificate expires soon. */
struct wording {
    enum glbp_condition_code code;
    enum glbp_variant expired, not_yet_valid;
};

static void check_validity(struct glbp_validity validity, uint64_t wall_ms, struct wording wording,
                           struct glbp_finding finding, struct glbp_conditions *list)
{
    bool early = wall_ms < validity.from_ms;
    if (!early && !glbp_certificate_ends(validity.from_ms, validity.until_ms, wall_ms))
        return;
    if (early)
        finding.variant = wording.not_yet_valid;
    else if (wall_ms >= validity.until_ms)
        finding.variant = wording.expired;
    char date[DATE_SIZE];
    finding.detail = date_text(early ? validity.from_ms : validity.until_ms, date);
    glbp_conditions_add(list, wording.code, finding);
}

/* Warns if the agent's certificate covers none of the names in http.hosts and http.url. One covered
 * name is enough: a proxy that re-encrypts uses another name than that of http.url, and http.hosts
 * may also list names for the admin address, which has no TLS. */
static void check_certificate_names(const struct glbp_config *config, struct glbp_conditions *list)
{
    for (size_t i = 0; i < config->http.hosts_n; i++)
        if (glbp_certificate_covers(config->http.certificate, config->http.hosts[i]))
            return;
    struct glbp_url url;
    if (config->http.url != NULL && glbp_url_split(config->http.url, &url) == 0 && url.https) {
        if (!glbp_certificate_covers(config->http.certificate, url.host))
            glbp_conditions_add(list, GLBP_COND_CERTIFICATE_NAME,
                                (struct glbp_finding){.subject = url.host});
    } else if (config->http.hosts_n > 0) {
        glbp_conditions_add(list, GLBP_COND_CERTIFICATE_NAME,
                            (struct glbp_finding){.subject = config->http.hosts[0],
                                                  .variant = GLBP_VARIANT_HOSTS_NOT_COVERED});
    }
}

void glbp_diagnose_tls(const struct glbp_facts *facts, struct glbp_conditions *list)
{
    static const struct wording wording = {.code = GLBP_COND_CERTIFICATE,
                                           .expired = GLBP_VARIANT_TLS_EXPIRED,
                                           .not_yet_valid = GLBP_VARIANT_TLS_NOT_YET_VALID};
    const struct glbp_certificate *certificate = facts->config->http.certificate;
    if (certificate == NULL)
        return;
    check_certificate_names(facts->config, list);
    if (facts->renewal_error[0] != '\0')
        glbp_conditions_add(list, GLBP_COND_CERTIFICATE_REJECTED,
                            (struct glbp_finding){.detail = facts->renewal_error});
    check_validity((struct glbp_validity){certificate->from_ms, certificate->until_ms},
                   facts->now.wall_ms, wording,
                   (struct glbp_finding){.subject = certificate->cert_path}, list);
}

/* Checks the validity period of the certificate that check `index` received. The condition's
 * subject is the host name, so several checks of one name cause one condition. */
static void check_own_gateway(const struct glbp_group_facts *group, size_t index, uint64_t wall_ms,
                              struct glbp_conditions *list)
{
    static const struct wording wording = {.code = GLBP_COND_GATEWAY_CERTIFICATE,
                                           .expired = GLBP_VARIANT_GATEWAY_EXPIRED,
                                           .not_yet_valid = GLBP_VARIANT_GATEWAY_NOT_YET_VALID};
    struct glbp_validity validity = group->checks[index].certificate;
    const char *name = group->section->checks[index].server_name;
    struct glbp_url url;
    if (name == NULL && glbp_url_split(group->config->url, &url) == 0)
        name = url.host;
    if (validity.until_ms != 0 && name != NULL)
        check_validity(validity, wall_ms, wording,
                       (struct glbp_finding){.group = group->config->name, .subject = name}, list);
}

static bool any_check_down(const struct glbp_group_facts *group)
{
    for (size_t i = 0; i < group->checks_n; i++)
        if (group->checks[i].known && !group->checks[i].up)
            return true;
    return false;
}

/* Reports a check that is up, but whose TLS handshake fails or yields a certificate for another
 * name. A failed handshake is secondary while another check is down, because a server that hangs
 * causes both. */
static void check_handshake(const struct glbp_group_facts *group, size_t index,
                            struct glbp_conditions *list)
{
    const struct glbp_check_view *check = &group->checks[index];
    const char *name = group->section->checks[index].server_name;
    if (check->handshake == GLBP_HANDSHAKE_FINE || name == NULL || !check->up)
        return;
    bool fails = check->handshake == GLBP_HANDSHAKE_FAILS;
    char label[GLBP_SUBJECT_LABEL_SIZE];
    glbp_conditions_add(
        list, GLBP_COND_HANDSHAKE,
        (struct glbp_finding){.group = group->config->name,
                              .subject = check->name,
                              .label = glbp_check_label(group->section, index, label),
                              .variant = fails ? GLBP_VARIANT_NONE : GLBP_VARIANT_OTHER_NAME,
                              .detail = fails ? check->last : name,
                              .secondary = fails && any_check_down(group)});
}

/* Reports the other gateways whose certificates have expired. It reads the flag from their hellos,
 * not from the table, so it also works under a leader that ignores the flag. */
static void check_other_gateways(const struct glbp_group_facts *group, struct glbp_conditions *list)
{
    for (size_t i = 0; i < group->status.members_n; i++) {
        const struct glbp_member_view *member = &group->members[i];
        const struct glbp_gateway *gateway = glbp_pool_find(group->table, member->node);
        if (!glbp_has_flag(&member->report, GLBP_FLAG_EXPIRED) || gateway == NULL ||
            !glbp_pool_alive(gateway))
            continue;
        bool has_traffic = glbp_pool_weight(group->table, gateway) > 0;
        glbp_conditions_add(list, GLBP_COND_CERTIFICATE_EXPIRED,
                            (struct glbp_finding){.group = group->config->name,
                                                  .node = member->node,
                                                  .variant = has_traffic
                                                                 ? GLBP_VARIANT_EXPIRED_IN_ROTATION
                                                                 : GLBP_VARIANT_NONE});
    }
}

void glbp_diagnose_gateway_certificate(const struct glbp_group_facts *group, struct glbp_now now,
                                       struct glbp_conditions *list)
{
    for (size_t i = 0; i < group->checks_n && i < group->section->checks_n; i++) {
        check_own_gateway(group, i, now.wall_ms, list);
        check_handshake(group, i, list);
    }
    check_other_gateways(group, list);
}
