/* Splits URLs with libcurl's URL API. */
#include "agent/base/url.h"

#include <curl/curl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static CURLUcode read_origin(CURLU *parser, const char *origin, struct glbp_url *url)
{
    char *host = NULL;
    char *port = NULL;
    CURLUcode result = curl_url_set(parser, CURLUPART_URL, origin, 0);
    if (result == CURLUE_OK)
        result = curl_url_get(parser, CURLUPART_HOST, &host, 0);
    if (result == CURLUE_OK)
        result = curl_url_get(parser, CURLUPART_PORT, &port, CURLU_DEFAULT_PORT);
    if (result == CURLUE_OK) {
        url->port = (uint16_t)strtoul(port, NULL, 10);
        if ((size_t)snprintf(url->host, sizeof(url->host), "%s", host) >= sizeof(url->host))
            result = CURLUE_MALFORMED_INPUT;
    }
    curl_free(host);
    curl_free(port);
    return result;
}

/* libcurl would normalise the path, which callers need verbatim, so it gets only the origin. */
int glbp_url_split(const char *text, struct glbp_url *ret)
{
    struct glbp_url url = {.https = strncasecmp(text, "https://", 8) == 0};
    if (!url.https && strncasecmp(text, "http://", 7) != 0)
        return GLBP_E_ARG;
    const char *authority = text + (url.https ? 8 : 7);
    url.rest = authority + strcspn(authority, "/?#");
    char *origin = strndup(text, (size_t)(url.rest - text));
    CURLU *parser = curl_url();
    CURLUcode result =
        origin != NULL && parser != NULL ? read_origin(parser, origin, &url) : CURLUE_OUT_OF_MEMORY;
    curl_url_cleanup(parser);
    free(origin);
    if (result != CURLUE_OK)
        return result == CURLUE_OUT_OF_MEMORY ? GLBP_E_FULL : GLBP_E_ARG;
    *ret = url;
    return 0;
}

bool glbp_url_is_subdomain(const char *host, const char *domain, size_t len)
{
    size_t host_len = strlen(host);
    return host_len > len && host[host_len - len - 1] == '.' &&
           strncasecmp(host + host_len - len, domain, len) == 0;
}
