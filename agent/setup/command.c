/* glbpctl for-setup: reads each question's input, and hands it to the pure functions. */
#include "agent/setup/command.h"

#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/base/dumps.h"
#include "agent/base/libcurl.h"
#include "agent/cli/service.h"
#include "agent/doctor/doctor.h"
#include "agent/setup/config_edit.h"
#include "agent/setup/config_facts.h"
#include "agent/setup/listen.h"
#include "agent/setup/memory.h"
#include "agent/setup/nginx_facts.h"
#include "agent/setup/rules.h"
#include "agent/setup/status_facts.h"

struct call {
    const char *socket;
    char **arguments;
    int arguments_n;
    char *input; /* standard input, for the questions that read it */
    size_t input_len;
    struct glbp_nginx_tree tree;
    struct glbp_findings findings;
};

/* The value of NAME=VALUE, or "". */
static const char *argument(const struct call *call, const char *name)
{
    size_t len = strlen(name);
    for (int i = 0; i < call->arguments_n; i++)
        if (strncmp(call->arguments[i], name, len) == 0 && call->arguments[i][len] == '=')
            return call->arguments[i] + len + 1;
    return "";
}

static struct glbp_setup_options options_of(const struct call *call)
{
    return (struct glbp_setup_options){
        .site = argument(call, "site"),
        .site_name = argument(call, "site_name"),
        .site_port = argument(call, "site_port"),
        .address = argument(call, "address"),
        .host_names = argument(call, "host_names"),
        .own_name = argument(call, "own_name"),
        .health_port = argument(call, "health_port"),
        .nginx = argument(call, "nginx"),
        .page_bytes = (size_t)getpagesize(),
    };
}

/* ---- About nginx. ---- */

static bool print_nginx_facts(struct call *call)
{
    glbp_nginx_print_facts(&call->tree, stdout);
    return true;
}

static bool print_health_facts(struct call *call)
{
    glbp_nginx_print_health_facts(&call->tree, stdout);
    return true;
}

static bool print_include_facts(struct call *call)
{
    glbp_nginx_print_include_facts(&call->tree, stdout);
    return true;
}

static bool judge_listen(struct call *call)
{
    struct glbp_setup_options options = options_of(call);
    struct glbp_setup_port port = {.number = argument(call, "port"),
                                   .has_wildcard = strcmp(argument(call, "wildcard"), "true") == 0,
                                   .rival = argument(call, "rival")};
    glbp_check_listen(&call->tree, &options, &port, &call->findings);
    return true;
}

static bool judge_localhost(struct call *call)
{
    glbp_note_localhost(&call->tree, &call->findings);
    return true;
}

static bool judge_site(struct call *call)
{
    struct glbp_setup_options options = options_of(call);
    struct glbp_site site;
    glbp_site_init(&site, &call->tree, &options);
    glbp_site_judge(&site, &call->findings);
    glbp_site_fini(&site);
    return true;
}

static bool print_site_facts(struct call *call)
{
    struct glbp_setup_options options = options_of(call);
    struct glbp_site site;
    glbp_site_init(&site, &call->tree, &options);
    glbp_fact_flag(stdout, "is_site_known", site.server != NULL);
    if (site.server != NULL)
        glbp_site_print_facts(&site, stdout);
    glbp_site_fini(&site);
    return true;
}

/* ---- About the agent. ---- */

static bool print_config_facts(struct call *call)
{
    glbp_dumps_disable();
    glbp_service_load_environment(GLBP_ENVIRONMENT_FILE);
    glbp_config_print_facts(argument(call, "file"), argument(call, "sample"), stdout);
    glbp_fact_text(stdout, "agent_user_agent", GLBP_USER_AGENT);
    return true;
}

static bool save(const char *path, const struct glbp_editor *editor)
{
    FILE *file = fopen(path, "we");
    bool is_written = file != NULL && fwrite(editor->text, 1, editor->len, file) == editor->len;
    if (file != NULL && fclose(file) == 0 && is_written)
        return true;
    perror(path);
    return false;
}

static bool edit_config(struct call *call)
{
    const struct glbp_wanted wanted = {
        .key = argument(call, "key"),
        .key_for_now = argument(call, "key_for_now"),
        .new_peers = argument(call, "new_peers"),
        .removed_peers = argument(call, "removed_peers"),
        .leaves = strcmp(argument(call, "leaves"), "true") == 0,
        .address = argument(call, "address"),
        .site_port = argument(call, "site_port"),
        .site_ports = argument(call, "site_ports"),
        .site_check = argument(call, "site_check"),
        .url = argument(call, "url"),
        .url_for_clones = argument(call, "url_for_clones"),
        .urls = argument(call, "urls"),
        .pages = argument(call, "pages"),
        .removed_pages = argument(call, "removed_pages"),
        .health_port = argument(call, "health_port"),
    };
    glbp_dumps_disable();
    glbp_service_load_environment(GLBP_ENVIRONMENT_FILE);
    struct glbp_editor editor;
    (void)glbp_editor_init(&editor, call->input, call->input_len);
    glbp_config_edit(&editor, &wanted, &call->findings);
    bool is_saved = save(argument(call, "to"), &editor);
    glbp_editor_fini(&editor);
    return is_saved;
}

