#include "node/prepare/search_report.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static const struct doc_search search = {.rounds = 100, .seed = 1001, .size = 30};
static const struct search_batch batch = {&search, 11, 20};
static struct search_report report;

/* Reads what the batch of the seeds 1011 to 1020 said. */
static int read_as(enum outcome outcome, const char *words)
{
    struct verdict_result verdict = {.outcome = outcome};
    struct err err = ERR_INIT;
    owned_buf blob = BUF_INIT;
    buf_puts(&blob, words);
    search_report_fini(&report);
    return search_report_read(&report, &batch, &verdict, &blob, &err);
}

#define RUN "{\"seed\":1011,\"program\":\"generator\"}\n"
#define FOUND                                                                                      \
    "{\"passed\":3,\"found\":{\"verdict\":\"different\",\"program\":\"tested\",\"first_seed\":"    \
    "1014,\"seed\":1081,\"size\":7,\"confirmed\":true,\"input\":\"1\\n\",\"got\":\"\\u001b\"}}\n"

static void a_batch_that_passed(void **unused)
{
    (void)unused;
    assert_int_equal(read_as(OUTCOME_PASSED, RUN "{\"passed\":10}\n"), 0);
    assert_int_equal(report.passed, 10);
    assert_false(report.has_found);
}

static void a_failure_with_its_texts(void **unused)
{
    (void)unused;
    assert_int_equal(read_as(OUTCOME_PASSED, RUN FOUND), 0);
    assert_int_equal(report.passed, 3);
    assert_int_equal(report.found.first_seed, 1014);
    assert_int_equal(report.found.seed, 1081);
    assert_int_equal(report.found.size, 1); /* computed, not believed */
    assert_true(report.found.confirmed);
    assert_string_equal(report.found.program, "tested");
    assert_string_equal(buf_str(&report.texts), "{\"input\":\"1\\n\",\"got\":\"\\u001b\"}");
    assert_string_equal(report.message, "tested: different, seed 1014");
}

static void whoever_ended_all_of_it_is_named(void **unused)
{
    (void)unused;
    assert_int_equal(read_as(OUTCOME_CRASHED, RUN "{\"seed\":1012,\"program\":\"tested\"}\n{\"se"),
                     0);
    assert_int_equal(report.passed, 1);
    assert_int_equal(report.found.first_seed, 1012);
    assert_string_equal(report.found.program, "tested");
    assert_string_equal(report.found.verdict, "runtime_error");
    assert_string_equal(buf_str(&report.texts),
                        "{\"error\":\"it killed the other processes in its sandbox\"}");
    assert_int_equal(read_as(OUTCOME_TIMEOUT, RUN), 0);
    assert_string_equal(report.found.verdict, "time_limit");
}

static void what_was_found_before_that_counts(void **unused)
{
    (void)unused;
    assert_int_equal(read_as(OUTCOME_CRASHED, RUN FOUND "{\"seed\":1081,\"program\":\"tested\"}\n"),
                     0);
    assert_int_equal(report.found.first_seed, 1014);
    assert_string_equal(report.found.verdict, "different");
}

static void what_makes_no_sense(void **unused)
{
    (void)unused;
    static const char *const wrong[] = {
        "",
        "{\"passed\":10}",               /* half a line */
        "[]\n",                          /* no report */
        "{\"passed\":9}\n",              /* not all of them */
        "{\"passed\":11}\n",             /* more than it had */
        "{\"passed\":-1}\n",             /* */
        "{\"passed\":1,\"found\":{}}\n", /* nothing is said */
        "{\"passed\":1,\"found\":{\"verdict\":\"good\",\"program\":\"tested\",\"first_seed\":1011,"
        "\"seed\":1011}}\n", /* a verdict that is none */
        "{\"passed\":1,\"found\":{\"verdict\":\"different\",\"program\":\"tested\","
        "\"first_seed\":1021,\"seed\":1021}}\n", /* a seed of another batch */
    };
    for (size_t i = 0; i < countof(wrong); i++)
        assert_int_not_equal(read_as(OUTCOME_PASSED, wrong[i]), 0);
    assert_int_not_equal(read_as(OUTCOME_ERROR, RUN), 0); /* our own fault */
    assert_int_not_equal(read_as(OUTCOME_CRASHED, "{\"seed\":1021,\"program\":\"tested\"}\n"), 0);
    assert_int_not_equal(read_as(OUTCOME_CRASHED, "{\"seed\":1011,\"program\":\"sh\"}\n"), 0);
}

static int fini(void **unused)
{
    (void)unused;
    search_report_fini(&report);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_batch_that_passed),
        cmocka_unit_test(a_failure_with_its_texts),
        cmocka_unit_test(whoever_ended_all_of_it_is_named),
        cmocka_unit_test(what_was_found_before_that_counts),
        cmocka_unit_test(what_makes_no_sense),
    };
    return cmocka_run_group_tests(tests, NULL, fini);
}
