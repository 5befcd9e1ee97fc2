#include "cli/cli.h"
#include "cli/failure_text.h"
#include "cli/report.h"
#include "cli/result.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define INFO                                                                                       \
    "\"_run_info\":{\"errors\":0,\"%%passed\":50,\"%%failed\":50,\"nota\":10,"                     \
    "\"mean_nota\":15.5,\"eval_time\":2.5}"
#define TAIL ",\"executed\":2,\"executing\":0,\"pending\":0,"
#define MODULE(outcome, passed, failed, errors)                                                    \
    "{\"passed\":" #passed ",\"failed\":" #failed ",\"errors\":" #errors                           \
    ",\"skipped\":0,\"time\":0.5,\"status\":\"done\",\"outcome\":\"" outcome "\",\"blame\":null}"
#define PROJECT(nota) "{\"nota\":" nota ",\"time\":1}"

static struct result result;
static struct err err;

/* An evaluation of projects a and b with one module each. */
static int given(const char *status, const char *nota_b, const char *module_b)
{
    result_fini(&result);
    err = (struct err)ERR_INIT;
    owned_mem char *text =
        mem_printf("{\"id\":\"7\",\"status\":\"%s\"," INFO TAIL
                   "\"module_results\":{\"b\":{\"t/b.py\":%s},\"a\":{\"t/a.py\":" MODULE(
                       "passed", 2, 0,
                       0) "}},"
                          "\"projects\":{\"b\":{\"nota\":%s,\"time\":1},\"a\":" PROJECT("20") "}}",
                   status, module_b, nota_b);
    return result_read_answer(&result, text, strlen(text), &err);
}

static int forget(void **unused)
{
    (void)unused;
    result_fini(&result);
    return 0;
}

static void a_document_is_read_by_project(void **unused)
{
    (void)unused;
    assert_int_equal(given("done", "0", MODULE("failed", 1, 2, 0)), 0);
    assert_true(result.final);
    assert_int_equal(result.project_count, 2);
    assert_string_equal(result.projects[0].name, "a");
    assert_string_equal(result.projects[1].name, "b");
    assert_int_equal(result.projects[1].counts.failed, 2);
    assert_int_equal(result.counts.passed, 3);
    assert_int_equal(result.modules[1].project, 1);
    assert_string_equal(result.modules[1].path, "t/b.py");
    assert_int_equal(given("running", "0", MODULE("failed", 1, 2, 0)), 0);
    assert_false(result.final);
}

static void how_a_program_ends(void **unused)
{
    (void)unused;
    assert_int_equal(given("done", "20", MODULE("passed", 1, 0, 0)), 0);
    assert_int_equal(result_exit_code(&result, -1), CLI_PASSED);
    assert_int_equal(given("done", "0", MODULE("failed", 0, 1, 0)), 0);
    assert_int_equal(result_exit_code(&result, -1), CLI_FAILED);
    assert_int_equal(result_exit_code(&result, 50), CLI_PASSED);
    assert_int_equal(result_exit_code(&result, 51), CLI_FAILED);
    assert_int_equal(given("done", "0", MODULE("setup_failed", 0, 0, 1)), 0);
    assert_int_equal(result_exit_code(&result, -1), CLI_SETUP);
    assert_int_equal(given("done", "0", MODULE("no_tests", 0, 0, 0)), 0);
    assert_int_equal(result_exit_code(&result, -1), CLI_NO_TESTS);
    assert_int_equal(given("done", "null", MODULE("lost", 0, 0, 1)), 0);
    assert_int_equal(result_exit_code(&result, -1), CLI_CLUSTER);
    assert_int_equal(result_exit_code(&result, 10), CLI_CLUSTER);
    assert_int_equal(given("cancelled", "0", MODULE("cancelled", 0, 0, 0)), 0);
    assert_int_equal(result_exit_code(&result, -1), CLI_CANCELLED);
}

static void what_makes_no_sense_names_its_place(void **unused)
{
    (void)unused;
    assert_int_equal(given("done", "\"20\"", MODULE("passed", 1, 0, 0)), ERR_CORRUPT);
    assert_non_null(strstr(err.text, "projects.b.nota is not a number"));
    assert_int_equal(given("done", "20", MODULE("passed", -1, 0, 0)), ERR_CORRUPT);
    assert_non_null(strstr(err.text, "module_results.b.t/b.py.passed is not a count"));
    assert_int_equal(given("done", "20", "[]"), ERR_CORRUPT);
    assert_int_equal(result_read_answer(&result, "{", 1, &err), ERR_CORRUPT);
    assert_null(result.id);
}

static void the_table_tells_marks_and_reasons(void **unused)
{
    (void)unused;
    owned_buf out = BUF_INIT;
    assert_int_equal(given("done", "null", MODULE("timeout", 1, 0, 1)), 0);
    report_table(&result, 0, false, &out);
    assert_string_equal(
        buf_str(&out),
        "project      passed  failed  errors  skipped  mark/20      time  note\n"
        "a                 2       0       0        0    20.00    1.00 s\n"
        "b                 1       0       1        0        -    1.00 s  timeout; no mark: a "
        "fault of the mesh\n"
        "all together      3       0       1        0    15.50    2.50 s  mean mark 15.50\n");
}

