/* history: GET /evaluation/<id>/history/<project> lists the earlier runs of a repository. For a
 * project that has failed, it adds the differences from its last pass. Nothing is stored for this.
 *
 * The store's index yields the candidates. The pool reads their documents, newest first, until it
 * knows enough. The versions of the packages come from the logs of the two preparations. */
#include "node/doc/doc_view.h"
#include "node/marks/names.h"
#include "node/report/document.h"
#include "node/report/report.h"
#include "node/report/repository.h"
#include "node/report/viewing.h"
#include "node/score/caveats.h"
#include "node/score/lineage.h"
#include "node/store/lists.h"
#include "proto/base/mem.h"
#include "runner/env/requirements.h"
#include "runner/git/url.h"

#include <string.h>
#include <strings.h>

#define CANDIDATES_MAX 50
#define RUNS_LISTED    5
#define LOG_BYTES_MAX  (4u << 20)

/* An earlier evaluation that may have tested the repository. */
struct candidate {
    char *path;            /* of its document, owned; NULL if the store has that in memory */
    const struct doc *doc; /* in that case an owned view */
    bool may_have_passed;
};

struct run {
    json_t *json; /* its item of the response, owned; NULL if there is no such run */
    uint64_t eval, selection;
    enum suite_verdict verdict;
    struct pending_blob log; /* its hash is zero if no packages were installed */
};

struct history {
    struct viewing viewing;
    struct run current, last_pass;
    struct git_url url; /* of `current` */
    const char *name;   /* of its evaluation; borrowed while the candidates are listed */
    struct candidate candidates[CANDIDATES_MAX];
    size_t candidate_count, read_count;
    json_t *runs;
};

static void history_fini(struct pending *pending)
{
    struct history *self = (struct history *)pending;
    viewing_fini(pending);
    for (size_t i = 0; i < self->candidate_count; i++) {
        free(self->candidates[i].path);
        if (self->candidates[i].doc)
            doc_view_free(self->candidates[i].doc);
    }
    json_decref(self->current.json);
    json_decref(self->last_pass.json);
    json_decref(self->runs);
}

static struct run describe_run(const struct doc *doc, const struct summary *summary,
                               const struct summary_project *project)
{
    const struct doc_plan *plan = doc_plan(doc, project->p);
    struct run run = {.eval = doc->id,
                      .selection = lineage_selection(&doc->req->options),
                      .verdict = suite_verdict_of_project(doc->req, project)};
    if (plan && plan->setup.outcome == OUTCOME_NONE)
        run.log = (struct pending_blob){.hash = plan->setup.log, .ext = STORE_EXT_SET_UP};
    char id[ID_EVAL_TEXT];
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_str(&out, "id", id_eval_format(doc->id, id));
    json_out_key_str(&out, "project", project->name);
    json_out_key_str(&out, "status", summary_phase_name(project->phase));
    suite_verdict_put(&out, run.verdict);
    caveats_put(summary, project, &out);
    document_put_time(&out, "submitted_at", summary->created_ms);
    repository_put(&out, doc, project->p);
    json_out_key_str(&out, "python", project->python);
    json_out_close_object(&out);
    run.json = json_in_parse(text.data, text.len, NULL);
    return run;
}

static const json_t *get_git_field(const struct run *run, const char *key)
{
    const json_t *value = json_object_get(json_object_get(run->json, "git"), key);
    return value ? value : json_null();
}

/* ---- the response ---------------------------------------------------------------------------- */

/* Returns an owned object that maps the run's packages to their versions, or NULL if unknown. */
static json_t *read_versions(struct store *store, const struct run *run)
{
    owned_buf log = BUF_INIT;
    owned_buf pins = BUF_INIT;
    if (!doc_hash_is_set(&run->log.hash) ||
        store_read_blob(store, &run->log.hash, run->log.ext, LOG_BYTES_MAX, &log, NULL))
        return NULL;
    requirements_put_pins(buf_str(&log), &pins);
    json_t *versions = pins.len > 0 ? json_object() : NULL;
    for (char *rest = pins.data; rest && *rest;) { /* "NAME==VERSION\n" */
        const char *name = strsep(&rest, "=");
        json_object_set_new(versions, name, json_string(strsep(&rest, "\n") + 1));
    }
    return versions;
}

