/* Notifies systemd of the service's state (sd_notify(3)). Does nothing without $NOTIFY_SOCKET. */
#ifndef GLBP_SERVICE_H
#define GLBP_SERVICE_H

void glbp_service_ready(void);
void glbp_service_stopping(void);

/* Resets the watchdog. Call it only from the protocol loop, so that a hung loop is detected. */
void glbp_service_alive(void);

#endif
