/*
 * Reloads the certificate of http.listen. Tools such as certbot replace it without notifying the
 * agent, so a job polls the file.
 */
#include <stdlib.h>
#include <syslog.h>

#include "agent/base/clock.h"
#include "agent/config/certificate.h"
#include "agent/daemon/inside.h"

/* The job that reads the certificate. Its thread owns it until on_renewed(). */
struct renewal {
    struct glbp_job job;
    struct glbp_agent *agent; /* not for the job's thread, which may outlive the agent */
    struct glbp_certificate *before, *after; /* counted references; `after` is NULL on error */
    struct glbp_certificate_error error;
};

static void renew(struct glbp_job *job)
{
    struct renewal *renewal = (struct renewal *)job;
    renewal->after = glbp_certificate_renew(renewal->before, &renewal->error);
    if (glbp_certificate_is_downgrade(renewal->before, renewal->after, glbp_clock_now().wall_ms)) {
        glbp_certificate_unref(renewal->after);
        renewal->after = NULL;
        renewal->error =
            (struct glbp_certificate_error){.why = "has expired: install a current certificate"};
    }
}

static void drop_renewal(struct glbp_job *job)
{
    struct renewal *renewal = (struct renewal *)job;
    glbp_certificate_unref(renewal->before);
    glbp_certificate_unref(renewal->after);
    free(renewal);
}

static void use_certificate(struct glbp_agent *agent, struct glbp_certificate *certificate)
{
    struct glbp_config *next = glbp_config_copy(agent->config);
    if (next != NULL) {
        glbp_certificate_unref(next->http.certificate);
        next->http.certificate = glbp_certificate_ref(certificate);
        if (glbp_agent_adopt(agent, next, agent->keychain)) {
            glbp_log(LOG_NOTICE, "CONFIG", "http.tls: the new certificate is in use");
            return;
        }
    }
    glbp_config_unref(next);
    glbp_log(LOG_WARNING, "MEMORY", "out of memory: cannot load the new certificate; will retry");
}

/* The certificate and key are not replaced atomically, so only a second failure is reported. */
static void on_renewed(struct glbp_job *job)
{
    struct renewal *renewal = (struct renewal *)job;
    struct glbp_agent *agent = renewal->agent;
    const struct glbp_certificate *before = renewal->before;
    char *why = agent->renewal.why;
    bool failed = agent->renewal.failed;
    agent->renewal.busy = false;
    agent->renewal.failed = renewal->after == NULL;
    why[0] = '\0';
    if (before == agent->config->http.certificate && !agent->stopping) { /* no reload in between */
        if (renewal->after == NULL && failed)
            (void)snprintf(why, sizeof(agent->renewal.why), "\"%s\" %s",
                           renewal->error.of_key ? before->key_path : before->cert_path,
                           renewal->error.why);
        else if (renewal->after != NULL && renewal->after != before)
            use_certificate(agent, renewal->after);
    }
    drop_renewal(job);
}

int glbp_agent_renew_init(struct glbp_agent *agent)
{
    return glbp_jobs_new(&agent->loop, drop_renewal, &agent->renewal.jobs);
}

void glbp_agent_renew_fini(struct glbp_agent *agent)
{
    if (agent->renewal.jobs != NULL)
        glbp_jobs_close(agent->renewal.jobs);
}

/* A read that hangs suspends the polling until it returns, so that at most one thread is stuck. A
 * reload still loads a new certificate meanwhile. */
void glbp_agent_renew(struct glbp_agent *agent)
{
    struct renewal *renewal;
    if (agent->config->http.certificate == NULL || agent->renewal.busy ||
        (renewal = calloc(1, sizeof(*renewal))) == NULL)
        return;
    renewal->job.work = renew;
    renewal->job.done = on_renewed;
    renewal->agent = agent;
    renewal->before = glbp_certificate_ref(agent->config->http.certificate);
    agent->renewal.busy = glbp_jobs_run(agent->renewal.jobs, &renewal->job) == 0;
    if (!agent->renewal.busy)
        drop_renewal(&renewal->job);
}
