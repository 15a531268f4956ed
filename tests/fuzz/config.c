/*
 * Fuzzes the loading and reloading of gateway.json. The input is one of:
 * - a config;
 * - two configs separated by a line "===", where the second is a reload;
 * - a line "load" and a config, which is read from a file.
 *
 * A config that is parsed from memory need not name its keys.
 * Configs can refer to valid and invalid keys and a certificate in /proc/self/fd/200.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/config/clash.h"
#include "agent/config/config.h"
#include "agent/config/coverage.h"
#include "agent/config/values.h"
#include "tests/fuzz/fuzz.h"
#include "tests/support/keyless.h"

#define FOLDER_FD 200
#define HEX64     "00112233445566778899aabbccddeeff00112233445566778899AABBCCDDEEFF"
#define NAME      "gateway.json"
#define FILE_NAME "/proc/self/fd/200/" NAME

static const char RELOAD[] = "\n===\n", LOAD[] = "load\n";

/* A self-signed test certificate, valid for a hundred years. */
#define CERTIFICATE                                                                                \
    "-----BEGIN CERTIFICATE-----\n"                                                                \
    "MIIBbzCCARWgAwIBAgIUUQy06UhGD/zp/WvVP3EYemQ8tZQwCgYIKoZIzj0EAwIw\n"                           \
    "DDEKMAgGA1UEAwwBYTAgFw0yNjEyMjExMDA2MzdaGA8yMTI2MTEyNzEwMDYzN1ow\n"                           \
    "DDEKMAgGA1UEAwwBYTBZMBMGByqGSM49AgEGCCqGSM49AwEHA0IABIGyBL80z1gJ\n"                           \
    "XV2T5a7a0Fxv28c8/d31QuHAaD8GE1MNmYETvLi+E3+nxAIy/aHGWrPz6ejkrNhy\n"                           \
    "zZbLWaQEChijUzBRMB0GA1UdDgQWBBTO/eGub85Kmt6afBHQacWeYKCAezAfBgNV\n"                           \
    "HSMEGDAWgBTO/eGub85Kmt6afBHQacWeYKCAezAPBgNVHRMBAf8EBTADAQH/MAoG\n"                           \
    "CCqGSM49BAMCA0gAMEUCIQDRlmH9pgUK4YrKvJyrH6VpDszGdcsKdnMxIvD5BoPM\n"                           \
    "dgIgEarBiGlscfHrXELqI0sv645FvdGPczYiXZTwN2PZjQI=\n"                                           \
    "-----END CERTIFICATE-----\n"
#define CERTIFICATE_KEY                                                                            \
    "-----BEGIN PRIVATE KEY-----\n"                                                                \
    "MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgh34CRWGG0I8GUqoj\n"                           \
    "IKOt0KHr90EQgM8z6W7HGlbMe5KhRANCAASBsgS/NM9YCV1dk+Wu2tBcb9vHPP3d\n"                           \
    "9ULhwGg/BhNTDZmBE7y4vhN/p8QCMv2hxlqz8+no5KzYcs2Wy1mkBAoY\n"                                   \
    "-----END PRIVATE KEY-----\n"

static const struct {
    const char *name, *text;
    mode_t mode;
} FILES[] = {{"good", HEX64 "\n", 0600},         {"spare", HEX64, 0400},
             {"open", HEX64 "\n", 0644},         {"short", "0011", 0600},
             {"long", HEX64 HEX64 HEX64, 0600},  {"words", HEX64 "xy", 0600},
             {"dash", "0-" HEX64, 0600},         {"cert", CERTIFICATE, 0600},
             {"cert-key", CERTIFICATE_KEY, 0600}};

