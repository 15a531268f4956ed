/* Turns the agent's events into notifications, and runs the operator's program for each. */
#include "agent/ctl/notify.h"

#include <pthread.h>
#include <signal.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/base/program.h"
#include "agent/cli/format.h"
#include "agent/ctl/show.h"

#define LIMIT_MS 30000

/* ---- selecting events ---- */

/* The object under `key`, which is created if it is missing. */
static json_t *child_of(json_t *parent, const char *key)
{
    if (json_object_get(parent, key) == NULL)
        (void)json_object_set_new(parent, key, json_object());
    return json_object_get(parent, key);
}

static const char *of_state(json_t *group, const json_t *event)
{
    bool led = glbp_fmt_yes(group, "leads"), leads = glbp_fmt_is(event, "to", "Active");
    (void)json_object_set_new(group, "leads", json_boolean(leads));
    return led == leads ? NULL : leads ? "leads" : "follows";
}

/*
 * An outage begins when the last gateway loses its weight. A draining gateway that keeps the
 * traffic prevents that. A pool that had no weight to begin with, as at a cold start, is no outage.
 */
static const char *of_pool(json_t *group, const json_t *event)
{
    bool has_weight = glbp_fmt_number(event, "value") + glbp_fmt_number(event, "draining") > 0;
    bool was_outage = glbp_fmt_yes(group, "outage");
    bool is_outage = !has_weight && (was_outage || glbp_fmt_yes(group, "has_weight"));
    (void)json_object_set_new(group, "has_weight", json_boolean(has_weight));
    (void)json_object_set_new(group, "outage", json_boolean(is_outage));
    if (is_outage == was_outage || !glbp_fmt_yes(group, "leads"))
        return NULL;
    return is_outage ? "degraded" : "restored";
}

/* Panic mode puts failed gateways back into rotation, so "in" and "restored" prove no recovery. */
static const char *of_panic(const json_t *group, const json_t *event)
{
    if (!glbp_fmt_yes(group, "leads"))
        return NULL;
    return glbp_fmt_number(event, "to") != 0 ? "panic" : "panic_ended";
}

static bool is_in_rotation(const json_t *event, const char *key)
{
    return glbp_fmt_is(event, key, "active") || glbp_fmt_is(event, key, "suspect");
}

/*
 * A gateway that is restarted during a drain may return from "down". Its "in" still belongs to the
 * drain, so every node remembers the state with which each gateway left rotation.
 */
static const char *of_gateway(json_t *group, const json_t *event, struct glbp_notification *notice)
{
    json_t *left_as = child_of(group, "left_as");
    const char *node = glbp_fmt_text(event, "node");
    bool known = glbp_fmt_is(event, "event", "gateway");
    (void)json_object_set(child_of(group, "states"), node, json_object_get(event, "to"));
    if (!known)
        (void)json_object_del(left_as, node);
    bool before = known && is_in_rotation(event, "from");
    if (before == is_in_rotation(event, "to"))
        return NULL;
    if (before)
        (void)json_object_set(left_as, node, json_object_get(event, "to"));
    notice->state = glbp_fmt_text(event, "to");
    if (!before && json_object_get(left_as, node) != NULL)
        notice->previous_state = glbp_fmt_text(left_as, node);
    else if (known)
        notice->previous_state = glbp_fmt_text(event, "from");
    return !glbp_fmt_yes(group, "leads") ? NULL : before ? "out" : "in";
}

/*
 * The event of a removal has no state, so every node remembers those of all gateways. A gateway
 * that was renamed stays in the pool under its new name.
 */
static const char *of_removal(json_t *group, const json_t *event, struct glbp_notification *notice)
{
    json_t *states = child_of(group, "states");
    const char *node = glbp_fmt_text(event, "node");
    bool goes_out = is_in_rotation(states, node) && !glbp_fmt_is(event, "reason", "renamed");
    notice->state = "down";
    notice->previous_state = glbp_fmt_is(states, node, "active") ? "active" : "suspect";
    (void)json_object_del(states, node);
    (void)json_object_del(child_of(group, "left_as"), node);
    return goes_out && glbp_fmt_yes(group, "leads") ? "out" : NULL;
}

bool glbp_notify_select(json_t *groups, const json_t *event, struct glbp_notification *ret)
{
    const char *kind = glbp_fmt_text(event, "event");
    json_t *group = child_of(groups, glbp_fmt_text(event, "group"));
    struct glbp_notification notice = {
        .group = glbp_fmt_text(event, "group"),
        /* In a state event, "node" names the cause, not the subject. */
        .node = strcmp(kind, "state") == 0 ? "-" : glbp_fmt_text(event, "node"),
        .state = "",
        .previous_state = "",
    };
    if (strcmp(kind, "state") == 0)
        notice.what = of_state(group, event);
    else if (strcmp(kind, "pool") == 0)
        notice.what = of_pool(group, event);
    else if (strcmp(kind, "panic") == 0)
        notice.what = of_panic(group, event);
    else if (strcmp(kind, "gateway_left") == 0)
        notice.what = of_removal(group, event, &notice);
    else if (strncmp(kind, "gateway", 7) == 0)
        notice.what = of_gateway(group, event, &notice);
    if (notice.what == NULL)
        return false;
    *ret = notice;
    return true;
}

