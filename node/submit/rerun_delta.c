/* rerun_delta: builds the initial document of a rerun from the earlier evaluation and an optional
 * new upload. It does no I/O.
 *
 * Each uploaded project replaces the earlier project of the same student, or is added. For
 * unchanged projects, the plan (the list of modules) and the results that need not run again are
 * copied into the new document. The mesh then runs only the modules without a result. The control
 * projects, which are the empty project and the solution, stay at the end of the list. After new
 * tests or a new solution, or if an older release has made the results, none is kept. */
#include "node/doc/doc_copy.h"
#include "node/doc/doc_runs.h"
#include "node/marks/names.h"
#include "node/marks/student.h"
#include "node/score/kept_weights.h"
#include "node/score/parts.h"
#include "node/submit/rerun_match.h"
#include "node/submit/rerun_request.h"
#include "node/submit/submit_options.h"
#include "proto/base/mem.h"
#include "proto/base/message.h"
#include "runner/intake/layout/layout.h"

#include <string.h>

/* The ballot (a leader's term) of copied plans and results, which no leader of the rerun
 * produced. */
#define NO_LEADER_BALLOT ((struct ballot){.epoch = 1})
#define VERSIONS_LOST "the earlier versions of its packages could not be kept, and are chosen again"
#define OLDER_RESULTS                                                                              \
    "every project runs again, because an older release has made the earlier results"
#define NO_EFFECT " has no effect: a rerun keeps the earlier value; upload again to change it"

/* One project of the new evaluation. */
struct entry {
    struct doc_project project;
    const struct doc_project *sent; /* the newly uploaded version, or NULL */
    int64_t earlier;                /* the index in the earlier evaluation; -1 for a new project */
    bool is_changed;
    bool is_named;  /* the request lists it in "projects" */
    char *own_name; /* owned: the unique name of a new project; else NULL */
    char *remark;   /* owned: tells the user how the upload was used; or NULL */
};

struct rerun {
    const struct doc *earlier;
    const struct rerun_request *request;
    const struct doc_req *sent;                            /* without its controls */
    const struct doc_project *sent_controls[DOC_CONTROLS]; /* NULL where the earlier one stays */
    struct entry *entries;                                 /* sorted by name */
    size_t count; /* excludes the control projects, which follow in `entries` */
};

/* `pytest --mesh` sends a run as a rerun of the previous one only to upload less, so the result
 * must be that of a new evaluation. */
static bool is_run_of_checkout(const struct rerun *self)
{
    return self->request->options && self->sent->options.has_own_command &&
           !doc_hash_is_set(&self->earlier->req->overlay);
}

static bool repeats_all(const struct rerun *self)
{
    return self->request->has_tests || self->request->has_solution ||
           !rules_allow_reuse(self->earlier->req);
}

/* With new tests, options on marking alone leave those on running as they were. */
static bool has_new_options(const struct rerun *self)
{
    static const char *const marking_options[] = {"scale", "own_tests", "test_timeout_s",
                                                  "trust_tests", "layout"};
    if (!self->request->options || !self->request->has_tests)
        return self->request->options != NULL;
    owned_json *options = json_loads(self->request->options, 0, NULL);
    for (size_t i = 0; i < countof(marking_options); i++)
        json_object_del(options, marking_options[i]);
    return json_object_size(options) > 0;
}

/* `folder` has decided which files of the class were kept. */
static int check_folder(const struct rerun *self, struct err *err)
{
    if (!self->request->has_tests ||
        doc_choice_is_equal(self->sent->grading->folder, self->earlier->req->grading->folder))
        return 0;
    return err_refuse(err, ERR_UNPROCESSABLE, "bad-settings",
                      "a rerun cannot change `folder`, because the upload would have kept other "
                      "files: send the class again");
}

/* Such tests were stored in a form that only the imitations of their graders could run. */
static int check_format(const struct rerun *self, struct err *err)
{
    const struct doc_grading *grading = self->earlier->req->grading;
    if (self->request->has_tests || !doc_has_format(grading) ||
        rules_apply_to_tests(grading, RULE_REAL_RUNNERS))
        return 0;
    return err_refuse(err, ERR_UNPROCESSABLE, "unprocessable",
                      "an older release has stored the tests in a form that cannot run any more: "
                      "send the tests again with the rerun");
}

