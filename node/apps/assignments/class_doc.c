/* Builds the document of a class. Each attempt's results are copied under the student's project
 * number. The control runs (the tests on an empty project and on the solution) follow the students.
 * The request comes last, from the "check": the evaluation that holds the tests. A complete
 * document is then sealed, that is, given its final result. */
#include "node/apps/assignments/class_doc.h"

#include "node/apps/assignments/derived_doc.h"
#include "node/apps/assignments/standing.h"
#include "node/doc/arena.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

static struct doc_project make_project(struct arena *arena, const struct ledger_row *row)
{
    const struct ledger_attempt *attempt = row->counted;
    struct doc_project project = assignee_project(row->student);
    const char **texts[] = {&project.name, &project.student.platform, &project.student.id,
                            &project.student.name, &project.student.group};
    for (size_t i = 0; i < countof(texts); i++)
        *texts[i] = arena_text(arena, *texts[i], DOC_NAME_MAX);
    /* The summary withholds marks itself, and needs them to name the cause. */
    project.standing = standing_of_attempt(attempt, false);
    project.student.is_late = project.standing.late_days > 0;
    project.failure = attempt ? NULL : "no attempt counts";
    return project;
}

static uint64_t mix_signature(uint64_t signature, uint64_t a, uint64_t b)
{
    return hash_u64((const uint64_t[]){signature, a, b}, 3 * sizeof(uint64_t));
}

static void apply_delta(struct class_draft *self, struct delta *delta)
{
    unsigned changed;
    delta->id = self->doc->id;
    int rc = doc_apply(self->doc, delta, &changed, NULL);
    assert(rc == 0);
}

void class_draft_init(struct class_draft *out, const struct ledger *ledger,
                      const struct doc *review, uint64_t check_digest, struct gap_causes causes)
{
    const struct assignment *assignment = ledger->assignment;
    struct arena *arena = arena_new(4096);
    size_t capacity = assignment->student_count + DOC_CONTROLS;
    *out = (struct class_draft){
        .signature = mix_signature(0, assignment->digest, check_digest),
        .sources = arena_take_array(arena, capacity, sizeof *out->sources),
        .arena = arena,
        .doc = doc_new(assignment->id),
        .req = {.created_ms = assignment->created_ms,
                .name = arena_text(arena, assignment->settings.name, DOC_NAME_MAX),
                .user.name = arena_text(arena, assignment->owner, DOC_BY_MAX),
                .hand_in.assignment = assignment->id},
        .projects = arena_take_array(arena, capacity, sizeof *out->projects),
        .has_results = arena_take_array(arena, capacity, sizeof *out->has_results)};
    for (size_t i = 0; i < assignment->student_count; i++) {
        const struct ledger_attempt *attempt = ledger->rows[i].counted;
        owned_adjustment adjustment = {0};
        if (ledger->rows[i].has_twin) {
            apply_delta(out, &(struct delta){.conflicts = DOC_TWO_REQUESTS});
            out->signature = mix_signature(out->signature, i, UINT64_MAX);
        }
        if (!attempt && !review_find(review, assignment->students[i].project,
                                     assignment->tests.scale, &adjustment))
            continue;
        size_t p = out->source_count++;
        out->projects[p] = make_project(arena, &ledger->rows[i]);
        out->signature = mix_signature(out->signature, i, p);
        if (!attempt)
            continue;
        if (gaps_is_lost(causes, ledger_evaluation(attempt))) {
            out->projects[p].failure = "this node has lost the result of the attempt that counts";
            out->projects[p].is_clusters = true;
            continue;
        }
        out->sources[p] = ledger_evaluation(attempt);
        out->has_results[p] = attempt->state != MARKING_RUNNING;
        out->signature = mix_signature(out->signature, out->sources[p], attempt->state);
        if (attempt->run) /* its result may be replaced */
            out->signature =
                mix_signature(out->signature, attempt->run->nota_e5, attempt->run->disclaimers);
    }
    out->sources[out->source_count++] = assignment->tests.id;
}

void class_draft_fini(struct class_draft *self)
{
    doc_free(self->doc);
    arena_free(self->arena);
    *self = (struct class_draft){0};
}

static void add_work(struct class_draft *self, const struct doc *from, size_t first, size_t count,
                     size_t to)
{
    owned_delta work = {0};
    derived_doc_work(from, (uint32_t)first, (uint32_t)count, (uint32_t)to, false, &work);
    apply_delta(self, &work);
}

/* Copies the first control runs that are offered. A marked attempt is offered before the check,
 * because its control runs have succeeded even if the check's have not. */
static void add_controls(struct class_draft *self, const struct doc *from)
{
    if (!self->has_controls)
        add_work(self, from, doc_student_count(from->req), DOC_CONTROLS, self->source_count - 1);
    self->has_controls = true;
}

static void add_attempt(struct class_draft *self, const struct doc *doc, size_t p)
{
    struct doc_project *project = &self->projects[p], files;
    doc_project(doc, 0, &files);
    *project = derived_doc_files(project, &files);
    project->left_out = arena_text(self->arena, files.left_out, DOC_TEXT_MAX);
    /* Exports read a platform's id from the name of a file, so a student must not choose it. They
     * read none from a URL. */
    project->source = doc->req->hand_in.by_staff || strstr(files.source, "://")
                          ? arena_text(self->arena, files.source, DOC_TEXT_MAX)
                          : "hand-in";
    if (!self->has_results[p])
        return;
    project->failure = arena_text(self->arena, files.failure, DOC_TEXT_MAX);
    project->is_clusters = files.is_clusters;
    apply_delta(self,
                &(struct delta){.degraded = doc_is_provisional(doc), .conflicts = doc->conflicts});
    add_work(self, doc, 0, 1, p);
    if (project->standing.has_nota)
        add_controls(self, doc);
}

static void add_check(struct class_draft *self, const struct doc *check)
{
    const struct doc_req *tests = check->req;
    struct doc_req req = self->req;
    add_controls(self, check);
    /* No digest covers the students' standings, so the signature makes the digest depend on
     * them. */
    req.body = hash_of(&self->signature, sizeof self->signature);
    req.options = tests->options;
    req.overlay = tests->overlay;
    req.grading = tests->grading;
    req.remarks = tests->remarks;
    req.remark_count = tests->remark_count;
    req.projects = self->projects;
    req.project_count = self->source_count - 1;
    for (size_t i = 0; i < tests->project_count; i++)
        self->projects[req.project_count++] = tests->projects[i];
    apply_delta(self, &(struct delta){.req = &req});
}

bool class_draft_add(struct class_draft *self, const struct doc *doc)
{
    assert(self->added < self->source_count);
    bool is_check = self->added == self->source_count - 1;
    if (is_check && derived_doc_is_check(doc, self->doc->id))
        add_check(self, doc);
    else if (!is_check && doc && doc_student_count(doc->req) == 1)
        add_attempt(self, doc, self->added);
    else if (self->sources[self->added])
        return false;
    self->added++;
    return true;
}

struct doc *class_draft_finish(struct class_draft *self)
{
    const struct ballot no_leader = {.epoch = 1};
    assert(self->added == self->source_count);
    if (doc_is_complete(self->doc)) {
        owned_delta seal;
        doc_make_seal(self->doc, no_leader, 0, self->req.created_ms, &seal);
        seal.com = no_leader;
        apply_delta(self, &seal);
    }
    return steal_ptr(&self->doc);
}
