/* The control socket fixture. */
#include "tests/unit/control/fixture.h"

#include <errno.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "agent/base/log.h"
#include "agent/base/log_line.h"
#include "proto/err.h"

#define TIMEOUT_MS 5000
#define BIG        100000

static char logged[1024];
static mode_t mode_at_bind;

/* The linker substitutes these for the real functions (--wrap). */
int __real_bind(int fd, const struct sockaddr *address, socklen_t len);
int __wrap_bind(int fd, const struct sockaddr *address, socklen_t len);
void __wrap_glbp_log(int severity, const char *mnemonic, const char *format, ...);

int __wrap_bind(int fd, const struct sockaddr *address, socklen_t len)
{
    int result = __real_bind(fd, address, len);
    struct stat st;
    if (result == 0 && address->sa_family == AF_UNIX &&
        lstat(((const struct sockaddr_un *)(const void *)address)->sun_path, &st) == 0)
        mode_at_bind = st.st_mode & 07777;
    return result;
}

void __wrap_glbp_log(int severity, const char *mnemonic, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    char text[900];
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    snprintf(logged, sizeof(logged), "%d %s %s", severity, mnemonic, text);
}

const char *fixture_logged(void)
{
    return logged;
}

mode_t fixture_mode_at_bind(void)
{
    return mode_at_bind;
}

static int command(void *ctx, const struct glbp_control_request *req, json_t **ret_result,
                   char *err, size_t errcap)
{
    struct control_fixture *fixture = ctx;
    static char big[BIG + 1];
    fixture->commands++;
    fixture->request = *req;
    if (req->command == GLBP_CONTROL_STATUS) {
        *ret_result = json_pack("{ss}", "node", "bff-1");
    } else if (req->command == GLBP_CONTROL_POOL) {
        memset(big, 'x', BIG);
        *ret_result = json_pack("{ss}", "text", big);
    } else if (req->command == GLBP_CONTROL_DRAIN) {
        snprintf(err, errcap, "no group \"%s\"", req->group);
        return GLBP_E_REFUSED;
    } else if (req->command == GLBP_CONTROL_RESIGN) {
        return GLBP_E_REFUSED;
    } else if (req->command == GLBP_CONTROL_RELOAD) {
        return GLBP_CONTROL_LATER;
    }
    return 0;
}

int fixture_try_open(struct control_fixture *fixture, uint64_t idle_ms)
{
    struct glbp_control_options options = {
        .path = fixture->path, .command = command, .ctx = fixture, .idle_ms = idle_ms};
    fixture->closed = false;
    fixture->control = NULL;
    fixture->err[0] = '\0';
    return glbp_control_new(&fixture->loop, &options, fixture->err, sizeof(fixture->err),
                            &fixture->control);
}

void fixture_open(struct control_fixture *fixture, uint64_t idle_ms)
{
    signal(SIGPIPE, SIG_IGN); /* as main() does */
    memset(fixture, 0, sizeof(*fixture));
    snprintf(fixture->dir, sizeof(fixture->dir), "/tmp/glbp-control-XXXXXX");
    ck_assert_ptr_nonnull(mkdtemp(fixture->dir));
    ck_assert_int_eq(chmod(fixture->dir, 0700), 0); /* whatever umask the test has set */
    snprintf(fixture->path, sizeof(fixture->path), "%s/run/control.sock", fixture->dir);
    ck_assert_int_eq(uv_loop_init(&fixture->loop), 0);
    ck_assert_msg(fixture_try_open(fixture, idle_ms) == 0, "%s", fixture->err);
}

static void on_closed(void *ctx)
{
    ((struct control_fixture *)ctx)->closed = true;
}

void fixture_close(struct control_fixture *fixture)
{
    glbp_control_close(fixture->control, on_closed, fixture);
    uv_run(&fixture->loop, UV_RUN_DEFAULT);
    ck_assert(fixture->closed);
    ck_assert_int_eq(uv_loop_close(&fixture->loop), 0);
}

