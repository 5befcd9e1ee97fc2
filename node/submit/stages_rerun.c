/* stages_rerun: the stages of a submission that use an earlier evaluation.
 *
 * Before unpacking, they read its setup logs for the package versions, and fetch the files to which
 * an upload of changes applies. After unpacking, they merge the upload with it, and fetch the
 * bundles (projects' files) that the rerun reuses. The evaluation is looked up both times, because
 * it may change or be deleted meanwhile. */
#include "node/submit/stages.h"

#include "node/store/ext.h"
#include "node/submit/submit_run.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <assert.h>
#include <string.h>

static int refuse_gone(struct err *err, const char *what)
{
    return err_refuse(err, ERR_NOT_FOUND, "sources-gone", "no reachable node has the %s", what);
}

static int refuse_missing(struct err *err, const char *what, const struct hash *bundle)
{
    char hex[HASH_HEX];
    owned_mem char *named = mem_printf("%s (%s." STORE_EXT_BUNDLE ")", what, hash_hex(bundle, hex));
    return refuse_gone(err, named);
}

static int check_earlier(const struct submit *self, const struct submit_event *event,
                         struct err *err)
{
    char id[ID_EVAL_TEXT];
    const struct doc *doc = event->doc;
    struct access_subject subject = doc ? access_subject_of(doc) : (struct access_subject){0};
    enum access_action action = self->input.kind == SUBMIT_RERUN ? ACCESS_CHANGE : ACCESS_READ;
    int rc = ERR_NOT_FOUND;
    if (!doc)
        rc = (*err = *event->err).code;
    else if (doc->fact_count == 0 && !(doc->req && doc->req->search))
        rc = access_decide(&self->input.viewer, action, &subject, err);
    if (rc == ERR_NOT_FOUND)
        return err_refuse(err, ERR_NOT_FOUND, "evaluation-not-found",
                          "evaluation %s does not exist", id_eval_format(self->input.rerun_of, id));
    if (rc || !doc)
        return rc;
    return doc->req ? 0 : refuse_gone(err, "list of projects of the earlier evaluation");
}

static int look_up_earlier(struct submit *self, const struct submit_facts *facts,
                           struct submit_effect *out, struct err *err)
{
    (void)facts;
    (void)err;
    self->input.rerun.asked = &self->input.options;
    /* The first lookup is skipped if there is neither an archive to unpack nor a log to read. */
    if (*self->stage == &submit_stage_find_earlier || self->input.has_archive[SUBMIT_PROJECTS] ||
        self->input.rerun.has_solution || !self->input.rerun.options)
        *out = (struct submit_effect){.kind = SUBMIT_ASK, .id = self->input.rerun_of};
    return 0;
}

/* ---- before the unpacking -------------------------------------------------------------------- */

static int find_changed(struct submit *self, const struct doc *doc, struct err *err)
{
    struct doc_project project = {0};
    size_t count = doc_student_count(doc->req);
    if (count == 1)
        doc_project(doc, 0, &project);
    self->changed.is_listed = project.is_listed;
    self->changed.has_overlay = doc_hash_is_set(&doc->req->overlay);
    self->changed.base = (struct doc_base){.bundle = project.bundle, .tree = project.tree};
    if (doc_hash_is_set(&project.base.bundle)) {
        self->changed.base = project.base;
        self->changed.patch = project.bundle;
    }
    if (!self->input.rerun.has_changes)
        return 0;
    if (count != 1)
        return err_refuse(
            err, ERR_UNPROCESSABLE, "unprocessable",
            "changes: the earlier evaluation has %zu projects; changes can only be sent "
            "for an evaluation with one project",
            count);
    return doc_hash_is_set(&project.bundle) ? 0 : refuse_gone(err, "files that were changed");
}

static int look_up_changed(struct submit *self, const struct submit_facts *facts,
                           struct submit_effect *out, struct err *err)
{
    return self->input.rerun.has_changes ? look_up_earlier(self, facts, out, err) : 0;
}

static int read_changed(struct submit *self, const struct submit_event *event,
                        const struct submit_facts *facts, struct err *err)
{
    (void)facts;
    return check_earlier(self, event, err) ? err->code : find_changed(self, event->doc, err);
}

/* For a new evaluation that uploads only changed files. It takes the other files from the earlier
 * evaluation, but no results. */
const struct submit_stage submit_stage_read_changed = {look_up_changed, read_changed};

