#include "agent/modes/forward/admission.h"

#include <syslog.h>

#include "agent/modes/forward/netlink.h"

/* A new agent gets this long, plus hold_ms, to find its peers. */
#define DISCOVERY_MS 5000

enum glbp_admission glbp_admission_check(const struct glbp_forward_group *group, uint64_t now_ms)
{
    for (size_t i = 0; i < group->addresses.n; i++) {
        const struct glbp_forward_address *state = &group->states[i];
        if (now_ms >= state->claim_until_ms ||
            glbp_forward_group_claimant(group, &state->claim) != NULL ||
            glbp_netlink_lookup(&state->claim.addr, 0) == GLBP_ROUTE_VIRTUAL)
            continue;
        if (group->current_since_ms == 0 ||
            now_ms < group->current_since_ms + DISCOVERY_MS + group->roster.hold_ms)
            return GLBP_ADMISSION_PENDING;
        char address[GLBP_ADDR_TEXT_SIZE], mac[GLBP_MAC_TEXT_SIZE];
        glbp_addr_text(&state->claim.addr, address);
        glbp_packet_sender_text(&state->claim, mac);
        glbp_log(LOG_ERR, "FORWARD",
                 "%s is in use by another cluster (%s); choose an unused address, or run glbpctl "
                 "doctor if that host should be in this pool",
                 address, mac);
        return GLBP_ADMISSION_REFUSED;
    }
    return GLBP_ADMISSION_GRANTED;
}
