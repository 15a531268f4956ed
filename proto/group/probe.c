/* Schedules probes of the gateways' public URLs, and evaluates the results (rules G4 and G5).
 * Nothing else tests the address that clients use.
 *
 * The leader probes, and so do nodes that may soon lead: once a minute while a gateway's agent
 * reports on it, and once per hello while it does not. */
#include "proto/group/group.h"

#include <string.h>

#include "proto/text.h"

#define CALM_MS           60000 /* between probes while the agent reports */
#define FALL              2     /* consecutive failures that take a gateway down, by default */
#define GRACE_LATENCIES   4
#define TOO_MANY_REQUESTS 429

/* How long a member may be silent before probes take over. By then its agent has missed two
 * queries. */
static uint64_t doubt_ms(const struct glbp_member *member)
{
    return glbp_member_patience_ms(member) + member->said.hold_ms / 6;
}

/* True if no agent currently reports on the gateway: it is silent, or has no check results yet. */
static bool is_doubted(const struct glbp_group *group, const struct glbp_member *member)
{
    return !member->alive || glbp_says(&member->said, GLBP_FLAG_UNSURE) ||
           (!member->self && glbp_member_silent_ms(group, member) >= doubt_ms(member));
}

/* True if the agent has just started. Its checks will soon give a better result than probes. */
static bool begins(const struct glbp_member *member)
{
    return member->alive && glbp_says(&member->said, GLBP_FLAG_UNSURE);
}

/* Rule G4. */
bool glbp_probe_denies(const struct glbp_group *group, const struct glbp_member *member)
{
    const struct glbp_probing *probing = &member->probing;
    if (!member->alive) /* probes from before the agent fell silent do not count */
        return probing->dead && probing->doubted;
    /* A booting host may respond before it is ready. So once probes have failed, only the new
     * agent's checks can restore the gateway. */
    if (begins(member))
        return probing->failed || (probing->dead && probing->doubted);
    /* A URL that has not responded recently may be unreachable from this node only. Its failures do
     * not count until the agent is lost. */
    return probing->dead && probing->doubted && is_doubted(group, member) &&
           probing->answered_ms != 0 && group->judge_ms < probing->answered_ms + 2 * CALM_MS;
}

static bool asks(const struct glbp_group *group)
{
    return group->role.state == GLBP_ACTIVE || group->role.state == GLBP_STANDBY ||
           group->role.state == GLBP_SPEAK;
}

void glbp_probe_learn(struct glbp_member *member, bool dead)
{
    struct glbp_probing *probing = &member->probing;
    probing->dead = probing->doubted = probing->failed = dead;
}

/* Clears `failed` once a gateway has recovered without an agent, so that it stays in rotation when
 * an agent starts. */
static void forgive(struct glbp_member *member)
{
    member->probing.failed = member->probing.failed && (member->probing.dead || begins(member));
}

/* Queues a probe of the member if one is due. Returns when to check again. */
static uint64_t settle_member(struct glbp_group *group, struct glbp_member *member)
{
    struct glbp_probing *probing = &member->probing;
    bool doubted = is_doubted(group, member);
    if (doubted != probing->doubted) {
        glbp_probe_learn(member, false); /* results from before this change do not count */
        probing->doubted = doubted;
        probing->outlived = false;
        probing->failed_row = 0;
        probing->asked_ms = doubted ? 0 : probing->asked_ms;
    }
    forgive(member);
    bool reserve =
        group->config.panic_threshold > 0 && member->said.panic_weight > 0; /* rule G16 */
    if (!member->url_allowed || (!member->alive && member->slot == 0) ||
        (member->self && !doubted && !reserve))
        return GLBP_NEVER_MS;
    bool undecided = probing->failed_row == 1 || (probing->failed_row > 1 && !probing->dead);
    uint64_t calm_ms = reserve ? group->config.hold_ms : CALM_MS;
    uint64_t every_ms = doubted || undecided ? group->config.hello_ms : calm_ms;
    uint64_t due_ms = probing->asked_ms == 0 ? 0 : probing->asked_ms + every_ms;
    if (due_ms <= group->judge_ms) {
        probing->wanted = group->probes.wanted = true;
        probing->asked_ms = group->judge_ms;
        due_ms = group->judge_ms + every_ms;
    }
    uint64_t doubted_ms = member->alive_ms + doubt_ms(member);
    return !member->self && !doubted && doubted_ms < due_ms ? doubted_ms : due_ms;
}

void glbp_probe_settle(struct glbp_group *group)
{
    struct glbp_probes *probes = &group->probes;
    if (!asks(group))
        return;
    (void)glbp_due_take(&group->due.probes);
    probes->due_ms = GLBP_NEVER_MS;
    for (size_t i = 0; i < group->members.n; i++) {
        uint64_t due_ms = settle_member(group, &group->members.all[i]);
        if (due_ms < probes->due_ms)
            probes->due_ms = due_ms;
    }
}

void glbp_probe_doubt_all(struct glbp_group *group)
{
    for (size_t i = 0; i < group->members.n; i++) {
        struct glbp_probing *probing = &group->members.all[i].probing;
        probing->dead = probing->doubted = true;
    }
}

uint64_t glbp_probe_deadline_ms(const struct glbp_group *group)
{
    if (!asks(group))
        return GLBP_NEVER_MS;
    return group->due.probes ? group->now.mono_ms : group->probes.due_ms;
}

