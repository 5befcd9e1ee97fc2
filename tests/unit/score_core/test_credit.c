/* The marks of a class whose tests are told points and scores by a format. */
#include "node/score/weights.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define FUNCTIONS 3
#define STUDENTS  3
#define NO_MARK   UINT32_MAX
#define MODULE    "grader"

#define SCORED(id_, score, of, rule_)                                                              \
    {                                                                                              \
        .id = (id_), .good = (score) >= (of), .bad = (score) < (of), .rule = (rule_), .name = "f", \
        .credit = {                                                                                \
            true,                                                                                  \
            true,                                                                                  \
            (of) * CREDIT_POINT,                                                                   \
            (score) * CREDIT_POINT                                                                 \
        }                                                                                          \
    }
#define POOLED(id_, score, of) SCORED(id_, score, of, 0)
#define MISSED(id_, rule_)     {.id = (id_), .bad = 1, .is_missed = true, .rule = (rule_)}

/* Each project has its functions of MODULE, and then those of its hidden part. */
struct course {
    struct doc_function students[STUDENTS][FUNCTIONS], empty[FUNCTIONS], solution[FUNCTIONS];
    struct doc_function hidden[STUDENTS];
    struct doc_points points[4];
    bool has_solution;
};

static struct doc *doc;
static struct summary sum;

static int tear_down(void **unused)
{
    (void)unused;
    summary_fini(&sum);
    doc_free(steal_ptr(&doc));
    return 0;
}

static void hear(struct delta delta)
{
    unsigned changed;
    struct err err = ERR_INIT;
    delta.id = doc->id;
    assert_int_equal(doc_apply(doc, &delta, &changed, &err), 0);
}

static void hand_in(uint32_t p, const struct doc_function *functions,
                    const struct doc_function *hidden)
{
    static const struct doc_module modules[] = {{MODULE, 1}, {DOC_HIDDEN_PREFIX MODULE, 1}};
    struct doc_plan plan = {
        .p = p, .ballot = {1, 1}, .modules = modules, .module_count = hidden ? 2 : 1};
    hear((struct delta){.plans = &plan, .plan_count = 1});
    struct doc_rec rec = {.p = p,
                          .plan = doc_plan(doc, p)->hash,
                          .ballot = {1, 1},
                          .n = 1,
                          .addr = "h:1",
                          .outcome = OUTCOME_FAILED,
                          .functions = functions};
    while (rec.function_count < FUNCTIONS && functions[rec.function_count].id)
        rec.function_count++;
    hear((struct delta){.res = &rec, .res_count = 1});
    rec.function_count = rec.m = 1;
    rec.functions = hidden;
    if (hidden)
        hear((struct delta){.res = &rec, .res_count = 1});
}

static void grade(const struct course *course)
{
    static const char *const given[] = {DOC_HIDDEN_PREFIX MODULE, MODULE};
    static const char *const formats[] = {"a format"};
    bool has_twin = course->hidden[0].id != 0;
    struct doc_project projects[STUDENTS + DOC_CONTROLS];
    struct doc_grading grading = {.modules = given + !has_twin,
                                  .module_count = 1 + has_twin,
                                  .switches.seed = 1,
                                  .scale = 100,
                                  .control_count = 1 + course->has_solution,
                                  .points = course->points,
                                  .formats = formats,
                                  .format_count = 1};
    while (course->points[grading.point_count].what)
        grading.point_count++;
    for (size_t p = 0; p < countof(projects); p++)
        projects[p] = (struct doc_project){.name = "p", .source = "c.zip"};
    tear_down(NULL);
    doc = doc_new(7);
    hear((struct delta){.req =
                            &(struct doc_req){.name = "class",
                                              .grading = &grading,
                                              .projects = projects,
                                              .project_count = STUDENTS + grading.control_count}});
    for (uint32_t p = 0; p < STUDENTS; p++)
        hand_in(p, course->students[p], has_twin ? &course->hidden[p] : NULL);
    hand_in(STUDENTS, course->empty, NULL);
    if (course->has_solution)
        hand_in(STUDENTS + 1, course->solution, NULL);
    summary_init(&sum, doc, NULL);
}

static uint32_t percent_of(uint32_t p)
{
    return sum.projects[p].has_nota ? (sum.projects[p].marks.nota_e5 + 50000) / 100000 : NO_MARK;
}

#define assert_marks(a, b, c)                                                                      \
    do {                                                                                           \
        assert_int_equal(percent_of(0), a);                                                        \
        assert_int_equal(percent_of(1), b);                                                        \
        assert_int_equal(percent_of(2), c);                                                        \
    } while (0)

static bool warns(const char *kind)
{
    for (size_t i = 0; i < sum.warning_count; i++)
        if (strcmp(sum.warnings[i].kind, kind) == 0)
            return true;
    return false;
}

