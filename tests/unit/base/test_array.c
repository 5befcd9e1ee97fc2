#include "proto/base/array.h"

#include "proto/base/u64.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void test_an_appended_value_may_come_from_the_array(void **state)
{
    (void)state;
    owned_mem uint64_t *items = NULL;
    size_t count = 0, capacity = 0;
    array_append(items, count, capacity, 0);
    while (count < 101)
        array_append(items, count, capacity, items[count - 1] + count);
    assert_int_equal(items[100], 5050);
}

static void test_the_lower_bound_is_the_number_of_smaller_items(void **state)
{
    (void)state;
    static const uint64_t items[] = {1, 3, 3, 3, 4, 7, UINT64_MAX};
    for (size_t count = 0; count <= countof(items); count++)
        for (uint64_t key = 0; key < 9; key++) {
            size_t smaller = 0;
            while (smaller < count && items[smaller] < key)
                smaller++;
            assert_int_equal(array_lower_bound(&key, count ? items : NULL, count, sizeof *items,
                                               u64_compare_items),
                             smaller);
        }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_an_appended_value_may_come_from_the_array),
        cmocka_unit_test(test_the_lower_bound_is_the_number_of_smaller_items),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
