/* document: writes the JSON of an evaluation from a view, which has already computed the marks and
 * removed hidden details. The last section hashes the same parts for event streams.
 *
 * "nota" is the API's name for a mark. Names that end in _e4 or _e5 are fixed-point numbers in
 * units of 1/10,000 or 1/100,000. */
#include "node/report/document.h"

#include "node/doc/doc_json.h"
#include "node/doc/put.h"
#include "node/marks/mark.h"
#include "node/marks/points.h"
#include "node/marks/result.h"
#include "node/report/project_notes.h"
#include "node/report/repository.h"
#include "node/report/steps.h"
#include "node/score/as_of.h"
#include "node/score/attention.h"
#include "node/score/caveats.h"
#include "node/score/skips.h"
#include "node/score/suite_verdict.h"
#include "proto/base/clock.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/message.h"
#include "proto/base/opt.h"
#include "proto/base/str.h"
#include "runner/intake/layout/layout.h"

#include <inttypes.h>
#include <string.h>

static void put_percentages(struct json_out *out, const struct summary_marks *marks)
{
    json_out_key_real(out, "%passed", marks->passed_e4 / 1e4, 4);
    json_out_key_real(out, "%failed", marks->failed_e4 / 1e4, 4);
}

void document_put_mark(struct json_out *out, const char *key, bool is_known, uint32_t nota_e5)
{
    json_out_key(out, key);
    if (is_known)
        json_out_real(out, nota_e5 / 1e5, 5);
    else
        json_out_null(out);
}

static void put_seconds(struct json_out *out, const char *key, uint64_t ms)
{
    json_out_key_real(out, key, (double)ms / 1e3, 3);
}

void document_put_time(struct json_out *out, const char *key, uint64_t wall_ms)
{
    char when[CLOCK_TEXT];
    json_out_key_str(out, key, clock_format(wall_ms, when));
}

void document_put_origin(struct json_out *out, const char *by, const struct doc_user *user,
                         uint64_t rerun_of)
{
    char id[ID_EVAL_TEXT];
    json_out_key_str(out, "by", by);
    json_out_key_str(out, "owner", user->name);
    json_out_key_bool(out, "by_staff", !user->is_limited);
    json_out_key_str(out, "rerun_of", rerun_of ? id_eval_format(rerun_of, id) : NULL);
}

void document_put_student(struct json_out *out, const char *project,
                          const struct student_facts *student)
{
    json_out_key_str(out, "display_name", student->name ? student->name : project);
    if (student->platform)
        json_out_key_str(out, "platform", student->platform);
    if (student->id)
        json_out_key_str(out, "platform_id", student->id);
    if (student->group)
        json_out_key_str(out, "group", student->group);
    if (student->is_late)
        json_out_key_bool(out, "late", true);
}

static const char *blame_or_null(enum blame blame)
{
    return blame == BLAME_NONE ? NULL : blame_name(blame);
}

static void add_once(struct opt_list *list, const char *text)
{
    for (size_t i = 0; i < list->count; i++)
        if (strcmp(list->items[i], text) == 0)
            return;
    opt_list_add(list, text);
}

/* Writes the items after the first, if there are any. */
static void put_more(struct json_out *out, const char *key, const struct opt_list *list)
{
    if (list->count < 2)
        return;
    json_out_key_array(out, key);
    for (size_t i = 1; i < list->count; i++)
        json_out_str(out, list->items[i]);
    json_out_close_array(out);
}

/* A long module may run in several parts, each on its own node and with its own zip of returned
 * files. */
static void put_files_and_nodes(struct json_out *out, const struct summary_module *module)
{
    size_t count;
    const struct doc_rec *const *recs = summary_records(module, &count);
    struct opt_list files = {0}, nodes = {0};
    opt_list_add(&nodes, module->addr ? module->addr : "");
    for (size_t i = 0; i < count; i++) {
        char hex[HASH_HEX];
        if (doc_hash_is_set(&recs[i]->files))
            add_once(&files, hash_hex(&recs[i]->files, hex));
        if (recs[i]->addr)
            add_once(&nodes, recs[i]->addr);
    }
    if (files.count > 0)
        json_out_key_str(out, "files", files.items[0]);
    put_more(out, "more_files", &files);
    put_more(out, "more_nodes", &nodes);
    opt_list_fini(&files);
    opt_list_fini(&nodes);
}

