#include "agent/ctl/doctor.h"

#include <errno.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/config/values.h"
#include "agent/ctl/addresses.h"
#include "agent/ctl/genkey.h"
#include "agent/ctl/words.h"

#define LOOK_US     1000000 /* between the two looks at the agent */
#define FORGET_SIZE 512

/* Datagrams that were refused since the first look, for the reasons that keys have. */
static void look_at_keys(json_t *findings, const json_t *before, const json_t *now)
{
    static const char *const reasons[] = {"unsigned", "key_unknown", "key_time", "bad_mac"};
    const json_t *was = json_object_get(json_object_get(before, "counters"), "rejected");
    const json_t *is = json_object_get(json_object_get(now, "counters"), "rejected");
    for (size_t i = 0; i < sizeof(reasons) / sizeof(reasons[0]); i++) {
        if (glbp_words_number(is, reasons[i]) > glbp_words_number(was, reasons[i]))
            glbp_doctor_find(findings, "this host",
                             "datagrams of other agents are refused (%s): give all hosts the same "
                             "auth.keys and the same cluster",
                             reasons[i]);
    }
}

/* Only the AVG can forget a node. In a minority, the silent ones probably run beyond a split of the
 * network. */
static bool may_forget(const json_t *group, const char *node)
{
    const json_t *gateway;
    size_t i;
    if (!glbp_words_is(group, "state", "Active") || glbp_words_yes(group, "minority"))
        return false;
    json_array_foreach(json_object_get(group, "gateways"), i, gateway)
    {
        if (glbp_words_is(gateway, "node", node))
            return glbp_words_number(gateway, "weight") == 0;
    }
    return false;
}

/* What else to do about a node that has gone. */
static const char *or_forget(const json_t *group, const char *node, char ret[FORGET_SIZE])
{
    ret[0] = '\0';
    if (may_forget(group, node))
        snprintf(ret, FORGET_SIZE, ", or run glbpctl forget %s if that host is gone for good",
                 node);
    return ret;
}

/* explained: the node whose checks said why; "" none */
static void look_at_gateways(json_t *findings, const json_t *group, const char *explained)
{
    const json_t *gateway;
    size_t i;
    json_array_foreach(json_object_get(group, "gateways"), i, gateway)
    {
        const char *node = glbp_words_text(gateway, "node");
        char forget[FORGET_SIZE];
        if (!glbp_words_is(gateway, "state", "down") || strcmp(node, explained) == 0)
            continue;
        if (glbp_words_is(gateway, "agent", "left"))
            glbp_doctor_find(findings, glbp_words_text(group, "name"),
                             "the gateway of %s is down, and its agent has shut down: start both%s",
                             node, or_forget(group, node, forget));
        else
            glbp_doctor_find(findings, glbp_words_text(group, "name"),
                             "the gateway of %s is down and gets no traffic: see glbpctl status on "
                             "that host",
                             node);
    }
}

static void look_at_member(json_t *findings, const json_t *group, const json_t *member)
{
    const char *name = glbp_words_text(group, "name"), *node = glbp_words_text(member, "node");
    char forget[FORGET_SIZE];
    if (!glbp_words_yes(member, "alive") && !glbp_words_yes(member, "resigned"))
        glbp_doctor_find(findings, name,
                         "the agent of %s is silent: start it, or open UDP port 3222 between both "
                         "hosts%s",
                         node, or_forget(group, node, forget));
}

/* self: this node */
static void look_at_group(json_t *findings, const json_t *group, const char *self)
{
    const char *name = glbp_words_text(group, "name"), *explained = "";
    if (json_array_size(json_object_get(group, "members")) == 0 &&
        !glbp_words_yes(group, "duplicate")) /* it hears them, but takes no part */
        glbp_doctor_find(findings, name,
                         "no other agent is heard: install glbpd on the other hosts, open UDP port "
                         "3222 between them, or name them in transport.peers if the network does "
                         "not carry multicast");
    if (glbp_words_yes(group, "commanded_drain"))
        glbp_doctor_find(findings, name,
                         "this gateway drains by command: run glbpctl undrain %s to end that",
                         name);
    const json_t *member;
    size_t i;
    json_array_foreach(json_object_get(group, "members"), i, member)
    {
        look_at_member(findings, group, member);
    }
    const json_t *check;
    json_array_foreach(json_object_get(group, "checks"), i, check)
    {
        if (glbp_words_yes(check, "up") || json_is_false(json_object_get(check, "known")))
            continue; /* an agent that just began has no verdict yet */
        glbp_doctor_find(findings, name,
                         "the check %s is down (%s): start the gateway, or correct the check",
                         glbp_words_text(check, "name"), glbp_words_text(check, "last"));
        explained = self;
    }
    look_at_gateways(findings, group, explained);
}