/* Creates a temporary directory, and opens it as FOLDER_FD so that inputs have a stable path. */
static void make_files(void)
{
    char path[] = "/tmp/glbp-fuzzXXXXXX";
    int dir = mkdtemp(path) == NULL ? -1 : open(path, O_RDONLY | O_DIRECTORY);
    FUZZ_REQUIRE(dir >= 0 && dup2(dir, FOLDER_FD) == FOLDER_FD);
    close(dir);
    for (size_t i = 0; i < sizeof(FILES) / sizeof(FILES[0]); i++) {
        int fd = openat(FOLDER_FD, FILES[i].name, O_WRONLY | O_CREAT, FILES[i].mode);
        FUZZ_REQUIRE(dprintf(fd, "%s", FILES[i].text) == (int)strlen(FILES[i].text));
        FUZZ_REQUIRE(fchmod(fd, FILES[i].mode) == 0);
        close(fd);
    }
}

static void remove_files(void)
{
    char path[64] = "";
    ssize_t len = readlink("/proc/self/fd/200", path, sizeof(path) - 1);
    for (size_t i = 0; i < sizeof(FILES) / sizeof(FILES[0]); i++)
        unlinkat(FOLDER_FD, FILES[i].name, 0);
    unlinkat(FOLDER_FD, NAME, 0);
    if (len > 0)
        rmdir(path);
}

/* Requires one line per error, starting with the file name and free of control characters. */
static void check_messages(int errors_n, const char *messages, size_t len, const char *name)
{
    size_t lines = 0;
    for (const char *line = messages; line < messages + len; lines++) {
        const char *end = memchr(line, '\n', (size_t)(messages + len - line));
        FUZZ_REQUIRE(end != NULL);
        FUZZ_REQUIRE(strncmp(line, name, strlen(name)) == 0);
        for (const char *c = line; c < end; c++)
            FUZZ_REQUIRE((unsigned char)*c >= 0x20 && *c != 0x7f);
        line = end + 1;
    }
    FUZZ_REQUIRE(lines == (size_t)errors_n);
}

/* The agent compares the targets of the checks with the URL, so it must cope with every accepted
 * one. */
static void check_coverage(const struct glbp_group_section *group)
{
    bool covered = glbp_checks_cover_url(group);
    for (size_t i = 0; i < group->checks_n; i++)
        if (group->checks[i].kind == GLBP_CHECK_EXEC)
            FUZZ_REQUIRE(covered || !glbp_check_is_decisive(&group->core, &group->checks[i]));
}

/* It also compares them with its listeners. Whether they clash depends on the port alone, and a
 * listener that does not clash is always opened. */
static void check_clashes(const struct glbp_config *config)
{
    static const char *const hosts[] = {"0.0.0.0", "::", "127.0.0.1", "192.0.2.1"};
    struct glbp_iface loopback = {.name = "lo", .up = true, .loopback = true};
    const struct glbp_ifaces ifaces = {.n = 1, .items = &loopback};
    size_t clashes = 0;
    for (size_t i = 0; i < sizeof(hosts) / sizeof(hosts[0]); i++) {
        struct glbp_addr listen;
        FUZZ_REQUIRE(glbp_value_is_address(hosts[i], &listen));
        listen.port = config->http.listen.addr.port;
        enum glbp_clash clash = glbp_clash_find(config, &ifaces, &listen);
        FUZZ_REQUIRE(glbp_clash_leaves_port(clash, true) == (clash != GLBP_CLASH_NONE));
        clashes += clash != GLBP_CLASH_NONE;
        FUZZ_REQUIRE(clashes == 0 || clashes == i + 1);
    }
}

static void check_config(const struct glbp_config *config)
{
    FUZZ_REQUIRE(glbp_node_valid(config->node, strlen(config->node)));
    FUZZ_REQUIRE(config->groups_n >= 1 && config->groups_n <= GLBP_GROUPS_MAX);
    FUZZ_REQUIRE(glbp_config_allows_origin(config, "https://evil.test/a.example.com") ==
                 (config->http.cors_n == 0));
    FUZZ_REQUIRE(config->auth.keys_n <= GLBP_KEYS_MAX);
    for (size_t i = 0; i < config->groups_n; i++) {
        const struct glbp_group_section *group = &config->groups[i];
        FUZZ_REQUIRE(glbp_config_check(&group->core) == 0);
        /* A default URL follows the node's address, so it may not match a reloaded url_allow. */
        FUZZ_REQUIRE(group->url_default || glbp_url_allowed(&group->core, group->core.url));
        for (size_t k = 0; k < i; k++)
            FUZZ_REQUIRE(config->groups[k].core.id != group->core.id &&
                         strcmp(config->groups[k].core.name, group->core.name) != 0);
        for (size_t k = 0; k < group->checks_n; k++)
            FUZZ_REQUIRE(group->checks[k].target[0] != '\0' && group->checks[k].name[0] != '\0');
        check_coverage(group);
    }
    check_clashes(config);
}

