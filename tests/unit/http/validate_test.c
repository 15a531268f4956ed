/* Parsing and validation of raw requests. An ambiguous request gets one error and a close. An
 * unusual but harmless one gets one response, and the next request is read correctly. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tests/unit/http/rig.h"

static struct http_rig rig;

static void setup(void)
{
    rig_init(&rig);
    rig_start(&rig);
    rig_put(&rig, 0, rig_table(17));
}

static void teardown(void)
{
    rig_stop(&rig);
}

#define HOST         "Host: h\r\n"
#define RAW(bytes)   (bytes), sizeof(bytes) - 1
#define FOLLOW       "GET /health HTTP/1.1\r\n" HOST "\r\n"
#define GET_WITH(f)  RAW("GET /pool HTTP/1.1\r\n" HOST f "\r\n")
#define POST_WITH(f) RAW("POST /pool HTTP/1.1\r\n" HOST f "\r\n")
#define BODY_WITH(f) RAW("POST /v3/discovery:endpoints HTTP/1.1\r\n" HOST f "\r\n")

struct raw {
    const char *name;
    const char *bytes;
    size_t len;
    int status;
};

static const struct raw refused[] = {
    {"content length and encoding", GET_WITH("Content-Length: 5\r\nTransfer-Encoding: chunked\r\n"),
     400},
    {"encoding and content length", GET_WITH("Transfer-Encoding: chunked\r\nContent-Length: 5\r\n"),
     400},
    {"both, by POST", POST_WITH("Content-Length: 5\r\nTransfer-Encoding: chunked\r\n"), 400},
    {"two content lengths", GET_WITH("Content-Length: 5\r\nContent-Length: 5\r\n"), 400},
    {"two different lengths", GET_WITH("Content-Length: 5\r\nContent-Length: 6\r\n"), 400},
    {"two, by POST", POST_WITH("Content-Length: 0\r\nContent-Length: 6\r\n"), 400},
    {"a body without its length", BODY_WITH(""), 411},
    {"a body in chunks", BODY_WITH("Transfer-Encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n"), 411},
    {"a body with two lengths", BODY_WITH("Content-Length: 2\r\nContent-Length: 3\r\n\r\n{}"), 400},
    {"a body of more than 256 KiB", BODY_WITH("Content-Length: 262145\r\n"), 413},
    {"an oversized body by GET", GET_WITH("Content-Length: 262145\r\n"), 413},
    {"chunked is served, then closed",
     GET_WITH("Transfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n0\r\n"), 200},
    {"chunk with a plus sign", GET_WITH("Transfer-Encoding: chunked\r\n\r\n+5\r\nhello\r\n0\r\n"),
     400},
    {"two encodings", GET_WITH("Transfer-Encoding: chunked\r\nTransfer-Encoding: gzip\r\n"), 400},
    {"encoding with blank before the colon", GET_WITH("Transfer-Encoding : chunked\r\n"), 400},
    {"length, then a fold", GET_WITH("Content-Length: 5\r\n x\r\n"), 400},
    {"blank in the host", RAW("GET /pool HTTP/1.1\r\nHost: a b\r\n\r\n"), 400},
    {"tab in the host", RAW("GET /pool HTTP/1.1\r\nHost: a\tb\r\n\r\n"), 400},
    {"slash in the host", RAW("GET /pool HTTP/1.1\r\nHost: a/b\r\n\r\n"), 400},
    {"two hosts", GET_WITH("Host: other\r\n"), 400},
    {"two equal hosts", GET_WITH(HOST), 400},
    {"no host", RAW("GET /pool HTTP/1.1\r\n\r\n"), 400},
    {"blank before the colon", GET_WITH("X-A : b\r\n"), 400},
    {"tab before the colon", GET_WITH("X-A\t: b\r\n"), 400},
    {"blank in a name", GET_WITH("X A: b\r\n"), 400},
    {"blank before the first name", RAW("GET /pool HTTP/1.1\r\n X: b\r\n" HOST "\r\n"), 400},
    {"empty name", GET_WITH(": b\r\n"), 400},
    {"no colon", GET_WITH("X-A\r\n"), 400},
    {"control in a name",
     GET_WITH("X\x01"
              "A: b\r\n"),
     400},
    {"delete in a name",
     GET_WITH("X\x7f"
              "A: b\r\n"),
     400},
    {"0x80 in a name",
     GET_WITH("X\x80"
              "A: b\r\n"),
     400},
    {"UTF-8 in a name", GET_WITH("X\xc3\xa4: b\r\n"), 400},
    {"parenthesis in a name", GET_WITH("X(A: b\r\n"), 400},
    {"NUL in a name", GET_WITH("X\0A: b\r\n"), 400},
    {"NUL before the colon", GET_WITH("X\0: b\r\n"), 400},
    {"NUL begins a name", GET_WITH("\0X: b\r\n"), 400},
    {"NUL in a value", GET_WITH("X: a\0b\r\n"), 400},
    {"NUL begins a value", GET_WITH("X: \0b\r\n"), 400},
    {"NUL ends a value", GET_WITH("X: b\0\r\n"), 400},
    {"NULs end a value", GET_WITH("X: b\0\0\0\r\n"), 400},
    {"NUL in the last value but one", GET_WITH("X: a\0b\r\nY: c\r\n"), 400},
    {"NUL hides a field", GET_WITH("X: a\0Y: c\r\nZ: d\r\n"), 400},
    {"NUL and blank before an obs-fold", GET_WITH("X-A: foo\0 bar\n\tbaz\r\n"), 400},
    {"NUL in a folded value", GET_WITH("X: a\r\n b\0c\r\nZ: d\r\n"), 400},
    {"NUL in the host", RAW("GET /pool HTTP/1.1\r\nHost: h\0evil\r\n\r\n"), 400},
    {"escaped NUL in the path", RAW("GET /pool%00 HTTP/1.1\r\n" HOST "\r\n"), 400},
    {"escaped NUL in the query", RAW("GET /pool?a=%00 HTTP/1.1\r\n" HOST "\r\n"), 400},
    {"escaped NUL in a key", RAW("GET /pool?a%00=1 HTTP/1.1\r\n" HOST "\r\n"), 400},
    {"control in the path", RAW("GET /po\x01ol HTTP/1.1\r\n" HOST "\r\n"), 400},
    {"return in the path", RAW("GET /po\rol HTTP/1.1\r\n" HOST "\r\n"), 400},
    {"return in a value", GET_WITH("X: a\rY: b\r\n"), 400},
    {"a list of lengths", GET_WITH("Content-Length: 5, 5\r\n"), 400},
    {"plus sign", GET_WITH("Content-Length: +5\r\n"), 400},
    {"minus sign", GET_WITH("Content-Length: -5\r\n"), 400},
    {"hexadecimal", GET_WITH("Content-Length: 0x5\r\n"), 400},
    {"empty length", GET_WITH("Content-Length:\r\n"), 400},
    {"2^64", GET_WITH("Content-Length: 18446744073709551616\r\n"), 400},
    {"two blanks", RAW("GET  /pool HTTP/1.1\r\n" HOST "\r\n"), 400},
    {"encodings in a list", GET_WITH("Transfer-Encoding: gzip, chunked\r\n"), 400},
    {"encoding identity", GET_WITH("Transfer-Encoding: identity\r\n"), 400},
    {"encoding with vertical tab",
     GET_WITH("Transfer-Encoding: \x0b"
              "chunked\r\n"),
     400},
    {"NUL in the path", RAW("GET /po\0ol HTTP/1.1\r\n" HOST "\r\n"), 400},
    {"NUL behind the path", RAW("GET /pool\0 HTTP/1.1\r\n" HOST "\r\n"), 400},
    {"NUL in the query", RAW("GET /pool?a\0b HTTP/1.1\r\n" HOST "\r\n"), 400},
    {"NUL in the method", RAW("GE\0T /pool HTTP/1.1\r\n" HOST "\r\n"), 400},
    {"a method alone", RAW("GET\r\n" HOST "\r\n"), 400},
    {"blank in the path", RAW("GET /po ol HTTP/1.1\r\n" HOST "\r\n"), 400},
    {"encoding in a folded name", GET_WITH("Transfer-Encodin: chunked\r\n g\r\n"), 400},
    {"length in a folded name", GET_WITH("Content-Lengt: 5\r\n h\r\n"), 400},
    {"second host folded", GET_WITH("Hos: other\r\n t\r\n"), 400},
    {"obs-fold", GET_WITH("X-A: foo\r\n bar\r\n"), 400},
    {"obs-fold of several words", GET_WITH("X-A: foo\r\n bar baz: qux\r\n"), 400},
    {"obs-fold twice", GET_WITH("X-A: foo\r\n bar\r\n\tbaz\r\nX-B: c\r\n"), 400},
    {"obs-fold of a second field", GET_WITH("X-A: foo\r\nX-B: c\r\n d\r\nX-C: e\r\n"), 400},
    {"empty encoding", GET_WITH("Transfer-Encoding:\r\n"), 400},
    {"empty encoding, then chunked",
     GET_WITH("Transfer-Encoding:\r\nTransfer-Encoding: chunked\r\n"), 400},
    {"chunk size with a bare LF", GET_WITH("Transfer-Encoding: chunked\r\n\r\n1\nx\r\n0\r\n"), 400},
    {"chunk longer than its size", GET_WITH("Transfer-Encoding: chunked\r\n\r\n1\r\nxyz0\r\n"),
     400},
    {"a line of blanks", GET_WITH(" \t\r\n"), 400},
    {"return after an empty value", GET_WITH("X:\rxTransfer-Encoding: chunked\r\n"), 400},
    {"RTSP", RAW("GET /pool RTSP/1.0\r\n" HOST "\r\n"), 400},
    {"HTTP/2 preface", RAW("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"), 505},
    {"HTTP/0.9", RAW("GET /pool\r\n\r\n"), 400},
    {"HTTP/2.0", RAW("GET /pool HTTP/2.0\r\n" HOST "\r\n"), 505},
    {"http/1.1", RAW("GET /pool http/1.1\r\n" HOST "\r\n"), 400},
    {"HTTP/1.1x", RAW("GET /pool HTTP/1.1x\r\n" HOST "\r\n"), 400},
};

/* A response to the request that follows would allow request smuggling. */
static void refuse(size_t index)
{
    char bytes[1024];
    ck_assert_uint_lt(refused[index].len + sizeof(FOLLOW), sizeof(bytes));
    memcpy(bytes, refused[index].bytes, refused[index].len);
    memcpy(bytes + refused[index].len, FOLLOW, sizeof(FOLLOW) - 1);
    int fd = rig_connect(rig.port);
    rig_send(fd, bytes, refused[index].len + sizeof(FOLLOW) - 1);
    struct reply reply;
    rig_read(fd, false, &reply);
    ck_assert_msg(reply.status == refused[index].status, "%s: %d", refused[index].name,
                  reply.status);
    ck_assert_msg(rig_is_closed(fd), "%s: not closed", refused[index].name);
    close(fd);
    rig_get(rig.port, "/health", "", &reply);
    ck_assert_int_eq(reply.status, 200);
}

