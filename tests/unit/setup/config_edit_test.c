/* What the arguments of glbpd-setup change in gateway.json, and what is in their way. */
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>

#include "agent/setup/config_edit.h"
#include "agent/setup/memory.h"
#include "tests/unit/setup/fixture.h"

#define OWN   "https://bff-1.shop.example.com"
#define CLONE "https://${GLBP_TEST_HOST:-bff-1}.shop.example.com"
#define PAGE  "https://shop.example.com"
#define WWW   "https://www.example.com"

#define PEERS(list)     "'transport': {'peers': " list "}"
#define GROUP(settings) "'groups': [{'name': 'web', " settings "}]"
#define CORS(list)      "'http': {'cors': " list "}, " GROUP("'url': '" OWN "'")
#define LIMITS          "'limits': { 'polls': 100, 'streams': 100 }"

#define ADDRESS    .address = "10.0.0.101"
#define SITE_CHECK .site_check = "\"tcp://127.0.0.1:443\""
#define CLIENT     .url = OWN, .url_for_clones = CLONE

#define STAYS .finding = NULL

/* The settings are JSON with single quotes. Without `after`, they stay or are refused. */
static const struct {
    struct glbp_wanted wanted;
    const char *before, *after;
    const char *finding; /* part of a line */
} rows[] = {
    {{.new_peers = "10.0.0.3 10.0.0.4"},
     PEERS("['bff-2']"),
     PEERS("['bff-2', '10.0.0.3', '10.0.0.4']"),
     "change transport.peers: add '10.0.0.4'"},
    {{.new_peers = "10.0.0.3"}, PEERS("['a:4000']"), PEERS("['a:4000', '10.0.0.3:4000']"), "add"},
    {{.new_peers = "10.0.0.3"}, PEERS("['a:4000', 'b']"), .finding = "has several ports"},
    {{.new_peers = "c", .removed_peers = "a"}, PEERS("'a, b'"), PEERS("[ 'b', 'c']"), "remove 'a'"},
    {{.removed_peers = "a c"},
     PEERS("[ 'A', 'b', 'c:4000' ]"),
     PEERS("[ 'b' ]"),
     "remove 'c:4000'"},
    {{.removed_peers = "a"}, PEERS("['a']"), .finding = "would be empty"},
    {{.new_peers = "c"},
     PEERS("'${GLBP_TEST_PEERS:-a b}'"),
     .finding = "problem transport.peers in /etc/glbpd/gateway.json comes from a variable"},
    {{.removed_peers = "a"},
     PEERS("['${GLBP_TEST_PEER:-a}', 'b']"),
     .finding = "comes from a variable"},
    {{.new_peers = "c"},
     PEERS("['${GLBP_TEST_PEER:-a}']"),
     PEERS("['${GLBP_TEST_PEER:-a}', 'c']"),
     "add"},

    {{ADDRESS},
     GROUP("'weight': 5"),
     GROUP("'weight': 5, 'addresses': [ '10.0.0.101' ], 'ports': [ 80, 443 ]"),
     "restart glbpd-forward"},
    {{ADDRESS},
     "'node': 'a'",
     "'node': 'a', 'groups': [ { 'addresses': [ '10.0.0.101' ], 'ports': [ 80, 443 ] } ]",
     "add 443"},
    {{ADDRESS},
     GROUP("'addresses': '10.0.0.9', 'ports': 8443"),
     GROUP("'addresses': [ '10.0.0.9', '10.0.0.101' ], 'ports': [ 8443, 443 ]"),
     "add"},
    {{ADDRESS}, GROUP("'addresses': '10.0.0.101', 'ports': [443]"), STAYS},
    {{ADDRESS},
     GROUP("'addresses': '10.0.0.101'"),
     .finding = "note /etc/glbpd/gateway.json has no 'ports'"},
    {{ADDRESS},
     "'groups': [{'name': 'a'}, {'name': 'b', 'id': 1}]",
     .finding = "has no group 'web'"},
    {{ADDRESS},
     "'groups': [{'name': 'a'}, {'name': 'b', 'id': 1, 'addresses': '10.0.0.101', 'ports': 443}]",
     STAYS},
    {{ADDRESS}, PEERS("['10.0.0.101']"), .finding = "problem the agent would reject"},
    {{}, GROUP("'addresses': '10.0.0.101', 'ports': 80"), STAYS},
    {{SITE_CHECK},
     GROUP("'weight': 5"),
     GROUP("'weight': 5, 'checks': [ '/health', 'tcp://127.0.0.1:443' ]"),
     "add"},
    {{SITE_CHECK},
     GROUP("'checks': '/up'"),
     GROUP("'checks': [ '/up', 'tcp://127.0.0.1:443' ]"),
     "add"},
    {{SITE_CHECK},
     GROUP("'checks': [{'url': 'tls://127.0.0.2:443', 'server_name': 'a.example.com'}]"),
     STAYS},

    {{CLIENT, SITE_CHECK},
     "'http': {'admin_listen': '127.0.0.1:8181'}, " GROUP(
         "'port': 8008, 'checks': 'http://127.0.0.1:8008/health'"),
     "'http': {'admin_listen': '${ADMIN_ADDRESS:-127.0.0.1}:8181', 'url': '" CLONE "', " LIMITS
     "}, " GROUP("'url': '" CLONE "', 'checks': [ '/health', 'tcp://127.0.0.1:443' ]"),
     "restart glbpd\n"},
    {{CLIENT},
     "'expand_env': false, 'http': {'admin_listen': '127.0.0.1:8081', 'limits': {'polls': "
     "7}}, " GROUP("'port': 8008, 'checks': [{'url': 'http://127.0.0.1:8008/health', 'fall': 5}]"),
     "'expand_env': false, 'http': {'admin_listen': '127.0.0.1:8081', 'limits': {'polls': 7, "
     "'streams': 100}, 'url': '" OWN
     "'}, " GROUP("'url': '" OWN "', 'checks': [{'url': '/health', 'fall': 5}]"),
     "groups[0].port: replace"},
    {{CLIENT}, GROUP("'url': 'https://BFF-1.shop.example.com:443/app'"), STAYS},
    {{CLIENT},
     GROUP("'url': 'https://one.example.com'"),
     .finding = "problem groups[0].url in /etc/glbpd/gateway.json is https://one.example.com"},
    {{CLIENT}, GROUP("'port': 3000"), .finding = "problem groups[0].url"},
    {{CLIENT}, "'groups': [{'name': 'shop'}]", .finding = "has no group 'web'"},
    {{CLIENT, .urls = OWN " https://b.example.org"},
     "'url_allow': ['https://*.shop.example.com'], " GROUP("'url': '" OWN "'"),
     "'url_allow': ['https://*.shop.example.com', 'https://b.example.org'], " GROUP("'url': '" OWN
                                                                                    "'"),
     "add"},
    {{CLIENT, .urls = OWN}, GROUP("'url': '" OWN "'"), STAYS},

    {{CLIENT, .pages = PAGE " capacitor://localhost"},
     GROUP("'url': '" OWN "'"),
     GROUP("'url': '" OWN "'") ", 'http': { 'cors': [ '" PAGE "', 'capacitor://localhost' ] }",
     "http.cors: add"},
    {{CLIENT, .pages = PAGE}, CORS("['" WWW "']"), CORS("['" WWW "', '" PAGE "']"), "add"},
    {{CLIENT, .pages = PAGE}, CORS("['https://*.example.com']"), STAYS},
    {{CLIENT, .pages = PAGE}, CORS("[]"), STAYS},
    {{CLIENT, .pages = PAGE}, CORS("'*'"), STAYS},
    {{CLIENT, .pages = PAGE}, CORS("'${?GLBP_TEST_CORS}'"), STAYS},
    {{CLIENT, .pages = PAGE, .removed_pages = WWW},
     CORS("[ 'https://WWW.example.com/' ]"),
     CORS("[ '" PAGE "' ]"),
     "remove"},
};

