/* Prints a group's entries, and decides whether they allow a drain to finish. */
#include "agent/ctl/entries.h"

#include <sys/param.h>

#include "agent/cli/format.h"
#include "agent/ctl/show.h"

void glbp_ctl_show_entries(FILE *out, const json_t *group)
{
    const json_t *entry;
    size_t i;
    json_array_foreach(json_object_get(group, "entries"), i, entry)
    {
        fprintf(out, "  Entry %s is %s, last read as %s; writes %lld, failed calls %lld\n",
                glbp_fmt_text(entry, "name"), glbp_fmt_text(entry, "state"),
                glbp_fmt_text(entry, "values"), (long long)glbp_fmt_number(entry, "writes"),
                (long long)glbp_fmt_number(entry, "failures"));
    }
}

static const char *reason_of(const json_t *entry)
{
    if (glbp_fmt_is(entry, "state", "lost"))
        return "its runner has died: start it again, or restart the agent to forget it";
    if (glbp_fmt_is(entry, "state", "right"))
        return "waiting for the next read, or for an earlier write to take effect";
    return "see glbpctl status, or stop its runner to proceed without it";
}

bool glbp_ctl_entries_block_drain(const json_t *group, char *ret_why, size_t size)
{
    /* If all gateways are down, the entry has nowhere to go, and a deploy may be the cure. */
    if (glbp_show_count_gateways(group).in_rotation == 0)
        return false;
    const json_t *entry;
    size_t i;
    json_array_foreach(json_object_get(group, "entries"), i, entry)
    {
        if (glbp_fmt_yes(entry, "vacated"))
            continue;
        (void)snprintf(ret_why, size, "entry %s may still lead to this host; %s",
                       glbp_fmt_text(entry, "name"), reason_of(entry));
        return true;
    }
    return false;
}

uint64_t glbp_ctl_entries_ttl_ms(const json_t *group)
{
    uint64_t ttl_ms = 0;
    const json_t *entry;
    size_t i;
    json_array_foreach(json_object_get(group, "entries"), i, entry)
    {
        ttl_ms = MAX(ttl_ms, (uint64_t)glbp_fmt_number(entry, "ttl_ms"));
    }
    return ttl_ms;
}
