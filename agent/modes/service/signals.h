/* Lets a service's poll() loop notice that it should exit. */
#ifndef GLBP_SERVICE_SIGNALS_H
#define GLBP_SERVICE_SIGNALS_H

/* Returns a descriptor that becomes readable at SIGTERM, SIGINT or SIGHUP, or -1. Also ignores
 * SIGPIPE. Call it before any thread starts. */
int glbp_signals_watch(void);

#endif