static void put_if_changed(struct json_out *out, const char *kind, const char *name,
                           const json_t *before, const json_t *now)
{
    if (json_equal(before, now))
        return;
    json_out_open_object(out);
    json_out_key_str(out, "kind", kind);
    json_out_key_str(out, "name", name);
    json_out_key_str(out, "before", json_string_value(before));
    json_out_key_str(out, "now", json_string_value(now));
    json_out_close_object(out);
}

static void put_packages(struct json_out *out, json_t *before, json_t *now)
{
    const char *name;
    json_t *version;
    json_object_foreach(now, name, version)
    {
        put_if_changed(out, "package", name, json_object_get(before, name), version);
    }
    json_object_foreach(before, name, version)
    {
        if (!json_object_get(now, name))
            put_if_changed(out, "package", name, version, NULL);
    }
}

static void put_changes(const struct history *self, struct json_out *out)
{
    struct store *store = self->viewing.pending.request.backend->config.store;
    const struct run *before = &self->last_pass, *now = &self->current;
    const json_t *old_python = json_object_get(before->json, "python");
    const json_t *new_python = json_object_get(now->json, "python");
    owned_json *old_versions = read_versions(store, before);
    owned_json *new_versions = read_versions(store, now);
    json_out_key_bool(out, "packages_compared", old_versions && new_versions);
    json_out_key_array(out, "changes");
    put_if_changed(out, "commit", "commit", get_git_field(before, "commit"),
                   get_git_field(now, "commit"));
    if (json_is_string(old_python) && json_is_string(new_python))
        put_if_changed(out, "python", "Python", old_python, new_python);
    if (old_versions && new_versions)
        put_packages(out, old_versions, new_versions);
    json_out_close_array(out);
}

static bool respond(struct pending *pending)
{
    const struct history *self = (struct history *)pending;
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key(&out, "runs");
    json_out_value(&out, self->runs);
    if (self->last_pass.json) {
        json_out_key(&out, "last_pass");
        json_out_value(&out, self->last_pass.json);
        put_changes(self, &out);
    }
    json_out_close_object(&out);
    buf_putc(&text, '\n');
    http_reply_json(pending->request.x, 200, &text);
    return false;
}

static void respond_in_pool(struct pending *pending)
{
    pending_work(pending, QUEUE_REPORTS, respond, NULL);
}

static void fetch_current_log(struct pending *pending)
{
    const struct run *run = &((struct history *)pending)->current;
    pending_get_blobs(pending, run->eval, &run->log, 1, respond_in_pool);
}

static void fetch_logs(struct pending *pending)
{
    const struct history *self = (struct history *)pending;
    const struct run *pass = &self->last_pass;
    if (doc_hash_is_set(&pass->log.hash) && doc_hash_is_set(&self->current.log.hash))
        pending_get_blobs(pending, pass->eval, &pass->log, 1, fetch_current_log);
    else
        respond_in_pool(pending);
}

/* ---- the search ------------------------------------------------------------------------------ */

static bool is_same_folder(const struct history *self, const char *source)
{
    struct git_url url;
    return git_url_read(&url, source, NULL) == 0 && strcmp(url.host, self->url.host) == 0 &&
           url.port == self->url.port && strcasecmp(url.path, self->url.path) == 0 &&
           strcmp(url.folder, self->url.folder) == 0;
}

static bool is_same_branch(const struct run *a, const struct run *b)
{
    return json_equal(get_git_field(a, "branch"), get_git_field(b, "branch")) &&
           json_equal(get_git_field(a, "pull_request"), get_git_field(b, "pull_request"));
}

/* A repository that could not be cloned has nothing to compare. */
static bool seeks_pass(const struct history *self)
{
    return self->current.verdict == SUITE_FAILED && self->url.want == GIT_WANT_COMMIT &&
           !(self->last_pass.json && is_same_branch(&self->last_pass, &self->current));
}