/* ---- the list of projects -------------------------------------------------------------------- */

static bool is_same_tree(const struct doc_project *a, const struct doc_project *b)
{
    return doc_hash_is_set(&a->tree) && memcmp(&a->tree, &b->tree, sizeof a->tree) == 0;
}

/* Returns whether the request selects a project to run again even if its files are unchanged. With
 * `is_failed`, that applies only to its modules that did not pass. */
static bool is_wanted(const struct rerun *self, const struct entry *entry)
{
    if (self->request->project_count > 0)
        return entry->is_named;
    return self->request->is_failed || self->sent->project_count == 0;
}

/* Lets a repository be cloned again if its clone failed, since it may be available now. A clone
 * whose token was refused is not retried, because a rerun has none. */
static void retry_clone(const struct rerun *self, struct entry *entry)
{
    uint32_t p = (uint32_t)entry->earlier;
    const struct doc_source *source = doc_source(self->earlier, p);
    const struct doc_req *req = self->earlier->req;
    if (!source || !source->failure || (source->lacks.access && doc_hash_is_set(&req->secret)) ||
        !(source->is_clusters || is_wanted(self, entry)))
        return;
    entry->project = req->projects[p];
    entry->project.lacks.access |= source->is_clusters && doc_hash_is_set(&req->secret);
}

/* Applies an upload to an existing project. The project keeps its name, and the student's data from
 * a learning platform. */
static void take_sent(const struct rerun *self, struct entry *entry, const struct doc_project *sent)
{
    const struct doc_project before = entry->project;
    struct student student;
    student_read_stored(&before, &student);
    entry->sent = sent;
    entry->is_changed = self->request->options || !is_same_tree(sent, &before);
    if (entry->is_changed)
        entry->project = *sent;
    entry->project.left_out = sent->left_out; /* the same tree may have other files beside it */
    entry->project.name = before.name;
    entry->project.student = before.student;
    if (!sent->student.platform) {
        if (student.platform != PLATFORM_NONE)
            entry->project.source = before.source;
        return;
    }
    entry->project.source = sent->source;
    entry->project.student.is_late = sent->student.is_late;
    if (!before.student.platform || strcmp(before.student.platform, sent->student.platform) != 0)
        entry->project.student = sent->student;
}

/* Adds an uploaded project that matches no earlier one. If its name is taken, the student's id is
 * appended, as it would be if both projects were in one upload. */
static void add_new(struct rerun *self, const struct doc_project *sent, json_t *taken)
{
    struct entry *entry = &self->entries[self->count++];
    *entry = (struct entry){.project = *sent, .sent = sent, .earlier = -1, .is_changed = true};
    entry->own_name = layout_name_take(taken, sent->name);
    if (strcmp(entry->own_name, sent->name) == 0)
        return;
    if (sent->student.id) {
        owned_mem char *with_id = mem_printf("%s_%s", sent->name, sent->student.id);
        free(entry->own_name);
        entry->own_name = layout_name_take(taken, with_id);
    }
    entry->project.name = entry->own_name;
    entry->project.student.name = sent->student.name ? sent->student.name : sent->name;
}

/* "extensions/ulla" and "ulla/hw3" look alike, so the outer folder names a new project. A second
 * student in "extensions" would then replace the first. A project that has come in any other way
 * is known to be a student, whose folders may have any names. */
static int take_inner(const struct rerun *self, struct entry *entry, struct err *err)
{
    const char *name = entry->project.name;
    const char *before =
        entry->earlier < 0 ? NULL : self->earlier->req->projects[entry->earlier].inner;
    const char *now = entry->earlier < 0 || before
                          ? rerun_find_inner(self->request->folder, &entry->project)
                          : NULL;
    entry->project.inner = now;
    if (!before || !now || !entry->is_changed || self->request->is_forced ||
        rerun_is_same_folder(before, now))
        return 0;
    return err_refuse(err, ERR_CONFLICT, "slip",
                      "%.60s/%.80s would replace %.60s/%.80s, because both count as the project "
                      "%.60s; if these are two students, send each student's own folder",
                      name, now, name, before, name);
}

