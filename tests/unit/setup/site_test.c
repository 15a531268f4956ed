/* The rules for the client's includes. Each row has one finding, or resembles such a row and has
 * none. */
#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>

#include "agent/setup/memory.h"
#include "tests/unit/setup/fixture.h"

#define HIDE "proxy_hide_header Access-Control-Allow-Origin; proxy_hide_header GLBP-Unsent;"
#define IF(method, lines) "if ($request_method = " method ") { " lines " }"
#define CLOSED            "location /ops/ { if ($public) { return 404; } }"
#define TO_BFF            "proxy_pass http://bff;"
#define UPSTREAM(lines)   "upstream bff { server 127.0.0.1:3000; " lines " }"
#define CURRENT           "nginx version: nginx/1.29.10 (Ubuntu)"
#define KEEPS_PAGE        "error_page 502 @glbpd;"

#define TO_OTHER       "proxy_pass http://127.0.0.1:1;"
#define UPLOADS(lines) {.server = "location /b { " ALLOW lines " }"}

#define UNKNOWN_PATTERN "problem |cannot evaluate this pattern|List the names"
#define KEEPS_413       "note \"add_header |too large for the API"
#define TWICE           "problem |browsers would get this header twice"
#define BARE_POST       "|adds none to the response to a POST"
#define WOULD_OPEN      "problem |would be open at bff-1.shop.example.com"
#define NO_RETRY        "|nginx does not tell the client"
#define MOVE_DOWN       "problem \"if |below the closing brace"

