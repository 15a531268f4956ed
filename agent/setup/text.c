/* Small tests of text, which the rules share. */
#include "agent/setup/text.h"

#include <ctype.h>
#include <string.h>

#include "agent/setup/memory.h"

bool glbp_text_starts(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0;
}

bool glbp_text_ends(const char *text, const char *suffix)
{
    size_t len = strlen(text), suffix_len = strlen(suffix);
    return len >= suffix_len && strcmp(text + len - suffix_len, suffix) == 0;
}

bool glbp_text_is_in(const char *word, const char *list)
{
    size_t word_len = strlen(word);
    for (list += strspn(list, " "); *list != '\0'; list += strspn(list, " ")) {
        size_t len = strcspn(list, " ");
        if (len == word_len && strncasecmp(list, word, len) == 0)
            return true;
        list += len;
    }
    return false;
}

bool glbp_text_is_number(const char *text)
{
    return text[0] != '\0' && text[strspn(text, "0123456789")] == '\0';
}

char *glbp_text_lower(const char *text)
{
    char *copy = glbp_setup_require(strdup(text));
    for (char *c = copy; *c != '\0'; c++)
        *c = (char)tolower((unsigned char)*c);
    return copy;
}
