/* Hints for unknown settings. tests/golden/config/9*.txt show their wording. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "agent/config/hints.h"
#include "agent/config/settings.h"
#include "agent/config/synonyms.h"
#include "tests/unit/config/config_test.h"

/* The hint for `key` in the object with this prefix. Valid until the next call. */
static const char *hint(const char *prefix, const char *key)
{
    static const char lead[] = "unknown setting; ";
    static char message[1024];
    struct glbp_errors errors = {.name = "f"};
    glbp_hints_unknown(&errors, prefix, json_true(), GLBP_AT(NULL, key));
    FILE *out = fmemopen(message, sizeof(message), "w");
    ck_assert_int_eq(glbp_errors_report(&errors, out), 1);
    fclose(out);
    message[strcspn(message, "\n")] = '\0';
    return strstr(message, lead) + strlen(lead);
}

START_TEST(a_typo_leads_to_the_nearest_setting)
{
    ck_assert_str_eq(hint("", "nod"), "did you mean \"node\"?");
    ck_assert_str_eq(hint("groups[].", "wieght"), "did you mean \"weight\"?");
    ck_assert_str_eq(hint("groups[].", "weightin"), "did you mean \"weighting\"?");
    ck_assert_str_eq(hint("groups[].timers.", "helo_ms"), "did you mean \"hello_ms\"?");
    ck_assert_str_eq(hint("groups[].timers.", "hold"),
                     "did you mean \"hold_ms\"? It is in milliseconds.");
}
END_TEST

START_TEST(a_distant_name_gets_the_settings_of_its_object)
{
    static const char list[] =
        "the settings here are hello_ms, hold_ms, timeout_ms and witness_timeout_ms";
    char longest[5000];
    memset(longest, 'a', sizeof(longest) - 1);
    longest[sizeof(longest) - 1] = '\0';
    ck_assert_str_eq(hint("groups[].timers.", "frobnicate"), list);
    ck_assert_str_eq(hint("groups[].timers.", ""), list);
    ck_assert_str_eq(hint("groups[].timers.", longest), list);
}
END_TEST

START_TEST(the_longest_hint_is_whole)
{
    ck_assert_ptr_nonnull(strstr(hint("groups[].", "vrid"), ", refresh_ms and checks"));
}
END_TEST

START_TEST(a_top_level_setting_in_a_group_is_sent_up)
{
    for (size_t i = 0; i < glbp_settings_n; i++) {
        const char *name = glbp_settings_name(&glbp_settings[i], "");
        if (name != NULL)
            ck_assert_msg(strstr(hint("groups[].", name), "move it to the top level"), "%s", name);
    }
}
END_TEST

/* Words that are a setting or a synonym elsewhere, but mean something else in this object. */
static const struct {
    const char *prefix, *words;
} general[] = {
    {"", "state path timeout status command args retries match strategy probe tcp down file "
         "hosts enabled"},
    {"auth.keys[].", "path timeout state status name algorithm primary tags cert private_key mode"},
    {"auth.", "algorithm name timeout server backup url"},
    {"http.",
     "timeout path retries status mode name id ports server zone disabled ca_file http_headers"},
    {"http.tls.", "path ca_file ca_cert disabled enabled verify server_name mode"},
    {"transport.", "timeout tcp retries mode url addresses ssl tls"},
    {"dns.", "timeout ttl primary master server tcp hosts"},
    {"log.", "path file name server tags timeout disabled backup"},
    {"groups[].", "mode enabled delay listen domain format file https cert origins server_name"},
    {"groups[].checks[].", "id enabled delay max disabled state server tags https cert"},
    {"groups[].timers.", "interval retries down name"},
    {"frontend.", "timeout retries path probe strategy origins"},
};

START_TEST(a_general_word_out_of_its_place_gets_the_list_of_settings)
{
    static const char list[] = "the settings here are ";
    char *words = strdup(general[_i].words);
    char *rest;
    for (char *word = strtok_r(words, " ", &rest); word != NULL;
         word = strtok_r(NULL, " ", &rest)) {
        const char *text = hint(general[_i].prefix, word);
        ck_assert_msg(strncmp(text, list, strlen(list)) == 0, "%s%s: %s", general[_i].prefix, word,
                      text);
    }
    free(words);
}
END_TEST

