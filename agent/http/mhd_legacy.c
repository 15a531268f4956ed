#include "agent/http/mhd_legacy.h"

#include <string.h>

bool glbp_mhd_is_legacy(void)
{
    return strncmp(MHD_get_version(), "0.9.", 4) == 0;
}

/* The target lies in the read buffer, and its query is parsed after the callback. */
void glbp_mhd_legacy_drop_query(const char *target)
{
    union {
        const char *found;
        char *writable;
    } mark = {strchr(target, '?')};
    if (glbp_mhd_is_legacy() && mark.found != NULL)
        mark.writable[1] = '\0';
}

/* The header stays in the read buffer, with each CR LF replaced by two NULs and a bare LF by one.
 * If the parsed fields do not cover it without a gap, the parser has skipped or moved something. */
struct walk {
    const char *end;  /* just past the header */
    const char *line; /* the NUL that ends the previous line */
    bool gap;
};

static enum MHD_Result on_field(void *cls, enum MHD_ValueKind kind, const char *name,
                                size_t name_len, const char *value, size_t value_len)
{
    (void)kind;
    struct walk *walk = cls;
    const char *line = walk->line + 1;
    if (line < walk->end && *line == '\0')
        line++;
    const char *place = line + name_len + 1;
    while (place < value && (*place == ' ' || *place == '\t'))
        place++;
    walk->line = value + value_len;
    walk->gap = name != line || place != value || walk->line >= walk->end;
    return walk->gap ? MHD_NO : MHD_YES;
}

bool glbp_mhd_legacy_misparsed(struct MHD_Connection *connection, const char *method,
                               size_t target_len, const char *version, size_t header_size)
{
    if (!glbp_mhd_is_legacy())
        return false;
    struct walk walk = {.end = method + header_size, .line = version + strlen(version)};
    /* Method, target and version are one space apart. */
    if (method + strlen(method) + 1 + target_len + 1 != version || walk.line >= walk.end)
        return true;
    MHD_get_connection_values_n(connection, MHD_HEADER_KIND, on_field, &walk);
    if (walk.gap)
        return true;
    /* The ends of the last line and of the empty one remain: two to four NULs. */
    size_t rest = (size_t)(walk.end - walk.line);
    return rest < 2 || rest > 4 || memcmp(walk.line, "\0\0\0", rest) != 0;
}
