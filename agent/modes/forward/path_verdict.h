/* Rule V15: turns the outcomes of the path test, one per round, into what this host does with
 * other hosts' segments. Pure. */
#ifndef GLBP_FORWARD_PATH_VERDICT_H
#define GLBP_FORWARD_PATH_VERDICT_H

#include "agent/modes/forward/holders.h"

#define GLBP_PATH_FAULT_ROUNDS    3   /* until steering stops; one less if it has never worked */
#define GLBP_PATH_RESET_ROUNDS    10  /* until relaying stops too */
#define GLBP_PATH_RECOVERY_ROUNDS 5   /* until steering resumes; each relapse doubles it */
#define GLBP_PATH_RECOVERY_MAX    320 /* also the number of good rounds that ends the doubling */

/* Zeroed at first. */
struct glbp_path_verdict {
    enum glbp_path_state state; /* with a fault, the host steers nothing */
    bool resets;                /* it resets unknown connections instead of relaying them */
    unsigned good_rounds;       /* these three count consecutive rounds that had an outcome */
    unsigned bad_rounds;
    unsigned lost_rounds;     /* bad rounds in which the relayed SYN did not even arrive */
    unsigned recovery_rounds; /* the good rounds that end the current or latest fault */
};

/* Ends a round. GLBP_PATH_UNTESTED means that the test could not run, and changes nothing. */
void glbp_path_verdict_add(struct glbp_path_verdict *verdict, enum glbp_path_state outcome);

#endif