static int by_name(const void *a, const void *b)
{
    return strcmp(((const struct entry *)a)->project.name, ((const struct entry *)b)->project.name);
}

static int merge_projects(struct rerun *self, struct err *err)
{
    const struct doc_req *sent = self->sent;
    owned_mem size_t *earlier_of = mem_new_array(sent->project_count + 1, sizeof *earlier_of);
    owned_json *taken = json_object();
    if (rerun_match(self->earlier->req, sent, self->request->folder, earlier_of, err))
        return (int)err->code;
    self->count = doc_student_count(self->earlier->req);
    for (uint32_t p = 0; p < self->earlier->req->project_count; p++) {
        free(layout_name_take(taken, self->earlier->req->projects[p].name));
        if (p < self->count) {
            doc_project(self->earlier, p, &self->entries[p].project);
            self->entries[p].earlier = p;
        }
    }
    for (size_t i = 0; i < sent->project_count; i++) {
        if (earlier_of[i] == RERUN_UNMATCHED)
            add_new(self, &sent->projects[i], taken);
        else
            take_sent(self, &self->entries[earlier_of[i]], &sent->projects[i]);
    }
    for (size_t i = 0; i < self->count; i++)
        if (self->entries[i].sent && take_inner(self, &self->entries[i], err))
            return (int)err->code;
    if (self->count > DOC_PROJECTS_MAX - DOC_CONTROLS)
        return err_refuse(
            err, ERR_UNPROCESSABLE, "archive-too-many-projects",
            "the earlier evaluation and this upload have %zu projects in total; the limit is %d",
            self->count, DOC_PROJECTS_MAX - DOC_CONTROLS);
    qsort(self->entries, self->count, sizeof *self->entries, by_name);
    return 0;
}

static int find_named(struct rerun *self, struct err *err)
{
    owned_names names = {.kind = NAMES_PROJECTS};
    for (size_t i = 0; i < self->count; i++) {
        struct student student;
        student_read_stored(&self->entries[i].project, &student);
        names_add(&names, self->entries[i].project.name, student.name);
    }
    for (size_t i = 0, at; i < self->request->project_count; i++) {
        if (names_find(&names, self->request->projects[i], &at, err))
            return (int)err->code;
        self->entries[at].is_named = true;
    }
    return 0;
}

/* Checks that the request supplies all secret variables of the earlier evaluation again, because
 * their values are not stored. */
static int check_env(const struct rerun *self, struct err *err)
{
    const struct doc_words before = self->earlier->req->env, now = self->sent->env;
    for (size_t i = 0; i < before.count; i++) {
        size_t at = 0;
        while (at < now.count && strcmp(now.items[at], before.items[i]) != 0)
            at++;
        if (at == now.count)
            return err_refuse(
                err, ERR_UNPROCESSABLE, "env-missing",
                "the earlier evaluation had the variable %.100s, whose value is not stored",
                before.items[i]);
    }
    return 0;
}

/* ---- reused plans and results ---------------------------------------------------------------- */

static bool has_passed(const struct doc_rec *rec)
{
    return (rec->outcome == OUTCOME_PASSED || rec->outcome == OUTCOME_SKIPPED ||
            rec->outcome == OUTCOME_NO_TESTS) &&
           rec->tally.failed + rec->tally.errors == 0 && !rec->fault.text;
}

static bool is_kept(const struct doc_rec *rec, bool is_wanted)
{
    return rec && rec->blame != BLAME_CLUSTER && (!is_wanted || has_passed(rec));
}

/* Returns whether all modules of `run` can keep their results. Such a group runs together, so it is
 * kept or repeated as a whole, along with its second run (without hidden tests). */
static bool is_run_kept(const struct doc *doc, const struct doc_plan *plan, uint32_t run,
                        bool is_wanted)
{
    for (uint32_t m = 0; m < plan->module_count; m++)
        if (doc_run_number(doc->req->grading, plan->modules[m].path) == run &&
            !is_kept(doc_counted(doc, plan->p, m), is_wanted))
            return false;
    return true;
}

