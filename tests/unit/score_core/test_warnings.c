/* The warnings that leave the marks as they are. */
#include "graded.h"
#include "node/score/disclaimers.h"

static void warnings_name_their_tests_in_order(void **unused)
{
    (void)unused;
    CLASS("F .|.", "F .|F", ". .|F");
    course.empty->functions[0][0] = (struct doc_function){.id = 1, .good = 1};
    course.works[0].functions[0][0].name = "z";
    mark();
    expect_warning("a.py::g, a.py::z, b.py::f\n");
    CLASS("F .|.", "F .|F", ". .|F");
    expect("13.33 empty-passes solution-fails");
    expect_warning("passes these tests: a.py::g, b.py::f\n");
    expect_warning("fails these tests: a.py::f, b.py::f\n");
    POINTS({.what = "g"});
    set_rule(0, 1, 1);
    mark();
    expect_warning("passes these tests: b.py::f\n");
    CLASS("F F", NULL, ". .");
    tell(course.empty, 0, 1, 2);
    tell(course.empty, 1, 0, 2);
    tell(&course.works[0], 0, 2, 2);
    tell(&course.works[0], 1, 3, 2);
    expect("25 empty-passes extra-score");
    expect_warning("passes these tests: a.py::f\n");
    expect_warning("points of these tests: a.py::g\n");
}

static void tests_without_a_weight_are_named(void **unused)
{
    (void)unused;
    CLASS("! !", "s.x !", "... . .");
    course.solution->functions[0][0].skips = "[1]\n[3]\n";
    course.works[0].functions[0][2].name = NULL;
    expect("20 solution-fails no-weight no-weight unknown-weight");
    expect_warning("solution skips them or fails them as expected: a.py::f[1], a.py::f[3]\n");
    expect_warning("do not exist for the solution: a test in a.py\n");
    expect_warning("the solution cannot import them: a.py::g\n");
    course.works[0].is_pending = true;
    expect("0 solution-fails");
    CLASS("!", NULL, ".s.", "ss.");
    course.works[1].functions[0][0].skips = "[1]\n[2]\n";
    expect("20 10 no-weight");
    expect_warning("every project skips them or fails them as expected: a.py::f[2]\n");
    CLASS("! !", NULL, ". -", ". !");
    expect("20 20 no-weight");
    course.works[0].recs[0].tally.deselected = 1;
    expect("20 20");
    course.works[0].functions[0][1].cases = "s";
    expect("20 20 no-weight");
    CLASS("! . .", ".", ".");
    expect("20");
}

static void long_lists_are_cut(void **unused)
{
    (void)unused;
    char letters[44] = ".";
    owned_buf skips = BUF_INIT;
    for (size_t count = 1; count <= 41; count++) {
        letters[count] = 's';
        buf_printf(&skips, "[%02zu]\n", count);
        CLASS("!", letters, letters);
        course.solution->functions[0][0].skips = buf_str(&skips);
        mark();
        if (count >= 40)
            expect_warning(count == 40 ? "f[40]\n" : "f[40] and 1 more\n");
    }
    struct doc_points rows[260];
    for (size_t i = 0; i < countof(rows); i++)
        rows[i] = (struct doc_points){.what = "absent"};
    course.grading.points = rows;
    course.grading.point_count = countof(rows);
    mark();
    assert_int_equal(sum.warning_count, 257);
    assert_string_equal(sum.warnings[256].kind, "more");
}

