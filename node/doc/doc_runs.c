/* Finds the instructor's modules that share one process (a "run"). If a run includes a hidden
 * module, each of its visible modules gets a second run, whose output students may read. */
#include "node/doc/doc_runs.h"

#include "proto/base/str.h"

#include <string.h>

uint32_t doc_run_number(const struct doc_grading *grading, const char *path)
{
    return grading && grading->runs && doc_is_given(grading, path)
               ? grading->runs[doc_given_index(grading, path)]
               : 0;
}

bool doc_run_has_hidden(const struct doc_grading *grading, uint32_t run)
{
    for (size_t i = 0; run > 0 && grading && grading->runs && i < grading->module_count; i++)
        if (grading->runs[i] == run &&
            doc_find_hiding_rule(grading, grading->modules[i], grading->modules[i]))
            return true;
    return false;
}

bool doc_has_second_run(const struct doc_grading *grading, const char *path)
{
    return doc_run_has_hidden(grading, doc_run_number(grading, path)) &&
           !doc_find_hiding_rule(grading, path, path);
}

bool doc_is_second_run(const struct doc_grading *grading, const char *path)
{
    return str_starts_with(path, DOC_SECOND_RUN_PREFIX) &&
           doc_has_second_run(grading, path + strlen(DOC_SECOND_RUN_PREFIX));
}

const char *doc_strip_second_run(const struct doc_grading *grading, const char *path)
{
    return doc_is_second_run(grading, path) ? path + strlen(DOC_SECOND_RUN_PREFIX) : path;
}
