/* Tests that a reload reports changes, and preserves the settings that need a restart. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/base/addr.h"
#include "agent/config/config.h"
#include "agent/config/ownaddr.h"
#include "agent/config/settings.h"
#include "tests/support/keyless.h"
#include "tests/unit/config/config_test.h"

static struct glbp_config *valid(const char *text)
{
    struct glbp_config *config = NULL;
    ck_assert_int_eq(parse_keyless(text, strlen(text), "gateway.json", stderr, &config), 0);
    return config;
}

/* The effective config after an agent that runs `before` reloads `after`. */
static struct glbp_config *reloaded(const char *before, const char *after)
{
    struct glbp_config *running = valid(before);
    struct glbp_config *next = valid(after);
    ck_assert_int_eq(glbp_config_keep_running(running, next), 0);
    glbp_config_unref(running);
    return next;
}

static void assert_address(const struct glbp_addr *addr, const char *text, uint16_t port)
{
    char buf[GLBP_ADDR_TEXT_SIZE];
    glbp_addr_text(addr, buf);
    ck_assert_str_eq(buf, text);
    ck_assert_uint_eq(addr->port, port);
}

/* ---- changes that need a restart ---- */

static const struct {
    const char *after; /* compared with the first row */
    const char *expected;
} reloads[] = {
    {"{\"node\":\"a\",\"groups\":[{\"name\":\"x\",\"id\":1},{\"name\":\"y\",\"id\":2}]}", ""},
    {"{\"node\":\"a\",\"log\":{\"level\":\"debug\"},\"http\":{\"cors\":[\"http://b\"]},"
     "\"transport\":{\"peers\":[\"b\"]},\"groups\":[{\"name\":\"x\",\"id\":1,\"priority\":9,"
     "\"timers\":{\"hello_ms\":100},\"checks\":[]},{\"name\":\"y\",\"id\":2}]}",
     ""},
    {"{\"node\":\"b\",\"cluster\":\"c\",\"state_dir\":\"/s\",\"control\":\"\","
     "\"transport\":{\"listen\":\"0.0.0.0:1\"},\"http\":{\"listen\":\"\",\"threads\":3,"
     "\"admin_listen\":\"127.0.0.1:1\",\"limits\":{\"connections\":7}},"
     "\"groups\":[{\"name\":\"x\",\"id\":1},{\"name\":\"y\",\"id\":2}]}",
     "node: restart the agent to change this\n"
     "cluster: restart the agent to change this\n"
     "state_dir: restart the agent to change this\n"
     "control: restart the agent to change this\n"
     "transport.listen and the rest of transport: restart the agent to change this\n"
     "http.listen: restart the agent to change this\n"
     "http.admin_listen: restart the agent to change this\n"
     "http.threads: restart the agent to change this\n"
     "http.limits.connections: restart the agent to change this\n"},
    {"{\"node\":\"a\",\"groups\":[{\"name\":\"z\",\"id\":1,\"max_members\":7},"
     "{\"name\":\"y\",\"id\":3}]}",
     "group x (id 1): restart the agent to change its name and its other settings\ngroup z (id 1): "
     "restart the agent to change max_members\ngroup y (id 2): restart the agent to remove this "
     "group\ngroup y (id 3): restart the agent to add this group\n"},
    {"{\"node\":\"a\",\"groups\":[{\"name\":\"y\",\"id\":2},{\"name\":\"x\",\"id\":1}]}",
     "the order of groups: restart the agent to change this\n"},
};

START_TEST(changes_that_need_restart_are_listed)
{
    char messages[4096] = "";
    struct glbp_config *before = valid(reloads[0].after);
    struct glbp_config *after = valid(reloads[_i].after);
    FILE *out = fmemopen(messages, sizeof(messages), "w");
    const char *line = reloads[_i].expected;
    int n = 0;
    for (; (line = strchr(line, '\n')) != NULL; line++)
        n++;
    ck_assert_int_eq(glbp_config_needs_restart(before, after, out), n);
    fclose(out);
    ck_assert_str_eq(messages, reloads[_i].expected);
    glbp_config_unref(before);
    glbp_config_unref(after);
}
END_TEST

/* ---- what changed ---- */

