/* Injects and reverts individual faults. Only the scheduler in faults.c calls these. */
#ifndef GLBP_SIM_FAULT_H
#define GLBP_SIM_FAULT_H

#include "tests/protocol/sim/faults.h"

/* The _begin functions return false if there is nothing to revert later: the fault ends by itself,
 * or found no suitable host. */
bool sim_fault_net_begin(struct sim_faults *faults, struct sim_fault *fault);
void sim_fault_net_end(struct sim_faults *faults, struct sim_fault *fault);
bool sim_fault_host_begin(struct sim_faults *faults, struct sim_fault *fault);
void sim_fault_host_end(struct sim_faults *faults, struct sim_fault *fault);

/* Fully restores a host: agent, gateway and interface up, normal weight, and no drain. */
void sim_fault_revive(struct sim_host *host);

#endif
