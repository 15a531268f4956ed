/* The DNS responder over real sockets. tests/system/cluster/unbound.test.mjs adds a resolver. */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/modes/responder/responder.h"
#include "agent/modes/responder/zone.h"
#include "tests/support/skip.h"
#include "tests/unit/http/rig.h"
#include "tests/unit/responder/suites.h"

static struct http_rig rig;
static struct in_addr server_ip;
static struct glbp_table *table;
static ldns_pkt *response; /* the last one */
static size_t response_len;

static void start_at(const char *ipv4)
{
    rig_init(&rig);
    (void)strcpy(rig.sections[1].core.name, "mobile.eu");
    rig.config.dns.listen = rig.config.http.listen;
    ck_assert_int_eq(inet_pton(AF_INET, ipv4, &server_ip), 1);
    memcpy(&rig.config.dns.listen.addr.ip[12], &server_ip, sizeof(server_ip));
    rig.config.dns.listen.addr.port = rig_free_port();
    rig_start(&rig);
    table = rig_table(1);
    table->head.hold_ms = GLBP_HOLD_MS_MAX;
    (void)strcpy(table->gateways[1].url, "http://[fd00::2]:3000");
    (void)strcpy(table->gateways[2].node, "bff-3.fra");
    rig_put(&rig, 0, table);
}

static void setup(void)
{
    start_at("127.0.0.1");
}

static void teardown(void)
{
    ldns_pkt_free(response);
    response = NULL;
    rig_stop(&rig);
}

static ldns_pkt *new_query(const char *name, ldns_rr_type type)
{
    return ldns_pkt_query_new(ldns_dname_new_frm_str(name), type, LDNS_RR_CLASS_IN, 0);
}

static void parse_response(const uint8_t *bytes, ssize_t len)
{
    ck_assert_int_gt(len, 0);
    ldns_pkt_free(response);
    response_len = (size_t)len;
    ck_assert_int_eq(ldns_wire2pkt(&response, bytes, response_len), LDNS_STATUS_OK);
}

/* Frees the query. */
static void send_query(int fd, bool tcp, ldns_pkt *query)
{
    uint8_t *wire = NULL;
    size_t len = 0;
    ck_assert_int_eq(ldns_pkt2wire(&wire, query, &len), LDNS_STATUS_OK);
    uint16_t prefix = htons((uint16_t)len);
    if (tcp)
        rig_send(fd, (const char *)&prefix, 2);
    rig_send(fd, (const char *)wire, len);
    free(wire);
    ldns_pkt_free(query);
}

static void receive_tcp(int fd)
{
    static uint8_t bytes[GLBP_RESPONDER_RESPONSE_MAX];
    ck_assert_int_eq(rig_recv(fd, bytes, 2, MSG_WAITALL), 2);
    parse_response(bytes, rig_recv(fd, bytes, ldns_read_uint16(bytes), MSG_WAITALL));
}

static void connect_to_responder(int fd)
{
    const struct sockaddr_in to = {.sin_family = AF_INET,
                                   .sin_port = htons(rig.config.dns.listen.addr.port),
                                   .sin_addr = server_ip};
    ck_assert_int_eq(connect(fd, (const struct sockaddr *)&to, sizeof(to)), 0);
}

static void exchange(ldns_pkt *query)
{
    uint8_t bytes[8192];
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    connect_to_responder(fd);
    send_query(fd, false, query);
    parse_response(bytes, rig_recv(fd, bytes, sizeof(bytes), 0));
    (void)close(fd);
}

/* The last field of each answer record, joined with spaces. */
static const char *lookup(const char *name, ldns_rr_type type)
{
    static char text[1024];
    size_t len = 0;
    text[0] = '\0';
    exchange(new_query(name, type));
    for (size_t i = 0; i < ldns_pkt_ancount(response); i++) {
        const ldns_rr *record = ldns_rr_list_rr(ldns_pkt_answer(response), i);
        char *field = ldns_rdf2str(ldns_rr_rdf(record, ldns_rr_rd_count(record) - 1));
        len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s", i > 0 ? " " : "", field);
        free(field);
    }
    return text;
}

static void publish_gateways(size_t n)
{
    static struct glbp_gateway gateways[GLBP_MEMBERS_MAX];
    struct glbp_table large = *table;
    for (size_t i = 0; i < n; i++) {
        gateways[i] = table->gateways[0];
        (void)snprintf(gateways[i].node, sizeof(gateways[i].node), "bff-%04zu", i);
    }
    large.gateways = gateways;
    large.n = n;
    rig_put(&rig, 0, &large);
}

