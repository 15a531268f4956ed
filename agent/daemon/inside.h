/* The inside of the agent, shared by agent.c (start, signals, end), steps.c, input.c, output.c
 * (what a step asks for), view.c (what is shown), commands.c (glbpctl) and reload.c. Everything
 * here belongs to the protocol thread. */
#ifndef GLBP_INSIDE_H
#define GLBP_INSIDE_H

#include <uv.h>

#include "agent/base/job.h"
#include "agent/base/log_throttle.h"
#include "agent/check/checks.h"
#include "agent/config/config.h"
#include "agent/control/control.h"
#include "agent/daemon/history.h"
#include "agent/daemon/listeners.h"
#include "agent/daemon/record.h"
#include "agent/daemon/warning_list.h"
#include "agent/net/net.h"
#include "agent/state/state.h"
#include "proto/core.h"
#include "proto/wire/envelope.h"

#define GLBP_TRACK_NAME_SIZE 64
#define GLBP_RELOAD_WAITERS  GLBP_CONTROL_CONNECTIONS

/* The last result of one check, for /status. */
struct glbp_track {
    char name[GLBP_TRACK_NAME_SIZE];
    char last[128], last_failure[128];
    bool passed;                 /* the last run */
    uint64_t outage_ms;          /* when the last outage began */
    uint64_t rate_limited_ms;    /* when it last got a 429; 0 never */
    struct glbp_check_view view; /* its strings are those above */
};

struct glbp_agent_group {
    struct glbp_group *group; /* heap: the storage of glbp_group_init() */
    const struct glbp_group_section *section;
    bool renews; /* the checks are told to look again, and what they say is older */
    size_t tracks_n;
    struct glbp_track *tracks;
    uint64_t url_mismatches;
    struct glbp_history history;
    struct {
        bool has_route;              /* of the first virtual address */
        struct glbp_holders holders; /* the last report */
        uint64_t until_ms;           /* when that report expires */
    } forwarder;
};

struct glbp_reload_waiters {
    size_t n;
    uint64_t tokens[GLBP_RELOAD_WAITERS];
};

/* One reload at a time: the file is read by a thread that may hang. */
struct glbp_reload {
    struct glbp_jobs *jobs;
    uv_timer_t limit;
    enum { GLBP_RELOAD_NONE, GLBP_RELOAD_READING, GLBP_RELOAD_HUNG } state;
    bool again; /* asked for once more after the file may have been read … */
    struct glbp_reload_waiters now, next; /* … by the next */
};

/* Each cause has its own limit of one line in 10 s. */
struct glbp_reject_log {
    struct glbp_log_limit limits[GLBP_REJECT_COUNT_];
    uint64_t last_ms[GLBP_REJECT_COUNT_]; /* of the last rejection; 0 once their end is logged */
};

/* A node that signs but is not believed yet, and may be in no list of peers: it is sent to until it
 * is a member. */
struct glbp_newcomer {
    struct glbp_addr addr;
    uint64_t until_ms;
};

#define GLBP_NEWCOMERS     8
#define GLBP_MISSING_PEERS 8 /* reported at one time */
#define GLBP_HTTP_LIMITS   3 /* that refuse clients */

/* What a group said is wrong, until it says that it is over. */
struct glbp_trouble {
    const struct glbp_agent_group *group;
    struct glbp_event event;
    uint64_t at_ms;
    bool unchecked; /* the log has reported that this node no longer checks it */
};

struct glbp_agent {
    uv_loop_t loop;
    const struct glbp_config *config;
    struct glbp_keychain *keychain;
    struct glbp_state_store *state;
    struct glbp_net *net;
    struct glbp_checks *checks;
    struct glbp_store *store;
    struct glbp_listeners *listeners;
    struct glbp_http *http; /* owned by the listeners */
    struct glbp_control *control;
    uint64_t started_ms;

    size_t groups_n;
    struct glbp_agent_group *groups;
    struct glbp_group_view *group_views;
    struct glbp_check_view *check_views[GLBP_GROUPS_MAX];
    struct glbp_output out;

    uv_timer_t deadline; /* the next tick of any group */
    uint64_t deadline_ms;
    uint64_t due_ms;   /* that deadline; when it was over already as it was set, the time then */
    unsigned drains;   /* rounds since the deadline passed, see steps.c */
    uv_timer_t look;   /* now and then: which lasting warnings hold */
    uv_async_t wanted; /* an HTTP thread: somebody asks for /status or /metrics */
    uv_prepare_t pass; /* the end of each pass of the loop */
    uv_signal_t signals[3];
    bool shown_stale; /* a snapshot is due at the end of this pass */
    bool peers_stale; /* the unicast set is to be learned anew at the end of this pass */
    bool stopping;
    struct glbp_newcomer newcomers[GLBP_NEWCOMERS];
    uint64_t newcomers_until_ms; /* the first of them is over then; GLBP_NEVER_MS: there is none */

