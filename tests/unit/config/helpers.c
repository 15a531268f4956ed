/* Tests the helpers of agent/config: positions, settings, value parsers and key files. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/config/keyfile.h"
#include "agent/config/position.h"
#include "agent/config/settings.h"
#include "agent/config/values.h"
#include "tests/unit/config/config_test.h"

/* ---- position ---- */

static const char text[] = "{\n"
                           "  \"a\": {\"b\": [10, {\"c\": \"}]\\\"{\"}, [ 1 , 2]]},\n"
                           "  \"é\": 5, \"n\\u006fde\": true,\n"
                           "  \"e\": { }\n"
                           "}\n";

static void at(const struct glbp_path *path, bool on_key, unsigned line, unsigned column)
{
    struct glbp_position found = glbp_position_find(text, strlen(text), path, on_key);
    ck_assert_uint_eq(found.line, line);
    ck_assert_uint_eq(found.column, column);
}

START_TEST(values_and_names_are_located)
{
    const struct glbp_path *b = GLBP_AT(GLBP_AT(NULL, "a"), "b");
    at(NULL, false, 1, 1);
    at(GLBP_AT(NULL, "a"), false, 2, 8);
    at(GLBP_AT(NULL, "a"), true, 2, 3);
    at(b, false, 2, 14);
    at(GLBP_AT_INDEX(b, 0), false, 2, 15);
    at(GLBP_AT(GLBP_AT_INDEX(b, 1), "c"), false, 2, 25);
    at(GLBP_AT(GLBP_AT_INDEX(b, 1), "c"), true, 2, 20);
    at(GLBP_AT_INDEX(GLBP_AT_INDEX(b, 2), 1), false, 2, 41);
    /* Columns count characters, not bytes, and escapes in names are decoded. */
    at(GLBP_AT(NULL, "é"), false, 3, 8);
    at(GLBP_AT(NULL, "node"), true, 3, 11);
}
END_TEST

START_TEST(absent_value_has_position_of_ancestor)
{
    const struct glbp_path *b = GLBP_AT(GLBP_AT(NULL, "a"), "b");
    at(GLBP_AT(NULL, "x"), false, 1, 1);
    at(GLBP_AT(GLBP_AT(NULL, "a"), "x"), false, 2, 8);
    at(GLBP_AT(GLBP_AT(NULL, "e"), "x"), true, 4, 8);
    at(GLBP_AT_INDEX(b, 3), false, 2, 14);
    at(GLBP_AT(GLBP_AT_INDEX(b, 0), "x"), false, 2, 15);
    at(GLBP_AT_INDEX(GLBP_AT(NULL, "a"), 0), false, 2, 8);
}
END_TEST

/* Truncated text is invalid JSON, but must not cause an overread. */
START_TEST(position_never_reads_beyond_the_text)
{
    const struct glbp_path *path = GLBP_AT(GLBP_AT_INDEX(GLBP_AT(GLBP_AT(NULL, "a"), "b"), 1), "c");
    for (size_t len = 0; len < strlen(text); len++) {
        char *cut = malloc(len > 0 ? len : 1); /* exact size, so that ASan detects overreads */
        ck_assert_ptr_nonnull(cut);
        memcpy(cut, text, len);
        glbp_position_find(cut, len, path, false);
        glbp_position_find(cut, len, GLBP_AT(NULL, "zz"), true);
        free(cut);
    }
}
END_TEST

START_TEST(path_text)
{
    char buf[40];
    glbp_path_text(GLBP_AT(GLBP_AT_INDEX(GLBP_AT(NULL, "groups"), 12), "url"), buf, sizeof(buf));
    ck_assert_str_eq(buf, "groups[12].url");
    glbp_path_text(GLBP_AT(GLBP_AT_INDEX(GLBP_AT(NULL, "groups"), 12), "url"), buf, 10);
    ck_assert_str_eq(buf, "groups[12");
    glbp_path_text(NULL, buf, sizeof(buf));
    ck_assert_str_eq(buf, "");
}
END_TEST

/* ---- settings ---- */

START_TEST(edit_distance)
{
    ck_assert_uint_eq(glbp_settings_distance("hold_ms", "hold_ms"), 0);
    ck_assert_uint_eq(glbp_settings_distance("hold_ms", "holdMs"), 0);
    ck_assert_uint_eq(glbp_settings_distance("hello", "helo"), 1);
    ck_assert_uint_eq(glbp_settings_distance("hello", "hlelo"), 1);
    ck_assert_uint_eq(glbp_settings_distance("hello", "jello"), 1);
    ck_assert_uint_eq(glbp_settings_distance("kitten", "sitting"), 3);
    ck_assert_uint_eq(glbp_settings_distance("", "abc"), 3);
    ck_assert_uint_eq(glbp_settings_distance("", ""), 0);
}
END_TEST

