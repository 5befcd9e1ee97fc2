/* Checks whether an instructor's tests give marks that can be trusted. Most checks read the
 * controls: the run on an empty project, which should earn nothing, and the run on the model
 * solution, which should pass and which sets the weights.
 *
 * A check may warn, withhold all marks, or leave the summary undecided, which hides the marks until
 * more results arrive. The first reason to withhold is the one reported, so the order in
 * doubts_find() matters.
 *
 * "Given" modules are the instructor's, and `nota` is a mark. A row is one test function's result
 * (`of`) in one project. A pool is a module's tests that report their own points as they run. */
#include "node/score/doubts.h"

#include "node/score/disclaimers.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/message.h"
#include "proto/base/str.h"

#include <string.h>

#define WARNINGS_MAX 256
#define NAMES_MAX    40 /* the most tests that one warning names */

static void append_warning(struct doubts *self, const char *kind, const char *path, char *why_owned)
{
    struct summary *summary = self->summary;
    array_append(
        summary->warnings, summary->warning_count, self->capacity,
        (struct summary_warning){.kind = kind, .path = mem_strdup(path), .why = why_owned});
}

void doubts_warn(struct doubts *self, const char *kind, const char *path, char *why_owned)
{
    if (self->summary->warning_count < WARNINGS_MAX) {
        append_warning(self, kind, path, why_owned);
        return;
    }
    if (self->summary->warning_count == WARNINGS_MAX)
        append_warning(self, "more", "", mem_strdup("There are more warnings than can be listed."));
    free(why_owned);
}

void doubts_withhold(struct doubts *self, const char *kind, const char *path, char *why_owned)
{
    append_warning(self, kind, path, why_owned);
    if (!self->summary->withheld)
        self->summary->withheld = why_owned;
}

const char *doubts_rerun_advice(const struct doubts *self)
{
    return self->summary->hand_in.assignment || self->summary->project_count == 0
               ? ""
               : " Then use `testmesh rerun NAME --tests FIXED`.";
}

static void distrust(struct doubts *self, const char *kind, const char *path, const char *finding,
                     const char *advice, const char *rerun)
{
    if (self->summary->grading->trusts_tests)
        doubts_warn(self, kind, path,
                    mem_printf("The marks are given as you asked, although %s.", finding));
    else
        doubts_withhold(
            self, kind, path,
            mem_printf("Nobody gets a mark, because %s. %s%s If the marks are right, %s with "
                       "--trust-tests.",
                       finding, advice, rerun,
                       *doubts_rerun_advice(self) ? "rerun it" : "send the tests again"));
}

void doubts_distrust(struct doubts *self, const char *kind, const char *path, const char *finding,
                     const char *advice)
{
    distrust(self, kind, path, finding, advice, doubts_rerun_advice(self));
}

void doubts_distrust_folder(struct doubts *self, const char *finding, const char *advice)
{
    distrust(self, "misplaced", "", finding, advice, "");
}

/* ---- tests that cannot be used --------------------------------------------------------------- */

static void check_syntax(struct doubts *self)
{
    const struct summary *summary = self->summary;
    const struct summary_project *control = summary_control(summary, DOC_CONTROL_EMPTY);
    /* A project may choose an older Python than the tests need, so only a control can tell. */
    if (summary->control_count > DOC_CONTROL_SOLUTION)
        control = summary_control(summary, DOC_CONTROL_SOLUTION);
    for (size_t i = 0; i < control->module_count; i++) {
        const struct summary_module *module = &summary->modules[control->first_module + i];
        if (!summary_has_given_result(module) || !module->rec->broken)
            continue;
        doubts_withhold(self, "broken-tests", module->path,
                        mem_printf("Nobody gets a mark, because the instructor's tests have a "
                                   "syntax error: %s",
                                   module->rec->broken));
        return;
    }
}

static const char *why_not_run(const struct doubts *self, const struct summary_project *control)
{
    if (control->outcome == OUTCOME_CANCELLED)
        return "the evaluation was cancelled";
    for (size_t i = 0; i < control->module_count && !control->message; i++) {
        const struct summary_module *module = &self->summary->modules[control->first_module + i];
        if (module->blame == BLAME_CLUSTER && module->rec && module->rec->message)
            return module->rec->message;
    }
    return control->message ? control->message : "no test ran";
}

