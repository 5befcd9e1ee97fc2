/* Marks that may yet be withheld are not shown while the class runs. */
#include "node/score/summary.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum shown { MARKED, UNDECIDED, WITHHELD };

static const char *const path = "test_calc.py";

/* `result`: passes (p), fails (f), lacks yaml (y), lacks calc (c), or still runs (.). */
static void add_project(struct doc *doc, uint32_t p, char result)
{
    unsigned changed;
    const struct doc_module module = {path, 1};
    struct doc_plan plan = {.p = p, .ballot = {1, 1}, .modules = &module, .module_count = 1};
    struct delta delta = {.id = doc->id, .plans = &plan, .plan_count = 1};
    assert_int_equal(doc_apply(doc, &delta, &changed, NULL), 0);
    const char *missing = result == 'y' ? "yaml a.py, line 2\n" : "calc a.py, line 1\n";
    const struct doc_function function = {.id = 1,
                                          .good = result == 'p',
                                          .bad = result != 'p',
                                          .is_missed = result == 'y' || result == 'c'};
    struct doc_rec rec = {.outcome = function.good ? OUTCOME_PASSED : OUTCOME_FAILED,
                          .tally = {.passed = function.good, .failed = function.bad},
                          .missing = function.is_missed ? missing : NULL,
                          .functions = &function,
                          .function_count = 1,
                          .p = p,
                          .plan = doc_plan(doc, p)->hash,
                          .ballot = plan.ballot,
                          .n = 1,
                          .addr = "h:1",
                          .real = true};
    delta = (struct delta){.id = doc->id, .res = &rec, .res_count = result != '.'};
    assert_int_equal(doc_apply(doc, &delta, &changed, NULL), 0);
}

/* Of the first of three students. The fourth result is that of the empty project. */
static enum shown judge(const char *results, uint32_t rules, bool trusts_tests)
{
    static const struct doc_project projects[] = {{.name = "a", .source = ""},
                                                  {.name = "b", .source = ""},
                                                  {.name = "c", .source = ""},
                                                  {.name = "empty", .source = ""}};
    const struct doc_grading grading = {.modules = &path,
                                        .module_count = 1,
                                        .switches.seed = 1,
                                        .control_count = 1,
                                        .switches.rules = rules,
                                        .trusts_tests = trusts_tests};
    struct doc_req req = {.name = "class",
                          .grading = &grading,
                          .projects = projects,
                          .project_count = countof(projects)};
    struct doc *doc = doc_new(7);
    struct summary summary;
    unsigned changed;
    assert_int_equal(doc_apply(doc, &(struct delta){.id = 7, .req = &req}, &changed, NULL), 0);
    for (uint32_t p = 0; p < countof(projects); p++)
        add_project(doc, p, results[p]);
    summary_init(&summary, doc, NULL);
    enum shown shown = summary.withheld ? WITHHELD : summary.is_undecided ? UNDECIDED : MARKED;
    assert_int_equal(summary.projects[0].has_nota, shown == MARKED);
    summary_fini(&summary);
    doc_free(doc);
    return shown;
}

static void test_a_mark_appears_once_a_result_speaks_for_the_tests(void **unused)
{
    static const struct {
        const char *results;
        enum shown shown;
    } cases[] = {{"p...", UNDECIDED}, {"pp.p", UNDECIDED}, {"ppp.", UNDECIDED}, {"pppp", WITHHELD},
                 {"p..c", MARKED},    {"pf..", MARKED},    {"ppfp", MARKED},    {"y..c", UNDECIDED},
                 {"yy.c", UNDECIDED}, {"yyyc", WITHHELD},  {"cyyc", WITHHELD},  {"yf..", MARKED},
                 {"yyfc", MARKED}};
    (void)unused;
    for (size_t i = 0; i < countof(cases); i++) {
        if (judge(cases[i].results, RULES_MARKING, false) != cases[i].shown)
            fail_msg("%s", cases[i].results);
        assert_int_equal(judge(cases[i].results, RULES_MARKING, true), MARKED);
        assert_int_equal(judge(cases[i].results, 0, false), MARKED);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_mark_appears_once_a_result_speaks_for_the_tests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
