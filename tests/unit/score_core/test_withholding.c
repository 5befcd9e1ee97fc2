/* The reasons for which nobody gets a mark. */
#include "graded.h"
#include "node/score/doubts.h"
#include "node/score/lacking.h"

#define NO_YAML "ModuleNotFoundError: No module named 'yaml'"

/* A letter for each project: the version of its calc.py that the instructor's replaces. With "="
 * nothing is replaced, and with "?" the file is not known to be a module. */
static void replace(const char *letters)
{
    static const char *const file = "calc.py", *const versions[] = {"a", "b", "c", ""};
    for (size_t p = 0; letters[p]; p++) {
        size_t count = letters[p] != '=';
        course.works[p].plan.replacing = (struct doc_words){&file, count};
        course.works[p].plan.replaced =
            (struct doc_words){&versions[letters[p] >= 'a' ? letters[p] - 'a' : 3], count};
    }
}

static void a_module_that_half_of_the_class_wrote_is_not_replaced_in_silence(void **unused)
{
    (void)unused;
    static const char *const withheld[] = {"ab==", "aa==", "abab", "=abc"};
    static const char *const warned[] = {"a===", "aaa=", "abaa", "bbab", "a???"};
    CLASS("!", NULL, ".", ".", ".", "F");
    for (size_t i = 0; i < countof(warned); i++) {
        replace(warned[i]);
        expect("20 20 20 0 replaces");
    }
    expect_warning(
        "The instructor's file calc.py replaces or shadows a different file in 4 of 4 projects.\n");
    for (size_t i = 0; i < countof(withheld); i++) {
        replace(withheld[i]);
        expect("- - - - replaces!");
    }
    expect_warning("--trust-tests");
    course.grading.trusts_tests = true;
    expect("20 20 20 0 replaces");
    expect_warning("as you asked");
    course.grading.trusts_tests = false;
    course.req.hand_in.assignment = 1;
    expect("20 20 20 0 replaces");
    CLASS("!", NULL, ".");
    replace("a");
    expect("20 replaces");
    CLASS("!", NULL, ".", ".", ".");
    replace("a");
    expect("20 20 20 replaces");
}

static void each_replaced_file_is_judged_alone(void **unused)
{
    (void)unused;
    CLASS("!", NULL, ".", ".", ".", ".");
    replace("abca");
    course.works[1].plan.replacing.items = (const char *[]){"aid.py"};
    course.works[2].plan.replacing.items = (const char *[]){"util.py"};
    expect("- - - - replaces replaces! replaces");
    expect_warning("calc.py replaces or shadows a different file in 2 of 4");
}

static void marks_wait_while_a_replaced_module_may_withhold_them(void **unused)
{
    (void)unused;
    CLASS("!", NULL, ".", ".", "F", ".");
    replace("a");
    course.works[3].is_pending = true;
    expect("20 20 0 0 replaces");
    course.works[3].is_unplanned = true;
    expect("? ? ? ? replaces");
    course.grading.trusts_tests = true;
    expect("20 20 0 0 replaces");
    course.grading.trusts_tests = false;
    course.works[1].is_unplanned = true;
    replace("?");
    expect("20 0 0 0 replaces");
}

static void
a_replaced_module_of_the_solution_withholds_unless_an_earlier_release_planned_it(void **unused)
{
    (void)unused;
    CLASS("!", ".", ".");
    replace("==a");
    expect("- replaces!");
    expect_warning("different file in the solution. If");
    course.req.hand_in = (struct doc_hand_in){.assignment = 1, .student = 2};
    replace("a=a");
    expect("- replaces!");
    expect_warning("in 1 of 1 projects and in the solution. If");
    course.solution->plan.replaced.count = 0;
    expect("20 replaces");
}

static void projects_that_end_as_the_empty_one_get_no_mark(void **unused)
{
    (void)unused;
    CLASS("F|F", NULL, "F|F");
    replace("?");
    expect("- replaces!");
    expect_warning("Nobody gets a mark");
    expect_warning("exactly as an empty project");
    course.req.hand_in.assignment = 1;
    expect("0 replaces");
    course.req.hand_in.student = 2;
    expect("- replaces!");
    expect_warning("This attempt gets no mark");
    fail_setup(course.empty);
    expect("- replaces! control-failed");
    expect_warning("did not run on an empty project");
    CLASS("F|F", NULL, "F|.");
    replace("?");
    expect("10 replaces");
    fail_setup(&course.works[0]);
    expect("0 replaces");
    CLASS("F.", NULL, ".F");
    replace("?");
    expect("10 replaces empty-passes");
    CLASS("F", NULL, "F", ".", ".");
    replace("?");
    course.works[2].is_unplanned = true;
    expect("? ? ? replaces");
}

