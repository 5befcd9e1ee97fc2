#include "node/prepare/package_date.h"
#include "tests/lib/switches.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define AUGUST_2020_S 1596844799 /* the last second of 2020-08-07 */
#define YEAR_S        (365 * 24 * 3600)

static const struct doc_req a_year_later = {.switches.rules = DOC_RULES_RECIPES,
                                            .created_ms =
                                                (AUGUST_2020_S + YEAR_S + 1) * UINT64_C(1000)};

static struct package_date begin(struct doc_req req, uint32_t committed_s)
{
    struct package_date aged;
    package_date_init(&aged, &req, committed_s);
    assert_null(package_date_current(&aged));
    return aged;
}

static bool take(struct package_date *aged, size_t imported, size_t failed)
{
    return package_date_take_imports(
        aged,
        &(struct package_date_imports){
            .modules = 4, .imported = imported, .failed = failed, .error = "ImportError: x\nmore"});
}

static void only_an_old_commit_in_default_mode_gets_a_date(void **unused)
{
    (void)unused;
    assert_int_equal(begin(a_year_later, AUGUST_2020_S).state, PACKAGE_DATE_OPEN);
    const uint32_t not_old[] = {AUGUST_2020_S + 1, UINT32_MAX, 0};
    for (size_t i = 0; i < 3; i++) {
        struct package_date aged = begin(a_year_later, not_old[i]);
        assert_false(take(&aged, 0, 4));
    }
    struct doc_req others[] = {a_year_later, a_year_later, a_year_later};
    others[0].switches.rules = DOC_RULES;
    others[1].options.has_strict_verdicts = true;
    others[2].grading = &(struct doc_grading){.module_count = 1};
    for (size_t i = 0; i < 3; i++)
        assert_int_equal(begin(others[i], AUGUST_2020_S).state, PACKAGE_DATE_TODAY);
}

static void half_is_not_most(void **unused)
{
    (void)unused;
    struct package_date aged = begin(a_year_later, AUGUST_2020_S);
    assert_false(take(&aged, 0, 2));
    assert_int_equal(aged.state, PACKAGE_DATE_TODAY);
    assert_string_equal(aged.note, "");
}

static void a_date_that_helps_is_kept(void **unused)
{
    (void)unused;
    struct package_date aged = begin(a_year_later, AUGUST_2020_S);
    assert_true(take(&aged, 1, 3));
    assert_false(take(&aged, 2, 2));
    assert_string_equal(package_date_current(&aged), "2020-08-07");
    assert_string_equal(aged.todays_error, "ImportError: x");
}

static void another_python_leaves_the_retry_by_date(void **unused)
{
    (void)unused;
    struct doc_req req = a_year_later;
    req.switches.rules = DOC_RULES_ORIGINS;
    for (size_t gained = 0; gained < 2; gained++) {
        struct package_date aged = begin(req, AUGUST_2020_S);
        struct package_date_imports imports = {
            .modules = 4, .failed = 4, .error = "ImportError: x", .replaced_python = 11};
        assert_true(package_date_take_imports(&aged, &imports));
        assert_string_equal(package_date_python(&aged), "3.11");
        imports.imported = gained;
        assert_true(package_date_take_imports(&aged, &imports));
        assert_true(package_date_take_imports(&aged, &imports));
        assert_string_equal(package_date_current(&aged), "2020-08-07");
        assert_null(package_date_python(&aged));
        assert_true(package_date_take_imports(&aged, &imports));
        assert_int_equal(aged.state, PACKAGE_DATE_TODAY);
        assert_int_equal(package_date_python(&aged) != NULL, gained);
    }
}

static void skips_are_no_help(void **unused)
{
    (void)unused;
    struct package_date aged = begin(a_year_later, 1);
    assert_true(take(&aged, 1, 3));
    assert_true(take(&aged, 1, 1));
    assert_null(package_date_current(&aged));
    assert_string_equal(
        aged.note,
        "today's packages are used, because --as-of 2019-07-01 did not help: ImportError: x");
}