static void unused_lines_are_named_once_all_tests_are_known(void **unused)
{
    (void)unused;
    CLASS("!", NULL, ".", "F");
    POINTS({.what = "typo", .line = 4}, {.what = "f", .milli = 1}, {.what = "a.py", .milli = 1},
           {.what = "other", .is_of_format = true});
    set_rule(0, 0, 2);
    expect("20 0 unused-line");
    expect_warning("testmesh.ini, line 4: typo matches no test function, so it has no effect");
    course.last.cancel = true;
    expect("20 0");
    course.last.cancel = false;
    course.works[1].is_pending = true;
    expect("20 0");
    course.works[1].is_pending = false;
    course.req.options = (struct doc_options){.paths = paths, .path_count = 1};
    expect("20 0");
    ROWS(struct doc_ignored, course.req.remarks, course.req.remark_count,
         {"testmesh.ini", "line 1: unknown", NULL}, {"p0", "late", NULL});
    expect("20 0 unused-line");
    expect_warning("testmesh.ini, line 1: unknown\n");
    CLASS("", NULL, "");
    POINTS({.what = "f"});
    HIDDEN({.what = "f"});
    expect("- no-tests!");
}

/* For each module: whether all of it is hidden by 'n'ame or by 'c'ount, or '-'. */
static const char *hidden_files(void)
{
    static char letters[MODULES + 1];
    for (size_t m = 0; m < MODULES; m++) {
        const struct doc_hidden *row = doc_find_hiding_rule(sum.grading, paths[m], paths[m]);
        letters[m] = "-cn"[row ? 1 + row->is_named : 0];
    }
    return letters;
}

static void a_mistyped_line_hides_its_file(void **unused)
{
    (void)unused;
    CLASS("!|! !|", NULL, ".|. .|");
    HIDDEN({.what = "a.py::f"}, {.what = "b.py::g[1]"}, {.what = "c.py"},
           {.what = "a.py::x", .is_of_format = true});
    expect("20");
    assert_null(sum.widened);
    HIDDEN({.what = "a.py::g", .is_named = true}, {.what = "c.py"});
    expect("20 unused-line");
    expect_warning("its whole file is hidden");
    assert_string_equal(hidden_files(), "n-c");
    HIDDEN({.what = "b.py::typo"}, {.what = "typo", .is_named = true});
    expect("20 unused-line unused-line");
    expect_warning("all tests are hidden");
    assert_string_equal(hidden_files(), "ncn");
}

static void the_source_matches_a_line_until_the_module_is_collected(void **unused)
{
    (void)unused;
    CLASS("!|!", NULL, "!|.");
    course.grading.listed = (const char *[]){"a.py::g", "b.py::h"};
    course.grading.listed_count = 2;
    HIDDEN({.what = "a.py::g"});
    expect("10 unknown-weight");
    course.works[0].functions[0][0].is_missed = false;
    expect("10 unused-line");
    fail_setup(&course.works[0]);
    fail_setup(course.empty);
    expect("- control-failed no-tests!");
    HIDDEN({.what = "a.py::h"});
    expect("- control-failed no-tests! unused-line");
}

/* a.py and the hidden b.py are one run, and the third module is the second run of a.py. */
static void add_second_run(void)
{
    static const uint32_t runs[] = {1, 1};
    static const struct doc_hidden hidden = {.what = "b.py"};
    course.grading.module_count = 2;
    course.grading.runs = runs;
    course.grading.hidden = &hidden;
    course.grading.hidden_count = 1;
    course.modules[2].path = ".second/a.py";
}

static void runs_that_disagree_name_their_tests_and_projects(void **unused)
{
    (void)unused;
    CLASS("F F|F|. .", ". .|.|. F", ". F|.|.", ". .|.|.", ". .|.|F F");
    add_second_run();
    course.projects[1].student.name = "Ana";
    lose(&course.works[2].recs[2]);
    mark();
    expect_warning(
        "of a.py have another result without the hidden tests: g (for Ana, the solution).");
    POINTS({.what = "g"});
    set_rule(0, 1, 1);
    course.works[2].is_pending = true;
    expect("20 20 0");
    tell(&course.works[0], 1, 1, 2);
    expect("20 20 0 runs-disagree");
    CLASS("!|!|!", NULL, ".|.|F", ".|.|F", ".|.|F", ".|.|F", ".|.|F", ".|.|.");
    add_second_run();
    mark();
    expect_warning(": f (for p0, p1, p2, p3, p4).");
    tell(&course.works[5], 0, 1, 1);
    mark();
    expect_warning("p4 and 1 more).");
}

