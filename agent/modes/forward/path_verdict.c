#include "agent/modes/forward/path_verdict.h"

static void add_success(struct glbp_path_verdict *verdict)
{
    verdict->bad_rounds = 0;
    if (verdict->good_rounds < GLBP_PATH_RECOVERY_MAX)
        verdict->good_rounds++;
    if (!glbp_path_is_fault(verdict->state) || verdict->good_rounds >= verdict->recovery_rounds)
        verdict->state = GLBP_PATH_WORKS;
    if (verdict->good_rounds == GLBP_PATH_RECOVERY_MAX)
        verdict->recovery_rounds = 0;
}

static void add_failure(struct glbp_path_verdict *verdict, enum glbp_path_state cause)
{
    verdict->good_rounds = 0;
    if (verdict->bad_rounds < GLBP_PATH_FAULT_ROUNDS)
        verdict->bad_rounds++;
    if (verdict->bad_rounds < GLBP_PATH_FAULT_ROUNDS - (verdict->state == GLBP_PATH_UNTESTED))
        return;
    bool begins = !glbp_path_is_fault(verdict->state);
    if (begins && verdict->recovery_rounds == 0)
        verdict->recovery_rounds = GLBP_PATH_RECOVERY_ROUNDS;
    else if (begins && verdict->recovery_rounds < GLBP_PATH_RECOVERY_MAX)
        verdict->recovery_rounds *= 2;
    verdict->state = cause;
}

void glbp_path_verdict_add(struct glbp_path_verdict *verdict, enum glbp_path_state outcome)
{
    if (outcome == GLBP_PATH_UNTESTED)
        return;
    if (outcome == GLBP_PATH_WORKS)
        add_success(verdict);
    else
        add_failure(verdict, outcome);
    /* A stateful firewall adopts connections whose SYN it has not seen, so moves still work. */
    if (outcome == GLBP_PATH_WORKS || outcome == GLBP_PATH_STATEFUL)
        verdict->lost_rounds = 0;
    else if (verdict->lost_rounds < GLBP_PATH_RESET_ROUNDS)
        verdict->lost_rounds++;
    verdict->resets = verdict->lost_rounds == GLBP_PATH_RESET_ROUNDS;
}
