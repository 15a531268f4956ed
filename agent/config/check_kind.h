/* The kinds of health checks. Code that judges a check asks for its traits, not for its kind. */
#ifndef GLBP_CONFIG_CHECK_KIND_H
#define GLBP_CONFIG_CHECK_KIND_H

enum glbp_check_kind { GLBP_CHECK_HTTP, GLBP_CHECK_TCP, GLBP_CHECK_FILE, GLBP_CHECK_EXEC };

struct glbp_check_traits {
    const char *name;  /* as /status shows it */
    bool connects;     /* the target is a server's URL, so the check also measures a latency */
    bool speaks_http;  /* the server's response has a status, and the HTTP settings apply */
    bool runs_program; /* the target is a program, which may test anything */
    bool reads_marker; /* a failure is the operator's command, and no fault of the gateway */
};

struct glbp_check_traits glbp_check_traits(enum glbp_check_kind kind);

#endif
