/* The runner's loop: exchanges reports for views with the agent, and carries out the decisions. */
#include "agent/modes/apply/apply.h"

#include <errno.h>
#include <poll.h>
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <syslog.h>
#include <unistd.h>

#include "agent/base/clock.h"
#include "agent/base/log.h"
#include "agent/base/random.h"
#include "agent/cli/format.h"
#include "agent/modes/apply/call.h"
#include "agent/modes/entry/report.h"
#include "agent/modes/service/agent_client.h"
#include "agent/modes/service/signals.h"

#define REPORT_MS 1000
#define NOTE_SIZE 512

struct runner {
    const struct glbp_apply_options *options;
    uint64_t started_ms;
    uint64_t report_due_ms;
    bool accepted, refused; /* the agent has accepted a report; it refused the first one */
    /* A `get` is judged by a view that was requested after it ended (rule E1). */
    enum { RESULT_NONE, RESULT_NEEDS_VIEW, RESULT_VIEW_REQUESTED } result;
    bool set_failed;      /* report.failure is that of a `set` */
    char note[NOTE_SIZE]; /* the state that was logged last */
    struct glbp_entry_report report;
    struct glbp_apply_call call;
    struct glbp_agent_client agent;
    struct glbp_entry entry;
    struct glbp_entry_view view;
    struct glbp_values have;
};

/* Logs a state, unless it is the one that was logged last. */
static void note(struct runner *runner, int severity, const char *first, const char *second)
{
    char text[NOTE_SIZE];
    (void)snprintf(text, sizeof(text), "%s%s", first, second);
    if (strcmp(text, runner->note) != 0)
        glbp_log(severity, "ENTRY", "%s", text);
    memcpy(runner->note, text, strlen(text) + 1);
}

/* ---- results of calls ---- */

/* ret: GLBP_ENTRY_PROBLEM_SIZE bytes. */
static const char *describe_wrong(const struct glbp_entry *entry, char *ret)
{
    static const char *const reasons[] = {
        [GLBP_DELAY_NONE] = "this host writes it",
        [GLBP_DELAY_TURN] = "hosts ahead in line write first",
        [GLBP_DELAY_MINORITY] = "this host may be isolated, so it waits three more turns",
        [GLBP_DELAY_SECOND_READ] = "without a quorum, this host reads it again first",
        [GLBP_DELAY_RIVAL] = "a host that this one cannot reach undid its write",
        [GLBP_DELAY_LONE] = "this host has never met another, and does not know that value",
        [GLBP_DELAY_UNLABELLED] = "that value may belong to a host that lacks the label: ",
        [GLBP_DELAY_PROVIDER] = "the last write has not taken effect, or get does not show it",
        [GLBP_DELAY_GRACE] = "the failing gateway gets a few seconds to recover",
    };
    const char *reason = entry->holder_flaps && entry->delay == GLBP_DELAY_NONE
                             ? "its gateway failed twice within a minute, so this host writes it"
                             : reasons[entry->delay];
    char have[GLBP_VALUES_TEXT_SIZE], want[GLBP_VALUES_TEXT_SIZE];
    (void)snprintf(ret, GLBP_ENTRY_PROBLEM_SIZE, "it is %.64s, not %.64s; %.70s%.40s",
                   glbp_values_text(&entry->have, have), glbp_values_text(&entry->want, want),
                   reason, entry->delay == GLBP_DELAY_UNLABELLED ? entry->view.unlabelled : "");
    return ret;
}

static void note_failure(struct runner *runner, bool is_set, const char *why)
{
    struct glbp_entry_report *report = &runner->report;
    bool started = runner->call.result >= 0;
    (void)snprintf(report->failure, sizeof(report->failure), "%s failed: %.100s%s%s",
                   is_set ? "set" : "get", started ? "" : runner->options->program[0],
                   started ? "" : " ", why);
    report->failures++;
    runner->set_failed = is_set;
    note(runner, LOG_WARNING, report->failure, "");
}

/* A pipe hides the exit code of its first command, so stderr may have the true cause. */
static void note_bad_output(struct runner *runner, const char *error)
{
    char why[GLBP_VALUES_ERROR_SIZE + GLBP_PROGRAM_TEXT_SIZE + sizeof(" ()")];
    (void)snprintf(why, sizeof(why), "%s (%s)", error, runner->call.text);
    note_failure(runner, false, why);
}