static void keep_results(const struct rerun *self, uint32_t p, const struct doc_plan *plan,
                         bool is_wanted, struct doc_rec *recs, struct delta *out)
{
    for (uint32_t m = 0, parts; m < plan->module_count; m += parts) {
        parts = (uint32_t)parts_count(plan, m); /* all parts are kept, or none */
        owned_mem struct parts_result *joined =
            parts > 1 ? parts_join(self->earlier, plan->p, m, parts) : NULL;
        const struct doc_rec *rec = joined      ? &joined->whole
                                    : parts > 1 ? NULL
                                                : doc_counted(self->earlier, plan->p, m);
        const struct doc_grading *grading = self->earlier->req->grading;
        uint32_t run =
            doc_run_number(grading, doc_strip_second_run(grading, plan->modules[m].path));
        if (!is_kept(rec, is_wanted && run == 0) ||
            (run > 0 && !is_run_kept(self->earlier, plan, run, is_wanted)))
            continue;
        for (uint32_t i = 0; i < parts; i++) {
            struct doc_rec *to = &recs[out->res_count++];
            *to = *doc_counted(self->earlier, plan->p, m + i);
            to->p = p;
            to->ballot = NO_LEADER_BALLOT;
            to->cached = true;
            to->follows_loss = false; /* the loss was in the earlier evaluation */
            to->lost_on = NULL;
        }
    }
}

/* Copies the reusable results of project `p` to `out`, with its plan. If all modules run again, the
 * plan is dropped, so that the project is prepared again. The same holds after a build that lacked
 * its tools, which may be installed by now. */
static void keep_plan_and_results(const struct rerun *self, uint32_t p, struct doc_plan *plans,
                                  struct doc_rec *recs, struct delta *out)
{
    const struct entry *entry = &self->entries[p];
    const struct doc_plan *plan =
        entry->earlier >= 0 ? doc_plan(self->earlier, (uint32_t)entry->earlier) : NULL;
    /* A control project runs again only if its setup failed. */
    bool wanted =
        p < self->count ? is_wanted(self, entry) : plan && plan->setup.outcome != OUTCOME_NONE;
    if (!plan || plan->lacks_tools || self->request->options || repeats_all(self) ||
        entry->is_changed || (wanted && (!self->request->is_failed || plan->fault.text)))
        return;
    size_t before = out->res_count;
    bool is_broken = plan->setup.outcome != OUTCOME_NONE;
    if (!is_broken)
        keep_results(self, p, plan, wanted, recs, out);
    if (is_broken ? wanted || plan->setup.blame == BLAME_CLUSTER
                  : plan->module_count > 0 && out->res_count == before)
        return;
    struct doc_plan *to = &plans[out->plan_count++];
    *to = *plan;
    to->p = p;
    to->ballot = NO_LEADER_BALLOT;
}

/* ---- remarks for the user -------------------------------------------------------------------- */

struct rows {
    struct doc_ignored *list; /* has a capacity of DOC_IGNORED_MAX */
    size_t count;
};

static void add_row(struct rows *self, struct doc_ignored row)
{
    if (self->count < DOC_IGNORED_MAX)
        self->list[self->count++] = row;
}

/* Whether a folder in an upload has the name of a project that was replaced. */
static bool is_replaced(const struct rerun *self, const char *folder)
{
    char name[LAYOUT_NAME_MAX + 1];
    layout_name_clean(folder, name);
    const struct entry *entry = bsearch(&(struct entry){.project.name = name}, self->entries,
                                        self->count, sizeof *self->entries, by_name);
    return entry && entry->is_changed;
}

/* Returns whether a remark of the earlier evaluation no longer applies. A remark without a path
 * describes the earlier upload as a whole, so any new upload outdates it. */
static bool is_outdated(const struct rerun *self, const struct doc_ignored *row)
{
    enum message message = message_identify(row->code, row->why);
    if (message == MESSAGE_VERSIONS_LOST || message == MESSAGE_NO_EFFECT ||
        message == MESSAGE_OLDER_RESULTS || message == MESSAGE_NEWER_EVALUATION)
        return true;
    if (self->request->has_tests &&
        (strcmp(row->path, SUBMIT_TESTS_PATH) == 0 ||
         doc_choice_is_equal(row->path, self->earlier->req->grading->settings_path)))
        return true;
    if (self->sent->project_count == 0 && !is_run_of_checkout(self))
        return false;
    owned_mem char *path = mem_strdup(row->path);
    for (char *rest = path; rest;)
        if (is_replaced(self, strsep(&rest, "/")))
            return true;
    return row->path[0] == '\0';
}