/* Notices and warnings are whole lines without control characters. */
static void check_warnings(const struct glbp_config *config)
{
    char *text = NULL;
    size_t len = 0;
    FILE *out = open_memstream(&text, &len);
    glbp_config_warn(config, out);
    fclose(out);
    for (size_t i = 0; i < len; i++)
        FUZZ_REQUIRE(text[i] == '\n' || ((unsigned char)text[i] >= 0x20 && i + 1 < len));
    free(text);
}

/* Loads `path`, or parses `text` if that is NULL. Returns NULL for an invalid config. */
static struct glbp_config *load_and_check(const char *text, size_t len, const char *path)
{
    struct glbp_config *config = NULL;
    char *messages = NULL;
    size_t messages_len = 0;
    FILE *errors = open_memstream(&messages, &messages_len);
    int errors_n = path != NULL ? glbp_config_load(path, errors, &config)
                                : parse_keyless(text, len, NAME, errors, &config);
    fclose(errors);
    FUZZ_REQUIRE((errors_n == 0) == (config != NULL) && errors_n >= 0);
    check_messages(errors_n, messages, messages_len, path != NULL ? path : NAME);
    free(messages);
    if (config != NULL) {
        check_config(config);
        check_warnings(config);
    }
    return config;
}

static void load_file(const char *text, size_t len)
{
    int fd = openat(FOLDER_FD, NAME, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    FUZZ_REQUIRE(fd >= 0 && write(fd, text, len) == (ssize_t)len);
    close(fd);
    glbp_config_unref(load_and_check(NULL, 0, FILE_NAME));
}

static int restarts(const struct glbp_config *before, const struct glbp_config *after)
{
    FILE *out = fopen("/dev/null", "we");
    int n = glbp_config_needs_restart(before, after, out);
    fclose(out);
    return n;
}

/* After glbp_config_keep_running(), no difference that needs a restart may remain. */
static void reload(struct glbp_config *running, struct glbp_config *next)
{
    FUZZ_REQUIRE(restarts(running, running) == 0 && restarts(next, next) == 0);
    FUZZ_REQUIRE((restarts(running, next) == 0) == (restarts(next, running) == 0));
    FUZZ_REQUIRE(glbp_config_keep_running(running, next) == 0);
    FUZZ_REQUIRE(restarts(running, next) == 0);
    check_config(next);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    const char *text = (const char *)data;
    static bool made;
    if (!made) {
        make_files();
        setenv("BREAK", "a\n", 1);
        setenv("LATIN", "\xfc", 1);
        unsetenv("HOSTNAME");
        atexit(remove_files);
        made = true;
    }
    if (size >= sizeof(LOAD) - 1 && memcmp(text, LOAD, sizeof(LOAD) - 1) == 0) {
        load_file(text + sizeof(LOAD) - 1, size - (sizeof(LOAD) - 1));
        return 0;
    }
    const char *second = size == 0 ? NULL : memmem(text, size, RELOAD, sizeof(RELOAD) - 1);
    struct glbp_config *one =
        load_and_check(text, second == NULL ? size : (size_t)(second - text), NULL);
    if (one != NULL && second != NULL) {
        second += sizeof(RELOAD) - 1;
        struct glbp_config *two = load_and_check(second, size - (size_t)(second - text), NULL);
        if (two != NULL)
            reload(one, two);
        glbp_config_unref(two);
    }
    glbp_config_unref(one);
    return 0;
}
