/* Warnings about how the instructor's ("given") tests ran. Some tests need a complete run, in which
 * several modules share one process. If that includes hidden tests, a second run without them
 * supplies the messages that students see. This file warns if the two runs disagree, if the second
 * is lost, or if only a part of a complete run was selected. It also warns of submitted files that
 * a standard module shadows, and of tests that check nothing. */
#include "node/doc/doc_runs.h"
#include "node/score/doubts.h"
#include "node/score/unchecked.h"
#include "proto/base/mem.h"
#include "proto/base/message.h"

#include <string.h>

#define NAMES_MAX 5 /* the most tests, or projects, that one warning names */

struct names {
    struct buf text;
    size_t count;
};

static void add_name(struct names *self, const char *name)
{
    if (self->count++ < NAMES_MAX)
        buf_printf(&self->text, "%s%s", self->count > 1 ? ", " : "", name);
}

/* Ends the list with the number of omitted names, and hands its text to the caller, who frees
 * it. */
static char *finish_names(struct names *self)
{
    if (self->count > NAMES_MAX)
        buf_printf(&self->text, " and %zu more", self->count - NAMES_MAX);
    return buf_steal(&self->text);
}

static const char *project_label(const struct summary *summary, uint32_t p)
{
    const struct summary_project *project = &summary->projects[p];
    if (p >= summary->project_count)
        return "the solution";
    return project->student.name ? project->student.name : project->name;
}

/* Returns whether `function` has the same result in the second run. Both runs usually list the same
 * functions, so the search begins at `at`, its index in the first. */
static bool has_equal_result(const struct doc_rec *second, const struct doc_function *function,
                             size_t at)
{
    for (size_t i = 0; i < second->function_count; i++) {
        const struct doc_function *other = &second->functions[(at + i) % second->function_count];
        if (other->id == function->id)
            return other->good == function->good && other->credit.earned == function->credit.earned;
    }
    return function->good == 0 && function->credit.earned == 0;
}

/* Finds the module's functions that carry points and whose two runs disagree, and returns whether
 * there are any. Sets their flags in `differs`, which is parallel to `weights->functions`. */
static bool compare_runs(const struct weights *weights, const struct summary_module *module,
                         uint32_t index, bool *differs)
{
    bool has_any = false;
    for (size_t f = 0; f < module->rec->function_count; f++) {
        const struct doc_function *result = &module->rec->functions[f];
        const struct weights_function *function = weights_find(weights, index, result->id);
        if ((function->worth > 0 || result->credit.earned != 0) &&
            !has_equal_result(module->second->rec, result, f))
            has_any = differs[function - weights->functions] = true;
    }
    return has_any;
}

static void warn_of_module(struct doubts *self, size_t index, const bool *differs,
                           struct names *projects)
{
    const struct weights *weights = self->weights;
    const struct weights_module *module = &weights->modules[index];
    const char *path = weights->grading->modules[index];
    struct names tests = {0};
    for (size_t f = module->first; f < module->first + module->count; f++)
        if (differs[f])
            add_name(&tests, weights->functions[f].name ? weights->functions[f].name : "a test");
    owned_mem char *name_list = finish_names(&tests);
    owned_mem char *project_list = finish_names(projects);
    doubts_warn(self, "runs-disagree", path,
                mem_printf("These tests of %s have another result without the hidden tests: %s "
                           "(for %s). The run of all tests makes the mark, but students see the "
                           "other run until you publish. Check whether they depend on a hidden "
                           "test or on chance.",
                           path, name_list, project_list));
}

static void check_agreement(struct doubts *self)
{
    const struct summary *summary = self->summary;
    const struct doc_grading *grading = self->weights->grading;
    owned_mem bool *differs = mem_new_array(self->weights->function_count + 1, sizeof *differs);
    owned_mem struct names *projects = mem_new_array(grading->module_count, sizeof *projects);
    for (size_t i = 0; i < summary->module_count + summary->control_module_count; i++) {
        const struct summary_module *module = &summary->modules[i];
        const struct summary_project *project = &summary->projects[module->p];
        if (!module->second || !summary_has_given_result(module) ||
            !summary_has_given_result(module->second) ||
            project == summary_control(summary, DOC_CONTROL_EMPTY))
            continue;
        uint32_t index = doc_given_index(grading, module->path);
        if (compare_runs(self->weights, module, index, differs))
            add_name(&projects[index], project_label(summary, module->p));
    }
    for (size_t index = 0; index < grading->module_count; index++)
        if (projects[index].count > 0)
            warn_of_module(self, index, differs, &projects[index]);
}

static void check_lost_second_runs(struct doubts *self)
{
    const struct summary *summary = self->summary;
    const struct doc_grading *grading = self->weights->grading;
    owned_mem struct names *projects = mem_new_array(grading->module_count, sizeof *projects);
    for (size_t i = 0; i < summary->module_count; i++) {
        const struct summary_module *module = &summary->modules[i], *second = module->second;
        if (second && second->phase == SUMMARY_FINISHED && summary_has_given_result(module) &&
            !summary_has_given_result(second))
            add_name(&projects[doc_given_index(grading, module->path)],
                     project_label(summary, module->p));
    }
    for (size_t index = 0; index < grading->module_count; index++) {
        if (projects[index].count == 0)
            continue;
        owned_mem char *project_list = finish_names(&projects[index]);
        doubts_warn(
            self, "second-run-lost", grading->modules[index],
            mem_printf("The run of %s without the hidden tests was lost or cancelled for %s. The "
                       "marks are complete, but these students get no messages for its tests.",
                       grading->modules[index], project_list));
    }
}

