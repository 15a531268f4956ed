/* Asks systemctl about a service. */
#ifndef GLBP_CTL_SYSTEMCTL_H
#define GLBP_CTL_SYSTEMCTL_H

enum glbp_service_state {
    GLBP_SERVICE_UNKNOWN, /* systemctl failed; the reason has been printed */
    GLBP_SERVICE_NOT_FOUND,
    GLBP_SERVICE_STOP_QUEUED, /* it still runs, and has a stop or restart job */
    GLBP_SERVICE_OTHER,       /* it keeps running, or does not run */
};

/* `unit` is a whole name, such as "bff.service", or an alias. */
enum glbp_service_state glbp_systemctl_state(const char *unit);

#endif