static int read_earlier(struct submit *self, const struct submit_event *event,
                        const struct submit_facts *facts, struct err *err)
{
    struct submit_input *input = &self->input;
    (void)facts;
    if (check_earlier(self, event, err))
        return err->code;
    /* Treat a single late project as part of its class, so that a folder of tests beside it is not
     * taken for the student's own. */
    size_t count = doc_student_count(event->doc->req);
    if (input->options.layout == INTAKE_LAYOUT_AUTO && count > 1)
        input->options.layout = INTAKE_LAYOUT_CLASS;
    if (event->doc->req->grading)
        submit_input_take_tests(input, event->doc->req->grading);
    if (!input->rerun.options)
        rerun_logs_init(&input->rerun.logs, event->doc);
    return find_changed(self, event->doc, err);
}

const struct submit_stage submit_stage_read_earlier = {look_up_earlier, read_earlier};

static int look_up_marking(struct submit *self, const struct submit_facts *facts,
                           struct submit_effect *out, struct err *err)
{
    (void)facts;
    (void)err;
    if (self->input.rerun.has_tests || self->input.rerun.has_solution)
        *out = (struct submit_effect){.kind = SUBMIT_ASK, .id = self->input.rerun_of};
    return 0;
}

static const char *why_not_marked_again(const struct rerun_request *rerun,
                                        const struct doc_req *earlier)
{
    if (earlier->hand_in.assignment)
        return "this evaluation belongs to an assignment: replace the assignment's tests instead";
    if (!earlier->grading || earlier->grading->module_count == 0)
        return "the earlier evaluation had no instructor's tests, so its upload has kept other "
               "files: send the class again";
    return !rerun->has_tests && earlier->grading->control_count == 0
               ? "the earlier evaluation has no control runs: send the tests too"
               : NULL;
}

/* Takes what new tests keep of the earlier ones. */
static int read_marking(struct submit *self, const struct submit_event *event,
                        const struct submit_facts *facts, struct err *err)
{
    struct submit_input *input = &self->input;
    (void)facts;
    if (check_earlier(self, event, err))
        return err->code;
    const struct doc_req *req = event->doc->req;
    const char *why = why_not_marked_again(&input->rerun, req);
    if (why || !input->rerun.has_tests)
        return why ? err_refuse(err, ERR_UNPROCESSABLE, "unprocessable", "%s", why) : 0;
    const struct doc_grading *grading = req->grading;
    input->seed = rules_seed(grading);
    input->options.trusts_tests |= grading->trusts_tests;
    input->options.earlier = (struct submit_earlier){.is_class = true,
                                                     .own_tests = doc_own_tests_setting(grading),
                                                     .scale = doc_scale(grading),
                                                     .student_count = doc_student_count(req)};
    self->base_id = input->rerun_of;
    submit_replace_tests(self, event->doc);
    return 0;
}

const struct submit_stage submit_stage_read_marking = {look_up_marking, read_marking};

static int read_log(struct submit *self, const struct submit_facts *facts,
                    struct submit_effect *out, struct err *err)
{
    const struct rerun_logs *logs = &self->input.rerun.logs;
    (void)facts;
    (void)err;
    if (logs->read_count < logs->count)
        *out = (struct submit_effect){.kind = SUBMIT_READ,
                                      .id = self->input.rerun_of,
                                      .log = &logs->items[logs->read_count].blob};
    return 0;
}

static int on_log(struct submit *self, const struct submit_event *event,
                  const struct submit_facts *facts, struct err *err)
{
    (void)facts;
    (void)err;
    rerun_logs_take(&self->input.rerun.logs, event->report);
    return SUBMIT_STAGE_AGAIN;
}

const struct submit_stage submit_stage_read_logs = {read_log, on_log};

static struct submit_effect make_fetch_effect(struct submit *self, const struct hash *hashes,
                                              size_t count, const struct hash *base)
{
    self->bundles = mem_resize(self->bundles, count + 1, sizeof *self->bundles);
    for (size_t i = 0; i < count; i++)
        self->bundles[i] = (struct submit_bundle){
            .hash = hashes[i], .is_base = base && memcmp(&hashes[i], base, sizeof *base) == 0};
    return (struct submit_effect){.kind = SUBMIT_FETCH,
                                  .id = self->input.rerun_of,
                                  .bundles = self->bundles,
                                  .bundle_count = count};
}

static int fetch_base(struct submit *self, const struct submit_facts *facts,
                      struct submit_effect *out, struct err *err)
{
    (void)facts;
    (void)err;
    const struct hash parts[] = {self->changed.base.bundle, self->changed.patch};
    if (self->input.rerun.has_changes)
        *out = make_fetch_effect(self, parts, doc_hash_is_set(&parts[1]) ? 2 : 1,
                                 self->changed.is_listed ? parts : NULL);
    return 0;
}