void glbp_doctor_host(json_t *findings, const json_t *before, const json_t *now)
{
    const json_t *item;
    size_t i;
    json_array_foreach(json_object_get(now, "warnings"), i, item)
    {
        glbp_doctor_find(findings, "this host", "%s", glbp_words_item(item));
    }
    look_at_keys(findings, before, now);
    json_array_foreach(json_object_get(now, "groups"), i, item)
    {
        look_at_group(findings, item, glbp_words_text(now, "node"));
    }
}

static enum glbp_ctl_exit look_at_host(json_t *findings, const char *socket)
{
    struct glbp_ctl_client client;
    json_t *before = NULL, *now = NULL;
    enum glbp_ctl_exit result = glbp_ctl_client_open(&client, socket);
    if (result != GLBP_CTL_DONE)
        return result;
    glbp_doctor_busy("the agent of this host");
    result = glbp_ctl_client_ask(&client, json_pack("{ss}", "cmd", "status"), &before);
    if (result == GLBP_CTL_DONE) {
        usleep(LOOK_US);
        result = glbp_ctl_client_ask(&client, json_pack("{ss}", "cmd", "status"), &now);
    }
    if (result == GLBP_CTL_DONE) {
        glbp_doctor_host(findings, before, now);
        glbp_ctl_check_addresses(findings, now);
    }
    glbp_ctl_client_close(&client);
    json_decref(before);
    json_decref(now);
    return result;
}

/* A file that only root can read would keep the service from its start. */
static void look_as_service(void)
{
    const struct passwd *user = geteuid() == 0 ? getpwnam(GLBP_CTL_USER) : NULL;
    if (user != NULL && (initgroups(GLBP_CTL_USER, user->pw_gid) != 0 ||
                         setgid(user->pw_gid) != 0 || setuid(user->pw_uid) != 0))
        fprintf(stderr, "glbpctl: checks as root, not as user %s: %s\n", GLBP_CTL_USER,
                strerror(errno));
}

int glbp_doctor_load(const char *path, struct glbp_config **ret)
{
    if (strcmp(path, GLBP_CONFIG_PATH) == 0)
        look_as_service();
    return glbp_config_load(path, stderr, ret);
}

/* Its mistakes are a likely reason why no agent runs. They are told on stderr. */
static void look_at_config(json_t *findings)
{
    struct glbp_config *config = NULL;
    if (access(GLBP_CONFIG_PATH, F_OK) != 0)
        return;
    if (glbp_doctor_load(GLBP_CONFIG_PATH, &config) == 0)
        glbp_config_unref(config);
    else
        glbp_doctor_find(findings, "this host",
                         GLBP_CONFIG_PATH " has mistakes, so no agent starts: correct them");
}

/* Prints the findings from number `from` on. Returns how many there are by now. */
static size_t tell(const json_t *findings, size_t from)
{
    size_t n = json_array_size(findings);
    glbp_doctor_busy("");
    for (; from < n; from++)
        puts(json_string_value(json_array_get(findings, from)));
    fflush(stdout);
    return n;
}

enum glbp_ctl_exit glbp_doctor(const char *socket, const char *url, const char *origin)
{
    const char *mistake = url == NULL ? NULL : glbp_value_url(url);
    const char *which = mistake == NULL ? origin : url;
    if (mistake == NULL && origin != NULL)
        mistake = glbp_value_origin(origin);
    if (mistake != NULL) {
        fprintf(stderr, "glbpctl: %s %s\n", which, mistake);
        return GLBP_CTL_USAGE;
    }
    json_t *findings = json_array();
    enum glbp_ctl_exit result = look_at_host(findings, socket);
    if (result == GLBP_CTL_NO_AGENT)
        look_at_config(findings);
    size_t n = tell(findings, 0); /* first, since it may explain what the urls answer */
    if (url != NULL) {
        glbp_doctor_page(findings, url, origin);
        n = tell(findings, n);
    }
    json_decref(findings);
    if (n == 0 && result == GLBP_CTL_DONE)
        puts("nothing is wrong");
    return n == 0 ? result : GLBP_CTL_REFUSED;
}
