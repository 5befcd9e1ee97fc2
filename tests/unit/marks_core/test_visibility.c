/* What students see of a test, by testmesh.ini, a format's rows and what the test was told. */
#include "node/marks/visibility.h"

#include "node/marks/case_credit.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static const struct doc_hidden rows[] = {
    {.what = "t.py::test_named", .is_named = true, .is_of_format = true},
    {.what = "t.py::test_set", .is_of_format = true},
    {.what = "test_set", .is_named = true, .line = 3},
    {.what = "later.py", .is_of_format = true, .is_until_published = true},
    {.what = "typo.py", .is_named = true},
};
static const struct doc_grading grading = {.hidden = rows, .hidden_count = countof(rows)};

static void the_settings_win_and_else_the_strictest(void **unused)
{
    (void)unused;
    static const struct {
        const char *module, *test;
        enum visibility told, student, published, over_time;
    } table[] = {
        {"t.py", "t.py::test_open", VISIBILITY_ALL, VISIBILITY_ALL, VISIBILITY_ALL, VISIBILITY_ALL},
        {"t.py", "t.py::test_open", VISIBILITY_PUBLISHED, VISIBILITY_COUNT, VISIBILITY_ALL,
         VISIBILITY_PUBLISHED},
        {"t.py", "t.py::test_named[1]", VISIBILITY_ALL, VISIBILITY_NAME, VISIBILITY_NAME,
         VISIBILITY_NAME},
        {"t.py", "t.py::test_named", VISIBILITY_PUBLISHED, VISIBILITY_COUNT, VISIBILITY_NAME,
         VISIBILITY_COUNT},
        {"t.py", "t.py::test_set", VISIBILITY_COUNT, VISIBILITY_NAME, VISIBILITY_NAME,
         VISIBILITY_NAME},
        {"later.py", "later.py::a", VISIBILITY_ALL, VISIBILITY_COUNT, VISIBILITY_ALL,
         VISIBILITY_PUBLISHED},
        {"later.py", "later.py::a", VISIBILITY_COUNT, VISIBILITY_COUNT, VISIBILITY_COUNT,
         VISIBILITY_COUNT},
        {"typo.py", "typo.py::a", VISIBILITY_COUNT, VISIBILITY_COUNT, VISIBILITY_COUNT,
         VISIBILITY_COUNT},
    };
    for (size_t i = 0; i < countof(table); i++) {
        const char *module = table[i].module, *test = table[i].test;
        enum visibility told = table[i].told;
        assert_int_equal(visibility_of(&grading, AUDIENCE_STAFF, module, test, told),
                         VISIBILITY_ALL);
        assert_int_equal(visibility_of(&grading, AUDIENCE_STUDENT, module, test, told),
                         table[i].student);
        assert_int_equal(visibility_of(&grading, AUDIENCE_PUBLISHED, module, test, told),
                         table[i].published);
        assert_int_equal(visibility_over_time(&grading, module, test, told), table[i].over_time);
    }
}

static void output_is_hidden_until_it_is_known_that_no_test_is(void **unused)
{
    (void)unused;
    static const char *const formats[] = {"a format"};
    const struct doc_grading with_format = {.formats = formats, .format_count = 1};
    struct doc_function function = {0};
    const struct doc_rec rec = {.functions = &function, .function_count = 1};
    struct summary_module module = {.path = "t.py", .is_given = true, .phase = SUMMARY_EXECUTING};
    assert_false(visibility_hides_in(NULL, AUDIENCE_STUDENT, &module));
    assert_true(visibility_hides_in(&with_format, AUDIENCE_STUDENT, &module));
    module.phase = SUMMARY_FINISHED;
    module.rec = &rec;
    assert_false(visibility_hides_in(&with_format, AUDIENCE_STUDENT, &module));
    function.credit.visibility = VISIBILITY_NAME;
    assert_true(visibility_hides_in(&with_format, AUDIENCE_STUDENT, &module));
    assert_false(visibility_hides_in(&with_format, AUDIENCE_STAFF, &module));
}

static void a_stored_record_cannot_leave_the_ranges(void **unused)
{
    (void)unused;
    owned_json *record =
        json_pack("{s:f, s:f, s:s}", "points", -1.0, "earned", -1e300, "visibility", "new");
    struct credit credit = case_credit_read(record);
    assert_int_equal(credit.points, 0);
    assert_int_equal(credit.earned, -CREDIT_MAX);
    assert_int_equal(credit.visibility, VISIBILITY_COUNT);
}

static void a_test_that_names_no_function_gets_the_strictest_row_of_its_module(void **unused)
{
    (void)unused;
    const char *const modules[] = {"a.py", "b.py", "c.py"};
    const struct doc_hidden lines[] = {{.what = "a.py::test_x", .line = 1},
                                       {.what = "a.py::test_y", .line = 2, .is_named = true},
                                       {.what = "b.py::test_y", .line = 3, .is_named = true}};
    const struct doc_grading rules = {
        .modules = modules, .module_count = 3, .hidden = lines, .hidden_count = 3};
    static const struct {
        const char *module, *test;
        enum visibility seen;
    } table[] = {{"a.py", "adds", VISIBILITY_COUNT},
                 {"a.py", "a.py::adds numbers", VISIBILITY_COUNT},
                 {"a.py", "a.py::test_z[1 2]", VISIBILITY_ALL},
                 {"a.py", "a.py", VISIBILITY_COUNT},
                 {"a.py", NULL, VISIBILITY_ALL},
                 {"b.py", "adds", VISIBILITY_NAME},
                 {"c.py", "adds", VISIBILITY_ALL}};
    for (size_t i = 0; i < countof(table); i++)
        assert_int_equal(
            visibility_of(&rules, AUDIENCE_STUDENT, table[i].module, table[i].test, VISIBILITY_ALL),
            table[i].seen);
    assert_int_equal(visibility_of(&rules, AUDIENCE_STUDENT, "b.py", "adds", VISIBILITY_COUNT),
                     VISIBILITY_COUNT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_settings_win_and_else_the_strictest),
        cmocka_unit_test(output_is_hidden_until_it_is_known_that_no_test_is),
        cmocka_unit_test(a_test_that_names_no_function_gets_the_strictest_row_of_its_module),
        cmocka_unit_test(a_stored_record_cannot_leave_the_ranges),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
