/* Runs the program nft and waits for it. On failure, each function fills ret_error, which has
 * GLBP_NFT_ERROR_SIZE bytes. */
#ifndef GLBP_FORWARD_NFT_H
#define GLBP_FORWARD_NFT_H

#include "agent/base/program.h"
#include "agent/modes/forward/ruleset.h"

#define GLBP_NFT_ERROR_SIZE GLBP_PROGRAM_TEXT_SIZE

enum glbp_nft_result {
    GLBP_NFT_OK,
    GLBP_NFT_REFUSED,    /* nft has exited with an error, or crashed */
    GLBP_NFT_UNFINISHED, /* it did not start, timed out or was killed */
};

/* Writes the rules of n groups in one transaction. If one is written from scratch, that also
 * deletes the rules of all other groups. With dry_run, the kernel only validates them. */
enum glbp_nft_result glbp_nft_write(const struct glbp_relay *relays, size_t n, bool dry_run,
                                    char *ret_error);

/* Checks that the group's main chain exists. */
bool glbp_nft_exists(uint32_t group_id, bool v4, char *ret_error);

/* Deletes the forwarder's tables, if there are any. */
bool glbp_nft_remove(char *ret_error);

#endif
