#include "cli/slowest.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void expect(const double *times_s, size_t count, const char *expected)
{
    char paths[8][2] = {{0}};
    char name[] = "calc";
    struct result_module modules[8] = {0};
    struct result_project project = {.name = name, .label = name};
    struct result result = {
        .projects = &project, .project_count = 1, .modules = modules, .module_count = count};
    for (size_t i = 0; i < count; i++) {
        paths[i][0] = (char)('a' + i);
        modules[i] =
            (struct result_module){.path = paths[i], .state = RESULT_DONE, .time_s = times_s[i]};
    }
    owned_buf out = BUF_INIT;
    slowest_put(&result, &out);
    assert_string_equal(buf_str(&out), expected);
}

static void the_three_that_took_longest_come_in_order(void **unused)
{
    (void)unused;
    expect((const double[]){6, 1, 70, 5, 12}, 5,
           "\nSlowest modules:\n   1m 10s  calc  c\n   12.0 s  calc  e\n   6.00 s  calc  a\n");
    expect((const double[]){5, 5, 5, 5}, 4,
           "\nSlowest modules:\n   5.00 s  calc  a\n   5.00 s  calc  b\n   5.00 s  calc  c\n");
}

static void what_is_quick_or_few_is_not_named(void **unused)
{
    (void)unused;
    expect((const double[]){4.9, 1, 2, 3}, 4, "");
    expect((const double[]){50, 60, 70}, 3, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_three_that_took_longest_come_in_order),
        cmocka_unit_test(what_is_quick_or_few_is_not_named),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
