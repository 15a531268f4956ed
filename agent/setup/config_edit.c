/* The settings that follow from the arguments of glbpd-setup. Only the two options for a removal
 * take anything away. */
#include "agent/setup/config_edit.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "agent/base/url.h"
#include "agent/setup/config_change.h"
#include "agent/setup/memory.h"
#include "agent/setup/text.h"

#define AGENT_PORT 3222
#define HTTP(key)  GLBP_AT(GLBP_AT(NULL, "http"), key)
#define GROUP(i)   GLBP_AT_INDEX(GLBP_AT(NULL, "groups"), i)

/* Runs the next statement for each word of a list, which begins at `word`. */
#define EACH_WORD(list)                                                                            \
    for (const char *word = (list); *(word += strspn(word, ", ")) != '\0';                         \
         word += strcspn(word, ", "))

static int len_of(const char *word)
{
    return (int)strcspn(word, ", ");
}

static void restart(const struct glbp_changer *changer, const char *unit)
{
    glbp_findings_add(changer->findings, GLBP_FINDING_RESTART, "%s", unit);
}

/* ---- Peers. ---- */

static void edit_peers(const struct glbp_changer *changer, const struct glbp_wanted *wanted)
{
    const struct glbp_transport_config *transport = &changer->config->transport;
    const struct glbp_path *peers = GLBP_AT(GLBP_AT(NULL, "transport"), "peers");
    uint16_t port = transport->peers_n > 0 ? transport->peers[0].port : AGENT_PORT;
    bool has_one_port = true;
    for (size_t i = 0; i < transport->peers_n; i++)
        has_one_port &= transport->peers[i].port == port;

    EACH_WORD (wanted->new_peers) {
        if (!has_one_port)
            glbp_change_refuse(changer, peers, "has several ports: add %.*s there with its port",
                               len_of(word), word);
        else if (port == AGENT_PORT)
            glbp_change_add(changer, peers, "\"%.*s\"", len_of(word), word);
        else
            glbp_change_add(changer, peers, "\"%.*s:%u\"", len_of(word), word, port);
    }
    for (size_t i = transport->peers_n; i-- > 0;)
        if (glbp_text_is_in(transport->peers[i].host, wanted->removed_peers))
            glbp_change_remove(changer, peers, i);
}

/* ---- The address. ---- */

static bool has_address(const struct glbp_group_section *group, const char *address)
{
    for (size_t i = 0; i < group->addresses.n; i++) {
        char text[GLBP_ADDR_TEXT_SIZE];
        glbp_addr_text(&group->addresses.items[i], text);
        if (strcmp(text, address) == 0)
            return true;
    }
    return false;
}

static bool spreads(const struct glbp_group_section *group, const char *port)
{
    for (size_t i = 0; i < group->ports.n; i++)
        if (group->ports.items[i] == strtol(port, NULL, 10))
            return true;
    return false;
}

/* Beside an address that is there already, the owner may have left out ports on purpose. */
static void edit_address(const struct glbp_changer *changer, size_t i,
                         const struct glbp_wanted *wanted)
{
    const struct glbp_group_section *group = &changer->config->groups[i];
    const char *ports = group->addresses.n == 0 ? wanted->site_ports
                        : group->ports.n > 0    ? wanted->site_port
                                                : "";
    bool has_changed = !has_address(group, wanted->address);
    if (has_changed)
        glbp_change_add(changer, GLBP_AT(GROUP(i), "addresses"), "\"%s\"", wanted->address);
    EACH_WORD (ports) {
        if (spreads(group, word))
            continue;
        glbp_change_add(changer, GLBP_AT(GROUP(i), "ports"), "%.*s", len_of(word), word);
        has_changed = true;
    }
    if (has_changed)
        restart(changer, "glbpd-forward");
    if (ports[0] == '\0')
        glbp_findings_add(changer->findings, GLBP_FINDING_NOTE,
                          GLBP_CONFIG_PATH " has no \"ports\", so one host gets all connections to "
                                           "%s. To spread them, give its group \"ports\": [ %s ]",
                          wanted->address, wanted->site_ports);
}

/* A list of checks replaces the default check, so a new list begins with that. */
static void edit_site_check(const struct glbp_changer *changer, size_t i,
                            const struct glbp_wanted *wanted)
{
    const struct glbp_group_section *group = &changer->config->groups[i];
    for (size_t k = 0; k < group->checks_n; k++) {
        const char *colon = strrchr(group->checks[k].target, ':');
        if (group->checks[k].kind == GLBP_CHECK_TCP && colon != NULL &&
            strcmp(colon + 1, wanted->site_port) == 0)
            return;
    }
    const struct glbp_path *checks = GLBP_AT(GROUP(i), "checks");
    if (glbp_change_before(changer, checks) == NULL)
        glbp_change_add(changer, checks, "\"/health\"");
    glbp_change_add(changer, checks, "%s", wanted->site_check);
}