static void of_a_long_message_the_first_lines_are_shown(void **unused)
{
    (void)unused;
    owned_buf out = BUF_INIT;
    assert_false(failure_text_put("\na\n  b\n \nc\nd", "", 3, &out));
    assert_string_equal(buf_str(&out), "         a\n           b\n         c\n");
    assert_true(failure_text_put("a\n\nb\nc\n", "", 3, &out));
    buf_clear(&out);
    assert_false(failure_text_put(
        "late", "late\n\nMain:\na.py:1: in f\nb.py:2: in g\n/q.py:3: in h\n", 2, &out));
    assert_string_equal(buf_str(&out), "         late\n         b.py:2: in g\n");
}

static void the_first_and_last_frames_of_the_project_are_shown(void **unused)
{
    (void)unused;
    static const char *const tracebacks[][2] = {
        {"    def test_a(x):\n>       x.take(3)\n\ntests/t.py:24: \n_ _ _\n>   raise E\nE   "
         "E\n\nx.py:7: E",
         "         tests/t.py:24: x.take(3)\n         x.py:7: raise E\n"},
        {"my t.py:1: in a\n    f()\nx.py:2: in f\n    g()\nx.py:3: in g\n    h()\n/env/y.py:4: in "
         "h\n    i()\n",
         "         my t.py:1: f()\n         x.py:3: h()\n"},
        {">   assert 1 == 2\nE   assert 1 == 2\nE   a:1\n\nt.py:2: AssertionError",
         "         t.py:2: assert 1 == 2\n"},
        {"fixture 'x' not found", ""},
        {">   cut", ""},
    };
    for (size_t i = 0; i < countof(tracebacks); i++) {
        owned_buf out = BUF_INIT;
        assert_true(failure_text_put("", tracebacks[i][0], 3, &out));
        assert_string_equal(buf_str(&out), tracebacks[i][1]);
    }
}

static void a_status_line_keeps_to_its_width(void **unused)
{
    (void)unused;
    assert_int_equal(given("running", "0", MODULE("failed", 1, 2, 0)), 0);
    for (size_t width = 10; width < 120; width++) {
        owned_buf out = BUF_INIT;
        report_status(&result, 61, 30, (unsigned)width, width, &out);
        assert_in_range(out.len, 1, width + 2); /* "…" is one column and three bytes */
        assert_null(strchr(buf_str(&out), '\n'));
    }
}

#define FETCH(phase)                                                                               \
    "0,\"fetch\":{\"phase\":\"" phase "\",\"received_bytes\":1572864,\"objects\":9,\"tries\":2}"

static void a_fetch_is_told(void **unused)
{
    (void)unused;
    owned_buf status = BUF_INIT;
    owned_buf failed = BUF_INIT;
    owned_buf done = BUF_INIT;
    assert_int_equal(given("preparing", FETCH("receiving"), "[]"), ERR_CORRUPT);
    assert_int_equal(given("preparing", FETCH("waiting"), MODULE("failed", 1, 2, 0)), 0);
    assert_true(result_is_fetching(&result.projects[1].fetch));
    assert_false(result_is_fetching(&result.projects[0].fetch));
    report_status(&result, 61, -1, 0, 300, &status);
    assert_non_null(
        strstr(buf_str(&status), "] cloning 1 of 2 repositories, 1.5 MiB: b waiting, 2/2 mod"));
    assert_int_equal(given("running", FETCH("failed"), MODULE("failed", 1, 2, 0)), 0);
    report_fetch(&result.projects[1], false, &failed);
    assert_string_equal(buf_str(&failed), "not cloned   b  1.5 MiB, 2 tries\n");
    assert_int_equal(given("running", FETCH("done"), MODULE("failed", 1, 2, 0)), 0);
    assert_false(result_is_fetching(&result.projects[1].fetch));
    report_fetch(&result.projects[1], false, &done);
    assert_string_equal(buf_str(&done), "cloned       b  1.5 MiB, 2 tries\n");
    assert_int_equal(given("running", "0,\"fetch\":{\"phase\":1}", MODULE("failed", 1, 2, 0)),
                     ERR_CORRUPT);
    assert_non_null(strstr(err.text, "projects.b.fetch.phase is not a text"));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(a_document_is_read_by_project, forget),
        cmocka_unit_test_teardown(how_a_program_ends, forget),
        cmocka_unit_test_teardown(what_makes_no_sense_names_its_place, forget),
        cmocka_unit_test_teardown(the_table_tells_marks_and_reasons, forget),
        cmocka_unit_test(of_a_long_message_the_first_lines_are_shown),
        cmocka_unit_test(the_first_and_last_frames_of_the_project_are_shown),
        cmocka_unit_test_teardown(a_status_line_keeps_to_its_width, forget),
        cmocka_unit_test_teardown(a_fetch_is_told, forget),
    };
    return cmocka_run_group_tests_name("doc", tests, NULL, NULL);
}
