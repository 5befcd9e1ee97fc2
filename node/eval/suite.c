/* Decides which test modules may share a process (a suite), and translates the instructor's grading
 * rules into those of a job. "Given" modules are the instructor's.
 *
 * A suite's number is group * SUITE_KINDS + kind. Group 0 has the ordinary modules, and group 1
 * the modules that are not Python files. Then comes a group for the hidden part (DOC_HIDDEN_PREFIX)
 * of each module, and from FIRST_RUN_GROUP on, one for each set of modules that must run together.
 */
#include "node/eval/suite.h"

#include "node/doc/doc_runs.h"
#include "node/score/vault.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* The minimum time limit for importing an instructor's module, even if tests have a shorter limit.
 * Large libraries are slow to import on a slow machine. */
#define IMPORT_MS 60000

#define FIRST_RUN_GROUP (2 + DOC_GIVEN_MAX)

enum suite suite_classify(const struct doc_grading *grading, const char *path)
{
    uint32_t run = doc_run_number(grading, doc_strip_second_run(grading, path));
    if (run > 0) {
        bool has_hidden = !doc_is_second_run(grading, path) && doc_run_has_hidden(grading, run);
        return (FIRST_RUN_GROUP + run) * SUITE_KINDS + (has_hidden ? SUITE_HIDDEN : SUITE_VISIBLE);
    }
    if (!doc_is_given(grading, path))
        return SUITE_OWN;
    uint32_t group = 0;
    if (str_starts_with(path, DOC_HIDDEN_PREFIX) && vault_exists(grading))
        group = 2 + doc_given_index(grading, path);
    else if (doc_has_format(grading) && doc_selector_file_len(path) == 0)
        group = 1;
    return group * SUITE_KINDS +
           (doc_find_hiding_rule(grading, path, path) ? SUITE_HIDDEN : SUITE_VISIBLE);
}

/* Lists the points for single tests and markers, which the job must match. Points for whole modules
 * are left out, since marking distributes them later. Returns an owned list that borrows from
 * `grading`. */
static struct job_points *list_points(const struct doc_grading *grading, size_t *count)
{
    struct job_points *points = mem_new_array(grading->point_count + 1, sizeof *points);
    *count = 0;
    for (size_t i = 0; i < grading->point_count; i++) {
        const char *selector = grading->points[i].what;
        size_t len = strlen(selector);
        bool is_marker = selector[0] == '@';
        if (!is_marker && !strstr(selector, "::") &&
            doc_selector_module_len(grading, selector) == len)
            continue;
        points[(*count)++] = (struct job_points){.test = is_marker ? NULL : selector,
                                                 .marker = is_marker ? selector + 1 : NULL,
                                                 .milli = grading->points[i].milli,
                                                 .rule = (uint32_t)i + 1,
                                                 .is_of_format = grading->points[i].is_of_format};
    }
    return points;
}

/* Returns an owned list of the instructor's modules and other files. If there are too many, it has
 * only the Python files. If stored tests have too many of those as well, the list is empty,
 * which stands for the whole folder of tests. */
static const char **list_files(const struct doc_grading *grading, size_t *count)
{
    size_t total = grading->module_count + grading->file_count;
    const char **files = mem_new_array(total + 1, sizeof *files);
    *count = 0;
    for (size_t i = 0; i < grading->module_count; i++)
        if (total <= DOC_GIVEN_FILES_MAX || str_ends_with(grading->modules[i], ".py"))
            files[(*count)++] = grading->modules[i];
    for (size_t i = 0; i < grading->file_count; i++)
        files[(*count)++] = grading->files[i];
    *count = *count <= DOC_GIVEN_FILES_MAX ? *count : 0;
    return files;
}

static const char **list_hidden(const struct doc_grading *grading, size_t *count)
{
    const char **hidden = mem_new_array(grading->module_count + 1, sizeof *hidden);
    *count = 0;
    for (size_t i = 0; i < grading->module_count; i++)
        if (doc_find_hiding_rule(grading, grading->modules[i], grading->modules[i]))
            hidden[(*count)++] = grading->modules[i];
    return hidden;
}

/* A project can read the seed of its job. That reveals neither the secret nor the seed of the other
 * suite. All nodes must compute the same value, in every release. */
static uint64_t derive_seed(uint64_t secret, enum suite suite_id)
{
    owned_mem char *text =
        mem_printf("%" PRIu64 " %s", secret, suite_id == SUITE_HIDDEN ? "hidden" : "visible");
    return hash_u64(text, strlen(text)) | 1;
}

const struct job_given *suite_rules_init(struct suite_rules *self,
                                         const struct doc_grading *grading, enum suite suite_id)
{
    *self = (struct suite_rules){.given.is_whole = suite_id / SUITE_KINDS >= FIRST_RUN_GROUP};
    suite_id %= SUITE_KINDS;
    if (suite_id == SUITE_OWN)
        return NULL;
    struct job_given *given = &self->given;
    given->points = self->points = list_points(grading, &given->point_count);
    given->files = self->files = list_files(grading, &given->file_count);
    if (suite_id == SUITE_VISIBLE || given->is_whole)
        given->hidden = self->hidden = list_hidden(grading, &given->hidden_count);
    given->test_timeout_ms = grading->test_timeout_ms;
    given->import_ms = given->test_timeout_ms > IMPORT_MS ? given->test_timeout_ms : IMPORT_MS;
    given->has_settings = grading->has_settings;
    given->has_credit = doc_has_format(grading);
    given->has_vault = vault_exists(grading);
    given->loads_own_plugins = grading->loads_own_plugins;
    given->folder = grading->folder;
    given->seed = derive_seed(rules_seed(grading), given->is_whole ? SUITE_VISIBLE : suite_id);
    if (given->is_whole && suite_id == SUITE_HIDDEN)
        given->hidden_seed = derive_seed(rules_seed(grading), suite_id);
    return given;
}

void suite_rules_fini(struct suite_rules *self)
{
    free(self->points);
    free(self->files);
    free(self->hidden);
}
