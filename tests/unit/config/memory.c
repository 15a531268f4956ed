/* Tests allocation failures, deep copies and the protection of keys in memory. */
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/config/config.h"
#include "tests/support/nomem/nomem.h"
#include "tests/unit/config/config_test.h"

static const char *const texts[] = {
    /* A valid config, and one with errors. */
    "{\"node\":\"a\",\"state_dir\":\"/s\",\"control\":\"/"
    "c\",\"transport\":{\"peers\":[\"b\",\"c:5\"],"
    "\"multicast\":{\"interface\":\"eth0\"}},\"url_allow\":[\"http://*:*\"],\"http\":{\"url\":"
    "\"http://a\",\"hosts\":[\"a\"],\"cors\":[\"http://a\"]},\"groups\":[{\"name\":\"web\",\"url\":"
    "\"http://a\",\"checks\":[{\"url\":\"http://a/?b\",\"headers\":[\"A: b\"],\"expect\":[200],"
    "\"body\":\"x\",\"unix\":\"/u\"},{\"file\":\"/f\"}]},{\"name\":\"b\",\"id\":2,"
    "\"weight\":10,\"preempt\":true,\"checks\":\"/up\"}],"
    "\"auth\":{\"keys\":[]},"
    "\"frontend\":{\"agents\":[\"http://a\"],\"gateways\":[{\"url\":\"http://a\"}]}}",
    "{\"nod\":\"a\",\"node\":\"B\",\"transport\":{\"peers\":[\"10.0.0\"]},\"auth\":{\"keys\":[{"
    "\"id\":1,"
    "\"file\":\"/nowhere/key\"}]},\"groups\":[{\"id\":-1,\"checks\":[{\"url\":\"x\"}]}]}",
};

/* Fails each allocation in turn. The config must be rejected, and ASan detects any leak. */
START_TEST(every_allocation_failure_is_reported)
{
    const char *text = texts[_i];
    long n = 0;
    bool failed = true;
    for (; failed; n++) {
        struct glbp_config *config = NULL;
        char messages[4096] = "";
        FILE *out = fmemopen(messages, sizeof(messages), "w");
        atomic_store(nomem_left, n + 1);
        int errors_n = glbp_config_parse(text, strlen(text), "gateway.json", out, &config);
        failed = atomic_exchange(nomem_left, 0) == 0;
        fclose(out);
        ck_assert_int_eq(errors_n == 0, config != NULL);
        if (failed && _i == 0)
            ck_assert_int_gt(errors_n, 0);
        if (failed)
            ck_assert_ptr_nonnull(strstr(messages, "out of memory\n"));
        glbp_config_unref(config);
    }
    ck_assert_int_gt(n, 20);
}
END_TEST

/* A copy either fails cleanly or outlives its original. */
START_TEST(copy_is_independent_of_original)
{
    struct glbp_config *config = NULL;
    struct glbp_config *copy = NULL;
    long n = 0;
    ck_assert_int_eq(glbp_config_parse(texts[0], strlen(texts[0]), "gateway.json", stderr, &config),
                     0);
    for (; copy == NULL; n++) {
        atomic_store(nomem_left, n + 1);
        copy = glbp_config_copy(config);
        ck_assert_int_eq(copy == NULL, atomic_exchange(nomem_left, 0) == 0);
    }
    ck_assert_int_gt(n, 20);
    glbp_config_unref(config);
    ck_assert_str_eq(copy->transport.peers[1].host, "c");
    ck_assert_str_eq(copy->http.cors[0], "http://a");
    ck_assert_str_eq(copy->groups[0].checks[0].headers[0], "A: b");
    ck_assert_uint_eq(copy->groups[0].checks[0].expect[0], 200);
    glbp_config_unref(copy);
}
END_TEST

/* The VmFlags line in /proc/self/smaps for the mapping that contains `address`. */
static void mapping_flags(const void *address, char *ret, size_t cap)
{
    FILE *in = fopen("/proc/self/smaps", "r");
    bool inside = false;
    ck_assert_ptr_nonnull(in);
    ret[0] = '\0';
    char line[512];
    while (fgets(line, sizeof(line), in) != NULL) {
        char *end;
        uintptr_t from = strtoull(line, &end, 16);
        if (*end == '-' && end > line)
            inside = from <= (uintptr_t)address && (uintptr_t)address < strtoull(end + 1, NULL, 16);
        if (inside && strncmp(line, "VmFlags:", 8) == 0)
            snprintf(ret, cap, "%s", line);
    }
    fclose(in);
}

START_TEST(keys_are_kept_out_of_swap_and_core_files)
{
    char path[] = "/tmp/glbp-keyXXXXXX";
    struct glbp_config *config = NULL;
    int fd = mkstemp(path);
    ck_assert_int_eq(dprintf(fd, "%064d\n", 7), 65);
    close(fd);
    char text[200];
    snprintf(text, sizeof(text),
             "{\"node\":\"a\",\"auth\":{\"keys\":[{\"id\":1,\"file\":\"%s\"}]}}", path);
    ck_assert_int_eq(glbp_config_parse(text, strlen(text), "gateway.json", stderr, &config), 0);
    unlink(path);
    ck_assert_uint_eq(config->auth.keys[0].bytes[31], 7);
    const void *keys = config->auth.keys;
    char flags[512];
    mapping_flags(keys, flags, sizeof(flags));
    ck_assert_msg(strstr(flags, " dd") != NULL, "%s", flags); /* not dumped */
#ifndef __SANITIZE_ADDRESS__                                  /* ASan turns mlock() into a no-op */
    ck_assert_msg(strstr(flags, " lo") != NULL, "%s", flags); /* locked */
#endif
    glbp_config_unref(config);
    mapping_flags(keys, flags, sizeof(flags));
    ck_assert_msg(strstr(flags, " dd") == NULL, "%s", flags);
    ck_assert_msg(strstr(flags, " lo") == NULL, "%s", flags);
}
END_TEST

TCase *config_memory(void)
{
    TCase *tcase = tcase_create("memory");
    tcase_set_timeout(tcase, 60);
    tcase_add_test(tcase, copy_is_independent_of_original);
    tcase_add_loop_test(tcase, every_allocation_failure_is_reported, 0,
                        sizeof(texts) / sizeof(*texts));
    tcase_add_test(tcase, keys_are_kept_out_of_swap_and_core_files);
    return tcase;
}