static void put_repeats(struct json_out *out, uint32_t kinds)
{
    static const struct {
        enum repeat kind;
        const char *code, *text;
    } rows[] = {
        {REPEAT_LOST, "lost", "runs again, because its run was lost"},
        {REPEAT_IN_ORDER, "in-order",
         "runs again after the modules before it, because it failed without them"},
        {REPEAT_SLOW, "slow", "begins again alone, because it held other modules up"},
        {REPEAT_ALONE, "alone", "runs again alone, because it failed among other modules"},
        {REPEAT_LOAD, "load", "runs again, because the machine was busy or paused"},
    };
    if (kinds == 0)
        return;
    json_out_key_object(out, "repeats");
    for (size_t i = 0; i < countof(rows); i++)
        if (kinds & rows[i].kind)
            json_out_key_str(out, rows[i].code, rows[i].text);
    json_out_close_object(out);
}

static void put_module(struct json_out *out, const struct summary *summary,
                       const struct summary_module *module)
{
    json_out_open_object(out);
    put_percentages(out, &module->marks);
    json_out_key_uint(out, "passed", module->tally.passed + module->tally.xpassed);
    json_out_key_uint(out, "failed", module->tally.failed);
    json_out_key_uint(out, "errors", module->tally.errors);
    json_out_key_uint(out, "skipped", module->tally.skipped);
    json_out_key_uint(out, "xfailed", module->tally.xfailed);
    json_out_key_uint(out, "xpassed", module->tally.xpassed);
    json_out_key_uint(out, "deselected", module->tally.deselected);
    put_seconds(out, "time", module->ms);
    json_out_key_str(out, "status", summary_phase_name(module->phase));
    json_out_key_str(out, "outcome", outcome_name(module->outcome));
    json_out_key_str(out, "blame", blame_or_null(module->blame));
    json_out_key_str(out, "node", module->addr);
    json_out_key_uint(out, "attempts", module->attempts);
    json_out_key_bool(out, "cached", module->cached);
    if (module->is_given)
        json_out_key_bool(out, "given", true);
    put_flag(out, "hidden", module->is_masked);
    put_count(out, "parts", module->parts);
    put_repeats(out, module->rec ? module->rec->repeats : module->repeats);
    if (module->rec && module->rec->repeats)
        json_out_key_bool(out, "repeat_changed",
                          module->rec->repeat_changed || caveats_explain_repeat(summary, module));
    put_optional(out, "passed_in_repeat", caveats_explain_repeat(summary, module));
    if (module->rec && !module->is_masked) {
        char tier[2] = {module->rec->tier, '\0'};
        json_out_key_str(out, "message", module->rec->message);
        json_out_key_str(out, "tier", tier[0] ? tier : NULL);
        json_out_key_int(out, "exit_code", module->rec->exit_code);
        doc_limit_encode(&module->rec->limit, out);
        put_flag(out, "silent", !module->joined && !doc_hash_is_set(&module->rec->out));
        put_files_and_nodes(out, module);
        if (module->rec->python)
            json_out_key_str(out, "python", module->rec->python);
        if (module->rec->repeated)
            json_out_key_str(out, "repeated", module->rec->repeated);
        if (module->rec->disturbed)
            json_out_key_str(out, "disturbed", module->rec->disturbed);
    }
    json_out_close_object(out);
}

/* Writes the progress of cloning project `p`, or nothing if it is not being cloned. */
static void put_fetch(struct json_out *out, const struct host_live *live, size_t p)
{
    static const char *const phases[MESH_CLONE_PHASES] = {
        [MESH_CLONE_WAITING] = "waiting",
        [MESH_CLONE_CONNECTING] = "connecting",
        [MESH_CLONE_RECEIVING] = "receiving",
        [MESH_CLONE_INDEXING] = "indexing",
    };
    size_t at = 0;
    while (at < live->clone_count && live->clones[at].p != p)
        at++;
    if (at == live->clone_count || (unsigned)live->clones[at].phase >= MESH_CLONE_PHASES)
        return;
    const struct mesh_clone *clone = &live->clones[at];
    json_out_key_object(out, "fetch");
    json_out_key_str(out, "phase", phases[clone->phase]);
    json_out_key_uint(out, "received_bytes", clone->bytes);
    json_out_key_uint(out, "objects", clone->objects);
    json_out_key_uint(out, "tries", clone->tries);
    json_out_close_object(out);
}

