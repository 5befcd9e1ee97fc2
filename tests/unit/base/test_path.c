#include "proto/base/path.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void test_what_is_below_a_folder(void **state)
{
    (void)state;
    static const char *const below[] = {"a",       "a/b",   "a/b.c/...",
                                        ".hidden", "..a/b", "a b/\xc3\xa9"};
    static const char *const others[] = {"",    "/",     "/a", "a/",   "a//b", ".",
                                         "./a", "a/./b", "..", "../a", "a/..", "a/../b"};
    for (size_t i = 0; i < countof(below); i++)
        assert_true(path_is_below(below[i]));
    for (size_t i = 0; i < countof(others); i++)
        assert_false(path_is_below(others[i]));
}

static void test_what_is_in_a_place(void **state)
{
    (void)state;
    assert_true(path_is_in("tests/test_a.py", "tests"));
    assert_true(path_is_in("tests/test_a.py", "tests/test_a.py"));
    assert_false(path_is_in("tests/test_a.py", "test"));
    assert_false(path_is_in("tests/test_a.pyc", "tests/test_a.py"));
    assert_false(path_is_in("tests", "tests/test_a.py"));
}

static void test_base_names(void **state)
{
    (void)state;
    assert_string_equal(path_base_name("a/b/c.py"), "c.py");
    assert_string_equal(path_base_name("c.py"), "c.py");
    assert_string_equal(path_base_name("a/"), "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(test_what_is_below_a_folder),
                                       cmocka_unit_test(test_what_is_in_a_place),
                                       cmocka_unit_test(test_base_names)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