static const struct {
    const char *name;
    ldns_rr_type type;
    ldns_pkt_rcode rcode;
    const char *answer;
} names[] = {
    {"glbp", LDNS_RR_TYPE_NS, LDNS_RCODE_NOERROR, "ns.glbp."},
    {"glbp", LDNS_RR_TYPE_SOA, LDNS_RCODE_NOERROR, "2"},
    {"ns.glbp", LDNS_RR_TYPE_A, LDNS_RCODE_NOERROR, "10.0.0.11 10.0.0.12 10.0.0.13"},
    {"BFF-3.Fra.web.GLBP", LDNS_RR_TYPE_A, LDNS_RCODE_NOERROR, "10.0.0.13"},
    {"web.glbp", LDNS_RR_TYPE_TXT, LDNS_RCODE_NOERROR,
     "\"https://bff-1.example.com\" \"http://[fd00::2]:3000\" \"https://bff-3.example.com\""},
    {"web.glbp", LDNS_RR_TYPE_MX, LDNS_RCODE_NOERROR, ""},
    {"_tcp.web.glbp", LDNS_RR_TYPE_A, LDNS_RCODE_NOERROR, ""},
    {"_http._tcp.web.glbp", LDNS_RR_TYPE_A, LDNS_RCODE_NOERROR, ""},
    {"fra.web.glbp", LDNS_RR_TYPE_NS, LDNS_RCODE_NOERROR, ""},
    {"eu.glbp", LDNS_RR_TYPE_A, LDNS_RCODE_NOERROR, ""},
    {"ra.web.glbp", LDNS_RR_TYPE_A, LDNS_RCODE_NXDOMAIN, ""},
    {"x._tcp.web.glbp", LDNS_RR_TYPE_SRV, LDNS_RCODE_NXDOMAIN, ""},
    {"automobile.eu.glbp", LDNS_RR_TYPE_A, LDNS_RCODE_NXDOMAIN, ""},
    {"mobile.eu.glbp", LDNS_RR_TYPE_A, LDNS_RCODE_REFUSED, ""},
    {"notglbp", LDNS_RR_TYPE_A, LDNS_RCODE_REFUSED, ""},
    {"glbp", LDNS_RR_TYPE_AXFR, LDNS_RCODE_REFUSED, ""},
};

START_TEST(names_resolve)
{
    ck_assert_str_eq(lookup(names[_i].name, names[_i].type), names[_i].answer);
    ldns_pkt_rcode rcode = ldns_pkt_get_rcode(response);
    ck_assert_int_eq(rcode, names[_i].rcode);
    bool authoritative = rcode == LDNS_RCODE_NOERROR || rcode == LDNS_RCODE_NXDOMAIN;
    ck_assert_int_eq(ldns_pkt_aa(response), authoritative);
    ck_assert_uint_eq(ldns_pkt_nscount(response), authoritative && names[_i].answer[0] == '\0');
}
END_TEST

/* The IPv6 gateway is far heavier, and in the second run also preferred. */
START_TEST(a_mixed_pool_always_has_both_families)
{
    table->gateways[1].weight = GLBP_WEIGHT_MAX;
    (void)strcpy(table->gateways[1].labels, "site=fra");
    (void)strcpy(rig.sections[0].prefer, _i == 1 ? "site=fra" : "");
    (void)strcpy(table->gateways[2].url, "http://10.0.0.11:3001");
    rig_put(&rig, 0, table);
    for (int i = 0; i < 50; i++) {
        ck_assert_str_eq(lookup("web.glbp", LDNS_RR_TYPE_A), "10.0.0.11");
        ck_assert_str_eq(lookup("web.glbp", LDNS_RR_TYPE_AAAA), "fd00::2");
    }
}
END_TEST