bool document_has_mean(enum summary_status status)
{
    return status == SUMMARY_DONE || status == SUMMARY_FAILED;
}

static void put_faults(struct json_out *out, const struct summary_project *project)
{
    if (project->fault_count == 0)
        return;
    json_out_key_array(out, "faults");
    for (size_t i = 0; i < project->fault_count; i++) {
        const char *text = project->faults[i]->text;
        size_t len = strcspn(text, "\n");
        json_out_open_object(out);
        json_out_key(out, "message");
        json_out_strn(out, text, len);
        json_out_key_str(out, "detail", text + len + strspn(text + len, "\n"));
        json_out_key_int(out, "exit_code", project->faults[i]->exit_code);
        json_out_close_object(out);
    }
    json_out_close_array(out);
}

static void put_mirror_comparison(struct json_out *out, const char *text)
{
    owned_json *compared = text ? json_in_parse(text, strlen(text), NULL) : NULL;
    if (!json_is_object(compared))
        return;
    json_out_key(out, "mirror");
    json_out_value(out, compared);
}

static void put_project(struct json_out *out, const struct view *view,
                        const struct summary_project *project, const struct host_live *live,
                        size_t p)
{
    const struct summary *summary = &view->summary;
    json_out_open_object(out);
    put_percentages(out, &project->marks);
    document_put_mark(out, "nota", mark_has_nota(project), project->marks.nota_e5);
    if (!view->is_student) {
        suite_verdict_put(out, suite_verdict_of_project(view->doc->req, project));
        put_optional(out, "repair", project->repair.kind ? project->repair.text : NULL);
        caveats_put(summary, project, out);
    }
    if (project->adjustment)
        adjustment_put(project->adjustment, project->is_outdated, view->is_student, out);
    else if (project->criteria)
        document_put_mark(out, "mark", mark_is_known(project), mark_e5(project));
    if (project->criteria) {
        points_put(project, view->is_student, out);
        result_put_reasons(project, out);
    }
    put_flag(out, "tests_only", project->is_tests_only);
    if (project->has_score && mark_has_nota(project))
        score_put_fields((struct score){.points = credit_clamp((credit_wide)project->whole),
                                        .earned = project->earned},
                         out);
    put_flag(out, "ungraded", project->is_ungraded);
    put_flag(out, "unsupported", project->is_unsupported);
    put_count(out, "late_days", project->standing.late_days);
    if (project->standing.deducted_e5 > 0 && mark_has_nota(project))
        document_put_mark(out, "deducted", true, project->standing.deducted_e5);
    json_out_key_uint(out, "executed", project->executed);
    json_out_key_uint(out, "executing", project->executing);
    json_out_key_uint(out, "pending", project->pending);
    put_seconds(out, "time", project->ms);
    document_put_student(out, project->name, &project->student);
    json_out_key_str(out, "source", project->source);
    if (!view->is_student)
        repository_put(out, view->doc, project->p);
    owned_mem char *requirements = doc_recipe_shorten(project->requirements);
    json_out_key_str(out, "requirements", requirements);
    if (project->python)
        json_out_key_str(out, "python", project->python);
    put_optional(out, "recipe", project->recipe);
    put_optional(out, "recipe_lacks", project->unset);
    put_mirror_comparison(out, project->compared);
    if (project->as_of)
        json_out_key_str(out, "as_of", project->as_of);
    if (project->is_aged)
        json_out_key_str(out, "suggested_as_of", project->suggested_date);
    project_notes_put(view, project, out);
    put_faults(out, project);
    if (project->coverage > 0)
        json_out_key_real(out, "coverage", (project->coverage - 1) / 1e2, 2);
    json_out_key_uint(out, "passed", summary_good(&project->tally));
    json_out_key_uint(out, "failed", project->tally.failed);
    json_out_key_uint(out, "errors", project->tally.errors);
    json_out_key_uint(out, "skipped", project->tally.skipped);
    skips_put(summary, project, out);
    put_count(out, "elsewhere", project->elsewhere);
    if (project->failed_skips > 0)
        json_out_key_uint(out, "failed_skips", project->failed_skips);
    json_out_key_str(out, "status", summary_phase_name(project->phase));
    json_out_key_str(out, "outcome", outcome_name(project->outcome));
    json_out_key_str(out, "blame", blame_or_null(project->blame));
    json_out_key_str(out, "message", project->message);
    put_fetch(out, live, p);
    json_out_close_object(out);
}