static void add_run(struct history *self, struct run run_owned)
{
    if (json_array_size(self->runs) < RUNS_LISTED)
        json_array_append(self->runs, run_owned.json);
    bool is_better = seeks_pass(self) && run_owned.verdict == SUITE_PASSED &&
                     run_owned.selection == self->current.selection &&
                     (!self->last_pass.json || is_same_branch(&run_owned, &self->current));
    json_decref(is_better ? self->last_pass.json : run_owned.json);
    if (is_better)
        self->last_pass = run_owned;
}

static void add_runs(struct history *self, const struct doc *doc)
{
    struct summary summary;
    summary_init(&summary, doc, NULL);
    for (size_t p = 0; p < summary.project_count; p++)
        if (doc_is_repository(&doc->req->projects[p]) &&
            is_same_folder(self, summary.projects[p].source))
            add_run(self, describe_run(doc, &summary, &summary.projects[p]));
    summary_fini(&summary);
}

/* A candidate that has been deleted meanwhile is skipped. */
static bool read_candidate(struct pending *pending)
{
    struct history *self = (struct history *)pending;
    struct err err = ERR_INIT;
    if (self->read_count == self->candidate_count)
        return false;
    const struct candidate *next = &self->candidates[self->read_count++];
    if (json_array_size(self->runs) == RUNS_LISTED && !(seeks_pass(self) && next->may_have_passed))
        return true;
    struct doc *stored = next->path ? store_read_document(next->path, &err) : NULL;
    if (stored || next->doc)
        add_runs(self, stored ? stored : next->doc);
    if (stored)
        doc_free(stored);
    return true;
}

/* The index has the URL of a lone repository only. Other evaluations count if they have the name of
 * the current one. */
static bool add_candidate(void *arg, const struct store_entry *entry)
{
    struct history *self = arg;
    const struct request *request = &self->viewing.pending.request;
    struct store *store = request->backend->config.store;
    bool is_related = entry->url ? is_same_folder(self, entry->url)
                                 : entry->projects > 1 && strcmp(entry->name, self->name) == 0;
    if (!is_related || entry->verdict == SUITE_NO_VERDICT ||
        !access_allows(&request->viewer, ACCESS_INSPECT,
                       &(struct access_subject){.user = entry->user.id}))
        return true;
    struct candidate *candidate = &self->candidates[self->candidate_count++];
    candidate->may_have_passed = !entry->url || entry->verdict == SUITE_PASSED;
    candidate->path = store_document_path(store, entry->id);
    const struct doc *doc = candidate->path ? NULL : store_find(store, entry->id, NULL);
    candidate->doc = doc ? doc_view_new(doc) : NULL;
    return self->candidate_count < CANDIDATES_MAX;
}

static void list_candidates(struct history *self, const struct doc *doc, const char *source)
{
    const struct doc_req *req = doc->req;
    owned_list_union lists = {.store = self->viewing.pending.request.backend->config.store};
    list_union_add(&lists, LIST_OPEN, 0);
    list_union_add(&lists, LIST_SUBJECT, list_hash_repository(source));
    list_union_add(&lists, LIST_SUBJECT, list_hash_text(self->name));
    list_union_each(&lists, req->order_ms ? req->order_ms : req->created_ms, doc->id, add_candidate,
                    self);
}

static void begin_search(struct viewing *viewing, const struct view *view)
{
    struct history *self = (struct history *)viewing;
    struct err err = ERR_INIT;
    const struct summary_project *project =
        names_project(&view->summary, http_param(viewing->pending.request.x, "project"), &err);
    if (!project) {
        http_reply_problem(pending_end(&viewing->pending).x, &err);
        return;
    }
    self->current = describe_run(view->doc, &view->summary, project);
    self->name = view->summary.name;
    if (doc_is_repository(&view->doc->req->projects[project->p]) &&
        git_url_read(&self->url, project->source, NULL) == 0)
        list_candidates(self, view->doc, project->source);
    pending_work(&viewing->pending, QUEUE_REPORTS, read_candidate, fetch_logs);
}

void history_show(const struct request *request, const struct doc *doc)
{
    static const struct pending_kind kind = {.fini = history_fini};
    struct history *self = pending_new(request, &kind, sizeof *self);
    self->runs = json_array();
    viewing_start(&self->viewing, doc, request_audience(request), begin_search);
}
