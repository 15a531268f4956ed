#include "agent/modes/forward/path_tester.h"

#include <errno.h>
#include <netinet/tcp.h>
#include <string.h>

#include "agent/base/addr.h"
#include "agent/modes/forward/ruleset.h"

#define TRIAL_DELAY_MS 250
#define TESTER_ROUNDS  5
#define WATCH_ROUNDS   5
#define SOURCE_PORTS   4096U

/* The low byte of a note's sequence number. Other versions read it, so the bits are fixed. */
enum {
    NOTE_STATE = 0x07, /* the sender's own verdict */
    NOTE_HAS_ROUTE = 0x08,
    NOTE_PORT_OPEN = 0x10, /* the note's destination port, at the receiver */
    NOTE_PORT_CLOSED = 0x20,
    NOTE_TRIAL_ANSWERED = 0x40,
    NOTE_TRIAL_LOST = 0x80,
};

static_assert(GLBP_PATH_STATES <= NOTE_STATE + 1, "a note carries the state");
static_assert(GLBP_PORTS_MAX <= 64, "a set of ports is one word");

static uint64_t bit(size_t index)
{
    return UINT64_C(1) << index;
}

static bool is_same_host(const struct glbp_addr *a, const struct glbp_addr *b)
{
    return memcmp(a->ip, b->ip, sizeof(a->ip)) == 0;
}

static struct glbp_path_host *find_host(struct glbp_path_tester *test, const struct glbp_addr *addr)
{
    for (size_t i = 0; i < test->n; i++)
        if (is_same_host(&test->hosts[i].addr, addr))
            return &test->hosts[i];
    return NULL;
}

/* The index of the host to which another relays. */
static size_t successor(const struct glbp_path_tester *test, size_t host)
{
    size_t next = (host + 1) % test->n;
    return next == test->self && !test->self_in_ring ? (next + 1) % test->n : next;
}

/* Clears what is known about the ports of gateways without weight. They may be restarting, so a
 * port that is closed now may be open when they return. */
static void forget_ports_without_weight(struct glbp_path_tester *test)
{
    for (size_t i = 0; i < test->n; i++) {
        struct glbp_path_host *host = &test->hosts[i];
        if (!host->has_weight) {
            host->ports = (struct glbp_path_ports){};
            host->refused_once = 0;
        }
        if (!test->hosts[test->self].has_weight)
            host->our_ports = (struct glbp_path_ports){};
    }
}

void glbp_path_tester_follow(struct glbp_path_tester *test, const struct glbp_roster *roster,
                             const struct glbp_plan *plan, bool has_route)
{
    struct glbp_path_host hosts[GLBP_ROSTER_MAX] = {{.has_weight = false}};
    size_t n = 0;
    for (size_t i = 0; i < roster->n; i++) {
        const struct glbp_roster_host *member = &roster->hosts[i];
        bool in_ring = glbp_plan_in_ring(plan, member);
        if (glbp_roster_is_self(roster, i)) {
            test->self = n;
            test->self_in_ring = in_ring;
        } else if (!in_ring) {
            continue;
        }

        struct glbp_addr addr = glbp_ruleset_hop(&member->addr, glbp_addr_is_v4(&test->service));
        const struct glbp_path_host *known = find_host(test, &addr);
        hosts[n] = known != NULL ? *known : (struct glbp_path_host){.addr = addr};
        memcpy(hosts[n].node, member->node, sizeof(member->node));
        hosts[n++].has_weight = member->weight > 0;
    }

    memcpy(test->hosts, hosts, n * sizeof(*hosts));
    test->n = n;
    test->hosts[test->self].route = has_route ? GLBP_PATH_ROUTE_PRESENT : GLBP_PATH_ROUTE_MISSING;
    forget_ports_without_weight(test);
}

/* Chooses the source port and sequence number of a SYN, leaving the low byte free for a note.
 * Sequence numbers grow with time, as firewalls expect when a source port is used again. */
static struct glbp_path_attempt new_attempt(struct glbp_path_tester *test, uint64_t now_ms)
{
    uint32_t offset = (test->secret + test->attempts++) % SOURCE_PORTS;
    return (struct glbp_path_attempt){.source_port = (uint16_t)(GLBP_PATH_FIRST_PORT + offset),
                                      .sequence = (test->secret + (uint32_t)now_ms) << 8};
}

/* Builds an attempt's SYN for this round's port. With TTL 1, the receiving host neither steers nor
 * relays it. */
static struct glbp_raw_segment syn_of(const struct glbp_path_tester *test,
                                      const struct glbp_path_attempt *attempt)
{
    struct glbp_raw_segment syn = {.from = test->hosts[test->self].addr,
                                   .to = test->service,
                                   .sequence = attempt->sequence,
                                   .window = GLBP_PATH_WINDOW,
                                   .flags = TH_SYN,
                                   .ttl = 1};
    syn.from.port = attempt->source_port;
    syn.to.port = test->ports->items[test->port];
    return syn;
}