static void a_solution_that_loses_points_for_lack_of_a_package_withholds(void **unused)
{
    (void)unused;
    CLASS("!|! !", ".|. F", ".|. .");
    course.works[0].functions[1][1].lacks = "yaml";
    expect("20 solution-fails");
    course.solution->functions[1][1].lacks = "yaml";
    expect("- missing-package! solution-fails");
    expect_warning("tests of b.py for lack of the module yaml.");
    course.grading.trusts_tests = true;
    expect("20 missing-package solution-fails");
    POINTS({.what = "g"});
    set_rule(1, 1, 1);
    expect("20 solution-fails");
    POINTS({.what = "g", .is_of_format = true});
    course.solution->functions[1][1].credit =
        (struct credit){.is_reported = true, .has_points = true};
    expect("20 solution-fails");
    set_rule(1, 1, 0);
    expect("20 missing-package solution-fails");
}

static void notes_and_messages_count_only_in_new_evaluations(void **unused)
{
    (void)unused;
    CLASS("!|!|!", ".|F|F", ".|.|.");
    course.solution->recs[0].notes = NO_YAML;
    expect("20 solution-fails");
    course.solution->recs[1].notes = course.solution->recs[2].notes = NO_YAML;
    expect("- missing-package! solution-fails");
    course.grading.switches.has_evidence = false;
    expect("20 solution-fails");
    CLASS("|!", "|.", ".|.");
    course.solution->recs[0].outcome = OUTCOME_ERROR;
    expect("20");
    course.solution->recs[0].message = NO_YAML;
    expect("- missing-package!");
}

/* Gives a sign of misplaced files to each project whose letter is "m". */
static void misplace(const char *letters)
{
    for (size_t p = 0; letters[p]; p++) {
        course.works[p].plan.misplaced = letters[p] == 'm' ? "n.txt is elsewhere" : NULL;
        course.works[p].plan.remedy = "Move it.";
    }
}

static void misplaced_files_withhold_if_a_test_fails_wherever_they_are(void **unused)
{
    (void)unused;
    CLASS("! !", NULL, ". F", ". F", ". .", "F .");
    misplace("mmmm");
    expect("10 10 20 10");
    misplace("m---m");
    expect("10 10 20 10");
    misplace("mm--");
    expect("- - - - misplaced!");
    expect_warning("fails for 2 of 4 projects: n.txt is elsewhere. Move it.");
    course.empty->is_pending = true;
    expect("? ? ? ?");
    course.req.hand_in.assignment = 1;
    expect("10 10 20 10 misplaced");
    POINTS({.what = "g"});
    set_rule(0, 1, 1);
    expect("20 20 20 0");
    CLASS("!", NULL, "F", "F");
    misplace("m-");
    expect("0 0 misplaced");
    CLASS("!", NULL, NULL);
    misplace("m");
    expect("misplaced");
}

static void a_solution_with_misplaced_files_decides_alone(void **unused)
{
    (void)unused;
    CLASS("!", ".", "F", "F");
    misplace("mmmm");
    expect("0 0");
    misplace("mmm-");
    expect("- - misplaced!");
    CLASS("!", "F", ".");
    course.req.hand_in = (struct doc_hand_in){.assignment = 1, .student = 2};
    misplace("--m");
    expect("- misplaced! solution-fails");
    course.grading.trusts_tests = true;
    expect("20 misplaced solution-fails");
}

static void a_failure_names_the_module_that_it_lacks(void **unused)
{
    (void)unused;
    struct doc_function functions[] = {{.name = "f"}, {.name = "ff"}, {.name = "g"}, {.name = "h"}};
    struct opt_list names = {0};
    owned_buf tests = BUF_INIT;
    static const char *const rows[][4] = {
        {"a.py::g", "failed", "message", "assert 0"},
        {"a.py::g", "skipped", "message", NO_YAML},
        {"a.py::g", "failed", "message", "E: No module named ''"},
        {"a.py", "error", "message", NO_YAML},
        {"a.py::ff[1]", "failed", "longrepr", NO_YAML},
        {"a.py::ff[2]", "failed", "message", "E: No module named 'other'"},
        {"a.py::f", "error", "message", "a.py cannot be imported: No module named 'a.b'; advice"},
        {"a.py::h", "failed", "stderr", "python: No module named x\\n"}};
    for (size_t i = 0; i < countof(rows); i++)
        buf_printf(&tests, "{\"test\":\"%s\",\"outcome\":\"%s\",\"%s\":\"%s\"}\n", rows[i][0],
                   rows[i][1], rows[i][2], rows[i][3]);
    lacking_mark(&tests, "a.py", functions, countof(functions), &names);
    assert_string_equal(functions[0].lacks, "a.b");
    assert_string_equal(functions[1].lacks, "yaml");
    assert_null(functions[2].lacks);
    assert_string_equal(functions[3].lacks, "x");
    opt_list_fini(&names);
}

