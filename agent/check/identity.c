/* Compares the checks of two configs. */
#include "agent/check/identity.h"

#include <string.h>

static bool same_text(const char *a, const char *b)
{
    return a == NULL || b == NULL ? a == b : strcmp(a, b) == 0;
}

static bool same_texts(char *const *a, size_t a_n, char *const *b, size_t b_n)
{
    if (a_n != b_n)
        return false;
    for (size_t i = 0; i < a_n; i++) {
        if (strcmp(a[i], b[i]) != 0)
            return false;
    }
    return true;
}

static bool same_statuses(const struct glbp_check_config *a, const struct glbp_check_config *b)
{
    size_t bytes = a->expect_n * sizeof(*a->expect);
    return a->expect_n == b->expect_n && (bytes == 0 || memcmp(a->expect, b->expect, bytes) == 0);
}

bool glbp_check_is_same_request(const struct glbp_check_config *a,
                                const struct glbp_check_config *b)
{
    return a->kind == b->kind && a->method == b->method && a->verify == b->verify &&
           same_text(a->target, b->target) && same_text(a->body, b->body) &&
           same_text(a->unix_path, b->unix_path) && same_text(a->ca, b->ca) &&
           same_text(a->server_name, b->server_name) && same_statuses(a, b) &&
           same_texts(a->headers, a->headers_n, b->headers, b->headers_n) &&
           same_texts(a->argv, a->argv_n, b->argv, b->argv_n);
}

static bool is_same_check(const struct glbp_check_config *a, const struct glbp_check_config *b)
{
    if (a->is_unnamed != b->is_unnamed)
        return false;
    return a->is_unnamed ? glbp_check_is_same_request(a, b) : strcmp(a->name, b->name) == 0;
}

size_t glbp_check_find(const struct glbp_group_section *in, const struct glbp_group_section *from,
                       size_t index)
{
    const struct glbp_check_config *check = &from->checks[index];
    size_t twins = 0; /* earlier checks with the same request */
    for (size_t i = 0; i < index; i++)
        twins += is_same_check(&from->checks[i], check);
    for (size_t i = 0; i < in->checks_n; i++)
        if (is_same_check(&in->checks[i], check) && twins-- == 0)
            return i;
    return SIZE_MAX;
}