/* ---- The client. ---- */

/* The checks of the health port now go the way of the client's requests, with their other settings.
 */
static void move_checks(const struct glbp_changer *changer, size_t i, const char *health_port)
{
    const struct glbp_group_section *group = &changer->config->groups[i];
    char *old_url = glbp_setup_format("http://127.0.0.1:%s/health", health_port);
    for (size_t k = 0; k < group->checks_n; k++) {
        if (strcmp(group->checks[k].target, old_url) != 0)
            continue;
        const struct glbp_path *checks = GLBP_AT(GROUP(i), "checks");
        const struct glbp_path *check = GLBP_AT_INDEX(checks, k);
        if (json_is_object(glbp_editor_get(changer->editor, check)))
            glbp_change_set(changer, GLBP_AT(check, "url"), "\"/health\"");
        else
            glbp_change_set(changer, check, "\"/health\"");
    }
    free(old_url);
}

/* The pool becomes public, so it gets the settings that a new host with the client has. */
static void publish_pool(const struct glbp_changer *changer, const char *url, bool has_variables)
{
    if (glbp_change_before(changer, HTTP("url")) == NULL)
        glbp_change_set(changer, HTTP("url"), "\"%s\"", url);
    if (glbp_change_before(changer, GLBP_AT(HTTP("limits"), "polls")) == NULL)
        glbp_change_set(changer, GLBP_AT(HTTP("limits"), "polls"), "100");
    if (glbp_change_before(changer, GLBP_AT(HTTP("limits"), "streams")) == NULL)
        glbp_change_set(changer, GLBP_AT(HTTP("limits"), "streams"), "100");

    const char *admin = json_string_value(glbp_editor_get(changer->editor, HTTP("admin_listen")));
    if (has_variables && admin != NULL && glbp_text_starts(admin, "127.0.0.1:") &&
        glbp_text_is_number(strchr(admin, ':') + 1))
        glbp_change_set(changer, HTTP("admin_listen"), "\"${ADMIN_ADDRESS:-127.0.0.1}%s\"",
                        strchr(admin, ':'));
    restart(changer, "glbpd");
}

/* No app can be using a URL with the health port. Any other may have users, who would lose it. */
static void edit_url(const struct glbp_changer *changer, size_t i, const struct glbp_wanted *wanted)
{
    const struct glbp_group_section *group = &changer->config->groups[i];
    struct glbp_url have, want;
    if (glbp_url_split(group->core.url, &have) == 0 && glbp_url_split(wanted->url, &want) == 0 &&
        have.https && have.port == want.port && strcasecmp(have.host, want.host) == 0)
        return;
    if (!group->url_default || group->port != strtoul(wanted->health_port, NULL, 10) ||
        glbp_change_before(changer, GLBP_AT(GROUP(i), "port")) == NULL) {
        glbp_change_refuse(changer, GLBP_AT(GROUP(i), "url"),
                           "is %s, but --hosts gives this host %s. Clients may be using the first: "
                           "correct the argument, or change the setting yourself",
                           group->core.url, wanted->url);
        return;
    }
    bool has_variables = !json_is_false(glbp_change_before(changer, GLBP_AT(NULL, "expand_env")));
    const char *url = has_variables ? wanted->url_for_clones : wanted->url;
    glbp_change_replace(changer, GLBP_AT(GROUP(i), "port"), "url", url);
    move_checks(changer, i, wanted->health_port);
    publish_pool(changer, url, has_variables);
}

/* An agent rejects a whole table that has a URL which it does not allow. So the list never shrinks,
 * and a file without it gets none: the other hosts may still have their old URLs. */
static void edit_url_allow(const struct glbp_changer *changer, size_t i,
                           const struct glbp_wanted *wanted)
{
    const struct glbp_path *path = GLBP_AT(NULL, "url_allow");
    EACH_WORD (wanted->urls) {
        char *url = glbp_setup_format("%.*s", len_of(word), word);
        if (!glbp_url_allowed(&changer->config->groups[i].core, url))
            glbp_change_add(changer, path, "\"%s\"", url);
        free(url);
    }
}

/* Without the setting, a copy of the app could read the pool, and send its requests to this site.
 * An owner who has written [] or "*" wants that. */