static void send_note(struct glbp_path_tester *test, const struct glbp_path_host *host,
                      uint64_t now_ms)
{
    struct glbp_path_attempt attempt = new_attempt(test, now_ms);
    struct glbp_raw_segment note = syn_of(test, &attempt);
    note.ttl = GLBP_PATH_ON_LINK_TTL;
    note.sequence |= (uint32_t)test->verdict.state;
    if (test->hosts[test->self].route == GLBP_PATH_ROUTE_PRESENT)
        note.sequence |= NOTE_HAS_ROUTE;
    if ((host->ports.open & bit(test->port)) != 0)
        note.sequence |= NOTE_PORT_OPEN;
    if ((host->ports.closed & bit(test->port)) != 0)
        note.sequence |= NOTE_PORT_CLOSED;
    if (host->trial.response != GLBP_PATH_SILENCE)
        note.sequence |= NOTE_TRIAL_ANSWERED;
    else if (host->trial.source_port != 0 && !test->incomplete)
        note.sequence |= NOTE_TRIAL_LOST;
    (void)test->send(test->ctx, &note, &host->addr); /* a lost note is a round without outcome */
}

static void end_round(struct glbp_path_tester *test, uint64_t now_ms)
{
    glbp_path_verdict_add(&test->verdict, test->outcome);
    test->outcome = GLBP_PATH_UNTESTED;
    for (size_t i = 0; i < test->n; i++) {
        struct glbp_path_host *host = &test->hosts[i];
        if (host->tester_rounds == 0)
            continue;
        send_note(test, host, now_ms);
        if (--host->tester_rounds > 0)
            continue;
        host->state = GLBP_PATH_UNTESTED;
        host->route = GLBP_PATH_ROUTE_UNKNOWN;
        host->our_ports = (struct glbp_path_ports){};
    }
    if (!test->repeats_port)
        test->port = (test->port + 1) % test->ports->n;
    test->repeats_port = test->incomplete = false;
    if (test->watch_rounds > 0)
        test->watch_rounds--;
}

/* Sends a direct SYN to every other host. The SYNs pass this host's firewall as relayed segments
 * do, so -EPERM shows a firewall fault without help from another forwarder. A successful send
 * clears that verdict. */
static void send_direct(struct glbp_path_tester *test, uint64_t now_ms)
{
    for (size_t i = 0; i < test->n; i++) {
        struct glbp_path_host *host = &test->hosts[i];
        if (i == test->self)
            continue;
        host->trial = (struct glbp_path_attempt){};
        host->direct = new_attempt(test, now_ms);
        struct glbp_raw_segment syn = syn_of(test, &host->direct);
        int result = test->send(test->ctx, &syn, &host->addr);
        if (result == -EPERM)
            test->outcome = GLBP_PATH_FIREWALL;
        else if (result == 0 && test->verdict.state == GLBP_PATH_FIREWALL)
            test->verdict = (struct glbp_path_verdict){.state = GLBP_PATH_UNTESTED};
    }
}

static void send_trials(struct glbp_path_tester *test, uint64_t now_ms)
{
    for (size_t i = 0; i < test->n; i++) {
        struct glbp_path_host *host = &test->hosts[i];
        host->reachable = host->direct.response != GLBP_PATH_SILENCE;
        size_t next = successor(test, i);
        const struct glbp_path_host *server = next == test->self ? host : &test->hosts[next];
        if (host->tester_rounds == 0 || !host->reachable || next == i ||
            server->direct.response != GLBP_PATH_ACCEPTED)
            continue;
        host->trial = new_attempt(test, now_ms);
        struct glbp_raw_segment syn = syn_of(test, &host->trial);
        syn.window = GLBP_PATH_TRIAL_WINDOW;
        syn.ttl = GLBP_PATH_ON_LINK_TTL;
        (void)test->send(test->ctx, &syn, &host->addr); /* only a SYN that arrives is judged */
    }
}

void glbp_path_tester_step(struct glbp_path_tester *test, uint64_t now_ms)
{
    if (test->trials_due) {
        send_trials(test, now_ms);
    } else {
        end_round(test, now_ms);
        send_direct(test, now_ms);
    }
    test->trials_due = !test->trials_due;
    test->due_ms =
        now_ms + (test->trials_due ? TRIAL_DELAY_MS : GLBP_PATH_ROUND_MS - TRIAL_DELAY_MS);
}

