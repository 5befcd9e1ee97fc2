/* The notes on a project's own tests: the date of its packages, and the reasons of its skips. */
#include "graded.h"
#include "node/score/as_of.h"
#include "node/score/skips.h"

#define COMMIT_S      1596800000 /* 2020-08-07 */
#define YEAR_LATER_MS ((COMMIT_S + UINT64_C(31536000)) * 1000)

static void only_an_old_commit_has_a_date(void **unused)
{
    (void)unused;
    char date[SETTING_DATE_TEXT];
    assert_false(as_of_commit(0, YEAR_LATER_MS, date));
    assert_false(as_of_commit(COMMIT_S, YEAR_LATER_MS, date));
    assert_true(as_of_commit(COMMIT_S, YEAR_LATER_MS + 1000, date));
    assert_string_equal(date, "2020-08-07");
    assert_true(as_of_commit(1, YEAR_LATER_MS, date));
    assert_string_equal(date, "2019-07-01");
}

static const char *note(void)
{
    static struct buf text = BUF_INIT;
    buf_clear(&text);
    mark();
    as_of_put_note(&sum.projects[0], &text);
    return buf_str(&text);
}

static void fail_import(size_t m, const char *message)
{
    struct doc_rec *rec = &course.works[0].recs[m];
    rec->outcome = OUTCOME_ERROR;
    rec->blame = BLAME_PROJECT;
    rec->message = message;
}

static void a_date_is_suggested_if_most_modules_miss_a_name_of_a_library(void **unused)
{
    (void)unused;
    static const char *const lost[] = {"ModuleNotFoundError: No module named 'a.b'",
                                       "AttributeError: module 'a'",
                                       "ImportError: x (/lib/python3/a.py)"};
    static const char *const others[] = {"ModuleNotFoundError: No module named 'a'.",
                                         "ImportError: x (a.py)", "OSError: /lib/python3", NULL};
    OWN("|");
    fail_import(0, lost[0]);
    for (size_t i = 0; i < countof(others); i++) {
        fail_import(1, others[i]);
        assert_string_equal(note(), "");
    }
    for (size_t i = 0; i < countof(lost); i++) {
        fail_import(1, lost[i]);
        assert_non_null(strstr(note(), "--as-of DATE,"));
    }
    course.works[0].recs[1].blame = BLAME_TESTS;
    assert_string_equal(note(), "");
    fail_import(1, lost[0]);
    course.req.grading = &course.grading;
    assert_string_not_equal(note(), "");
    course.grading.module_count = 1;
    assert_string_equal(note(), "");
}

static void a_strict_run_of_an_old_commit_with_a_lock_suggests_its_date(void **unused)
{
    (void)unused;
    OWN("");
    fail_import(0, "TypeError");
    course.projects[0].committed_s = COMMIT_S;
    course.req.created_ms = 2 * YEAR_LATER_MS;
    course.req.pythons = (struct doc_words){(const char *[]){"3.9", "3.13"}, 2};
    course.works[0].plan.recipe.is_locked = true;
    assert_string_equal(note(), "");
    course.req.options.has_strict_verdicts = true;
    assert_non_null(strstr(note(), "--as-of 2020-08-07,"));
    course.req.options.as_of = "2021-01-01";
    assert_string_equal(note(), "");
    course.req.options.as_of = NULL;
    course.works[0].plan.recipe.choices.as_of = "2021-01-01";
    assert_string_equal(note(), "");
    course.works[0].plan.recipe.choices.todays_error = "TypeError";
    assert_string_equal(note(), "packages as of 2021-01-01; with today's: TypeError");
}

static void a_record_has_the_most_frequent_reasons_of_skips(void **unused)
{
    (void)unused;
    owned_buf tests = BUF_INIT;
    buf_puts(&tests,
             "{\"outcome\":\"passed\"}\n{\"outcome\":\"skipped\"}\n"
             "{\"outcome\":\"error\",\"message\":\"x\",\"other\":{\"outcome\":\"skipped\"}}\n");
    assert_null(skips_of_tests(&tests));
    for (const char *reason = "abcdefghii"; *reason; reason++)
        buf_printf(&tests, "{\"outcome\":\"skipped\",\"message\":\" %c\\nmore\"}\n", *reason);
    owned_mem char *lines = skips_of_tests(&tests);
    assert_string_equal(lines, "2 i\n1 a\n1 b\n1 c\n1 d\n1 e\n1 f\n1 g\n");
}

static const char *reasons(void)
{
    static struct buf text = BUF_INIT;
    struct json_out out;
    buf_clear(&text);
    mark();
    json_out_init(&out, &text);
    json_out_open_object(&out);
    skips_put(&sum, &sum.projects[0], &out);
    json_out_close_object(&out);
    return buf_str(&text);
}

static void many_skips_are_summed_by_reason(void **unused)
{
    (void)unused;
    OWN("sss|ss");
    struct doc_rec *recs = course.works[0].recs;
    assert_string_equal(reasons(), "{}");
    recs[0].skips = "0 none\n1x\n";
    assert_string_equal(reasons(), "{}");
    recs[0].skips = "1 a\n2 b\n1 too many\n";
    recs[1].skips = "2 b";
    assert_string_equal(
        reasons(),
        "{\"skip_reasons\":[{\"reason\":\"b\",\"count\":4},{\"reason\":\"a\",\"count\":1}]}");
    recs[0].skips = NULL;
    recs[0].tally = (struct doc_tally){.passed = 92, .failed = 1, .xfailed = 1, .skipped = 3};
    assert_string_equal(
        reasons(),
        "{\"skip_reasons\":[{\"reason\":\"b\",\"count\":2},{\"reason\":null,\"count\":3}]}");
    recs[0].tally.passed++;
    assert_string_equal(reasons(), "{}");
    recs[0].tally.skipped = 9;
    recs[0].skips = "1 a\n1 c\n1 d\n1 e\n1 f\n1 g\n1 h\n1 i\n1 j\n";
    assert_non_null(strstr(reasons(), "\"h\",\"count\":1},{\"reason\":null,\"count\":2}]"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_an_old_commit_has_a_date),
        cmocka_unit_test(a_date_is_suggested_if_most_modules_miss_a_name_of_a_library),
        cmocka_unit_test(a_strict_run_of_an_old_commit_with_a_lock_suggests_its_date),
        cmocka_unit_test(a_record_has_the_most_frequent_reasons_of_skips),
        cmocka_unit_test(many_skips_are_summed_by_reason),
    };
    return cmocka_run_group_tests(tests, NULL, tear_down);
}