static const struct {
    struct layout layout;
    const char *finding;
} rows[] = {
    {{}, NULL},

    /* includes.c */
    {{.server = "include glbpd/api.conf;"},
     "problem \"include /etc/nginx/glbpd/api.conf\" (" MAIN_FILE ":1): |With the wildcard"},
    {{.http = "server { " SERVER_INCLUDE " }"}, "problem |keep this line only once"},
    {{.above = SERVER_INCLUDE}, "problem |keep this line only once"},
    {{.above = "if ($a) { break; }"}, "problem \"break\"|move this line below"},
    {{.above = "location /a { rewrite ^ /b; }"}, NULL},
    {{.first = "rewrite ^ /b break;"}, "problem |make this the first line"},
    {{.first = "if ($a) { expires 1h; }"}, "problem |make this the first line"},
    {{.first = "if ($a) { set $b 1; } if ($b) { return 403; }"}, NULL},
    {{.pass = ""}, "problem |into the location that has the proxy_pass"},
    {{.server = "location /auth/ { " PASS " }"}, "note \"location /auth/\"|leads to the BFF too"},
    {{.server = "location /a { internal; " PASS " } location = /health { " PASS " }"}, NULL},
    {{.server = "include glbpd-server.conf;"}, "problem |does not need --client"},
    {{.server = "set $glbpd_page a; include glbpd-errors.conf; location =/pool/web {}"},
     "problem \"set |, \"include |, \"location |replace these lines"},
    {{.http = "error_page 404 /a; proxy_hide_header A;"},
     "problem \"error_page |\"proxy_hide_header |repeat this"},
    {{.http = "error_page 404 /a;", .server = "error_page 500 /b;"}, NULL},
    {{.api = "proxy_hide_header ETag;"}, "problem |add \"proxy_hide_header GLBP-Unsent;\""},

    /* cors.c */
    {{.http = ALLOW}, TWICE},
    {{.api = "add_header access-control-allow-credentials true;"}, TWICE "|Allow-Credentials;"},
    {{.server = ALLOW, .api = "add_header A 1;"}, NULL},
    {{.server = ALLOW, .api = "add_header_inherit off;"}, NULL},
    {{.server = ALLOW "add_header_inherit merge;", .api = "add_header A 1;"}, TWICE},
    {{.api = IF("GET", ALLOW) "\n" IF("'POST'", ALLOW KEEPS_PAGE)},
     "problem |:1), |:2): browsers would get this header twice"},
    {{.api = IF("OPTIONS", ALLOW) "if ($a) { " ALLOW " return 403; }"}, NULL},
    {{.api = HIDE ALLOW}, NULL},
    {{.api = HIDE IF("GET", ALLOW)}, "problem \"location /api/\"" BARE_POST},
    {{.api = HIDE ALLOW "if ($request_method !~* ^(get|head)$) { add_header A 1; " KEEPS_PAGE " }"},
     "problem \"if " BARE_POST},
    {{.api = HIDE "if ($http_origin) { " ALLOW KEEPS_PAGE " }"}, NULL},
    {{.api = HIDE IF("POST", "return 405;")}, NULL},
    {{.api = HIDE "more_set_headers 'Access-Control-Allow-Origin: *';"}, NULL},

    /* routes.c */
    {{.server = "location /api/cron { rewrite ^ /jobs/run break; " TO_OTHER " }"},
     "note \"location /api/cron\"|cannot be tested"},
    {{.server = "location = /api/search { proxy_pass http://127.0.0.1:1; }"},
     "note \"location = /api/search\"|cannot be tested"},
    {{.server = "location ~ ^/api/\\d+ { proxy_pass http://127.0.0.1:1; }"},
     "note |cannot be tested"},
    {{.server = "location = /search { proxy_pass http://127.0.0.1:1; } location /api/a { "
                "proxy_pass http://127.0.0.1:1; }"},
     NULL},

    /* names.c */
    {{.http = "server { listen [::]:443; server_name a BFF-2.shop.example.com; }"},
     "problem |remove bff-2.shop.example.com from this line"},
    {{.http = "server { listen 80; server_name bff-2.shop.example.com; }"}, NULL},
    {{.server = "if ($host = shop.example.com) { return 404; }"}, WOULD_OPEN},
    {{.server = "if ( $http_host = 'shop.example.com:443' ) { return 404; }"}, WOULD_OPEN},
    {{.server = "if ($http_host ~* \"^(www\\.)?shop\\.\") { return 403; }"}, WOULD_OPEN},
    {{.server = "if ($host != shop.example.com) { set $public 0; }"}, WOULD_OPEN},
    {{.server = "if ($host != shop.example.com) { return 444; } if ($host ~ "
                "(^|[.])shop.example.com$) { return 404; }"},
     NULL},
    {{.server = "if ($host ~ ^(?!www)) { return 404; }"}, UNKNOWN_PATTERN},
    {{.http = "map $host $public { ~\\bshop 1; }", .server = CLOSED}, UNKNOWN_PATTERN},
    {{.http = "map $host $public { ~\\bshop 1; .shop.example.com 1; }", .server = CLOSED}, NULL},
    {{.server = "if ($host ~ ^(a[.]com|b[.]com)$) { return 404; }"}, NULL},
    {{.server = "if ($host ~ ^a$|^b$|^c$|^d$|^e$|^f$|^shop.example.com$) { return 404; }"},
     WOULD_OPEN},
    {{.server = "if ($host ~ ^a$|^b$|^c$|^d$|^e$|^f$|^blog.example.com$) { return 404; }"}, NULL},
    {{.http = "map $host $Public { shop.example.com 1; }", .server = CLOSED}, WOULD_OPEN},
    {{.http = "map $host $public { ~^shop 1; }", .server = "set $a x${public}y;"}, WOULD_OPEN},
    {{.http = "map $host $public { shop.example.com 1; *.shop.example.com 1; }", .server = CLOSED},
     NULL},
    {{.http = "map $host $public { .shop.example.com 1; } map $host $public_blog { "
              "shop.example.com 1; }",
      .server = CLOSED},
     NULL},
    {{.above = "server_name *.example.net;", .api = "proxy_set_header Host $host;"},
     "note \"server_name *.example.net\"|\"proxy_set_header Host $host\"|tenant"},
    {{.http = "proxy_set_header X-Site $http_host;", .above = "server_name ~^a;"}, "note |tenant"},
    {{.above = "server_name www.shop.example.com _ localhost 10.0.0.1 '';",
      .api = "proxy_set_header Host $host;"},
     NULL},
    {{.http = "proxy_set_header Host $host;",
      .above = "server_name a.test;",
      .api = "proxy_set_header A 1;"},
     NULL},

    /* upstreams.c */
    {{.pass = "proxy_pass http://localhost:3000/;"}, "problem |write 127.0.0.1"},
    {{.http = "upstream BFF { server localhost:3000; }", .pass = TO_BFF},
     "problem \"server localhost:3000\""},
    {{.server = "location /a { proxy_pass http://localhost:1; }"}, NULL},
    {{.http = UPSTREAM("server localhost.example.com;"), .pass = TO_BFF},
     "note \"upstream bff\"|leads to other hosts"},
    {{.http = UPSTREAM("server unix:/a; server [::1]:1;"), .pass = TO_BFF}, NULL},
    {{.http = UPSTREAM("keepalive 8;"), .pass = TO_BFF},
     "note \"keepalive 8\"|keepalive_requests 1;"},
    {{.http = UPSTREAM("keepalive 8; keepalive_requests 1;"), .pass = TO_BFF}, NULL},
    {{.http = UPSTREAM(""), .pass = TO_BFF, .nginx = CURRENT},
     "note \"upstream bff\"|keepalive_requests 1;"},
    {{.http = UPSTREAM(""), .pass = TO_BFF, .nginx = "nginx version: nginx/1.29.7"}, "note "},
    {{.http = UPSTREAM(""), .pass = TO_BFF, .nginx = "nginx version: nginx/1.29.6"}, NULL},
    {{.http = UPSTREAM("keepalive 0;"), .pass = TO_BFF, .nginx = CURRENT}, NULL},
    {{.http = UPSTREAM(""), .pass = TO_BFF "proxy_http_version 1.0;", .nginx = CURRENT}, NULL},
    {{.nginx = CURRENT}, NULL},
    {{.above = "location /api/v2/ { " API_INCLUDE TO_OTHER " }"},
     "note \"proxy_pass http://127.0.0.1:1\"|--health"},
    {{.above = "location /api/v2/ { " API_INCLUDE TO_OTHER " }", .health_port = "3000"}, NULL},

    /* errors.c */
    {{.server = "mirror /copy;"}, "note \"mirror /copy\"" NO_RETRY},
    {{.http = "proxy_intercept_errors on;", .api = "fastcgi_intercept_errors off;"},
     "note " NO_RETRY},
    {{.server = "mirror /copy; proxy_intercept_errors on;",
      .api = "mirror off; proxy_intercept_errors off;"},
     NULL},
    {{.api = "try_files $uri =404;" IF("POST", "set $a 1;")}, "note " NO_RETRY},
    {{.api = "auth_request /login; error_page 401 = @guest;"}, "note " NO_RETRY},
    {{.api = "auth_request /login; error_page 404 /a;"}, NULL},
    {{.api = "error_page 502 = @b;", .server = "location @b { proxy_pass http://10.0.0.2; }"},
     "note " NO_RETRY},
    {{.api = "error_page 502 = @b;", .server = "location @b { return 503; }"}, NULL},
    {{.api = IF("POST", "set $a 1;")}, MOVE_DOWN},
    {{.api = "if ($cookie_a) { set $a 1; }"}, MOVE_DOWN},
    {{.api = IF("GET", "set $a 1;") IF("POST", "return 403;")}, NULL},
    {{.api = IF("PUT", "expires 1h;")}, "note \"if |add \"error_page 429 502 504 @glbpd;\""},
    {{.api = "rewrite ^/a /b;" IF("POST", "set $a 1;")}, "note \"if "},
    {{.server = "location /b { " ALLOW " proxy_pass http://10.0.0.2; }"},
     "note \"add_header |too large for the API"},
    {{.server = "location /fonts { " ALLOW " }"}, NULL},
    {UPLOADS("try_files $uri /index.php?$args;"), KEEPS_413},
    {UPLOADS("dav_methods PUT;"), KEEPS_413},
    {UPLOADS("content_by_lua_block { a() }"), KEEPS_413},
    {UPLOADS("js_content a.b;"), KEEPS_413},
    {UPLOADS("if ($a) { rewrite ^ /index.php last; }"), KEEPS_413},
    {UPLOADS("try_files $uri =404; dav_methods off;"), NULL},
    {{.server = "location /b { " ALLOW " error_page 404 /a; proxy_pass http://10.0.0.2; }"}, NULL},
    {{.api = "client_max_body_size 2m; add_header X-Largest 2m always;"},
     "note \"add_header X-Largest|too large for the API"},
    {{.server = "add_header A 1 always;", .api = "client_max_body_size 2m; add_header A 1 always;"},
     NULL},
    {{.api = "limit_req zone=a; limit_conn b 1; limit_conn_status 429;"},
     "note \"limit_req zone=a\" (" MAIN_FILE ":1): add"},

    /* limits.c */
    {{.api = "deny 10.0.0.1; allow all;"}, "note \"deny 10.0.0.1\"|not /health"},
    {{.api = "deny all;", .server = "location /b { " API_INCLUDE PASS " }"}, NULL},
    {{.server = "auth_basic shop;"}, "note |keeps this password"},
    {{.server = "auth_basic shop;", .api = "auth_basic off;"}, NULL},
    {{.main = "events {}"},
     "note |" MAIN_FILE
     ": set \"worker_connections 8192;\" in its events block, and \"worker_rlimit_nofile 16384;\""},
    {{.main = "worker_rlimit_nofile 16384; events { worker_connections 9000; }"},
     "note |: set \"worker_rlimit_nofile 18000;\" at its top."},

    /* A site's text cannot begin a finding of its own, or control the terminal. */
    {{.server = "mirror '\nproblem \033[2J';"}, "note \"mirror  problem ?[2J\""},
};

