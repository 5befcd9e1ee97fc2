/* logs: the downloads below /evaluation/<id>/logs, /files and /recipes: a module's output and
 * returned files, and a project's preparation log and recipe (how it was set up). */
#include "node/report/download.h"
#include "node/report/live_log.h"
#include "node/report/report.h"
#include "node/report/viewing.h"

#include <string.h>

#define LOG_KIND(extension)                                                                        \
    {.ext = (extension),                                                                           \
     .type = "text/plain; charset=utf-8",                                                          \
     .reason = LOG_NOT_FOUND,                                                                      \
     .message = "no reachable node has the log"}

/* Returns the module that the path names. On failure, sends the error response and returns NULL. */
static const struct summary_module *find_module(const struct request *request,
                                                const struct view *view)
{
    struct err err = ERR_INIT;
    const struct summary_project *project = log_find_project(request->x, view, &err);
    const struct summary_module *module =
        project ? log_find_module(request->x, view, project, &err) : NULL;
    if (!module)
        http_reply_problem(request->x, &err);
    return module;
}

static void send_output(const struct request *request, const struct view *view)
{
    static const struct download_kind kind = LOG_KIND(STORE_EXT_OUTPUT);
    const struct summary_module *module = find_module(request, view);
    if (module && module->joined)
        live_log_show_parts(request, view->doc->id, module);
    else if (module && module->rec && doc_hash_is_set(&module->rec->out))
        download_blob(request, view->doc->id, &module->rec->out, module->rec->node, &kind);
    else if (module && log_is_discarded(view, module))
        request_refuse(request, ERR_NOT_FOUND, LOG_NOT_FOUND, LOG_DISCARDED);
    else if (module)
        request_refuse(request, ERR_NOT_FOUND, LOG_NOT_FOUND,
                       module->phase == SUMMARY_FINISHED ? "the module printed nothing"
                                                         : "the module has not finished");
}

/* Returns the module's result whose zip of files has the hex hash `wanted`, or the first result
 * with files if `wanted` is NULL. Returns NULL if there is none. */
static const struct doc_rec *find_files(const struct summary_module *module, const char *wanted)
{
    size_t count;
    const struct doc_rec *const *recs = summary_records(module, &count);
    for (size_t i = 0; i < count; i++) {
        char hex[HASH_HEX];
        if (doc_hash_is_set(&recs[i]->files) &&
            (!wanted || strcmp(wanted, hash_hex(&recs[i]->files, hex)) == 0))
            return recs[i];
    }
    return NULL;
}

static void send_files(const struct request *request, const struct view *view)
{
    static const struct download_kind kind = {.ext = STORE_EXT_FILES,
                                              .type = "application/zip",
                                              .reason = LOG_NOT_FOUND,
                                              .message = "no reachable node has the files"};
    const struct summary_module *module = find_module(request, view);
    const struct doc_rec *rec = module ? find_files(module, http_query(request->x, "hash")) : NULL;
    if (rec)
        download_blob(request, view->doc->id, &rec->files, rec->node, &kind);
    else if (module)
        request_refuse(request, ERR_NOT_FOUND, LOG_NOT_FOUND,
                       "the module's process returned no files");
}

static void send_set_up(const struct request *request, const struct view *view)
{
    static const struct download_kind kind = LOG_KIND(STORE_EXT_SET_UP);
    struct err err = ERR_INIT;
    const struct summary_project *project = log_find_project(request->x, view, &err);
    if (!project)
        http_reply_problem(request->x, &err);
    else if (project->log && doc_hash_is_set(project->log))
        download_blob(request, view->doc->id, project->log, 0, &kind);
    else
        request_refuse(request, ERR_NOT_FOUND, LOG_NOT_FOUND,
                       view->is_student ? "the student's view has no log of the preparation"
                                        : "the preparation of the project has no log");
}

static void send_recipe(const struct request *request, const struct view *view)
{
    static const struct download_kind kind = {.ext = STORE_EXT_SET_UP,
                                              .type = "text/plain; charset=utf-8",
                                              .reason = LOG_NOT_FOUND,
                                              .message = "no reachable node has the recipe"};
    struct err err = ERR_INIT;
    const struct summary_project *project = log_find_project(request->x, view, &err);
    if (!project)
        http_reply_problem(request->x, &err);
    else if (project->ini)
        download_blob(request, view->doc->id, project->ini, 0, &kind);
    else
        request_refuse(request, ERR_NOT_FOUND, LOG_NOT_FOUND,
                       "the project has no recipe: it has not been prepared, or an older release "
                       "has run it");
}

/* Each handler first builds a view of the whole evaluation, because the results of other projects
 * can decide which modules are hidden. */

void logs_module(const struct request *request, const struct doc *doc)
{
    if (http_query(request->x, "from"))
        live_log_show(request, doc);
    else
        viewing_handle(request, doc, request_audience(request), send_output);
}

void logs_files(const struct request *request, const struct doc *doc)
{
    viewing_handle(request, doc, request_audience(request), send_files);
}

void logs_set_up(const struct request *request, const struct doc *doc)
{
    viewing_handle(request, doc, request_audience(request), send_set_up);
}

void logs_recipe(const struct request *request, const struct doc *doc)
{
    viewing_handle(request, doc, request_audience(request), send_recipe);
}