static void add_rows(const struct rerun *self, struct rows *to, const struct doc_ignored *earlier,
                     size_t earlier_count, const struct doc_ignored *sent, size_t sent_count)
{
    for (size_t i = 0; i < sent_count; i++)
        if (sent[i].path[0] != '\0' || (self->request->has_tests && self->sent->project_count == 0))
            add_row(to, sent[i]);
    for (size_t i = 0; i < earlier_count; i++)
        if (!is_outdated(self, &earlier[i]))
            add_row(to, earlier[i]);
}

/* Returns the platform that takes feedback back by its students' ids, if the class came from one.
 */
static enum platform find_feedback_platform(const struct doc_req *req)
{
    for (size_t p = 0; p < req->project_count; p++) {
        struct student student;
        student_read_stored(&req->projects[p], &student);
        if (student.platform == PLATFORM_MOODLE || student.platform == PLATFORM_CANVAS)
            return student.platform;
    }
    return PLATFORM_NONE;
}

/* Returns an owned remark on how an uploaded project was used. It names the uploaded folder or file
 * if that differs from the project's name. */
static char *describe_sent(const struct rerun *self, const struct entry *entry,
                           enum platform platform)
{
    const char *folder = self->request->folder;
    const char *as = folder && strchr(folder, '/') ? folder : entry->sent->name;
    bool is_renamed = strcmp(entry->sent->name, entry->project.name) != 0;
    const char *what = entry->earlier < 0 && is_renamed
                           ? "new: the earlier evaluation has another student of this name"
                       : entry->earlier < 0
                           ? "new: the earlier evaluation has no project of this name"
                       : entry->is_changed ? "replaces the earlier submission"
                       : repeats_all(self) ? "has the same files as before"
                                           : "has the same files as before and keeps its results";
    if (entry->sent->student.platform)
        return mem_strdup(what);
    owned_buf text = BUF_INIT;
    buf_puts(&text, what);
    if (strcmp(as, entry->project.name) != 0)
        buf_printf(&text, " (sent as %s)", as);
    if (entry->earlier < 0 && platform != PLATFORM_NONE)
        buf_printf(&text, "; it has no id from %s, so return its feedback file by hand",
                   platform_title(platform));
    return buf_steal(&text);
}

static void remark_on_sent(const struct rerun *self, struct rows *to)
{
    if (is_run_of_checkout(self))
        return;
    enum platform platform = find_feedback_platform(self->earlier->req);
    for (size_t i = 0; i < self->count; i++) {
        struct entry *entry = &self->entries[i];
        if (!entry->sent)
            continue;
        entry->remark = describe_sent(self, entry, platform);
        add_row(to, (struct doc_ignored){entry->project.name, entry->remark,
                                         message_code(MESSAGE_LATE_SUBMISSION)});
    }
}

static void remark_on_ignored_options(const struct rerun *self, struct rows *to)
{
    static const struct doc_grading none;
    const struct submit_options *options = self->request->asked;
    const struct doc_grading *kept =
        self->earlier->req->grading ? self->earlier->req->grading : &none;
    const char *code = message_code(MESSAGE_NO_EFFECT);
    if (!options || self->request->has_tests)
        return;
    if (self->request->trusts_tests && kept->module_count == 0)
        add_row(to, (struct doc_ignored){"", "trust_tests" NO_EFFECT, code});
    if (options->scale && options->scale != (kept->scale ? kept->scale : DOC_SCALE_DEFAULT))
        add_row(to, (struct doc_ignored){"", "the option scale" NO_EFFECT, code});
    if (options->own_tests.is_set && options->own_tests.number != doc_own_tests_setting(kept))
        add_row(to, (struct doc_ignored){"", "the option own_tests" NO_EFFECT, code});
    if (kept->module_count > 0 && options->test_timeout_s &&
        options->test_timeout_s * 1000 != kept->test_timeout_ms)
        add_row(to, (struct doc_ignored){"", "the option test_timeout_s" NO_EFFECT, code});
}

/* ---- the new document ------------------------------------------------------------------------ */

