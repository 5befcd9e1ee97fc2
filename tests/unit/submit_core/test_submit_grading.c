#include "node/submit/submit_grading.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static char *module = "tests/test_calc.py";
static char path[] = "testmesh.ini";
static struct given given;
static struct submit_options options;
static struct submit_grading grading;
static struct err err;

static int read_settings(const char *text)
{
    submit_grading_fini(&grading);
    err = (struct err)ERR_INIT;
    union {
        const char *in;
        char *out;
    } borrowed = {.in = text};
    given = (struct given){
        .modules = &module, .module_count = 1, .settings = borrowed.out, .settings_path = path};
    return submit_grading_read(&grading, &given, &options, &err);
}

static int clean(void **unused)
{
    (void)unused;
    submit_grading_fini(&grading);
    options = (struct submit_options){0};
    return 0;
}

static void test_nothing_said(void **unused)
{
    (void)unused;
    assert_int_equal(submit_grading_read(&grading, NULL, &options, &err), 0);
    assert_false(grading.is_stated);
    assert_int_equal(read_settings(NULL), 0);
    assert_true(grading.is_stated);
    assert_int_equal(grading.doc.module_count, 1);
    assert_int_equal(grading.doc.test_timeout_ms, 30000);
    assert_false(grading.doc.counts_own);
    assert_int_equal(grading.note_count, 0);
}

static void test_settings_as_people_write_them(void **unused)
{
    (void)unused;
    assert_int_equal(read_settings("[TestMesh]\nOwn_Tests = Count\ntest_timeout: 90s # long\n"
                                   "scale = 100\nrequirements = a.txt\n"
                                   "[points]\ntest_calc.py = 10\ntest_calc.py::test_add = 2,5\n"
                                   "@slow = 0.5\n[hidden]\ntest_calc.py::test_x = count\n"
                                   "test_calc.py = name\n"),
                     0);
    assert_true(grading.doc.counts_own);
    assert_int_equal(grading.doc.test_timeout_ms, 90000);
    assert_int_equal(grading.doc.scale, 100);
    assert_int_equal(grading.doc.point_count, 3);
    assert_string_equal(grading.doc.points[1].what, "test_calc.py::test_add");
    assert_int_equal(grading.doc.points[0].milli, 10000);
    assert_int_equal(grading.doc.points[1].milli, 2500);
    assert_int_equal(grading.doc.points[2].milli, 500);
    assert_int_equal(grading.doc.hidden_count, 2);
    assert_false(grading.doc.hidden[0].is_named);
    assert_true(grading.doc.hidden[1].is_named);
    assert_int_equal(grading.note_count, 0);
}

static void test_no_points_and_extra_credit(void **unused)
{
    (void)unused;
    assert_int_equal(read_settings("[points]\na = 0\nb = + 1,5\nc = 2 Extra\n"), 0);
    const struct doc_points *points = grading.doc.points;
    assert_true(points[0].milli == 0 && !points[0].is_extra && points[0].line == 2);
    assert_true(points[1].milli == 1500 && points[1].is_extra);
    assert_true(points[2].milli == 2000 && points[2].is_extra);
}

static void test_time_limits_above_the_nodes_are_noted(void **unused)
{
    (void)unused;
    assert_int_equal(read_settings("test_timeout = 10m\n"), 0);
    submit_grading_note_limit(&grading, 300, 300000);
    assert_int_equal(grading.note_count, 1);
    assert_string_equal(grading.notes[0].why, "test_timeout is 600 s, but this node ends a module "
                                              "after 300 s (its option --module-timeout)");
    submit_grading_note_limit(&grading, 901, 900000);
    assert_non_null(strstr(grading.notes[1].why, "timeout_s is 901 s"));
}

static void test_options_win(void **unused)
{
    (void)unused;
    options = (struct submit_options){.own_tests.is_set = true, .test_timeout_s = 7, .scale = 10};
    assert_int_equal(read_settings("own_tests = count\ntest_timeout = 60\nscale = 100\n"), 0);
    assert_false(grading.doc.counts_own);
    assert_int_equal(grading.doc.test_timeout_ms, 7000);
    assert_int_equal(grading.doc.scale, 10);
}

static void refused(const char *text, const char *words)
{
    assert_int_equal(read_settings(text), ERR_UNPROCESSABLE);
    assert_string_equal(err.reason, "bad-settings");
    if (!strstr(err.text, words))
        fail_msg("\"%s\" is answered with \"%s\"", text, err.text);
}

static void test_what_is_wrong_is_named_with_its_line(void **unused)
{
    (void)unused;
    refused("\nscale = much\n",
            "testmesh.ini, line 2: scale = much is not valid; write a whole number from 1 to 1000");
    refused("own_plugins = some\n", "line 1: own_plugins = some is not valid; write yes or no");
    refused("own_tests = yes\n", "line 1: own_tests = yes is not valid; write skip, count or keep");
    refused("test_timeout = soon\n", "write a time");
    refused("[points]\na.py = -1\n", "line 2: a.py must be a number of points");
    refused("[points]\na.py = 1001\n", "from 0 to 1000");
    refused("[points]\ntest_add = 2 more\n", "+ in front for extra credit");
    refused("[points]\ntest_calc.PY = 2\n", "names no test module; did you mean test_calc.py?");
    refused("[hidden]\n\ncalc.py::test_add\n", "line 3: calc.py::test_add names no test module");
    refused("[hidden]\na.py = yes\n", "must be name or count");
    refused("[env]\n2x = y\n", "line 2: 2x is not the name of a variable");
    refused("[points\n", "testmesh.ini, line 1: a section's name ends with ]");
}

