/* The agent: owns the loop, and is the only caller of glbp_group_step(). */
#ifndef GLBP_AGENT_H
#define GLBP_AGENT_H

#include "agent/config/config.h"

/*
 * Runs the agent on the calling thread until SIGTERM or SIGINT. Takes the reference to `config`.
 * The log must be running. Returns 0 after a clean shutdown, or 1 after logging why startup failed.
 */
int glbp_agent_run(struct glbp_config *config);

#endif
