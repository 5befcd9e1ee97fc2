/* Applies RULE_STARTER_FILES. A starter file among the tests replaces the students' work, so nobody
 * passes its tests. A student who has filled it in gets no mark. An untouched copy of a file that
 * the instructor has corrected since does not count as filled in. */
#include "node/score/doubts.h"

#include "proto/base/mem.h"

#include <string.h>

#define NAMES_MAX 40

static bool has_unpassed_test(const struct weights *weights, const struct weights_module *module)
{
    for (size_t i = module->first; i < module->first + module->count; i++)
        if (doubts_counts_for_maximum(&weights->functions[i]) &&
            !doubts_is_passed(&weights->functions[i]))
            return true;
    return module->is_unknown;
}

/* Returns a module that imports or names `file`, and has a test that nobody passes; or NULL. */
static const char *find_unpassed_user(const struct weights *weights, const char *file)
{
    const struct doc_grading *grading = weights->grading;
    for (size_t i = 0; i < grading->use_count; i++) {
        const char *use = grading->uses[i], *end = strstr(use, "::");
        if (!end || strcmp(end + 2, file) != 0)
            continue;
        owned_mem char *module = mem_strndup(use, (size_t)(end - use));
        if (doc_is_given(grading, module) &&
            has_unpassed_test(weights, &weights->modules[doc_given_index(grading, module)]))
            return grading->modules[doc_given_index(grading, module)];
    }
    return NULL;
}

/* Whether the clash is with a student's file, which is not the version `usual`. That may be NULL.
 */
static bool is_edited(const struct doubts *self, const struct doubts_clash *clash,
                      const char *usual)
{
    return clash->p < self->summary->project_count && (!usual || strcmp(clash->copy, usual) != 0);
}

/* Returns the version that several students have, and over half of those with a clash; or NULL.
 * `sharing` gets their number. The first pass is Boyer and Moore's majority vote. */
static const char *find_usual_copy(const struct doubts *self, struct doubts_clashes clashes,
                                   size_t *sharing)
{
    const char *leader = "";
    size_t lead = 0, students = 0;
    for (size_t i = 0; i < clashes.count; i++) {
        if (clashes.items[i].p >= self->summary->project_count)
            continue;
        students++;
        leader = lead > 0 ? leader : clashes.items[i].copy;
        lead = is_edited(self, &clashes.items[i], leader) ? lead - 1 : lead + 1;
    }
    *sharing = students;
    for (size_t i = 0; i < clashes.count; i++)
        *sharing -= is_edited(self, &clashes.items[i], leader);
    return *leader && *sharing > 1 && 2 * *sharing > students ? leader : NULL;
}

static bool has_anybody_unchanged(const struct doubts *self, const char *file)
{
    for (uint32_t p = 0; p < self->summary->project_count; p++) {
        const struct doc_plan *plan = doc_plan(self->doc, p);
        for (size_t i = 0; plan && i < plan->unchanged.count; i++)
            if (strcmp(plan->unchanged.items[i], file) == 0)
                return true;
    }
    return false;
}

/* Returns the version that was handed out, unless that may be the instructor's own; else NULL. */
static const char *find_hand_out(const struct doubts *self, struct doubts_clashes clashes)
{
    size_t sharing;
    const char *usual = find_usual_copy(self, clashes, &sharing);
    bool is_of_most = usual && 2 * sharing > self->summary->project_count;
    return is_of_most && !has_anybody_unchanged(self, clashes.items[0].file) ? usual : NULL;
}

/* Appends the names in the order of the class. */
static void put_editors(const struct doubts *self, struct doubts_clashes clashes, const char *usual,
                        struct buf *names)
{
    const struct summary *summary = self->summary;
    owned_mem bool *has_edited =
        mem_new_array(summary->project_count + DOC_CONTROLS, sizeof *has_edited);
    size_t count = 0;
    for (size_t i = 0; i < clashes.count; i++)
        has_edited[clashes.items[i].p] = is_edited(self, &clashes.items[i], usual);
    for (size_t p = 0; p < summary->project_count; p++) {
        const struct summary_project *project = &summary->projects[p];
        if (has_edited[p] && count++ < NAMES_MAX)
            buf_printf(names, "%s%s", count > 1 ? ", " : "",
                       project->student.name ? project->student.name : project->name);
    }
    if (count > NAMES_MAX)
        buf_printf(names, " and %zu more", count - NAMES_MAX);
}

void doubts_warn_of_clash(struct doubts *self, struct doubts_clashes clashes, const char *finding)
{
    owned_buf names = BUF_INIT;
    size_t sharing;
    const char *usual = find_usual_copy(self, clashes, &sharing);
    if (usual)
        put_editors(self, clashes, usual, &names);
    doubts_warn(
        self, "replaces", clashes.items[0].file,
        names.len > 0
            ? mem_printf(
                  "T%s. These students had changed it, and are tested without their changes: %s.",
                  finding + 1, buf_str(&names))
            : mem_printf("T%s.", finding + 1));
}

bool doubts_check_starter(struct doubts *self, struct doubts_clashes clashes)
{
    struct summary *summary = self->summary;
    if (!self->is_over || summary->hand_in.assignment || summary->grading->trusts_tests ||
        summary->control_count > DOC_CONTROL_SOLUTION ||
        !rules_apply_to_tests(summary->grading, RULE_STARTER_FILES))
        return false;
    const char *file = clashes.items[0].file, *module = find_unpassed_user(self->weights, file);
    if (!module)
        return false;
    const char *hand_out = find_hand_out(self, clashes);
    for (size_t i = 0; i < clashes.count; i++) {
        struct summary_project *project = &summary->projects[clashes.items[i].p];
        if (!is_edited(self, &clashes.items[i], hand_out))
            continue;
        project->has_nota = false;
        project->is_ungraded = true;
        project->message = "no mark: a file of the instructor's replaces a submitted one";
    }
    owned_buf names = BUF_INIT;
    put_editors(self, clashes, hand_out, &names);
    if (names.len > 0)
        doubts_warn(
            self, "replaces", file,
            mem_printf(
                "No mark for %s, because the instructor's file %s replaces their own, and %s uses "
                "it and has a test that nobody passes. If it is a starter file, remove it from the "
                "tests.%s If the marks are right, use --trust-tests.",
                buf_str(&names), file, module, doubts_rerun_advice(self)));
    return names.len > 0;
}
