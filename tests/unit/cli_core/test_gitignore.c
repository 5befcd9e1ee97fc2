#include "cli/gitignore.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static bool ignores(const char *text, const char *path)
{
    struct gitignore rules = {0};
    gitignore_add(&rules, text, strlen(text), 0);
    bool is_ignored = gitignore_matches(&rules, path, false);
    gitignore_truncate(&rules, 0);
    return is_ignored;
}

static void a_slash_anchors_a_pattern(void **unused)
{
    (void)unused;
    assert_true(ignores("b", "a/b"));
    assert_false(ignores("/b", "a/b"));
    assert_false(ignores("b/", "a/b"));
    assert_false(ignores("a/*", "a/b/c"));
}

static void two_stars_stand_for_folders(void **unused)
{
    (void)unused;
    assert_true(ignores("a/**/b", "a/b"));
    assert_true(ignores("**/a/b", "a/a/a/b"));
    assert_true(ignores("a/**", "a/b/c"));
    assert_false(ignores("a/**", "a"));
}

static void a_nested_file_overrides_until_its_folder_is_left(void **unused)
{
    (void)unused;
    struct gitignore rules = {.folds_case = true};
    gitignore_add(&rules, "*.CSV", 5, 0);
    gitignore_add(&rules, "!/b.csv", 7, 2);
    assert_false(gitignore_matches(&rules, "a/b.csv", false));
    gitignore_truncate(&rules, 1);
    assert_true(gitignore_matches(&rules, "c/b.csv", false));
    gitignore_truncate(&rules, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_slash_anchors_a_pattern),
        cmocka_unit_test(two_stars_stand_for_folders),
        cmocka_unit_test(a_nested_file_overrides_until_its_folder_is_left),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