static const struct {
    const char *before, *after, *expected;
} changes[] = {
    {"{}", "{}", "nothing changed\n"},
    {"{\"node\":\"a\"}", "{\"node\":\"a\",\"log\":{\"level\":\"debug\"}}", "changed: log\n"},
    {"{\"http\":{\"cors\":[\"http://a\"],\"url\":\"http://a\"}}", "{\"http\":{\"cors\":[]}}",
     "changed: http.cors, http.url\n"},
    {"{\"groups\":[{\"name\":\"x\",\"id\":1},{\"name\":\"y\",\"id\":2,\"priority\":7}]}",
     "{\"groups\":[{\"name\":\"x\",\"id\":1},{\"name\":\"y\",\"id\":2,\"priority\":9}]}",
     "changed: groups[1].priority\ngroups[1].priority: takes effect at the next election; enable "
     "preempt to apply it now\n"},
    {"{\"groups\":[{\"name\":\"x\",\"priority\":7,\"preempt\":{\"enabled\":true}}]}",
     "{\"groups\":[{\"name\":\"x\",\"priority\":9,\"preempt\":{\"enabled\":true}}]}",
     "changed: groups[0].priority\n"},
};

START_TEST(changed_and_deferred_settings_are_listed)
{
    char messages[4096] = "";
    struct glbp_config *before = valid(changes[_i].before);
    struct glbp_config *after = valid(changes[_i].after);
    FILE *out = fmemopen(messages, sizeof(messages), "w");
    (void)glbp_config_changes(before, after, out);
    glbp_config_print_deferred(before, after, out);
    fclose(out);
    ck_assert_str_eq(messages, changes[_i].expected);
    glbp_config_unref(before);
    glbp_config_unref(after);
}
END_TEST

/* ---- preserved settings ---- */

/* The multicast port and the peers' default port depend on `listen`, so they must stay too. */
START_TEST(changed_listen_preserves_transport)
{
    struct glbp_config *config =
        reloaded("{\"node\":\"a\",\"transport\":{\"listen\":\"127.0.0.9\",\"peers\":[\"b\"],"
                 "\"multicast\":{\"interface\":\"eth7\"}}}",
                 "{\"node\":\"a\",\"transport\":{\"listen\":\"127.0.0.9:3333\","
                 "\"advertise\":\"127.0.0.8\",\"peers\":[\"b\",\"c\"],"
                 "\"multicast\":{\"ttl\":9}}}");
    assert_address(&config->transport.listen, "127.0.0.9", 3222);
    assert_address(&config->transport.multicast_group, "239.255.32.22", 3222);
    ck_assert_str_eq(config->transport.multicast_interface, "eth7");
    ck_assert_uint_eq(config->transport.multicast_ttl, 1);
    ck_assert_uint_eq(config->transport.peers_n, 1);
    ck_assert_str_eq(config->transport.peers[0].host, "b");
    ck_assert_uint_eq(config->transport.peers[0].port, 3222);
    ck_assert(!config->transport.advertise_set);
    glbp_config_unref(config);
}
END_TEST

/* An IPv6 peer changes the default `listen` to [::], and the default group to ff02::3222. */
START_TEST(changed_default_listen_preserves_transport)
{
    struct glbp_config *config = reloaded(
        "{\"node\":\"a\",\"transport\":{\"peers\":[\"10.0.0.2\"],\"multicast\":{}}}",
        "{\"node\":\"a\",\"transport\":{\"peers\":[\"10.0.0.2\",\"fd00::2\"],\"multicast\":{}}}");
    assert_address(&config->transport.listen, "0.0.0.0", 3222);
    assert_address(&config->transport.multicast_group, "239.255.32.22", 3222);
    ck_assert_uint_eq(config->transport.peers_n, 1);
    glbp_config_unref(config);
}
END_TEST

START_TEST(unchanged_listen_applies_new_transport)
{
    struct glbp_config *config = reloaded(
        "{\"node\":\"a\",\"transport\":{\"listen\":\"127.0.0.9\",\"peers\":[\"b\"]}}",
        "{\"node\":\"a\",\"transport\":{\"listen\":\"127.0.0.9\",\"peers\":[\"c:7\",\"d\"]}}");
    ck_assert_uint_eq(config->transport.peers_n, 2);
    ck_assert_str_eq(config->transport.peers[0].host, "c");
    ck_assert_uint_eq(config->transport.peers[1].port, 3222);
    glbp_config_unref(config);
}
END_TEST

/* ---- the node's address, and defaults derived from it ---- */

#define AT_9 "\"node\":\"a\",\"transport\":{\"listen\":\"127.0.0.9\"}"

static const struct {
    const char *group; /* JSON */
    const char *url, *target;
} derived[] = {
    {"{}", "http://10.1.2.3:3000", "http://10.1.2.3:3000/health"},
    {"{\"port\":8008}", "http://10.1.2.3:8008", "http://10.1.2.3:8008/health"},
    {"{\"checks\":[{\"url\":\"http://b/x\"}]}", "http://10.1.2.3:3000", "http://b/x"},
    {"{\"url\":\"http://a/app/\"}", "http://a/app/", "http://a/app/health"},
    {"{\"url\":\"http://a\",\"checks\":[{\"file\":\"/f\"}]}", "http://a", "/f"},
};

