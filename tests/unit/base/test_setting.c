#include "proto/base/setting.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

static const char *const examples[] = {
#define SETTING(name, key, type, fallback, in_project, in_class, in_mirror, example, ...) example,
#include "proto/base/settings.tbl"
#undef SETTING
};

static uint32_t number_of(enum setting setting, const char *text)
{
    struct setting_value value;
    assert_true(setting_parse(setting, text, &value) && value.is_set);
    return value.number;
}

static void test_values_as_people_write_them(void **state)
{
    (void)state;
    assert_int_equal(number_of(SETTING_DIST, "\n\" Load \""), DIST_LOAD);
    assert_int_equal(number_of(SETTING_DIST, "loadfile"), DIST_LOADFILE);
    assert_int_equal(number_of(SETTING_DIST, "NO"), DIST_NO);
    assert_int_equal(number_of(SETTING_OWN_TESTS, "count"), OWN_TESTS_COUNT);
    assert_int_equal(number_of(SETTING_OWN_TESTS, "Keep"), OWN_TESTS_KEEP);
    assert_int_equal(number_of(SETTING_PRELOAD, "On"), 1);
    assert_int_equal(number_of(SETTING_TEST_TIMEOUT, "2m"), 120000);
    assert_int_equal(number_of(SETTING_TEST_TIMEOUT, "None"), 0);
    assert_int_equal(number_of(SETTING_SCALE, "1000"), 1000);
    char date[SETTING_DATE_TEXT];
    assert_true(setting_read_date("'2020/8/7'", date));
    assert_string_equal(date, "2020-08-07");
}

static void test_invalid_values_are_explained(void **state)
{
    (void)state;
    static const struct {
        enum setting setting;
        const char *text, *why;
    } cases[] = {
        {SETTING_SCALE, "-1", "scale = -1 is not valid; write a whole number from 1 to 1000"},
        {SETTING_SCALE, "", "scale has no value; write a whole number from 1 to 1000"},
        {SETTING_TOX, "a b", "tox = a b is not valid; write one name, or none"},
        {SETTING_AS_OF, "2021-2-29",
         "as_of = 2021-2-29 is not valid; write a date such as 2020-08-07"},
    };
    for (size_t i = 0; i < countof(cases); i++) {
        owned_mem char *why = setting_explain_invalid(cases[i].setting, cases[i].text);
        assert_string_equal(why, cases[i].why);
    }
    assert_null(setting_explain_invalid(SETTING_DIST, ""));
}

static void test_the_strongest_source_of_the_mode_wins(void **state)
{
    (void)state;
    struct setting_sources sources = {0};
    assert_int_equal(setting_resolve(&sources, SETTING_DIST).number, DIST_LOADFILE);
    setting_offer(&sources, SETTING_DIST, FROM_PROJECT, "no");
    setting_offer(&sources, SETTING_DIST, FROM_INSTRUCTOR, "each");
    assert_int_equal(setting_resolve(&sources, SETTING_DIST).origin, FROM_PROJECT);
    sources.mode = IN_CLASS;
    assert_int_equal(setting_resolve(&sources, SETTING_DIST).origin, FROM_DEFAULT);
    setting_offer(&sources, SETTING_DIST, FROM_REQUEST, "load");
    assert_int_equal(setting_resolve(&sources, SETTING_DIST).number, DIST_LOAD);
    setting_offer(&sources, SETTING_PRELOAD, FROM_DEFAULT, "no");
    assert_int_equal(setting_resolve(&sources, SETTING_PRELOAD).number, 0);
}

static void test_each_example_counts_or_is_named(void **state)
{
    (void)state;
    for (enum setting setting = 0; setting < SETTING_COUNT; setting++)
        for (enum setting_source source = FROM_PROJECT; source <= FROM_REQUEST; source++)
            for (enum setting_mode mode = 0; mode < SETTING_MODES; mode++) {
                struct setting_sources sources = {.mode = mode};
                setting_offer(&sources, setting, source, examples[setting]);
                owned_mem char *note = setting_explain_ignored(&sources, source);
                assert_true((setting_resolve(&sources, setting).origin == source) == !note);
            }
}

static void test_asking_for_what_happens_anyway_is_not_named(void **state)
{
    (void)state;
    struct setting_sources sources = {.mode = IN_CLASS};
    setting_offer(&sources, SETTING_TOX, FROM_PROJECT, "None");
    setting_offer(&sources, SETTING_INDEPENDENT, FROM_PROJECT, "off");
    setting_offer(&sources, SETTING_MIGRATE, FROM_PROJECT, "");
    setting_offer(&sources, SETTING_SETUP, FROM_PROJECT, "make");
    setting_offer(&sources, SETTING_SETUP, FROM_REQUEST, "make");
    assert_null(setting_explain_ignored(&sources, FROM_PROJECT));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_values_as_people_write_them),
        cmocka_unit_test(test_invalid_values_are_explained),
        cmocka_unit_test(test_the_strongest_source_of_the_mode_wins),
        cmocka_unit_test(test_each_example_counts_or_is_named),
        cmocka_unit_test(test_asking_for_what_happens_anyway_is_not_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