/* Raises or clears the warning that clients may be unable to reach a gateway reported healthy. */
static void tell(struct glbp_group *group, struct glbp_member *member, bool answers)
{
    member->probing.told = !answers;
    struct glbp_event *event = glbp_emit(group, GLBP_EV_URL);
    memcpy(event->node, member->node, sizeof(event->node));
    event->to = answers;
}

/* True for the statuses with which a proxy reports a missing upstream. */
static bool is_gone(uint32_t status)
{
    return status >= 502 && status <= 504;
}

static bool has_health_path(const struct glbp_member *member)
{
    return member->said.check.path[0] != '\0';
}

/* The public URL may hide the health path or demand a login. So any status passes that it also
 * returned while the agent vouched for the gateway, except a server error. */
static bool passes(const struct glbp_member *member, uint32_t status, bool doubted)
{
    uint32_t usual = member->probing.status;
    if (is_gone(status) || (has_health_path(member) && status >= 500))
        return false;
    if (status == TOO_MANY_REQUESTS ||
        (has_health_path(member) && status / 100 == 2 && usual / 100 == 2))
        return true;
    return usual == 0 || usual == status || !doubted;
}

/* Nothing listens there, or behind the proxy. On a health path, 503 comes from the gateway. */
static bool is_closed(const struct glbp_member *member, enum glbp_probe_result result,
                      uint32_t status)
{
    return result == GLBP_PROBE_REFUSED ||
           (is_gone(status) && !(status == 503 && has_health_path(member)));
}

static void count_success(struct glbp_group *group, struct glbp_member *member, uint32_t status)
{
    struct glbp_probing *probing = &member->probing;
    probing->failed_row = 0;
    probing->dead = false;
    forgive(member);
    if (!is_doubted(group, member)) {
        if (status != TOO_MANY_REQUESTS && glbp_says(&member->said, GLBP_FLAG_ELIGIBLE))
            probing->status = status;
        probing->answered_ms = group->now.mono_ms;
    }
    if (probing->told)
        tell(group, member, true);
}

static void count_failure(struct glbp_group *group, struct glbp_member *member,
                          enum glbp_probe_result result, uint32_t status)
{
    struct glbp_probing *probing = &member->probing;
    bool doubted = is_doubted(group, member);
    bool by_check = result != GLBP_PROBE_FAILED && member->said.check.timeout_ms != 0;
    uint32_t fall = by_check ? member->said.check.fall : FALL;
    probing->failed_row++;
    if (probing->failed_row >= fall || is_closed(member, result, status)) {
        probing->dead = true;
        probing->failed = probing->failed || doubted;
        if (!probing->told && !doubted && !probing->doubted &&
            glbp_says(&member->said, GLBP_FLAG_ELIGIBLE))
            tell(group, member, false);
    }
    group->probes.due_ms = 0; /* the next probe may now be due sooner */
}

void glbp_probe_answer(struct glbp_group *group, const char *node, enum glbp_probe_result result,
                       uint32_t status)
{
    struct glbp_member *member = glbp_member_find(group, node);
    if (member == NULL || result == GLBP_PROBE_NONE)
        return;
    struct glbp_probing *probing = &member->probing;
    struct glbp_probing before = *probing;
    bool doubted = is_doubted(group, member);
    if (result == GLBP_PROBE_ANSWERED && passes(member, status, doubted))
        count_success(group, member, status);
    else
        count_failure(group, member, result, status);
    probing->outlived = probing->outlived || result == GLBP_PROBE_ANSWERED;
    /* While the agent is heard, a failure to connect may be this node's own problem. */
    probing->closed = is_closed(member, result, status) || (result == GLBP_PROBE_FAILED && doubted);
    if (probing->dead != before.dead ||
        (probing->closed != before.closed && member->said.panic_weight > 0))
        glbp_due_change(group);
}

/* Agent and gateway fell silent together, without a goodbye. The kernel of a frozen host, or a
 * proxy in front of a lost one, still accepts connections; waiting would only delay the failover.
 */
static bool may_be_frozen(const struct glbp_member *member)
{
    const struct glbp_probing *probing = &member->probing;
    return probing->doubted && !probing->outlived && !probing->dead && member->heard_hello &&
           !member->resigned && !begins(member);
}

/* Builds the probe request from the check that the member advertises (rule G14). */
static void describe(const struct glbp_member *member, struct glbp_probe *ret)
{
    const struct glbp_report *said = &member->said;
    struct glbp_text url;
    memcpy(ret->node, member->node, sizeof(ret->node));
    glbp_text_init(&url, ret->url, sizeof(ret->url));
    glbp_text_str(&url, said->url);
    ret->use_get = has_health_path(member);
    if (ret->use_get)
        glbp_text_str(&url, said->check.path + (ret->url[url.len - 1] == '/'));
    ret->grace_ms = 0;
    ret->timeout_ms = said->check.timeout_ms;
    if (may_be_frozen(member)) {
        uint32_t grace_ms = said->latency_us / 1000 * GRACE_LATENCIES;
        ret->grace_ms = grace_ms < ret->timeout_ms ? grace_ms : ret->timeout_ms;
        ret->timeout_ms = 0;
    }
}

bool glbp_probe_emit(struct glbp_group *group)
{
    struct glbp_output *out = group->out;
    for (size_t i = 0; group->probes.wanted && i < group->members.n; i++) {
        struct glbp_member *member = &group->members.all[i];
        if (!member->probing.wanted)
            continue;
        if (out->probes_n == GLBP_OUT_PROBES)
            return true;
        member->probing.wanted = false;
        describe(member, &out->probes[out->probes_n++]);
    }
    group->probes.wanted = false;
    return false;
}