START_TEST(new_node_address_changes_only_defaults)
{
    char text[256];
    struct glbp_addr own = {};
    snprintf(text, sizeof(text), "{" AT_9 ",\"groups\":[%s]}", derived[_i].group);
    struct glbp_config *config = valid(text);
    ck_assert(glbp_addr_parse("10.1.2.3", 8, &own));
    own.port = 3222;
    ck_assert(glbp_ownaddr_apply(config, &own));
    ck_assert_str_eq(config->groups[0].core.url, derived[_i].url);
    ck_assert_str_eq(config->groups[0].checks[0].target, derived[_i].target);
    glbp_config_unref(config);
}
END_TEST

/*
 * The running address overrides the one chosen while parsing. A URL that was removed from the file
 * reverts to its default.
 */
START_TEST(reload_keeps_node_address)
{
    struct glbp_config *running = valid("{" AT_9 ",\"groups\":[{\"url\":\"http://old\"}]}");
    struct glbp_config *next = valid("{" AT_9 "}");
    struct glbp_addr own = {};
    ck_assert(glbp_addr_parse("fd00::7", 7, &own));
    glbp_ownaddr_apply(running, &own);
    ck_assert_str_eq(running->groups[0].core.url, "http://old");
    ck_assert_str_eq(next->groups[0].core.url, "http://127.0.0.9:3000");
    ck_assert_int_eq(glbp_config_keep_running(running, next), 0);
    glbp_config_unref(running);
    ck_assert_str_eq(next->groups[0].core.url, "http://[fd00::7]:3000");
    ck_assert_str_eq(next->groups[0].checks[0].target, "http://[fd00::7]:3000/health");
    glbp_config_unref(next);
}
END_TEST

START_TEST(reload_applies_a_new_port)
{
    struct glbp_config *config = reloaded("{" AT_9 ",\"groups\":[{\"port\":8008}]}",
                                          "{" AT_9 ",\"groups\":[{\"port\":65535}]}");
    ck_assert_str_eq(config->groups[0].core.url, "http://127.0.0.9:65535");
    ck_assert_str_eq(config->groups[0].checks[0].target, "http://127.0.0.9:65535/health");
    glbp_config_unref(config);
}
END_TEST

/* The default check's URL may exceed GLBP_URL_MAX. */
START_TEST(the_longest_url_has_a_default_check)
{
    char url[GLBP_URL_SIZE] = "http://a/";
    memset(url + strlen(url), 'x', GLBP_URL_MAX - strlen(url));
    char text[512];
    snprintf(text, sizeof(text), "{" AT_9 ",\"groups\":[{\"url\":\"%s\"}]}", url);
    struct glbp_config *config = valid(text);
    const char *target = config->groups[0].checks[0].target;
    ck_assert_uint_eq(strlen(target), GLBP_URL_MAX + strlen("/health"));
    ck_assert_str_eq(target + GLBP_URL_MAX, "/health");
    glbp_config_unref(config);
}
END_TEST

/* ---- the reference of settings ---- */

/* Other values than the defaults, for settings that are not numbers or booleans. */
static const struct {
    const char *path, *json;
} texts[] = {
    {"node", "\"other\""},
    {"cluster", "\"other\""},
    {"state_dir", "\"/other\""},
    {"control", "\"/other\""},
    {"log.level", "\"debug\""},
    {"transport.listen", "4000"},
    {"transport.advertise", "\"10.0.0.1\""},
    {"transport.peers", "\"10.0.0.2\""},
    {"http.listen", "4000"},
    {"http.admin_listen", "4000"},
    {"http.haproxy_agent", "4000"},
    {"http.url", "\"http://other\""},
    {"http.cors", "\"http://other\""},
    {"dns.listen", "4000"},
    {"dns.domain", "\"other\""},
    {"groups[].name", "\"other\""},
    {"groups[].url", "\"http://other\""},
    {"groups[].checks", "\"/other\""},
    {"groups[].timers.hello_ms", "100"},
    {"groups[].timers.hold_ms", "2000"},
};

/* Writes a value that differs from the default. Returns false if this test has none. */
static bool other_value(const struct glbp_setting *row, char ret[64])
{
    for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
        if (strcmp(texts[i].path, row->path) == 0)
            return snprintf(ret, 64, "%s", texts[i].json) > 0;
    bool needs_siblings =
        strstr(row->path, "s[].") != NULL && strncmp(row->path, "groups[].", 9) != 0;
    if (needs_siblings || strstr(row->path, "checks[]") != NULL)
        return false;
    if (row->kind == GLBP_KIND_BOOL)
        return snprintf(ret, 64, "%s", row->fallback != 0 ? "false" : "true") > 0;
    uint32_t number = row->fallback < row->min ? row->min : row->fallback;
    return row->kind == GLBP_KIND_UINT && snprintf(ret, 64, "%u", number + 1) > 0;
}