START_TEST(rejected_request_closes_the_connection)
{
    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++)
        refuse(i);
}
END_TEST

/* The result must not depend on how the input is split into reads. */
static void refuse_byte_by_byte(size_t index)
{
    int fd = rig_connect(rig.port);
    for (size_t i = 0; i < refused[index].len; i++)
        rig_send(fd, refused[index].bytes + i, 1);
    struct reply reply;
    rig_read(fd, false, &reply);
    ck_assert_msg(reply.status == refused[index].status, "%s: %d", refused[index].name,
                  reply.status);
    ck_assert_msg(rig_is_closed(fd), "%s: not closed", refused[index].name);
    close(fd);
}

START_TEST(rejection_is_the_same_byte_by_byte)
{
    for (size_t i = 0; i < sizeof(refused) / sizeof(refused[0]); i++)
        refuse_byte_by_byte(i);
}
END_TEST

static const struct raw odd[] = {
    {"plain", GET_WITH(""), 200},
    {"empty host", RAW("GET /pool HTTP/1.1\r\nHost:\r\n\r\n"), 200},
    {"blanks around the host", RAW("GET /pool HTTP/1.1\r\nHost: \t h \t\r\n\r\n"), 200},
    {"unusual host", RAW("GET /pool HTTP/1.1\r\nHost: u@my_pool,[::1%25lo]\xc3\xa4:x\r\n\r\n"),
     200},
    {"bare LF", RAW("GET /pool HTTP/1.1\nHost: h\n\n"), 200},
    {"bare LF in the middle", RAW("GET /pool HTTP/1.1\r\nHost: h\nX: y\r\n\r\n"), 200},
    {"bare LF at the end", RAW("GET /pool HTTP/1.1\r\nHost: h\r\nX: y\n\n"), 200},
    {"bare LF, empty value", RAW("GET /pool HTTP/1.1\nHost: h\nX:\nY:\n\n"), 200},
    {"empty lines before", RAW("\r\n\r\nGET /pool HTTP/1.1\r\n" HOST "\r\n"), 200},
    {"empty value", GET_WITH("X:\r\nY: \r\nZ:  \t \r\n"), 200},
    {"no blank behind the colon", GET_WITH("X:y\r\n"), 200},
    {"blanks around", GET_WITH("X: \t y \t\r\n"), 200},
    {"UTF-8 in a value", GET_WITH("X: \xc3\xa4\r\n"), 200},
    {"UTF-8 in the query", RAW("GET /pool?client=\xc3\xa4 HTTP/1.1\r\n" HOST "\r\n"), 200},
    {"every token character", GET_WITH("!#$%&'*+-.^_`|~09AZaz: y\r\n"), 200},
    {"cookies", GET_WITH("Cookie: a=b; c=\"d; e\"\r\nX: y\r\n"), 200},
    {"arguments", RAW("GET /pool?a=b&c&&d=%20+&=x HTTP/1.1\r\n" HOST "\r\n"), 200},
    {"broken escapes", RAW("GET /pool?a=%&b=%4&c=%zz HTTP/1.1\r\n" HOST "\r\n"), 200},
    {"connection: keep-alive", GET_WITH("Connection: keep-alive\r\n"), 200},
    {"upgrade", GET_WITH("Connection: Upgrade\r\nUpgrade: h2c\r\n"), 200},
    {"a body",
     RAW("POST /v3/discovery:endpoints HTTP/1.1\r\n" HOST "Content-Length: 27\r\n\r\n"
         "{\"resource_names\": [\"web\"]}"),
     200},
    {"content length 0", GET_WITH("Content-Length: 0\r\n"), 200},
    {"a body that looks like a request",
     GET_WITH("Content-Length: 31\r\n\r\nGET /none HTTP/1.1\r\n" HOST), 200},
    {"blank behind a length", GET_WITH("Content-Length: 0 \t\r\n"), 200},
    {"control characters in a value", GET_WITH("Cookie: a=\x01\x7f\r\n"), 200},
    {"upgrade with a body",
     GET_WITH("Connection: Upgrade\r\nUpgrade: h2c\r\nContent-Length: 3\r\n\r\nx"), 200},
    {"Proxy-Connection", GET_WITH("Proxy-Connection: close\r\n"), 200},
    {"HTTP/1.0 with keep-alive", RAW("GET /pool HTTP/1.0\r\nConnection: TE, Keep-Alive\r\n\r\n"),
     200},
    {"not found", RAW("GET /none HTTP/1.1\r\n" HOST "\r\n"), 404},
    {"HTTP/1.2", RAW("GET /pool HTTP/1.2\r\n" HOST "\r\n"), 200},
    {"options asterisk", RAW("OPTIONS * HTTP/1.1\r\n" HOST "\r\n"), 204},
};