static void check_controls_ran(struct doubts *self)
{
    struct summary *summary = self->summary;
    for (enum doc_control kind = 0; kind < summary->control_count; kind++) {
        const struct summary_project *control = summary_control(summary, kind);
        const char *cause = control->blame == BLAME_CLUSTER ? ", by a fault of the mesh" : "";
        bool is_solution = kind == DOC_CONTROL_SOLUTION;
        if (control->phase != SUMMARY_FINISHED) {
            summary->is_undecided = summary->is_undecided || is_solution;
        } else if (summary_has_run(summary, control)) {
            continue;
        } else if (is_solution) {
            summary->incomplete = summary->incomplete || control->blame == BLAME_CLUSTER;
            doubts_withhold(self, "control-failed", "",
                            mem_printf("Nobody gets a mark, because the solution, which sets the "
                                       "weights, did not run%s: %s",
                                       cause, why_not_run(self, control)));
        } else {
            doubts_warn(self, "control-failed", "",
                        mem_printf("The tests could not be checked on an empty project%s: %s",
                                   cause, why_not_run(self, control)));
        }
    }
}

/* Returns whether setup failed for every project, as when the instructor's own requirements cannot
 * be installed, or pytest cannot start with them. */
static bool is_nothing_set_up(const struct summary *summary)
{
    for (size_t p = 0; p < summary->project_count + summary->control_count; p++)
        if (summary->projects[p].outcome != OUTCOME_SETUP_FAILED &&
            summary->projects[p].blame != BLAME_CLUSTER && summary->projects[p].module_count > 0)
            return false;
    return true;
}

static const char *why_no_worth(const struct doubts *self, bool has_tests)
{
    bool has_pool = false, has_scores = false;
    for (size_t m = 0; m < self->weights->grading->module_count; m++) {
        has_pool = has_pool || self->weights->modules[m].has_pool;
        has_scores = has_scores || self->weights->modules[m].has_pool_scores;
    }
    if (has_scores)
        return "the tests state no maximum. Give their module points in testmesh.ini, or name a "
               "solution";
    if (has_pool)
        return "the tests gave neither points nor a score for any project";
    if (has_tests)
        return "no test is worth any points, apart from extra credit";
    if (self->weights->function_count > 0)
        return "every test of the instructor's is skipped";
    if (!is_nothing_set_up(self->summary))
        return "the instructor's files have no test that pytest can run";
    bool is_empty_alone = self->summary->project_count + self->summary->control_count == 1;
    if (is_empty_alone && self->doc->req->given_setup)
        return "the tests could not be set up for an empty project. If the set-up needs a "
               "student's files, name a solution";
    return "the tests could not be set up for any project";
}

static void check_worth(struct doubts *self)
{
    const struct weights *weights = self->weights;
    bool has_tests = false;
    for (size_t i = 0; i < weights->function_count; i++) {
        const struct weights_function *function = &weights->functions[i];
        bool is_pooled = function->source == WEIGHTS_BY_POOL;
        uint64_t worth =
            is_pooled ? weights->modules[function->module].pool_worth : function->worth;
        if (worth > 0 && !function->is_extra)
            return;
        has_tests = has_tests || function->tests > 0;
    }
    if (!self->is_over)
        self->summary->is_undecided = true;
    else if (!self->summary->withheld && !self->doc->cancel)
        doubts_withhold(
            self, "no-tests", "",
            mem_printf("Nobody gets a mark, because %s.", why_no_worth(self, has_tests)));
}

/* Handles an instructor's upload that has no test module. The projects' own tests then make the
 * marks. */
static void check_without_modules(struct doubts *self)
{
    static const char reason[] =
        "the instructor's files have no test module (test_*.py or *_test.py)";
    struct summary *summary = self->summary;
    if (summary->module_count > 0)
        doubts_warn(self, "no-tests", "",
                    mem_printf("Each project is marked by its own tests, because %s.", reason));
    else if (self->is_over)
        doubts_withhold(self, "no-tests", "",
                        mem_printf("Nobody gets a mark, because %s.", reason));
    else
        summary->is_undecided = true;
}

/* ---- warnings that name tests ---------------------------------------------------------------- */

typedef bool filter_fn(const struct weights *weights, const struct weights_function *function);

