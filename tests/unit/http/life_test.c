/* Starting and stopping the server: error messages, thread settings and cleanup. */
#include <dirent.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "tests/support/libcheck/stopwatch.h"
#include "tests/support/skip.h"
#include "tests/unit/http/rig.h"

static struct http_rig rig;

static void start(void)
{
    rig_init(&rig);
    rig_start(&rig);
    rig_put(&rig, 0, rig_table(17));
}

/* Starts a second server with the same config, and returns its listen errors. */
static void second_start(char *ret, size_t cap)
{
    struct http_rig second = {.config = rig.config};
    rig_start(&second);
    const char *public = glbp_listeners_error(second.listeners, GLBP_LISTENER_HTTP);
    const char *admin = glbp_listeners_error(second.listeners, GLBP_LISTENER_ADMIN);
    snprintf(ret, cap, "%s%s", public != NULL ? public : "", admin != NULL ? admin : "");
    rig_stop(&second);
}

START_TEST(bind_error_names_a_remedy)
{
    start();
    unsigned files = rig_files();
    ck_assert_ptr_null(glbp_listeners_error(rig.listeners, GLBP_LISTENER_HTTP));
    rig.config.http.admin_listen.enabled = false;
    rig.config.http.listen.addr.port = rig.port;
    char error[512];
    second_start(error, sizeof(error));
    char want[256];
    snprintf(want, sizeof(want),
             "http.listen: 127.0.0.1:%u: Address already in use; another process listens there: "
             "stop it, or choose another port, such as \"http\": {\"listen\": \"127.0.0.1:%u\"}",
             rig.port, rig.port + 10U);
    ck_assert_str_eq(error, want);
    rig.config.http.listen.addr.ip[12] = 203; /* 203.0.0.1 is no address of this host */
    second_start(error, sizeof(error));
    ck_assert_ptr_nonnull(strstr(error, "no interface of this host has that address"));
    /* The public address is served even if the admin address is taken. */
    rig.config.http.listen.addr.ip[12] = 127;
    rig.config.http.listen.addr.port = 0;
    rig.config.http.admin_listen.enabled = true;
    rig.config.http.admin_listen.addr.port = rig.admin_port;
    second_start(error, sizeof(error));
    ck_assert_int_eq(strncmp(error, "http.admin_listen: 127.0.0.1:", 29), 0);
    ck_assert_uint_eq(rig_files(), files);
    rig_stop(&rig);
}
END_TEST

START_TEST(both_addresses_can_be_disabled)
{
    unsigned files = rig_files();
    rig_init(&rig);
    rig.config.http.listen.enabled = false;
    rig.config.http.admin_listen.enabled = false;
    rig_start(&rig);
    ck_assert_uint_eq(rig.port, 0);
    ck_assert_uint_eq(rig.admin_port, 0);
    rig_put(&rig, 0, rig_table(17));
    rig_stop(&rig);
    ck_assert_uint_eq(rig_files(), files);
}
END_TEST

/* Returns -1 for a thread that has exited since it was listed. */
static long nice_of(const char *task)
{
    char path[300];
    snprintf(path, sizeof(path), "/proc/self/task/%s/stat", task);
    FILE *file = fopen(path, "r");
    if (file == NULL)
        return -1;
    char text[1024];
    size_t len = fread(text, 1, sizeof(text) - 1, file);
    text[len] = '\0';
    fclose(file);
    if (len == 0)
        return -1;
    char *field = strrchr(text, ')') + 2; /* field 3; the nice value is field 19 */
    for (int i = 3; i < 19; i++)
        field = strchr(field, ' ') + 1;
    return strtol(field, NULL, 10);
}

START_TEST(server_threads_run_at_nice_5)
{
    if (getpriority(PRIO_PROCESS, 0) > 5 && geteuid() != 0) {
        report_skip("the tests run at a nice value above 5, which only root can lower");
        return;
    }
    unsigned nice = 0;
    unsigned n = 0;
    start();
    DIR *dir = opendir("/proc/self/task");
    for (struct dirent *entry; (entry = readdir(dir)) != NULL;) {
        if (entry->d_name[0] == '.')
            continue;
        n++;
        nice += nice_of(entry->d_name) == 5;
    }
    closedir(dir);
    ck_assert_uint_ge(n, 4); /* this one, two for the public address, one for the admin address */
    ck_assert_uint_ge(nice, 3);
    ck_assert(signal(SIGPIPE, SIG_DFL) == SIG_IGN);
    rig_stop(&rig);
}
END_TEST

START_TEST(shutdown_closes_clients_and_leaks_nothing)
{
    start();
    rig_stop(&rig); /* sanitizers start a thread at the first pthread_create() */
    unsigned files = rig_files();
    unsigned threads = rig_threads();
    start();
    int fds[4];
    for (int i = 0; i < 4; i++)
        fds[i] = rig_connect(rig.port);
    rig_send(fds[1], "GET /po", 7);
    rig_send(fds[2], "GET /pool HTTP/1.1\r\nHost: h\r\n\r\n", 31);
    struct reply reply;
    rig_read(fds[2], false, &reply);
    ck_assert_int_eq(reply.status, 200);
    stopwatch_start();
    rig_stop(&rig);
    ck_assert_uint_lt(stopwatch_stop_ms(), 1500);
    for (int i = 0; i < 4; i++) {
        ck_assert(rig_is_closed(fds[i]));
        close(fds[i]);
    }
    ck_assert_uint_eq(rig_files(), files);
    /* A thread that was joined stays in /proc for a moment, as it may have for the first count. */
    for (int i = 0; i < 200 && rig_threads() > threads; i++)
        rig_sleep_ms(5);
    ck_assert_uint_le(rig_threads(), threads);
}
END_TEST

Suite *life_suite(void)
{
    Suite *suite = suite_create("life");
    TCase *tcase = tcase_create("life");
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, bind_error_names_a_remedy);
    tcase_add_test(tcase, both_addresses_can_be_disabled);
    tcase_add_test(tcase, server_threads_run_at_nice_5);
    tcase_add_test(tcase, shutdown_closes_clients_and_leaks_nothing);
    suite_add_tcase(suite, tcase);
    return suite;
}