static void take_get(struct runner *runner, uint64_t now_ms)
{
    struct glbp_apply_call *call = &runner->call;
    struct glbp_entry *entry = &runner->entry;
    char err[GLBP_VALUES_ERROR_SIZE], text[GLBP_ENTRY_PROBLEM_SIZE];
    bool valid =
        call->result == 0 && glbp_values_parse(entry->options.mode, call->program.output,
                                               call->program.output_len, &runner->have, err);
    bool writes = glbp_entry_read(entry, valid ? &runner->have : NULL, now_ms);
    runner->result = RESULT_NONE;
    runner->report_due_ms = 0;

    if (!valid) {
        if (call->result == 0)
            note_bad_output(runner, err);
        else
            note_failure(runner, false, call->text);
        return;
    }

    (void)glbp_values_text(&runner->have, runner->report.values);
    if (!runner->set_failed || entry->reading == GLBP_READING_RIGHT)
        runner->report.failure[0] = '\0';
    if (entry->reading == GLBP_READING_RIGHT)
        note(runner, LOG_NOTICE, "the entry is right: ", runner->report.values);
    else if (entry->reading == GLBP_READING_WRONG)
        note(runner, LOG_NOTICE, "the entry is wrong: ", describe_wrong(entry, text));

    if (writes) {
        runner->report.writes++;
        glbp_apply_call_start(call, &entry->want);
    }
}

static void take_call(struct runner *runner, uint64_t now_ms)
{
    struct glbp_apply_call *call = &runner->call;
    char values[GLBP_VALUES_TEXT_SIZE];
    glbp_apply_call_finish(call);
    runner->report_due_ms = 0;
    if (runner->entry.call == GLBP_CALL_GET) {
        runner->result = RESULT_NEEDS_VIEW;
        return;
    }
    glbp_entry_wrote(&runner->entry, call->result == 0, now_ms);
    if (call->result != 0) {
        note_failure(runner, true, call->text);
        return;
    }
    runner->report.failure[0] = '\0';
    note(runner, LOG_NOTICE, "set ", glbp_values_text(&runner->entry.written, values));
}

/* ---- the agent ---- */

static void send_report(struct runner *runner, uint64_t now_ms)
{
    struct glbp_entry_report *report = &runner->report;
    report->uptime_ms = now_ms - runner->started_ms;
    report->reading = runner->entry.reading;
    report->vacated_for = runner->entry.vacated_for;
    report->overdue[0] = '\0';
    if (glbp_entry_is_overdue(&runner->entry, now_ms))
        (void)describe_wrong(&runner->entry, report->overdue);
    glbp_agent_client_send(&runner->agent,
                           json_pack("{ss, ss, so}", "cmd", "apply", "group",
                                     runner->options->group, "report",
                                     glbp_entry_report_encode(report)),
                           now_ms);
    runner->report_due_ms = now_ms + REPORT_MS;
    if (runner->result == RESULT_NEEDS_VIEW)
        runner->result = RESULT_VIEW_REQUESTED;
}

static void lose_view(struct runner *runner, const char *what, const char *why)
{
    glbp_entry_view_block(GLBP_OBSTACLE_NO_AGENT, &runner->view);
    glbp_entry_see(&runner->entry, &runner->view, glbp_clock_mono_ms());
    note(runner, LOG_WARNING, what, why);
}

static void take_response(struct runner *runner, json_t *response)
{
    if (!glbp_entry_view_decode(json_object_get(response, "result"), &runner->view)) {
        lose_view(runner, "the agent refuses the runner: ", glbp_fmt_text(response, "error"));
        runner->refused = !runner->accepted;
        return;
    }
    runner->accepted = true;
    glbp_entry_see(&runner->entry, &runner->view, glbp_clock_mono_ms());
    if (runner->view.obstacle == GLBP_OBSTACLE_NO_LABEL)
        note(runner, LOG_ERR, "waiting: groups[].labels of this host has no valid value for ",
             runner->options->label);
    else if (runner->view.obstacle != GLBP_OBSTACLE_NONE)
        note(runner, LOG_NOTICE, "waiting: ", glbp_entry_obstacle_text(runner->view.obstacle));
}

