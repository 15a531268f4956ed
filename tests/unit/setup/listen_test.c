/* The rules for a virtual address: its way to the site's block, and the name localhost. */
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>

#include "agent/setup/listen.h"
#include "agent/setup/memory.h"
#include "tests/unit/setup/fixture.h"

#define SHOP(lines) "server { " lines " server_name shop.example.com; }"
#define WELCOME     "server { listen 443 ssl default_server; }"
#define ELSEWHERE                                                                                  \
    "layout port 443 of 10.0.0.101 may lead to another server block than the site's, because of "

struct row {
    const char *http, *finding;
    const char *port, *address, *rival; /* NULL for the usual ones */
    bool is_narrow;                     /* no socket listens on all addresses */
};

static void check_row(const struct row *row, bool is_for_localhost)
{
    char *text = glbp_setup_format(HEADING(MAIN_FILE) "http { %s }\n", row->http);
    struct glbp_nginx_tree tree;
    ck_assert_pstr_eq(glbp_nginx_tree_init(&tree, text, strlen(text)), NULL);
    struct glbp_setup_options options = OPTIONS;
    options.address = row->address != NULL ? row->address : options.address;
    const struct glbp_setup_port port = {.number = row->port != NULL ? row->port : "443",
                                         .has_wildcard = !row->is_narrow,
                                         .rival = row->rival != NULL ? row->rival : ""};

    struct glbp_findings findings;
    glbp_findings_init(&findings, start_output());
    if (is_for_localhost)
        glbp_note_localhost(&tree, &findings);
    else
        glbp_check_listen(&tree, &options, &port, &findings);
    glbp_findings_fini(&findings);
    glbp_nginx_tree_fini(&tree);
    free(text);
    assert_line(end_output(findings.out), row->finding);
}

static const struct row listens[] = {
    {.http = SHOP("listen 443 ssl;") WELCOME},
    {.http = SHOP("listen 10.0.0.1:443 ssl; listen 0.0.0.0:443;") WELCOME},
    {.http = SHOP("listen 10.0.0.101:443 ssl;") WELCOME},
    {.http = SHOP("listen [::]:443 ipv6only=off;")},
    {.http = SHOP("listen 443 ssl; listen 10.0.0.101:443 quic reuseport;") WELCOME},
    {.http = SHOP("") "server { listen 10.0.0.1; }", .port = "80"},
    {.http = SHOP("listen 127.0.0.1:80;"), .port = "80", .is_narrow = true},
    {.http = "server { listen 10.0.0.1:443; server_name blog.example.com; }" WELCOME},
    {.http = SHOP("listen 10.0.0.1:443 ssl;") WELCOME,
     .finding = ELSEWHERE "\"listen 10.0.0.1:443 ssl\" (" MAIN_FILE
                          ":1): |has \"listen 443 ssl;\" beside|default_server"},
    {.http = SHOP("listen 10.0.0.1:443 ssl http2; listen 443 quic;") WELCOME,
     .finding = ELSEWHERE "|:1): make sure|\"listen 443 ssl http2;\""},
    {.http = SHOP("listen 443;") "server { listen 10.0.0.101:443; }",
     .finding = ELSEWHERE "\"listen 10.0.0.101:443\"|and \"listen 10.0.0.101:443 ssl;\""},
    {.http = SHOP("listen 10.0.0.1:443;") "server { listen 443; server_name *.example.com; }",
     .finding = ELSEWHERE "\"listen 10.0.0.1:443\""},
    {.http = "server { listen 10.0.0.1:443; server_name a.test .example.com; }" WELCOME,
     .finding = ELSEWHERE},
    {.http = "server { listen 10.0.0.1:443; server_name _ ~^a; }" WELCOME, .finding = ELSEWHERE},
    {.http = SHOP("listen 10.0.0.1;"), .port = "80", .finding = "layout port 80 |\"listen 80;\""},
    {.http = SHOP("listen 10.0.0.1:443;") WELCOME,
     .address = "none",
     .finding = "note a floating IP may lead"},
    {.http = SHOP("listen 10.0.0.1:443 backlog=9 ssl deferred;"),
     .is_narrow = true,
     .rival = "apache2 from 10.0.0.9:443",
     .finding = "layout nginx listens on port 443 of some addresses only, because of |: first move "
                "apache2 from|Move \"backlog=9\" (|, \"deferred\" (|restart nginx"},
};

START_TEST(the_virtual_address_must_reach_the_site)
{
    check_row(&listens[_i], false);
}
END_TEST

#define NOTED(line)                                                                                \
    {.http = SHOP("location / { if ($a) { " line "; } }"),                                         \
     .finding = "note nginx uses the name localhost in \"" line "\" (" MAIN_FILE ":1). That"}

static const struct row localhosts[] = {
    NOTED("proxy_pass http://localhost:3000"),
    NOTED("proxy_pass http://localhost"),
    NOTED("proxy_pass https://LocalHost/api/"),
    NOTED("fastcgi_pass localhost:9000"),
    NOTED("scgi_pass localhost:9000"),
    NOTED("uwsgi_pass localhost:9000"),
    NOTED("uwsgi_pass suwsgi://localhost:9000"),
    NOTED("grpc_pass localhost:50051"),
    NOTED("grpc_pass grpcs://localhost:50051"),
    NOTED("memcached_pass localhost:11211"),
    {.http = "upstream bff { server localhost:3000 weight=2; server localhost; }",
     .finding = "in \"server localhost:3000\" (|), \"server localhost\" ("},
    {.http = SHOP("location /a { include p; } location /b { include p; }") "}\n" HEADING(
         "/etc/nginx/p") "proxy_pass http://localhost:1;",
     .finding = "in \"proxy_pass http://localhost:1\" (/etc/nginx/p:1). That"},
    {.http = SHOP("location / { proxy_pass http://127.0.0.1:3000/localhost; # proxy_pass "
                  "http://localhost:3000;\n }")},
    {.http = SHOP("listen localhost:80; server_name localhost; location / { proxy_set_header Host "
                  "localhost; proxy_pass http://localhost.example.com; }")},
    {.http = "upstream bff { server localhost:3000 max_fails=0; server localhost:3001 down; }"},
    {.http = SHOP("location / { proxy_pass http://localhost:3000$request_uri; } location /a { "
                  "uwsgi_pass localhost:$port; }")},
    {.http = SHOP("location / { proxy_pass http://localhost; } location /a { fastcgi_pass "
                  "localhost; }") "upstream localhost { server 127.0.0.1:3000; }"},
    {.http = SHOP("location / { fastcgi_pass unix:/run/localhost; fastcgi_param SERVER_NAME "
                  "localhost; proxy_cache_bypass localhost; }")},
    {.http = "map $host $kind { server localhost; }"},
    {.http = "} stream { upstream database { server localhost:5432; }"},
};

START_TEST(localhost_is_noted_where_requests_are_passed_to_it)
{
    check_row(&localhosts[_i], true);
}
END_TEST

Suite *listen_suite(void)
{
    Suite *suite = suite_create("listen");
    TCase *tcase = tcase_create("listen");
    tcase_add_loop_test(tcase, the_virtual_address_must_reach_the_site, 0, countof(listens));
    tcase_add_loop_test(tcase, localhost_is_noted_where_requests_are_passed_to_it, 0,
                        countof(localhosts));
    suite_add_tcase(suite, tcase);
    return suite;
}