void fixture_remove(struct control_fixture *fixture)
{
    char run[128];
    snprintf(run, sizeof(run), "%s/run", fixture->dir);
    unlink(fixture->path);
    ck_assert_int_eq(rmdir(run), 0);
    ck_assert_int_eq(rmdir(fixture->dir), 0);
}

static uint64_t now_ms(struct control_fixture *fixture)
{
    uv_update_time(&fixture->loop);
    return uv_now(&fixture->loop);
}

void fixture_run(struct control_fixture *fixture, unsigned ms)
{
    /* Counts rounds, so that a stall takes none away. */
    for (unsigned i = 0; i < ms; i++) {
        uv_run(&fixture->loop, UV_RUN_NOWAIT);
        usleep(1000);
    }
}

int fixture_connect(struct control_fixture *fixture)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    ck_assert_int_ge(fd, 0);
    snprintf(address.sun_path, sizeof(address.sun_path), "%.107s", fixture->path);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&address, sizeof(address)), 0);
    uv_run(&fixture->loop, UV_RUN_NOWAIT);
    return fd;
}

void fixture_send(struct control_fixture *fixture, int fd, const char *text)
{
    uint64_t end_ms = now_ms(fixture) + TIMEOUT_MS;
    size_t len = strlen(text);
    while (len > 0) {
        ssize_t n = send(fd, text, len, MSG_NOSIGNAL);
        ck_assert_msg(n >= 0 || errno == EAGAIN, "send: %s", strerror(errno));
        ck_assert_msg(now_ms(fixture) < end_ms, "the agent does not read");
        if (n > 0) {
            text += n;
            len -= (size_t)n;
        }
        uv_run(&fixture->loop, UV_RUN_NOWAIT);
    }
}

/* Peeks before reading, so that bytes after the newline stay in the socket. */
const char *fixture_line(struct control_fixture *fixture, int fd)
{
    static char line[1 << 20];
    uint64_t end_ms = now_ms(fixture) + TIMEOUT_MS;
    size_t len = 0;
    for (;;) {
        ssize_t n = recv(fd, line + len, sizeof(line) - len, MSG_PEEK);
        const char *end = n > 0 ? memchr(line + len, '\n', (size_t)n) : NULL;
        if (end != NULL)
            n = end + 1 - (line + len);
        if (n > 0) {
            ck_assert_int_eq(recv(fd, line + len, (size_t)n, 0), n);
            len += (size_t)n;
            ck_assert_uint_lt(len, sizeof(line));
        }
        if (end != NULL) {
            line[len - 1] = '\0';
            return line;
        }
        ck_assert_msg(n > 0 || (n < 0 && errno == EAGAIN), "the agent closed the connection");
        ck_assert_msg(now_ms(fixture) < end_ms, "no line came");
        uv_run(&fixture->loop, UV_RUN_NOWAIT);
        if (n < 0)
            usleep(100);
    }
}

const char *fixture_request(struct control_fixture *fixture, int fd, const char *request)
{
    fixture_send(fixture, fd, request);
    fixture_send(fixture, fd, "\n");
    return fixture_line(fixture, fd);
}

bool fixture_wait_closed(struct control_fixture *fixture, int fd)
{
    static char sink[65536];
    uint64_t end_ms = now_ms(fixture) + TIMEOUT_MS;
    while (now_ms(fixture) < end_ms) {
        ssize_t n = recv(fd, sink, sizeof(sink), 0);
        if (n == 0 || (n < 0 && errno == ECONNRESET)) {
            close(fd);
            return true;
        }
        uv_run(&fixture->loop, UV_RUN_NOWAIT);
        usleep(200);
    }
    return false;
}

void fixture_event(struct control_fixture *fixture, const struct glbp_event *event,
                   const char *group, uint32_t id)
{
    char line[GLBP_LOG_LINE_SIZE];
    glbp_log_line_event(event, group, id, true, line);
    glbp_control_event(fixture->control, line);
}
