#include "proto/base/str.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void test_prefixes_and_suffixes(void **state)
{
    (void)state;
    assert_true(str_starts_with("test_a.py", "test_") && str_ends_with("test_a.py", ".py"));
    assert_true(str_starts_with(".py", ".py") && str_ends_with(".py", ".py"));
    assert_true(str_starts_with("", "") && str_ends_with("", ""));
    assert_false(str_starts_with("test", "test_") || str_ends_with("py", ".py"));
    assert_false(str_starts_with("Test_a", "test_") || str_ends_with("a.PY", ".py"));
}

static void test_an_optional_copy(void **state)
{
    (void)state;
    owned_mem char *copy = str_dup_or_null("text");
    assert_string_equal(copy, "text");
    assert_null(str_dup_or_null(NULL));
}

static void test_strings_sort_by_their_bytes(void **state)
{
    (void)state;
    const char *items[] = {"b", "a", "Z"};
    qsort((void *)items, countof(items), sizeof *items, str_compare_items);
    assert_string_equal(items[0], "Z");
    assert_string_equal(items[2], "b");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_prefixes_and_suffixes),
        cmocka_unit_test(test_an_optional_copy),
        cmocka_unit_test(test_strings_sort_by_their_bytes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