static void edit_cors(const struct glbp_changer *changer, const struct glbp_wanted *wanted)
{
    bool is_set = glbp_change_before(changer, HTTP("cors")) != NULL ||
                  json_is_string(glbp_editor_get(changer->editor, HTTP("cors")));
    EACH_WORD (wanted->pages) {
        char *page = glbp_setup_format("%.*s", len_of(word), word);
        if (!is_set || !glbp_config_allows_origin(changer->config, page))
            glbp_change_add(changer, HTTP("cors"), "\"%s\"", page);
        free(page);
    }
    const json_t *origins = glbp_change_before(changer, HTTP("cors"));
    for (size_t i = json_array_size(origins); i-- > 0;)
        if (glbp_text_is_in(json_string_value(json_array_get(origins, i)), wanted->removed_pages))
            glbp_change_remove(changer, HTTP("cors"), i);
}

/* ---- The group. ---- */

static ptrdiff_t find_web(const struct glbp_config *config)
{
    for (size_t i = 0; i < config->groups_n; i++)
        if (strcmp(config->groups[i].core.name, "web") == 0)
            return (ptrdiff_t)i;
    return -1;
}

/* An address needs no particular name of its group. */
static ptrdiff_t find_group_for_address(const struct glbp_config *config, const char *address)
{
    for (size_t i = 0; i < config->groups_n; i++)
        if (has_address(&config->groups[i], address))
            return (ptrdiff_t)i;
    return config->groups_n == 1 ? 0 : find_web(config);
}

static void edit(struct glbp_editor *editor, const struct glbp_config *config,
                 const struct glbp_wanted *wanted, struct glbp_findings *findings)
{
    const struct glbp_changer changer = {.editor = editor, .config = config, .findings = findings};
    bool has_client = wanted->url[0] != '\0', has_address = wanted->address[0] != '\0';
    bool needs_check = wanted->site_check[0] != '\0';
    ptrdiff_t web = find_web(config), group = find_group_for_address(config, wanted->address);
    if ((has_client && web < 0) || ((has_address || needs_check) && group < 0)) {
        glbp_change_refuse(
            &changer, GLBP_AT(NULL, "groups"),
            "has no group \"web\", which this command would change: give the "
            "site's group that name on all hosts, or stop glbpd and delete the file");
        return;
    }
    edit_peers(&changer, wanted);
    if (has_client) {
        edit_url(&changer, (size_t)web, wanted);
        edit_url_allow(&changer, (size_t)web, wanted);
        edit_cors(&changer, wanted);
    }
    if (has_address)
        edit_address(&changer, (size_t)group, wanted);
    if (needs_check)
        edit_site_check(&changer, (size_t)group, wanted);
    for (size_t i = 0; i < config->groups_n && wanted->leaves; i++)
        glbp_editor_set(editor, GLBP_AT(GROUP(i), "leave_on_terminate"), "true");
}

/* ---- The file. ---- */

/* Loads the text as the agent will. The file may not exist yet, so an error loses its place, which
 * ends at the first space. */
static struct glbp_config *load(const struct glbp_editor *editor, const struct glbp_wanted *wanted,
                                struct glbp_findings *findings)
{
    struct glbp_editor copy;
    (void)glbp_editor_init(&copy, editor->text, editor->len);
    const struct glbp_path *keys = GLBP_AT(GLBP_AT(NULL, "auth"), "keys");
    for (size_t i = 0; glbp_editor_get(&copy, GLBP_AT_INDEX(keys, i)) != NULL; i++) {
        const struct glbp_path *file = GLBP_AT(GLBP_AT_INDEX(keys, i), "file");
        const char *name = json_string_value(glbp_editor_get(&copy, file));
        if (name == NULL || strcmp(name, wanted->key) != 0)
            continue;
        char *quoted = glbp_setup_format("\"%s\"", wanted->key_for_now);
        glbp_editor_set(&copy, file, quoted);
        free(quoted);
    }

    char *text;
    size_t len;
    FILE *errors = glbp_setup_require(open_memstream(&text, &len));
    struct glbp_config *config = NULL;
    (void)glbp_config_parse(copy.text, copy.len, "-", errors, &config);
    if (fclose(errors) != 0)
        glbp_setup_require(NULL);
    const char *first = strchr(text, ' ');
    if (first != NULL)
        glbp_findings_add(findings, GLBP_FINDING_PROBLEM,
                          "the agent would reject the " GLBP_CONFIG_PATH
                          " that these arguments give on this host:%.*s",
                          (int)strcspn(first, "\n"), first);
    free(text);
    glbp_editor_fini(&copy);
    return config;
}

void glbp_config_edit(struct glbp_editor *editor, const struct glbp_wanted *wanted,
                      struct glbp_findings *findings)
{
    struct glbp_config *config = load(editor, wanted, findings);
    if (config == NULL)
        return;
    size_t problems_n = findings->problems_n;
    edit(editor, config, wanted, findings);
    glbp_config_unref(config);
    if (findings->problems_n == problems_n)
        glbp_config_unref(load(editor, wanted, findings));
}
