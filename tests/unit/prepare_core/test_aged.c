#include "node/prepare/aged.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define AUGUST_2020_S 1596844799 /* the last second of 2020-08-07 */
#define YEAR_S        (365 * 24 * 3600)

static const struct doc_req a_year_later = {
    .rules = DOC_RULES_RECIPES, .created_ms = (AUGUST_2020_S + YEAR_S + 1) * UINT64_C(1000)};

static struct aged begin(struct doc_req req, uint32_t committed_s)
{
    struct aged aged;
    aged_init(&aged, &req, committed_s);
    assert_null(aged_date(&aged));
    return aged;
}

static bool take(struct aged *aged, size_t imported, size_t failed)
{
    return aged_take_imports(aged, &(struct aged_imports){.modules = 4,
                                                          .imported = imported,
                                                          .failed = failed,
                                                          .error = "ImportError: x\nmore"});
}

static void only_an_old_commit_in_default_mode_is_open(void **unused)
{
    (void)unused;
    assert_int_equal(begin(a_year_later, AUGUST_2020_S).state, AGED_OPEN);
    assert_int_equal(begin(a_year_later, AUGUST_2020_S + 1).state, AGED_TODAY);
    assert_int_equal(begin(a_year_later, UINT32_MAX).state, AGED_TODAY);
    assert_int_equal(begin(a_year_later, 0).state, AGED_TODAY);
    struct doc_req others[] = {a_year_later, a_year_later, a_year_later};
    others[0].rules = DOC_RULES;
    others[1].options.has_strict_verdicts = true;
    others[2].grading = &(struct doc_grading){.module_count = 1};
    for (size_t i = 0; i < 3; i++)
        assert_int_equal(begin(others[i], AUGUST_2020_S).state, AGED_TODAY);
}

static void half_is_not_most(void **unused)
{
    (void)unused;
    struct aged aged = begin(a_year_later, AUGUST_2020_S);
    assert_false(take(&aged, 0, 2));
    assert_int_equal(aged.state, AGED_TODAY);
    assert_string_equal(aged.note, "");
}

static void a_date_that_helps_is_kept(void **unused)
{
    (void)unused;
    struct aged aged = begin(a_year_later, AUGUST_2020_S);
    assert_true(take(&aged, 1, 3));
    assert_false(take(&aged, 2, 2));
    assert_string_equal(aged_date(&aged), "2020-08-07");
    assert_string_equal(aged.todays_error, "ImportError: x");
}

static void skips_are_no_help(void **unused)
{
    (void)unused;
    struct aged aged = begin(a_year_later, 1);
    assert_true(take(&aged, 1, 3));
    assert_true(take(&aged, 1, 1));
    assert_null(aged_date(&aged));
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
                 {2, "KeyError: 'KEY'; set it with --env", false}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct doc_req req = a_year_later;
        req.pythons = (struct doc_words){(const char *const[]){"3.12", "3.9"}, cases[i].pythons};
        struct aged aged = begin(req, AUGUST_2020_S);
        assert_false(aged_take_imports(
            &aged, &(struct aged_imports){
                       .modules = 1, .failed = 1, .error = cases[i].error, .is_locked = true}));
        assert_int_equal(*aged.note != '\0', cases[i].is_suggested);
    }
}

static void a_plan_decides(void **unused)
{
    (void)unused;
    struct aged aged = begin(a_year_later, AUGUST_2020_S);
    aged_bind(&aged, &(struct doc_choices){0});
    assert_int_equal(aged.state, AGED_TODAY);
    aged_bind(&aged, &(struct doc_choices){.as_of = "2021-01-02", .todays_error = "x"});
    assert_int_equal(aged.state, AGED_KEPT);
    assert_string_equal(aged_date(&aged), "2021-01-02");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_an_old_commit_in_default_mode_is_open),
        cmocka_unit_test(half_is_not_most),
        cmocka_unit_test(a_lock_gets_a_date_only_if_another_python_could_help),
        cmocka_unit_test(a_date_that_helps_is_kept),
        cmocka_unit_test(skips_are_no_help),
        cmocka_unit_test(a_plan_decides)};
    return cmocka_run_group_tests_name("aged", tests, NULL, NULL);
}