/* Every setting has help text, a unique path, a default in range and a row for its parent. */
START_TEST(settings_table_is_consistent)
{
    for (size_t i = 0; i < glbp_settings_n; i++) {
        const struct glbp_setting *row = &glbp_settings[i];
        const char *dot = strrchr(row->path, '.');
        ck_assert_ptr_nonnull(row->help);
        ck_assert_ptr_eq(glbp_settings_find("", row->path), row);
        if (row->kind == GLBP_KIND_UINT && row->shown == NULL) {
            ck_assert_uint_ge(row->fallback, row->min);
            ck_assert_uint_le(row->fallback, row->max);
        }
        if (dot == NULL)
            continue;
        char parent[64];
        snprintf(parent, sizeof(parent), "%.*s", (int)(dot - row->path), row->path);
        if (strcmp(parent + strlen(parent) - 2, "[]") == 0)
            parent[strlen(parent) - 2] = '\0';
        ck_assert_msg(glbp_settings_find("", parent) != NULL, "%s: no row %s", row->path, parent);
    }
}
END_TEST

/* ---- values ---- */

static const struct {
    const char *text;
    uint64_t ms; /* 0: invalid */
} times[] = {
    {"2000-01-01T00:00:00Z", 946684800000},
    {"2026-12-31T23:59:59Z", 1798761599000},
    {"2026-12-31T23:59:59.5Z", 1798761599500},
    {"2026-12-31T23:59:59.123456Z", 1798761599123},
    {"2026-12-31 23:59:59Z", 1798761599000},
    {"2026-12-31t23:59:59z", 1798761599000},
    {"2027-01-01T05:29:59.5+05:30", 1798761599500},
    {"2026-12-31T20:29:59-0330", 1798761599000},
    {"2000-1-1T00:00:00Z", 946684800000},
    {"2028-02-29T00:00:00Z", 1835395200000},
    {"9999-12-31T23:59:59Z", 253402300799000},
    {"2026-02-29T00:00:00Z", 0},
    {"2026-13-01T00:00:00Z", 0},
    {"2026-00-01T00:00:00Z", 0},
    {"2026-01-01T24:00:00Z", 0},
    {"2026-01-01T00:60:00Z", 0},
    {"2026-01-01T00:00:60Z", 0},
    {"2026-01-01T00:00:00.Z", 0},
    {"2026-01-01T00:00:00", 0},
    {"2026-01-01T00:00:00+24:00", 0},
    {"2026-01-01 00:00:00", 0},
    {"2026-01-01T00:00:00+01:60", 0},
    {"2026-01-01T00:00:00+1", 0},
    {"2026-01-01T00:00Z", 0},
    {"2026-01-01", 0},
    {"26-01-01T00:00:00Z", 0},
    {"2026-01-01T00:00:00Z ", 0},
    {"1999-12-31T23:59:59Z", 0},
    {"0000-01-01T00:00:00Z", 0},
    {"", 0},
};

START_TEST(time_values)
{
    uint64_t ms = 0;
    const char *why = glbp_value_time(times[_i].text, &ms);
    ck_assert_msg((why == NULL) == (times[_i].ms != 0), "\"%s\": %s", times[_i].text, why);
    ck_assert_uint_eq(ms, times[_i].ms);
}
END_TEST

static const struct {
    const char *text, *host; /* host NULL: invalid */
    int port;
} endpoints[] = {
    {"10.0.0.12", "10.0.0.12", -1},
    {"10.0.0.12:3222", "10.0.0.12", 3222},
    {"10.0.0.12:0", "10.0.0.12", 0},
    {"bff-3.internal", "bff-3.internal", -1},
    {"bff-3.internal:65535", "bff-3.internal", 65535},
    {"fd00::12", "fd00::12", -1},
    {"[fd00::12]", "fd00::12", -1},
    {"[fd00::12]:3222", "fd00::12", 3222},
    {"[fe80::1%eth0]:3222", "fe80::1%eth0", 3222},
    {"fe80::1%eth0", "fe80::1%eth0", -1},
    {"[::]:3222", "::", 3222},
    {"fd00::12:3222", "fd00::12:3222", -1}, /* a valid address; a port needs brackets */
    {"10.0.0.12%eth0", NULL, 0},
    {"fe80::1%", NULL, 0},
    {"[fd00::12", NULL, 0},
    {"[fd00::12]x", NULL, 0},
    {"[fd00::12]:", NULL, 0},
    {"10.0.0.12:", NULL, 0},
    {"10.0.0.12:65536", NULL, 0},
    {"10.0.0.12:+80", NULL, 0},
    {"10.0.0.12:99999999999999999999", NULL, 0},
    {"10.0.0", NULL, 0},
    {"10.0.0.256", NULL, 0},
    {"bff 1", NULL, 0},
    {"bff/1", NULL, 0},
    {":3222", NULL, 0},
    {"", NULL, 0},
    {"[]:3222", NULL, 0},
};