static void assert_served(const struct raw *raw)
{
    char bytes[1024];
    memcpy(bytes, raw->bytes, raw->len);
    memcpy(bytes + raw->len, FOLLOW, sizeof(FOLLOW) - 1);
    int fd = rig_connect(rig.port);
    rig_send(fd, bytes, raw->len + sizeof(FOLLOW) - 1);
    struct reply reply;
    rig_read(fd, false, &reply);
    ck_assert_msg(reply.status == raw->status, "%s: %d", raw->name, reply.status);
    rig_read(fd, false, &reply);
    ck_assert_msg(reply.status == 200, "%s: then %d", raw->name, reply.status);
    ck_assert_str_eq(reply.body, "{\"status\":\"ok\"}\n");
    close(fd);
}

START_TEST(unusual_requests_are_served_and_keep_the_framing)
{
    for (size_t i = 0; i < sizeof(odd) / sizeof(odd[0]); i++)
        assert_served(&odd[i]);
}
END_TEST

START_TEST(oversized_chunked_body_is_413)
{
    static const char chunk[0x40001];
    int fd = rig_connect(rig.port);
    rig_send(fd, GET_WITH("Transfer-Encoding: chunked\r\n\r\n40001"));
    rig_send(fd, chunk, sizeof(chunk));
    rig_send(fd, RAW("\r\n0\r\n\r\n"));
    struct reply reply;
    rig_read(fd, false, &reply);
    ck_assert_int_eq(reply.status, 413);
    ck_assert(rig_is_closed(fd));
    close(fd);
}
END_TEST

