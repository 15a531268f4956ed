/* Lasting warnings: problems that appear in `/status` and `/metrics` until they are resolved. */
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "agent/base/clock.h"
#include "agent/config/certificate.h"
#include "agent/daemon/inside.h"

#define CLOCK_JUMP_MS    2000
#define CLOCK_WARNING_MS 600000 /* how long a clock jump is reported */
#define PROBE_FRESH_MS   120000
#define HTTP_WARNING_MS  60000
#define RATE_LIMITED_MS  300000 /* outlasts the pause while a fresh quota is used up */
#define DYING_MS         10000  /* checks find a dead gateway within this time */

/* ---- the list ---- */

/* mnemonic: of the log lines of its start and end; NULL: both are logged elsewhere. */
static void warn(struct glbp_agent *agent, const char *mnemonic, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

static void warn(struct glbp_agent *agent, const char *mnemonic, const char *format, ...)
{
    struct glbp_warning warning = {.mnemonic = mnemonic};
    va_list args;
    va_start(args, format);
    (void)vsnprintf(warning.text, sizeof(warning.text), format, args);
    va_end(args);
    glbp_warnings_add(&agent->warnings, &warning);
}

/* For a problem that another module has already logged. */
static void warn_logged(struct glbp_agent *agent, const char *mnemonic, const char *prefix,
                        const char *text)
{
    struct glbp_warning warning = {.mnemonic = mnemonic, .logged = true};
    (void)snprintf(warning.text, sizeof(warning.text), "%s%s", prefix, text);
    glbp_warnings_add(&agent->warnings, &warning);
}

/* ---- problems reported by groups ---- */

/* For each problem: the events that begin and end it, and the value of `to` at its beginning. */
static const struct {
    enum glbp_event_kind begin, end;
    bool to;
} kinds[] = {
    {GLBP_EV_URL, GLBP_EV_URL, false},          {GLBP_EV_ONEWAY, GLBP_EV_ONEWAY, true},
    {GLBP_EV_MINORITY, GLBP_EV_MINORITY, true}, {GLBP_EV_DUPLICATE, GLBP_EV_DUPLICATE_OVER, false},
    {GLBP_EV_NOSOCKET, GLBP_EV_SOCKET, true},   {GLBP_EV_CONFIG_DIFFERS, GLBP_EVENT_KINDS, false},
};

static bool is_same(const struct glbp_problem *problem, const struct glbp_agent_group *group,
                    const struct glbp_event *event, enum glbp_event_kind begin)
{
    return problem->group == group && problem->event.kind == begin &&
           problem->event.reason == event->reason && strcmp(problem->event.node, event->node) == 0;
}

static void forget(struct glbp_agent *agent, size_t index)
{
    agent->problems_n--;
    agent->problems[index] = agent->problems[agent->problems_n];
}

void glbp_agent_note_problem(struct glbp_agent *agent, const struct glbp_agent_group *group,
                             const struct glbp_event *event)
{
    for (size_t k = 0; k < sizeof(kinds) / sizeof(kinds[0]); k++) {
        bool begins = event->kind == kinds[k].begin && (event->to != 0) == kinds[k].to;
        if (event->kind != kinds[k].begin && event->kind != kinds[k].end)
            continue;
        for (size_t i = agent->problems_n; i-- > 0;)
            if (is_same(&agent->problems[i], group, event, kinds[k].begin))
                forget(agent, i);
        if (begins && agent->problems_n < GLBP_WARNINGS)
            agent->problems[agent->problems_n++] =
                (struct glbp_problem){group, *event, glbp_clock_mono_ms(), false};
    }
}

/* No event reports that configs agree again, so compare them here. */
static bool still_differs(const struct glbp_group *group, const struct glbp_event *event,
                          const struct glbp_member_view *member)
{
    const struct glbp_group_config *config = glbp_group_config(group);
    if (event->reason == GLBP_WHY_TIMERS)
        return member->report.hello_ms != config->hello_ms ||
               member->report.hold_ms != config->hold_ms;
    if (event->reason == GLBP_WHY_URL)
        return strcmp(member->report.url, config->url) == 0;
    if (event->reason == GLBP_WHY_URL_FORBIDDEN)
        return !glbp_url_allowed(config, member->report.url);
    struct glbp_group_status status;
    glbp_group_status(group, &status);
    /* A table above our max_members never arrives. For other settings, see check_heads(). */
    return event->reason == GLBP_WHY_MAX_MEMBERS && strcmp(status.avg, event->node) == 0 &&
           glbp_stamp_cmp(&glbp_group_table(group)->stamp, &member->report.stamp) != 0;
}

/*
 * Whether a probe failed only because the gateway died before its own checks noticed. The URL is
 * then not at fault, but the next probe could take a minute to show that.
 */
static bool had_died(const struct glbp_problem *problem, const struct glbp_member_view *member,
                     struct glbp_now now)
{
    return problem->event.kind == GLBP_EV_URL &&
           !glbp_has_flag(&member->report, GLBP_FLAG_HEALTHY) &&
           now.mono_ms < problem->at_ms + DYING_MS;
}

/* Whether a problem has ended without an event, for example because its node is gone. */
static bool is_over(const struct glbp_problem *problem, struct glbp_now now)
{
    const struct glbp_group *group = problem->group->group;
    const struct glbp_event *event = &problem->event;
    struct glbp_group_status status;
    if (event->kind == GLBP_EV_MINORITY) { /* following a new leader ends this silently */
        glbp_group_status(group, &status);
        return !status.minority;
    }
    if (event->kind != GLBP_EV_URL && event->kind != GLBP_EV_ONEWAY &&
        event->kind != GLBP_EV_CONFIG_DIFFERS)
        return false;
    struct glbp_member_view member;
    for (size_t i = 0; glbp_group_member(group, now, i, &member); i++)
        if (strcmp(member.node, event->node) == 0)
            return !member.alive || had_died(problem, &member, now) ||
                   (event->kind == GLBP_EV_CONFIG_DIFFERS && !still_differs(group, event, &member));
    return true;
}

/* A node in Listen or below does not probe (rule G5), so its URL problems may be outdated. */
static bool is_known(const struct glbp_problem *problem)
{
    struct glbp_group_status status;
    glbp_group_status(problem->group->group, &status);
    return problem->event.kind != GLBP_EV_URL || status.state > GLBP_LISTEN;
}

/* Records the end of a trouble for which the protocol has no event. */
static void end_problem(struct glbp_agent *agent, const struct glbp_problem *problem,
                        const char *outcome)
{
    const struct glbp_event *event = &problem->event;
    struct glbp_warning warning = {.mnemonic = glbp_event_mnemonic(event->kind),
                                   .group = problem->group,
                                   .since_ms = problem->at_ms};
    memcpy(warning.node, event->node, sizeof(warning.node));
    int len = snprintf(warning.text, sizeof(warning.text),
                       "group %s: ", glbp_group_config(problem->group->group)->name);
    glbp_event_text(event, warning.text + len, sizeof(warning.text) - (size_t)len);
    glbp_warning_end(agent, &warning, glbp_record_event_subject(problem->group, event), outcome);
}

static void check_groups(struct glbp_agent *agent, struct glbp_now now)
{
    for (size_t i = agent->problems_n; i-- > 0;) {
        if (!is_over(&agent->problems[i], now))
            continue;
        if (agent->problems[i].event.reason != GLBP_WHY_HEAD) /* check_heads() takes it over */
            end_problem(agent, &agent->problems[i], "no longer applies");
        forget(agent, i);
    }
    for (size_t i = 0; i < agent->problems_n; i++) {
        struct glbp_problem *problem = &agent->problems[i];
        if (!is_known(problem) && !problem->unchecked)
            end_problem(agent, problem, "no longer checked");
        problem->unchecked = !is_known(problem);
        if (problem->unchecked)
            continue;
        char text[GLBP_EVENT_TEXT_SIZE];
        glbp_event_text(&problem->event, text, sizeof(text));
        warn(agent, NULL, "group %s: %s", glbp_group_config(problem->group->group)->name, text);
    }
}

/*
 * Warns of settings that differ from the leader's. With different group names, /pool/NAME would
 * fail at some agents.
 */
static void check_heads(struct glbp_agent *agent)
{
    for (size_t i = 0; i < agent->groups_n; i++) {
        const struct glbp_group *group = agent->groups[i].group;
        const struct glbp_group_config *config = glbp_group_config(group);
        const struct glbp_table *table = glbp_group_table(group);
        const struct glbp_head *head = &table->head;
        struct glbp_group_status status;
        glbp_group_status(group, &status);
        if (status.state == GLBP_ACTIVE || strcmp(table->stamp.avg, status.avg) != 0 ||
            table->stamp.term == 0)
            continue;
        if (head->load_balancing != config->load_balancing ||
            head->refresh_ms != config->refresh_ms || head->hold_ms != config->hold_ms)
            warn(agent, "CONFIG",
                 "group %s: load_balancing, refresh_ms or hold_ms differs from that of node %s, "
                 "the leader, whose values apply; use the same values on all hosts",
                 config->name, status.avg);
        if (strcmp(head->group_name, config->name) != 0)
            warn(agent, "CONFIG",
                 "group %s: node %s calls group %u %s: give it one name everywhere", config->name,
                 status.avg, config->id, table->head.group_name);
    }
}

/* Conditions under which a gateway may be in rotation without being healthy. */
static void check_health(struct glbp_agent *agent, const struct glbp_agent_group *group,
                         uint64_t mono_ms)
{
    const char *name = glbp_group_config(group->group)->name;
    if ((glbp_group_table(group->group)->head.flags & GLBP_HEAD_PANIC) != 0)
        warn(agent, NULL,
             "group %s: panic mode keeps unhealthy gateways in rotation; check what they all "
             "depend on",
             name);
    for (size_t i = 0; i < group->tracks_n; i++) {
        const struct glbp_track *track = &group->tracks[i];
        if (track->rate_limited_ms != 0 && mono_ms < track->rate_limited_ms + RATE_LIMITED_MS)
            warn(agent, "TRACK",
                 "group %s: check %s got 429, which counts as healthy and can hide failures; "
                 "exempt its path from rate limiting",
                 name, track->name);
    }
}

/* ---- problems that the agent detects ---- */

/* Names the nodes that lack the newest key, and so keep all from signing with it (rule T10). */
static void check_new_key(struct glbp_agent *agent, struct glbp_now now, uint32_t in_use)
{
    uint32_t newest = 0;
    for (size_t i = 0; i < agent->config->auth.keys_n; i++) {
        const struct glbp_key *key = &agent->config->auth.keys[i];
        if (key->id > newest && key->send_from_ms <= now.wall_ms &&
            now.wall_ms < key->send_until_ms)
            newest = key->id;
    }
    if (newest == in_use || glbp_agent_newest_key(agent) == GLBP_KEY_ANY)
        return;
    struct glbp_member_view member;
    for (size_t g = 0; g < agent->groups_n; g++) {
        const struct glbp_group *group = agent->groups[g].group;
        for (size_t i = 0; glbp_group_member(group, now, i, &member); i++)
            if (member.heard && member.report.key < newest)
                warn(agent, "CONFIG", "key %u is not in use yet: %s does not have it; add it there",
                     (unsigned)newest, member.node);
            else if (member.heard && member.report.key == newest &&
                     member.report.fingerprint != glbp_group_config(group)->fingerprint)
                warn(agent, "CONFIG",
                     "key %u is not in use yet: %s has a different key with that ID; copy the same "
                     "file to all hosts",
                     (unsigned)newest, member.node);
    }
}

static void check_keys(struct glbp_agent *agent, struct glbp_now now)
{
    struct glbp_keychain_status keys;
    glbp_keychain_status(agent->keychain, now.wall_ms, glbp_agent_newest_key(agent), &keys);
    if (agent->config->auth.keys_n == 0)
        warn(agent, "CONFIG", "no keys: any host that reaches this port can join; set auth.keys");
    else if (agent->config->auth.mode == GLBP_AUTH_PERMISSIVE)
        warn(agent, "CONFIG",
             "auth.mode is permissive: unauthenticated hosts can join; remove it once all nodes "
             "have a key");
    check_new_key(agent, now, keys.send_id);
    if (keys.send_stale)
        warn(agent, "CONFIG",
             "no key is currently valid for signing: using the last valid one; add a key");
    if (keys.accept_stale)
        warn(agent, "CONFIG",
             "no key is currently valid for verifying: still accepting the last valid one; add a "
             "key");
}

static void check_http(struct glbp_agent *agent)
{
    for (enum glbp_listener which = 0; agent->listeners != NULL && which < GLBP_LISTENERS;
         which++) {
        const char *text = glbp_listeners_error(agent->listeners, which);
        if (text != NULL)
            warn(agent, "HTTP", "%s", text);
    }
}

#define DATE_SIZE sizeof("2027-03-01")

/* Formats the date in UTC. */
static const char *date_text(uint64_t wall_ms, char buf[DATE_SIZE])
{
    time_t seconds = (time_t)(wall_ms / 1000);
    struct tm tm;
    return gmtime_r(&seconds, &tm) != NULL && strftime(buf, DATE_SIZE, "%F", &tm) > 0 ? buf : "?";
}

static void check_certificate(struct glbp_agent *agent, uint64_t wall_ms)
{
    const struct glbp_certificate *certificate = agent->config->http.certificate;
    if (certificate == NULL)
        return;
    if (agent->renewal.why[0] != '\0')
        warn(agent, "CONFIG", "http.tls: the old certificate stays in use: %s", agent->renewal.why);
    char date[DATE_SIZE];
    if (wall_ms < certificate->from_ms)
        warn(agent, "CONFIG",
             "http.tls: certificate is not valid before %s; check this host's clock and %s",
             date_text(certificate->from_ms, date), certificate->cert_path);
    else if (wall_ms >= certificate->until_ms)
        warn(agent, "CONFIG", "http.tls: certificate expired on %s; renew %s",
             date_text(certificate->until_ms, date), certificate->cert_path);
    else if (glbp_certificate_ends(certificate, wall_ms))
        warn(agent, "CONFIG", "http.tls: certificate expires on %s; renew %s",
             date_text(certificate->until_ms, date), certificate->cert_path);
}

static void check_clock(struct glbp_agent *agent, struct glbp_now now)
{
    int64_t offset_ms = (int64_t)now.wall_ms - (int64_t)now.mono_ms;
    int64_t jump_ms = offset_ms - agent->clock.offset_ms;
    if (agent->clock.offset_ms != 0 && llabs(jump_ms) >= CLOCK_JUMP_MS) {
        agent->clock.jump_ms = jump_ms;
        agent->clock.jumped_ms = now.mono_ms;
    }
    agent->clock.offset_ms = offset_ms;
    if (agent->clock.jump_ms != 0 && now.mono_ms < agent->clock.jumped_ms + CLOCK_WARNING_MS)
        warn(agent, "CLOCK",
             "the clock of this host jumped by %lld s: check its time synchronisation",
             (long long)(agent->clock.jump_ms + (agent->clock.jump_ms < 0 ? -500 : 500)) / 1000);
}

/* Warns of each HTTP limit that has recently rejected clients. */
static void check_clients(struct glbp_agent *agent, uint64_t mono_ms)
{
    static const char *const limits[GLBP_HTTP_LIMITS] = {
        "http.limits.connections", "http.limits.per_address",
        "http.limits.streams or http.limits.polls"};
    struct glbp_http_counters http;
    glbp_http_counters(agent->http, &http);
    const uint64_t refused[GLBP_HTTP_LIMITS] = {http.values[GLBP_HTTP_REFUSED_FULL],
                                                http.values[GLBP_HTTP_REFUSED_ADDRESS],
                                                http.values[GLBP_HTTP_REFUSED_QUOTA]};
    for (size_t i = 0; i < GLBP_HTTP_LIMITS; i++) {
        if (refused[i] != agent->limits[i].n)
            agent->limits[i].at_ms = mono_ms;
        agent->limits[i].n = refused[i];
        if (refused[i] != 0 && mono_ms < agent->limits[i].at_ms + HTTP_WARNING_MS)
            warn(agent, "HTTP",
                 "HTTP clients are being rejected: %s is reached; raise it, or find the source of "
                 "the load",
                 limits[i]);
    }
}

static void on_net_problem(void *ctx, const char *text)
{
    warn_logged(ctx, "NOSOCKET", "", text);
}

static void on_forwarder_warning(struct glbp_agent *agent, const struct glbp_agent_group *group,
                                 const char *text)
{
    warn(agent, "FORWARD", "group %s: %s", group->section->core.name, text);
}

void glbp_agent_update_warnings(struct glbp_agent *agent)
{
    struct glbp_now now = glbp_clock_now();
    if (agent->net != NULL) { /* first, because network problems cause many others */
        glbp_net_troubles(agent->net, on_net_problem, agent);
        glbp_agent_check_peers(agent, now);
    }
    check_keys(agent, now);
    check_http(agent);
    check_certificate(agent, now.wall_ms);
    check_clock(agent, now);
    if (agent->refused[0] != '\0')
        warn_logged(agent, "CONFIG",
                    "the last reload failed, and a restart may fail too: ", agent->refused);
    if (agent->restart_due)
        warn(agent, "CONFIG",
             "some configuration changes need a restart: glbpctl reload lists them");
    struct glbp_state_status state_file;
    glbp_state_status(agent->state, &state_file);
    if (state_file.error != 0)
        warn(agent, NULL,
             "the state file cannot be written: %s; check the free space and permissions of %s",
             strerror(state_file.error), agent->config->state_dir);
    if (agent->probe_failed_ms != 0 && now.mono_ms < agent->probe_failed_ms + PROBE_FRESH_MS)
        warn(agent, "TRACK", "cannot probe gateway URLs: check DNS, memory and file descriptors");
    if (agent->http != NULL)
        check_clients(agent, now.mono_ms);
    check_groups(agent, now);
    check_heads(agent);
    for (size_t i = 0; i < agent->groups_n; i++)
        check_health(agent, &agent->groups[i], now.mono_ms);
    for (size_t i = 0; i < agent->groups_n; i++)
        glbp_agent_forwarder_warnings(agent, &agent->groups[i], on_forwarder_warning);
    glbp_warnings_commit(agent);
}

uint32_t glbp_agent_newest_key(const struct glbp_agent *agent)
{
    uint32_t newest = GLBP_KEY_ANY;
    for (size_t i = 0; i < agent->groups_n; i++) {
        uint32_t key = glbp_group_newest_key(agent->groups[i].group);
        if (key < newest)
            newest = key;
    }
    return newest;
}
