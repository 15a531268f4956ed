/* glbp-sim: the simulator's command line. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/protocol/sim/workers.h"

#define SEEDS_MAX 10000

static const char usage[] =
    "usage: glbp-sim [--seed N | --seeds A..B | --file FILE] [options]\n"
    "  --seed N        one seed\n"
    "  --seeds A..B    all of them; default 1..100\n"
    "  --file FILE     the seeds of a file: a number and its options on each line; # comments\n"
    "  --minutes N     simulated, of each seed (10)\n"
    "  --nodes N       2..200 (by the seed: 2..50)\n"
    "  --timers H/D    hello and hold in ms (by the seed)\n"
    "  --class NAME    any, oneways, partial, long, heal, handover, unlisted or names\n"
    "                  (by the seed), or busy\n"
    "  --faults A,B    only these kinds (by the seed)\n"
    "  --jobs N        processes, 1..64 (1)\n"
    "  --budget S      starts no seed after S seconds\n"
    "  --progress S    prints the progress every S seconds\n"
    "  --hash          runs each seed twice and prints the hash of all that happened\n"
    "  --verbose       the trace of each run: faults and events\n"
    "  --packets       like --verbose, with every datagram sent\n"
    "exit codes: 0 all invariants held, 1 one did not, 2 usage\n";

[[noreturn]] static void usage_error(const char *what, const char *value)
{
    fprintf(stderr, "glbp-sim: %s: %s\n%s", what, value, usage);
    exit(2);
}

static uint64_t number(const char *option, const char *text, uint64_t low, uint64_t high)
{
    char *end;
    uint64_t value = text ? strtoull(text, &end, 10) : 0;
    if (!text || end == text || *end || value < low || value > high)
        usage_error(option, text ? text : "needs a number");
    return value;
}

static void range(const char *text, struct sim_batch *batch)
{
    const char *dots = text ? strstr(text, "..") : NULL;
    char low[32];
    if (!dots || (size_t)(dots - text) >= sizeof(low))
        usage_error("--seeds", text ? text : "needs A..B");
    snprintf(low, sizeof(low), "%.*s", (int)(dots - text), text);
    batch->first = number("--seeds", low, 0, UINT64_MAX / 2);
    batch->last = number("--seeds", dots + 2, batch->first, UINT64_MAX / 2);
}

static void timers(const char *text, struct sim_options *options)
{
    const char *slash = text ? strchr(text, '/') : NULL;
    char hello[32];
    if (!slash || (size_t)(slash - text) >= sizeof(hello))
        usage_error("--timers", text ? text : "needs HELLO/HOLD");
    snprintf(hello, sizeof(hello), "%.*s", (int)(slash - text), text);
    options->hello_ms = (uint32_t)number("--timers", hello, 50, 60000);
    options->hold_ms =
        (uint32_t)number("--timers", slash + 1, 3 * (uint64_t)options->hello_ms, 600000);
}

static enum sim_class class_named(const char *text)
{
    int class = 0;
    while (class < SIM_CLASS_COUNT &&
           (!text || strcmp(text, sim_class_name((enum sim_class)class)) != 0))
        class++;
    if (class == SIM_CLASS_COUNT)
        usage_error("--class", text ? text : "needs a name");
    return (enum sim_class)class;
}

static uint64_t kinds(const char *text)
{
    char list[512], *state = NULL;
    uint64_t mask = 0;
    snprintf(list, sizeof(list), "%s", text ? text : "");
    for (char *name = strtok_r(list, ",", &state); name; name = strtok_r(NULL, ",", &state)) {
        int kind = 0;
        while (kind < SIM_FAULT_KINDS &&
               strcmp(name, sim_fault_name((enum sim_fault_kind)kind)) != 0)
            kind++;
        if (kind == SIM_FAULT_KINDS)
            usage_error("no such fault", name);
        mask |= SIM_FAULT_BIT(kind);
    }
    if (mask == 0)
        usage_error("--faults", "needs names");
    return mask;
}

/* Parses an option that changes what a seed does, and records it for the command that reproduces a
 * failure. Returns false for any other option. */
static bool take_for_case(struct sim_case *target, const char *option, const char *value)
{
    struct sim_options *options = &target->options;
    if (strcmp(option, "--minutes") == 0)
        options->minutes = (uint32_t)number(option, value, 1, 1000000);
    else if (strcmp(option, "--nodes") == 0)
        options->nodes = (uint32_t)number(option, value, 2, 200);
    else if (strcmp(option, "--faults") == 0)
        options->kinds = kinds(value);
    else if (strcmp(option, "--timers") == 0)
        timers(value, options);
    else if (strcmp(option, "--class") == 0)
        options->class = class_named(value);
    else
        return false;

    size_t len = strlen(target->arguments);
    snprintf(target->arguments + len, sizeof(target->arguments) - len, " %s %s", option, value);
    return true;
}