/* Many clients give up if they cannot send the whole request. */
START_TEST(rejected_upload_is_not_reset)
{
    static const char body[8 << 20];
    int fd = rig_connect(rig.port);
    rig_send(fd, BODY_WITH("Content-Length: 8388608\r\n"));
    ck_assert_int_eq(send(fd, body, sizeof(body), MSG_NOSIGNAL), sizeof(body));
    struct reply reply;
    rig_read(fd, false, &reply);
    ck_assert_int_eq(reply.status, 413);
    close(fd);
}
END_TEST

START_TEST(continue_is_sent_only_for_an_acceptable_body)
{
    struct reply reply;
    int fd = rig_connect(rig.port);
    rig_send(fd, BODY_WITH("Expect: 100-continue\r\nContent-Length: 26\r\n"));
    rig_read(fd, false, &reply);
    ck_assert_int_eq(reply.status, 100);
    rig_send(fd, RAW("{\"resource_names\":[\"web\"]}"));
    rig_read(fd, false, &reply);
    ck_assert_int_eq(reply.status, 200);
    rig_send(fd, BODY_WITH("Expect: 100-continue\r\nContent-Length: 262145\r\n"));
    rig_read(fd, false, &reply);
    ck_assert_int_eq(reply.status, 413);
    close(fd);
}
END_TEST

