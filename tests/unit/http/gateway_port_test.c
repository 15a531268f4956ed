/* The listeners leave a gateway's port to it, and retry every other. tests/unit/config/clash.c
 * tests which configs clash. */
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "agent/base/listen.h"
#include "tests/unit/http/rig.h"

static struct http_rig rig;
static int other; /* another program's socket */
static uint16_t port;
static enum glbp_listener which;

/* Gives one listener a port that another program has. */
static void prepare(int listener)
{
    rig_init(&rig);
    which = (enum glbp_listener)listener;
    struct glbp_http_listen *listens[] = {&rig.config.http.listen, &rig.config.http.admin_listen,
                                          &rig.config.http.haproxy, &rig.config.dns.listen};
    struct glbp_addr addr = rig.config.http.listen.addr;
    char error[256];
    other = glbp_listen(&addr, SOCK_STREAM, "other", error, sizeof(error), &port);
    ck_assert_int_ge(other, 0);
    addr.port = port;
    *listens[which] = (struct glbp_http_listen){.addr = addr, .enabled = true};
}

enum setting { AS_URL, AS_PORT };

static void set_gateway(enum setting setting, unsigned number)
{
    rig.sections[1].url_default = setting == AS_PORT;
    snprintf(rig.sections[1].core.url, GLBP_URL_SIZE, "http://127.0.0.1:%u", number);
}

static void retry(void)
{
    glbp_listeners_retry(rig.listeners, &rig.config);
}

static bool port_is_free(void)
{
    struct glbp_addr addr = rig.config.http.listen.addr;
    addr.port = port;
    char error[256];
    int fd = glbp_listen(&addr, SOCK_STREAM, "gateway", error, sizeof(error), &addr.port);
    return fd >= 0 && close(fd) == 0;
}

static void assert_error(const char *text)
{
    const char *error = glbp_listeners_error(rig.listeners, which);
    if (text == NULL)
        ck_assert_pstr_eq(error, NULL);
    else
        ck_assert_msg(error != NULL && strstr(error, text) != NULL, "%s", error ? error : "none");
}

START_TEST(groups_port_is_not_opened_until_a_reload_changes_it)
{
    prepare(_i);
    close(other);
    set_gateway(AS_PORT, port);
    rig_start(&rig);
    retry();
    ck_assert(port_is_free());
    assert_error("is the gateway's port, so the agent does not listen there");
    set_gateway(AS_PORT, 3000);
    retry();
    ck_assert(!port_is_free());
    assert_error(NULL);
    set_gateway(AS_PORT, port);
    retry();
    assert_error("the agent still listens there");
    rig_stop(&rig);
}
END_TEST

START_TEST(listener_opens_when_the_nodes_address_leaves_loopback)
{
    prepare(_i);
    close(other);
    set_gateway(AS_PORT, port);
    rig_start(&rig);
    retry();
    ck_assert(port_is_free());
    snprintf(rig.sections[1].core.url, GLBP_URL_SIZE, "http://10.0.0.1:%u", port);
    retry();
    ck_assert(!port_is_free());
    assert_error(NULL);
    rig_stop(&rig);
}
END_TEST

START_TEST(port_with_the_gateways_number_is_not_retried)
{
    prepare(_i);
    set_gateway(AS_URL, port);
    rig_start(&rig);
    assert_error("was in use, probably by the gateway");
    close(other);
    retry();
    ck_assert(port_is_free());
    assert_error("was in use, probably by the gateway");
    rig_stop(&rig);
}
END_TEST

START_TEST(port_of_an_unrelated_program_is_retried)
{
    prepare(_i);
    set_gateway(AS_PORT, 3000);
    rig_start(&rig);
    retry();
    assert_error("another process listens there");
    close(other);
    retry();
    ck_assert(!port_is_free());
    assert_error(NULL);
    rig_stop(&rig);
}
END_TEST

/* The last try fails for lack of descriptors, which says nothing about the gateway. */
START_TEST(other_failure_is_retried_despite_the_gateways_number)
{
    prepare(_i);
    rig_start(&rig);
    close(other);
    struct rlimit limit;
    ck_assert_int_eq(getrlimit(RLIMIT_NOFILE, &limit), 0);
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &(struct rlimit){.rlim_max = limit.rlim_max}), 0);
    retry();
    ck_assert_int_eq(setrlimit(RLIMIT_NOFILE, &limit), 0);
    ck_assert(port_is_free());
    set_gateway(AS_URL, port);
    retry();
    ck_assert(!port_is_free());
    assert_error(NULL);
    rig_stop(&rig);
}
END_TEST

Suite *gateway_port_suite(void)
{
    Suite *suite = suite_create("gateway port");
    TCase *tcase = tcase_create("gateway port");
    tcase_add_loop_test(tcase, groups_port_is_not_opened_until_a_reload_changes_it, 0,
                        GLBP_LISTENERS);
    tcase_add_loop_test(tcase, listener_opens_when_the_nodes_address_leaves_loopback, 0,
                        GLBP_LISTENERS);
    tcase_add_loop_test(tcase, port_with_the_gateways_number_is_not_retried, 0, GLBP_LISTENERS);
    tcase_add_loop_test(tcase, port_of_an_unrelated_program_is_retried, 0, GLBP_LISTENERS);
    tcase_add_loop_test(tcase, other_failure_is_retried_despite_the_gateways_number, 0,
                        GLBP_LISTENERS);
    suite_add_tcase(suite, tcase);
    return suite;
}
