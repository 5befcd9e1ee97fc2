#include "node/eval/suite.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static const char *const modules[] = {
    ".hidden/a.ipynb", ".hidden/test_a.py", "1.in", "2.in", "3.in", "test_a.py", "test_b.py"};
static const char *const formats[] = {"a format"};
static const struct doc_hidden hidden[] = {{.what = ".hidden/a.ipynb", .is_of_format = true},
                                           {.what = ".hidden/test_a.py", .is_of_format = true},
                                           {.what = "3.in"}};
static const struct doc_points points[] = {{.what = "1.in", .milli = 1},
                                           {.what = "2.in::output", .milli = 2},
                                           {.what = "test_a.py", .milli = 3},
                                           {.what = "Calc.test_add", .milli = 4}};
static const struct doc_grading grading = {.modules = modules,
                                           .module_count = countof(modules),
                                           .formats = formats,
                                           .format_count = 1,
                                           .hidden = hidden,
                                           .hidden_count = countof(hidden),
                                           .points = points,
                                           .point_count = countof(points),
                                           .switches.seed = 7};

static void test_which_modules_share_a_session(void **unused)
{
    static const unsigned groups[countof(modules)] = {0, 1, 2, 2, 3, 4, 4};
    (void)unused;
    for (size_t i = 0; i < countof(modules); i++)
        for (size_t k = 0; k < countof(modules); k++)
            assert_int_equal(suite_classify(&grading, modules[i]) ==
                                 suite_classify(&grading, modules[k]),
                             groups[i] == groups[k]);
    assert_int_equal(suite_classify(&grading, "test_own.py"), SUITE_OWN);
}

static void test_a_group_has_the_rules_of_its_kind(void **unused)
{
    struct suite_rules visible, pair, twin;
    (void)unused;
    suite_rules_init(&visible, &grading, suite_classify(&grading, "test_a.py"));
    suite_rules_init(&pair, &grading, suite_classify(&grading, "1.in"));
    suite_rules_init(&twin, &grading, suite_classify(&grading, ".hidden/test_a.py"));
    assert_int_equal(pair.given.hidden_count, 3);
    assert_int_equal(twin.given.hidden_count, 0);
    assert_true(pair.given.seed == visible.given.seed && twin.given.seed != visible.given.seed);
    assert_true(pair.given.has_credit);
    assert_int_equal(pair.given.point_count, 2); /* rows of whole modules are not for jobs */
    assert_true(pair.given.points[0].milli == 2 && pair.given.points[1].milli == 4);
    suite_rules_fini(&visible);
    suite_rules_fini(&pair);
    suite_rules_fini(&twin);
}

static void test_only_a_complete_run_has_the_hidden_seed(void **unused)
{
    struct doc_grading whole = grading;
    struct suite_rules complete, second;
    (void)unused;
    whole.runs = (uint32_t[countof(modules)]){0, 1, 2, 2, 0, 1, 1};
    enum suite first = suite_classify(&whole, "test_b.py"),
               again = suite_classify(&whole, ".second/test_b.py");
    assert_int_equal(suite_classify(&whole, ".hidden/test_a.py"), first);
    assert_int_equal(suite_classify(&whole, ".second/test_a.py"), again);
    assert_int_not_equal(suite_classify(&whole, "1.in"), again);
    assert_int_equal(suite_classify(&whole, ".second/1.in"), SUITE_OWN); /* its run hides nothing */
    suite_rules_init(&complete, &whole, first);
    suite_rules_init(&second, &whole, again);
    assert_true(complete.given.is_whole && second.given.is_whole);
    assert_true(complete.given.seed == second.given.seed && second.given.hidden_seed == 0);
    assert_true(complete.given.hidden_seed > 0 && complete.given.hidden_seed != second.given.seed);
    assert_int_equal(second.given.hidden_count, 3);
    suite_rules_fini(&complete);
    suite_rules_fini(&second);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_which_modules_share_a_session),
        cmocka_unit_test(test_a_group_has_the_rules_of_its_kind),
        cmocka_unit_test(test_only_a_complete_run_has_the_hidden_seed),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