json_t *glbp_notify_initial_state(const json_t *status)
{
    json_t *groups = json_object(), *group;
    size_t i, k;
    json_array_foreach(json_object_get(status, "groups"), i, group)
    {
        json_t *gateway, *learned = child_of(groups, glbp_fmt_text(group, "name"));
        bool has_weight = glbp_show_count_gateways(group).in_rotation > 0;
        json_array_foreach(json_object_get(group, "gateways"), k, gateway)
        {
            (void)json_object_set(child_of(learned, "states"), glbp_fmt_text(gateway, "node"),
                                  json_object_get(gateway, "state"));
        }
        (void)json_object_set_new(learned, "leads",
                                  json_boolean(glbp_fmt_is(group, "state", "Active")));
        (void)json_object_set_new(learned, "has_weight", json_boolean(has_weight));
    }
    return groups;
}

/* ---- the program ---- */

static struct glbp_program program;
static pthread_mutex_t running = PTHREAD_MUTEX_INITIALIZER;
static sigset_t exit_signals; /* the signals that terminate glbpctl */

static void run(char *const *argv)
{
    char text[GLBP_PROGRAM_TEXT_SIZE];
    pthread_mutex_lock(&running);
    int result = glbp_program_run(&program, argv, LIMIT_MS, false, text);
    pthread_mutex_unlock(&running);
    if (result != 0)
        fprintf(stderr, "glbpctl: %s: %s\n", argv[0], text);
}

/* Waits for a signal, and kills the program before exiting. Ctrl-C does not reach its group. */
static void *await_exit_signal(void *)
{
    int number;
    (void)sigwait(&exit_signals, &number);
    glbp_program_kill(&program);
    pthread_mutex_lock(&running); /* waits until it has exited */
    (void)pthread_sigmask(SIG_UNBLOCK, &exit_signals, NULL);
    (void)raise(number);
    return NULL;
}

static void handle_signals(void)
{
    static const int numbers[] = {SIGHUP, SIGINT, SIGTERM};
    struct sigaction action;
    pthread_t thread;
    (void)sigemptyset(&exit_signals);
    for (size_t i = 0; i < countof(numbers); i++) {
        /* Respects nohup. */
        if (sigaction(numbers[i], NULL, &action) == 0 && action.sa_handler != SIG_IGN)
            (void)sigaddset(&exit_signals, numbers[i]);
    }
    (void)pthread_sigmask(SIG_BLOCK, &exit_signals, NULL);
    if (pthread_create(&thread, NULL, await_exit_signal, NULL) != 0)
        abort();
}

static void deliver(char *const *argv, int argc, const struct glbp_notification *notice)
{
    const char *words[] = {notice->what, notice->group, notice->node};
    char **all = calloc((size_t)argc + 4, sizeof(*all));
    if (all == NULL || setenv("GLBP_GATEWAY_STATE", notice->state, 1) != 0 ||
        setenv("GLBP_GATEWAY_PREVIOUS_STATE", notice->previous_state, 1) != 0)
        abort();
    memcpy(all, argv, (size_t)argc * sizeof(*all));
    for (int i = 0; i < 3; i++)
        all[argc + i] = strdup(words[i]);
    printf("%s %s %s\n", words[0], words[1], words[2]);
    fflush(stdout);
    run(all);
    for (int i = 0; i < 3; i++)
        free(all[argc + i]);
    free(all);
}

enum glbp_ctl_exit glbp_notify(const char *socket, char *const *argv, int argc)
{
    struct glbp_ctl_client client;
    json_t *status = NULL, *none = NULL;
    handle_signals();
    enum glbp_ctl_exit result = glbp_ctl_client_open(&client, socket);
    if (result != GLBP_CTL_DONE)
        return result;

    /* Subscribe before fetching the status, so that no change of leader falls between them. */
    result = glbp_ctl_client_request(
        &client, json_pack("{ss, sb, si}", "cmd", "events", "follow", 1, "last", 0), &none);
    if (result == GLBP_CTL_DONE)
        result = glbp_ctl_request(socket, json_pack("{ss}", "cmd", "status"), &status);

    json_t *groups = glbp_notify_initial_state(status);
    struct glbp_notification notice;
    json_t *event;
    while (result == GLBP_CTL_DONE &&
           (result = glbp_ctl_client_next(&client, &event)) == GLBP_CTL_DONE) {
        if (glbp_notify_select(groups, event, &notice)) {
            if (strcmp(notice.node, "-") == 0)
                notice.node = glbp_fmt_text(status, "node");
            deliver(argv, argc, &notice);
        }
        json_decref(event);
    }

    json_decref(groups);
    json_decref(status);
    json_decref(none);
    glbp_ctl_client_close(&client);
    return result;
}
