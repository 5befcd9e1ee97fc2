/* Warns of lines in the sections [points] and [hidden] of testmesh.ini that match no test function.
 * Only the results show which functions exist, so the upload is refused only for the clear cases. A
 * mistyped line of [hidden] would reveal a test, so its whole file is hidden instead. In the parsed
 * lines, `what` is the pattern, and `is_of_format` marks a line that came from another grader's
 * files. */
#include "node/score/doubts.h"

#include "proto/base/mem.h"

#include <string.h>

static void warn_of_unused_line(struct doubts *self, uint32_t line, const char *pattern,
                                const char *effect)
{
    const struct summary *summary = self->summary;
    const char *path = summary->grading->settings_path ? summary->grading->settings_path : "";
    /* In a partial or unfinished run, the function may be in a module that was not read. */
    if (self->is_over && self->doc->req->options.path_count == 0 && !self->doc->cancel)
        doubts_warn(self, "unused-line", path,
                    mem_printf("%s, line %u: %s matches no test function, so %s.", path, line,
                               pattern, effect));
}

static bool is_whole_file(const struct doc_grading *grading, const char *pattern)
{
    return pattern[doc_selector_module_len(grading, pattern)] == '\0';
}

static void check_points(struct doubts *self)
{
    const struct weights *weights = self->weights;
    const struct doc_grading *grading = weights->grading;
    owned_mem bool *is_used = mem_new_array(grading->point_count + 1, sizeof *is_used);
    for (size_t i = 0; i < weights->function_count; i++)
        is_used[weights->functions[i].rule] = true;
    for (size_t i = 0; weights->function_count > 0 && i < grading->point_count; i++)
        if (!is_used[i + 1] && !grading->points[i].is_of_format &&
            !is_whole_file(grading, grading->points[i].what))
            warn_of_unused_line(
                self, grading->points[i].line, grading->points[i].what,
                "it has no effect (another line may match the same functions more closely)");
}

/* Returns whether `pattern` matches a function of module `m`. The names found in the source
 * (`listed`) count only until a project has collected the module: a decorator may give a function's
 * tests other names, which the line would not hide. */
static bool names_a_function_in(const struct weights *weights, const char *pattern, size_t m)
{
    const struct doc_grading *grading = weights->grading;
    const char *path = grading->modules[m];
    bool is_collected = false;
    for (size_t i = 0; i < weights->modules[m].count; i++) {
        const struct weights_function *function =
            &weights->functions[weights->modules[m].first + i];
        if (function->name && doc_selects_function(grading, pattern, path, function->name))
            return true;
        for (size_t k = 0; !is_collected && k < weights_rows_with_controls(function); k++)
            is_collected = !function->rows[k].result->is_missed;
    }
    for (size_t i = 0; !is_collected && i < grading->listed_count; i++) {
        const char *name = doc_test_name(path, grading->listed[i]);
        if (name && doc_selects_function(grading, pattern, path, name))
            return true;
    }
    return false;
}

static bool names_a_function(const struct weights *weights, const char *pattern)
{
    for (size_t m = 0; m < weights->grading->module_count; m++)
        if (names_a_function_in(weights, pattern, m))
            return true;
    return false;
}

/* How much of a module is hidden because of rows that name no function. */
enum hiding { HIDE_NOTHING, HIDE_MESSAGES, HIDE_NAMES };

/* Replaces the summary's grading rules by a copy that also hides modules as `hidings` says. */
static void hide_whole_modules(struct summary *summary, const enum hiding *hidings)
{
    const struct doc_grading *from = summary->grading;
    size_t count = from->hidden_count;
    struct summary_rules *rules =
        mem_new(sizeof *rules + (count + from->module_count) * sizeof *rules->hidden);
    memcpy(rules->hidden, from->hidden, count * sizeof *rules->hidden);
    for (size_t m = 0; m < from->module_count; m++)
        if (hidings[m] != HIDE_NOTHING)
            rules->hidden[count++] = (struct doc_hidden){.what = from->modules[m],
                                                         .is_named = hidings[m] == HIDE_MESSAGES};
    rules->grading = *from;
    rules->grading.hidden = rules->hidden;
    rules->grading.hidden_count = count;
    summary->widened = rules;
    summary->grading = &rules->grading;
}

static void check_hidden(struct doubts *self)
{
    const struct doc_grading *grading = self->weights->grading;
    owned_mem enum hiding *hidings = mem_new_array(grading->module_count + 1, sizeof *hidings);
    bool has_unmatched = false;
    for (size_t i = 0; i < grading->hidden_count; i++) {
        const struct doc_hidden *row = &grading->hidden[i];
        if (row->is_of_format || is_whole_file(grading, row->what) ||
            names_a_function(self->weights, row->what))
            continue;
        size_t file_len = doc_selector_module_len(grading, row->what);
        enum hiding hiding = row->is_named ? HIDE_MESSAGES : HIDE_NAMES;
        for (size_t m = 0; m < grading->module_count; m++)
            if ((file_len == 0 || doc_selects_module(row->what, file_len, grading->modules[m])) &&
                hidings[m] < hiding)
                hidings[m] = hiding;
        if (self->weights->function_count > 0 || grading->listed_count > 0)
            warn_of_unused_line(self, row->line, row->what,
                                file_len ? "its whole file is hidden" : "all tests are hidden");
        has_unmatched = true;
    }
    if (has_unmatched)
        hide_whole_modules(self->summary, hidings);
}

/* Turns the upload's remarks on testmesh.ini into warnings. They name repeated keys, and in stored
 * results also mistyped ones, which may have been meant to hide a test or to give it points. */
static void check_unknown_keys(struct doubts *self)
{
    const struct doc_req *req = self->doc->req;
    const char *path = req->grading->settings_path;
    for (size_t i = 0; path && i < req->remark_count; i++)
        if (strcmp(req->remarks[i].path, path) == 0)
            doubts_warn(self, "unused-line", path, mem_printf("%s, %s", path, req->remarks[i].why));
}

void doubts_check_lines(struct doubts *self)
{
    check_unknown_keys(self);
    check_points(self);
    check_hidden(self);
}