START_TEST(endpoint_values)
{
    char host[GLBP_HOST_SIZE] = "";
    int port = 0;
    const char *why = glbp_value_endpoint(endpoints[_i].text, host, &port);
    ck_assert_msg((why == NULL) == (endpoints[_i].host != NULL), "\"%s\": %s", endpoints[_i].text,
                  why);
    ck_assert_str_eq(host, endpoints[_i].host == NULL ? "" : endpoints[_i].host);
    ck_assert_int_eq(port, endpoints[_i].port);
}
END_TEST

START_TEST(address_values)
{
    struct glbp_addr addr;
    ck_assert_ptr_null(glbp_value_address("[fe80::1%lo]:5", 3222, &addr));
    ck_assert_uint_eq(addr.port, 5);
    ck_assert_uint_gt(addr.scope, 0);
    ck_assert_ptr_null(glbp_value_address("127.0.0.1", 3222, &addr));
    ck_assert_uint_eq(addr.port, 3222);
    ck_assert_uint_eq(addr.scope, 0);
    ck_assert_ptr_nonnull(glbp_value_address("[fe80::1%nowhere0]:5", 3222, &addr));
    ck_assert_ptr_nonnull(glbp_value_address("localhost:5", 3222, &addr));
    char name[300];
    memset(name, 'a', sizeof(name) - 1);
    name[sizeof(name) - 1] = '\0';
    ck_assert_ptr_nonnull(glbp_value_address(name, 3222, &addr));
    name[254] = '\0';
    ck_assert_ptr_nonnull(glbp_value_address(name, 3222, &addr));
}
END_TEST

static const struct {
    const char *text;
    bool valid;
} rules[] = {
    {"https://*.example.com", true},
    {"http://10.0.0.*:*", true},
    {"https://bff-1.example.com:8443", true},
    {"http://*", true},
    {"http://*:*", true},
    {"https://[fd00::*]:*", true},
    {"*://a.example.com", false},
    {"https://*.example.com/", false},
    {"https://*.example.com/pool", false},
    {"https://", false},
    {"https://a:0", false},
    {"https://a:x*", false},
    {"https://me@a", false},
    {"https://a?b", false},
    {"", false},
};

START_TEST(url_rule_values)
{
    const char *why = glbp_value_url_rule(rules[_i].text);
    ck_assert_msg((why == NULL) == rules[_i].valid, "\"%s\": %s", rules[_i].text, why);
}
END_TEST

/* ---- key files ---- */

static void write_file(const char *path, const char *content, size_t len, mode_t mode)
{
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC, 0600);
    ck_assert_int_ge(fd, 0);
    ck_assert_int_eq(write(fd, content, len), (ssize_t)len);
    ck_assert_int_eq(fchmod(fd, mode), 0);
    close(fd);
}

START_TEST(key_files)
{
    static const char digits[] = "00112233445566778899aAbBcCdDeEfF"
                                 "00112233445566778899AABBCCDDEEFF\r\n";
    char path[] = "/tmp/glbp-keyXXXXXX";
    uint8_t key[GLBP_KEY_LEN] = {};
    int fd = mkstemp(path);
    ck_assert_int_ge(fd, 0);
    close(fd);
    write_file(path, digits, strlen(digits), 0400);
    char why[GLBP_KEYFILE_WHY_SIZE];
    ck_assert_ptr_null(glbp_keyfile_read(path, key, why));
    ck_assert_uint_eq(key[1], 0x11);
    ck_assert_uint_eq(key[10], 0xaa);
    ck_assert_uint_eq(key[31], 0xff);
    chmod(path, 0600);
    for (size_t len = 0; len < 64; len++) {
        uint8_t before = key[1] = (uint8_t)len;
        write_file(path, digits, len, 0600);
        ck_assert_ptr_nonnull(glbp_keyfile_read(path, key, why));
        ck_assert_uint_eq(key[1], before);
    }
    for (mode_t mode = 1; mode <= 077; mode++) {
        write_file(path, digits, 64, 0600 | mode);
        ck_assert_int_eq(glbp_keyfile_read(path, key, why) == NULL, mode == S_IRGRP);
        chmod(path, 0600);
    }
    write_file(path, digits, 64, 0600);
    ck_assert_ptr_null(glbp_keyfile_read(path, key, why));
    unlink(path);
    ck_assert_int_eq(mkfifo(path, 0600), 0);
    ck_assert_ptr_nonnull(glbp_keyfile_read(path, key, why)); /* without waiting for a writer */
    unlink(path);
}
END_TEST

