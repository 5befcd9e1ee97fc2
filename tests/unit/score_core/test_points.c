/* The worth of functions and modules in the less common courses. */
#include "graded.h"
#include "node/score/kept_weights.h"

static void an_attempt_without_a_solution_weighs_each_function_the_same(void **unused)
{
    (void)unused;
    CLASS("! ! !", NULL, "...s s -");
    course.req.hand_in.assignment = 1;
    expect("5");
    assert_true(sum.projects[0].tests_total == 6 && sum.projects[0].failed_skips == 3);
    course.works[0].recs[0].tally.deselected = 1;
    expect("7.5");
    CLASS("! !", "... .", "... F");
    course.req.hand_in.assignment = 1;
    expect("15");
}

static void a_skipped_test_keeps_the_weight_of_its_format_only_in_a_complete_run(void **unused)
{
    (void)unused;
    CLASS("! !", NULL, ". s");
    POINTS({.what = "g", .milli = 3000, .is_of_format = true});
    set_rule(0, 1, 1);
    expect("20 no-weight");
    course.grading.runs = (const uint32_t[]){1};
    expect("5");
    POINTS({.what = "g", .milli = 3000});
    expect("20 no-weight");
}

static void the_empty_project_weighs_only_a_module_that_nobody_has_run(void **unused)
{
    (void)unused;
    CLASS("FF -", NULL, ".");
    expect("20");
    fail_setup(&course.works[0]);
    expect("0");
    assert_int_equal(sum.projects[0].tests_total, 3);
}

static void with_other_parameters_only_the_number_of_skips_is_excused(void **unused)
{
    (void)unused;
    CLASS("!", "..ss", ".sF", ".ssss", "....", "FFFF", "s...");
    expect("10 6.667 20 0 10 no-weight");
    assert_true(sum.projects[0].failed_skips == 0 && sum.projects[1].failed_skips == 2 &&
                sum.projects[4].failed_skips == 1);
    course.works[2].functions[0][0].credit = (struct credit){.is_reported = true,
                                                             .points = 4 * (int64_t)CREDIT_POINT,
                                                             .earned = 3 * (int64_t)CREDIT_POINT};
    expect("10 6.667 10 0 10 no-weight");
}

static void a_module_that_the_solution_cannot_import_counts_as_each_project_has_it(void **unused)
{
    (void)unused;
    CLASS("|!", "|.", ".Fs|.", "|.", ".|F");
    course.solution->recs[0].outcome = OUTCOME_ERROR;
    course.works[0].recs[0].tally.xfailed = 1;
    expect("8 20 10");
    assert_true(sum.projects[0].tests_total == 5 && sum.projects[0].tests_passed == 2 &&
                sum.projects[0].failed_skips == 2);
    POINTS({.what = "a.py", .milli = 9000});
    expect("6.5 2 18");
    POINTS({.what = "a.py"});
    expect("20 20 0 no-weight");
    POINTS({.what = "a.py", .milli = 9000, .is_extra = true});
    expect("20 20 0 no-weight");
}

static void the_longest_row_of_a_module_shares_what_its_functions_leave(void **unused)
{
    (void)unused;
    CLASS("! ! !|!", NULL, ". F F|F", "F .. F|F", "F FF .|F");
    course.grading.modules = (const char *[]){"a/a.py", "b.py"};
    course.modules[0].path = "a/a.py";
    POINTS({.what = "f", .milli = 3000}, {.what = "a.py", .milli = 1},
           {.what = "a/a.py", .milli = 9000}, {.what = "a/a.py", .milli = 1});
    set_rule(0, 0, 1);
    expect("6 8 4");
    POINTS({.what = "f", .milli = 3000}, {.what = "a.py", .milli = 2000});
    expect("15 0 0");
    POINTS({.what = "f", .milli = 3000, .is_of_format = true},
           {.what = "a/a.py", .milli = 9000, .is_of_format = true});
    expect("6 8 4");
    POINTS({.what = "f", .milli = 3000, .is_of_format = true}, {.what = "a.py", .milli = 9000});
    expect("9 6 3");
    POINTS({.what = "f", .milli = 250, .is_extra = true},
           {.what = "a.py", .milli = 1000, .is_extra = true});
    expect("5 10 5");
}

static void the_solution_or_half_of_the_class_says_that_points_are_told(void **unused)
{
    (void)unused;
    CLASS("! !", NULL, ". F", ". F");
    tell(&course.works[0], 0, 3, 3);
    expect("15 0");
    course.empty->functions[0][0].is_missed = false;
    expect("10 10");
    CLASS("! !", ". .", ". F");
    tell(&course.works[0], 0, 3, 3);
    expect("10");
    tell(course.solution, 0, 3, 3);
    expect("15");
    CLASS("! !", "s .", "s .");
    tell(course.solution, 0, 0, 3);
    expect("20 no-weight");
    CLASS("! !", NULL, "s .");
    tell(&course.works[0], 0, 0, 3);
    expect("20 no-weight");
}