static void a_lock_gets_a_date_only_if_another_python_could_help(void **unused)
{
    (void)unused;
    static const struct {
        size_t pythons;
        const char *error;
        bool is_suggested;
    } cases[] = {{2, "No module named 'imp'", true},
                 {1, "No module named 'imp'", false},
                 {2, "No module named 'yaml'", false},
                 {2, "cannot import name 'Mapping' from 'collections' (/usr/lib/python3", true},
                 {2, "cannot import name 'a' from 'b' (/env/site-packages/b.py)", false},
                 {2, "KeyError: 'KEY'; the environment variable KEY is not set", false},
                 {2, "ImportError: see --env-file", true}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct doc_req req = a_year_later;
        req.pythons = (struct doc_words){(const char *const[]){"3.12", "3.9"}, cases[i].pythons};
        struct package_date aged = begin(req, AUGUST_2020_S);
        assert_false(package_date_take_imports(
            &aged, &(struct package_date_imports){
                       .modules = 1, .failed = 1, .error = cases[i].error, .is_locked = true}));
        assert_int_equal(*aged.note != '\0', cases[i].is_suggested);
    }
}

static const struct package_date_imports newer_syntax = {
    .modules = 4, .failed = 3, .error = "SyntaxError: x", .newer_pythons = 7 << 12};

static void a_syntax_error_gets_the_python_of_the_commit(void **unused)
{
    (void)unused;
    const uint32_t times[] = {AUGUST_2020_S, AUGUST_2020_S + 5 * YEAR_S, 0};
    const char *const versions[] = {"3.12", "3.13", "3.14"};
    for (size_t i = 0; i < 3; i++) {
        struct package_date aged = begin(a_year_later, times[i]);
        assert_true(package_date_take_imports(&aged, &newer_syntax));
        assert_string_equal(package_date_python(&aged), versions[i]);
        assert_null(package_date_current(&aged));
        assert_true(take(&aged, 0, 4));
        assert_null(package_date_python(&aged));
        assert_int_equal(aged.state, PACKAGE_DATE_TODAY); /* no second retry */
    }
}

static void other_errors_and_locks_keep_the_python(void **unused)
{
    (void)unused;
    struct package_date_imports cases[] = {newer_syntax, newer_syntax, newer_syntax};
    cases[0].error = "ImportError: x";
    cases[1].is_locked = true;
    cases[2].newer_pythons = 0;
    for (size_t i = 0; i < 3; i++) {
        struct package_date aged = begin(a_year_later, 0);
        assert_false(package_date_take_imports(&aged, &cases[i]));
        assert_string_equal(aged.note, "");
    }
}

static void a_plan_decides(void **unused)
{
    (void)unused;
    struct package_date aged = begin(a_year_later, AUGUST_2020_S);
    package_date_bind(&aged, &(struct doc_choices){0});
    assert_int_equal(aged.state, PACKAGE_DATE_TODAY);
    package_date_bind(&aged, &(struct doc_choices){.as_of = "2021-01-02", .todays_error = "x"});
    assert_int_equal(aged.state, PACKAGE_DATE_KEPT);
    assert_string_equal(package_date_current(&aged), "2021-01-02");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_an_old_commit_in_default_mode_gets_a_date),
        cmocka_unit_test(a_syntax_error_gets_the_python_of_the_commit),
        cmocka_unit_test(other_errors_and_locks_keep_the_python),
        cmocka_unit_test(half_is_not_most),
        cmocka_unit_test(a_lock_gets_a_date_only_if_another_python_could_help),
        cmocka_unit_test(a_date_that_helps_is_kept),
        cmocka_unit_test(another_python_leaves_the_retry_by_date),
        cmocka_unit_test(skips_are_no_help),
        cmocka_unit_test(a_plan_decides)};
    return cmocka_run_group_tests_name("aged", tests, NULL, NULL);
}