static const struct {
    const char *prefix, *word, *wanted;
} placed[] = {
    {"groups[].", "path", "\"checks\": \"/healthz\""},
    {"groups[].", "preempt_delay", "\"preempt\": { \"enabled\": true, \"delay_ms\""},
    {"groups[].", "state", "\"preempt\": true"},
    {"groups[].", "timeout", "\"url\": \"/health\", \"timeout_ms\""},
    {"groups[].", "method", "\"url\": \"/health\", \"method\""},
    {"groups[].checks[].", "timeout", "did you mean \"timeout_ms\"?"},
    {"groups[].checks[].", "command", "did you mean \"exec\"?"},
    {"http.", "key", "\"tls\": { \"key\""},
    {"auth.", "file", "\"keys\": [ { \"id\": 1, \"file\""},
    {"transport.", "ttl", "\"multicast\": { \"ttl\""},
    {"", "check", "in a group, write \"checks\""},
    {"", "format", "\"log\": { \"format\""},
    {"http.", "health_check", "in a group, write \"checks\""},
};

START_TEST(a_word_gives_its_hint_where_it_can_mean_that)
{
    const char *text = hint(placed[_i].prefix, placed[_i].word);
    ck_assert_msg(strstr(text, placed[_i].wanted) != NULL, "%s", text);
}
END_TEST

static void assert_reachable(const struct glbp_synonym *synonym, const char *place,
                             const char *list)
{
    char *words = strdup(list);
    char *rest;
    for (char *word = strtok_r(words, " ", &rest); word != NULL;
         word = strtok_r(NULL, " ", &rest)) {
        ck_assert_msg(glbp_settings_find(place, word) == NULL, "%s%s is a setting", place, word);
        ck_assert_msg(glbp_synonyms_find(place, word) == synonym, "%s%s is taken", place, word);
    }
    free(words);
}

/* A word is useless if a setting or an earlier entry takes it, or if it leads to no setting. */
START_TEST(every_synonym_is_reachable)
{
    const struct glbp_synonym *synonym = &glbp_synonyms[_i];
    ck_assert((synonym->words == NULL) == (synonym->places[0] == NULL));
    ck_assert((synonym->setting == NULL) != (synonym->advice == NULL));
    if (synonym->setting != NULL)
        ck_assert_msg(glbp_settings_find("", synonym->setting) != NULL, "%s", synonym->setting);
    for (size_t i = 0; i < GLBP_SYNONYM_PLACES_MAX && synonym->places[i] != NULL; i++)
        assert_reachable(synonym, synonym->places[i], synonym->words);
    if (synonym->anywhere != NULL)
        assert_reachable(synonym, "log.", synonym->anywhere);
}
END_TEST

START_TEST(every_list_of_values_has_an_example)
{
    for (size_t i = 0; i < glbp_settings_n; i++) {
        const struct glbp_setting *row = &glbp_settings[i];
        bool has_values = glbp_settings_is_list(row) && row->kind != GLBP_KIND_OBJECTS;
        ck_assert_msg(has_values == (row->example != NULL && row->shown != NULL), "%s", row->path);
    }
}
END_TEST

TCase *config_hints(void)
{
    TCase *tcase = tcase_create("hints");
    tcase_add_test(tcase, a_typo_leads_to_the_nearest_setting);
    tcase_add_test(tcase, a_distant_name_gets_the_settings_of_its_object);
    tcase_add_test(tcase, the_longest_hint_is_whole);
    tcase_add_test(tcase, a_top_level_setting_in_a_group_is_sent_up);
    tcase_add_test(tcase, every_list_of_values_has_an_example);
    tcase_add_loop_test(tcase, every_synonym_is_reachable, 0, (int)glbp_synonyms_n);
    tcase_add_loop_test(tcase, a_general_word_out_of_its_place_gets_the_list_of_settings, 0,
                        sizeof(general) / sizeof(*general));
    tcase_add_loop_test(tcase, a_word_gives_its_hint_where_it_can_mean_that, 0,
                        sizeof(placed) / sizeof(*placed));
    return tcase;
}
