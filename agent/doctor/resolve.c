/* Looks up the addresses behind a URL. */
#include "agent/doctor/resolve.h"

#include <string.h>

#include "agent/base/url.h"
#include "agent/doctor/doctor.h"

struct addrinfo *glbp_doctor_resolve(const char *text)
{
    struct glbp_url url;
    if (glbp_url_split(text, &url) != 0)
        return NULL;
    char *host = url.host + (url.host[0] == '[');
    host[strcspn(host, "]")] = '\0';
    glbp_doctor_progress(host);
    const struct addrinfo hints = {.ai_family = AF_UNSPEC, .ai_socktype = SOCK_STREAM};
    struct addrinfo *found = NULL;
    return getaddrinfo(host, NULL, &hints, &found) == 0 ? found : NULL;
}

bool glbp_doctor_has_address(const struct addrinfo *list, const struct glbp_addr *wanted)
{
    struct glbp_addr addr;
    for (; list != NULL; list = list->ai_next)
        if (glbp_addr_from_sockaddr(list->ai_addr, &addr) && glbp_addr_cmp(&addr, wanted) == 0)
            return true;
    return false;
}