static void put_run_info(struct json_out *out, const struct summary *summary)
{
    json_out_key_object(out, "_run_info");
    json_out_key_uint(out, "errors", summary->tally.errors);
    put_percentages(out, &summary->marks);
    json_out_key_real(out, "nota", summary->marks.nota_e5 / 1e5, 5);
    document_put_mark(out, "mean_nota",
                      summary->has_mean_nota && document_has_mean(summary->status),
                      summary->mean_nota_e5);
    json_out_key_uint(out, "scale", summary->scale);
    put_seconds(out, "eval_time", summary->eval_ms);
    json_out_close_object(out);
}

static bool has_new_module(const struct summary_project *project, const struct changes *only)
{
    for (size_t m = 0; m < project->module_count; m++)
        if (only->modules[project->first_module + m])
            return true;
    return false;
}

/* Writes the modules that `only` selects, or all modules if it is NULL. */
static void put_module_results(struct json_out *out, const struct summary *summary,
                               const struct changes *only)
{
    json_out_key_object(out, "module_results");
    for (size_t p = 0; p < summary->project_count; p++) {
        const struct summary_project *project = &summary->projects[p];
        if (only && !has_new_module(project, only))
            continue;
        json_out_key_object(out, project->name);
        for (size_t m = 0; m < project->module_count; m++) {
            const struct summary_module *module = &summary->modules[project->first_module + m];
            if (only && !only->modules[project->first_module + m])
                continue;
            json_out_key(out, module->path);
            put_module(out, summary, module);
        }
        json_out_close_object(out);
    }
    json_out_close_object(out);
}

struct rows {
    struct json_out *out;
    const struct doc_grading *grading; /* or NULL */
    size_t shown, more;
};

void document_put_row(struct json_out *out, const struct doc_ignored *row)
{
    json_out_open_object(out);
    json_out_key_str(out, "path", row->path);
    json_out_key_str(out, "why", row->why);
    put_optional(out, "code", row->code);
    json_out_close_object(out);
}

/* The remark that a project has no Python code is made during unpacking, before the format of the
 * tests is known. It does not apply to formats that run commands and so accept any language. Their
 * titles come from runner/formats/autograder.py and classroom.py. */
bool document_shows_remark(const struct doc_grading *grading, enum message message)
{
    static const char *const titles[] = {"Gradescope autograder", "GitHub Classroom",
                                         "Classroom 50"};
    if (!doc_has_format(grading) || message != MESSAGE_NO_PYTHON)
        return true;
    for (size_t i = 0; i < countof(titles); i++)
        if (str_starts_with(grading->formats[0], titles[i]))
            return false;
    return true;
}

static void put_rows(struct rows *self, const struct doc_ignored *rows, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        if (!document_shows_remark(self->grading, message_identify(rows[i].code, rows[i].why)))
            continue;
        if (self->shown == DOC_IGNORED_MAX) {
            self->more += count - i;
            return;
        }
        document_put_row(self->out, &rows[i]);
        self->shown++;
    }
}

/* Writes a remark for each test function that no project finished in time. Either the time limit is
 * too short, or the test is faulty. */
static void put_timeout_remarks(struct rows *self, const struct summary *summary,
                                const struct doc_grading *grading)
{
    for (size_t i = 0; i < summary->late_count && self->shown < DOC_IGNORED_MAX; i++) {
        owned_mem char *path = mem_printf("%s::%s", summary->late[i].path, summary->late[i].name);
        owned_mem char *why = mem_printf(
            "no project finishes it within %g s; if it needs more time, raise test_timeout",
            grading->test_timeout_ms / 1e3);
        document_put_row(self->out, &(struct doc_ignored){.path = path, .why = why});
        self->shown++;
    }
}

