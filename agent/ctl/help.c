/* The texts of glbpctl's help. glbpctl(8) and the shell completions list the same commands. */
#include "agent/ctl/help.h"

#include <stdcountof.h>
#include <string.h>

#include "agent/base/paths.h"
#include "agent/modes/handover/service.h"

#define USAGE_WIDTH 27 /* of the list's first column */
#define GUESSES_MAX 2

/* One way to call a command. The details and the example are in a command's first form. */
struct form {
    const char *usage; /* begins with the command's name */
    const char *summary, *details, *example;
    const char *guesses[GUESSES_MAX]; /* other words for the command; never accepted */
};

static const struct form forms[] = {
    {.usage = "status [--brief | --json]",
     .guesses = {"leader"},
     .summary = "show this node's state, checks, members and gateways",
     .details = "Shows each group as this agent sees it: the leader, this gateway's weight and\n"
                "checks, the other agents, the pool, and any warnings. --brief prints one line\n"
                "per group, and --json prints the object of GET /status.\n",
     .example = "  glbpctl status --brief\n"},
    {.usage = "top",
     .summary = "show a live view of the cluster",
     .details = "Shows the gateways and the latest events, and keeps them up to date, even while\n"
                "the agent restarts. If not all gateways fit on the screen, those in trouble come\n"
                "first, and a line counts the rest. Press q to quit.\n",
     .example = "  glbpctl top\n"},
    {.usage = "pool [GROUP] [--json]",
     .summary = "list the gateways as clients see them",
     .details = "Lists the gateways of a group with their states, weights and URLs. Without GROUP\n"
                "it shows the first group, and names the others on stderr. --json prints only\n"
                "the object of GET /pool.\n",
     .example = "  glbpctl pool web\n"},
    {.usage = "members [--json]",
     .summary = "list the other agents",
     .details = "Lists the other agents that this one knows, in every group. If one is missing or\n"
                "silent, glbpctl doctor looks for the cause.\n",
     .example = "  glbpctl members\n"},
    {.usage = "events [-f] [-n N] [--json]",
     .guesses = {"logs", "log"},
     .summary = "print recent events and older incidents; -f: follow",
     .details =
         "Prints the last 1000 events, after up to 500 older incidents such as outages and\n"
         "elections. A note on stderr says when they begin. -n prints only the last N\n"
         "events (at most 1000), -f follows new ones, and --json prints one object per line,\n"
         "without the note.\n",
     .example = "  glbpctl events -f -n 20\n"},
    {.usage = "drain GROUP|all [--wait]",
     .guesses = {"maintenance", "disable"},
     .summary = "take this gateway out of rotation, unless it is the last",
     .details =
         "Takes this host's gateway out of rotation, unless it is the last one. The drain\n"
         "lasts until glbpctl undrain, even across restarts. --wait[=SECONDS] returns once\n"
         "all agents and clients have the change, or fails after SECONDS (default 60).\n"
         "\n"
         "The service glbpd-drain@UNIT adds --unit. The command then drains only if systemd\n"
         "is about to stop UNIT, and drains and waits only while the gateway is healthy.\n",
     .example =
         "  glbpctl drain web --wait && systemctl restart bff && glbpctl undrain web --wait\n"},
    {.usage = "drain GROUP|all [--wait] --unit UNIT",
     .summary = "the same, if systemd is about to stop UNIT"},
    {.usage = "undrain GROUP|all [--wait]",
     .guesses = {"enable"},
     .summary = "put it back into rotation",
     .details =
         "Clears a drain, so that this host's gateway gets traffic while its checks pass.\n"
         "--wait[=SECONDS] returns once it is healthy and all agents and clients have the\n"
         "change, or fails after SECONDS (default 60).\n"
         "\n"
         "The service glbpd-drain@UNIT adds --unit. The command then clears only the drains\n"
         "that drain --unit has set for UNIT.\n",
     .example = "  glbpctl undrain web --wait\n"},
    {.usage = "undrain GROUP|all --unit UNIT", .summary = "clear only what drain --unit has set"},
    {.usage = "weight GROUP N",
     .summary = "set the weight of this gateway while it is healthy",
     .details = "Sets the weight of this host's gateway while its checks pass. Traffic is shared\n"
                "in proportion to the weights. N is at most the configured weight, by default\n"
                "100. The weight persists across restarts, until \"auto\" clears it.\n",
     .example = "  glbpctl weight web 50      # half the traffic of a gateway with weight 100\n"
                "  glbpctl weight web auto\n"},
    {.usage = "weight GROUP auto", .summary = "clear a manual weight"},
    {.usage = "resign GROUP",
     .guesses = {"failover"},
     .summary = "hand leadership (the AVG role) to the standby",
     .details =
         "Hands leadership (the AVG role) to the standby. Run it on the leader. The gateway\n"
         "stays in rotation; glbpctl drain takes it out.\n",
     .example = "  glbpctl resign web\n"},
    {.usage = "forget NODE",
     .summary = "remove a dead host from the pool; run it on the leader",
     .details =
         "Removes a host from the pool without waiting for timeout_ms. Its agent must be\n"
         "silent and its gateway down. Run it on the leader; glbpctl evict works anywhere.\n",
     .example = "  glbpctl forget bff-3\n"},
    {.usage = "evict NODE",
     .guesses = {"remove"},
     .summary = "force a gateway whose agent is gone out of the pool",
     .details =
         "Removes a gateway whose agent is gone from the pool, even if it still responds or\n"
         "is the last one. Run it on any host. The gateway rejoins when its agent returns.\n",
     .example = "  glbpctl evict bff-3\n"},
    {.usage = "reload",
     .summary = "reload the configuration",
     .details = "Makes the agent read its configuration again, and lists what changed and what\n"
                "needs a restart. If the file has an error, nothing changes.\n",
     .example = "  glbpctl reload\n"},
    {.usage = "doctor [URL --origin ORIGIN]",
     .summary = "diagnose this host; also the pool at URL, as a browser would",
     .details = "Looks for problems on this host and in its cluster, and says how to fix each.\n"
                "If http.url is set, it requests this host's public URLs too. Given the URL of a\n"
                "pool, it requests all gateways as a page at ORIGIN would, which also tests CORS.\n"
                "It also fetches that page, and notes what its Content-Security-Policy blocks.\n"
                "It trusts the system's CAs, and those in the setting ca of this host's checks.\n"
                "Exits with 1 if it finds a problem. A line that begins with \"note:\" is none.\n",
     .example = "  glbpctl doctor\n"
                "  glbpctl doctor https://bff-1.shop.example.com/pool/web --origin "
                "https://shop.example.com\n"},
    {.usage = "check-config FILE",
     .guesses = {"validate", "check"},
     .summary = "validate a configuration file; needs no agent",
     .details =
         "Validates a configuration file and its key files, and prints every error with its\n"
         "line. The installed file is read as the service would read it. Needs no agent.\n",
     .example = "  glbpctl check-config " GLBP_CONFIG_PATH "\n"},
    {.usage = "forward [FILE]",
     .summary = "run the forwarder for the configured virtual addresses",
     .details = "Runs the forwarder, which keeps the virtual addresses of groups[].addresses on\n"
                "healthy hosts. It needs root, and is normally started by the glbpd-forward\n"
                "service. FILE defaults to " GLBP_CONFIG_PATH ". --cleanup removes its\n"
                "routes and rules, and restores the ARP settings. Run that before you stop the\n"
                "agent, which tells the other hosts to stop relaying connections to this one.\n",
     .example = "  systemctl stop glbpd-forward && glbpctl forward --cleanup\n"},
    {.usage = "forward --cleanup",
     .summary = "remove its routes and rules, and restore the ARP settings"},
    {.usage = "handover [--pid-file FILE]",
     .guesses = {"nginx"},
     .summary = "reload nginx when this gateway leaves the rotation",
     .details = "Reloads nginx when this host's gateway fails or is drained while another is in\n"
                "rotation. Open pages then move to other hosts, and repeat no request. It needs\n"
                "CAP_KILL, and is normally started by the glbpd-handover service. FILE is nginx's\n"
                "PID file, by default " GLBP_NGINX_PID_FILE ".\n",
     .example = "  glbpctl handover --pid-file /usr/local/nginx/logs/nginx.pid\n"},
    {.usage =
         "apply GROUP (--one LABEL | --all LABEL | --self) [--turn 10] [--every 60] [--ttl 0]\n"
         "      PROGRAM [ARG...]",
     .summary = "keep a floating IP, DNS records or a route on healthy hosts",
     .details = "Keeps an entry, such as a floating IP, DNS records or a route, on healthy hosts.\n"
                "Run it on every host. It calls \"PROGRAM get\" to read the entry, and\n"
                "\"PROGRAM set VALUE...\" if the entry is wrong. A host's value is its LABEL in\n"
                "groups[].labels.\n"
                "\n"
                "  --one LABEL      the entry is the value of one host\n"
                "  --all LABEL      the entry has the values of all hosts in rotation\n"
                "  --self           the entry belongs to this host, and is \"in\" or \"out\"\n"
                "  --turn SECONDS   how long a host gets to repair it before the next one tries\n"
                "  --every SECONDS  the longest pause between reads\n"
                "  --ttl SECONDS    how long clients cache it\n",
     .example = "  glbpctl apply web --all ip --ttl 30 /usr/share/glbpd/recipes/dns-records\n"},
    {.usage = "notify [--] PROGRAM [ARG...]",
     .summary = "run PROGRAM when the leader or a gateway's state changes",
     .details =
         "Runs PROGRAM for each change, with three more arguments: the event, the group and\n"
         "a node. The glbpd-notify service does this for /etc/glbpd/notify.\n"
         "\n"
         "  leads, follows      this node became the leader, or stopped being it\n"
         "  in, out             the node's gateway entered or left rotation\n"
         "  degraded, restored  no gateway has weight any more, or one has it again\n"
         "  panic, panic_ended  panic mode keeps failed gateways in rotation, or has ended\n"
         "\n"
         "Only the leader reports the last six. For \"out\", $GLBP_GATEWAY_STATE is\n"
         "\"draining\" or \"down\"; a gateway that is removed from the pool counts as down.\n"
         "For \"in\", $GLBP_GATEWAY_PREVIOUS_STATE is the state with which the gateway left,\n"
         "and may be empty if it is new or had been removed.\n",
     .example = "  glbpctl notify -- /bin/sh -c 'echo \"$3 is $1: $GLBP_GATEWAY_STATE\"' hook\n"},
    {.usage = "genkey FILE",
     .summary = "generate a key for auth.keys; needs no agent",
     .details =
         "Writes a new random key to FILE, and never overwrites one. Copy the file to every\n"
         "host, and name it in auth.keys. Needs no agent.\n",
     .example = "  glbpctl genkey /etc/glbpd/key\n"},
    {.usage = "version",
     .summary = "print the versions of glbpctl and the agent",
     .details = "Prints the version of glbpctl, and the version, socket and node of the agent.\n",
     .example = "  glbpctl version\n"},
    {.usage = "help [COMMAND]", .summary = "explain a command, with an example"},
};

