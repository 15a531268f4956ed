#include "agent/ctl/wait.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/base/clock.h"
#include "agent/ctl/words.h"

#define POLL_US   100000
#define CACHED_MS 2000 /* so long caches serve a pool, see docs/http.md */

static bool is_named(const json_t *group, const char *word)
{
    char id[GLBP_WORDS_SIZE];
    snprintf(id, sizeof(id), "%" JSON_INTEGER_FORMAT, glbp_words_number(group, "id"));
    return strcmp(word, "all") == 0 || glbp_words_is(group, "name", word) || strcmp(word, id) == 0;
}

/* What this agent's own pool says of its gateway; NULL: what it should. */
static const char *missing_here(const json_t *group, const char *node, bool drained)
{
    const json_t *gateway;
    size_t i;
    json_array_foreach(json_object_get(group, "gateways"), i, gateway)
    {
        if (!glbp_words_is(gateway, "node", node))
            continue;
        if ((glbp_words_number(gateway, "weight") == 0) == drained)
            return NULL;
        if (glbp_words_is(gateway, "state", "draining"))
            return drained ? "no other gateway serves, so this one keeps its traffic"
                           : "the gateway still drains";
        return drained ? "the pool does not say it yet" : "the gateway is down, see its checks";
    }
    return drained ? NULL : "the gateway is not in the pool yet";
}

/* Agents with equal stamps have equal pools. */
static const char *with_another_pool(const json_t *group)
{
    const json_t *member;
    size_t i;
    json_array_foreach(json_object_get(group, "members"), i, member)
    {
        if (glbp_words_yes(member, "alive") &&
            !glbp_words_is(member, "stamp", glbp_words_text(group, "stamp")))
            return glbp_words_text(member, "node");
    }
    return NULL;
}

bool glbp_wait_is_over(const json_t *status, const char *word, bool drained, char *ret_why)
{
    const json_t *group;
    size_t i;
    json_array_foreach(json_object_get(status, "groups"), i, group)
    {
        const char *name = glbp_words_text(group, "name"), *why, *node;
        if (!is_named(group, word))
            continue;
        why = missing_here(group, glbp_words_text(status, "node"), drained);
        node = with_another_pool(group);
        if (why == NULL && node == NULL)
            continue;
        if (why != NULL)
            snprintf(ret_why, GLBP_WAIT_WHY_SIZE, "group %s: %s", name, why);
        else
            snprintf(ret_why, GLBP_WAIT_WHY_SIZE, "group %s: %s has another pool", name, node);
        return false;
    }
    return true;
}

/* A page waits for up to 1.25 x refresh_ms between two looks at the pool. What it sees may come out
 * of a cache. */
static json_int_t reading_ms(const json_t *status, const char *word)
{
    const json_t *group;
    json_int_t ms = 0;
    size_t i;
    json_array_foreach(json_object_get(status, "groups"), i, group)
    {
        json_int_t refresh_ms = glbp_words_number(group, "refresh_ms");
        if (is_named(group, word) && refresh_ms * 5 / 4 > ms)
            ms = refresh_ms * 5 / 4;
    }
    return ms + CACHED_MS;
}

enum glbp_ctl_exit glbp_wait(const char *socket, const char *group, bool drained, unsigned limit_s)
{
    uint64_t begun_ms = glbp_clock_mono_ms();
    char why[GLBP_WAIT_WHY_SIZE];
    json_int_t read_ms = 0;
    for (bool over = false; !over;) {
        json_t *status = NULL;
        enum glbp_ctl_exit result =
            glbp_ctl_ask(socket, json_pack("{ss}", "cmd", "status"), &status);
        if (result != GLBP_CTL_DONE)
            return result;
        over = glbp_wait_is_over(status, group, drained, why);
        read_ms = reading_ms(status, group);
        json_decref(status);
        if (!over && glbp_clock_mono_ms() - begun_ms >= 1000ULL * limit_s) {
            fprintf(stderr,
                    "glbpctl: not so after %u s: %s; the command stands until you take it back\n",
                    limit_s, why);
            return GLBP_CTL_REFUSED;
        }
        if (over) {
            printf("all agents know it; pages read it within %.1f s\n", (double)read_ms / 1000);
            fflush(stdout);
        }
        usleep(over ? (useconds_t)read_ms * 1000 : POLL_US);
    }
    printf("all agents and pages know it, after %.1f s\n",
           (double)(glbp_clock_mono_ms() - begun_ms) / 1000);
    return GLBP_CTL_DONE;
}
