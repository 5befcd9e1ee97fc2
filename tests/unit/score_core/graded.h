/* A class with an instructor's tests. A test describes it with CLASS(), changes `course`, and calls
 * expect() or mark(), as often as it likes. */
#ifndef TESTS_UNIT_SCORE_CORE_GRADED_H
#define TESTS_UNIT_SCORE_CORE_GRADED_H

#include "node/score/weights.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define PROJECTS  10
#define MODULES   3
#define FUNCTIONS 3

static const char *const paths[MODULES] = {"a.py", "b.py", "c.py"};
static const char *const function_names[FUNCTIONS] = {"f", "g", "h"};

struct work {
    struct doc_plan plan;
    struct doc_rec recs[MODULES];
    struct doc_function functions[MODULES][FUNCTIONS];
    bool is_unplanned;
    bool is_pending; /* it has no records */
    char letters[128];
};

static struct {
    struct doc_req req;
    struct doc_grading grading;
    struct doc_module modules[MODULES];
    struct doc_project projects[PROJECTS];
    struct work works[PROJECTS]; /* the students, then the controls */
    struct work *empty, *solution;
    struct delta last;  /* is applied after the records */
    uint64_t sealed_ms; /* 0: the result is not final */
} course;

static struct doc *doc;
static struct summary sum;

static inline void add_function(struct doc_rec *rec, struct doc_function *all, const char *letters)
{
    size_t f = rec->function_count++;
    all[f] =
        (struct doc_function){.id = f + 1, .name = function_names[f], .is_missed = *letters == '!'};
    for (const char *at = letters; *at; at++) {
        all[f].good += *at == '.';
        all[f].bad += *at == 'F' || *at == '!';
        rec->tally.skipped += *at == 's';
    }
    if (*letters != '-' && strlen(letters) != all[f].good && strlen(letters) != all[f].bad)
        all[f].cases = letters;
    rec->tally.passed += all[f].good;
    rec->tally.failed += all[f].bad;
    rec->outcome = rec->tally.failed > 0 ? OUTCOME_FAILED : OUTCOME_PASSED;
}

/* `results` has a letter of DOC_CASE_… for each test, spaces between functions, and "|" between
 * modules. The function "!" could not be collected, and "-" has no tests. */
static inline struct work *add_project(const char *results)
{
    static const char *const names[PROJECTS] = {"p0", "p1", "p2", "p3", "p4",
                                                "p5", "p6", "p7", "p8", "p9"};
    uint32_t p = (uint32_t)course.req.project_count++;
    struct work *work = &course.works[p];
    char *rest = memcpy(work->letters, results, strlen(results) + 1);
    course.projects[p] =
        (struct doc_project){.name = names[p], .source = "c.zip", .bundle = hash_of("bundle", 6)};
    work->plan = (struct doc_plan){.p = p, .ballot = {1, 1}, .modules = course.modules};
    for (char *module; (module = strsep(&rest, "|")) != NULL;) {
        uint32_t m = (uint32_t)work->plan.module_count++;
        work->recs[m] = (struct doc_rec){.p = p,
                                         .m = m,
                                         .ballot = {1, 1},
                                         .n = 1,
                                         .addr = "h:1",
                                         .real = true,
                                         .tier = 'A',
                                         .outcome = OUTCOME_NO_TESTS,
                                         .functions = work->functions[m]};
        for (char *letters; (letters = strsep(&module, " ")) != NULL && *letters;)
            add_function(&work->recs[m], work->functions[m], letters);
    }
    return work;
}

static inline void describe(const char *empty, const char *solution, const char *const *students)
{
    memset(&course, 0, sizeof course);
    course.req = (struct doc_req){.name = "class",
                                  .switches.rules = 2,
                                  .grading = &course.grading,
                                  .projects = course.projects};
    for (size_t m = 0; m < MODULES; m++)
        course.modules[m].path = paths[m];
    for (; *students; students++)
        add_project(*students);
    course.empty = empty ? add_project(empty) : NULL;
    course.solution = solution ? add_project(solution) : NULL;
    course.grading =
        (struct doc_grading){.modules = paths,
                             .module_count = empty ? course.empty->plan.module_count : 0,
                             .switches.seed = 1,
                             .control_count = solution ? 2 : empty != NULL,
                             .settings_path = "testmesh.ini",
                             .switches.rules = RULES_MARKING,
                             .switches.has_evidence = true};
}

/* The results of the empty project, of the solution (each may be NULL), and of the students. */
#define CLASS(empty, solution, ...)                                                                \
    describe(empty, solution, (const char *const[]){__VA_ARGS__, NULL})

