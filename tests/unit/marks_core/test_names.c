/* The project that a typed name means. */
#include "node/marks/names.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define NONE    "the evaluation has no project "
#define SEVERAL "the evaluation has more than one project "

static const char *const class[][2] = {{"Ana_1", "Ana"},           {"Ana_2", "Ana"},
                                       {"Emma Reis", "Emma Reis"}, {"Inês", "Inês"},
                                       {"O_Brien", "O'Brien"},     {"O_Brien-2", "O_Brien"},
                                       {"submission_9", "José"},   {"submission_10", "Jose"}};

static const char *const asked[][2] = {
    {"Ana_2", "Ana_2"},
    {"O'Brien", "O_Brien"},
    {"O_Brien", "O_Brien"},
    {"emma reis", "Emma Reis"},
    {"INES", "Inês"},
    {"Inés", NONE "\"Inés\"; did you mean \"Inês\"?"},
    {"Ine\314\202s", "Inês"},
    {"Jose", "submission_10"},
    {"jose", SEVERAL "\"jose\"; did you mean \"José\" or \"Jose\"?"},
    {"Ana", SEVERAL "\"Ana\"; did you mean \"Ana_1\" or \"Ana_2\"?"},
    {"reis", NONE "\"reis\"; did you mean \"Emma Reis\"?"},
    {"Ema Ries", NONE "\"Ema Ries\"; did you mean \"Emma Reis\"?"},
    {"Ana Reis", NONE "\"Ana Reis\"; did you mean \"Emma Reis\"?"},
    {"Maximilian", NONE "\"Maximilian\""},
    {"\377", NONE "\"\357\277\275\""},
    {"", NONE "\"\""},
};

static void names_are_found_or_suggested(void **unused)
{
    (void)unused;
    owned_names names = {.kind = NAMES_PROJECTS};
    for (size_t i = 0; i < countof(class); i++)
        names_add(&names, class[i][0], class[i][1]);
    for (size_t i = 0, at; i < countof(asked); i++) {
        struct err err = ERR_INIT;
        int rc = names_find(&names, asked[i][0], &at, &err);
        assert_string_equal(rc ? err.text : class[at][0], asked[i][1]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(names_are_found_or_suggested)};
    return cmocka_run_group_tests_name("names", tests, NULL, NULL);
}