static const char *or_empty(const char *text)
{
    return text != NULL ? text : "";
}

static struct glbp_wanted completed(const struct glbp_wanted *wanted)
{
    return (struct glbp_wanted){
        .key = "",
        .key_for_now = "",
        .site_port = "443",
        .site_ports = "80, 443",
        .health_port = "8008",
        .new_peers = or_empty(wanted->new_peers),
        .removed_peers = or_empty(wanted->removed_peers),
        .address = or_empty(wanted->address),
        .site_check = or_empty(wanted->site_check),
        .url = or_empty(wanted->url),
        .url_for_clones = or_empty(wanted->url_for_clones),
        .urls = or_empty(wanted->urls),
        .pages = or_empty(wanted->pages),
        .removed_pages = or_empty(wanted->removed_pages),
    };
}

static char *file_with(const char *settings)
{
    char *text = glbp_setup_format("{'auth': {'keys': []}, %s}", settings);
    char *file = with_double_quotes(text);
    free(text);
    return file;
}

static const char *findings_of_edit(struct glbp_editor *editor, const struct glbp_wanted *wanted)
{
    struct glbp_findings findings;
    glbp_findings_init(&findings, start_output());
    glbp_config_edit(editor, wanted, &findings);
    glbp_findings_fini(&findings);
    return end_output(findings.out);
}

START_TEST(arguments_change_only_what_they_require)
{
    struct glbp_wanted wanted = completed(&rows[_i].wanted);
    char *before = file_with(rows[_i].before),
         *finding = with_double_quotes(or_empty(rows[_i].finding));
    char *after = file_with(rows[_i].after != NULL ? rows[_i].after : rows[_i].before);
    struct glbp_editor editor;
    ck_assert(glbp_editor_init(&editor, before, strlen(before)));

    const char *findings = findings_of_edit(&editor, &wanted);
    ck_assert_msg(finding[0] != '\0' ? strstr(findings, finding) != NULL : findings[0] == '\0',
                  "%s", findings);
    if (rows[_i].after != NULL || strstr(findings, "problem ") == NULL)
        ck_assert_str_eq(editor.text, after);
    if (rows[_i].after != NULL) {
        ck_assert_msg(strstr(findings, "problem ") == NULL, "%s", findings);
        wanted.new_peers = ""; /* the shell compares the peers */
        ck_assert_str_eq(findings_of_edit(&editor, &wanted), "");
    }
    glbp_editor_fini(&editor);
    free(before);
    free(after);
    free(finding);
}
END_TEST

Suite *config_edit_suite(void)
{
    Suite *suite = suite_create("config_edit");
    TCase *tcase = tcase_create("config_edit");
    tcase_add_loop_test(tcase, arguments_change_only_what_they_require, 0, countof(rows));
    suite_add_tcase(suite, tcase);
    return suite;
}
