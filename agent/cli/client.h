/* A blocking client of the control socket, for command line programs. */
#ifndef GLBP_CLI_CLIENT_H
#define GLBP_CLI_CLIENT_H

#include <jansson.h>

/* Exit codes of glbpctl. */
enum glbp_ctl_exit {
    GLBP_CTL_DONE = 0,
    GLBP_CTL_REFUSED = 1,
    GLBP_CTL_USAGE = 2,
    GLBP_CTL_NO_AGENT = 3,
};

struct glbp_ctl_client {
    const char *path; /* socket path; borrowed */
    int fd;
    int timeout_s; /* 0: none */
    char *buf;     /* heap buffer of unparsed input */
    size_t len, cap;
};

/* Connects. On failure, prints the cause and remedy to stderr. */
enum glbp_ctl_exit glbp_ctl_client_open(struct glbp_ctl_client *client, const char *path);

void glbp_ctl_client_close(struct glbp_ctl_client *client);

/*
 * Sends `request`, taking its reference, and waits for the response. On success *ret_result is a
 * new reference to its "result". Errors are printed to stderr.
 */
enum glbp_ctl_exit glbp_ctl_client_request(struct glbp_ctl_client *client, json_t *request,
                                           json_t **ret_result);

/* Connects, sends one request with glbp_ctl_client_request(), and disconnects. */
enum glbp_ctl_exit glbp_ctl_request(const char *path, json_t *request, json_t **ret_result);

/* Reads the next JSON line, such as an event. There is no timeout once a request has completed. */
enum glbp_ctl_exit glbp_ctl_client_next(struct glbp_ctl_client *client, json_t **ret);

/*
 * Replaces unprintable characters with "?", because text from the network must not control the
 * terminal. Newlines stay: they separate config errors, and no name or URL contains one.
 */
void glbp_ctl_make_printable(char *text);

#endif
