/* Decodes and validates the values that several keys share, such as names, URLs and stamps. */
#include "proto/wire/field.h"

#include <string.h>

static_assert(sizeof((struct glbp_head *)0)->group_name == GLBP_NODE_SIZE,
              "names of groups and nodes are read alike");

/* `ret` has room, because the caller passed its capacity to glbp_mp_str(). */
static void copy(char *ret, const char *str, size_t len)
{
    memcpy(ret, str, len);
    ret[len] = '\0';
}

void glbp_field_read_optional_name(struct glbp_mp *mp, char *ret)
{
    const char *name;
    size_t len = glbp_mp_str(mp, GLBP_NODE_MAX, &name);

    if (len > 0 && !glbp_node_valid(name, len))
        glbp_mp_fail(mp, GLBP_REJECT_RANGE);
    else
        copy(ret, name, len);
}

void glbp_field_read_name(struct glbp_mp *mp, char *ret)
{
    ret[0] = '\0';
    glbp_field_read_optional_name(mp, ret);
    if (ret[0] == '\0')
        glbp_mp_fail(mp, GLBP_REJECT_RANGE);
}

/* True if all bytes are in 0x21..0x7e. Tests eight at a time, padded with '!'. For any other byte,
 * one of the three terms sets its top bit, and only such a byte causes a borrow or carry. */
static bool is_visible(const char *text, size_t len)
{
    const uint64_t each = UINT64_C(0x0101010101010101);
    uint64_t word, bad = 0;

    while (len > 0) {
        size_t n = len < sizeof word ? len : sizeof word;

        word = '!' * each;
        memcpy(&word, text, n);
        bad |= word | (word - '!' * each) | (word + each);
        text += n;
        len -= n;
    }
    return (bad & 0x80 * each) == 0;
}

/* Reads a string without spaces, control or non-ASCII characters, because it ends up in logs, JSON
 * and HTTP headers. */
static void read_visible(struct glbp_mp *mp, size_t least, size_t most, char *ret)
{
    const char *text;
    size_t len = glbp_mp_str(mp, most, &text);
    if (len < least || !is_visible(text, len))
        glbp_mp_fail(mp, GLBP_REJECT_RANGE);
    copy(ret, text, len);
}

/* proto/group parses the URL and applies url_allow. */
void glbp_field_read_url(struct glbp_mp *mp, size_t least, char *ret)
{
    read_visible(mp, least, GLBP_URL_MAX, ret);
}

void glbp_field_read_labels(struct glbp_mp *mp, char *ret)
{
    read_visible(mp, 0, GLBP_LABELS_MAX, ret);
}

void glbp_field_read_check(struct glbp_mp *mp, const char *url, struct glbp_peer_check *ret)
{
    uint32_t n = glbp_mp_array(mp, 3);

    read_visible(mp, 0, GLBP_HEALTH_PATH_MAX, ret->path);
    ret->timeout_ms = (uint32_t)glbp_mp_uint(mp, 0, UINT32_MAX);
    ret->fall = (uint32_t)glbp_mp_uint(mp, 0, UINT32_MAX);
    glbp_mp_close(mp, n - 3);
    if (!glbp_peer_check_valid(ret, url))
        glbp_mp_fail(mp, GLBP_REJECT_RANGE);
    if (ret->timeout_ms == 0) /* normalise "no check", so that it compares equal */
        memset(ret, 0, sizeof(*ret));
}

void glbp_field_read_addr(struct glbp_mp *mp, struct glbp_addr *ret)
{
    const char *text;
    size_t len = glbp_mp_str(mp, GLBP_ADDR_TEXT_SIZE - 1, &text);

    if (!glbp_addr_parse(text, len, ret))
        glbp_mp_fail(mp, GLBP_REJECT_RANGE);
    ret->port = (uint16_t)glbp_mp_uint(mp, 1, UINT16_MAX);
}

void glbp_field_read_stamp(struct glbp_mp *mp, struct glbp_stamp *ret)
{
    uint32_t n = glbp_mp_array(mp, 3);

    ret->term = glbp_mp_uint(mp, 0, GLBP_UINT53_MAX);
    glbp_field_read_optional_name(mp, ret->avg);
    ret->version = glbp_mp_uint(mp, 0, GLBP_UINT53_MAX);
    glbp_mp_close(mp, n - 3);
    /* Normalise "no table", so that it compares equal. A real table must name its leader. */
    if (ret->term == 0) {
        ret->avg[0] = '\0';
        ret->version = 0;
    } else if (ret->avg[0] == '\0') {
        glbp_mp_fail(mp, GLBP_REJECT_RANGE);
    }
}

void glbp_field_read_head(struct glbp_mp *mp, struct glbp_head *ret)
{
    uint32_t n = glbp_mp_array(mp, 6);

    /* Keep flags and times as received, unknown bits included: equal stamps must give identical
     * pools on every node, whatever its version. */
    glbp_field_read_name(mp, ret->group_name);
    glbp_field_read_optional_name(mp, ret->standby);
    ret->flags = (uint32_t)glbp_mp_uint(mp, 0, UINT8_MAX);
    ret->load_balancing = (uint32_t)glbp_mp_uint(mp, 0, GLBP_LB_NONE);
    ret->refresh_ms = (uint32_t)glbp_mp_uint(mp, 0, UINT32_MAX);
    ret->hold_ms = (uint32_t)glbp_mp_uint(mp, 0, GLBP_HOLD_MS_MAX);
    glbp_mp_close(mp, n - 6);
}
