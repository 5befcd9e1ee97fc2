/* Detects clashes: files of the instructor that replace submitted ones. A solution or starter file
 * left beside the tests overwrites each student's file, whose code the tests then never see.
 *
 * The clashes are sorted and tallied by file. Marks are withheld if at least half of the projects
 * are affected and all of those end exactly as an empty project does. Unless the tests are trusted,
 * they are also withheld if the file replaces a module of the solution, or one that the students
 * seem to have written. Any other clash is a warning, unless doubts_starters.c objects. `unplanned`
 * counts the projects whose files have not been examined yet. */
#include "node/score/doubts.h"

#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"

#include <string.h>

#define ADVICE                                                                                     \
    "If it is the model solution, name it with the key \"solution\" in testmesh.ini, or with "     \
    "--solution. If it is a starter file, remove it from the tests."

/* Counts of the projects in which one file of the instructor replaces another. */
struct tally {
    size_t students;
    /* students whose outcomes equal, or differ from, the empty project's; counted once both have
     * run */
    size_t like_empty, different;
    size_t modules;     /* students whose replaced file is a Python module */
    size_t most_shared; /* the most students who have the same version of that module */
    bool has_solution;
    bool has_solution_module;
    size_t like_solution; /* students who have the solution's version of that module */
};

static int compare_clashes(const void *a, const void *b)
{
    const struct doubts_clash *left = a, *right = b;
    int order = strcmp(left->file, right->file);
    return order ? order : strcmp(left->version, right->version);
}

/* The solution follows the students who have its version. */
static int by_clash_and_project(const void *a, const void *b)
{
    const struct doubts_clash *left = a, *right = b;
    int order = compare_clashes(a, b);
    return order ? order : (left->p > right->p) - (left->p < right->p);
}

/* Hashes a project's results in the instructor's tests, independently of their order. */
static uint64_t hash_outcomes(const struct summary *summary, const struct summary_project *project)
{
    uint64_t sum = 0;
    for (size_t i = 0; i < project->module_count; i++) {
        const struct summary_module *module = &summary->modules[project->first_module + i];
        for (size_t f = 0; module->is_given && f < module->rec->function_count; f++) {
            const struct doc_function *function = &module->rec->functions[f];
            const char *cases = function->cases ? function->cases : "";
            const uint64_t fields[] = {doc_given_index(summary->grading, module->path),
                                       function->id,
                                       function->good,
                                       function->bad,
                                       (uint64_t)function->credit.earned,
                                       hash_u64(cases, strlen(cases))};
            sum += hash_u64(fields, sizeof fields);
        }
    }
    return sum;
}

/* Whether the students seem to have written the module, or may yet turn out to. A version that most
 * of them share is a helper that was handed out, and has been updated since. */
static bool may_be_students_work(const struct summary *summary, const struct tally *tally,
                                 size_t unplanned)
{
    return !summary->hand_in.assignment && tally->modules > 0 &&
           2 * (tally->modules + unplanned) >= summary->project_count &&
           2 * tally->most_shared <= summary->project_count;
}

static bool does_solution_pass(const struct summary *summary)
{
    const struct summary_project *solution = summary_control(summary, DOC_CONTROL_SOLUTION);
    return summary_has_run(summary, solution) && summary_bad(&solution->tally) == 0;
}

/* Whether the file is a helper that was updated after it had been handed out, or may yet turn out
 * to be one. A majority decides, so that a student who has edited it harms nobody. */
static bool may_be_helper(const struct doubts *self, const struct tally *tally, size_t unplanned)
{
    return rules_apply_to_tests(self->summary->grading, RULE_STARTER_FILES) &&
           !self->summary->hand_in.assignment && tally->has_solution_module &&
           2 * tally->like_solution + unplanned > tally->students &&
           (!self->is_over || does_solution_pass(self->summary));
}

