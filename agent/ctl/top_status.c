/* Formats the warnings and the gateways for glbpctl top, and chooses among them if not all fit. */
#include "agent/ctl/top_status.h"

#include <stdcountof.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "agent/cli/format.h"
#include "agent/ctl/show.h"
#include "proto/text.h"

#define WARNINGS_KEPT 3 /* these take precedence over gateways */
#define EVENTS_SHARE  6 /* a shortened view leaves one row in six for the events */

/* In the order in which gateways get a row. */
enum trouble { FAILED, AT_RISK, IDLE, HEALTHY, TROUBLES_N };

struct row {
    const json_t *group, *gateway;
    enum trouble trouble;
    size_t group_index, index; /* positions in the status */
};

struct view {
    const json_t *status;
    struct row *rows; /* all gateways of all groups */
    size_t rows_n;
    size_t rows_shown, warnings_shown; /* how many, from the start */
};

/* ---- a gateway's row ---- */

/* Formats a duration as the events and the status page do. Returns `ret`. */
static const char *format_duration(json_int_t ms, char ret[GLBP_FMT_SIZE])
{
    struct glbp_text text;
    glbp_text_init(&text, ret, GLBP_FMT_SIZE);
    glbp_text_duration(&text, (uint64_t)MAX(ms, 0));
    return ret;
}

static const char *role_of(const json_t *group, const char *node, const json_t *member)
{
    if (glbp_fmt_is(group, "avg", node))
        return "leader";
    if (member != NULL && !glbp_fmt_yes(member, "alive"))
        return glbp_fmt_yes(member, "resigned") ? "shut down" : "lost";
    return glbp_fmt_is(group, "standby", node) ? "standby" : "follower";
}

static void heard_cell(struct glbp_fmt_table *table, const json_t *member)
{
    json_int_t age_ms = glbp_fmt_number(member, "age_ms");
    char ago[GLBP_FMT_SIZE];
    if (member == NULL)
        glbp_fmt_cell(table, "this host");
    else if (!json_is_integer(json_object_get(member, "age_ms")))
        glbp_fmt_cell(table, "never");
    else
        glbp_fmt_cell(table, "%s ago", format_duration(age_ms, ago));
}

/* The latency of the latest hello, or that of the pool if the hellos do not reach this agent. Only
 * passing checks measure it, so it is 0 for a gateway that is down, suspect or without an agent. */
static json_int_t current_latency_us(const json_t *group, const json_t *gateway,
                                     const json_t *member)
{
    if (glbp_fmt_is(gateway, "state", "down") || glbp_fmt_is(gateway, "state", "suspect") ||
        !glbp_fmt_is(gateway, "agent", "live"))
        return 0;
    if (member == NULL)
        return glbp_fmt_number(group, "latency_us");
    return glbp_fmt_number(glbp_fmt_yes(member, "direct") ? member : gateway, "latency_us");
}

static void gateway_cells(struct glbp_fmt_table *table, const json_t *group, const json_t *gateway)
{
    const char *node = glbp_fmt_text(gateway, "node");
    const json_t *member = glbp_fmt_find(group, "members", "node", node);
    json_int_t latency_us = current_latency_us(group, gateway, member);
    glbp_fmt_cell(table, "%lld", (long long)glbp_fmt_number(gateway, "slot"));
    glbp_fmt_cell(table, "%s", node);
    glbp_fmt_cell(table, "%s", glbp_fmt_text(gateway, "state"));
    glbp_fmt_cell(table, "%lld", (long long)glbp_fmt_number(gateway, "weight"));
    if (latency_us > 0)
        glbp_fmt_cell(table, "%.1f ms", (double)latency_us / 1000);
    else
        glbp_fmt_cell(table, "-");
    glbp_fmt_cell(table, "%s", role_of(group, node, member));
    heard_cell(table, member);
}

static enum trouble trouble_of(const json_t *group, const json_t *gateway)
{
    const json_t *member = glbp_fmt_find(group, "members", "node", glbp_fmt_text(gateway, "node"));
    if (glbp_fmt_is(gateway, "state", "down") || glbp_fmt_yes(gateway, "panic") ||
        glbp_fmt_yes(gateway, "certificate_expired") || glbp_fmt_is(gateway, "probe", "stopped"))
        return FAILED;
    if (glbp_fmt_is(gateway, "state", "suspect") ||
        (member != NULL && !glbp_fmt_yes(member, "alive")))
        return AT_RISK;
    if (glbp_fmt_is(gateway, "state", "draining") || glbp_fmt_number(gateway, "weight") == 0)
        return IDLE;
    return HEALTHY;
}

/* ---- the text ---- */

static void draw_warnings(const struct glbp_show *show, const struct view *view)
{
    const char *red = show->colour ? "\033[31m" : "", *plain = show->colour ? "\033[0m" : "";
    const json_t *warnings = json_object_get(view->status, "warnings");
    for (size_t i = 0; i < view->warnings_shown; i++)
        fprintf(show->out, "%s%s%s\n", red, glbp_fmt_item(json_array_get(warnings, i)), plain);
    if (view->warnings_shown < json_array_size(warnings))
        fprintf(show->out, "%s%zu more warnings; see glbpctl doctor%s\n", red,
                json_array_size(warnings) - view->warnings_shown, plain);
}

