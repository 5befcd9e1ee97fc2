#include "node/score/as_of.h"

#include <assert.h>
#include <string.h>
#include <time.h>

#define YEAR_S     (UINT64_C(365) * 24 * 3600)
#define EARLIEST_S 1561939200 /* 2019-07-01 */

bool as_of_commit(uint32_t committed_s, uint64_t now_ms, char out[static DOC_DATE_TEXT])
{
    if (committed_s == 0 || committed_s + YEAR_S >= now_ms / 1000)
        return false;
    time_t at = committed_s > EARLIEST_S ? committed_s : EARLIEST_S;
    struct tm day;
    return gmtime_r(&at, &day) && strftime(out, DOC_DATE_TEXT, "%F", &day) > 0;
}

void as_of_put(const struct summary_project *project, struct buf *out)
{
    assert(project->as_of);
    buf_printf(out, "packages as of %s", project->as_of);
    if (project->todays_error)
        buf_printf(out, "; with today's: %s", project->todays_error);
}

/* Says whether the message is about a name that a library has lost. */
static bool misses_name(const char *message)
{
    static const char no_module[] = "ModuleNotFoundError: No module named '";
    const char *name = strstr(message, no_module);
    if (name) { /* A whole package that is missing has another cause. */
        name += strlen(no_module);
        return name[strcspn(name, ".'")] == '.';
    }
    return strstr(message, "AttributeError: module '") ||
           (strstr(message, "ImportError: ") && strstr(message, "/lib/python3"));
}

/* The project is blamed for the error of a module only if none of its tests has run. */
static bool has_failed_import(const struct summary_module *module, bool is_old)
{
    return module->outcome == OUTCOME_ERROR && module->blame == BLAME_PROJECT && module->rec &&
           module->rec->message && (is_old || misses_name(module->rec->message));
}

void as_of_fill(struct summary_project *project, const struct summary_module *modules,
                const struct doc *doc)
{
    const struct doc_req *req = doc->req;
    const struct doc_plan *plan = doc_plan(doc, project->p);
    if (!plan || !doc_has_recipes(req))
        return;
    project->as_of = plan->recipe.choices.as_of;
    project->todays_error = plan->recipe.choices.todays_error;
    if (project->as_of || req->options.as_of || (req->grading && req->grading->module_count > 0))
        return;
    struct doc_project source;
    doc_project(doc, project->p, &source);
    char date[DOC_DATE_TEXT] = "DATE";
    bool is_old = as_of_commit(source.committed_s, req->created_ms, date);
    if (source.committed_s > 0 && !(is_old && req->options.has_strict_verdicts))
        return; /* The commit is recent, or its preparation has considered the date. */
    size_t failed = 0;
    for (size_t m = 0; m < project->module_count; m++)
        failed += has_failed_import(&modules[m], is_old);
    if (2 * failed > project->module_count)
        memcpy(project->suggested_date, date, sizeof date);
}

void as_of_put_note(const struct summary_project *project, struct buf *out)
{
    const char *date = project->suggested_date;
    if (project->as_of && project->todays_error)
        as_of_put(project, out);
    else if (*date != '\0')
        buf_printf(out,
                   "most test modules cannot be imported; if the project was written for older "
                   "packages, try --as-of %s, or as_of = %s in testmesh.ini",
                   date, date);
}