START_TEST(a_public_zone_has_no_agent_address)
{
    static char first[] = "ns1.example.com", second[] = "ns2.example.com";
    static char *nameservers[] = {first, second};
    rig.config.dns.cname = true;
    rig.config.dns.nameservers = nameservers;
    rig.config.dns.nameservers_n = 2;
    rig_reconfigure(&rig);
    table->gateways[2].state = GLBP_GATEWAY_DOWN;
    rig_put(&rig, 0, table);
    ck_assert_str_eq(lookup("glbp", LDNS_RR_TYPE_NS), "ns1.example.com. ns2.example.com.");
    ck_assert_str_eq(lookup("ns.glbp", LDNS_RR_TYPE_A), "");
    ck_assert_str_eq(lookup("web.glbp", LDNS_RR_TYPE_A), "bff-1.example.com.");
    ck_assert_str_eq(lookup("bff-3.fra.web.glbp", LDNS_RR_TYPE_A), "bff-3.example.com.");
    ck_assert_str_eq(lookup("_https._tcp.web.glbp", LDNS_RR_TYPE_SRV),
                     "bff-1.example.com. bff-2.web.glbp.");
    ck_assert_uint_eq(ldns_pkt_arcount(response), 1);
    for (int i = 0; i < 50; i++) { /* a CNAME or the address, never both */
        (void)lookup("web.glbp", LDNS_RR_TYPE_AAAA);
        ck_assert_uint_eq(ldns_pkt_ancount(response), 1);
    }
}
END_TEST

static const struct {
    uint16_t gateways, offered, answers, additional;
} sizes[] = {
    {7, 0, 7, 7},       {12, 0, 12, 0},    {18, 0, 0, 0},    {7, 100, 7, 7},
    {18, 1232, 18, 18}, {30, 4096, 30, 0}, {40, 4096, 0, 0},
};

START_TEST(udp_responses_fit_the_offered_size)
{
    publish_gateways(sizes[_i].gateways);
    ldns_pkt *query = new_query("web.glbp", LDNS_RR_TYPE_SRV);
    ldns_pkt_set_edns_udp_size(query, sizes[_i].offered);
    exchange(query);
    ck_assert_uint_eq(ldns_pkt_ancount(response), sizes[_i].answers);
    ck_assert_uint_eq(ldns_pkt_arcount(response), sizes[_i].additional);
    ck_assert_int_eq(ldns_pkt_tc(response), sizes[_i].answers == 0);
    ck_assert_int_eq(ldns_pkt_edns(response), sizes[_i].offered > 0);
    ck_assert_uint_le(response_len, sizes[_i].offered > 512 ? 1232 : 512);
}
END_TEST

START_TEST(unsupported_queries_get_an_error)
{
    exchange(ldns_pkt_query_new(ldns_dname_new_frm_str("web.glbp"), LDNS_RR_TYPE_A,
                                LDNS_RR_CLASS_CH, 0));
    ck_assert_int_eq(ldns_pkt_get_rcode(response), LDNS_RCODE_REFUSED);
    exchange(ldns_pkt_new());
    ck_assert_int_eq(ldns_pkt_get_rcode(response), LDNS_RCODE_FORMERR);
    ldns_pkt *query = new_query("glbp", LDNS_RR_TYPE_SOA);
    ldns_pkt_set_opcode(query, LDNS_PACKET_NOTIFY);
    exchange(query);
    ck_assert_int_eq(ldns_pkt_get_rcode(response), LDNS_RCODE_NOTIMPL);
    query = new_query("web.glbp", LDNS_RR_TYPE_A);
    ldns_pkt_set_edns_udp_size(query, 1232);
    ldns_pkt_set_edns_version(query, 1);
    exchange(query);
    ck_assert_uint_eq(ldns_pkt_edns_extended_rcode(response), 1); /* BADVERS */
    ck_assert_uint_eq(ldns_pkt_ancount(response), 0);
}
END_TEST

/* A query with an empty additional record for each letter: A, OPT or TSIG. */
static ldns_pkt *new_query_with(const char *additional)
{
    ldns_pkt *query = new_query("web.glbp", LDNS_RR_TYPE_A);
    for (const char *letter = additional; *letter != '\0'; letter++) {
        ldns_rr *record = ldns_rr_new();
        ldns_rr_set_owner(record, ldns_dname_new_frm_str("."));
        ldns_rr_set_ttl(record, 0);
        if (*letter == 'A')
            ldns_rr_set_type(record, LDNS_RR_TYPE_A);
        else
            ldns_rr_set_type(record, *letter == 'O' ? LDNS_RR_TYPE_OPT : LDNS_RR_TYPE_TSIG);
        ck_assert(ldns_pkt_push_rr(query, LDNS_SECTION_ADDITIONAL, record));
    }
    return query;
}

static const char *const several_signatures[] = {"TT", "TTT", "TTO", "ATATAA",
                                                 "TTTTTTTTTTTTTTTTTTTT"};