static void an_import_of_the_tests_that_no_project_gets_past_withholds(void **unused)
{
    (void)unused;
    CLASS("!|!", NULL, ".|!", ".|. F", ".|!");
    course.works[1].recs[1].missing = "own b.py, line 1\nyaml b.py, line 2\n";
    expect("6.667 13.33 6.667");
    course.works[2].recs[1].missing = "yaml b.py, line 9\n";
    expect("- - - missing-package!");
    expect_warning("import of yaml in b.py, line 2, fails for all 2 projects");
    course.works[0].is_pending = true;
    expect("? ? ?");
    course.req.hand_in.assignment = 1;
    expect("- - - missing-package!");
    course.works[0].is_pending = false;
    course.works[0].functions[1][0].is_missed = false;
    expect("6.667 13.33 6.667");
    course.works[0].recs[1].missing = "earlier b.py, line 1\n";
    expect("- - - missing-package!");
    course.grading.switches.rules = 0;
    expect("6.667 13.33 6.667");
}

static void with_a_solution_only_its_imports_count(void **unused)
{
    (void)unused;
    CLASS("!", ".", "!", "!");
    course.works[0].recs[0].missing = course.works[1].recs[0].missing = "yaml a.py, line 2\n";
    expect("0 0");
    course.solution->recs[0].missing = "yaml a.py, line 3\n";
    expect("- - missing-package!");
    expect_warning("line 3, fails for the solution");
}

static void tests_that_any_project_passes_give_no_marks(void **unused)
{
    (void)unused;
    CLASS(".", NULL, ".");
    expect("- all-pass! empty-passes");
    course.empty->is_pending = true;
    expect("?");
    course.grading.trusts_tests = true;
    expect("20");
    CLASS(".", NULL, ".", ".");
    course.req.hand_in.assignment = 1;
    expect("- - all-pass! empty-passes");
    course.projects[1].standing.is_set = true;
    expect("20 - empty-passes");
    CLASS(".", NULL, "F", ".");
    expect("0 20 empty-passes");
    course.empty->is_pending = true;
    expect("0 20");
    course.empty->is_pending = false;
    course.works[0].is_pending = true;
    expect("? ? empty-passes");
}

static void an_attempt_loses_its_mark_with_its_class(void **unused)
{
    (void)unused;
    CLASS("!", NULL, ".");
    course.req.hand_in = (struct doc_hand_in){.assignment = 1, .student = 2};
    expect("20");
    doubts_withhold_attempt(&sum);
    assert_true(sum.withheld && !sum.projects[0].has_nota && !sum.has_mean_nota);
}

static void an_unmarked_attempt_gets_no_mark_and_is_no_fault(void **unused)
{
    (void)unused;
    CLASS("!", ".", ".");
    course.req.hand_in = (struct doc_hand_in){.assignment = 1, .student = 2};
    course.grading.is_unmarked = true;
    expect("-");
    assert_true(sum.projects[0].is_ungraded && !sum.incomplete);
    assert_non_null(strstr(sum.projects[0].message, "send the assignment's tests again"));
}

static void only_a_control_shows_a_syntax_error_of_the_tests(void **unused)
{
    (void)unused;
    CLASS(".|!|!", NULL, ".|!|!");
    course.empty->recs[1].broken = course.empty->recs[2].broken = "b.py, line 1";
    expect("- broken-tests!");
    expect_warning("syntax error: b.py, line 1\n");
    CLASS("!", ".", ".");
    course.empty->recs[0].broken = "a.py, line 1";
    expect("20");
    course.solution->recs[0].broken = "a.py, line 1";
    expect("- broken-tests!");
}

