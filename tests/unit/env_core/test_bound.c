#include "proto/base/mem.h"
#include "runner/env/pytest_bound.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void only_a_high_minimum_exceeds_the_bound(void **unused)
{
    (void)unused;
    const char *const beyond[] = {"a\npytest==10.0.0rc1\n", "pytest[dev]<12,>=11", "pytest~=10.1",
                                  "x 1.0 depends on pytest<11 and >=10"};
    const char *const within[] = {
        "pytest\n",     "pytest<11,>=9.10", "pytest!=10.0", "pytest-x>=10",
        "x-pytest==12", "pytest[",          "pytest>=",     "pytest ; python_version >= \"10\""};
    for (size_t i = 0; i < countof(beyond); i++)
        assert_true(pytest_bound_is_exceeded(beyond[i]));
    for (size_t i = 0; i < countof(within); i++)
        assert_false(pytest_bound_is_exceeded(within[i]));
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_a_high_minimum_exceeds_the_bound)};
    return cmocka_run_group_tests_name("pytest_bound", tests, NULL, NULL);
}
