/* The service's loop: watches nginx, and exchanges reports for requests with the agent. */
#include "agent/modes/handover/service.h"

#include <errno.h>
#include <poll.h>
#include <stdcountof.h>
#include <string.h>
#include <sys/param.h>
#include <syslog.h>
#include <unistd.h>

#include "agent/base/clock.h"
#include "agent/base/log.h"
#include "agent/cli/format.h"
#include "agent/modes/handover/nginx.h"
#include "agent/modes/service/agent_client.h"
#include "agent/modes/service/signals.h"

#define REPORT_MS 1000
#define WATCH_MS  20 /* between looks at a reload in progress */
#define NOTE_SIZE 512

struct service {
    struct glbp_agent_client agent;
    struct glbp_nginx nginx;
    struct glbp_reloader reloader;
    struct glbp_handover_request request;
    uint64_t report_due_ms;
    char note[NOTE_SIZE]; /* the state that was logged last */
};

/* Logs a state, unless it is the one that was logged last. The agent warns if it lasts. */
static void note(struct service *service, const char *first, const char *second)
{
    char text[NOTE_SIZE];
    (void)snprintf(text, sizeof(text), "%s%s", first, second);
    if (strcmp(text, service->note) != 0)
        glbp_log(LOG_NOTICE, "HANDOVER", "%s", text);
    memcpy(service->note, text, strlen(text) + 1);
}

static void note_state(struct service *service)
{
    static const char *const texts[] = {
        [GLBP_NGINX_READY] = "ready to reload nginx",
        [GLBP_NGINX_CROWDED] = "ready to reload nginx, but its old workers are piling up",
        [GLBP_NGINX_FULL] = "nginx has too many old workers, so only a drain reloads it",
        [GLBP_NGINX_UNCONFIRMED] = "nginx did not reload in time; see nginx -t and its error log",
        [GLBP_NGINX_INACCESSIBLE] = "cannot reload nginx: ",
        [GLBP_NGINX_ABSENT] = "waiting for nginx: ",
    };
    const struct glbp_handover_report *report = &service->reloader.report;
    note(service, texts[report->state],
         report->state >= GLBP_NGINX_INACCESSIBLE ? report->detail : "");
}

static void watch_nginx(struct service *service, uint64_t now_ms)
{
    struct glbp_reloader *reloader = &service->reloader;
    const struct glbp_handover_report before = reloader->report;
    struct glbp_nginx_census census;
    glbp_nginx_count(&service->nginx, &census);
    bool signals = glbp_reloader_step(reloader, &census, &service->request, now_ms);
    reloader->report.master_pid =
        census.state == GLBP_NGINX_READY ? (uint32_t)service->nginx.pid : 0;
    if (reloader->report.confirmed != before.confirmed)
        glbp_log(LOG_NOTICE, "HANDOVER", "nginx has reloaded");
    if (reloader->report.confirmed != before.confirmed || reloader->report.state != before.state)
        service->report_due_ms = 0;
    int result = signals ? glbp_nginx_reload(&service->nginx) : 0;
    if (result != 0)
        glbp_log(LOG_WARNING, "HANDOVER", "cannot signal nginx: %s", strerror(-result));
}

static void send_report(struct service *service, uint64_t now_ms)
{
    json_t *report = glbp_handover_report_encode(&service->reloader.report);
    glbp_agent_client_send(&service->agent,
                           json_pack("{ss, so}", "cmd", "handover", "report", report), now_ms);
    service->report_due_ms = now_ms + REPORT_MS;
}

/* A request is acted on only in the step that receives it, so none is ever out of date. */
static void step(struct service *service, uint64_t now_ms)
{
    struct glbp_agent_client *agent = &service->agent;
    if (glbp_agent_client_poll(agent, now_ms))
        service->report_due_ms = 0;
    json_t *response = glbp_agent_client_receive(agent, now_ms);
    service->request.number = 0;
    bool accepted =
        glbp_handover_request_decode(json_object_get(response, "result"), &service->request);
    watch_nginx(service, now_ms);
    if (accepted)
        note_state(service);
    else if (response != NULL)
        note(service, "waiting: the agent refuses the service: ", glbp_fmt_text(response, "error"));
    json_decref(response);

    if (!glbp_agent_client_is_connected(agent))
        note(service,
             "waiting: the agent's control socket is not reachable: ", strerror(agent->error));
    else if (!agent->waiting && now_ms >= service->report_due_ms)
        send_report(service, now_ms);
}

static int timeout_ms(const struct service *service)
{
    const struct glbp_agent_client *agent = &service->agent;
    bool idle = glbp_agent_client_is_connected(agent) && !agent->waiting;
    uint64_t now_ms = glbp_clock_mono_ms();
    uint64_t due_ms = idle ? service->report_due_ms : agent->deadline_ms;
    if (glbp_reloader_is_waiting(&service->reloader, now_ms))
        due_ms = MIN(due_ms, now_ms + WATCH_MS);
    return due_ms > now_ms ? (int)(due_ms - now_ms) : 0;
}

static void serve(struct service *service, int signal_fd)
{
    for (;;) {
        step(service, glbp_clock_mono_ms());
        struct pollfd fds[] = {
            {.fd = signal_fd, .events = POLLIN},
            {.fd = service->agent.events_fd, .events = POLLIN},
            {.fd = service->agent.waiting ? service->agent.requests_fd : -1, .events = POLLIN},
        };
        (void)poll(fds, countof(fds), timeout_ms(service));
        if (fds[0].revents != 0)
            return;
    }
}

/* Without this, the agent would warn about a service that has crashed (rule H5). */
static void sign_off(struct service *service)
{
    glbp_agent_client_discard_response(&service->agent);
    service->reloader.report.exiting = true;
    if (glbp_agent_client_is_connected(&service->agent))
        send_report(service, glbp_clock_mono_ms());
    glbp_agent_client_discard_response(&service->agent);
}

enum glbp_ctl_exit glbp_handover_run_service(const char *socket, const char *pid_file)
{
    static struct service service; /* large, but mostly untouched */
    int signal_fd = glbp_signals_watch();
    if (signal_fd < 0 || glbp_log_start(LOG_INFO, false) != 0) {
        fprintf(stderr, "glbpctl: handover cannot start: %s\n", strerror(errno));
        return GLBP_CTL_REFUSED;
    }
    glbp_agent_client_init(&service.agent, socket);
    glbp_nginx_init(&service.nginx, pid_file);
    glbp_log(LOG_NOTICE, "HANDOVER", "started for the nginx of %s; agent at %s", pid_file, socket);
    serve(&service, signal_fd);
    sign_off(&service);
    glbp_nginx_fini(&service.nginx);
    glbp_agent_client_fini(&service.agent);
    glbp_log_stop();
    close(signal_fd);
    return GLBP_CTL_DONE;
}
