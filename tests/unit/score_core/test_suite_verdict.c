/* The verdicts of projects and evaluations. */
#include "node/score/suite_verdict.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static const struct doc_req req = {.name = "shop"};

static void a_project_passes_only_if_nothing_went_wrong(void **unused)
{
    (void)unused;
    static const struct {
        enum suite_verdict expected;
        struct summary_project project;
    } rows[] = {
        {SUITE_PASSED, {.tally.passed = 1}},
        {SUITE_PASSED, {.tally.skipped = 1}},
        {SUITE_PASSED, {.tally.xfailed = 1}},
        {SUITE_NO_TESTS, {.tally.deselected = 1}},
        {SUITE_FAILED, {.tally = {.passed = 48, .failed = 2}}},
        {SUITE_FAILED, {.tally.passed = 1, .fault_count = 1}},
        {SUITE_FAILED, {.outcome = OUTCOME_SETUP_FAILED, .blame = BLAME_PROJECT}},
        {SUITE_FAILED, {.tally.errors = 1, .outcome = OUTCOME_LOST, .blame = BLAME_CLUSTER}},
        {SUITE_INCOMPLETE, {.tally.passed = 1, .outcome = OUTCOME_LOST, .blame = BLAME_CLUSTER}},
        {SUITE_CANCELLED, {.tally.passed = 1, .outcome = OUTCOME_CANCELLED}},
    };
    for (size_t i = 0; i < countof(rows); i++) {
        struct summary_project project = rows[i].project;
        project.has_nota = project.blame != BLAME_CLUSTER;
        assert_int_equal(suite_verdict_of_project(&req, &project), SUITE_UNFINISHED);
        project.phase = SUMMARY_FINISHED;
        assert_int_equal(suite_verdict_of_project(&req, &project), rows[i].expected);
    }
}

static void a_finished_evaluation_of_own_tests_has_the_worst_verdict(void **unused)
{
    (void)unused;
    struct summary_project projects[] = {
        {.phase = SUMMARY_FINISHED, .has_nota = true, .tally.passed = 1},
        {.phase = SUMMARY_FINISHED, .has_nota = true, .tally.failed = 1},
        {.phase = SUMMARY_FINISHED, .has_nota = true},
    };
    struct summary summary = {.status = SUMMARY_RUNNING, .projects = projects, .project_count = 1};
    assert_int_equal(suite_verdict_of(&req, &summary), SUITE_UNFINISHED);
    summary.status = SUMMARY_CANCELLED;
    assert_int_equal(suite_verdict_of(&req, &summary), SUITE_CANCELLED);
    summary.status = SUMMARY_DONE;
    assert_int_equal(suite_verdict_of(&req, &summary), SUITE_PASSED);
    summary.project_count = countof(projects);
    assert_int_equal(suite_verdict_of(&req, &summary), SUITE_FAILED);
    struct doc_grading grading = {.scale = 10};
    const struct doc_req graded = {.grading = &grading};
    assert_int_equal(suite_verdict_of(&graded, &summary), SUITE_FAILED);
    grading.module_count = 1;
    assert_int_equal(suite_verdict_of(&graded, &summary), SUITE_NO_VERDICT);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_project_passes_only_if_nothing_went_wrong),
        cmocka_unit_test(a_finished_evaluation_of_own_tests_has_the_worst_verdict),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
