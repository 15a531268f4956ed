/* Fuzzes what glbpd-setup reads of nginx's files: the tree, and every rule on it. */
#include <stdlib.h>
#include <string.h>

#include "agent/setup/listen.h"
#include "agent/setup/nginx_facts.h"
#include "agent/setup/rules.h"
#include "agent/setup/text.h"
#include "tests/fuzz/fuzz.h"

static const struct glbp_setup_options OPTIONS = {
    .site = "https://shop.example.com",
    .site_name = "shop.example.com",
    .site_port = "443",
    .address = "10.0.0.101",
    .host_names = " bff-1.shop.example.com bff-2.shop.example.com",
    .own_name = "bff-1.shop.example.com",
    .health_port = "3001",
    .nginx = "nginx version: nginx/1.31.1",
    .page_bytes = 4096,
};

/* The index finds each child, and the chain of namesakes keeps their order. */
static void check_block(const struct glbp_directive *block, unsigned depth)
{
    size_t n = 0;
    GLBP_EACH_CHILD (child, block) {
        const struct glbp_directive *first = glbp_nginx_own(block, child->words[0]);
        FUZZ_REQUIRE(depth <= GLBP_NGINX_DEPTH_MAX && child->line > 0);
        FUZZ_REQUIRE(child->parent == block && child < child->end && child->end <= block->end);
        FUZZ_REQUIRE(first != NULL && first <= child && first->parent == block);
        FUZZ_REQUIRE(child->namesake == NULL ||
                     (child->namesake >= child->end && child->namesake->parent == block));
        check_block(child, depth + 1);
        n++;
    }
    FUZZ_REQUIRE(n == block->children_n);
}

/* Each finding is one line, which begins with its kind. */
static void check_findings(const struct glbp_site *site)
{
    char *text;
    size_t len;
    struct glbp_findings findings;
    glbp_findings_init(&findings, open_memstream(&text, &len));
    FUZZ_REQUIRE(findings.out != NULL);
    glbp_site_judge(site, &findings);
    glbp_note_localhost(site->tree, &findings);
    glbp_check_listen(site->tree, &OPTIONS, &(struct glbp_setup_port){.number = "443", .rival = ""},
                      &findings);
    glbp_check_listen(site->tree, &OPTIONS,
                      &(struct glbp_setup_port){.number = "80", .has_wildcard = true, .rival = ""},
                      &findings);
    FUZZ_REQUIRE(fclose(findings.out) == 0);
    FUZZ_REQUIRE(json_object_size(findings.quotes) == 0);

    size_t problems_n = 0;
    for (const char *line = text; *line != '\0'; line += strcspn(line, "\n") + 1) {
        bool is_problem = glbp_text_starts(line, "problem ") || glbp_text_starts(line, "layout ");
        FUZZ_REQUIRE(is_problem || glbp_text_starts(line, "note "));
        problems_n += is_problem;
    }
    FUZZ_REQUIRE(problems_n == findings.problems_n);
    glbp_findings_fini(&findings);
    free(text);
}

/* The shell evaluates the facts, so they must be nothing but assignments of quoted text. */
static void check_facts(const struct glbp_site *site)
{
    char *text;
    size_t len;
    FILE *out = open_memstream(&text, &len);
    FUZZ_REQUIRE(out != NULL);
    glbp_nginx_print_facts(site->tree, out);
    glbp_nginx_print_health_facts(site->tree, out);
    if (site->server != NULL)
        glbp_site_print_facts(site, out);
    FUZZ_REQUIRE(fclose(out) == 0);

    for (const char *at = text; *at != '\0'; at += strlen("'\n")) {
        at += strspn(at, "abcdefghijklmnopqrstuvwxyz0123456789_");
        FUZZ_REQUIRE(glbp_text_starts(at, "='"));
        at = strchrnul(at + strlen("='"), '\'');
        while (glbp_text_starts(at, "'\\''"))
            at = strchrnul(at + strlen("'\\''"), '\'');
        FUZZ_REQUIRE(glbp_text_starts(at, "'\n"));
    }
    free(text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct glbp_nginx_tree tree;
    if (glbp_nginx_tree_init(&tree, size > 0 ? (const char *)data : "", size) == NULL) {
        struct glbp_site site;
        glbp_site_init(&site, &tree, &OPTIONS);
        check_block(tree.directives, 0);
        check_findings(&site);
        check_facts(&site);
        glbp_site_fini(&site);
    }
    glbp_nginx_tree_fini(&tree);
    return 0;
}
