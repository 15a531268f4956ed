/* Prints the holders of virtual addresses. */
#include "agent/modes/forward/show.h"

#include "agent/cli/format.h"
#include "agent/modes/forward/holders.h"

void glbp_addresses_print_holders(FILE *out, const char *indent, const json_t *status,
                                  const json_t *group)
{
    const json_t *entry;
    size_t i;
    json_array_foreach(json_object_get(group, "addresses"), i, entry)
    {
        json_int_t age_ms =
            glbp_fmt_number(status, "as_of_ms") - glbp_fmt_number(entry, "since_ms");
        char age[GLBP_FMT_SIZE];
        fprintf(out, "%s%s", indent, glbp_fmt_text(entry, "address"));
        if (json_string_length(json_object_get(entry, "holder")) > 0)
            fprintf(out, " held by %s%s for %s", glbp_fmt_text(entry, "holder"),
                    glbp_fmt_yes(entry, "local") ? " (local)" : "",
                    glbp_fmt_ago(age_ms > 0 ? age_ms : 0, age));
        fprintf(out, ": %s\n", glbp_fmt_text(entry, "cause"));
    }
}

static void print_shares(FILE *out, const struct glbp_holders *report)
{
    fprintf(out, "  New connections to port%s", report->ports.n == 1 ? "" : "s");
    for (size_t i = 0; i < report->ports.n; i++)
        fprintf(out, "%s %u", i > 0 ? "," : "", report->ports.items[i]);
    fputs(":\n", out);
    for (size_t i = 0; i < report->hosts_n; i++) {
        const struct glbp_forwarding_host *host = &report->hosts[i];
        fprintf(out, "    %5.1f%% to %s%s\n", 100.0 * host->buckets / GLBP_BUCKETS, host->node,
                host->local ? " (local)" : "");
    }
}

void glbp_addresses_show_holders(FILE *out, const json_t *status, const json_t *group)
{
    if (json_object_get(group, "addresses") != NULL)
        fputs("  Virtual IP addresses:\n", out);
    glbp_addresses_print_holders(out, "    ", status, group);
    struct glbp_holders report;
    if (glbp_holders_decode(group, &report) && report.steers)
        print_shares(out, &report);
}