    struct glbp_agent_counters counters;
    struct glbp_reject_log reject_log;
    struct glbp_throttle throttle;
    struct glbp_log_limit probe_log;
    bool other_cluster_logged;
    uint64_t probe_failed_ms; /* the last url that could not be asked; 0: the last one was */

    struct glbp_warnings warnings;
    size_t missing_n;
    struct glbp_missing_peer missing[GLBP_MISSING_PEERS];
    size_t troubles_n;
    struct glbp_trouble troubles[GLBP_WARNINGS];
    struct {
        int64_t offset_ms; /* of the wall clock from the monotonic one */
        int64_t jump_ms;
        uint64_t jumped_ms;
    } clock;
    struct {
        uint64_t n;     /* at the last look */
        uint64_t at_ms; /* when it grew last */
    } limits[GLBP_HTTP_LIMITS];
    char refused[GLBP_WARNING_SIZE / 2]; /* why the last reload was; "" it was applied */
    bool restart_due;                    /* … but for what only a restart changes */

    struct glbp_reload reload;
    struct {
        struct glbp_jobs *jobs;
        bool busy, failed;
        char why[GLBP_WARNING_SIZE / 2]; /* the new certificate cannot be used; "" it can */
    } renewal;
};

/* ---- steps.c ---- */
/* Around a callback of the loop: asserts that it is short. */
uint64_t glbp_agent_callback_begins(void);
void glbp_agent_callback_ends(struct glbp_agent *agent, uint64_t begun_us);
/* Feeds one input to one group and does what follows from it. Returns as glbp_group_step(). */
int glbp_agent_step(struct glbp_agent *agent, struct glbp_agent_group *group,
                    struct glbp_input *input);
struct glbp_agent_group *glbp_agent_group_by_id(struct glbp_agent *agent, uint32_t id);
/* By name or number; NULL if there is none. */
struct glbp_agent_group *glbp_agent_group_by_word(struct glbp_agent *agent, const char *word);

/* ---- input.c ---- */
/* What the agent hears; ctx is the agent. */
extern const struct glbp_net_callbacks glbp_agent_net_callbacks;
extern const struct glbp_checks_callbacks glbp_agent_checks_callbacks;
void glbp_agent_on_health(void *ctx, uint32_t group_id, const struct glbp_health *health,
                          bool urgent);
/* The end of each pass of the loop: publishes what changed. */
void glbp_agent_on_pass(uv_prepare_t *prepare);

/* ---- output.c ---- */
void glbp_agent_dispatch(struct glbp_agent *agent, struct glbp_agent_group *group);
/* Counts a refusal that happened before a group saw the datagram (NULL), or in one; logs it. */
void glbp_agent_refused(struct glbp_agent *agent, const struct glbp_agent_group *group,
                        enum glbp_reject reason, const struct glbp_addr *from);
/* Logs the end of rejections that have stopped. Call it periodically. */
void glbp_agent_expire_rejections(struct glbp_agent *agent);
/* With keys a newcomer proves itself by an answer to it, and so must be sent to before it is a
 * member (rule T3). The last few are, for one hold each: a recording that
 * comes from a forged address brings that address some hellos. Called for what is signed and
 * refused; a `reason` that says nothing of a newcomer changes nothing. */
void glbp_agent_heed(struct glbp_agent *agent, const struct glbp_agent_group *group,
                     enum glbp_reject reason, const struct glbp_addr *from);
/* The addresses of members and newcomers become those of the unicast set. */
void glbp_agent_learn_peers(struct glbp_agent *agent);

/* ---- view.c ---- */
/* Fills *ret; valid until the next change of anything. */
void glbp_agent_view(struct glbp_agent *agent, struct glbp_view *ret);
/* One track a check of each group's section; results of the same name stay. False: out of memory.
 */
bool glbp_agent_tracks_renew(struct glbp_agent *agent);
void glbp_agent_tracks_free(struct glbp_agent *agent);
/* One line that names version, config, node, ports and groups. */
void glbp_agent_say_started(const struct glbp_agent *agent);
void glbp_agent_track(struct glbp_agent *agent, const struct glbp_check_report *report);

/* ---- warnings.c ---- */
/* The newest key that all nodes of all groups have, as glbp_group_newest_key(). */
uint32_t glbp_agent_newest_key(const struct glbp_agent *agent);
/* Makes agent->warnings anew, and logs those that begin or end. */
void glbp_agent_look(struct glbp_agent *agent);
/* Remembers what an event says is wrong, or that it is over. */
void glbp_agent_trouble(struct glbp_agent *agent, const struct glbp_agent_group *group,
                        const struct glbp_event *event);