/* Lets an unchanged project run again with its earlier recipe (its setup) and package versions.
 * `kept_results` counts its reused results. Returns the value for `doc_project.kept`, which is 0 if
 * no recipe is kept. */
static uint32_t keep_recipe(const struct rerun *self, const struct entry *entry,
                            size_t kept_results, struct rerun_kept *kept, struct rows *new_remarks)
{
    if (entry->is_changed || self->request->options || self->request->has_tests)
        return 0;
    const struct doc_plan *plan = doc_plan(self->earlier, (uint32_t)entry->earlier);
    if (!rerun_can_keep(plan) || doc_has_failed_to_start(self->earlier, (uint32_t)entry->earlier) ||
        (kept_results > 0 && kept_results == plan->module_count))
        return 0;
    uint32_t row = rerun_kept_add(kept, &self->request->logs, plan);
    if (row == 0 && plan->module_count > 0)
        add_row(new_remarks, (struct doc_ignored){entry->project.name, VERSIONS_LOST,
                                                  message_code(MESSAGE_VERSIONS_LOST)});
    return row;
}

/* Returns the earlier request with the sender and the options of the new one. */
static struct doc_req renew_request(const struct rerun *self)
{
    struct doc_req req = *self->earlier->req;
    if (has_new_options(self))
        req.options = self->sent->options;
    if (self->request->has_tests) {
        req.overlay = self->sent->overlay;
        req.given_variables = self->sent->given_variables;
        req.given_python = self->sent->given_python;
        req.given_services = self->sent->given_services;
        req.given_setup = self->sent->given_setup;
        req.given_as_of = self->sent->given_as_of;
    }
    if (is_run_of_checkout(self) || self->request->has_tests || req.pythons.count == 0)
        req.pythons = self->sent->pythons;
    rules_store(&req);
    req.origin = doc_origin(self->earlier);
    req.created_ms = self->sent->created_ms;
    req.body = self->sent->body;
    req.key = self->sent->key;
    req.by = self->sent->by;
    req.who = self->sent->who;
    req.user = self->sent->user;
    req.rerun_of = self->earlier->id;
    req.env = self->sent->env;
    req.services = self->sent->services;
    req.secret = (struct hash){0};
    req.statuses = false;
    return req;
}

/* Appends the controls to `entries`, and returns their number. */
static uint32_t add_controls(const struct rerun *self)
{
    const struct doc_req *before = self->earlier->req;
    uint32_t count = 0;
    for (size_t p = doc_student_count(before); count < DOC_CONTROLS; count++, p++) {
        const struct doc_project *sent = self->sent_controls[count];
        if (!sent && p >= before->project_count)
            break;
        self->entries[self->count + count] =
            sent ? (struct entry){.project = *sent, .earlier = -1, .is_changed = true}
                 : (struct entry){.project = before->projects[p], .earlier = (int64_t)p};
    }
    return count;
}

/* Returns the new grading, which borrows from `weights`; or NULL. */
static const struct doc_grading *choose_grading(const struct rerun *self, bool keeps_results,
                                                struct kept_weights *weights)
{
    const struct submit_options *options = self->request->asked;
    const struct doc_grading *grading = kept_weights_init(weights, self->earlier, keeps_results);
    if (self->request->has_tests)
        weights->grading = *self->sent->grading;
    /* Older tests become current, because no result of theirs is kept. The oldest lack a seed. */
    if (rules_are_tests_older(grading)) {
        uint64_t seed = rules_seed(grading);
        rules_store_in_tests(seed ? seed
                                  : hash_short(&self->earlier->req->overlay) % ID_EVAL_MAX + 1,
                             &weights->grading);
    }
    if ((self->request->trusts_tests || (options && options->trusts_tests)) &&
        doc_has_given_tests(self->earlier->req))
        weights->grading.trusts_tests = true;
    return grading;
}