static void a_control_that_did_not_run_says_why(void **unused)
{
    (void)unused;
    CLASS("!|!", ".|.", ".|.");
    course.empty->recs[0].message = "no calc.py";
    lose(&course.empty->recs[1]);
    expect("20 control-failed");
    expect_warning("empty project, by a fault of the mesh: the node died\n");
    fail_setup(course.solution);
    expect("- control-failed control-failed!");
    expect_warning("did not run: no Makefile\n");
    assert_false(sum.incomplete);
    CLASS("!", NULL, ".");
    lose(&course.empty->recs[0]);
    mark();
    expect_warning("the node died");
    course.works[0].is_pending = course.empty->is_pending = course.last.cancel = true;
    course.sealed_ms = 1;
    expect("0 control-failed");
    expect_warning("the evaluation was cancelled");
}

static void tests_without_worth_say_why(void **unused)
{
    (void)unused;
    CLASS("", NULL, "");
    fail_setup(&course.works[0]);
    expect("- no-tests!");
    expect_warning("no test that pytest can run");
    fail_setup(course.empty);
    expect("- control-failed no-tests!");
    expect_warning("could not be set up for any project");
    course.works[0].plan.setup = (struct doc_setup){0};
    expect("? control-failed");
    course.works[0].is_pending = false;
    mark();
    expect_warning("no test that pytest can run");
    CLASS("s", NULL, "s");
    expect("- no-tests! no-weight");
    expect_warning("every test of the instructor's is skipped");
    CLASS("!", NULL, ".");
    POINTS({.what = "a.py", .milli = 1000, .is_extra = true});
    expect("- no-tests!");
    expect_warning("apart from extra credit");
    CLASS("!|", NULL, ".|");
    tell(&course.works[0], 0, 0, 0);
    expect("- no-tests!");
    expect_warning("neither points nor a score");
    tell(&course.works[0], 0, 1, 0);
    expect("- no-tests!");
    expect_warning("state no maximum");
}

static void without_test_modules_the_own_tests_count(void **unused)
{
    (void)unused;
    CLASS(NULL, NULL, ".F");
    expect("10 no-tests");
    course.works[0].plan.module_count = 0;
    expect("- no-tests!");
    course.works[0].is_unplanned = true;
    expect("?");
}

static void a_grader_that_fails_costs_one_mark_or_all(void **unused)
{
    (void)unused;
    CLASS("!", ".", ".", ".");
    course.empty->functions[0][0].credit.is_withheld = true;
    course.works[0].functions[0][0].credit.is_withheld = true;
    course.works[0].recs[0].message = "no kernel";
    course.projects[0].student.name = "Ana";
    expect("- 20 ungraded");
    expect_warning("Ana has no mark, because a.py could not grade it: no kernel\n");
    assert_true(sum.projects[0].is_ungraded && sum.projects[0].message);
    course.solution->functions[0][0].credit.is_withheld = true;
    expect("- - ungraded control-failed!");
    CLASS("|!", "|.", ".|.");
    course.solution->recs[0].outcome = OUTCOME_ERROR;
    tell(&course.works[0], 0, 1, 1);
    expect("- control-failed!");
    expect_warning("has no results for a.py");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_module_that_half_of_the_class_wrote_is_not_replaced_in_silence),
        cmocka_unit_test(each_replaced_file_is_judged_alone),
        cmocka_unit_test(marks_wait_while_a_replaced_module_may_withhold_them),
        cmocka_unit_test(
            a_replaced_module_of_the_solution_withholds_unless_an_earlier_release_planned_it),
        cmocka_unit_test(projects_that_end_as_the_empty_one_get_no_mark),
        cmocka_unit_test(a_solution_that_loses_points_for_lack_of_a_package_withholds),
        cmocka_unit_test(notes_and_messages_count_only_in_new_evaluations),
        cmocka_unit_test(misplaced_files_withhold_if_a_test_fails_wherever_they_are),
        cmocka_unit_test(a_solution_with_misplaced_files_decides_alone),
        cmocka_unit_test(a_failure_names_the_module_that_it_lacks),
        cmocka_unit_test(an_import_of_the_tests_that_no_project_gets_past_withholds),
        cmocka_unit_test(with_a_solution_only_its_imports_count),
        cmocka_unit_test(tests_that_any_project_passes_give_no_marks),
        cmocka_unit_test(an_attempt_loses_its_mark_with_its_class),
        cmocka_unit_test(an_unmarked_attempt_gets_no_mark_and_is_no_fault),
        cmocka_unit_test(only_a_control_shows_a_syntax_error_of_the_tests),
        cmocka_unit_test(a_control_that_did_not_run_says_why),
        cmocka_unit_test(tests_without_worth_say_why),
        cmocka_unit_test(without_test_modules_the_own_tests_count),
        cmocka_unit_test(a_grader_that_fails_costs_one_mark_or_all),
    };
    return cmocka_run_group_tests(tests, NULL, tear_down);
}
