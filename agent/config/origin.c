/* Matches the Origin header of a request against http.cors. */
#include <string.h>

#include "agent/config/config.h"

#define HOST_CHARS "abcdefghijklmnopqrstuvwxyz0123456789.-_"

/* The star of "https://STAR.example.com" matches one or more labels. */
static bool matches(const char *pattern, const char *origin)
{
    const char *star = strchr(pattern, '*');
    if (star == NULL)
        return strcmp(pattern, origin) == 0;
    size_t scheme_len = (size_t)(star - pattern);
    size_t suffix_len = strlen(star + 1);
    size_t len = strlen(origin);
    return len > scheme_len + suffix_len && len <= GLBP_URL_MAX &&
           strncmp(origin, pattern, scheme_len) == 0 &&
           strspn(origin + scheme_len, HOST_CHARS) >= len - scheme_len - suffix_len &&
           strcmp(origin + len - suffix_len, star + 1) == 0;
}

bool glbp_config_allows_origin(const struct glbp_config *config, const char *origin)
{
    for (size_t i = 0; i < config->http.cors_n; i++)
        if (matches(config->http.cors[i], origin))
            return true;
    return config->http.cors_n == 0;
}
