#include "node/submit/submit_run.h"

#include "node/submit/submit_options.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <string.h>

static struct submit_options options;
static struct doc_req req;
static struct err err;

/* `members` are those of the options' object, with ' for ". */
static int read_members(const char *members)
{
    owned_mem char *text = mem_printf("{%s}", members);
    for (char *at = text; (at = strchr(at, '\'')) != NULL;)
        *at = '"';
    err = (struct err)ERR_INIT;
    submit_options_fini(&options);
    int rc = submit_options_read(&options, text, strlen(text), &err);
    req = (struct doc_req){.options = options.doc};
    return rc;
}

static int check(const char *members, const struct doc_grading *grading)
{
    assert_int_equal(read_members(members), 0);
    return submit_run_check(&(struct doc_req){.options = options.doc, .grading = grading}, &err);
}

static int clean(void **unused)
{
    (void)unused;
    submit_options_fini(&options);
    options = (struct submit_options){0};
    return 0;
}

static void all_options_are_read(void **unused)
{
    (void)unused;
    assert_int_equal(read_members("'pytest_args': ['-m', ''], 'strict': true, 'dist': 'no', "
                                  "'directory': 'lib/a', 'python': '3.13', 'prefer_python': '3.9', "
                                  "'extras': ['cli'], 'groups': ['a', 'b.c'], 'coverage': 'data', "
                                  "'fetch': ['**/*.ambr'], 'variables': {'CI': 'a=b'}, "
                                  "'as_of': '2020/2/29'"),
                     0);
    const struct doc_options *got = &options.doc;
    assert_true(got->has_strict_verdicts && got->is_undivided && !got->has_strict_requirements);
    assert_string_equal(got->pytest_args[1], "");
    assert_string_equal(got->directory, "lib/a");
    assert_string_equal(got->python, "3.13");
    assert_string_equal(got->prefer_python, "3.9");
    assert_string_equal(got->extras.items[0], "cli");
    assert_string_equal(got->groups.items[1], "b.c");
    assert_int_equal(got->coverage, DOC_COVERAGE_DATA);
    assert_string_equal(got->fetch.items[0], "**/*.ambr");
    assert_string_equal(got->variables.items[0], "CI=a=b");
    assert_string_equal(got->as_of, "2020-02-29");
}

static void a_wrong_value_is_refused_by_name(void **unused)
{
    (void)unused;
    static const char *const rows[] = {"'strict': 1",
                                       "'dist': 'each'",
                                       "'coverage': true",
                                       "'directory': '../a'",
                                       "'directory': '/a'",
                                       "'python': '3'",
                                       "'python': '3.13.1'",
                                       "'prefer_python': 3.9",
                                       "'extras': 'a'",
                                       "'extras': ['a b']",
                                       "'groups': ['']",
                                       "'fetch': ['../*']",
                                       "'variables': ['A']",
                                       "'variables': {'1A': ''}",
                                       "'variables': {'A=B': ''}",
                                       "'variables': {'A': 1}",
                                       "'services': 'redis'",
                                       "'services': ['mysql']",
                                       "'services': [1]",
                                       "'tox': 'a,b'",
                                       "'setup': ['make']",
                                       "'as_of': '2021-02-29'",
                                       "'as_of': '01.02.20'",
                                       "'as_of': '2020-08-07 x'"};
    for (size_t i = 0; i < countof(rows); i++) {
        owned_mem char *name = mem_strndup(rows[i] + 1, strcspn(rows[i] + 1, "'"));
        if (read_members(rows[i]) != ERR_UNPROCESSABLE || !strstr(err.text, name))
            fail_msg("%s: \"%s\"", rows[i], err.text);
    }
}

static void a_long_argument_is_refused_and_not_cut(void **unused)
{
    (void)unused;
    owned_mem char *members = mem_printf("'pytest_args': ['%*s']", DOC_TEXT_MAX + 1, "");
    assert_int_equal(read_members(members), ERR_UNPROCESSABLE);
}

static void an_instructors_tests_keep_their_restrictions(void **unused)
{
    (void)unused;
    static const char *const modules[] = {"test_a.py"};
    struct doc_grading grading = {.modules = modules, .module_count = 1};
    assert_int_equal(check("'pytest_args': ['-p', 'mine']", NULL), 0);
    assert_int_equal(check("'pytest_args': ['-p', 'mine']", &(struct doc_grading){.scale = 10}), 0);
    assert_int_equal(check("'pytest_args': ['-x', '-p']", &grading), ERR_UNPROCESSABLE);
    assert_non_null(strstr(err.text, "\"-p\""));
    assert_int_equal(check("'pytest_args': ['--rootdir=/']", &grading), ERR_UNPROCESSABLE);
    assert_int_equal(check("'directory': 'a'", &grading), ERR_UNPROCESSABLE);
    assert_int_equal(check("'pytest_args': ['-x'], 'coverage': 'report'", &grading), 0);
    grading.counts_own = true;
    assert_int_equal(check("'coverage': 'report'", &grading), ERR_UNPROCESSABLE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(all_options_are_read, clean),
        cmocka_unit_test_teardown(a_wrong_value_is_refused_by_name, clean),
        cmocka_unit_test_teardown(a_long_argument_is_refused_and_not_cut, clean),
        cmocka_unit_test_teardown(an_instructors_tests_keep_their_restrictions, clean),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
