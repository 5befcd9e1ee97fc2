/* assignment_download: POST /assignments/<id>/download adds the archive of submissions that an
 * instructor has downloaded from a course platform.
 *
 * The archive is unpacked, its projects are paired with students, and unknown students are
 * enrolled. Once the roster is stored, each project is submitted as an attempt. Files that the
 * student has already handed in are usually skipped, so the request can be repeated. */
#include "node/apps/assignments/assignment_request.h"
#include "node/apps/assignments/derived_doc.h"
#include "node/apps/assignments/handlers.h"
#include "node/apps/assignments/pairing.h"
#include "node/apps/assignments/repeats.h"
#include "node/apps/assignments/stages.h"
#include "node/marks/student.h"
#include "node/report/document.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "runner/intake/layout/documents.h"

#include <assert.h>
#include <string.h>

static bool has_new_attempt(const struct assignment_request *self, uint64_t student)
{
    for (size_t i = 0; i < hand_ins_count(&self->batch); i++)
        if (self->downloaded[i].student == student && hand_ins_is_accepted(&self->batch, i))
            return true;
    return false;
}

/* Responds after a partial failure. The response names each added attempt, and omits the changes
 * and notes of the refused ones. */
static void refuse_rest(struct assignment_request *self, const struct err *err)
{
    __attribute__((cleanup(opt_list_fini))) struct opt_list notes = {0};
    const struct opt_list *planned = &self->edits.notes;
    owned_mem bool *is_void = mem_new_array(planned->count + 1, sizeof *is_void);
    for (size_t i = 0; i < hand_ins_count(&self->batch); i++) {
        const struct downloaded *attempt = &self->downloaded[i];
        if (hand_ins_is_accepted(&self->batch, i)) {
            owned_mem char *note = mem_printf("%s was added.", attempt->name);
            opt_list_add(&notes, note);
            continue;
        }
        for (size_t n = attempt->first_note; n < attempt->end_note; n++)
            is_void[n] = true;
        if (!has_new_attempt(self, attempt->student))
            impact_drop(&self->changes, attempt->student);
    }
    for (size_t n = 0; n < planned->count; n++)
        if (!is_void[n])
            opt_list_add(&notes, planned->items[n]);
    assignment_request_refuse_rest(self, err, &notes);
}

static void on_added(void *arg)
{
    struct assignment_request *self = arg;
    struct err err = ERR_INIT;
    if (self->batch.refused == 0) {
        assignment_request_show(self, 200);
        return;
    }
    err_refuse(&err, ERR_UNAVAILABLE, "unavailable",
               "%zu of %zu submissions were not added; send the download again: %.300s",
               self->batch.refused, hand_ins_count(&self->batch), self->batch.why.text);
    refuse_rest(self, &err);
}

/* A project that fits no student gets a student of its own. */
static struct enrolled make_roster_entry(const struct doc_project *project)
{
    const struct student_facts *student = &project->student;
    return (struct enrolled){.person = {.name = student->name ? student->name : project->name,
                                        .email = "",
                                        .id = student->id ? student->id : "",
                                        .platform = student->platform}};
}

/* The projects of the download, and their students in the roster of `ledger`. */
struct paired {
    const struct ledger *ledger;
    struct doc_project *projects; /* borrow from the submission */
    struct hash *code_trees;      /* `project_tree` of each */
    size_t project_count;
    struct pairing *pairs;
    size_t count;
};

static void paired_fini(struct paired *self)
{
    free(self->projects);
    free(self->code_trees);
    free(self->pairs);
}
#define owned_paired __attribute__((cleanup(paired_fini))) struct paired

/* Returns NULL if the tests can run on the project. */
static const char *why_unusable(const struct assignment *assignment,
                                const struct intake_project *project)
{
    if (!project->failure && project->has_only_documents && assignment_needs_code(assignment))
        return "it has " DOCUMENTS_ONLY;
    return project->failure;
}

static void pair_projects(struct paired *out, const struct ledger *ledger,
                          const struct intake_result *sent)
{
    *out =
        (struct paired){.ledger = ledger,
                        .projects = mem_new_array(sent->project_count + 1, sizeof *out->projects)};
    out->code_trees = mem_new_array(sent->project_count + 1, sizeof *out->code_trees);
    for (const struct intake_project *from = sent->projects;
         from < sent->projects + sent->project_count; from++)
        if (!why_unusable(out->ledger->assignment, from)) {
            out->code_trees[out->project_count] = from->project_tree;
            out->projects[out->project_count++] =
                (struct doc_project){.name = from->name,
                                     .source = from->source ? from->source : "download",
                                     .bundle = from->bundle,
                                     .tree = from->tree,
                                     .bytes = from->source_bytes,
                                     .files = from->file_count,
                                     .left_out = from->left_out,
                                     .student = from->student};
        }
    out->pairs =
        pairing_find(out->ledger->assignment, out->projects, out->project_count, &out->count);
}