static void reset_attempt(struct glbp_path_tester *test, const struct glbp_path_attempt *attempt,
                          const struct glbp_path_host *server)
{
    struct glbp_raw_segment reset = syn_of(test, attempt);
    reset.sequence++;
    reset.flags = TH_RST;
    (void)test->send(test->ctx, &reset, &server->addr); /* or the half-open connection expires */
}

static void acknowledge_trial(struct glbp_path_tester *test, const struct glbp_path_host *host,
                              const struct glbp_raw_segment *syn_ack)
{
    struct glbp_raw_segment ack = syn_of(test, &host->trial);
    ack.sequence++;
    ack.acknowledgement = syn_ack->sequence + 1;
    ack.flags = TH_ACK;
    ack.ttl = GLBP_PATH_ON_LINK_TTL;
    (void)test->send(test->ctx, &ack, &host->addr); /* the next round tries again */
}

static void record_port(struct glbp_path_tester *test, struct glbp_path_host *host)
{
    uint64_t port = bit(test->port);
    if (host->direct.response == GLBP_PATH_ACCEPTED) {
        host->ports.open |= port;
        host->ports.closed &= ~port;
        host->refused_once &= ~port;
    } else if ((host->refused_once & port) != 0) {
        host->ports.open &= ~port;
        host->ports.closed |= port;
    } else {
        host->refused_once |= port;
        test->repeats_port = true;
    }
}

static bool awaits(const struct glbp_path_attempt *attempt, uint16_t source_port, uint32_t sequence)
{
    return attempt->source_port != 0 && attempt->source_port == source_port &&
           attempt->sequence == sequence && attempt->response == GLBP_PATH_SILENCE;
}

static void hear_response(struct glbp_path_tester *test, const struct glbp_raw_segment *segment)
{
    bool accepted = (segment->flags & (TH_SYN | TH_RST)) == TH_SYN;
    enum glbp_path_response response = accepted ? GLBP_PATH_ACCEPTED : GLBP_PATH_REFUSED;
    for (size_t i = 0; i < test->n; i++) {
        struct glbp_path_host *host = &test->hosts[i];
        if (awaits(&host->direct, segment->to.port, segment->acknowledgement - 1)) {
            host->direct.response = response;
            if (host->has_weight)
                record_port(test, host);
            if (accepted)
                reset_attempt(test, &host->direct, host);
        } else if (awaits(&host->trial, segment->to.port, segment->acknowledgement - 1)) {
            if (!accepted) { /* the port has just closed, so there is no handshake to judge */
                host->trial.source_port = 0;
                continue;
            }
            host->trial.response = response;
            acknowledge_trial(test, host, segment);
            reset_attempt(test, &host->trial, &test->hosts[successor(test, i)]);
        }
    }
}

/* Handles this host's own trial SYN, which comes back if this host is the successor of the relaying
 * host, as in a ring of two. It then plays the server too, and sends the SYN-ACK only as far as its
 * own switch port. As with a real server, that port sees it and the relaying host's does not. */
static void hear_own_trial(struct glbp_path_tester *test, const struct glbp_raw_segment *syn)
{
    for (size_t i = 0; i < test->n; i++) {
        struct glbp_path_host *host = &test->hosts[i];
        if (!awaits(&host->trial, syn->from.port, syn->sequence))
            continue;
        host->trial.response = GLBP_PATH_ACCEPTED;
        struct glbp_raw_segment syn_ack = {.from = syn->to,
                                           .to = syn->from,
                                           .sequence = syn->sequence,
                                           .acknowledgement = syn->sequence + 1,
                                           .window = GLBP_PATH_WINDOW,
                                           .flags = TH_SYN | TH_ACK,
                                           .ttl = 1};
        (void)test->send(test->ctx, &syn_ack, NULL); /* the next round tries again */
        acknowledge_trial(test, host, &syn_ack);
    }
}

/* The outcome of a trial that this host had to relay, from what it captured and from the client's
 * note. A lost trial does not count if the successor does not respond to this host either: the
 * pings deal with that (rule V12). */
static enum glbp_path_state judge_trial(const struct glbp_path_tester *test,
                                        const struct glbp_path_sighting *seen, uint32_t note)
{
    if (!seen->syn_arrived)
        return GLBP_PATH_UNTESTED;
    if ((note & NOTE_TRIAL_ANSWERED) != 0)
        return seen->ack_arrived ? GLBP_PATH_WORKS : GLBP_PATH_STATEFUL;
    if ((note & NOTE_TRIAL_LOST) == 0 || !seen->watched ||
        !test->hosts[successor(test, test->self)].reachable)
        return GLBP_PATH_UNTESTED;
    return seen->syn_left ? GLBP_PATH_NETWORK : GLBP_PATH_QUEUE;
}

/* Ranks an outcome by how far the trial got. A round keeps the highest, because one client that
 * gets further shows that the others failed for reasons of their own. */
