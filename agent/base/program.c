/* Spawns and supervises a child process, using a pidfd to wait with a timeout. */
#include "agent/base/program.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdcountof.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "agent/base/clock.h"

#define EXIT_POLL_MS 5

struct output {
    char line[GLBP_PROGRAM_TEXT_SIZE - sizeof("exit code 255: ")]; /* the first line, truncated */
    size_t len, total;
    bool line_ended;
    int whole_fd; /* stdout, if it is captured apart from stderr; else -1 */
};

/* ---- starting ---- */

/* True for a variable of systemd's notification protocol, which is meant for this process alone. */
static bool is_for_service(const char *variable)
{
    static const char *const prefixes[] = {"NOTIFY_SOCKET=", "WATCHDOG_PID=", "WATCHDOG_USEC="};
    for (size_t i = 0; i < countof(prefixes); i++)
        if (strncmp(variable, prefixes[i], strlen(prefixes[i])) == 0)
            return true;
    return false;
}

/* The environment for a child, or NULL if out of memory. Free the array, but not its strings. */
static char **child_environment(void)
{
    size_t n = 0;
    while (environ[n] != NULL)
        n++;
    char **variables = calloc(n + 1, sizeof(*variables));
    if (variables == NULL)
        return NULL;
    size_t kept = 0;
    for (size_t i = 0; i < n; i++)
        if (!is_for_service(environ[i]))
            variables[kept++] = environ[i];
    return variables;
}

static int spawn(char *const *argv, int out, int err, pid_t *ret_pid)
{
    char **variables = child_environment();
    if (variables == NULL)
        return ENOMEM;

    /* An ignored SIGCHLD is inherited, and makes the kernel discard the exit status of children. */
    (void)signal(SIGCHLD, SIG_DFL);

    sigset_t none;
    (void)sigemptyset(&none);
    sigset_t ignored;
    (void)sigemptyset(&ignored);
    (void)sigaddset(&ignored, SIGPIPE); /* the child would inherit the agent's SIG_IGN */

    posix_spawnattr_t attr;
    (void)posix_spawnattr_init(&attr);
    (void)posix_spawnattr_setflags(&attr, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK |
                                              POSIX_SPAWN_SETSIGDEF);
    (void)posix_spawnattr_setsigmask(&attr, &none);
    (void)posix_spawnattr_setsigdefault(&attr, &ignored);

    posix_spawn_file_actions_t files;
    (void)posix_spawn_file_actions_init(&files);
    bool full = (out >= 0 && (posix_spawn_file_actions_adddup2(&files, out, 1) != 0 ||
                              posix_spawn_file_actions_adddup2(&files, err, 2) != 0)) ||
                posix_spawn_file_actions_addopen(&files, 0, "/dev/null", O_RDONLY, 0) != 0 ||
                posix_spawn_file_actions_addclosefrom_np(&files, 3) != 0;

    int error = full ? ENOMEM : posix_spawn(ret_pid, argv[0], &files, &attr, argv, variables);
    free(variables);
    (void)posix_spawn_file_actions_destroy(&files);
    (void)posix_spawnattr_destroy(&attr);
    return error;
}

/* Explains a failed start. The errno alone is ambiguous, and each cause has its own remedy. */
static const char *explain_start_failure(const char *path, int error)
{
    struct stat st;
    bool exists = stat(path, &st) == 0;
    if (exists && S_ISDIR(st.st_mode))
        return "it is a directory";
    if (exists && error == EACCES && (st.st_mode & 0111) == 0)
        return "it is not executable: chmod +x";
    if (exists && error == ENOENT)
        return "the interpreter in its first line does not exist, or its line ends are CRLF: use "
               "LF";
    if (error == ENOEXEC)
        return "it is neither a binary of this machine nor a script that begins with #!";
    return strerrordesc_np(error);
}

/* ---- while it runs ---- */

/* Collects the first non-empty line. Control characters become spaces, to protect terminals. */
static void collect_output(struct output *output, const char *bytes, size_t n)
{
    output->total += n;
    for (size_t i = 0; i < n && !output->line_ended; i++) {
        if (bytes[i] == '\n')
            output->line_ended = output->len > 0;
        else if (output->len + 1 < sizeof(output->line))
            output->line[output->len++] = (unsigned char)bytes[i] < 0x20 ? ' ' : bytes[i];
    }
}

/* Trims a truncated line to a character boundary, because JSON needs valid UTF-8. */
static void trim_partial_character(struct output *output)
{
    size_t len = output->len;
    if (len + 1 < sizeof(output->line))
        return; /* not truncated */
    while (len > 0 && ((unsigned char)output->line[len - 1] & 0xc0) == 0x80)
        len--;
    if (len > 0 && (unsigned char)output->line[len - 1] >= 0xc0)
        len--;
    output->line[len] = '\0';
}

/* Leaves the zombie, which reserves the number of its process group. */
static bool has_exited(pid_t pid)
{
    siginfo_t info = {.si_signo = 0};
    return waitid(P_PID, (id_t)pid, &info, WEXITED | WNOHANG | WNOWAIT) != 0 || info.si_signo != 0;
}

/* Returns false once there is nothing to read. */
static bool collect_whole(struct glbp_program *program, struct pollfd *fd, struct output *output)
{
    char bytes[4096];
    ssize_t n = fd->revents != 0 ? read(fd->fd, bytes, sizeof(bytes)) : 0;
    if (n <= 0) {
        fd->fd = fd->revents != 0 ? -1 : fd->fd;
        return false;
    }
    output->total += (size_t)n;
    if (output->total <= (size_t)GLBP_PROGRAM_OUTPUT_MAX) {
        memcpy(program->output + program->output_len, bytes, (size_t)n);
        program->output_len += (size_t)n;
    }
    return true;
}