#define HALF_KEY    "00112233445566778899aabbccddeeff"
#define BYTES(text) text, sizeof(text) - 1

static const struct {
    const char *text;
    size_t len;
    bool valid;
} saved_keys[] = {
    {BYTES("\xef\xbb\xbf" HALF_KEY HALF_KEY "\r\n"), true},
    {BYTES(" " HALF_KEY HALF_KEY), true},
    {BYTES("\r\n\t" HALF_KEY HALF_KEY "\n\n"), true},
    {BYTES("\xc2\xa0" HALF_KEY HALF_KEY), true}, /* a no-break space */
    {BYTES(HALF_KEY "\n" HALF_KEY "\n"), true},
    {BYTES(HALF_KEY HALF_KEY "\n\0"), true},
    {BYTES("0x" HALF_KEY HALF_KEY), false},
    {BYTES(HALF_KEY HALF_KEY "\n" HALF_KEY HALF_KEY "\n"), false},
    {BYTES("\xef\xbb\xbf" HALF_KEY "\n"), false},
};

/* Returns why the text does not load. If it does, it must be the key HALF_KEY HALF_KEY. */
static const char *key_error(const char *content, size_t len)
{
    static char buf[GLBP_KEYFILE_WHY_SIZE];
    char path[] = "/tmp/glbp-keyXXXXXX";
    close(mkstemp(path));
    write_file(path, content, len, 0600);
    uint8_t key[GLBP_KEY_LEN];
    const char *why = glbp_keyfile_read(path, key, buf);
    unlink(path);
    for (size_t i = 0; why == NULL && i < sizeof(key); i++)
        ck_assert_uint_eq(key[i], i % 16 * 0x11);
    return why;
}

START_TEST(invisible_characters_do_not_change_a_key)
{
    const char *why = key_error(saved_keys[_i].text, saved_keys[_i].len);
    ck_assert_int_eq(why == NULL, saved_keys[_i].valid);
}
END_TEST

START_TEST(a_key_in_utf16_is_told_to_be_saved_as_utf8)
{
    static const uint16_t utf16[] = u"\ufeff" HALF_KEY HALF_KEY "\r\n";
    static const char advice[] = "is not UTF-8 text (UTF-16?): save the file as UTF-8";
    size_t len = sizeof(utf16) - sizeof(*utf16);
    ck_assert_pstr_eq(key_error((const char *)utf16, len), advice);
    ck_assert_pstr_eq(key_error((const char *)(utf16 + 1), len - sizeof(*utf16)), advice);
}
END_TEST

TCase *config_helpers(void)
{
    TCase *tcase = tcase_create("helpers");
    tcase_add_test(tcase, values_and_names_are_located);
    tcase_add_test(tcase, absent_value_has_position_of_ancestor);
    tcase_add_test(tcase, position_never_reads_beyond_the_text);
    tcase_add_test(tcase, path_text);
    tcase_add_test(tcase, edit_distance);
    tcase_add_test(tcase, settings_table_is_consistent);
    tcase_add_loop_test(tcase, time_values, 0, sizeof(times) / sizeof(*times));
    tcase_add_loop_test(tcase, endpoint_values, 0, sizeof(endpoints) / sizeof(*endpoints));
    tcase_add_test(tcase, address_values);
    tcase_add_loop_test(tcase, url_rule_values, 0, sizeof(rules) / sizeof(*rules));
    tcase_add_test(tcase, key_files);
    tcase_add_loop_test(tcase, invisible_characters_do_not_change_a_key, 0,
                        sizeof(saved_keys) / sizeof(*saved_keys));
    tcase_add_test(tcase, a_key_in_utf16_is_told_to_be_saved_as_utf8);
    return tcase;
}
