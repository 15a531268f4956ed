/* Normalizes names, and matches a group by name or ID. */
#include "agent/base/name.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

char *glbp_name_normalize(char *name)
{
    for (char *c = name; *c != '\0'; c++)
        *c = (char)tolower((unsigned char)*c);
    return name;
}

bool glbp_name_matches_group(const char *text, const char *name, uint32_t id)
{
    size_t digits = strspn(text, "0123456789");
    if (digits > 0 && text[digits] == '\0')
        return strtoull(text, NULL, 10) == id; /* saturates on overflow */
    return strcasecmp(text, name) == 0;
}
