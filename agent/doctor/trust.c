/* Finds the CA files of the agent's checks, and explains a failed verification. */
#include "agent/doctor/trust.h"

#include <stdio.h>
#include <string.h>

#include "agent/base/clock.h"
#include "agent/base/libcurl.h"
#include "agent/base/url.h"
#include "agent/config/certificate.h"
#include "agent/doctor/doctor.h"

#define UNVERIFIED                                                                                 \
    "this host cannot verify its certificate (%s). Either the server omits an intermediate "       \
    "certificate: install the full chain. "

static bool contains(const json_t *array, const json_t *value)
{
    for (size_t i = 0; i < json_array_size(array); i++)
        if (json_equal(json_array_get(array, i), value))
            return true;
    return false;
}

void glbp_doctor_collect_ca_files(json_t *ca_files, const json_t *status)
{
    const json_t *groups = json_object_get(status, "groups");
    for (size_t i = 0; i < json_array_size(groups); i++) {
        const json_t *checks = json_object_get(json_array_get(groups, i), "checks");
        for (size_t k = 0; k < json_array_size(checks); k++) {
            json_t *ca = json_object_get(json_array_get(checks, k), "ca");
            if (json_is_string(ca) && !contains(ca_files, ca))
                json_array_append(ca_files, ca);
        }
    }
}

/* Reports what makes browsers reject the certificate whichever CA they trust. Returns false if
 * there is no such flaw. */
static bool report_flaw(json_t *findings, const char *where,
                        const struct glbp_doctor_request *reply)
{
    const char *pem = glbp_curl_server_certificate(reply->easy);
    struct glbp_url url;
    uint64_t from_ms, until_ms, now_ms = glbp_clock_now().wall_ms;
    if (pem == NULL || glbp_url_split(reply->url, &url) != 0 ||
        !glbp_certificate_validity(pem, strlen(pem), &from_ms, &until_ms))
        return false;

    if (!glbp_certificate_pem_covers(pem, strlen(pem), url.host))
        glbp_doctor_add_finding(findings, where,
                                "browsers reject its certificate (it is for another name): install "
                                "one for %s, or correct the DNS record",
                                url.host);
    else if (now_ms < from_ms || now_ms >= until_ms)
        glbp_doctor_add_finding(findings, where,
                                "browsers reject its certificate (it %s): replace it, unless this "
                                "host's clock is wrong",
                                now_ms < from_ms ? "is not valid yet" : "has expired");
    else
        return false;
    return true;
}

/* libcurl has one code for all faults of a certificate, and shows only one that it has accepted. */
bool glbp_doctor_explain_rejection(json_t *findings, const char *where,
                                   const struct glbp_doctor_request *request)
{
    if (!glbp_doctor_request_is_rejected(request))
        return false;

    struct glbp_doctor_request again = {.head = true, .certificate = GLBP_DOCTOR_ACCEPT_ANY};
    snprintf(again.url, sizeof(again.url), "%s", request->url);
    glbp_doctor_request_all(&again, 1);
    bool has_flaw = report_flaw(findings, where, &again);
    glbp_doctor_request_fini(&again);
    if (has_flaw)
        return true;

    if (request->ca_error[0] != '\0')
        glbp_doctor_add_finding(findings, where,
                                UNVERIFIED "Or its issuer is unknown, because a CA file is "
                                           "missing, unreadable or damaged (%s): check that file, "
                                           "or run doctor with sudo",
                                request->distrust, request->ca_error);
    else
        glbp_doctor_add_finding(findings, where,
                                UNVERIFIED "Or the issuer is a private CA: if your users' browsers "
                                           "trust it, add it to this host's CAs, or name its file "
                                           "in the ca of an HTTPS check",
                                request->distrust);
    return true;
}