START_TEST(header_bytes_is_an_exact_limit)
{
    static const int sizes[][2] = {{4096, 200}, {4097, 431}, {5000, 414}};
    struct reply reply;
    for (size_t i = 0; i < 3; i++) {
        char path[5000];
        int others = (int)strlen("GET /pool? HTTP/1.1\r\nHost: localhost\r\n\r\n");
        snprintf(path, sizeof(path), "/pool?%0*d", sizes[i][0] - others, 0);
        rig_get(rig.port, path, "", &reply);
        ck_assert_int_eq(reply.status, sizes[i][1]);
    }
}
END_TEST

START_TEST(cookies_count_only_by_their_size)
{
    char fields[8000];
    struct reply reply;
    size_t len = (size_t)snprintf(fields, sizeof(fields), "Cookie: a=b");
    for (unsigned n = 2; n < 400; n++) {
        len += (size_t)snprintf(fields + len, sizeof(fields) - len, "; c%u=%08u\r\n", n, n) - 2;
        rig_get(rig.port, "/pool", fields, &reply);
        size_t size = strlen(fields) + strlen("GET /pool HTTP/1.1\r\nHost: localhost\r\n\r\n");
        ck_assert_int_eq(reply.status, size <= 4096 ? 200 : 431);
    }
    ck_assert_int_ne(reply.status, 200);
    rig_get(rig.port, "/pool", "", &reply);
    ck_assert_int_eq(reply.status, 200);
}
END_TEST

static size_t put_fields(char *bytes, size_t cap, size_t fields, size_t each)
{
    size_t len = (size_t)snprintf(bytes, cap, "GET /pool HTTP/1.1\r\n" HOST);
    for (size_t i = 0; i < fields && len + each + 16 < cap; i++) {
        len += (size_t)snprintf(bytes + len, cap - len, "X:");
        memset(bytes + len, 'x', each);
        len += each;
        len += (size_t)snprintf(bytes + len, cap - len, "\r\n");
    }
    return len + (size_t)snprintf(bytes + len, cap - len, "\r\n");
}

