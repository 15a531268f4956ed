/* What the agent tells systemd (sd_notify(3)): a line to the socket in $NOTIFY_SOCKET. Without that
 * variable, nothing here does anything. */
#ifndef GLBP_SERVICE_H
#define GLBP_SERVICE_H

void glbp_service_ready(void);
void glbp_service_stopping(void);

/* Feeds the watchdog. From the loop of the protocol only: a loop that hangs must not look alive. */
void glbp_service_alive(void);

#endif