/* Projects with their own tests. */
#define OWN(...) (CLASS(NULL, NULL, __VA_ARGS__), course.req.grading = NULL)

/* These rows live until the end of the block. */
#define ROWS(type, list, count, ...)                                                               \
    ((list) = (const type[]){__VA_ARGS__},                                                         \
     (count) = sizeof((const type[]){__VA_ARGS__}) / sizeof(type))
#define POINTS(...)                                                                                \
    ROWS(struct doc_points, course.grading.points, course.grading.point_count, __VA_ARGS__)
#define HIDDEN(...)                                                                                \
    ROWS(struct doc_hidden, course.grading.hidden, course.grading.hidden_count, __VA_ARGS__)

/* Gives a function a row of POINTS(), counted from 1. */
static inline void set_rule(size_t m, size_t f, uint32_t rule)
{
    for (size_t p = 0; p < PROJECTS; p++)
        course.works[p].functions[m][f].rule = rule;
}

/* Gives function `f` of the first module the score that a grader sets at run time. */
static inline void tell(struct work *work, size_t f, int earned, int points)
{
    work->functions[0][f].credit = (struct credit){.is_reported = true,
                                                   .has_points = true,
                                                   .points = points * (int64_t)CREDIT_POINT,
                                                   .earned = earned * (int64_t)CREDIT_POINT};
}

static inline void fail_setup(struct work *work)
{
    work->plan.setup = (struct doc_setup){
        .outcome = OUTCOME_SETUP_FAILED, .blame = BLAME_PROJECT, .message = "no Makefile"};
    work->is_pending = true;
}

static inline void lose(struct doc_rec *rec)
{
    rec->outcome = OUTCOME_LOST;
    rec->blame = BLAME_CLUSTER;
    rec->message = "the node died";
}

static inline int tear_down(void **unused)
{
    (void)unused;
    summary_fini(&sum);
    doc_free(steal_ptr(&doc));
    return 0;
}

static inline void apply(struct delta delta)
{
    unsigned changed;
    delta.id = doc->id;
    assert_int_equal(doc_apply(doc, &delta, &changed, NULL), 0);
}

/* Makes `doc` and `sum` from `course`. */
static inline void mark(void)
{
    tear_down(NULL);
    doc = doc_new(7);
    apply((struct delta){.req = &course.req});
    for (uint32_t p = 0; p < course.req.project_count; p++) {
        struct work *work = &course.works[p];
        if (work->is_unplanned)
            continue;
        apply((struct delta){.plans = &work->plan, .plan_count = 1});
        for (size_t m = 0; m < MODULES; m++)
            work->recs[m].plan = doc_plan(doc, p)->hash;
        apply((struct delta){.res = work->recs,
                             .res_count = work->is_pending ? 0 : work->plan.module_count});
    }
    apply(course.last);
    if (course.sealed_ms) {
        owned_delta seal;
        doc_make_seal(doc, (struct ballot){1, 1}, 0, course.sealed_ms, &seal);
        seal.com = (struct ballot){1, 1};
        apply(seal);
    }
    summary_init(&sum, doc, NULL);
}

/* Marks, and returns the marks and the kinds of the warnings: "20 10 replaces". In place of a mark,
 * "?" is undecided and "-" is none. The warning that withholds the marks ends in "!". */
static inline const char *outcome(void)
{
    static struct buf text = BUF_INIT;
    mark();
    buf_clear(&text);
    for (size_t p = 0; p < sum.project_count; p++)
        if (sum.projects[p].has_nota)
            buf_printf(&text, " %.4g", sum.projects[p].marks.nota_e5 / 1e5);
        else
            buf_puts(&text, sum.is_undecided ? " ?" : " -");
    for (size_t i = 0; i < sum.warning_count; i++)
        buf_printf(&text, " %s%s", sum.warnings[i].kind,
                   sum.warnings[i].why == sum.withheld ? "!" : "");
    return buf_str(&text) + (text.len > 0);
}

/* Returns `words` if a warning has them, else all warnings. A newline matches a warning's end. */
static inline const char *find_warning(const char *words)
{
    static struct buf text = BUF_INIT;
    buf_clear(&text);
    for (size_t i = 0; i < sum.warning_count; i++)
        buf_printf(&text, "%s\n", sum.warnings[i].why);
    return strstr(buf_str(&text), words) ? words : buf_str(&text);
}

#define expect(wanted)        assert_string_equal(outcome(), wanted)
#define expect_warning(words) assert_string_equal(find_warning(words), words)

#endif
