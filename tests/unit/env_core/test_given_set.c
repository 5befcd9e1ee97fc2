#include "runner/env/given_set.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static const struct given_set set = {
    .lists = {"gone\nloom>=1\nold==1\n", "yarn<9\n", ""},
    .versions = "loom==2\nold==3\npytest==9\nyarn==3\n",
    .missing = "gone\nold==1 # version\n",
    .needless = "twin\n",
    .lost = "",
};

#define GIVEN "loom==2\nold==3\nloom>=1\nold\n"

static void only_packages_outside_of_the_set_are_added(void **unused)
{
    (void)unused;
    static const struct {
        struct given_lists student;
        const char *requirements, *constraints, *overrides, *note;
        bool adds;
        const char *ignored;
    } cases[] = {
        {{"gone\nloom>=1\nold==1\n", "yarn<9\n", ""}, GIVEN, "", "", "", false, ""},
        {{"twin==1\n", "", ""}, GIVEN, "", "", "not added: twin\n", false, ""},
        {{"gone==2\n", "", ""}, GIVEN, "", "", "", false, "gone==2\n"},
        {{"loom==2\nyarn\n", "dye==1\n", ""}, GIVEN, "dye==1\n", "", "", false, ""},
        {{"loom==1\n", "loom==1\nyarn<2\n", "yarn==1\n"},
         GIVEN,
         "",
         "",
         "",
         false,
         "loom==1\nloom==1\nyarn<2\nyarn==1\n"},
        {{"--pre\nloom-extra==1\n", "", "dye==2\n"},
         "--pre\n" GIVEN "loom-extra==1\n",
         "",
         "dye==2\n",
         "",
         true,
         ""},
        {{"yarn[silk]==1 ; os_name == \"posix\"\n", "", ""},
         GIVEN "yarn[silk] ; os_name == \"posix\"\n",
         "",
         "",
         "",
         true,
         "yarn==1 ; os_name == \"posix\"\n"},
        {{"pytest-a==1\n", "pytest==7\npytest-b==1\n", ""},
         GIVEN "pytest-a\n",
         "",
         "",
         "",
         true,
         "pytest-a==1\npytest==7\npytest-b==1\n"},
        {{"pytest==9\npytest-a==1\n", "", ""}, GIVEN "pytest-a==1\n", "", "", "", true, ""},
        {{"dye==1 --hash=sha256:00\n", "", ""}, GIVEN "dye==1\n", "", "", "no hashes", true, ""},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        owned_given_join joined = {0};
        given_set_join(&set, cases[i].student, &joined);
        assert_string_equal(buf_str(&joined.fixed), GIVEN "yarn<9\n");
        assert_string_equal(buf_str(&joined.requirements), cases[i].requirements);
        assert_string_equal(buf_str(&joined.constraints) + strlen("yarn<9\n"),
                            cases[i].constraints);
        assert_string_equal(buf_str(&joined.overrides), cases[i].overrides);
        assert_non_null(strstr(buf_str(&joined.notes), cases[i].note));
        assert_int_equal(joined.notes.len > 0, *cases[i].note != '\0');
        assert_int_equal(joined.adds, cases[i].adds);
        assert_string_equal(buf_str(&joined.ignored), cases[i].ignored);
    }
}

static void a_lost_version_is_neither_pinned_nor_preferred(void **unused)
{
    (void)unused;
    struct given_set later = set;
    later.lost = "loom==2, yarn==3";
    owned_given_join joined = {0};
    given_set_join(&later, (struct given_lists){"dye\n", "", ""}, &joined);
    assert_string_equal(buf_str(&joined.requirements), "old==3\nloom>=1\nold\ndye\n");
    assert_string_equal(buf_str(&joined.preferred), "old==3\npytest==9\n");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_packages_outside_of_the_set_are_added),
        cmocka_unit_test(a_lost_version_is_neither_pinned_nor_preferred),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