/* Returns NULL when the program has exited, or the reason to kill it. `process` is a pidfd. It is
 * -1 before Linux 5.3 and in some sandboxes, where the exit is detected by polling. */
static const char *watch(struct glbp_program *program, pid_t pid, int process, int out,
                         uint32_t limit_ms, struct output *output)
{
    struct pollfd fds[] = {{.fd = out, .events = POLLIN},
                           {.fd = process, .events = POLLIN},
                           {.fd = output->whole_fd, .events = POLLIN}};
    uint64_t end_ms = glbp_clock_mono_ms() + limit_ms;

    for (uint64_t now_ms; (now_ms = glbp_clock_mono_ms()) < end_ms;) {
        bool exited = has_exited(pid);
        int timeout_ms = process >= 0 ? (int)(end_ms - now_ms) : EXIT_POLL_MS;
        if (poll(fds, 3, exited ? 0 : timeout_ms) < 0)
            continue;

        /*
         * Drain the output before noticing the exit. Do not wait for EOF, because a grandchild may
         * keep the pipe open.
         */
        bool more = collect_whole(program, &fds[2], output);
        char bytes[4096];
        ssize_t n = fds[0].revents != 0 ? read(out, bytes, sizeof(bytes)) : 0;
        if (n > 0)
            collect_output(output, bytes, (size_t)n);
        else if (exited && !more)
            return NULL;
        else if (fds[0].revents != 0)
            fds[0].fd = -1;

        if (output->whole_fd >= 0 && output->total > GLBP_PROGRAM_OUTPUT_MAX)
            return "too much output";
    }
    return "timed out";
}

/* ---- cleanup ---- */

/* Kills the group, whose ID cannot be reused before waitpid(). Returns false if that fails. */
static bool kill_and_wait(struct glbp_program *program, pid_t pid, int *ret_status)
{
    pthread_mutex_lock(&program->lock);
    program->pid = 0;
    (void)kill(-pid, SIGKILL);
    (void)kill(pid, SIGKILL); /* it may have left its group */
    pthread_mutex_unlock(&program->lock);
    while (waitpid(pid, ret_status, 0) < 0)
        if (errno != EINTR)
            return false;
    return true;
}

/*
 * Orphans become children of the main thread. __WNOTHREAD leaves running programs to the threads
 * that started them.
 */
void glbp_program_reap(void)
{
    while (waitpid(-1, NULL, WNOHANG | __WNOTHREAD) > 0)
        continue;
}

static void describe_result(char *text, int status, const char *killed, struct output *output)
{
    trim_partial_character(output);
    if (killed != NULL)
        snprintf(text, GLBP_PROGRAM_TEXT_SIZE, "killed: %s", killed);
    else if (WIFSIGNALED(status))
        snprintf(text, GLBP_PROGRAM_TEXT_SIZE, "terminated by signal %d", WTERMSIG(status));
    else
        snprintf(text, GLBP_PROGRAM_TEXT_SIZE, "exit code %d%s%s", WEXITSTATUS(status),
                 output->line[0] != '\0' ? ": " : "", output->line);
}

static int supervise(struct glbp_program *program, pid_t pid, int out, int whole, uint32_t limit_ms,
                     char *text)
{
    struct output output = {.whole_fd = whole};
    int process = (int)syscall(SYS_pidfd_open, pid, 0); /* no wrapper before glibc 2.36 */
    pthread_mutex_lock(&program->lock);
    program->pid = pid;
    if (program->cancelled)
        (void)kill(-pid, SIGKILL);
    pthread_mutex_unlock(&program->lock);
    const char *killed = watch(program, pid, process, out, limit_ms, &output);
    int status = 0;
    bool has_status = kill_and_wait(program, pid, &status);
    /* ThreadSanitizer did not see the raw call that opened it. It would take close() for a race
     * with the last user of that number, if libuv closed that descriptor by a raw call too. */
    if (process >= 0)
        (void)syscall(SYS_close, process);
    if (!has_status && killed == NULL) {
        snprintf(text, GLBP_PROGRAM_TEXT_SIZE, "ended, but its exit status was lost");
        return -ECHILD;
    }
    describe_result(text, status, killed, &output);
    program->finished = killed == NULL && !(WIFSIGNALED(status) && WTERMSIG(status) == SIGKILL);
    return status == 0 && killed == NULL ? 0 : 1;
}

static void close_if_open(int fd)
{
    if (fd >= 0)
        close(fd);
}

int glbp_program_run(struct glbp_program *program, char *const *argv, uint32_t limit_ms,
                     bool capture, char *ret_text)
{
    int out[2] = {-1, -1}, whole[2] = {-1, -1};
    pid_t pid = 0;
    bool apart = capture && program->output != NULL;
    int error = (capture && pipe2(out, O_CLOEXEC) != 0) || (apart && pipe2(whole, O_CLOEXEC) != 0)
                    ? errno
                    : spawn(argv, apart ? whole[1] : out[1], out[1], &pid);
    close_if_open(out[1]);
    close_if_open(whole[1]);
    program->output_len = 0;
    program->finished = false;
    int result =
        error == 0 ? supervise(program, pid, out[0], whole[0], limit_ms, ret_text) : -error;
    close_if_open(out[0]);
    close_if_open(whole[0]);
    if (error != 0)
        snprintf(ret_text, GLBP_PROGRAM_TEXT_SIZE, "cannot be started: %s",
                 explain_start_failure(argv[0], error));
    return result;
}

void glbp_program_kill(struct glbp_program *program)
{
    pthread_mutex_lock(&program->lock);
    program->cancelled = true;
    if (program->pid > 0)
        (void)kill(-program->pid, SIGKILL);
    pthread_mutex_unlock(&program->lock);
}