/* Writes the array "remarks", or else "ignored": first the rows from the upload, then the rows from
 * each cloned repository. */
static void put_all_rows(struct json_out *out, const struct view *view, bool remarks)
{
    const struct doc *doc = view->doc;
    const struct summary *summary = &view->summary;
    struct rows rows = {.out = out, .grading = doc->req ? doc->req->grading : NULL};
    /* Students see no remarks. `doc->req` itself can be NULL after damage to a disk. */
    const struct doc_req *req = remarks && view->is_student ? NULL : doc->req;
    json_out_key_array(out, remarks ? "remarks" : "ignored");
    if (req && remarks && summary->late_count > 0)
        put_timeout_remarks(&rows, summary, req->grading);
    if (req)
        put_rows(&rows, remarks ? req->remarks : req->ignored,
                 remarks ? req->remark_count : req->ignored_count);
    for (uint32_t p = 0; req && p < req->project_count; p++) {
        const struct doc_source *source = doc_source(doc, p);
        if (source)
            put_rows(&rows, remarks ? source->remarks : source->ignored,
                     remarks ? source->remark_count : source->ignored_count);
    }
    if (rows.more > 0) {
        owned_mem char *why = mem_printf("and %zu more", rows.more);
        document_put_row(out, &(struct doc_ignored){.path = "", .why = why});
    }
    json_out_close_array(out);
}

/* Leaves the object open. */
static void open_warning(struct json_out *out, const char *kind, const char *path, const char *why)
{
    json_out_open_object(out);
    json_out_key_str(out, "kind", kind);
    json_out_key_str(out, "path", path);
    json_out_key_str(out, "why", why);
}

static void put_warning(struct json_out *out, const struct summary_warning *warning)
{
    open_warning(out, warning->kind, warning->path, warning->why);
    put_optional(out, "brief", warning->brief);
    put_texts(out, "tests", (const char *const *)warning->tests.items, warning->tests.count);
    json_out_close_object(out);
}

static void open_warnings(struct json_out *out, struct gaps gaps)
{
    json_out_key_array(out, "warnings");
    for (enum gap gap = 0; gap < GAP_KINDS; gap++) {
        if (!gaps.has[gap])
            continue;
        open_warning(out, gap_kind(gap), "", gap_why(gap));
        json_out_close_object(out);
    }
}

void document_put_gaps(struct json_out *out, struct gaps gaps)
{
    open_warnings(out, gaps);
    json_out_close_array(out);
}

void document_put_warnings(struct json_out *out, const struct view *view)
{
    const struct summary *summary = &view->summary;
    open_warnings(out, view->gaps);
    for (size_t i = 0; i < summary->warning_count; i++)
        put_warning(out, &summary->warnings[i]);
    json_out_close_array(out);
    json_out_key_str(out, "withheld", summary->withheld);
}

static void put_projects(struct json_out *out, const struct view *view,
                         const struct host_live *live, const struct changes *only)
{
    const struct summary *summary = &view->summary;
    json_out_key_object(out, "projects");
    for (size_t p = 0; p < summary->project_count; p++) {
        if (only && !only->projects[p])
            continue;
        json_out_key(out, summary->projects[p].name);
        put_project(out, view, &summary->projects[p], live, p);
    }
    json_out_close_object(out);
}

static void put_leader(struct json_out *out, const char *key, const struct doc_leader *leader)
{
    json_out_key_object(out, key);
    json_out_key_str(out, "name", leader->name);
    json_out_key_str(out, "address", leader->addr);
    json_out_close_object(out);
}

/* Writes "lost_work", which counts the modules that ran again by the name of the node on which
 * they were lost; or nothing. */
static void put_lost_work(struct json_out *out, const struct summary *summary)
{
    owned_json *counts = json_object();
    for (size_t i = 0; i < summary->module_count + summary->control_module_count; i++) {
        size_t count;
        const struct doc_rec *const *recs = summary_records(&summary->modules[i], &count);
        for (size_t k = 0; k < count; k++)
            if (recs[k] && recs[k]->lost_on)
                json_object_set_new(counts, recs[k]->lost_on,
                                    json_integer(json_in_int(counts, recs[k]->lost_on, 0) + 1));
    }
    if (json_object_size(counts) == 0)
        return;
    const char *name;
    json_t *count;
    json_out_key_object(out, "lost_work");
    json_object_foreach(counts, name, count) json_out_key_int(out, name, json_integer_value(count));
    json_out_close_object(out);
}

