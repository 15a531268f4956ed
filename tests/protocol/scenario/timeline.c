/* Filters and counts events, and turns them into lines of the timeline. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "tests/protocol/scenario/scenario.h"

static const struct {
    const char *name;
    uint32_t show;
} names[] = {
    {"state", SHOW_STATE},     {"claim", SHOW_CLAIM}, {"member", SHOW_MEMBER},
    {"gateway", SHOW_GATEWAY}, {"pool", SHOW_POOL},   {"weight", SHOW_WEIGHT},
    {"other", SHOW_OTHER},
};

uint32_t scenario_show_named(struct scenario *scenario, const char *word)
{
    for (size_t i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
        if (strcmp(names[i].name, word) == 0)
            return names[i].show;
    }
    scenario_error(scenario, "unknown kind of event \"%s\"", word);
}

static uint32_t show_of(enum glbp_event_kind kind)
{
    switch ((int)kind) {
    case GLBP_EV_STATE:
        return SHOW_STATE;
    case GLBP_EV_AVG:
    case GLBP_EV_TERM_RAISED:
        return SHOW_CLAIM;
    case GLBP_EV_MEMBER_JOINED:
    case GLBP_EV_MEMBER_LOST:
    case GLBP_EV_MEMBER_BACK:
    case GLBP_EV_MEMBER_RESTARTED:
    case GLBP_EV_MEMBER_RESIGNED:
        return SHOW_MEMBER;
    case GLBP_EV_GATEWAY:
    case GLBP_EV_GATEWAY_NEW:
    case GLBP_EV_GATEWAY_LEFT:
        return SHOW_GATEWAY;
    case GLBP_EV_POOL:
        return SHOW_POOL;
    case GLBP_EV_WEIGHT:
    case GLBP_EV_DRAIN:
        return SHOW_WEIGHT;
    default:
        return SHOW_OTHER;
    }
}

static bool is_shown(const struct scenario *scenario, const struct sim_host *host,
                     const struct glbp_event *event)
{
    uint32_t show = show_of(event->kind);
    if (!(scenario->show & show))
        return false;
    return !(show & (SHOW_MEMBER | SHOW_GATEWAY)) || scenario->states[host->index] == GLBP_ACTIVE;
}

void scenario_record(struct scenario *scenario, const struct sim_host *host, const char *text)
{
    char line[GLBP_EVENT_TEXT_SIZE + 100];
    snprintf(line, sizeof(line), "%7" PRIu64 " %s %s", scenario->world->now_ms, host->label, text);
    lines_add(&scenario->block->actual, line, 0);
}

/* Counts the versions of the table of which the host has sent at least one slice. */
static void count_tables_sent(struct tally *tally, const struct glbp_output *out)
{
    static struct glbp_message msg;
    for (size_t i = 0; i < out->sends_n; i++) {
        if (glbp_message_read(out->sends[i].payload, out->sends[i].len, &msg) != GLBP_ACCEPTED ||
            msg.kind != GLBP_SLICE || glbp_stamp_cmp(&msg.report.stamp, &tally->last_sent) == 0)
            continue;
        tally->last_sent = msg.report.stamp;
        tally->tables_sent++;
    }
}

void scenario_after(void *ctx, struct sim_host *host, const struct glbp_input *in, int result,
                    const struct glbp_output *out)
{
    struct scenario *scenario = ctx;
    struct tally *tally = &scenario->tallies[host->index];
    (void)in;
    (void)result;
    tally->sent += out->sends_n;
    count_tables_sent(tally, out);
    char text[GLBP_EVENT_TEXT_SIZE];
    for (size_t i = 0; i < out->events_n; i++) {
        const struct glbp_event *event = &out->events[i];
        if (event->kind == GLBP_EV_STATE) {
            scenario->states[host->index] = (enum glbp_state)event->to;
            tally->changes++;
            tally->claims += event->to == GLBP_ACTIVE;
        }
        if (event->kind == GLBP_EV_POOL && strcmp(event->stamp.avg, host->node) == 0)
            tally->tables++;
        glbp_event_text(event, text, sizeof(text));
        if (scenario->verbose)
            printf("%7" PRIu64 " %s %d-%s: %s\n", scenario->world->now_ms, host->label,
                   glbp_event_severity(event->kind), glbp_event_mnemonic(event->kind), text);
        if (is_shown(scenario, host, event))
            scenario_record(scenario, host, text);
    }
}

void scenario_life(void *ctx, struct sim_host *host)
{
    struct scenario *scenario = ctx;
    scenario->states[host->index] = GLBP_DISABLED;
}
