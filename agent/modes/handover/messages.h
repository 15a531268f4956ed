/* What the handover service and its agent tell each other. Pure. */
#ifndef GLBP_HANDOVER_MESSAGES_H
#define GLBP_HANDOVER_MESSAGES_H

#include <jansson.h>
#include <stdint.h>

#define GLBP_HANDOVER_DETAIL_SIZE 200

/* Whether the service can reload nginx. The numbers cross the control socket. */
enum glbp_nginx_state {
    GLBP_NGINX_READY,
    GLBP_NGINX_CROWDED,      /* it can, but old workers are piling up (rule H6) */
    GLBP_NGINX_FULL,         /* it does so only for a drain (rule H6) */
    GLBP_NGINX_UNCONFIRMED,  /* the last reload has not replaced the workers (rule H4) */
    GLBP_NGINX_INACCESSIBLE, /* the service may not read the PID file, or signal the master */
    GLBP_NGINX_ABSENT,       /* the PID file names no master process, or one without workers */
    GLBP_NGINX_STATES,
};

struct glbp_handover_report {
    enum glbp_nginx_state state;
    char detail[GLBP_HANDOVER_DETAIL_SIZE]; /* the cause of the last two states */
    uint64_t confirmed;                     /* the newest request for which nginx has reloaded */
    uint32_t old_workers;
    uint32_t master_pid; /* 0 without an nginx */
    bool exiting;        /* the service was told to stop */
};

struct glbp_handover_request {
    uint64_t number; /* grows with each request, even across agents; 0 if no reload is due */
    bool for_drain;
};

/* The encoders return a new reference, or NULL if out of memory. The decoders return false, and
 * leave *ret unchanged, if `json` is NULL or invalid. */
json_t *glbp_handover_report_encode(const struct glbp_handover_report *report);
bool glbp_handover_report_decode(const json_t *json, struct glbp_handover_report *ret);
json_t *glbp_handover_request_encode(const struct glbp_handover_request *request);
bool glbp_handover_request_decode(const json_t *json, struct glbp_handover_request *ret);

#endif