static void check_imports(struct doubts *self)
{
    const struct summary *summary = self->summary;
    struct names files = {0};
    uint32_t last_project = UINT32_MAX; /* each project is listed only once */
    for (size_t i = 0; i < summary->module_count + summary->control_module_count; i++) {
        const struct summary_module *module = &summary->modules[i];
        const struct doc_rec *rec = module->rec;
        owned_mem char *path =
            rec ? message_find(MESSAGE_NOT_IMPORTED, rec->codes, rec->notes) : NULL;
        if (!path || module->p == last_project)
            continue;
        owned_mem char *file = mem_printf("%s of %s", path, project_label(summary, module->p));
        add_name(&files, file);
        last_project = module->p;
    }
    if (files.count == 0)
        return;
    owned_mem char *name_list = finish_names(&files);
    doubts_warn(self, "not-imported", "",
                mem_printf("The tests got a module of Python's standard library instead of %s. The "
                           "notes of these projects say why.",
                           name_list));
}

static void check_newer_python(struct doubts *self)
{
    const struct summary *summary = self->summary;
    struct names projects = {0};
    uint32_t last_project = UINT32_MAX;
    for (size_t i = 0; i < summary->module_count; i++) {
        const struct summary_module *module = &summary->modules[i];
        owned_mem char *found =
            module->rec ? message_find(MESSAGE_MAYBE_NEWER, module->rec->codes, NULL) : NULL;
        if (found && module->p != last_project)
            add_name(&projects, project_label(summary, module->p));
        last_project = found ? module->p : last_project;
    }
    if (projects.count == 0)
        return;
    owned_mem char *name_list = finish_names(&projects);
    doubts_warn(self, "syntax-errors", "",
                mem_printf("The code of %s has a syntax error. If your course uses a newer Python, "
                           "the operator adds it with `uv python install` and a restart, and "
                           "`python` in testmesh.ini chooses it.",
                           name_list));
}

static void check_unchecked(struct doubts *self)
{
    const struct summary *summary = self->summary;
    struct opt_list warnings = {0};
    owned_buf text = BUF_INIT;
    unchecked_gather(summary->modules, summary->module_count + summary->control_module_count, true,
                     &warnings);
    for (size_t i = 0; i < warnings.count; i++)
        buf_printf(&text, " %s.", warnings.items[i]);
    if (warnings.count > 0)
        doubts_warn(self, message_code(MESSAGE_CHECKS_NOTHING), "",
                    mem_printf("pytest warns of tests that may check nothing.%s", buf_str(&text)));
    opt_list_fini(&warnings);
}

/* The download of a class becomes one project if its students have no folders. */
static void check_single_project(struct doubts *self)
{
    const struct summary *summary = self->summary;
    const struct doc_req *req = self->doc->req;
    if (summary->project_count != 1 || req->kind != DOC_ZIP || summary->hand_in.assignment ||
        req->projects[0].files < 2)
        return;
    for (size_t i = 0; i < summary->module_count; i++)
        if (!summary->modules[i].rec || !summary->modules[i].rec->missing)
            return;
    if (summary->module_count > 0)
        doubts_warn(self, "one-project", "",
                    mem_strdup("The upload was taken for one project, and the tests cannot import "
                               "its code. If it has the files of several students, each student "
                               "needs a folder."));
}

/* Returns whether the request has options or variables that could deselect tests. Otherwise the
 * tests themselves have left out any deselected test, as load_tests() may. */
static bool may_select(const struct doc_req *req)
{
    return req->options.pytest_arg_count > 0 || req->grading->has_settings ||
           req->options.variables.count + req->given_variables.count + req->env.count > 0;
}

/* Whether the request leaves out a part of one of the project's complete runs. */
static bool has_partial_run(const struct doubts *self, const struct summary_project *project)
{
    const struct doc_grading *grading = self->weights->grading;
    owned_mem bool *is_chosen = mem_new_array(grading->module_count + 1, sizeof *is_chosen);
    size_t planned = 0, needed = 0;
    for (size_t i = 0; i < project->module_count; i++) {
        const struct summary_module *module = &self->summary->modules[project->first_module + i];
        uint32_t run = doc_run_number(grading, module->path);
        if (run == 0)
            continue;
        if (module->tally.deselected > 0 && may_select(self->doc->req))
            return true;
        is_chosen[run] = true;
        planned++;
    }
    for (size_t i = 0; i < grading->module_count; i++)
        needed += is_chosen[grading->runs[i]];
    return planned < needed;
}

void doubts_check_runs(struct doubts *self)
{
    const struct summary *summary = self->summary;
    check_imports(self);
    check_newer_python(self);
    check_single_project(self);
    check_unchecked(self);
    if (!self->weights->grading->runs)
        return;
    check_agreement(self);
    check_lost_second_runs(self);
    for (size_t p = 0; p < summary->project_count + summary->control_count; p++) {
        if (!has_partial_run(self, &summary->projects[p]))
            continue;
        doubts_warn(self, "partial-run", "",
                    mem_strdup("Only the selected tests ran and count. A test that depends on one "
                               "of the others may have another result than in a run of all tests. "
                               "For final marks, run without -k, -m and paths."));
        return;
    }
}
