/*
 * A check is blind if it has no verdict because it cannot run: its file or CA file is unreadable,
 * or its name has never resolved. That may last forever, so the group waits for it only where no
 * other check can take its place. Checks thread only.
 */
#ifndef GLBP_CHECK_BLIND_H
#define GLBP_CHECK_BLIND_H

#include "agent/check/check.h"

/* What the blind checks of a group leave unknown. */
struct glbp_blind {
    uint32_t checks_n;
    bool gateway;          /* no other check tests the gateway itself */
    bool drain_file;       /* one may exist unseen */
    bool maintenance_file; /* likewise, for a file that lowers the weight */
    bool failure;          /* one of them was down before a reload changed its request */
};

/* `checks` are those of `section`, in its order. */
struct glbp_blind glbp_blind_survey(const struct glbp_group_section *section,
                                    struct glbp_check *const *checks);

/* Of the penalties that are held over a reload, clears those that no blind check may have taken
 * over. Call it once all other checks have verdicts. */
void glbp_blind_release(const struct glbp_blind *blind, struct glbp_health *ceiling);

#endif