static void a_stated_maximum_replaces_the_largest_sum(void **unused)
{
    (void)unused;
    CLASS("!", NULL, ".", ".", ".");
    tell(&course.works[0], 0, 1, 2);
    tell(&course.works[1], 0, 4, 4);
    tell(&course.works[2], 0, -1, 4);
    expect("5 20 0 different-maximums");
    expect_warning("4 points, in p1.");
    assert_false(sum.projects[0].has_score);
    course.grading.formats = paths;
    course.grading.format_count = 1;
    POINTS({.what = WEIGHTS_ALL, .milli = 10000, .is_of_format = true});
    expect("2 8 0");
    assert_true(sum.projects[2].has_score && sum.projects[2].earned == -CREDIT_POINT &&
                sum.projects[2].whole == (unsigned __int128)10 * WEIGHTS_POINT);
    course.works[2].is_pending = true;
    mark();
    assert_false(sum.projects[2].has_score);
    POINTS({.what = "a.py", .milli = 5000, .is_of_format = true});
    expect("4 16 0");
}

static void a_rounded_maximum_costs_no_points(void **unused)
{
    (void)unused;
    CLASS("!", NULL, ".");
    course.works[0].functions[0][0].credit = (struct credit){
        .is_reported = true, .has_points = true, .points = 666500000, .earned = 666500000};
    POINTS({.what = "a.py", .milli = 667, .is_of_format = true});
    expect("20");
    course.grading.switches.rules = 0;
    expect("19.99");
}

static bool lacks_maximum(void)
{
    owned_weights weights;
    mark();
    weights_init(&weights, &sum);
    return weights_lack_maximum(&weights);
}

static void told_points_need_a_maximum(void **unused)
{
    (void)unused;
    CLASS("! !", NULL, ". .");
    set_rule(0, 1, 1);
    POINTS({.what = "g", .milli = 1, .is_of_format = true});
    assert_false(lacks_maximum());
    course.grading.runs = (const uint32_t[]){1};
    assert_true(lacks_maximum());
    POINTS({.what = "g", .milli = 1}, {.what = "h", .is_of_format = true});
    assert_false(lacks_maximum());
    POINTS({.what = "g"}, {.what = WEIGHTS_ALL, .is_of_format = true});
    assert_true(lacks_maximum());
    set_rule(0, 0, 1);
    assert_false(lacks_maximum());
    CLASS("!", NULL, ".");
    tell(&course.works[0], 0, 1, 1);
    assert_true(lacks_maximum());
    POINTS({.what = "a.py", .milli = 1, .is_of_format = true});
    assert_false(lacks_maximum());
    POINTS({.what = WEIGHTS_ALL, .milli = 1, .is_of_format = true});
    assert_false(lacks_maximum());
    CLASS("!", ".", ".");
    tell(course.solution, 0, 1, 1);
    assert_false(lacks_maximum());
}

static void rows_are_found_by_function_and_project(void **unused)
{
    (void)unused;
    owned_weights weights;
    CLASS("!|", NULL, ". .|", ".|", ". .|", ". .|");
    mark();
    weights_init(&weights, &sum);
    const struct weights_function *function = weights_find(&weights, 0, 2);
    assert_true(weights_row_of(function, 0)->p == 0 && weights_row_of(function, 3)->p == 3);
    assert_null(weights_row_of(function, 1));
    assert_null(weights_find(&weights, 0, 3));
    assert_null(weights_find(&weights, 1, 1));
}

static void a_rerun_keeps_the_weights_of_all_modules(void **unused)
{
    (void)unused;
    struct kept_weights kept, other;
    CLASS("! !|!|!", NULL, ". ..|...|.... !");
    mark();
    assert_int_equal(kept_weights_init(&kept, doc, true)->weight_count, 4);
    assert_true(kept.grading.switches.seed == 1 && kept.grading.module_count == 3);
    CLASS("! !|!|!", NULL, ".. F|F|F", "FF .|F|F", "FF F|.|F");
    course.grading.weights = kept.grading.weights;
    course.grading.weight_count = kept.grading.weight_count;
    expect("2 4 6");
    assert_int_equal(kept_weights_init(&other, doc, false)->weight_count, 0);
    course.grading.weight_count = 1;
    expect("5 5 5");
    CLASS("!", ".", ".");
    mark();
    assert_int_equal(kept_weights_init(&other, doc, true)->weight_count, 0);
    OWN(".");
    mark();
    assert_null(kept_weights_init(&other, doc, true));
    kept_weights_fini(&kept);
}