/* ---- warnings_peers.c ---- */
/* Adds its warnings to the evaluation in progress, and updates agent->missing. */
void glbp_agent_check_peers(struct glbp_agent *agent, struct glbp_now now);

/* ---- deprecated.c ---- */
/* At log level debug, logs an event again under its former mnemonic, if it has one. */
void glbp_agent_log_deprecated(const struct glbp_agent *agent,
                               const struct glbp_group_config *config,
                               const struct glbp_event *event);
/* Repeats a gateway event of group `index` as a `forwarder` event. line: its JSON. */
void glbp_agent_stream_deprecated(struct glbp_agent *agent, size_t index,
                                  const struct glbp_event *event, const char *line);
/* Counts the members that advertise another URL than a new table has. */
void glbp_agent_count_url_mismatches(struct glbp_agent_group *group);

/* ---- commands.c ---- */
int glbp_agent_command(void *ctx, const struct glbp_control_request *req, json_t **ret_result,
                       char *err, size_t errcap);

/* ---- command_effect.c ---- */
/* Why an accepted command does not have its usual effect, or NULL. before: the status before it. */
const char *glbp_agent_command_caveat(const struct glbp_agent_group *group,
                                      enum glbp_command command,
                                      const struct glbp_group_status *before);

/* ---- forwarder.c ---- */
#define GLBP_REPORT_TTL_MS 4000
/* Updates group->forwarder.has_route. */
void glbp_agent_forwarder_look_up(struct glbp_agent_group *group,
                                  const struct glbp_addresses *addresses);
/* Appends the label "fwd" to core->labels if this host accepts the section's addresses. */
void glbp_agent_forwarder_label(struct glbp_agent_group *group,
                                const struct glbp_group_section *section,
                                struct glbp_group_config *core);
/* The current report, or NULL if no forwarder is running. */
const struct glbp_holders *glbp_agent_forwarder_holders(const struct glbp_agent_group *group);
typedef void glbp_forwarder_warning_fn(struct glbp_agent *agent,
                                       const struct glbp_agent_group *group, const char *text);
void glbp_agent_forwarder_warnings(struct glbp_agent *agent, const struct glbp_agent_group *group,
                                   glbp_forwarder_warning_fn *warn);

/* ---- forwarder_input.c ---- */
/* Adds or removes the label where the route has changed. */
void glbp_agent_forwarder_refresh(struct glbp_agent *agent);
/* The control command "forward": stores the report, and responds with the roster. */
int glbp_agent_forwarder_report(struct glbp_agent *agent, const struct glbp_control_request *req,
                                json_t **ret_result, char *err, size_t errcap);

/* ---- reload.c ---- */
/* Applies a section of the current config to its group. */
void glbp_agent_configure_group(struct glbp_agent *agent, struct glbp_agent_group *group,
                                const struct glbp_group_section *section);
/* The keys of `config`, under the label `cluster`, which only a restart changes. */
int glbp_agent_keychain(const char *cluster, const struct glbp_config *config,
                        struct glbp_keychain **ret);
void glbp_agent_keychain_free(struct glbp_keychain *keychain);
/* Fills what the config file does not say of a group: whether claims prefer a signature. */
void glbp_agent_complete(const struct glbp_config *config, const struct glbp_group_section *section,
                         struct glbp_group_config *core);
/* Another config takes the place of the one in use, which it gives back, and so does `keychain`.
 * What needs a restart is the same in both configs. False: out of memory, and nothing changed. */
bool glbp_agent_adopt(struct glbp_agent *agent, const struct glbp_config *config,
                      struct glbp_keychain *keychain);
/* The sockets have this address now: the urls that are made from the own address follow it. */
void glbp_agent_move(struct glbp_agent *agent, const struct glbp_addr *own);
/* Before the first reload; and, started or not, when the loop is to end: a file that is being read
 * then is waited for by nobody. Returns 0 or UV_E*. */
int glbp_agent_reload_init(struct glbp_agent *agent);
void glbp_agent_reload_fini(struct glbp_agent *agent);
/* Begins a reload; while one is under way, all that are asked for are one more after it. A file
 * that is not read in time is told as a mistake, and until it is, further reloads are refused.
 *   token  of the request to answer; 0 a signal
 *   err    why it was refused, errcap bytes
 * Returns 0 or GLBP_E_REFUSED. */
int glbp_agent_reload(struct glbp_agent *agent, uint64_t token, char *err, size_t errcap);

/* ---- renew.c ---- */
/* Looks whether the certificate of http.listen was replaced, and takes the new one. To be called
 * now and then. */
void glbp_agent_renew(struct glbp_agent *agent);
/* As glbp_agent_reload_init() and _fini(). */
int glbp_agent_renew_init(struct glbp_agent *agent);
void glbp_agent_renew_fini(struct glbp_agent *agent);

#endif