static void test_variables_keep_their_case(void **unused)
{
    (void)unused;
    assert_int_equal(read_settings("[Env]\nMode = a=b\n"), 0);
    assert_int_equal(grading.variables.count, 1);
    assert_string_equal(grading.variables.items[0], "Mode=a=b");
}

static void test_an_unknown_name_is_refused_with_the_nearest(void **unused)
{
    (void)unused;
    refused("scal = 3\n", "line 1: unknown key \"scal\"; did you mean \"scale\"?");
    refused("Program = a.py\nPROGRAMM = b.py\n",
            "line 2: unknown key \"PROGRAMM\"; did you mean \"program\"?");
    refused("\n[Hiden]\na = count\n", "line 2: unknown section [Hiden]; did you mean [hidden]?");
    refused("[other]\n", "line 1: unknown section [other]; the sections are [testmesh] and");
}

static void test_form_fields_that_nobody_reads_are_noted(void **unused)
{
    (void)unused;
    struct opt_list names = {0};
    opt_list_add(&names, "layuot");
    opt_list_add(&names, "scale");
    opt_list_add(&names, "token=1");
    submit_grading_note_fields(&grading, &names);
    opt_list_fini(&names);
    assert_int_equal(grading.note_count, 3);
    assert_string_equal(grading.notes[0].why,
                        "unknown form field \"layuot\"; did you mean \"layout\"?");
    assert_non_null(strstr(grading.notes[1].why, "belongs in the JSON of the field \"options\""));
    assert_non_null(strstr(grading.notes[2].why, "known are file tests solution name"));
}

static int read_surveyed(const char *report, const char *text)
{
    struct given *surveyed = mem_new(sizeof *surveyed);
    surveyed->settings = mem_strdup(text);
    surveyed->settings_path = mem_strdup(path);
    submit_grading_fini(&grading);
    err = (struct err)ERR_INIT;
    int rc = given_apply_survey(surveyed, report, &err);
    if (!rc)
        rc = submit_grading_read(&grading, surveyed, &options, &err);
    if (!rc)
        assert_true(doc_is_given(&grading.doc, "hw1.ipynb"));
    given_free(surveyed);
    return rc;
}

#define NOTEBOOK "{\"formats\": [\"notebook\"], \"modules\": [\"hw1.ipynb\"], \"files\": []"

static void test_a_survey_gives_what_the_settings_leave_open(void **unused)
{
    static const char report[] =
        NOTEBOOK ", \"points\": [{\"what\": \"hw1.ipynb::q1\", \"milli\": 2500}], \"hidden\": "
                 "[{\"what\": \"hw1.ipynb::q2\", \"until_published\": true}], "
                 "\"test_timeout_ms\": 5000, \"submission\": \"src\"}";
    (void)unused;
    assert_int_equal(read_surveyed(report, "Program = a.py\n"), 0);
    assert_true(doc_has_format(&grading.doc));
    assert_int_equal(grading.doc.test_timeout_ms, 5000);
    assert_string_equal(grading.doc.placement, "submission=src\n");
    assert_true(grading.doc.points[0].is_of_format && grading.doc.points[0].milli == 2500);
    assert_true(grading.doc.hidden[0].is_of_format && grading.doc.hidden[0].is_until_published);
    assert_int_equal(grading.note_count, 1);
    assert_string_equal(grading.notes[0].why, "format: notebook");
    assert_int_equal(read_surveyed(report, "test_timeout = none\nsubmission = lib\n"), 0);
    assert_int_equal(grading.doc.test_timeout_ms, 0);
    assert_string_equal(grading.doc.placement, "submission=src\nsubmission=lib\n");
}

static void test_a_survey_that_cannot_be_used_refuses_the_tests(void **unused)
{
    static const char *const reports[] = {
        "{\"refusal\": \"check50 is not supported\"}", NOTEBOOK ", \"submission\": \"../a\"}",
        "{\"formats\": [\"notebook\"], \"modules\": [\"../a\"], \"files\": []}"};
    (void)unused;
    for (size_t i = 0; i < countof(reports); i++) {
        assert_int_equal(read_surveyed(reports[i], ""), ERR_UNPROCESSABLE);
        assert_string_equal(err.reason, "tests-refused");
    }
    assert_int_equal(read_surveyed("{", ""), ERR_INTERNAL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(test_nothing_said, clean),
        cmocka_unit_test_teardown(test_settings_as_people_write_them, clean),
        cmocka_unit_test_teardown(test_no_points_and_extra_credit, clean),
        cmocka_unit_test_teardown(test_time_limits_above_the_nodes_are_noted, clean),
        cmocka_unit_test_teardown(test_options_win, clean),
        cmocka_unit_test_teardown(test_a_survey_gives_what_the_settings_leave_open, clean),
        cmocka_unit_test_teardown(test_a_survey_that_cannot_be_used_refuses_the_tests, clean),
        cmocka_unit_test_teardown(test_variables_keep_their_case, clean),
        cmocka_unit_test_teardown(test_what_is_wrong_is_named_with_its_line, clean),
        cmocka_unit_test_teardown(test_an_unknown_name_is_refused_with_the_nearest, clean),
        cmocka_unit_test_teardown(test_form_fields_that_nobody_reads_are_noted, clean),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