static bool has_solution(const struct weights *weights)
{
    return weights->grading->control_count > DOC_CONTROL_SOLUTION;
}

static bool passes_empty(const struct weights *weights, const struct weights_function *function)
{
    const struct weights_row *row = function->controls[DOC_CONTROL_EMPTY];
    if (row && weights_has_credit(function, row))
        return weights_earned(weights, function, row) > 0;
    return row && function->worth > 0 && weights_share(weights, function, row).good > 0;
}

/* Returns whether a project earned more than the function's points. Scores without points of their
 * own are exempt: they are bonuses, or make up the whole result. */
static bool exceeds_points(const struct weights *weights, const struct weights_function *function)
{
    (void)weights;
    for (size_t i = 0; i < function->row_count; i++) {
        const struct credit *credit = &function->rows[i].result->credit;
        if (credit->points > 0 && credit->earned > credit->points)
            return true;
    }
    return false;
}

static bool fails_solution(const struct weights *weights, const struct weights_function *function)
{
    (void)weights;
    const struct weights_row *row = function->controls[DOC_CONTROL_SOLUTION];
    return row && row->result->bad > 0;
}

/* Returns whether some of the function's tests count for nobody, because the solution (or else
 * every project) skips them. Tests that the request deselects need no warning. */
static bool is_excused(const struct weights *weights, const struct weights_function *function)
{
    const struct weights_row *row = function->controls[DOC_CONTROL_SOLUTION];
    for (size_t i = 0; !has_solution(weights) && i < function->row_count; i++)
        row = function->rows[i].result->is_missed ? row : &function->rows[i];
    return function->excused ||
           (row && function->tests == 0 && (row->result->cases || row->rec->tally.deselected == 0));
}

static bool is_unknown_to_solution(const struct weights *weights,
                                   const struct weights_function *function)
{
    return has_solution(weights) && !function->controls[DOC_CONTROL_SOLUTION] &&
           function->source != WEIGHTS_BY_POOL && function->row_count > 0 &&
           !weights->modules[function->module].is_unknown;
}

static bool has_no_size(const struct weights *weights, const struct weights_function *function)
{
    return function->collected == 0 && function->tests > 0 &&
           function->source == WEIGHTS_BY_TESTS &&
           (has_solution(weights) || function->row_count > 0);
}

static void add_function(const struct weights *weights, const struct weights_function *function,
                         bool by_case, struct opt_list *names)
{
    const char *path = weights->grading->modules[function->module];
    owned_buf cases = BUF_INIT;
    if (by_case)
        weights_put_excused(function, &cases);
    const char *line = buf_str(&cases);
    do {
        int len = (int)strcspn(line, "\n");
        owned_mem char *name = function->name
                                   ? mem_printf("%s::%s%.*s", path, function->name, len, line)
                                   : mem_printf("a test in %s", path);
        opt_list_add(names, name);
        line += len + (line[len] == '\n');
    } while (*line);
}

/* A warning about the test functions that `filter` accepts. */
struct finding {
    const char *kind;
    filter_fn *filter;
    const char *heading;        /* of the list of tests */
    const char *before, *after; /* the brief sentence around the number of tests */
};

/* Returns the owned sentence. `error` may be NULL. */
static char *make_brief(const struct finding *finding, size_t count, bool is_all, const char *error)
{
    return mem_printf("%s %s%zu test%s%s%s%s", finding->before, is_all && count > 1 ? "all " : "",
                      count, count > 1 ? "s" : "", finding->after, error ? ": " : ".",
                      error ? error : "");
}