void document_put_links(struct json_out *out, uint64_t id)
{
    static const struct {
        const char *key, *before, *after;
    } links[] = {{"self", "/evaluation/", ""},
                 {"tests", "/evaluation/", "/tests"},
                 {"failed_tests", "/evaluation/", "/tests?outcome=failed,error"},
                 {"page", "/run/", ""}};
    json_out_key_object(out, "links");
    for (size_t i = 0; i < countof(links); i++) {
        owned_mem char *path = mem_printf("%s%" PRIu64 "%s", links[i].before, id, links[i].after);
        json_out_key_str(out, links[i].key, path);
    }
    json_out_close_object(out);
}

/* Writes the fields that students do not see, each only where it applies. */
static void put_overview(struct json_out *out, const struct view *view,
                         const struct host_live *live)
{
    const struct doc_seal *seal = view->doc->seal;
    suite_verdict_put(out, suite_verdict_of(view->doc->req, &view->summary));
    attention_put(attention_of(&view->summary), out);
    put_optional(out, "repository", view->summary.repository);
    put_lost_work(out, &view->summary);
    if (!seal) {
        steps_put(out, &view->summary, live);
    } else if (doc_is_final(view->doc) && seal->taken_from && seal->taken_by) {
        json_out_key_object(out, "takeover");
        put_leader(out, "from", seal->taken_from);
        put_leader(out, "to", seal->taken_by);
        json_out_close_object(out);
    }
    document_put_links(out, view->summary.id);
    caveats_put(&view->summary, NULL, out);
    repository_put_options(out, view->doc->req);
}

void document_put(struct buf *text, const struct view *view, const struct host_live *live,
                  uint64_t stale_ms, const struct changes *only)
{
    const struct summary *summary = &view->summary;
    struct json_out out;
    char id[ID_EVAL_TEXT];
    json_out_init(&out, text);
    json_out_open_object(&out);
    json_out_key_str(&out, "id", id_eval_format(summary->id, id));
    json_out_key_str(&out, "name", summary->name);
    json_out_key_str(&out, "status", summary_status_name(summary->status));
    if (!view->is_student)
        put_overview(&out, view, live);
    document_put_time(&out, "submitted_at", summary->created_ms);
    document_put_origin(&out, summary->by, &summary->user, summary->rerun_of);
    if (summary->hand_in.assignment)
        json_out_key_str(&out, "assignment", id_eval_format(summary->hand_in.assignment, id));
    if (view->doc->req && view->doc->req->grading)
        put_texts(&out, "formats", view->doc->req->grading->formats,
                  view->doc->req->grading->format_count);
    if (summary->grading && summary->grading->module_count > 0)
        json_out_key_uint(&out, "marking_rules",
                          rules_apply_to_tests(summary->grading, RULE_REAL_RUNNERS));
    if (summary->grading && summary->grading->is_timeout_chosen && !view->is_student)
        json_out_key_real(&out, "test_timeout_s", summary->grading->test_timeout_ms / 1e3, 3);
    put_flag(&out, "own_plugins", summary->grading && summary->grading->loads_own_plugins);
    put_flag(&out, "keeps_own_tests", summary->grading && summary->grading->keeps_own);
    if (summary->grading && !view->is_student)
        put_optional(&out, "placement", summary->grading->placement);
    if (summary->grading && !view->is_student)
        put_optional(&out, "folder", summary->grading->folder);
    if (summary->criteria)
        criteria_put(summary->criteria, !view->is_student, &out);
    put_run_info(&out, summary);
    if (stale_ms > 0)
        json_out_key_uint(&out, "stale_ms", stale_ms);
    if (summary->incomplete)
        json_out_key_bool(&out, "incomplete", true);
    if (summary->degraded)
        json_out_key_bool(&out, "degraded", true);
    json_out_key_uint(&out, "executed", summary->executed);
    json_out_key_uint(&out, "executing", summary->executing);
    json_out_key_uint(&out, "pending", summary->pending);
    put_projects(&out, view, live, only);
    document_put_warnings(&out, view);
    put_module_results(&out, summary, only);
    if (!only || only->rest) {
        put_all_rows(&out, view, false);
        put_all_rows(&out, view, true);
    }
    json_out_close_object(&out);
}

