/* Keeps the last result of each check, counts its outages, and logs its changes. */
#include <stdio.h>
#include <stdlib.h>
#include <syslog.h>

#include "agent/base/clock.h"
#include "agent/base/log_line.h"
#include "agent/check/identity.h"
#include "agent/daemon/inside.h"

/* Copies a check's results across a reload. If the reload changed its request, the check keeps its
 * verdict, but not the 429s and outages of the former request. */
static void carry_over(struct glbp_track *track, const struct glbp_track *old, bool same_request)
{
    *track = *old;
    if (same_request)
        return;
    track->view.rate_limited_ms = 0;
    track->view.recent_outages = 0;
}

/* Creates one track per configured check, with the results that it had in `before`. */
static bool rebuild_tracks(struct glbp_agent *agent, size_t index, const struct glbp_config *before)
{
    struct glbp_agent_group *group = &agent->groups[index];
    const struct glbp_group_section *section = group->section;
    struct glbp_track *tracks = calloc(section->checks_n + 1, sizeof(*tracks));
    struct glbp_check_view *views = calloc(section->checks_n + 1, sizeof(*views));
    if (tracks == NULL || views == NULL) {
        free(tracks);
        free(views);
        return false;
    }

    for (size_t i = 0; i < section->checks_n; i++) {
        size_t known =
            before != NULL ? glbp_check_find(&before->groups[index], section, i) : SIZE_MAX;
        if (known < group->tracks_n)
            carry_over(&tracks[i], &group->tracks[known],
                       glbp_check_is_same_request(&before->groups[index].checks[known],
                                                  &section->checks[i]));
        (void)snprintf(tracks[i].name, sizeof(tracks[i].name), "%s", section->checks[i].name);
        tracks[i].view.name = tracks[i].name;
        tracks[i].view.last = tracks[i].last;
        tracks[i].view.last_failure = tracks[i].last_failure;
    }

    free(group->tracks);
    free(agent->check_views[index]);
    group->tracks = tracks;
    group->tracks_n = section->checks_n;
    agent->check_views[index] = views;
    return true;
}

bool glbp_agent_tracks_rebuild(struct glbp_agent *agent, const struct glbp_config *before)
{
    bool done = true;
    for (size_t i = 0; i < agent->groups_n; i++)
        done = rebuild_tracks(agent, i, before) && done;
    return done;
}

void glbp_agent_tracks_free(struct glbp_agent *agent)
{
    for (size_t i = 0; i < agent->groups_n; i++) {
        free(agent->groups[i].tracks);
        free(agent->check_views[i]);
    }
}

static const char *verdict_name(bool known, bool up)
{
    return !known ? "Unknown" : up ? "Up" : "Down";
}

/* Counts an outage when a run fails after one that passed. It does not wait for the verdict,
 * because a gateway may restart faster than `fall` runs take. Failures of a file check or during a
 * drain are planned, and do not count. */
static void count_outages(const struct glbp_agent_group *group, struct glbp_track *track,
                          const struct glbp_check_report *report)
{
    uint64_t now_ms = glbp_clock_mono_ms();
    bool begins = track->view.passed && !report->ok;
    track->view.passed = report->ok;
    glbp_check_view_expire(&track->view, now_ms);
    if (!begins)
        return;
    struct glbp_group_status status;
    glbp_group_status(group->group, &status);
    if (glbp_has_flag(&status.report, GLBP_FLAG_DRAINING) ||
        glbp_check_traits(report->section->checks[report->index].kind).reads_marker)
        return;
    track->view.outage_ms = now_ms;
    track->view.recent_outages++;
    track->view.failure_status = report->status;
    track->view.failure_fault = report->fault;
    (void)snprintf(track->last_failure, sizeof(track->last_failure), "%s", report->text);
}

static void store_result(struct glbp_track *track, const struct glbp_check_report *report,
                         bool same_request)
{
    track->view.known = report->verdict != GLBP_VERDICT_UNKNOWN;
    track->view.up = report->verdict == GLBP_VERDICT_UP;
    track->view.last_ms = glbp_clock_mono_ms();
    if (report->rate_limited && same_request)
        track->view.rate_limited_ms = track->view.last_ms;
    track->view.status = report->status;
    track->view.fault = report->fault;
    track->view.silent_ms = report->silent_ms;
    track->view.certificate = report->certificate;
    track->view.handshake = report->handshake;
    track->view.unresolved = report->unresolved;
    track->view.inconclusive = report->inconclusive;
    track->view.html_document = report->html_document;
    track->view.changes = report->changes;
    track->view.has_load = report->load.known;
    track->view.load = report->load.percent;
    (void)snprintf(track->last, sizeof(track->last), "%s", report->text);
}

/* Logs and publishes that the verdict or the load of check `index` differs from `before`. */
static void record_change(struct glbp_agent *agent, struct glbp_agent_group *group, size_t index,
                          const struct glbp_check_view *before)
{
    const struct glbp_track *track = &group->tracks[index];
    const struct glbp_group_config *config = glbp_group_config(group->group);
    int severity = track->view.up ? LOG_INFO : LOG_WARNING;
    char text[GLBP_LOG_TEXT_SIZE];
    char label[GLBP_SUBJECT_LABEL_SIZE];
    const char *name = glbp_check_label(group->section, index, label);
    bool only_load = before->known == track->view.known && before->up == track->view.up;
    if (only_load)
        (void)snprintf(text, sizeof(text), "check %s: %s", name, track->last);
    else
        (void)snprintf(text, sizeof(text), "check %s %s -> %s (%s)", name,
                       verdict_name(before->known, before->up),
                       verdict_name(track->view.known, track->view.up), track->last);

    char line[GLBP_LOG_LINE_SIZE];
    (void)snprintf(line, sizeof(line), "%s Grp %u %s", config->name, config->id, text);
    glbp_record_log(agent, glbp_record_subject(group, "check", track->name),
                    &(struct glbp_note){.severity = severity, .mnemonic = "TRACK", .text = line});
    glbp_log_line_check(glbp_clock_now().wall_ms, severity, config->name, config->id, track->name,
                        track->view.up, text, line);
    glbp_record_line(agent, (size_t)(group - agent->groups), GLBP_TOPIC_CHECK, line, !only_load);
    agent->snapshot_stale = true;
}

void glbp_agent_track(struct glbp_agent *agent, const struct glbp_check_report *report)
{
    struct glbp_agent_group *group = glbp_agent_group_by_id(agent, report->group_id);
    if (group == NULL)
        return;
    size_t index = glbp_check_find(group->section, report->section, report->index);
    if (index >= group->tracks_n)
        return;
    struct glbp_track *track = &group->tracks[index];

    /* The result may have been queued before a reload changed the check's request. It then counts
     * neither as an outage nor as a 429. */
    bool same_request = glbp_check_is_same_request(&report->section->checks[report->index],
                                                   &group->section->checks[index]);
    if (same_request)
        count_outages(group, track, report);

    const struct glbp_check_view before = track->view;
    store_result(track, report, same_request);
    if (report->changed)
        record_change(agent, group, index, &before);
}
