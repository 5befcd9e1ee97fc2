/* Finds the imports that fail for a whole class, and full marks that even an empty project gets
 * ("free marks"). Each failed import, a line of `rec->missing`, is reduced to a 32-bit key. One
 * project that gets past an import clears the tests of suspicion. A project whose test module is
 * "blocked" may not have reached the import, and so proves nothing. */
#include "node/score/symptoms.h"

#include "proto/base/hash.h"
#include "proto/base/mem.h"

#include <string.h>

#define MODULE_BITS 32u /* the bits of `symptoms.blocked` */

static uint32_t module_bit(uint32_t key) { return 1u << key % MODULE_BITS; }

/* Combines the hash of the missing name with the test module's number; never 0. Keys are stored, so
 * every release must compute the same. */
static uint32_t import_key(uint32_t module, const char *line)
{
    return ((uint32_t)hash_u64(line, strcspn(line, " \n")) | 1) << 5 | module % MODULE_BITS;
}

static const char *first_missing_line(const struct summary_module *module)
{
    return module->rec && module->rec->missing ? module->rec->missing : "";
}

static const char *next_line(const char *line)
{
    line += strcspn(line, "\n");
    return line + (*line == '\n');
}

static bool is_blocked(const struct summary_module *module)
{
    bool is_collected = false;
    for (size_t f = 0; f < module->rec->function_count; f++)
        is_collected = is_collected || !module->rec->functions[f].is_missed;
    return !is_collected || (module->rec->missing && summary_good(&module->tally) == 0);
}

struct symptoms symptoms_of(const struct summary *summary, const struct summary_project *project)
{
    const struct summary_project *empty = summary_control(summary, DOC_CONTROL_EMPTY);
    if (!rules_apply_to_tests(summary->grading, RULE_CLASS_SYMPTOMS) ||
        !summary_has_run(summary, project) || !project->has_nota ||
        (project->standing.is_set && !project->standing.has_nota))
        return (struct symptoms){0};
    struct symptoms self = {.is_known = true,
                            .has_free_marks = summary_has_full_marks(project) &&
                                              summary_has_run(summary, empty) &&
                                              summary_has_full_marks(empty)};
    size_t count = 0;
    for (size_t i = 0; i < project->module_count; i++) {
        const struct summary_module *module = &summary->modules[project->first_module + i];
        if (!module->is_given)
            continue;
        uint32_t index = doc_given_index(summary->grading, module->path);
        const char *line = first_missing_line(module);
        for (; *line && count < SYMPTOMS_IMPORTS_MAX; line = next_line(line))
            self.imports[count++] = import_key(index, line);
        if (*line || is_blocked(module))
            self.blocked |= module_bit(index);
    }
    return self;
}

char *symptoms_find_import(const struct summary *summary, const struct summary_project *project,
                           uint32_t key)
{
    for (size_t i = 0; i < project->module_count; i++) {
        const struct summary_module *module = &summary->modules[project->first_module + i];
        for (const char *line = first_missing_line(module); *line; line = next_line(line))
            if (import_key(doc_given_index(summary->grading, module->path), line) == key)
                return mem_strndup(line, strcspn(line, "\n"));
    }
    return NULL;
}

static bool has_failed_import(const struct symptoms *self, uint32_t key)
{
    for (size_t i = 0; i < SYMPTOMS_IMPORTS_MAX; i++)
        if (self->imports[i] == key)
            return true;
    return false;
}

/* Counts the projects in which the import `key` fails. Returns 0 if a project gets past it, or if
 * it was already counted for a project before `first`. */
static size_t count_lacking(const struct symptoms *all, size_t count, size_t first, uint32_t key)
{
    size_t lacking = 0;
    for (size_t p = 0; p < count; p++) {
        bool is_lacking = has_failed_import(&all[p], key);
        if (is_lacking ? p < first : all[p].is_known && !(all[p].blocked & module_bit(key)))
            return 0;
        lacking += is_lacking;
    }
    return lacking;
}

struct symptoms_shared symptoms_share(const struct symptoms *all, size_t count)
{
    struct symptoms_shared shared = {0};
    size_t known = 0;
    for (size_t p = 0; p < count; p++) {
        known += all[p].is_known;
        shared.free_marks += all[p].has_free_marks;
        for (size_t i = 0; i < SYMPTOMS_IMPORTS_MAX && all[p].imports[i]; i++) {
            size_t lacking = count_lacking(all, count, p, all[p].imports[i]);
            if (lacking > shared.lacking) {
                shared.import = all[p].imports[i];
                shared.lacking = lacking;
            }
        }
    }
    if (shared.free_marks < known)
        shared.free_marks = 0;
    return shared;
}