static void a_selection_within_a_complete_run_warns(void **unused)
{
    (void)unused;
    CLASS("!|!|!", NULL, ".|.|.");
    course.grading.runs = (const uint32_t[]){0, 1, 1};
    course.grading.has_settings = true;
    course.works[0].recs[0].tally.deselected = 1;
    expect("20");
    course.works[0].recs[1].tally.deselected = 1;
    expect("20 partial-run");
    course.grading.has_settings = false;
    expect("20");
    struct doc_words *lists[] = {&course.req.env, &course.req.given_variables,
                                 &course.req.options.variables};
    for (size_t i = 0; i < countof(lists); i++) {
        *lists[i] = (struct doc_words){paths, 1};
        expect("20 partial-run");
        lists[i]->count = 0;
    }
    course.req.options = (struct doc_options){.pytest_args = paths, .pytest_arg_count = 1};
    expect("20 partial-run");
    course.req.options.pytest_arg_count = 0;
    course.empty->plan.module_count = 2;
    expect("20 partial-run");
    course.grading.runs = (const uint32_t[]){1, 1, 2};
    expect("20");
    course.works[0].plan.module_count = course.empty->plan.module_count = 1;
    expect("20 partial-run");
}

static void disturbed_failures_warn_if_they_count(void **unused)
{
    (void)unused;
    CLASS("!", NULL, "F", "F");
    course.works[0].recs[0].disturbed = course.works[1].recs[0].disturbed =
        course.empty->recs[0].disturbed = "it was paused";
    lose(&course.works[1].recs[0]);
    expect("0 - disturbed disturbed");
    expect_warning("The failures of p0 in a.py count, although it was paused.\n");
}

static void disclaimers_follow_the_other_warnings(void **unused)
{
    (void)unused;
    size_t count;
    OWN("F|.", ".");
    course.works[1].recs[0].tier = 0;
    course.works[1].recs[0].real = false;
    expect("10 20");
    assert_null(disclaimers_find(&sum, &count));
    course.works[0].recs[0].tier = 0;
    expect("10 20 no-sandbox");
    assert_ptr_equal(disclaimers_find(&sum, &count), sum.warnings);
    course.works[0].recs[0].disturbed = "it was paused";
    course.last = (struct delta){.degraded = true, .conflicts = DOC_TWO_REQUESTS};
    expect("10 20 disturbed no-sandbox provisional two-requests");
    assert_ptr_equal(disclaimers_find(&sum, &count), &sum.warnings[1]);
    assert_int_equal(count, 3);
    course.last = (struct delta){.conflicts = DOC_TWO_RESULTS};
    expect("10 20 disturbed no-sandbox two-results");

    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    disclaimers_put(0, &out);
    disclaimers_put(disclaimers_of(doc), &out);
    json_out_close_object(&out);
    owned_mem char *wanted =
        mem_printf("{\"warnings\":[{\"kind\":\"no-sandbox\",\"path\":\"\",\"why\":\"%s\"},"
                   "{\"kind\":\"two-results\",\"path\":\"\",\"why\":\"%s\"}]}",
                   sum.warnings[1].why, sum.warnings[2].why);
    assert_string_equal(buf_str(&text), wanted);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(warnings_name_their_tests_in_order),
        cmocka_unit_test(tests_without_a_weight_are_named),
        cmocka_unit_test(long_lists_are_cut),
        cmocka_unit_test(unused_lines_are_named_once_all_tests_are_known),
        cmocka_unit_test(a_mistyped_line_hides_its_file),
        cmocka_unit_test(the_source_matches_a_line_until_the_module_is_collected),
        cmocka_unit_test(runs_that_disagree_name_their_tests_and_projects),
        cmocka_unit_test(a_selection_within_a_complete_run_warns),
        cmocka_unit_test(disturbed_failures_warn_if_they_count),
        cmocka_unit_test(disclaimers_follow_the_other_warnings),
    };
    return cmocka_run_group_tests(tests, NULL, tear_down);
}