static void warn_of_tests(struct doubts *self, struct finding finding)
{
    const struct weights *weights = self->weights;
    struct summary *summary = self->summary;
    struct opt_list names = {0};
    const char *error = NULL;
    for (size_t i = 0; i < weights->function_count; i++) {
        const struct weights_function *function = &weights->functions[i];
        if (!finding.filter(weights, function))
            continue;
        add_function(weights, function, finding.filter == is_excused, &names);
        const struct weights_row *row = function->controls[DOC_CONTROL_SOLUTION];
        if (finding.filter == fails_solution && !error)
            error = row->result->error ? row->result->error : row->rec->message;
    }
    if (names.count == 0)
        return;
    qsort(names.items, names.count, sizeof *names.items, str_compare_items);
    owned_buf text = BUF_INIT;
    for (size_t i = 0; i < names.count && i < NAMES_MAX; i++)
        buf_printf(&text, "%s%s", i > 0 ? ", " : "", names.items[i]);
    if (names.count > NAMES_MAX)
        buf_printf(&text, " and %zu more", names.count - NAMES_MAX);
    bool has_room = summary->warning_count < WARNINGS_MAX;
    doubts_warn(self, finding.kind, "", mem_printf("%s: %s", finding.heading, buf_str(&text)));
    if (!has_room) {
        opt_list_fini(&names);
        return;
    }
    struct summary_warning *warning = &summary->warnings[summary->warning_count - 1];
    bool is_all = finding.filter != is_excused && names.count == weights->function_count;
    warning->brief = make_brief(&finding, names.count, is_all, error);
    warning->tests = names;
}

static void check_functions(struct doubts *self)
{
    static const struct finding at_once[] = {
        {"empty-passes", passes_empty, "An empty project passes these tests",
         "An empty project passes", ""},
        {"solution-fails", fails_solution, "The solution fails these tests", "The solution fails",
         ""},
        {"extra-score", exceeds_points, "A project earns more than the points of these tests",
         "A project earns more than the points of", ""},
    };
    static const struct finding with_solution[] = {
        {"no-weight", is_excused,
         "These tests have no weight, because the solution skips them or fails them as expected",
         "No weight goes to", " that the solution skips or fails as expected"},
        {"no-weight", is_unknown_to_solution,
         "These tests have no weight, because they do not exist for the solution",
         "The solution does not have", " of the class, and such a test has no weight"},
        {"unknown-weight", has_no_size,
         "These functions count as one test each, because the solution cannot import them",
         "The solution fails to import", ", so each function counts as one test"},
    };
    static const struct finding without_solution[] = {
        {"no-weight", is_excused,
         "These tests have no weight as long as every project skips them or fails them as expected",
         "No weight goes to", " that every project skips or fails as expected"},
        {"unknown-weight", has_no_size,
         "These functions count as one test each until a project can import them",
         "Every project fails to import", ", so each function counts as one test"},
    };
    bool is_solved = has_solution(self->weights);
    const struct finding *at_end = is_solved ? with_solution : without_solution;
    size_t count = is_solved ? countof(with_solution) : countof(without_solution);
    for (size_t i = 0; i < countof(at_once); i++)
        warn_of_tests(self, at_once[i]);
    for (size_t i = 0; self->is_over && i < count; i++)
        warn_of_tests(self, at_end[i]);
}

/* ---- credit ---------------------------------------------------------------------------------- */

static bool has_reported_credit(const struct weights *weights, const struct weights_module *module)
{
    for (size_t i = module->first; i < module->first + module->count; i++)
        for (size_t k = 0; k < weights->functions[i].row_count; k++)
            if (weights->functions[i].rows[k].result->credit.is_reported)
                return true;
    return false;
}

static void check_pools(struct doubts *self)
{
    const struct weights *weights = self->weights;
    for (size_t m = 0; self->is_over && m < weights->grading->module_count; m++) {
        const struct weights_module *module = &weights->modules[m];
        const char *path = weights->grading->modules[m];
        if (module->is_unknown && has_reported_credit(weights, module))
            doubts_withhold(self, "control-failed", path,
                            mem_printf("Nobody gets a mark, because the solution, which sets the "
                                       "weights, has no results for %s.",
                                       path));
        else if (module->pool_setter)
            doubts_warn(self, "different-maximums", path,
                        mem_printf("The projects have different maximums in %s. The largest "
                                   "counts: %g points, in %s. Name a solution to set the maximum.",
                                   path, (double)module->pool_points / WEIGHTS_POINT,
                                   module->pool_setter->name));
    }
}

static bool is_ungraded(const struct summary_module *module)
{
    for (size_t f = 0; summary_has_given_result(module) && f < module->rec->function_count; f++)
        if (module->rec->functions[f].credit.is_withheld)
            return true;
    return false;
}

/* Removes the mark of each project that the tests could not grade, and withholds all marks if that
 * is the solution. The empty project is exempt: it often cannot be graded, and sets no weights. */