/* LeakSanitizer also fails this test if ldns reads such a query. */
START_TEST(a_query_with_several_signatures_is_ignored)
{
    int fd = socket(AF_INET, SOCK_DGRAM, 0);
    connect_to_responder(fd);
    send_query(fd, false, new_query_with(several_signatures[_i]));
    ldns_pkt *next = new_query("web.glbp", LDNS_RR_TYPE_A);
    ldns_pkt_set_id(next, 7);
    send_query(fd, false, next);
    uint8_t bytes[512];
    parse_response(bytes, rig_recv(fd, bytes, sizeof(bytes), 0));
    ck_assert_uint_eq(ldns_pkt_id(response), 7);
    (void)close(fd);

    fd = rig_connect(rig.config.dns.listen.addr.port);
    send_query(fd, true, new_query_with(several_signatures[_i]));
    ck_assert(rig_is_closed(fd));
    (void)close(fd);
}
END_TEST

static const char *const other_additions[] = {"T", "OT", "AOT", "AAAAAAAAO"};

START_TEST(other_additional_records_do_not_prevent_an_answer)
{
    exchange(new_query_with(other_additions[_i]));
    ck_assert_int_eq(ldns_pkt_get_rcode(response), LDNS_RCODE_NOERROR);
    ck_assert_uint_gt(ldns_pkt_ancount(response), 0);
}
END_TEST

static int connect_with_small_buffers(void)
{
    const int buffer = 8192;
    const int segment = 536; /* a large one would overfill the buffers */
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &buffer, sizeof(buffer)), 0);
    ck_assert_int_eq(setsockopt(fd, IPPROTO_TCP, TCP_MAXSEG, &segment, sizeof(segment)), 0);
    connect_to_responder(fd);
    send_query(fd, true, new_query("web.glbp", LDNS_RR_TYPE_A));
    receive_tcp(fd); /* the server has accepted the connection */
    int server_fd = rig_server_end_of(fd);
    ck_assert_int_eq(setsockopt(server_fd, SOL_SOCKET, SO_SNDBUF, &buffer, sizeof(buffer)), 0);
    return fd;
}

static void wait_until_server_cannot_write(int client_fd)
{
    struct pollfd server = {.fd = rig_server_end_of(client_fd), .events = POLLOUT};
    for (unsigned slept_ms = 0; poll(&server, 1, 0) != 0; slept_ms += 5) {
        ck_assert_msg(slept_ms < 9000, "the server can still write");
        rig_sleep_ms(5);
    }
}

START_TEST(a_slow_tcp_client_gets_every_response_and_blocks_nobody)
{
    publish_gateways(GLBP_MEMBERS_MAX);
    int fd = connect_with_small_buffers();
    for (int round = 0; round < 2; round++) {
        for (uint16_t id = 0; id < 8; id++) {
            ldns_pkt *query = new_query("web.glbp", LDNS_RR_TYPE_SRV);
            ldns_pkt_set_id(query, id);
            send_query(fd, true, query);
            ck_assert_str_eq(lookup("web.glbp", LDNS_RR_TYPE_A), "10.0.0.11");
        }
        wait_until_server_cannot_write(fd);
        ck_assert_str_eq(lookup("web.glbp", LDNS_RR_TYPE_A), "10.0.0.11");
        for (uint16_t id = 0; id < 8; id++) {
            receive_tcp(fd);
            ck_assert_uint_eq(ldns_pkt_id(response), id);
            ck_assert_uint_eq(ldns_pkt_ancount(response), GLBP_MEMBERS_MAX);
        }
    }
    (void)close(fd);
}
END_TEST

/* An option of the server's end of a TCP connection. */
static int server_option(int level, int name)
{
    int fd = rig_connect(rig.config.dns.listen.addr.port);
    send_query(fd, true, new_query("web.glbp", LDNS_RR_TYPE_A));
    receive_tcp(fd);
    int value = 0;
    ck_assert_int_eq(
        getsockopt(rig_server_end_of(fd), level, name, &value, &(socklen_t){sizeof(value)}), 0);
    (void)close(fd);
    return value;
}

/* tests/unit/http/limit_test.c shows the effect of this option, with a shorter time. */
START_TEST(the_kernel_keeps_unread_responses_for_ten_seconds)
{
    ck_assert_int_eq(server_option(IPPROTO_TCP, TCP_USER_TIMEOUT), 10000);
}
END_TEST

START_TEST(a_tcp_client_has_a_small_send_buffer)
{
    ck_assert_int_le(server_option(SOL_SOCKET, SO_SNDBUF), 65536);
}
END_TEST