static bool print_status_facts(struct call *call)
{
    json_t *status = NULL;
    (void)glbp_ctl_request(call->socket, json_pack("{ss}", "cmd", "status"), &status);
    glbp_status_print_facts(status, stdout);
    json_decref(status);
    return true;
}

static bool is_pool(struct call *call)
{
    json_t *pool = json_loadb(call->input, call->input_len, 0, NULL);
    bool result = json_is_array(json_object_get(pool, "gateways"));
    json_decref(pool);
    return result;
}

/* A deploy may run glbpd-setup while it has drained the host, so a drain is no problem. */
static bool run_doctor(struct call *call)
{
    const char *url = argument(call, "url"), *stage = argument(call, "stage");
    struct glbp_doctor_options options = {.socket = call->socket,
                                          .excused = GLBP_DOCTOR_DRAIN | GLBP_DOCTOR_UNTESTED};
    if (url[0] != '\0') {
        options.url = url;
        options.origin = argument(call, "origin");
    }
    if (strcmp(stage, "before-units") == 0)
        options.hidden = GLBP_DOCTOR_UNIT_ADVICE;
    if (strcmp(stage, "until-tested") == 0)
        options.excused = GLBP_DOCTOR_DRAIN;
    return glbp_doctor(&options) == GLBP_CTL_DONE;
}

/* ---- The command. ---- */

static const struct question {
    const char *name;
    enum { INPUT_NONE, INPUT_TEXT, INPUT_NGINX } input;
    bool (*answer)(struct call *call);
} QUESTIONS[] = {
    {"nginx-facts", INPUT_NGINX, print_nginx_facts},
    {"health-facts", INPUT_NGINX, print_health_facts},
    {"include-facts", INPUT_NGINX, print_include_facts},
    {"site-facts", INPUT_NGINX, print_site_facts},
    {"config-facts", INPUT_NONE, print_config_facts},
    {"status-facts", INPUT_NONE, print_status_facts},
    {"judge-listen", INPUT_NGINX, judge_listen},
    {"judge-localhost", INPUT_NGINX, judge_localhost},
    {"judge-site", INPUT_NGINX, judge_site},
    {"edit-config", INPUT_TEXT, edit_config},
    {"is-pool", INPUT_TEXT, is_pool},
    {"doctor", INPUT_NONE, run_doctor},
};

/* Reads one byte more than a tree may have, so that the excess shows. Only the pages that are
 * filled take memory. */
static bool read_input(struct call *call)
{
    call->input = glbp_setup_require(malloc(GLBP_NGINX_BYTES_MAX + 1));
    call->input_len = fread(call->input, 1, GLBP_NGINX_BYTES_MAX + 1, stdin);
    if (ferror(stdin))
        perror("glbpctl: standard input");
    return !ferror(stdin);
}

static bool build_tree(struct call *call)
{
    const char *excess = glbp_nginx_tree_init(&call->tree, call->input, call->input_len);
    if (excess != NULL)
        fprintf(stderr,
                "nginx's configuration has %s, if each include counts as the files that it reads\n",
                excess);
    return excess == NULL;
}

static enum glbp_ctl_exit answer(const struct question *question, struct call *call)
{
    glbp_findings_init(&call->findings, stdout);
    bool is_done = (question->input == INPUT_NONE || read_input(call)) &&
                   (question->input != INPUT_NGINX || build_tree(call)) && question->answer(call);
    glbp_findings_fini(&call->findings);
    glbp_nginx_tree_fini(&call->tree);
    free(call->input);
    return is_done && fflush(stdout) == 0 ? GLBP_CTL_DONE : GLBP_CTL_REFUSED;
}

enum glbp_ctl_exit glbp_setup_answer(const char *socket, char **words, int words_n)
{
    for (size_t i = 0; i < countof(QUESTIONS) && words_n > 0; i++) {
        if (strcmp(QUESTIONS[i].name, words[0]) != 0)
            continue;
        struct call call = {.socket = socket, .arguments = words + 1, .arguments_n = words_n - 1};
        return answer(&QUESTIONS[i], &call);
    }
    fputs("glbpctl: for-setup serves only the glbpd-setup of the same version\n", stderr);
    return GLBP_CTL_USAGE;
}
