/* Valid files that would not do what their author meant. */
#include <string.h>

#include "agent/config/config.h"
#include "tests/support/keyless.h"
#include "tests/unit/config/config_test.h"

#define GROUP(json)              "{\"groups\": {" json "}}"
#define CHECKS(json)             "\"checks\": [" json "]"
#define HEALTH                   "\"/health\", "
#define MINOR(decrement)         "{\"url\": \"tcp://cache:6379\", \"decrement\": " #decrement "}, "
#define HTTP_URL(url)            "{\"http\": {\"url\": \"" url "\"}}"
#define NETWORK(transport, http) "{\"transport\": {" transport "}, \"http\": {" http "}}"
#define V6_PEERS                 "\"peers\": \"fd00::2 fd00::3\""
#define DNS_DOMAIN(name)         "{\"dns\": {\"domain\": \"" name "\"}}"

static struct glbp_config *parse(const char *text)
{
    struct glbp_config *config = NULL;
    ck_assert_int_eq(parse_keyless(text, strlen(text), "f", stderr, &config), 0);
    return config;
}

static const struct {
    const char *text;
    const char *notice; /* a part of it, or NULL for none */
} files[] = {
    {GROUP(CHECKS(HEALTH MINOR(60))), "set weighting.upper to 40 to let it return, or to 100"},
    {GROUP(CHECKS(HEALTH MINOR(30) MINOR(20))), "weighting.upper to 50 "},
    {GROUP("\"weighting\": {\"lower\": 20}, " CHECKS(MINOR(60) MINOR(60))), "upper to 20 "},
    {GROUP("\"weighting\": {\"upper\": 100}, " CHECKS(HEALTH MINOR(60))), NULL},
    {GROUP("\"weighting\": {\"lower\": 41}, " CHECKS(HEALTH MINOR(60))), NULL},
    {GROUP(CHECKS(MINOR(60))), NULL}, /* nothing takes this gateway out */
    {GROUP(CHECKS(HEALTH "{\"file\": \"/drain\", \"drain\": true}")), NULL},

    {GROUP("\"preempt\": {\"delay_ms\": 30000}"), "add \"enabled\": true"},
    {GROUP("\"preempt\": {\"enabled\": true, \"delay_ms\": 30000}"), NULL},
    {GROUP("\"preempt\": {\"enabled\": false, \"delay_ms\": 30000}"), NULL},

    {GROUP(CHECKS("\"tcp://db:3306\"")), "mysqladmin\", \"-h\", \"db\", \"ping\"]"},
    {GROUP(CHECKS("\"tcp://[fd00::7]:3306\"")), "\"-h\", \"fd00::7\""},
    {GROUP(CHECKS("\"tcp://db:33060\"")), NULL},
    {GROUP(CHECKS("\"tcp://localhost:3306\"")), NULL},
    {GROUP(CHECKS("\"tcp://127.0.0.1:3306\"")), NULL},
    {GROUP(CHECKS("\"tcp://[::1]:3306\"")), NULL},

    {HTTP_URL("https://a/pool"), "end the URL before /pool"},
    {HTTP_URL("https://a/pool/web"), "end the URL before /pool"},
    {HTTP_URL("https://pool/"), NULL},
    {HTTP_URL("https://a/pools"), NULL},

    {NETWORK(V6_PEERS, ""), "set it to \"[::]:8080\""},
    {NETWORK(V6_PEERS, "\"listen\": 8090"), "set it to \"[::]:8090\""},
    {NETWORK(V6_PEERS, "\"url\": \"http://bff-1:8080\""), "IPv4 only"},
    {NETWORK("\"advertise\": \"fd00::1\"", ""), "IPv4 only"},
    {NETWORK("\"listen\": \"[fd00::1]:3222\"", ""), "IPv4 only"},
    {NETWORK(V6_PEERS, "\"listen\": \"[::]:8080\""), NULL},
    {NETWORK(V6_PEERS, "\"listen\": \"127.0.0.1:8080\""), NULL},
    {NETWORK(V6_PEERS, "\"listen\": \"\""), NULL},
    {NETWORK(V6_PEERS, "\"url\": \"https://bff-1\""), NULL}, /* behind a proxy */
    {NETWORK(V6_PEERS, "\"url\": \"http://10.0.0.1:8080\""), NULL},
    {NETWORK(V6_PEERS, "\"url\": \"http://[fd00::1]:8080\""), "IPv4 only"},
    {NETWORK(V6_PEERS ", \"advertise\": \"10.0.0.1\"", ""), NULL},
    {NETWORK("\"peers\": \"10.0.0.2 fd00::3\"", ""), NULL},
    {NETWORK("\"peers\": \"bff-2 bff-3\"", ""), NULL},

    {DNS_DOMAIN("example.com."), NULL},
};

START_TEST(only_a_likely_mistake_gets_a_notice)
{
    struct glbp_config *config = parse(files[_i].text);
    const char *notices = config->notices != NULL ? config->notices : "";
    if (files[_i].notice == NULL)
        ck_assert_str_eq(notices, "");
    else
        ck_assert_msg(strstr(notices, files[_i].notice) != NULL, "%s: %s", files[_i].text, notices);
    glbp_config_unref(config);
}
END_TEST

START_TEST(a_domain_may_end_with_a_dot)
{
    struct glbp_config *config = parse(DNS_DOMAIN("example.com."));
    ck_assert_str_eq(config->dns.domain, "example.com");
    glbp_config_unref(config);
}
END_TEST

TCase *config_notices(void)
{
    TCase *tcase = tcase_create("notices");
    tcase_add_loop_test(tcase, only_a_likely_mistake_gets_a_notice, 0,
                        sizeof(files) / sizeof(*files));
    tcase_add_test(tcase, a_domain_may_end_with_a_dot);
    return tcase;
}
