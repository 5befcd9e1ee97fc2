/* Decides from error messages whether a project would work with older packages (--as-of DATE). A
 * date is suggested for an old repository with any unexplained failure, and for other projects if
 * more than half of the test modules fail to import; never with an instructor's tests. */
#include "node/score/as_of.h"

#include "proto/base/mem.h"
#include "proto/base/message.h"

#include <assert.h>
#include <string.h>
#include <time.h>

#define DAY_S      (UINT64_C(24) * 3600)
#define YEAR_S     (365 * DAY_S)
#define EARLIEST_S 1561939200 /* 2019-07-01 */

static bool write_day(uint32_t committed_s, uint64_t least_age_s, uint64_t now_ms,
                      char out[static SETTING_DATE_TEXT])
{
    if (committed_s == 0 || committed_s + least_age_s >= now_ms / 1000)
        return false;
    time_t at = committed_s > EARLIEST_S ? committed_s : EARLIEST_S;
    struct tm day;
    return gmtime_r(&at, &day) && strftime(out, SETTING_DATE_TEXT, "%F", &day) > 0;
}

bool as_of_commit(uint32_t committed_s, uint64_t now_ms, char out[static SETTING_DATE_TEXT])
{
    return write_day(committed_s, YEAR_S, now_ms, out);
}

void as_of_put(const struct summary_project *project, struct buf *out)
{
    assert(project->as_of);
    buf_printf(out, "packages as of %s", project->as_of);
    if (project->todays_error)
        buf_printf(out, "; with today's: %s", project->todays_error);
}

/* Returns whether the message is about a name or submodule that a library no longer has. */
static bool is_removed_name_error(const char *message)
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

static bool contains_any(const char *message, const char *const *parts, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (strstr(message, parts[i]))
            return true;
    return false;
}

bool as_of_could_help(const char *message, const char *codes, bool is_locked)
{
    /* Python's words for errors that no older version cures. */
    static const char *const other_causes[] = {"SyntaxError", "FileNotFoundError", "['git'"};
    static const char *const removed_modules[] = {
        "'imp'",      "'distutils'", "'pkg_resources'", "'setuptools'", "'cgi'",
        "'asyncore'", "'asynchat'",  "'smtpd'",         "'imghdr'",     "'pipes'",
        "'crypt'",    "'telnetlib'", "'audioop'",       "'lib2to3'",    "six.moves'"};
    owned_mem char *known_cause = message_find(MESSAGE_KNOWN_CAUSE, codes, message);
    if (known_cause || contains_any(message, other_causes, countof(other_causes)))
        return false;
    if (is_locked && strstr(message, "No module named"))
        return contains_any(message, removed_modules, countof(removed_modules));
    return !(is_locked && strstr(message, "cannot import name") &&
             strstr(message, "/site-packages/"));
}

bool as_of_chooses_python(const struct doc_req *req)
{
    return req->pythons.count > 1 && !req->options.python;
}

/* Returns whether the module could not be imported. An error is blamed on the project only if none
 * of the module's tests has run. Unless the commit `is_old`, the error must be about a removed
 * name. */
static bool has_failed_import(const struct summary_module *module, bool is_old)
{
    return module->outcome == OUTCOME_ERROR && module->blame == BLAME_PROJECT && module->rec &&
           module->rec->message && (is_old || is_removed_name_error(module->rec->message));
}

static bool has_unexplained_failure(const struct summary_project *project,
                                    const struct summary_module *modules)
{
    for (size_t m = 0; project->phase == SUMMARY_FINISHED && m < project->module_count; m++) {
        const struct doc_rec *rec = modules[m].rec;
        bool is_red = modules[m].outcome == OUTCOME_FAILED || modules[m].outcome == OUTCOME_ERROR;
        if (is_red && rec && modules[m].blame != BLAME_CLUSTER && !rec->limit.name &&
            as_of_could_help(rec->message ? rec->message : "", rec->codes, false))
            return true;
    }
    return false;
}

void as_of_fill(struct summary_project *project, const struct summary_module *modules,
                const struct doc *doc)
{
    const struct doc_req *req = doc->req;
    const struct doc_plan *plan = doc_plan(doc, project->p);
    if (!plan)
        return;
    project->as_of = plan->recipe.choices.as_of;
    project->todays_error = plan->recipe.choices.todays_error;
    if (project->as_of || project->is_unsupported || req->options.as_of || doc_has_given_tests(req))
        return;
    struct doc_project source;
    doc_project(doc, project->p, &source);
    if (source.committed_s > 0 && !plan->recipe.is_locked) {
        project->is_aged =
            plan->recipe.is_date_open && has_unexplained_failure(project, modules) &&
            write_day(source.committed_s, YEAR_S / 2, req->created_ms, project->suggested_date);
        return;
    }
    char date[SETTING_DATE_TEXT] = "DATE";
    bool is_old = as_of_commit(source.committed_s, req->created_ms, date);
    if (source.committed_s > 0 && !(is_old && req->options.has_strict_verdicts))
        return; /* The commit is recent, or its preparation has considered the date. */
    bool checks_cause = doc_installs_as_author(req);
    bool is_locked = doc_recipe_is_locked(&plan->recipe, plan->requirements);
    if (checks_cause && is_locked && !as_of_chooses_python(req))
        return;
    project->is_url = checks_cause && req->kind == DOC_GIT;
    size_t failed = 0;
    for (size_t m = 0; m < project->module_count; m++)
        failed += has_failed_import(&modules[m], is_old) &&
                  (!checks_cause ||
                   (!modules[m].rec->limit.name &&
                    as_of_could_help(modules[m].rec->message, modules[m].rec->codes, is_locked)));
    if (2 * failed > project->module_count)
        memcpy(project->suggested_date, date, sizeof date);
}

enum message as_of_put_note(const struct summary_project *project, struct buf *out)
{
    const char *date = project->suggested_date;
    if (project->as_of && project->todays_error)
        as_of_put(project, out);
    else if (project->is_aged)
        buf_printf(out,
                   "no lock file fixes the packages, and they may have changed since the commit; "
                   "to get those of its day, try --as-of %s",
                   date);
    else if (*date != '\0')
        buf_printf(out,
                   "most test modules cannot be imported; if the project was written for older "
                   "packages, try --as-of %s",
                   date);
    if (*date != '\0' && !project->is_url && !project->is_aged)
        buf_printf(out, ", or as_of = %s in testmesh.ini", date);
    if (project->as_of && project->todays_error)
        return MESSAGE_AS_OF;
    return *date != '\0' ? MESSAGE_TRY_DATE : MESSAGE_NONE;
}
