/* The facts from which the shell writes the includes, and tests them. */
#include <stdcountof.h>

#include "tests/unit/setup/fixture.h"

#define TO_BFF "proxy_pass http://bff/;"
#define COPIES                                                                                     \
    "upstream bff { server 127.0.0.1:9001; server 127.0.0.1:9002; server 127.0.0.1:9003 down; }"
#define SPREAD    "upstream bff { server 10.0.0.2:9000; server 127.0.0.1:9001; }"
#define SEARCH    "proxy_pass http://127.0.0.1:3001;"
#define PLACE     " (" MAIN_FILE ":1)"
#define API_ROUTE "api_routes='/api/glbpd-setup bff true \"location /api/\"" PLACE

#define BACKUP          "upstream bff { server 127.0.0.1:8099 backup; server 127.0.0.1:3000; }"
#define SCRIPT(name)    "fastcgi_param SCRIPT_FILENAME /www/" name "; fastcgi_pass 127.0.0.1:9000;"
#define UNTESTED(lines) {{.server = "location /api/a { " lines " }"}, API_ROUTE "'"}
#define TESTED(lines)   {{.pass = lines}, API_ROUTE "'"}

static const struct {
    struct layout layout;
    const char *fact;
} rows[] = {
    {{}, "has_own_health='false'"},
    {{.server = "location =/health {}"}, "has_own_health='true'"},
    {{.server = "location ~ ^/(ping|api)/health {}"}, "has_own_health='true'"},
    {{.http = "limit_req zone=a;", .server = "mirror /a;", .api = "auth_request /b;"},
     "site_directives='server_name mirror limit_req'"},
    {{.http = "ssl_certificate a;",
      .server = "ssl_certificate b; ssl_certificate $c; ssl_certificate d;"},
     "certificate_files='b\nd'"},
    {{}, "files_with_includes='" MAIN_FILE "'"},

    {{.http = ALLOW}, "adds_origin='true'"},
    {{.server = ALLOW "add_header_inherit off;"}, "adds_origin='false'"},
    {{.http = ALLOW}, "adds_credentials='false'"},
    {{.api = "if ($a) { " ALLOW " }"},
     "cors_lines='\"add_header Access-Control-Allow-Origin * always\"" PLACE "'"},

    {{}, "allows_retries='true'"},
    {{.server = "mirror /a;"}, "allows_retries='false'"},
    {{.server = ALLOW "location /fonts { " ALLOW " }"}, "allows_413_page='true'"},
    {{.api = "add_header Access-Control-Allow-Origin *;"}, "allows_413_page='true'"},
    {{.api = ALLOW}, "allows_413_page='false'"},
    {{.server = "error_page 404 413 /a;"}, "allows_413_page='false'"},
    {{.server = "location /a { fastcgi_intercept_errors on; }"}, "allows_413_page='false'"},
    {{.http = "add_header_inherit merge;"}, "inheritance_switches=''"},
    {{.http = "add_trailer_inherit off;", .api = "add_header_inherit off;"},
     "inheritance_switches='add_header_inherit add_trailer_inherit'"},

    {{}, "bff_ports='3000'"},
    {{.pass = "fastcgi_pass 127.0.0.1:9000;"}, "bff_ports=''"},
    {{.pass = "proxy_pass http://$bff;"}, "bff_ports=''"},
    {{.http = COPIES, .pass = TO_BFF}, "bff_ports='9001 9002'"},
    {{.http = COPIES, .pass = TO_BFF}, "health_upstream='bff'"},
    {{.http = SPREAD, .pass = TO_BFF}, "bff_ports='9001'"},
    {{.http = SPREAD, .pass = TO_BFF}, "health_upstream=''"},
    {{.above = "location /api/search { " API_INCLUDE SEARCH " }"}, "bff_ports='3001'"},
    {{.http = BACKUP, .pass = TO_BFF}, "bff_ports='3000'"},
    {{.http = BACKUP, .pass = TO_BFF}, "health_upstream=''"},
    {{.http = "upstream bff { server 127.0.0.1:8099 backup; server unix:/a; }", .pass = TO_BFF},
     "bff_ports=''"},
    {{.http = COPIES, .pass = TO_BFF, .health_port = "9001"}, "health_upstream=''"},
    {{.server = "location /b { " API_INCLUDE SEARCH " }", .health_port = "3001"},
     "bff_ports='3001'"},

    {{.server = "location = /api/a { " API_INCLUDE PASS " } location /wiki { " SEARCH " }"},
     API_ROUTE "'"},
    {{.server = "location ^~ /api/a { " SEARCH " }"},
     API_ROUTE "\n/api/aglbpd-setup other false \"location ^~ /api/a\"" PLACE "'"},
    {{.server = "location ~ ^/v2/(.*) { " API_INCLUDE PASS " }"},
     API_ROUTE "\n/v2/glbpd-setup bff true \"location ~ ^/v2/(.*)\"" PLACE "'"},
    {{.server = "location / { try_files $uri @a; } location @a { " API_INCLUDE PASS " }"},
     API_ROUTE "\n/glbpd-setup bff true \"location /\"" PLACE "'"},

    UNTESTED("rewrite ^ /jobs/run break;" PASS),
    UNTESTED("if ($b) { rewrite ^/api/(a)(.*) /jobs/$1?b=$2 break; }" PASS),
    UNTESTED("rewrite ^/api/(.*) /b/$1; rewrite ^/b/ /run break;" PASS),
    UNTESTED("proxy_pass http://127.0.0.1:3000/purge$is_args$args;"),
    UNTESTED("proxy_pass http://127.0.0.1:3000/purge?key=;"),
    UNTESTED("try_files $uri /run;" PASS),
    UNTESTED(SCRIPT("cron.php")),
    UNTESTED(API_INCLUDE SCRIPT("cron.php")),
    TESTED("rewrite ^/api/(.*)$ /$1 break;" PASS),
    TESTED("rewrite ^/(?:api|b)(/(?<rest>.*))?$ /$rest break;" PASS),
    TESTED("rewrite ^/api/old$ /new break; rewrite ^ /b permanent;" PASS),
    TESTED("proxy_pass http://127.0.0.1:3000$request_uri;"),
    TESTED("proxy_pass http://$name:$port;"),
    TESTED(SCRIPT("app.php")),

    {{}, "buffer_bytes='8192'"},
    {{.http = "proxy_buffer_size 4k;"}, "buffer_bytes=''"},
    {{.http = "proxy_buffers 4 4k;"}, "buffer_bytes='6144'"},
    {{.server = "proxy_buffers 4 4k; proxy_busy_buffers_size 8K; proxy_max_temp_file_size 0;"},
     "buffer_bytes='8192'"},
    {{.api = "proxy_temp_file_write_size 6000;"}, "buffer_bytes='6000'"},
    {{.api = "proxy_buffers 3 4k;"}, "buffer_bytes=''"},
    {{.api = "proxy_buffers 3 4k; proxy_buffer_size 2k;"}, "buffer_bytes='8192'"},
};

START_TEST(each_fact_follows_from_the_site)
{
    assert_has_line(facts_of(&rows[_i].layout), rows[_i].fact);
}
END_TEST

Suite *site_facts_suite(void)
{
    Suite *suite = suite_create("site facts");
    TCase *tcase = tcase_create("site facts");
    tcase_add_loop_test(tcase, each_fact_follows_from_the_site, 0, countof(rows));
    suite_add_tcase(suite, tcase);
    return suite;
}