void document_put_project(struct buf *text, const struct view *view, const struct host_live *live,
                          uint64_t stale_ms, const struct summary_project *project)
{
    const struct summary *summary = &view->summary;
    owned_mem bool *projects = mem_new_array(summary->project_count + 1, sizeof *projects);
    owned_mem bool *modules = mem_new_array(summary->module_count + 1, sizeof *modules);
    if (project)
        projects[project->p] = true;
    for (size_t m = 0; project && m < project->module_count; m++)
        modules[project->first_module + m] = true;
    const struct changes only = {.projects = projects, .modules = modules, .rest = true};
    document_put(text, view, live, stale_ms, &only);
}

char *document_tag(const struct doc *doc, const struct doc *review, const struct host_live *live,
                   struct gaps gaps, enum audience audience)
{
    return mem_printf("%" PRIu64 "-%" PRIx64 "-%" PRIx64 "-%d", doc->id,
                      doc->digest ^ (review ? review->digest : 0) ^ hash_u64(&gaps, sizeof gaps),
                      doc_is_final(doc) ? 0 : live->revision, (int)audience);
}

/* ---- fingerprints ---------------------------------------------------------------------------- */

/* Hashes a module's fields without rendering its JSON, since there may be tens of thousands of
 * modules. */
static uint64_t hash_module(const struct summary_module *module)
{
    const uint64_t content[] = {
        module->phase,
        module->outcome,
        module->blame,
        module->tally.passed,
        module->tally.failed,
        module->tally.errors,
        module->tally.skipped,
        module->tally.xfailed,
        module->tally.xpassed,
        module->tally.deselected,
        module->addr ? hash_u64(module->addr, strlen(module->addr)) : 0,
        module->attempts,
        module->cached,
        module->is_given,
        module->parts,
        module->repeats,
        module->rec ? module->rec->dig : 0,
    };
    return hash_u64(content, sizeof content);
}

/* Hashes a project's JSON. The elapsed time of an unfinished project is left out, because it
 * changes constantly. */
static uint64_t hash_project(struct buf *scratch, const struct view *view,
                             const struct summary_project *project, const struct host_live *live,
                             size_t p)
{
    struct json_out out;
    struct summary_project without_clock = *project;
    if (without_clock.phase != SUMMARY_FINISHED)
        without_clock.ms = 0;
    buf_clear(scratch);
    json_out_init(&out, scratch);
    put_project(&out, view, &without_clock, live, p);
    return hash_u64(scratch->data, scratch->len);
}

static uint64_t hash_remarks(struct buf *scratch, const struct view *view)
{
    struct json_out out;
    buf_clear(scratch);
    json_out_init(&out, scratch);
    json_out_open_object(&out);
    document_put_warnings(&out, view);
    put_all_rows(&out, view, false);
    put_all_rows(&out, view, true);
    json_out_close_object(&out);
    return hash_u64(scratch->data, scratch->len);
}

void document_fingerprint(struct changes_fingerprint *fingerprint, const struct view *view,
                          const struct host_live *live)
{
    const struct summary *summary = &view->summary;
    owned_buf scratch = BUF_INIT;
    changes_reserve(fingerprint, summary->project_count, summary->module_count);
    for (size_t p = 0; p < summary->project_count; p++)
        fingerprint->projects[p] = (struct changes_project){
            .text = hash_project(&scratch, view, &summary->projects[p], live, p),
            .module_count = summary->projects[p].module_count};
    for (size_t m = 0; m < summary->module_count; m++) {
        const struct summary_module *module = &summary->modules[m];
        fingerprint->modules[m] = (struct changes_module){
            .name = hash_u64(module->path, strlen(module->path)), .text = hash_module(module)};
    }
    fingerprint->rest = hash_remarks(&scratch, view);
}
