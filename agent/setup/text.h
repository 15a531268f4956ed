/* Small tests of text, which the rules share. */
#ifndef GLBP_SETUP_TEXT_H
#define GLBP_SETUP_TEXT_H

bool glbp_text_starts(const char *text, const char *prefix);
bool glbp_text_ends(const char *text, const char *suffix);

/* Whether `word` is in a list that spaces separate. Ignores case. */
bool glbp_text_is_in(const char *word, const char *list);

/* Whether the text has at least one character, and only digits. */
bool glbp_text_is_number(const char *text);

/* A copy in lower case, on the heap. */
char *glbp_text_lower(const char *text);

#endif