START_TEST(each_rule_finds_its_lines_and_no_others)
{
    assert_line(findings_of(&rows[_i].layout), rows[_i].finding);
}
END_TEST

#define ORDER(lines) &(struct layout){.server = "location = /api/order { " lines PASS " }"}

START_TEST(the_cors_rules_cover_a_handler_without_the_include)
{
    ck_assert_ptr_nonnull(strstr(findings_of(ORDER(IF("POST", ALLOW))), "this header twice"));
    ck_assert_ptr_nonnull(strstr(findings_of(ORDER(HIDE IF("GET", ALLOW))), "adds none to the"));
    assert_line(findings_of(ORDER(HIDE IF("POST", ALLOW))), "note |leads to the BFF too");
    assert_line(findings_of(&(struct layout){.server = "location /wiki { " IF("POST", ALLOW)
                                                 TO_OTHER " }"}),
                NULL);
}
END_TEST

#define SITE(lines)                                                                                \
    HEADING(MAIN_FILE)                                                                             \
    "worker_rlimit_nofile 16384; events { worker_connections 8192; } http { server { " lines " } " \
    "}"
#define API "location /api/ { " API_INCLUDE PASS " }"

START_TEST(an_include_that_is_missing_or_misplaced_is_a_problem)
{
    assert_line(findings_of_text(SITE(API)),
                "problem no server block has|the block of https://shop.example.com");
    assert_line(findings_of_text(SITE(SERVER_INCLUDE)), "problem no location of the site has");
    assert_line(findings_of_text(SITE("location / { " SERVER_INCLUDE " }")),
                "problem |in the server block of https://shop.example.com itself");
    assert_line(findings_of_text(SITE(SERVER_INCLUDE "server_name a;" API)),
                "problem \"server_name a\"|below this line");
}
END_TEST

START_TEST(a_finding_quotes_at_most_twenty_lines)
{
    FILE *out = start_output();
    for (int i = 1; i <= 25; i++)
        fprintf(out, "rewrite ^/%d /;", i);
    char *rewrites = glbp_setup_format("%s", end_output(out));
    const char *findings = findings_of(&(struct layout){.above = rewrites});
    free(rewrites);
    assert_line(findings, "\"rewrite ^/20 /\" (" MAIN_FILE ":1) and 5 more: move");
}
END_TEST

Suite *site_suite(void)
{
    Suite *suite = suite_create("site");
    TCase *tcase = tcase_create("site");
    tcase_add_loop_test(tcase, each_rule_finds_its_lines_and_no_others, 0, countof(rows));
    tcase_add_test(tcase, the_cors_rules_cover_a_handler_without_the_include);
    tcase_add_test(tcase, an_include_that_is_missing_or_misplaced_is_a_problem);
    tcase_add_test(tcase, a_finding_quotes_at_most_twenty_lines);
    suite_add_tcase(suite, tcase);
    return suite;
}