START_TEST(idle_connections_make_room)
{
    int fds[70];
    for (size_t i = 0; i < 70; i++) {
        fds[i] = rig_connect(rig.config.dns.listen.addr.port);
        send_query(fds[i], true, new_query("web.glbp", LDNS_RR_TYPE_A));
        receive_tcp(fds[i]);
    }
    ck_assert(rig_is_closed(fds[0]));
    for (size_t i = 0; i < 70; i++)
        (void)close(fds[i]);
}
END_TEST

/* ---- a neighbour that answers no ARP ---- */

/* Nobody listens at the other end of `lan`, and ARP keeps trying for as long as a test may run. */
static void setup_with_lan(void)
{
    ck_assert_int_eq(unshare(CLONE_NEWNET), 0);
    /* NOLINTNEXTLINE(cert-env33-c) */
    ck_assert_int_eq(system("set -e; ip link set lo up; ip link add lan type veth peer name end; "
                            "ip link set end up; ip link set lan up; "
                            "ip address add 10.9.0.1/24 dev lan; "
                            "ip ntable change name arp_cache dev lan retrans 60000"),
                     0);
    start_at("10.9.0.1");
}

START_TEST(a_client_that_answers_no_arp_does_not_take_the_responses_of_others)
{
    const int on = 1;
    const struct sockaddr_in neighbour = {.sin_family = AF_INET,
                                          .sin_addr.s_addr = inet_addr("10.9.0.2")};
    int silent = socket(AF_INET, SOCK_DGRAM, 0);
    ck_assert_int_eq(setsockopt(silent, IPPROTO_IP, IP_TRANSPARENT, &on, sizeof(on)), 0);
    ck_assert_int_eq(bind(silent, (const struct sockaddr *)&neighbour, sizeof(neighbour)), 0);
    connect_to_responder(silent);
    int other = socket(AF_INET, SOCK_DGRAM, 0);
    connect_to_responder(other);

    for (int i = 0; i < 1000; i++) { /* more than the kernel holds for one neighbour */
        send_query(silent, false, new_query("web.glbp", LDNS_RR_TYPE_A));
        send_query(other, false, new_query("web.glbp", LDNS_RR_TYPE_A));
        ck_assert_msg(poll(&(struct pollfd){.fd = other, .events = POLLIN}, 1, 9000) == 1,
                      "query %d got no response", i);
        uint8_t bytes[512];
        parse_response(bytes, rig_recv(other, bytes, sizeof(bytes), 0));
    }
    /* NOLINTNEXTLINE(cert-env33-c) */
    ck_assert_int_eq(system("ip neighbour show 10.9.0.2 nud incomplete | grep -q ."), 0);
    (void)close(silent);
    (void)close(other);
}
END_TEST

Suite *dns_suite(void)
{
    Suite *suite = suite_create("dns");
    TCase *tcase = tcase_create("dns");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, setup, teardown);
    tcase_add_loop_test(tcase, names_resolve, 0, sizeof(names) / sizeof(names[0]));
    tcase_add_loop_test(tcase, a_mixed_pool_always_has_both_families, 0, 2);
    tcase_add_test(tcase, a_public_zone_has_no_agent_address);
    tcase_add_loop_test(tcase, udp_responses_fit_the_offered_size, 0,
                        sizeof(sizes) / sizeof(sizes[0]));
    tcase_add_test(tcase, unsupported_queries_get_an_error);
    tcase_add_loop_test(tcase, a_query_with_several_signatures_is_ignored, 0,
                        sizeof(several_signatures) / sizeof(several_signatures[0]));
    tcase_add_loop_test(tcase, other_additional_records_do_not_prevent_an_answer, 0,
                        sizeof(other_additions) / sizeof(other_additions[0]));
    tcase_add_test(tcase, a_slow_tcp_client_gets_every_response_and_blocks_nobody);
    tcase_add_test(tcase, the_kernel_keeps_unread_responses_for_ten_seconds);
    tcase_add_test(tcase, a_tcp_client_has_a_small_send_buffer);
    tcase_add_test(tcase, idle_connections_make_room);
    suite_add_tcase(suite, tcase);

    tcase = tcase_create("lan");
    tcase_set_timeout(tcase, 60);
    tcase_add_checked_fixture(tcase, setup_with_lan, teardown);
    add_namespace_test(tcase, a_client_that_answers_no_arp_does_not_take_the_responses_of_others);
    suite_add_tcase(suite, tcase);
    return suite;
}