/* Returns the row of the paired student, else of the student who was enrolled for the project, else
 * NULL. */
static const struct ledger_row *find_row(const struct paired *self, const struct pairing *pair)
{
    const struct enrolled person = make_roster_entry(&self->projects[pair->project]);
    return ledger_find(self->ledger,
                       pair->student ? pair->student->id : enrolled_id(&person.person));
}

/* Returns why the project is skipped as a duplicate, or NULL. The pairs of one student are
 * adjacent. */
static const char *why_repeated(const struct paired *self, const struct pairing *pair,
                                const struct ledger_row *row)
{
    const struct pairing *first = pair, *end = pair + 1;
    while (pair->student && first > self->pairs && first[-1].student == pair->student)
        first--;
    while (pair->student && end < self->pairs + self->count && end->student == pair->student)
        end++;
    size_t count = (size_t)(end - first);
    owned_mem struct hash *sent = mem_new_array(count, sizeof *sent);
    for (size_t i = 0; i < count; i++)
        sent[i] = self->projects[first[i].project].tree;
    const char *why = repeats_why_skipped(row, &sent[pair - first], sent, count);
    const struct hash *code = &self->code_trees[pair->project];
    return why || !doc_hash_is_set(code) ? why : repeats_why_code_skipped(row, code);
}

/* Returns NULL if the project belongs to its student, or to a new one. Moodle numbers groups and
 * people separately, so a group's folder can have the number of an unrelated student. */
static const char *why_unclear(const struct pairing *pair, const struct doc_project *project)
{
    const char *platform = project->student.platform;
    if (pair->has_other_name && platform && platform_of_key(platform) == PLATFORM_MOODLE)
        return "the roster has its id under another name";
    if (pair->is_ambiguous)
        return "several students fit; name it after the student's e-mail address or number";
    return NULL;
}

/* Returns NULL if the project becomes an attempt. */
static const char *why_skipped(const struct paired *paired, const struct pairing *pair,
                               const struct doc_project *project, const struct ledger_row *row)
{
    const char *why = why_unclear(pair, project);
    if (why)
        return why;
    return row ? why_repeated(paired, pair, row) : "it fits no student";
}

static void note_added(struct edits *edits, const struct paired *paired, const struct pairing *pair,
                       const struct ledger_row *row)
{
    const struct doc_project *project = &paired->projects[pair->project];
    const struct settings *settings = &paired->ledger->assignment->settings;
    const struct hash *code = &paired->code_trees[pair->project];
    const struct ledger_attempt *same = repeats_find_penalised(row, &project->tree);
    if (!same && doc_hash_is_set(code))
        same = repeats_find_penalised(row, code);
    if (same)
        edits_note(edits, mem_printf("%s has the files of attempt %u of %s, which is %s; as a "
                                     "download they count in full.",
                                     project->name, same->number, row->student->label,
                                     same->is_discarded    ? "discarded"
                                     : same->late_days > 0 ? "late"
                                                           : "over the limit"));
    if (project->student.is_late)
        edits_note(edits,
                   mem_printf("%s is late on the platform, but a download gets no deduction.",
                              project->name));
    if (pair->has_other_name)
        edits_note(edits, mem_printf("%s was added to %s, who has its id under another name.",
                                     project->name, row->student->label));
    if (row->counted && !row->counted->files->hand_in.by_staff && !settings->counts_best)
        edits_note(
            edits,
            mem_printf(
                "The submission \"%s\" now counts instead of attempt %u, which %s handed in.",
                project->name, row->counted->number, row->student->label));
}

static const char *bundle_path(const struct intake_result *sent, const struct hash *bundle)
{
    for (size_t i = 0; i < sent->project_count; i++)
        if (sent->projects[i].path &&
            memcmp(&sent->projects[i].bundle, bundle, sizeof *bundle) == 0)
            return sent->projects[i].path;
    return NULL;
}