/* Assembles the document from borrowed pieces, and makes a deep copy of it in `out`. */
static void build_delta(const struct rerun *self, struct delta *out)
{
    const struct doc_req *before = self->earlier->req;
    owned_mem struct doc_project *projects =
        mem_new_array(self->count + DOC_CONTROLS, sizeof *projects);
    owned_mem struct doc_ignored *ignored = mem_new_array(DOC_IGNORED_MAX, sizeof *ignored);
    owned_mem struct doc_ignored *remarks = mem_new_array(DOC_IGNORED_MAX, sizeof *remarks);
    owned_delta work = {0};
    doc_work(self->earlier, &work);
    owned_mem struct doc_plan *plans = mem_new_array(work.plan_count + 1, sizeof *plans);
    owned_mem struct doc_rec *recs = mem_new_array(work.res_count + 1, sizeof *recs);
    owned_mem struct doc_kept *recipes = mem_new_array(before->project_count + 1, sizeof *recipes);
    struct rerun_kept kept = {.rows = recipes};
    struct rows left_out = {.list = ignored};
    struct rows new_remarks = {.list = remarks};
    struct delta delta = {.id = self->earlier->id, .plans = plans, .res = recs};
    size_t total = self->count + add_controls(self);
    remark_on_ignored_options(self, &new_remarks);
    if (!rules_allow_reuse(before) && !self->request->has_tests && !is_run_of_checkout(self))
        add_row(&new_remarks,
                (struct doc_ignored){"", OLDER_RESULTS, message_code(MESSAGE_OLDER_RESULTS)});
    for (uint32_t p = 0; p < total; p++) {
        size_t first = delta.res_count;
        keep_plan_and_results(self, p, plans, recs, &delta);
        projects[p] = self->entries[p].project;
        projects[p].kept =
            keep_recipe(self, &self->entries[p], delta.res_count - first, &kept, &new_remarks);
    }
    add_rows(self, &left_out, before->ignored, before->ignored_count, self->sent->ignored,
             self->sent->ignored_count);
    remark_on_sent(self, &new_remarks);
    add_rows(self, &new_remarks, before->remarks, before->remark_count, self->sent->remarks,
             self->sent->remark_count);
    for (uint32_t p = 0; p < before->project_count; p++) {
        const struct doc_source *source = doc_source(self->earlier, p);
        if (source)
            add_rows(self, &new_remarks, source->remarks, source->remark_count, NULL, 0);
    }
    struct doc_req req = renew_request(self);
    req.projects = projects;
    req.project_count = total;
    owned_mem struct doc_set *sets = doc_bequeath_sets(self->earlier, &req.sets);
    if (is_run_of_checkout(self))
        req.sets.count = 0;
    req.kept = kept.rows;
    req.kept_count = kept.count;
    __attribute__((cleanup(kept_weights_fini))) struct kept_weights weights;
    bool keeps_results = delta.res_count > 0 && recs[0].p < self->count;
    req.grading = choose_grading(self, keeps_results, &weights);
    weights.grading.control_count = (uint32_t)(total - self->count);
    req.ignored = ignored;
    req.ignored_count = left_out.count;
    req.remarks = remarks;
    req.remark_count = new_remarks.count;
    delta.req = &req;
    delta_copy(&delta, out);
}

int rerun_delta(const struct doc *earlier, const struct rerun_request *request,
                const struct doc_req *sent, struct delta *out, struct err *err)
{
    size_t most = earlier->req->project_count + sent->project_count;
    owned_mem struct entry *entries = mem_new_array(most + 1, sizeof *entries);
    struct doc_req students = *sent;
    struct rerun self = {
        .earlier = earlier, .request = request, .sent = &students, .entries = entries};
    if (request->has_tests ? sent->grading->control_count == DOC_CONTROLS : request->has_solution)
        self.sent_controls[DOC_CONTROL_SOLUTION] = &sent->projects[--students.project_count];
    if (request->has_tests && sent->grading->control_count > 0)
        self.sent_controls[DOC_CONTROL_EMPTY] = &sent->projects[--students.project_count];
    *out = (struct delta){0};
    int rc = check_folder(&self, err) || check_format(&self, err) || check_env(&self, err) ||
                     merge_projects(&self, err) || find_named(&self, err)
                 ? err->code
                 : 0;
    for (size_t i = 0; !rc && i < self.count; i++)
        if (!entries[i].is_changed)
            retry_clone(&self, &entries[i]);
    if (!rc)
        build_delta(&self, out);
    for (size_t i = 0; i < self.count; i++) {
        free(entries[i].own_name);
        free(entries[i].remark);
    }
    return rc;
}
