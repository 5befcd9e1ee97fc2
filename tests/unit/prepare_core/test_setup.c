#include "node/doc/arena.h"
#include "node/prepare/setup.h"
#include "node/score/as_of.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <string.h>

#define AUGUST_2020_S 1596844799 /* the last second of 2020-08-07 */
#define YEAR_S        (365 * 24 * 3600)

static const struct doc_req a_year_later = {.created_ms =
                                                (AUGUST_2020_S + YEAR_S + 1) * UINT64_C(1000)};

static struct setup_search search;

static void begin(struct doc_req req, uint32_t committed_s)
{
    setup_init(&search, search.arena, &req, committed_s);
}

static void expect(struct setup_report report, enum setup_move move)
{
    search.current->report = report;
    assert_int_equal(setup_next(&search), move);
}

static struct setup_report importing(size_t imported, size_t failed)
{
    return (struct setup_report){.is_date_open = true,
                                 .described_python = "3.11.2",
                                 .imports = {.is_counted = true,
                                             .modules = 4,
                                             .imported = imported,
                                             .failed = failed,
                                             .error = "E"}};
}

static struct setup_report with_syntax_error(void)
{
    struct setup_report report = importing(1, 3);
    report.imports.is_syntax_error = report.imports.has_syntax_error = true;
    report.imports.parsing_python = 13;
    report.newer_pythons = 7 << 12;
    return report;
}

static void add_note(void *arg, enum message message, const char *text)
{
    if (message != MESSAGE_NONE)
        buf_printf(arg, "[%s] ", message_code(message));
    buf_puts(arg, text);
}

static bool has_note(const char *text)
{
    owned_buf notes = BUF_INIT;
    setup_explain(&search, add_note, &notes);
    return strstr(buf_str(&notes), text) != NULL;
}

static void only_an_old_commit_in_default_mode_gets_a_date(void **unused)
{
    (void)unused;
    const uint32_t not_old[] = {AUGUST_2020_S + 1, UINT32_MAX, 0};
    struct doc_req others[] = {a_year_later, a_year_later};
    others[0].options.has_strict_verdicts = true;
    others[1].grading = &(struct doc_grading){.module_count = 1};
    for (size_t i = 0; i < 3; i++) {
        begin(a_year_later, not_old[i]);
        expect(importing(0, 4), SETUP_ACCEPT);
    }
    for (size_t i = 0; i < 2; i++) {
        begin(others[i], AUGUST_2020_S);
        expect(importing(0, 4), SETUP_ACCEPT);
    }
}

static void a_date_needs_most_to_fail_and_is_kept_if_it_helps(void **unused)
{
    (void)unused;
    begin(a_year_later, AUGUST_2020_S);
    expect(importing(0, 2), SETUP_ACCEPT);
    expect(importing(1, 3), SETUP_TRY_ANEW);
    expect(importing(2, 2), SETUP_ACCEPT);
    assert_string_equal(search.current->setup.date, "2020-08-07");
    assert_string_equal(search.current->setup.todays_error, "E");
}

static void skips_are_no_help(void **unused)
{
    (void)unused;
    begin(a_year_later, 1);
    expect(importing(1, 3), SETUP_TRY_ANEW);
    expect(importing(1, 1), SETUP_TRY_ANEW);
    assert_null(search.current->setup.date);
    assert_false(setup_wants_imports(&search));
    assert_true(has_note("today's packages are used, because --as-of 2019-07-01 did not help: E"));
}

static void another_python_leaves_the_retry_by_date(void **unused)
{
    (void)unused;
    for (size_t gained = 0; gained < 2; gained++) {
        begin(a_year_later, AUGUST_2020_S);
        expect((struct setup_report){.failure = SETUP_LACKS_WHEELS, .error = "3.9 x"},
               SETUP_TRY_ANEW);
        expect(importing(0, 4), SETUP_TRY_ANEW);
        assert_string_equal(search.current->setup.python, "3.11");
        expect(importing(gained, 3), SETUP_TRY_ANEW);
        assert_true(search.current->setup.date && !search.current->setup.python);
        expect(importing(gained, 3), SETUP_TRY_ANEW);
        assert_string_equal(search.current->setup.python, gained ? "3.11" : "3.9");
        assert_int_equal(setup_next(&search), SETUP_ACCEPT);
    }
}

static void a_lock_gets_advice_only_if_another_python_could_help(void **unused)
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
        struct setup_report report = with_syntax_error();
        req.pythons = (struct doc_words){(const char *const[]){"3.12", "3.9"}, cases[i].pythons};
        report.is_locked = true;
        report.imports.may_need_older_python = as_of_could_help(cases[i].error, NULL, true);
        req.options.has_own_command = true;
        begin(req, AUGUST_2020_S);
        expect(report, SETUP_ACCEPT);
        assert_int_equal(has_note("try --as-of"), cases[i].is_suggested);
        assert_false(has_note("[try-date]"));
        req.options.has_own_command = false;
        begin(req, AUGUST_2020_S);
        expect(report, SETUP_ACCEPT);
        assert_int_equal(has_note("[try-date]"), cases[i].is_suggested);
    }
}

static void a_syntax_error_gets_the_python_that_accepts_the_code(void **unused)
{
    (void)unused;
    struct setup_report report = with_syntax_error();
    begin(a_year_later, AUGUST_2020_S);
    expect(report, SETUP_TRY_ANEW);
    assert_string_equal(search.current->setup.python, "3.13");
    expect(importing(0, 4), SETUP_TRY_ANEW);
    assert_null(search.current->base);

    report.imports.parsing_python = 0;
    begin(a_year_later, AUGUST_2020_S);
    expect(report, SETUP_ACCEPT);
}

static void strict_mode_passes_over_optional_lists_only(void **unused)
{
    (void)unused;
    struct setup_report report = {.failure = SETUP_UNINSTALLED,
                                  .error = "E",
                                  .list = LIST_GROUPED,
                                  .shorter_list = LIST_FULL};
    begin((struct doc_req){.options.has_strict_requirements = true}, 0);
    expect(report, SETUP_TRY_PACKAGES);
    report.list = report.shorter_list++;
    expect(report, SETUP_FAIL);
}

static void a_plan_decides(void **unused)
{
    (void)unused;
    begin(a_year_later, AUGUST_2020_S);
    setup_bind(&search, "3.9", &(struct doc_choices){.as_of = "2021-01-02", .todays_error = "x"});
    expect(importing(0, 4), SETUP_ACCEPT);
    assert_string_equal(search.current->setup.date, "2021-01-02");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_an_old_commit_in_default_mode_gets_a_date),
        cmocka_unit_test(a_date_needs_most_to_fail_and_is_kept_if_it_helps),
        cmocka_unit_test(skips_are_no_help),
        cmocka_unit_test(another_python_leaves_the_retry_by_date),
        cmocka_unit_test(a_lock_gets_advice_only_if_another_python_could_help),
        cmocka_unit_test(a_syntax_error_gets_the_python_that_accepts_the_code),
        cmocka_unit_test(strict_mode_passes_over_optional_lists_only),
        cmocka_unit_test(a_plan_decides),
    };
    search.arena = arena_new(1024);
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    arena_free(search.arena);
    return failed;
}