/* The time identifies an attempt, so it differs for each project. */
static void draft_attempts(struct assignment_request *self)
{
    owned_forecast enrolled;
    owned_paired paired;
    bool is_readable = assignment_request_forecast(self, &enrolled);
    assert(is_readable); /* the edits only add students */
    pair_projects(&paired, &enrolled.ledger, self->download);
    self->downloaded = mem_new_array(paired.count + 1, sizeof *self->downloaded);
    uint64_t first_ms = clock_wall_ms() - paired.project_count;
    for (const struct pairing *at = paired.pairs; at < paired.pairs + paired.count; at++) {
        const struct doc_project *project = &paired.projects[at->project];
        const struct ledger_row *row = find_row(&paired, at);
        const char *why = why_skipped(&paired, at, project, row);
        struct delta draft;
        if (why) {
            edits_note(&self->edits, mem_printf("%s was not added: %s", project->name, why));
            continue;
        }
        size_t first_note = self->edits.notes.count;
        note_added(&self->edits, &paired, at, row);
        self->downloaded[hand_ins_count(&self->batch)] = (struct downloaded){
            project->name, row->student->id, first_note, self->edits.notes.count};
        derived_doc_draft(paired.ledger->assignment, row->student,
                          ledger_next_place(paired.ledger, row, first_ms + at->project), project,
                          NULL, &draft);
        hand_ins_add(&self->batch, &draft, 0, bundle_path(self->download, &project->bundle));
    }
}

static void add_attempts(struct assignment_request *self)
{
    hand_ins_start(&self->batch, self->pending.request.backend, on_added, self);
}

static void note_left_out(struct edits *edits, const struct intake_result *sent,
                          const struct assignment *assignment, const struct doc *check)
{
    const struct doc_grading *grading = check && check->req ? check->req->grading : NULL;
    for (size_t i = 0; i < sent->project_count; i++) {
        const struct intake_project *project = &sent->projects[i];
        const char *why = why_unusable(assignment, project);
        if (why)
            edits_note(edits, mem_printf("%s was not added: %s", project->name, why));
    }
    for (size_t i = 0; i < sent->remark_count; i++)
        if (document_shows_remark(grading, sent->remarks[i].message))
            edits_note_about(edits, sent->remarks[i].path, sent->remarks[i].why);
    for (size_t i = 0; i < sent->ignored_count; i++)
        edits_note_about(edits, sent->ignored[i].path, sent->ignored[i].why);
}

static void enrol_unknown_students(void *arg, const struct submit *submit)
{
    struct assignment_request *self = arg;
    struct err err = ERR_INIT;
    owned_enrolment unknown_students = {.are_new = true};
    const struct ledger *ledger = assignment_of_id(self->pending.request.backend, self->id, &err);
    if (!ledger) {
        assignment_request_refuse(self, &err);
        return;
    }
    owned_paired paired;
    self->download = &submit->unpacked[SUBMIT_PROJECTS];
    pair_projects(&paired, ledger, self->download);
    for (size_t i = 0; i < paired.count; i++) {
        const struct doc_project *project = &paired.projects[paired.pairs[i].project];
        const struct enrolled person = make_roster_entry(project);
        if (!why_unclear(&paired.pairs[i], project) && !find_row(&paired, &paired.pairs[i]))
            enrolment_add(&unknown_students, &person);
    }
    if (edits_enrol(&self->edits, assignment_request_doc(self), &unknown_students, false, &err)) {
        assignment_request_refuse(self, &err);
        return;
    }
    note_left_out(&self->edits, self->download, paired.ledger->assignment,
                  store_find(self->pending.request.backend->config.store,
                             paired.ledger->assignment->tests.id, NULL));
    draft_attempts(self);
    assignment_request_store(self, add_attempts);
}

static void *open_download(struct http_exchange *x, void *arg, struct err *err)
{
    struct request request = request_of(arg, x);
    const struct ledger *ledger = assignment_in_path(&request, err);
    if (!ledger)
        return NULL;
    struct assignment_request *self =
        assignment_request_open(&request, ledger->assignment->id, SUBMIT_CUSTOM, " file ", err);
    if (!self)
        return NULL;
    submit_job_input(self->job)->stages = class_download_stages;
    submit_job_input(self->job)->tests = ledger->assignment->tests.id;
    return self;
}

const struct http_form assignments_download_form = ASSIGNMENT_FORM(open_download);

void assignments_add_download(struct http_exchange *x, void *arg)
{
    struct assignment_request *self = http_state(x);
    struct err err = ERR_INIT;
    (void)arg;
    if (assignment_request_read(self, &err)) {
        assignment_request_refuse(self, &err);
        return;
    }
    submit_job_input(self->job)->options.layout = INTAKE_LAYOUT_CLASS;
    assignment_request_submit(self, enrol_unknown_students);
}