static void rows_give_the_points_and_tests_the_share(void **unused)
{
    (void)unused;
    struct course course = {
        .students = {{SCORED(1, 6, 4, 1), SCORED(2, 6, 6, 2)},
                     {SCORED(1, 1, 4, 1), SCORED(2, 3, 6, 2)},
                     {SCORED(1, -4, 4, 1), MISSED(2, 2)}},
        .empty = {MISSED(1, 1), MISSED(2, 2)},
        .points = {{"f", 4000, .is_of_format = true}, {"g", 6000, .is_of_format = true}}};
    grade(&course);
    assert_marks(120, 40, 0);
    assert_true(warns("extra-score"));
    course.points[1] = (struct doc_points){"g", 16000, .line = 1};
    grade(&course);
    assert_marks(110, 45, 0);
    course.points[2] = (struct doc_points){MODULE, 32000, .line = 2};
    grade(&course);
    assert_marks(125, 38, 0);
}

static void a_project_earns_its_scores_whichever_tests_it_has(void **unused)
{
    (void)unused;
    struct course course = {.students = {{POOLED(1, 4, 4), POOLED(2, 5, 6), POOLED(7, -1, 0)},
                                         {POOLED(3, 2, 2)},
                                         {POOLED(4, 0, 2)}},
                            .empty = {POOLED(5, 0, 0)}};
    grade(&course);
    assert_marks(80, 20, 0);
    assert_int_equal(sum.projects[0].tests_total, 3);
    assert_int_equal(sum.projects[1].tests_total, 1);
    assert_true(warns("different-maximums"));
    course.points[0] = (struct doc_points){MODULE, 3000, .line = 1};
    grade(&course);
    assert_marks(80, 20, 0);
    course.points[1] = (struct doc_points){MODULE, 8000, .is_of_format = true};
    grade(&course);
    assert_marks(100, 25, 0);
    assert_int_equal(sum.warning_count, 0);
}

static void with_a_solution_no_classmate_changes_the_maximum(void **unused)
{
    (void)unused;
    struct course course = {.students = {{POOLED(1, 5, 10)}, {POOLED(2, 1, 900)}, {MISSED(1, 0)}},
                            .empty = {MISSED(1, 0)},
                            .solution = {POOLED(1, 10, 10)},
                            .has_solution = true};
    grade(&course);
    assert_marks(50, 10, 0);
    assert_int_equal(sum.warning_count, 0);
    course.solution[0].id = 0;
    grade(&course);
    assert_marks(NO_MARK, NO_MARK, NO_MARK);
}

static void scores_without_points_need_a_maximum(void **unused)
{
    (void)unused;
    struct course course = {.students = {{POOLED(1, 40, 0)}, {POOLED(1, 10, 0)}, {POOLED(1, 0, 0)}},
                            .empty = {POOLED(1, 0, 0)},
                            .solution = {POOLED(1, 50, 0)}};
    grade(&course);
    assert_non_null(strstr(sum.withheld, "no maximum"));
    course.has_solution = true;
    grade(&course);
    assert_marks(80, 20, 0);
    course.has_solution = false;
    course.points[0] = (struct doc_points){MODULE, 40000, .line = 1};
    grade(&course);
    assert_marks(100, 25, 0);
}

static void both_parts_of_a_module_share_its_points(void **unused)
{
    (void)unused;
    grade(&(struct course){.students = {{POOLED(1, 1, 1)}, {POOLED(1, 0, 1)}, {POOLED(1, 1, 1)}},
                           .hidden = {POOLED(2, 0, 3), POOLED(2, 3, 3), POOLED(2, 3, 3)},
                           .empty = {POOLED(1, 0, 1)},
                           .points = {{MODULE, 10000, .line = 1}}});
    assert_marks(25, 75, 100);
    assert_true(sum.projects[0].whole == (summary_wide)10 * WEIGHTS_POINT);
}

static void a_project_that_cannot_be_graded_has_no_mark(void **unused)
{
    (void)unused;
    const struct doc_function ungraded = {
        .id = 9, .bad = 1, .credit = {true, true, .is_withheld = true}};
    struct course course = {.students = {{POOLED(1, 1, 2)}, {ungraded}, {POOLED(1, 2, 2)}},
                            .empty = {ungraded},
                            .solution = {ungraded}};
    grade(&course);
    assert_marks(50, NO_MARK, 100);
    assert_true(warns("ungraded"));
    course.has_solution = true;
    grade(&course);
    assert_marks(NO_MARK, NO_MARK, NO_MARK);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_give_the_points_and_tests_the_share),
        cmocka_unit_test(a_project_earns_its_scores_whichever_tests_it_has),
        cmocka_unit_test(with_a_solution_no_classmate_changes_the_maximum),
        cmocka_unit_test(scores_without_points_need_a_maximum),
        cmocka_unit_test(both_parts_of_a_module_share_its_points),
        cmocka_unit_test(a_project_that_cannot_be_graded_has_no_mark),
    };
    return cmocka_run_group_tests(tests, NULL, tear_down);
}