static void check_ungraded(struct doubts *self)
{
    struct summary *summary = self->summary;
    for (size_t i = 0; i < summary->module_count + summary->control_module_count; i++) {
        const struct summary_module *module = &summary->modules[i];
        struct summary_project *project = &summary->projects[module->p];
        if (!is_ungraded(module) || project == summary_control(summary, DOC_CONTROL_EMPTY))
            continue;
        const char *why = module->rec->message ? module->rec->message : "no reason is given";
        if (module->p >= summary->project_count) {
            doubts_withhold(self, "control-failed", module->path,
                            mem_printf("Nobody gets a mark, because %s could not grade the "
                                       "solution: %s",
                                       module->path, why));
            continue;
        }
        project->has_nota = false;
        project->is_ungraded = true;
        project->message = "no mark: the instructor's tests could not grade this project";
        doubts_warn(self, "ungraded", module->path,
                    mem_printf("%s has no mark, because %s could not grade it: %s",
                               project->student.name ? project->student.name : project->name,
                               module->path, why));
    }
}

void doubts_find_disturbed(struct summary *summary)
{
    struct doubts self = {.summary = summary, .capacity = summary->warning_count};
    for (size_t i = 0; i < summary->module_count + summary->control_module_count; i++) {
        const struct summary_module *module = &summary->modules[i];
        const struct summary_project *project = &summary->projects[module->p];
        if (module->rec && module->rec->disturbed && module->blame != BLAME_CLUSTER)
            doubts_warn(&self, "disturbed", module->path,
                        mem_printf("The failures of %s in %s count, although %s.",
                                   project->student.name ? project->student.name : project->name,
                                   module->path, module->rec->disturbed));
    }
}

void doubts_find_disclaimers(struct summary *summary, const struct doc *doc)
{
    struct doubts self = {.summary = summary, .capacity = summary->warning_count};
    unsigned set = disclaimers_of(doc);
    for (enum disclaimer disclaimer = 0; disclaimer < DISCLAIMER_COUNT; disclaimer++)
        if (set & DISCLAIMER_BIT(disclaimer))
            append_warning(&self, disclaimer_kind(disclaimer), "",
                           mem_strdup(disclaimer_why(disclaimer)));
    for (size_t i = 0; doc->req && i < doc->req->remark_count; i++) {
        const struct doc_ignored *row = &doc->req->remarks[i];
        enum message message = message_identify(row->code, NULL);
        if (message == MESSAGE_TESTS_CHANGED || message == MESSAGE_NEWER_EVALUATION ||
            message == MESSAGE_OTHER_FOLDER || message == MESSAGE_FILES_LEFT_OUT)
            append_warning(&self, message_code(message), row->path, mem_strdup(row->why));
    }
    struct doc_sets sets = doc_own_sets(doc);
    for (size_t i = 0; i < sets.count; i++)
        if (sets.items[i].lost)
            doubts_warn(&self, "versions-lost", "",
                        mem_printf("The earlier evaluation had %s, which the package index no "
                                   "longer has. Other versions are used.",
                                   sets.items[i].lost));
}

void doubts_find(struct summary *summary, const struct doc *doc, const struct weights *weights)
{
    struct doubts self = {.summary = summary, .doc = doc, .weights = weights, .is_over = true};
    if (!rules_apply_to_tests(weights->grading, RULE_CONTROL_RUNS))
        return;
    for (size_t p = 0; p < summary->project_count + summary->control_count; p++)
        self.is_over = self.is_over && summary->projects[p].phase == SUMMARY_FINISHED;
    if (weights->grading->module_count == 0) {
        check_without_modules(&self);
    } else if (summary->control_count > 0) { /* a rerun of the oldest tests has none */
        check_syntax(&self);
        bool is_broken =
            summary->withheld != NULL; /* then findings on single tests would be noise */
        doubts_check_files(&self);
        check_controls_ran(&self);
        check_ungraded(&self);
        check_pools(&self);
        doubts_check_class(&self);
        doubts_check_misplaced(&self);
        doubts_check_solution(&self);
        check_worth(&self);
        if (!is_broken)
            check_functions(&self);
        doubts_check_lines(&self);
        doubts_check_runs(&self);
    }
    for (size_t p = 0; p < summary->project_count; p++)
        summary->projects[p].has_nota &= !summary->withheld && !summary->is_undecided;
}
