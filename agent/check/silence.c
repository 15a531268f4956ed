/* Tells a server that responds late from one that does not respond. */
#include "agent/check/silence.h"

#define SERVER_ERROR 500

/* How long a late request stays open before the next one replaces it. drain --wait needs 10 s of
 * silence, and then waits about 8 s for the clients. A response during either must still arrive. */
#define LATE_MS 20000

static void on_late_response(void *ctx, const struct glbp_request_result *response)
{
    struct glbp_silence *silence = ctx;
    silence->late = NULL;

    /* Clients leave a gateway whose late responses are errors, such as those of a proxy that has
     * given up, or of a BFF that has waited in vain for its database. */
    if (response->outcome == GLBP_OUTCOME_ANSWERED && response->status < SERVER_ERROR)
        silence->since_ms = 0;
}

void glbp_silence_keep(struct glbp_silence *silence, struct glbp_check_request *request,
                       uint64_t now_ms)
{
    if (silence->late != NULL && now_ms - silence->late_since_ms < LATE_MS) {
        glbp_request_cancel(request);
        return;
    }

    glbp_request_cancel(silence->late);
    glbp_request_set_callback(request, on_late_response, silence);
    silence->late = request;
    silence->late_since_ms = now_ms;
}

void glbp_silence_extend(struct glbp_silence *silence, uint64_t now_ms)
{
    if (silence->since_ms == 0)
        silence->since_ms = now_ms;
}

void glbp_silence_end(struct glbp_silence *silence)
{
    glbp_request_cancel(silence->late);
    *silence = (struct glbp_silence){.late = NULL};
}

uint64_t glbp_silence_ms(const struct glbp_silence *silence, uint64_t now_ms)
{
    return silence->since_ms == 0 ? 0 : now_ms - silence->since_ms;
}