static void report_clash(struct doubts *self, struct doubts_clashes clashes,
                         const struct tally *tally, size_t unplanned)
{
    struct summary *summary = self->summary;
    const char *file = clashes.items[0].file;
    bool is_checked = summary_has_run(summary, summary_control(summary, DOC_CONTROL_EMPTY));
    /* Each attempt at an assignment is judged alone, so that no classmate changes its mark. */
    bool is_assignment = summary->hand_in.assignment && !summary->hand_in.student;
    bool may_hide_all = !is_assignment && tally->students > 0 && tally->different == 0 &&
                        2 * (tally->students + unplanned) >= summary->project_count;
    owned_buf where = BUF_INIT;
    if (tally->students > 0)
        buf_printf(&where, "%zu of %zu projects%s", tally->students, summary->project_count,
                   tally->has_solution ? " and in " : "");
    buf_puts(&where, tally->has_solution ? "the solution" : "");
    owned_mem char *finding =
        mem_printf("the instructor's file %s replaces or shadows a different file in %s", file,
                   buf_str(&where));
    if (may_be_helper(self, tally, unplanned)) {
        summary->is_undecided |= !self->is_over;
        doubts_warn_of_clash(self, clashes, finding);
        return;
    }
    bool is_students_work = may_be_students_work(summary, tally, unplanned);
    if (!self->is_over && (may_hide_all || (is_students_work && !summary->grading->trusts_tests)))
        summary->is_undecided = true;
    if (may_hide_all && self->is_over && (tally->like_empty > 0 || !is_checked))
        doubts_withhold(self, "replaces", file,
                        mem_printf("%s, because %s, and %s. " ADVICE "%s",
                                   summary->hand_in.student ? "This attempt gets no mark"
                                                            : "Nobody gets a mark",
                                   finding,
                                   is_checked ? "they all end exactly as an empty project does"
                                              : "the tests did not run on an empty project",
                                   doubts_rerun_advice(self)));
    else if (tally->has_solution_module || (is_students_work && self->is_over))
        doubts_distrust(self, "replaces", file, finding, ADVICE);
    else if (!doubts_check_starter(self, clashes))
        doubts_warn_of_clash(self, clashes, finding);
}

/* Returns an owned array of all clashes, sorted by file and version, or NULL if there are none. */
static struct doubts_clash *list_clashes(const struct doubts *self, size_t *count,
                                         size_t *unplanned)
{
    const struct summary *summary = self->summary;
    struct doubts_clash *all = NULL;
    size_t capacity = 0;
    for (uint32_t p = 0; p < summary->project_count + summary->control_count; p++) {
        const struct doc_plan *plan = doc_plan(self->doc, p);
        *unplanned += !plan && summary->projects[p].phase != SUMMARY_FINISHED;
        for (size_t i = 0; plan && i < plan->replacing.count; i++) {
            const char *version = i < plan->replaced.count ? plan->replaced.items[i] : "";
            const char *copy = i < plan->copies.count ? plan->copies.items[i] : "";
            array_append(all, *count, capacity,
                         (struct doubts_clash){plan->replacing.items[i], version, copy, p});
        }
    }
    if (all)
        qsort(all, *count, sizeof *all, by_clash_and_project);
    return all;
}

enum likeness { NOT_KNOWN, LIKE_EMPTY, DIFFERENT };

/* Returns an owned array that says, for each student, whether the outcomes equal the empty
 * project's. */
static enum likeness *compare_with_empty(const struct doubts *self)
{
    const struct summary *summary = self->summary;
    const struct summary_project *empty = summary_control(summary, DOC_CONTROL_EMPTY);
    enum likeness *all = mem_new_array(summary->project_count + 1, sizeof *all);
    if (!summary_has_run(summary, empty))
        return all;
    uint64_t outcomes = hash_outcomes(summary, empty);
    for (size_t p = 0; p < summary->project_count; p++)
        if (summary_has_run(summary, &summary->projects[p]))
            all[p] =
                hash_outcomes(summary, &summary->projects[p]) == outcomes ? LIKE_EMPTY : DIFFERENT;
    return all;
}

void doubts_check_files(struct doubts *self)
{
    size_t count = 0, unplanned = 0;
    owned_mem struct doubts_clash *all = list_clashes(self, &count, &unplanned);
    if (!all)
        return;
    owned_mem enum likeness *likeness = compare_with_empty(self);
    struct tally tally = {0};
    size_t sharing = 0; /* students so far who have the version of all[i] */
    for (size_t i = 0, first = 0; i < count; i++) {
        bool is_module = *all[i].version != '\0';
        if (i > 0 && compare_clashes(&all[i - 1], &all[i]) != 0)
            sharing = 0;
        if (all[i].p < self->summary->project_count) {
            tally.students++;
            tally.like_empty += likeness[all[i].p] == LIKE_EMPTY;
            tally.different += likeness[all[i].p] == DIFFERENT;
            tally.modules += is_module;
            sharing += is_module;
            tally.most_shared = sharing > tally.most_shared ? sharing : tally.most_shared;
        } else {
            tally.has_solution = true;
            tally.has_solution_module = is_module;
            tally.like_solution = sharing;
        }
        if (i + 1 == count || strcmp(all[i].file, all[i + 1].file) != 0) {
            report_clash(self, (struct doubts_clashes){&all[first], i + 1 - first}, &tally,
                         unplanned);
            first = i + 1;
            tally = (struct tally){0};
        }
    }
}