/* Parses a line such as "13 --timers 100/350 # a note". Returns false if it has no seed. */
static bool take_line(struct sim_case *target, char *line)
{
    char *state = NULL;
    line[strcspn(line, "#\n")] = '\0';
    const char *word = strtok_r(line, " ", &state);
    if (!word)
        return false;

    target->options.seed = number("not a seed", word, 0, UINT64_MAX / 2);
    while ((word = strtok_r(NULL, " ", &state)) != NULL) {
        if (!take_for_case(target, word, strtok_r(NULL, " ", &state)))
            usage_error("not an option of a seed", word);
    }
    return true;
}

/* Reads the seeds of batch->path. The options on a line override those of the command line. */
static void read_cases(struct sim_batch *batch)
{
    static struct sim_case cases[SEEDS_MAX];
    FILE *file = fopen(batch->path, "r");
    size_t n = 0;
    if (!file)
        usage_error("cannot read", batch->path);
    char line[512];
    while (n < SEEDS_MAX && fgets(line, sizeof(line), file)) {
        cases[n] = batch->common;
        if (take_line(&cases[n], line))
            n++;
    }
    fclose(file);
    if (n == 0)
        usage_error("no seed in", batch->path);
    batch->cases = cases;
    batch->first = 0;
    batch->last = n - 1;
}

static const char *path_of(const char *text)
{
    if (!text)
        usage_error("--file", "needs a path");
    return text;
}

/* Parses an option with a value. Returns the number of arguments used, or 0 for any other. */
static int take(struct sim_batch *batch, const char *option, const char *value)
{
    if (strcmp(option, "--seed") == 0)
        batch->first = batch->last = number(option, value, 0, UINT64_MAX / 2);
    else if (strcmp(option, "--seeds") == 0)
        range(value, batch);
    else if (strcmp(option, "--file") == 0)
        batch->path = path_of(value);
    else if (strcmp(option, "--jobs") == 0)
        batch->jobs = (uint32_t)number(option, value, 1, 64);
    else if (strcmp(option, "--budget") == 0)
        batch->budget_s = (uint32_t)number(option, value, 1, 1000000);
    else if (strcmp(option, "--progress") == 0)
        batch->progress_s = (uint32_t)number(option, value, 1, 100000);
    else if (!take_for_case(&batch->common, option, value))
        return 0;
    return 2;
}

static void print_totals(const struct sim_totals *totals)
{
    double simulated_s = (double)totals->simulated_ms / 1000;
    double cpu_s = totals->cpu_seconds > 0.001 ? totals->cpu_seconds : 0.001;
    printf("%" PRIu64 " seeds, %.1f simulated hours, %.1f s: %.0f x real time and %.0f steps/s a "
           "core, %" PRIu64 " datagrams delivered, %" PRIu64 " failures\n",
           totals->seeds, simulated_s / 3600, totals->seconds, simulated_s / cpu_s,
           (double)totals->steps / cpu_s, totals->delivered, totals->failures);
}

int main(int argc, char **argv)
{
    struct sim_batch batch = {.first = 1, .last = 100, .jobs = 1, .command = argv[0]};
    batch.common.options.minutes = 10;
    batch.common.options.class = SIM_CLASS_COUNT;
    for (int i = 1; i < argc;) {
        const char *value = i + 1 < argc ? argv[i + 1] : NULL;
        int words = take(&batch, argv[i], value);
        if (words == 0 && strcmp(argv[i], "--hash") == 0)
            batch.print_hash = true;
        else if (words == 0 && strcmp(argv[i], "--verbose") == 0)
            batch.common.options.verbose = true;
        else if (words == 0 && strcmp(argv[i], "--packets") == 0)
            batch.common.options.verbose = batch.common.options.packets = true;
        else if (words == 0)
            usage_error("unknown option", argv[i]);
        i += words ? words : 1;
    }
    if (batch.print_hash)
        batch.common.options.verbose = false;
    if (batch.path)
        read_cases(&batch);
    struct sim_totals totals;
    sim_batch_run(&batch, &totals);
    print_totals(&totals);
    return totals.failures > 0 ? 1 : 0;
}
