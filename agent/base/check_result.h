/* What a health check observes besides its verdict. agent/check reports it to agent/diagnose. */
#ifndef GLBP_CHECK_RESULT_H
#define GLBP_CHECK_RESULT_H

#include <stdint.h>

/* Why a request got no response, where that calls for a remedy of its own. */
enum glbp_check_fault {
    GLBP_FAULT_OTHER,
    GLBP_FAULT_TIMEOUT,
    GLBP_FAULT_CERTIFICATE,   /* it failed verification */
    GLBP_FAULT_SOCKET_DENIED, /* the agent's user may not open the check's Unix socket */
    GLBP_FAULT_NO_SUCH_NAME,  /* DNS denies the URL's name, and no earlier address applies */
    GLBP_FAULT_REFUSED,       /* nothing listens there */
    GLBP_FAULT_NO_HANDSHAKE,  /* it connected, but the TLS handshake failed */
    GLBP_FAULT_NO_HTTP,       /* it connected, but got nothing, or something other than HTTP */
};

/* What the handshakes of a tls:// check show. It never changes the check's verdict. */
enum glbp_handshake {
    GLBP_HANDSHAKE_FINE, /* also before the first, and for other checks */
    GLBP_HANDSHAKE_FAILS,
    GLBP_HANDSHAKE_OTHER_NAME, /* the certificate does not cover server_name */
};

/* The validity period of a certificate, in Unix time. All zero: there is no certificate. */
struct glbp_validity {
    uint64_t from_ms, until_ms;
};

#endif