static void the_median_is_the_lower_one_in_any_order(void **unused)
{
    (void)unused;
    CLASS("! !", NULL, "FFFF .", "FFFFF .", "F .", "FFF .", "! .", "s .");
    expect("5 5 5 5 5 5");
}

static void only_students_show_that_a_limit_is_too_short(void **unused)
{
    (void)unused;
    CLASS("!|!", NULL, "F|F F", "F|F F");
    for (size_t p = 0; p < 2; p++) {
        course.works[p].recs[0].late = function_names;
        course.works[p].recs[0].late_count = 1;
        course.works[p].recs[1].late = function_names + p;
        course.works[p].recs[1].late_count = 2;
    }
    mark();
    assert_int_equal(sum.late_count, 2);
    assert_string_equal(sum.late[1].name, "g");
    course.works[1].recs[0].late_count = 0;
    mark();
    assert_int_equal(sum.late_count, 1);
}

static void a_test_that_only_the_empty_project_has_stays_in_the_pool(void **unused)
{
    (void)unused;
    CLASS("F F", NULL, ".");
    tell(course.empty, 0, 0, 1);
    tell(course.empty, 1, 0, 3);
    tell(&course.works[0], 0, 1, 1);
    expect("5 different-maximums");
    assert_int_equal(sum.projects[0].tests_total, 1);
}

static void a_pooled_test_shows_the_points_of_the_solution_or_else_the_most(void **unused)
{
    (void)unused;
    owned_weights weights;
    CLASS("! !", ". !", ". .", ". .");
    tell(course.solution, 0, 2, 2);
    tell(&course.works[0], 0, 1, 5);
    tell(&course.works[0], 1, 1, 4);
    tell(&course.works[1], 1, 1, 3);
    mark();
    weights_init(&weights, &sum);
    assert_int_equal(weights_find(&weights, 0, 1)->worth, 2 * WEIGHTS_POINT);
    assert_int_equal(weights_find(&weights, 0, 2)->worth, 4 * WEIGHTS_POINT);
}

static void
the_first_rules_round_to_thousandths_and_count_a_worthless_module_by_its_tests(void **unused)
{
    (void)unused;
    CLASS(NULL, NULL, ". F F|.");
    course.grading = (struct doc_grading){.modules = paths, .module_count = 2};
    POINTS({.what = "a.py", .milli = 5}, {.what = "b.py", .milli = 1});
    expect("10");
    POINTS({.what = "a.py"}, {.what = "b.py", .milli = 7000});
    expect("16");
}

static void a_skip_among_the_own_tests_does_not_count(void **unused)
{
    (void)unused;
    CLASS("!", NULL, "F|.ss");
    expect("10");
}

static void a_project_that_cannot_import_a_function_does_not_end_its_excuses(void **unused)
{
    (void)unused;
    CLASS("!", NULL, "!", ".s");
    expect("0 20 no-weight");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_attempt_without_a_solution_weighs_each_function_the_same),
        cmocka_unit_test(a_skipped_test_keeps_the_weight_of_its_format_only_in_a_complete_run),
        cmocka_unit_test(the_empty_project_weighs_only_a_module_that_nobody_has_run),
        cmocka_unit_test(with_other_parameters_only_the_number_of_skips_is_excused),
        cmocka_unit_test(a_module_that_the_solution_cannot_import_counts_as_each_project_has_it),
        cmocka_unit_test(the_longest_row_of_a_module_shares_what_its_functions_leave),
        cmocka_unit_test(the_solution_or_half_of_the_class_says_that_points_are_told),
        cmocka_unit_test(a_stated_maximum_replaces_the_largest_sum),
        cmocka_unit_test(a_rounded_maximum_costs_no_points),
        cmocka_unit_test(told_points_need_a_maximum),
        cmocka_unit_test(rows_are_found_by_function_and_project),
        cmocka_unit_test(a_rerun_keeps_the_weights_of_all_modules),
        cmocka_unit_test(the_median_is_the_lower_one_in_any_order),
        cmocka_unit_test(only_students_show_that_a_limit_is_too_short),
        cmocka_unit_test(a_test_that_only_the_empty_project_has_stays_in_the_pool),
        cmocka_unit_test(a_pooled_test_shows_the_points_of_the_solution_or_else_the_most),
        cmocka_unit_test(
            the_first_rules_round_to_thousandths_and_count_a_worthless_module_by_its_tests),
        cmocka_unit_test(a_skip_among_the_own_tests_does_not_count),
        cmocka_unit_test(a_project_that_cannot_import_a_function_does_not_end_its_excuses),
    };
    return cmocka_run_group_tests(tests, NULL, tear_down);
}
