/* The network commands of a script. A cut is `a>b` for one direction or `a|b` for both, and either
 * side may be a list such as `a,b`. */
#include <stdio.h>
#include <string.h>

#include "tests/protocol/scenario/scenario.h"

static void flag_hosts(struct scenario *scenario, char *list, bool *ret_flags)
{
    char *state = NULL;
    memset(ret_flags, 0, GLBP_MEMBERS_MAX * sizeof(ret_flags[0]));
    for (char *label = strtok_r(list, ",", &state); label; label = strtok_r(NULL, ",", &state)) {
        if (strcmp(label, "*") != 0) {
            ret_flags[scenario_host(scenario, label)->index] = true;
            continue;
        }
        for (size_t i = 0; i < scenario->world->hosts_n; i++)
            ret_flags[i] = true;
    }
}

/* Cuts or heals the links that one argument describes. */
static void change(struct scenario *scenario, const char *word, bool cut)
{
    static bool left[GLBP_MEMBERS_MAX], right[GLBP_MEMBERS_MAX];
    struct sim_world *world = scenario->world;
    char sides[256];
    snprintf(sides, sizeof(sides), "%s", word);
    char *middle = strpbrk(sides, "|>");
    if (!middle)
        scenario_error(scenario, "a cut is a>b or a|b, not \"%s\"", word);
    bool both = *middle == '|';
    *middle = '\0';
    flag_hosts(scenario, sides, left);
    flag_hosts(scenario, middle + 1, right);
    for (size_t i = 0; i < world->hosts_n; i++) {
        for (size_t k = 0; k < world->hosts_n; k++) {
            if (i != k && left[i] && right[k]) {
                sim_net_cut(world, i, k, false, cut);
                if (both)
                    sim_net_cut(world, k, i, false, cut);
            }
        }
    }
}

static void cut_or_heal(struct scenario *scenario, char **words, size_t n, bool cut)
{
    if (n == 1 && !cut)
        sim_net_heal(scenario->world);
    for (size_t i = 1; i < n; i++)
        change(scenario, words[i], cut);
}

/* All recorded datagrams of one node arrive again at another. */
static void replay(struct scenario *scenario, const char *from, const char *to)
{
    struct sim_net *net = &scenario->world->net;
    uint32_t sender = scenario_host(scenario, from)->index;
    uint32_t receiver = scenario_host(scenario, to)->index;
    for (size_t i = 0; i < net->recorded_n; i++) {
        if (net->recorded[i]->from == sender)
            sim_net_replay(scenario->world, net->recorded[i], receiver);
    }
}

bool scenario_network(struct scenario *scenario, char **words, size_t n)
{
    struct sim_net *net = &scenario->world->net;
    const char *value = n > 1 ? words[1] : "";
    if (strcmp(words[0], "cut") == 0)
        cut_or_heal(scenario, words, n, true);
    else if (strcmp(words[0], "heal") == 0)
        cut_or_heal(scenario, words, n, false);
    else if (strcmp(words[0], "loss") == 0)
        net->loss_permille = (uint16_t)(10 * scenario_number(scenario, value));
    else if (strcmp(words[0], "jitter") == 0)
        net->jitter_ms = (uint32_t)scenario_number(scenario, value);
    else if (strcmp(words[0], "record") == 0)
        net->record_max = strcmp(value, "off") == 0 ? 0 : 100000;
    else if (strcmp(words[0], "replay") == 0 && n == 3)
        replay(scenario, words[1], words[2]);
    else
        return false;
    return true;
}