static unsigned progress(enum glbp_path_state outcome)
{
    static const unsigned ranks[GLBP_PATH_STATES] = {[GLBP_PATH_QUEUE] = 1,
                                                     [GLBP_PATH_FIREWALL] = 2,
                                                     [GLBP_PATH_NETWORK] = 3,
                                                     [GLBP_PATH_STATEFUL] = 4,
                                                     [GLBP_PATH_WORKS] = 5};
    return ranks[outcome];
}

static void hear_note(struct glbp_path_tester *test, struct glbp_path_host *host,
                      const struct glbp_raw_segment *segment)
{
    uint32_t note = segment->sequence, state = note & NOTE_STATE;
    host->state = state < GLBP_PATH_STATES ? (enum glbp_path_state)state : GLBP_PATH_UNTESTED;
    host->route = (note & NOTE_HAS_ROUTE) != 0 ? GLBP_PATH_ROUTE_PRESENT : GLBP_PATH_ROUTE_MISSING;
    for (size_t i = 0; i < test->ports->n; i++) {
        if (test->ports->items[i] != segment->to.port || !test->hosts[test->self].has_weight)
            continue;
        struct glbp_path_ports *ports = &host->our_ports;
        ports->open = (ports->open & ~bit(i)) | ((note & NOTE_PORT_OPEN) != 0 ? bit(i) : 0);
        ports->closed = (ports->closed & ~bit(i)) | ((note & NOTE_PORT_CLOSED) != 0 ? bit(i) : 0);
    }
    enum glbp_path_state outcome = judge_trial(test, &host->seen, note);
    host->seen = (struct glbp_path_sighting){};
    if (progress(outcome) > progress(test->outcome))
        test->outcome = outcome;
    if ((note & NOTE_TRIAL_LOST) != 0)
        test->watch_rounds = WATCH_ROUNDS;
}

static void hear_client(struct glbp_path_tester *test, struct glbp_path_host *host,
                        const struct glbp_raw_segment *segment)
{
    bool on_link = segment->ttl == GLBP_PATH_ON_LINK_TTL;
    if (segment->flags == TH_ACK && on_link) {
        host->seen.ack_arrived = true;
    } else if (segment->flags == TH_SYN && segment->window == GLBP_PATH_TRIAL_WINDOW && on_link) {
        host->seen =
            (struct glbp_path_sighting){.syn_arrived = true, .watched = test->watch_rounds > 0};
    } else if (segment->flags == TH_SYN && segment->window == GLBP_PATH_WINDOW) {
        if (host->tester_rounds == 0)
            test->watch_rounds = WATCH_ROUNDS;
        host->tester_rounds = TESTER_ROUNDS;
        if (on_link)
            hear_note(test, host, segment);
    }
}

void glbp_path_tester_hear(struct glbp_path_tester *test, const struct glbp_raw_segment *segment,
                           bool outgoing)
{
    if (!outgoing && is_same_host(&segment->from, &test->service)) {
        hear_response(test, segment);
        return;
    }
    struct glbp_path_host *host = find_host(test, &segment->from);
    if (host == NULL || !is_same_host(&segment->to, &test->service))
        return;
    bool own = host == &test->hosts[test->self];
    if (outgoing)
        host->seen.syn_left |= segment->window == GLBP_PATH_TRIAL_WINDOW;
    else if (own)
        hear_own_trial(test, segment);
    else
        hear_client(test, host, segment);
}

void glbp_path_tester_overflow(struct glbp_path_tester *test)
{
    test->incomplete = true;
    for (size_t i = 0; i < test->n; i++)
        test->hosts[i].seen.syn_arrived = false;
}

/* The ports known to be open or closed at a host. For this host they come from the others' notes,
 * because it cannot send itself a SYN over the link. */
static struct glbp_path_ports ports_at(const struct glbp_path_tester *test, size_t host)
{
    if (host != test->self)
        return test->hosts[host].ports;
    struct glbp_path_ports ports = {};
    for (size_t i = 0; i < test->n; i++) {
        ports.open |= test->hosts[i].our_ports.open;
        ports.closed |= test->hosts[i].our_ports.closed;
    }
    ports.closed &= ~ports.open;
    return ports;
}

uint64_t glbp_path_tester_closed_ports(const struct glbp_path_tester *test, size_t host)
{
    uint64_t open = 0;
    for (size_t i = 0; i < test->n; i++)
        open |= ports_at(test, i).open;
    return ports_at(test, host).closed & open;
}

bool glbp_path_tester_lacks_route(const struct glbp_path_tester *test, size_t host)
{
    bool any = false;
    for (size_t i = 0; i < test->n; i++)
        any |= test->hosts[i].route == GLBP_PATH_ROUTE_PRESENT;
    return any && test->hosts[host].route == GLBP_PATH_ROUTE_MISSING;
}