/* Omits a group whose gateways are all left out. */
static void draw_group(const struct glbp_show *show, const struct view *view, const json_t *group)
{
    static const char *const heads[] = {"Slot",    "Gateway", "State", "Weight",
                                        "Latency", "Agent",   "Heard"};
    struct glbp_gateway_counts counts = glbp_show_count_gateways(group);
    bool is_shown = counts.all == 0;
    for (size_t i = 0; i < view->rows_shown; i++)
        is_shown |= view->rows[i].group == group;
    if (!is_shown)
        return;

    fprintf(show->out, "\n%s: %zu of %zu gateways in rotation", glbp_fmt_text(group, "name"),
            counts.in_rotation, counts.all);
    if (counts.unhealthy > 0)
        fprintf(show->out, ", %zu of them unhealthy", counts.unhealthy);
    fputc('\n', show->out);

    struct glbp_fmt_table table = {.columns = countof(heads)};
    for (size_t i = 0; i < table.columns; i++)
        glbp_fmt_cell(&table, "%s", heads[i]);
    for (size_t i = 0; i < view->rows_shown; i++)
        if (view->rows[i].group == group)
            gateway_cells(&table, group, view->rows[i].gateway);
    glbp_fmt_print(show, &table);
}

/* Counts the gateways that are left out. */
static void draw_rest(const struct glbp_show *show, const struct view *view)
{
    static const char *const names[TROUBLES_N] = {
        [FAILED] = "failed", [AT_RISK] = "at risk", [IDLE] = "drained", [HEALTHY] = "healthy"};
    size_t counts[TROUBLES_N] = {}, rest = view->rows_n - view->rows_shown;
    if (rest == 0)
        return;
    for (size_t i = view->rows_shown; i < view->rows_n; i++)
        counts[view->rows[i].trouble]++;

    fprintf(show->out, "%zu more %s", rest, rest == 1 ? "gateway" : "gateways");
    const char *separator = ":";
    for (size_t i = 0; i < TROUBLES_N; i++) {
        if (counts[i] == 0)
            continue;
        fprintf(show->out, "%s %zu %s", separator, counts[i], names[i]);
        separator = ",";
    }
    fputs("; see glbpctl pool\n", show->out);
}

/* The caller frees the result. */
static char *format_view(const struct view *view, bool colour)
{
    char *text = NULL, up[GLBP_FMT_SIZE];
    size_t len;
    struct glbp_show show = {.out = open_memstream(&text, &len), .colour = colour};
    if (show.out == NULL)
        abort();

    fprintf(show.out, "%s, glbpd %s, up %s - q quits\n", glbp_fmt_text(view->status, "node"),
            glbp_fmt_text(view->status, "version"),
            format_duration(glbp_fmt_number(view->status, "uptime_ms"), up));
    draw_warnings(&show, view);
    const json_t *group;
    size_t i;
    json_array_foreach(json_object_get(view->status, "groups"), i, group)
    {
        draw_group(&show, view, group);
    }
    draw_rest(&show, view);
    fputc('\n', show.out);
    fclose(show.out);
    return text;
}

/* ---- choosing what fits ---- */

/* Shows everything, in the order of the status. The caller frees `rows`. */
static struct view whole_view(const json_t *status)
{
    struct view view = {.status = status,
                        .warnings_shown = json_array_size(json_object_get(status, "warnings"))};
    const json_t *groups = json_object_get(status, "groups"), *group, *gateway;
    size_t i, k;
    json_array_foreach(groups, i, group)
    {
        view.rows_n += json_array_size(json_object_get(group, "gateways"));
    }
    view.rows = calloc(MAX(view.rows_n, 1), sizeof(*view.rows));
    if (view.rows == NULL)
        abort();
    json_array_foreach(groups, i, group)
    {
        json_array_foreach(json_object_get(group, "gateways"), k, gateway)
        {
            /* NOLINTNEXTLINE(clang-analyzer-security.ArrayBound): counted above */
            view.rows[view.rows_shown++] =
                (struct row){group, gateway, trouble_of(group, gateway), i, k};
        }
    }
    return view;
}

static bool fits(const struct view *view, size_t rows)
{
    char *text = format_view(view, false);
    size_t lines = 0;
    for (const char *end = strchr(text, '\n'); end != NULL; end = strchr(end + 1, '\n'))
        lines++;
    free(text);
    return lines <= rows;
}

/* Among gateways with the same trouble, the groups take turns. */
static int compare_rows(const void *a, const void *b)
{
    const struct row *left = a, *right = b;
    if (left->trouble != right->trouble)
        return left->trouble < right->trouble ? -1 : 1;
    if (left->index != right->index)
        return left->index < right->index ? -1 : 1;
    return (left->group_index > right->group_index) - (left->group_index < right->group_index);
}

static void shorten(struct view *view, size_t rows)
{
    /* The line that counts the other warnings must replace at least two. */
    if (view->warnings_shown > WARNINGS_KEPT + 1) {
        view->warnings_shown = MIN(view->warnings_shown - 2, MAX(rows, WARNINGS_KEPT));
        while (view->warnings_shown > WARNINGS_KEPT && !fits(view, rows))
            view->warnings_shown--;
    }
    if (fits(view, rows))
        return;

    qsort(view->rows, view->rows_n, sizeof(*view->rows), compare_rows);
    view->rows_shown = MIN(view->rows_n, rows);
    while (view->rows_shown > 1 && !fits(view, rows))
        view->rows_shown--;
}

char *glbp_top_status(const json_t *status, bool colour, size_t rows)
{
    struct view view = whole_view(status);
    if (!fits(&view, rows + 1)) /* the empty line at the end need not fit */
        shorten(&view, rows - rows / EVENTS_SHARE);
    char *text = format_view(&view, colour);
    free(view.rows);
    return text;
}
