/* The texts for students: extra credit, withheld marks and errors outside of the tests. */
#include "node/apps/exports/brief.h"
#include "node/apps/exports/feedback.h"
#include "node/apps/exports/gradebook.h"
#include "node/apps/exports/gradescope.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

static struct summary_project project;
static struct summary summary;
static const struct scores scores = {.summary = &summary};
static struct buf text;

static int set_up(void **unused)
{
    (void)unused;
    project = (struct summary_project){.name = "O_Brien",
                                       .student = {.name = "O'Brien"},
                                       .phase = SUMMARY_FINISHED,
                                       .outcome = OUTCOME_FAILED,
                                       .has_nota = true,
                                       .tally = {.passed = 1, .errors = 1},
                                       .tests_passed = 1,
                                       .tests_total = 4,
                                       .marks = {.nota_e5 = 500000, .scale = 20}};
    summary = (struct summary){.projects = &project, .project_count = 1, .scale = 20};
    return 0;
}

static int tear_down(void **unused)
{
    (void)unused;
    buf_fini(&text);
    return 0;
}

static const char *feedback_text(void)
{
    struct feedback feedback;
    feedback_init(&feedback, &scores, 1000, AUDIENCE_PUBLISHED);
    feedback_end(&feedback);
    buf_clear(&text);
    buf_puts(&text, buf_str(&feedback.texts[0].text));
    feedback_fini(&feedback);
    return buf_str(&text);
}

static const char *results_text(void)
{
    buf_clear(&text);
    gradebook_results(&(struct gradebook){.summary = &summary, .out_of = 1000}, &text);
    return buf_str(&text);
}

static void only_the_comment_of_a_worksheet_is_capped(void **unused)
{
    (void)unused;
    const struct matrix matrix = {.summary = &summary, .lacks_details = (bool[1]){false}};
    project.marks.nota_e5 = 2200000;
    brief_put(&(struct brief_spec){.matrix = &matrix, .scores = &scores, .out_of = 1000}, 0, &text);
    assert_string_equal(buf_str(&text), "10.00 of 10; 1 of 4 tests passed\n"
                                        "11.00 with extra credit, capped at the maximum");
    assert_string_equal(feedback_text(),
                        "O'Brien\nMark: 11.00 of 10 with extra credit; a worksheet caps it at 10\n"
                        "1 of 4 tests passed.\n");
    assert_non_null(strstr(results_text(), "O_Brien,11.00,"));
    assert_non_null(strstr(results_text(), "a worksheet caps it at 10"));
}

static void only_the_instructor_reads_why_marks_are_withheld(void **unused)
{
    (void)unused;
    struct gradescope gradescope = {.scores = &scores, .out_of = 1000};
    owned_json *test = json_pack("{s:s, s:s}", "test", "t.py::a", "outcome", "passed");
    project.has_nota = false;
    summary.withheld = "calc.py replaces every submission";
    gradescope_begin(&gradescope, &project, &text);
    gradescope_writer.test(&gradescope, &(struct summary_module){.path = "t.py"}, test);
    gradescope_end(&gradescope);
    assert_non_null(strstr(buf_str(&text), "t.py::a"));
    assert_null(strstr(buf_str(&text), "score"));
    assert_null(strstr(buf_str(&text), "mesh"));
    assert_null(strstr(feedback_text(), "calc.py"));
    assert_non_null(strstr(results_text(), "no mark: calc.py replaces"));
}

static void faults_are_shown_unless_tests_are_hidden(void **unused)
{
    (void)unused;
    const struct doc_fault fault = {.text = "conftest.py: KeyError: 3\n\ndetails"};
    const struct doc_hidden hidden = {.what = "test_div"};
    const struct doc_grading grading = {.hidden = &hidden, .hidden_count = 1};
    project.faults[project.fault_count++] = &fault;
    assert_non_null(strstr(feedback_text(), "of the tests:\n    conftest.py: KeyError: 3\n"));
    summary.grading = &grading;
    assert_null(strstr(feedback_text(), "KeyError"));
}

static void hints_and_notes_reveal_nothing_hidden(void **unused)
{
    (void)unused;
    struct feedback feedback;
    const struct doc_function function = {.credit.visibility = VISIBILITY_NAME};
    const struct doc_rec rec = {.functions = &function, .function_count = 1};
    const struct summary_module open = {
        .path = "t.py", .is_given = true, .phase = SUMMARY_FINISHED};
    const struct summary_module hidden = {
        .path = DOC_HIDDEN_PREFIX "t.py", .is_given = true, .phase = SUMMARY_FINISHED, .rec = &rec};
    owned_json *test = json_pack("{s:s, s:s, s:s, s:s, s:s}", "test", DOC_HIDDEN_PREFIX "t.py::a",
                                 "outcome", "failed", "message", "assert 1 == 8642", "hint",
                                 "Wrong product", "visibility", "name");
    feedback_init(&feedback, &scores, 1000, AUDIENCE_PUBLISHED);
    feedback_writer.note(&feedback, &open, "cell 3 is missing");
    feedback_writer.note(&feedback, &open, "cell 3 is missing");
    feedback_writer.test(&feedback, &hidden, test);
    feedback_writer.note(&feedback, &hidden, "8642 is missing");
    feedback_end(&feedback);
    assert_string_equal(strstr(buf_str(&feedback.texts[0].text), "\nNote"),
                        "\nNote: cell 3 is missing\n\nt.py::a   (-5.00)\n    Wrong product\n");
    feedback_fini(&feedback);
}

#define CASE(test) cmocka_unit_test_setup_teardown(test, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(only_the_comment_of_a_worksheet_is_capped),
        CASE(only_the_instructor_reads_why_marks_are_withheld),
        CASE(faults_are_shown_unless_tests_are_hidden),
        CASE(hints_and_notes_reveal_nothing_hidden),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