/* A header_bytes of 4096 allows 256 fields and parameters together. Host is one of them. */
START_TEST(too_large_or_too_many_fields_are_431)
{
    char bytes[16384];
    struct reply reply;
    for (size_t size = 64; size < 14000; size += 61) {
        for (size_t fields = 1; fields <= 512; fields *= 4) {
            size_t len = put_fields(bytes, sizeof(bytes), fields, size / fields);
            int fd = rig_connect(rig.port);
            rig_send(fd, bytes, len);
            rig_read(fd, false, &reply);
            ck_assert_msg(reply.status == (len <= 4096 && fields < 256 ? 200 : 431),
                          "%zu bytes, %zu fields: %d", len, fields, reply.status);
            close(fd);
        }
    }
}
END_TEST

START_TEST(too_many_parameters_are_414)
{
    char bytes[4096];
    struct reply reply;
    for (size_t fields = 0; fields <= 32; fields += 8) {
        for (size_t count = 1; count <= 600; count += count > 200 && count < 260 ? 1 : 100) {
            size_t len = (size_t)snprintf(bytes, sizeof(bytes), "GET /pool?a");
            for (size_t i = 1; i < count; i++)
                len += (size_t)snprintf(bytes + len, sizeof(bytes) - len, "&%zu", i);
            len += (size_t)snprintf(bytes + len, sizeof(bytes) - len, " HTTP/1.1\r\n" HOST);
            for (size_t i = 0; i < fields; i++)
                len += (size_t)snprintf(bytes + len, sizeof(bytes) - len, "X:x\r\n");
            len += (size_t)snprintf(bytes + len, sizeof(bytes) - len, "\r\n");
            int fd = rig_connect(rig.port);
            rig_send(fd, bytes, len);
            rig_read(fd, false, &reply);
            bool allowed = count + fields < 256;
            ck_assert_int_eq(reply.status, allowed ? 200 : 414);
            if (!allowed)
                ck_assert_ptr_nonnull(strstr(reply.body, "query parameters"));
            close(fd);
        }
    }
}
END_TEST

/* Replaces each byte of a request with several special values. */
START_TEST(server_survives_mutated_requests)
{
    static const char good[] = "GET /pool/web?a=b HTTP/1.1\r\nHost: h\r\nX-A: foo\r\n\tb\r\n"
                               "If-None-Match: \"x\"\r\n\r\n";
    static const int values[] = {0, 1, 9, 10, 13, 32, 34, 37, 58, 63, 92, 127, 128, 255};
    rig.config.http.limits.header_ms = 200; /* incomplete requests expire quickly */
    rig_reconfigure(&rig);
    struct reply reply;
    for (size_t i = 0; i < sizeof(good) - 1; i++) {
        for (size_t k = 0; k < sizeof(values) / sizeof(values[0]); k++) {
            char bytes[sizeof(good)];
            memcpy(bytes, good, sizeof(good));
            bytes[i] = (char)values[k];
            int fd = rig_connect(rig.port);
            rig_send(fd, bytes, sizeof(good) - 1);
            shutdown(fd, SHUT_WR);
            rig_read(fd, false, &reply);
            close(fd);
        }
    }
    rig_get(rig.port, "/pool", "", &reply);
    ck_assert_int_eq(reply.status, 200);
}
END_TEST

Suite *validate_suite(void)
{
    Suite *suite = suite_create("validate");
    TCase *tcase = tcase_create("raw");
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_set_timeout(tcase, 120);
    tcase_add_test(tcase, rejected_request_closes_the_connection);
    tcase_add_test(tcase, rejection_is_the_same_byte_by_byte);
    tcase_add_test(tcase, unusual_requests_are_served_and_keep_the_framing);
    tcase_add_test(tcase, oversized_chunked_body_is_413);
    tcase_add_test(tcase, rejected_upload_is_not_reset);
    tcase_add_test(tcase, continue_is_sent_only_for_an_acceptable_body);
    tcase_add_test(tcase, header_bytes_is_an_exact_limit);
    tcase_add_test(tcase, cookies_count_only_by_their_size);
    tcase_add_test(tcase, too_large_or_too_many_fields_are_431);
    tcase_add_test(tcase, too_many_parameters_are_414);
    tcase_add_test(tcase, server_survives_mutated_requests);
    suite_add_tcase(suite, tcase);
    return suite;
}