static int on_base(struct submit *self, const struct submit_event *event,
                   const struct submit_facts *facts, struct err *err)
{
    (void)self;
    (void)facts;
    if (event->err && !event->missing)
        return (*err = *event->err).code;
    return event->missing ? refuse_missing(err, "files that were changed", event->missing) : 0;
}

const struct submit_stage submit_stage_fetch_base = {fetch_base, on_base};

/* ---- after the unpacking --------------------------------------------------------------------- */

static int on_earlier(struct submit *self, const struct submit_event *event,
                      const struct submit_facts *facts, struct err *err)
{
    (void)facts;
    if (check_earlier(self, event, err))
        return err->code;
    self->earlier = event->doc;
    return 0;
}

const struct submit_stage submit_stage_find_earlier = {look_up_earlier, on_earlier};

/* The merge does no I/O, but it computes the marks of the whole earlier class. It is an effect so
 * that it can run outside the event loop. */
static int merge_earlier(struct submit *self, const struct submit_facts *facts,
                         struct submit_effect *out, struct err *err)
{
    const struct intake_result *projects = &self->unpacked[SUBMIT_PROJECTS];
    assert(self->earlier && !self->delta.req);
    if (submit_request_build(self, facts, &self->delta, err))
        return err->code;
    if (projects->project_count == 1)
        self->input.rerun.folder = projects->projects[0].folder;
    self->input.rerun.is_forced = self->input.is_forced;
    *out = (struct submit_effect){.kind = SUBMIT_MERGE,
                                  .earlier = steal_ptr(&self->earlier),
                                  .rerun = &self->input.rerun,
                                  .delta = &self->delta};
    return 0;
}

static int on_merged(struct submit *self, const struct submit_event *event,
                     const struct submit_facts *facts, struct err *err)
{
    (void)facts;
    if (event->err)
        return (*err = *event->err).code;
    series_note_sent(&self->series, self->delta.req);
    delta_fini(&self->delta);
    self->delta = *event->merged;
    *event->merged = (struct delta){0};
    return submit_run_check(self->delta.req, err);
}

const struct submit_stage submit_stage_merge_earlier = {merge_earlier, on_merged};

static bool has_bundle(const struct intake_result *sent, const struct hash *bundle)
{
    for (size_t i = 0; i < sent->project_count; i++)
        if (sent->projects[i].path &&
            memcmp(&sent->projects[i].bundle, bundle, sizeof *bundle) == 0)
            return true;
    return false;
}

static bool was_sent(const struct submit *self, const struct hash *bundle)
{
    if (has_bundle(&self->unpacked[SUBMIT_PROJECTS], bundle) ||
        has_bundle(&self->unpacked[SUBMIT_TESTS], bundle) || has_bundle(&self->controls, bundle))
        return true;
    return self->input.draft_bundle &&
           memcmp(&self->input.draft.req->projects[0].bundle, bundle, sizeof *bundle) == 0;
}

static int fetch_kept(struct submit *self, const struct submit_facts *facts,
                      struct submit_effect *out, struct err *err)
{
    const struct doc_req *req = self->delta.req;
    const struct hash *base = NULL;
    owned_mem struct hash *hashes = mem_new_array(doc_bundles_max(req), sizeof *hashes);
    size_t count = delta_bundles(&self->delta, hashes), kept = 0;
    (void)facts;
    (void)err;
    for (size_t i = 0; i < count; i++)
        if (!was_sent(self, &hashes[i]))
            hashes[kept++] = hashes[i];
    for (size_t p = 0; p < req->project_count; p++)
        if (doc_hash_is_set(&req->projects[p].base.bundle))
            base = &req->projects[p].base.bundle;
    *out = make_fetch_effect(self, hashes, kept, base);
    return 0;
}

static int on_kept(struct submit *self, const struct submit_event *event,
                   const struct submit_facts *facts, struct err *err)
{
    const struct doc_req *req = self->delta.req;
    const char *owner = "the instructor's tests";
    (void)facts;
    if (event->err && !event->missing)
        return (*err = *event->err).code;
    if (!event->missing)
        return 0;
    for (size_t p = 0; p < req->project_count; p++)
        if (memcmp(&req->projects[p].bundle, event->missing, sizeof(struct hash)) == 0 ||
            memcmp(&req->projects[p].base.bundle, event->missing, sizeof(struct hash)) == 0)
            owner = p < doc_student_count(req) ? req->projects[p].name : "the solution";
    owned_mem char *what = mem_printf("files of %.200s", owner);
    return refuse_missing(err, what, event->missing);
}

const struct submit_stage submit_stage_fetch_kept = {fetch_kept, on_kept};