/* A file that has only this setting. It gives the one group without its array. */
static struct glbp_config *with_setting(const char *path, const char *value)
{
    char text[256] = "";
    size_t len = 0, depth = 0;
    for (const char *name = path; *name != '\0'; name += strspn(name, "[]."), depth++) {
        int name_len = (int)strcspn(name, "[.");
        len += (size_t)snprintf(text + len, sizeof(text) - len, "{\"%.*s\":", name_len, name);
        name += name_len;
    }
    snprintf(text + len, sizeof(text) - len, "%s%.*s", value, (int)depth, "}}}}");
    return valid(text);
}

/* True if the entry that starts with `start` contains `word` before `end`. */
static bool entry_has(const char *reference, const char *start, const char *end, const char *word)
{
    const char *entry = strstr(reference, start);
    ck_assert_msg(entry != NULL, "no entry %s", start);
    char *text = strndup(entry, (size_t)(strstr(entry + strlen(start), end) - entry));
    for (char *c = strchr(text, '\n'); c != NULL; c = strchr(c, '\n'))
        *c = ' ';
    bool found = strstr(text, word) != NULL;
    free(text);
    return found;
}

/* The forwarder reads these settings only when it starts. */
START_TEST(the_reference_says_which_changes_need_a_restart_of_the_forwarder)
{
    char *reference = NULL;
    size_t len;
    FILE *out = open_memstream(&reference, &len);
    glbp_config_print_settings(out, false);
    fclose(out);

    static const char *const rows[] = {"| `control` |", "| `groups[].name` |", "| `groups[].id` |",
                                       "| `groups[].addresses` |", "| `groups[].ports` |"};
    for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++)
        ck_assert_msg(entry_has(reference, rows[i], "\n", "of glbpd-forward"), "%s", rows[i]);
    ck_assert(!entry_has(reference, "| `groups[].max_members` |", "\n", "glbpd-forward"));
    free(reference);
}
END_TEST

START_TEST(the_reference_says_which_changes_need_a_restart)
{
    char *reference = NULL;
    size_t len, restarts_n = 0, reloads_n = 0;
    FILE *out = open_memstream(&reference, &len);
    glbp_config_print_settings(out, false);
    glbp_config_print_settings(out, true);
    fclose(out);

    struct glbp_config *defaults = valid("{}");
    FILE *unread = fopen("/dev/null", "w");
    for (size_t i = 0; i < glbp_settings_n; i++) {
        const char *path = glbp_settings[i].path;
        char value[64], row[128], item[128];
        if (!other_value(&glbp_settings[i], value))
            continue;
        struct glbp_config *changed = with_setting(path, value);
        bool restart = glbp_config_needs_restart(defaults, changed, unread) > 0;
        glbp_config_unref(changed);

        snprintf(row, sizeof(row), "| `%s` |", path);
        snprintf(item, sizeof(item), ".It Ic %s\n", path);
        ck_assert_msg(entry_has(reference, row, "\n", restart ? "| restart" : "| reload |"), "%s",
                      path);
        ck_assert_msg(entry_has(reference, item, "\n.", "a change needs a restart") == restart,
                      "%s", path);
        restarts_n += restart;
        reloads_n += !restart;
    }
    ck_assert_uint_ge(restarts_n, 18);
    ck_assert_uint_ge(reloads_n, 30);
    fclose(unread);
    glbp_config_unref(defaults);
    free(reference);
}
END_TEST

TCase *config_reload(void)
{
    TCase *tcase = tcase_create("reload");
    tcase_add_loop_test(tcase, changes_that_need_restart_are_listed, 0,
                        sizeof(reloads) / sizeof(*reloads));
    tcase_add_loop_test(tcase, changed_and_deferred_settings_are_listed, 0,
                        sizeof(changes) / sizeof(*changes));
    tcase_add_test(tcase, changed_listen_preserves_transport);
    tcase_add_test(tcase, changed_default_listen_preserves_transport);
    tcase_add_test(tcase, unchanged_listen_applies_new_transport);
    tcase_add_loop_test(tcase, new_node_address_changes_only_defaults, 0,
                        sizeof(derived) / sizeof(*derived));
    tcase_add_test(tcase, reload_keeps_node_address);
    tcase_add_test(tcase, reload_applies_a_new_port);
    tcase_add_test(tcase, the_longest_url_has_a_default_check);
    tcase_add_test(tcase, the_reference_says_which_changes_need_a_restart);
    tcase_add_test(tcase, the_reference_says_which_changes_need_a_restart_of_the_forwarder);
    return tcase;
}
