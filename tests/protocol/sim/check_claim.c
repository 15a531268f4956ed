/* No node follows an announcement again that has expired there (rule C5). If a leader did, it would
 * yield to its dead predecessor. This is judged by the claims in the node's own hellos. */
#include <inttypes.h>
#include <string.h>

#include "tests/protocol/sim/check.h"

/* A node remembers an announcement for three of its leader's holds (rule C2), and so for two after
 * it expired. */
#define MEMORY_HOLDS 3

/* A node that knows the leader only through others assumes its own hold. It may then learn that the
 * leader's is longer, and that the announcement is still valid. */
static bool is_remembered_as_expired(uint64_t age_ms, uint64_t hold_ms)
{
    return age_ms >= hold_ms && age_ms < MEMORY_HOLDS * hold_ms;
}

/* A node keeps one announcement per leader, and that of a later incarnation shuts out the earlier
 * ones for only one hold (rule C2). If a leader restarts and then falls silent, a datagram that
 * was delayed for longer than a hold can thus revive its old claim. That costs at most one more
 * election, and the pool is served meanwhile, so it is not worth a second record per member.
 * This exception is a little wider than the rule, as it lasts until the leader is heard again. */
static bool is_forgotten(const struct glbp_member_view *leader, const struct glbp_claim_ref *claim)
{
    return leader->incarnation > claim->incarnation && !leader->direct;
}

/* The host follows no other node, so whatever it repeated before has expired or was withdrawn. */
static void expire_all(const struct sim_check *check, const struct sim_host *host)
{
    for (size_t i = 0; i < check->world->hosts_n; i++)
        check->hosts[host->index].repeated[i].expired = true;
}

static void check_repeated(const struct sim_check *check, const struct sim_host *host,
                           const struct glbp_claim_ref *claim)
{
    const struct sim_host *leader = sim_check_host_named(check, claim->node);
    struct glbp_member_view view;
    if (!leader)
        return;
    struct sim_repeated *last = &check->hosts[host->index].repeated[leader->index];
    uint64_t now_ms = sim_host_now(host).mono_ms;
    if (last->expired && claim->incarnation == last->incarnation && claim->seq <= last->seq &&
        sim_check_sees(host, claim->node, &view) && !is_forgotten(&view, claim) &&
        is_remembered_as_expired(now_ms - last->announced_ms, view.report.hold_ms))
        sim_fail(check->world,
                 "C5: %s follows announcement %" PRIu64 " of %s, though %" PRIu64
                 " has expired there",
                 host->label, claim->seq, leader->label, last->seq);
    *last = (struct sim_repeated){.incarnation = claim->incarnation,
                                  .seq = claim->seq,
                                  .announced_ms = now_ms - claim->age_ms};
}

void sim_check_claims(const struct sim_check *check, const struct sim_host *host,
                      const struct glbp_output *out)
{
    static struct glbp_message msg;
    if (check->hosts[host->index].state == GLBP_ACTIVE) {
        if (out->sends_n > 0)
            expire_all(check, host);
        return;
    }
    for (size_t i = 0; i < out->sends_n; i++) {
        if (glbp_message_read(out->sends[i].payload, out->sends[i].len, &msg) != GLBP_ACCEPTED ||
            msg.kind != GLBP_HELLO)
            continue;
        if (msg.follows.present)
            check_repeated(check, host, &msg.follows);
        else
            expire_all(check, host);
    }
}