#define FORMS_N countof(forms)

static bool belongs_to(const struct form *form, const char *command)
{
    size_t len = strcspn(form->usage, " ");
    return strlen(command) == len && strncmp(form->usage, command, len) == 0;
}

/* The summary goes on a line of its own if the usage leaves no room for it. */
static void list_form(FILE *out, const struct form *form)
{
    bool fits = strlen(form->usage) <= USAGE_WIDTH;
    if (!fits)
        fprintf(out, "  %s\n", form->usage);
    fprintf(out, "  %-*s %s\n", USAGE_WIDTH, fits ? form->usage : "", form->summary);
}

void glbp_help_overview(FILE *out)
{
    fputs("glbpctl [-s SOCKET] COMMAND\n\n", out);
    for (size_t i = 0; i < FORMS_N; i++)
        list_form(out, &forms[i]);
    fprintf(out,
            "\n"
            "A drain or manual weight persists across restarts. --wait[=SECONDS] returns once all\n"
            "agents and clients have the change, or fails after SECONDS (default 60).\n"
            "GROUP is a name or ID. SOCKET defaults to $GLBPD_CONTROL, then %s.\n"
            "Exit codes: 0 success, 1 failure, 2 usage error, 3 agent not reachable.\n",
            glbp_paths_default()->control);
}

void glbp_help_summary(FILE *out, const char *command)
{
    for (size_t i = 0; i < FORMS_N; i++) {
        if (belongs_to(&forms[i], command))
            list_form(out, &forms[i]);
    }
}

void glbp_help_suggest(FILE *out, const char *word)
{
    for (size_t i = 0; i < FORMS_N; i++)
        for (size_t k = 0; k < GUESSES_MAX && forms[i].guesses[k] != NULL; k++)
            if (strcmp(forms[i].guesses[k], word) == 0) {
                fputs("Did you mean this one?\n", out);
                list_form(out, &forms[i]);
            }
}

void glbp_help_command(FILE *out, const char *command)
{
    const struct form *first = NULL;
    for (size_t i = 0; i < FORMS_N; i++) {
        if (!belongs_to(&forms[i], command))
            continue;
        fprintf(out, "%s glbpctl %s\n", first == NULL ? "usage:" : "      ", forms[i].usage);
        if (first == NULL)
            first = &forms[i];
    }
    if (first != NULL && first->details != NULL)
        fprintf(out, "\n%s\nExample:\n%s", first->details, first->example);
}
