#include "agent/modes/forward/nft.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "agent/modes/forward/leftovers.h"
#include "proto/err.h"

#define NFT_TIMEOUT_MS 5000
#define SCRIPTS_MAX    (GLBP_GROUPS_MAX + 1) /* one more for the leftovers */

/* Searches the absolute directories in PATH. */
static bool find_nft(char path[PATH_MAX])
{
    const char *at = getenv("PATH");
    if (at == NULL)
        at = "/usr/sbin:/sbin:/usr/bin";
    while (*at != '\0') {
        size_t len = strcspn(at, ":");
        if (snprintf(path, PATH_MAX, "%.*s/nft", (int)len, at) < PATH_MAX && at[0] == '/' &&
            access(path, X_OK) == 0)
            return true;
        at += len + (at[len] == ':');
    }
    return false;
}

/* nft joins its arguments into one script. */
static enum glbp_nft_result run_nft(char *const *scripts, size_t n, bool dry_run, char *ret_error)
{
    char path[PATH_MAX];
    if (!find_nft(path)) {
        (void)snprintf(ret_error, GLBP_NFT_ERROR_SIZE,
                       "nft is not in PATH; install the package nftables");
        return GLBP_NFT_UNFINISHED;
    }
    char *argv[SCRIPTS_MAX + 3] = {path, "--check"};
    memcpy(argv + (dry_run ? 2 : 1), scripts, n * sizeof(*scripts));
    struct glbp_program program = {.lock = PTHREAD_MUTEX_INITIALIZER};
    char outcome[GLBP_PROGRAM_TEXT_SIZE];
    if (glbp_program_run(&program, argv, NFT_TIMEOUT_MS, true, outcome) == 0)
        return GLBP_NFT_OK;
    memcpy(ret_error, outcome, sizeof(outcome));
    return program.finished ? GLBP_NFT_REFUSED : GLBP_NFT_UNFINISHED;
}

enum glbp_nft_result glbp_nft_write(const struct glbp_relay *relays, size_t n, bool dry_run,
                                    char *ret_error)
{
    GLBP_ASSERT(n > 0 && n <= GLBP_GROUPS_MAX);
    if (!glbp_ruleset_accepts_name(relays[0].link->name)) {
        (void)snprintf(ret_error, GLBP_NFT_ERROR_SIZE,
                       "the interface's name contains a quote, backslash or asterisk; rename it");
        return GLBP_NFT_UNFINISHED;
    }

    char *scripts[SCRIPTS_MAX];
    bool ok = true, from_scratch = false;
    for (size_t i = 0; i < n; i++) {
        scripts[i] = glbp_ruleset_script(&relays[i]);
        ok &= scripts[i] != NULL;
        from_scratch |= relays[i].from_scratch;
    }
    scripts[n] = from_scratch ? glbp_leftovers_script(relays, n) : NULL;
    size_t scripts_n = scripts[n] != NULL ? n + 1 : n;

    enum glbp_nft_result result = GLBP_NFT_UNFINISHED;
    if (ok)
        result = run_nft(scripts, scripts_n, dry_run, ret_error);
    else
        (void)snprintf(ret_error, GLBP_NFT_ERROR_SIZE, "out of memory");
    for (size_t i = 0; i < scripts_n; i++)
        free(scripts[i]);
    return result;
}

bool glbp_nft_exists(uint32_t group_id, bool v4, char *ret_error)
{
    char command[64];
    (void)snprintf(command, sizeof(command), "list chain %s glbpd group%u", v4 ? "ip" : "ip6",
                   group_id);
    char *arguments[] = {"--terse", command};
    return run_nft(arguments, 2, false, ret_error) == GLBP_NFT_OK;
}

bool glbp_nft_remove(char *ret_error)
{
    /* Adding a table first makes deleting it succeed whether or not it existed. */
    char *script = "add table ip glbpd; delete table ip glbpd; "
                   "add table ip6 glbpd; delete table ip6 glbpd";
    char *arp_script = "delete table arp glbpd";
    char ignored[GLBP_NFT_ERROR_SIZE];
    (void)run_nft(&arp_script, 1, false, ignored); /* the kernel may lack the whole family */
    return run_nft(&script, 1, false, ret_error) == GLBP_NFT_OK;
}