static void step(struct runner *runner, uint64_t now_ms)
{
    struct glbp_agent_client *agent = &runner->agent;
    if (glbp_agent_client_poll(agent, now_ms))
        runner->report_due_ms = 0;
    json_t *response = glbp_agent_client_receive(agent, now_ms);
    if (response != NULL) {
        take_response(runner, response);
        if (runner->result == RESULT_VIEW_REQUESTED)
            take_get(runner, now_ms);
        json_decref(response);
    }
    if (!glbp_agent_client_is_connected(agent)) {
        lose_view(runner,
                  "waiting: the agent's control socket is not reachable: ", strerror(agent->error));
        if (runner->result != RESULT_NONE)
            take_get(runner, now_ms);
    } else if (!agent->waiting && now_ms >= runner->report_due_ms) {
        send_report(runner, now_ms);
    }
    if (glbp_entry_poll(&runner->entry, now_ms))
        glbp_apply_call_start(&runner->call, NULL);
}

/* ---- the loop ---- */

static int timeout_ms(const struct runner *runner)
{
    const struct glbp_agent_client *agent = &runner->agent;
    bool idle = glbp_agent_client_is_connected(agent) && !agent->waiting;
    uint64_t now_ms = glbp_clock_mono_ms();
    uint64_t due_ms = MIN(idle ? runner->report_due_ms : agent->deadline_ms,
                          glbp_entry_deadline_ms(&runner->entry));
    return due_ms > now_ms ? (int)(due_ms - now_ms) : 0;
}

static void serve(struct runner *runner, int signal_fd)
{
    for (;;) {
        step(runner, glbp_clock_mono_ms());
        struct pollfd fds[] = {
            {.fd = signal_fd, .events = POLLIN},
            {.fd = runner->call.done_fd, .events = POLLIN},
            {.fd = runner->agent.events_fd, .events = POLLIN},
            {.fd = runner->agent.waiting ? runner->agent.requests_fd : -1, .events = POLLIN},
        };
        if (runner->refused)
            return;
        (void)poll(fds, countof(fds), timeout_ms(runner));
        if (fds[0].revents != 0)
            return;
        if (fds[1].revents != 0)
            take_call(runner, glbp_clock_mono_ms());
    }
}

/* Without this, the agent would warn about a runner that has crashed (rule E10). */
static void sign_off(struct runner *runner)
{
    glbp_agent_client_discard_response(&runner->agent);
    runner->report.exiting = true;
    if (glbp_agent_client_is_connected(&runner->agent))
        send_report(runner, glbp_clock_mono_ms());
    glbp_agent_client_discard_response(&runner->agent);
    glbp_log(LOG_NOTICE, "ENTRY", "runner %s exits; the entry stays as it is", runner->report.name);
}

static void init(struct runner *runner, const struct glbp_apply_options *options)
{
    struct glbp_entry_report *report = &runner->report;
    runner->options = options;
    runner->started_ms = glbp_clock_mono_ms();
    (void)snprintf(report->name, sizeof(report->name), "%s", options->name);
    (void)snprintf(report->label, sizeof(report->label), "%s", options->label);
    report->instance = (uint64_t)glbp_random_below(1U << 26) << 26 | glbp_random_below(1U << 26);
    report->mode = options->entry.mode;
    report->ttl_s = options->ttl_s;
    glbp_entry_init(&runner->entry, &options->entry);
    glbp_agent_client_init(&runner->agent, options->socket);
}

enum glbp_ctl_exit glbp_apply(const struct glbp_apply_options *options)
{
    static struct runner runner; /* large, but mostly untouched */
    init(&runner, options);
    int signal_fd = glbp_signals_watch();
    if (!glbp_apply_call_init(&runner.call, options) || signal_fd < 0 ||
        glbp_log_start(LOG_INFO, false) != 0) {
        fprintf(stderr, "glbpctl: apply cannot start: %s\n", strerror(errno));
        glbp_apply_call_fini(&runner.call);
        return GLBP_CTL_REFUSED;
    }
    glbp_log(LOG_NOTICE, "ENTRY", "runner %s started for group %s with %s; agent at %s",
             options->name, options->group, options->program[0], options->socket);
    serve(&runner, signal_fd);
    glbp_apply_call_fini(&runner.call);
    if (!runner.refused)
        sign_off(&runner);
    glbp_agent_client_fini(&runner.agent);
    glbp_log_stop();
    close(signal_fd);
    return runner.refused ? GLBP_CTL_REFUSED : GLBP_CTL_DONE;
}
