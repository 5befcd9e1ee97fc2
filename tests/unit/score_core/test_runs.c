/* Complete runs and their second runs in a summary. */
#include "node/doc/doc_runs.h"
#include "node/score/summary.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

enum { TWIN, VISIBLE, SECOND, MODULES };

static const char *const given[] = {DOC_HIDDEN_PREFIX "a.py", "a.py"};
static const struct doc_module modules[MODULES] = {
    {DOC_HIDDEN_PREFIX "a.py", 1}, {"a.py", 1}, {DOC_SECOND_RUN_PREFIX "a.py", 1}};
static struct doc *doc;
static struct summary sum;

static void hear(struct delta delta)
{
    struct err err = ERR_INIT;
    delta.id = doc->id;
    assert_int_equal(doc_apply(doc, &delta, &(unsigned){0}, &err), 0);
    summary_fini(&sum);
    summary_init(&sum, doc, NULL);
}

/* Each module has one test. */
static void finish(uint32_t p, uint32_t m, enum outcome outcome)
{
    bool is_good = outcome == OUTCOME_PASSED;
    struct doc_function function = {
        .id = 1, .name = "test_f", .good = is_good, .bad = !is_good, .rule = m != TWIN};
    struct doc_rec rec = {.p = p,
                          .m = m,
                          .plan = doc_plan(doc, p)->hash,
                          .ballot = {1, 1},
                          .n = 1,
                          .addr = "h:1",
                          .outcome = outcome,
                          .blame = outcome == OUTCOME_LOST ? BLAME_CLUSTER : BLAME_NONE,
                          .tally = {.passed = is_good, .failed = !is_good},
                          .functions = &function,
                          .function_count = 1};
    hear((struct delta){.res = &rec, .res_count = 1});
}

/* The student passes the complete run. The runs of the empty project disagree. */
static void begin(uint32_t visible_milli)
{
    const struct doc_project projects[] = {{.name = "ana", .source = ""},
                                           {.name = "empty", .source = ""}};
    const struct doc_grading grading = {
        .modules = given,
        .module_count = countof(given),
        .runs = (uint32_t[]){1, 1},
        .hidden = &(struct doc_hidden){.what = given[TWIN], .is_of_format = true},
        .hidden_count = 1,
        .points = &(struct doc_points){"a.py::test_f", visible_milli, .is_of_format = true},
        .point_count = 1,
        .switches.seed = 1,
        .control_count = 1,
        .switches.rules = RULES_MARKING};
    doc = doc_new(7);
    hear((struct delta){.req = &(struct doc_req){.name = "class",
                                                 .grading = &grading,
                                                 .projects = projects,
                                                 .project_count = countof(projects)}});
    for (uint32_t p = 0; p < countof(projects); p++) {
        struct doc_plan plan = {
            .p = p, .ballot = {1, 1}, .modules = modules, .module_count = MODULES};
        hear((struct delta){.plans = &plan, .plan_count = 1});
        finish(p, TWIN, p == 0 ? OUTCOME_PASSED : OUTCOME_FAILED);
        finish(p, VISIBLE, p == 0 ? OUTCOME_PASSED : OUTCOME_FAILED);
    }
    finish(1, SECOND, OUTCOME_PASSED);
}

static int end(void **unused)
{
    (void)unused;
    summary_fini(&sum);
    doc_free(steal_ptr(&doc));
    return 0;
}

static void test_a_project_waits_for_its_second_run(void **unused)
{
    const struct summary_running running = {.m = SECOND, .n = 1};
    (void)unused;
    begin(1000);
    summary_fini(&sum);
    summary_init(&sum, doc, &(struct summary_live){.running = &running, .running_count = 1});
    const struct summary_module *second = sum.modules[VISIBLE].second;
    assert_int_equal(sum.module_count, 2);
    assert_int_equal(sum.projects[0].phase, SUMMARY_EXECUTING);
    assert_int_equal(second->phase, SUMMARY_EXECUTING);
    assert_string_equal(second->path, "a.py");
    assert_true(sum.modules[VISIBLE].saw_hidden && !second->saw_hidden);
    assert_null(sum.modules[TWIN].second);
}

static void test_a_second_run_can_only_add_a_warning(void **unused)
{
    static const struct {
        enum outcome second;
        uint32_t milli, warnings;
    } rows[] = {{OUTCOME_PASSED, 1000, 0},
                {OUTCOME_FAILED, 1000, 1},
                {OUTCOME_FAILED, 0, 0},
                {OUTCOME_LOST, 1000, 0}};
    for (size_t i = 0; i < countof(rows); i++) {
        size_t warnings = 0, lost = 0;
        begin(rows[i].milli);
        finish(0, SECOND, rows[i].second);
        assert_int_equal(sum.projects[0].outcome, OUTCOME_PASSED);
        assert_true(sum.projects[0].has_nota && sum.projects[0].marks.nota_e5 == 2000000);
        assert_true(sum.tally.passed == 2 && summary_bad(&sum.tally) == 0 && sum.executed == 2);
        for (size_t k = 0; k < sum.warning_count; k++) {
            warnings += strcmp(sum.warnings[k].kind, "runs-disagree") == 0;
            lost += strcmp(sum.warnings[k].kind, "second-run-lost") == 0 &&
                    strstr(sum.warnings[k].why, "for ana.");
        }
        assert_int_equal(lost, rows[i].second == OUTCOME_LOST);
        assert_int_equal(warnings, rows[i].warnings);
        end(unused);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(test_a_project_waits_for_its_second_run, end),
        cmocka_unit_test(test_a_second_run_can_only_add_a_warning),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
