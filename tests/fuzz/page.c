/* Fuzzes what glbpctl doctor reads of a site's page. Each input is both a page and a policy. */
#include <stdlib.h>
#include <string.h>

#include "agent/doctor/csp.h"
#include "agent/doctor/meta.h"
#include "tests/fuzz/fuzz.h"

static const struct glbp_url PAGE = {.https = true, .host = "www-1.shop.test", .port = 443};
static const struct glbp_url GATEWAY = {.https = true, .host = "bff-1-1.shop.test", .port = 443};

/* The caller frees the result. */
static char *join(const char *first, const char *second)
{
    char *text;
    FUZZ_REQUIRE(asprintf(&text, "%s%s", first, second) >= 0);
    return text;
}

static bool blocks_after(const char *prefix, const char *text)
{
    char *policies = join(prefix, text);
    bool result = glbp_csp_blocks(policies, &PAGE, &GATEWAY);
    free(policies);
    return result;
}

static void check_policies(const char *text)
{
    bool blocks = blocks_after("", text);
    FUZZ_REQUIRE(!blocks || strcasestr(text, "connect-src") != NULL ||
                 strcasestr(text, "default-src") != NULL);
    FUZZ_REQUIRE(blocks_after("connect-src *,", text) == blocks);
    FUZZ_REQUIRE(blocks_after("default-src 'self',", text));
    if (strchr(text, ',') == NULL)
        FUZZ_REQUIRE(!blocks_after("connect-src https://bff-1-1.shop.test ", text));
}

/* The caller frees the result. */
static char *policies_after(const char *prefix, const char *text)
{
    char *html = join(prefix, text), *policies = NULL;
    size_t len;
    FILE *out = open_memstream(&policies, &len);
    FUZZ_REQUIRE(out != NULL);
    glbp_meta_write_policies(html, out);
    FUZZ_REQUIRE(fclose(out) == 0);
    free(html);
    return policies;
}

static void check_page(const char *text)
{
    char *policies = policies_after("", text), *hidden = policies_after("<!-- ", text);
    FUZZ_REQUIRE(strlen(policies) <= strlen(text));
    FUZZ_REQUIRE(policies[0] == '\0' || strcasestr(text, "Content-Security-Policy") != NULL);
    FUZZ_REQUIRE(hidden[0] == '\0' || strstr(text, "-->") != NULL || strstr(text, "--!>") != NULL);
    check_policies(policies);
    free(policies);
    free(hidden);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char *text = strndup((const char *)data, size);
    FUZZ_REQUIRE(text != NULL);
    check_policies(text);
    check_page(text);
    free(text);
    return 0;
}
