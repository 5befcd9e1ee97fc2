/* Copies requests and results between evaluations. An attempt takes the tests and the control runs
 * (on an empty project and on the solution) from the assignment's "check" evaluation, so the
 * control runs need not be repeated for each student. */
#include "node/apps/assignments/derived_doc.h"

#include "node/doc/doc_copy.h"
#include "proto/base/mem.h"

#include <assert.h>

#define NO_LEADER ((struct ballot){.epoch = 1}) /* a term that no leader owns */

void derived_doc_work(const struct doc *from, uint32_t first, uint32_t count, uint32_t to,
                      bool is_kept, struct delta *out)
{
    owned_delta all = {0};
    doc_work(from, &all);
    *out = (struct delta){.arena = arena_new(4096)};
    struct doc_plan *plans = arena_take_array(out->arena, all.plan_count, sizeof *plans);
    struct doc_rec *recs = arena_take_array(out->arena, all.res_count, sizeof *recs);
    for (size_t i = 0; i < all.plan_count; i++) {
        struct doc_plan plan = all.plans[i];
        if (plan.p < first || plan.p - first >= count)
            continue;
        plan.p += to - first;
        plan.ballot = NO_LEADER; /* It counts without its sets of versions. */
        plans[out->plan_count++] = plan;
    }
    for (size_t i = 0; i < all.res_count; i++) {
        struct doc_rec rec = all.res[i];
        if (rec.p < first || rec.p - first >= count)
            continue;
        rec.p += to - first;
        rec.ballot = is_kept ? NO_LEADER : rec.ballot;
        rec.cached = rec.cached || is_kept;
        recs[out->res_count++] = rec;
    }
    out->plans = plans;
    out->res = recs;
}

struct doc_project derived_doc_files(const struct doc_project *student,
                                     const struct doc_project *files)
{
    struct doc_project project = *student;
    project.source = files->source;
    project.bundle = files->bundle;
    project.tree = files->tree;
    project.bytes = files->bytes;
    project.files = files->files;
    project.left_out = files->left_out;
    project.lacks = files->lacks;
    project.student.is_late |= files->student.is_late;
    return project;
}

void derived_doc_draft(const struct assignment *assignment, const struct assignee *student,
                       struct ledger_place place, const struct doc_project *files,
                       const struct doc_req *earlier, struct delta *out)
{
    owned_mem char *user = mem_printf("student %s", student->name);
    struct doc_project project = assignee_project(student);
    bool by_staff = earlier ? earlier->hand_in.by_staff : files != NULL;
    if (files)
        project = derived_doc_files(&project, files);
    struct doc_req req = {.name = assignment->settings.name,
                          .hand_in = {.assignment = assignment->id,
                                      .student = student->id,
                                      .at_ms = place.at_ms,
                                      .order_ms = place.order_ms,
                                      .tests = assignment->tests.id,
                                      .max_bytes = files ? 0 : assignment->settings.max_bytes,
                                      .needs_code = !files && assignment_needs_code(assignment),
                                      .by_staff = by_staff},
                          .user = {.id = assignment_user(assignment->id, student->id),
                                   .name = user,
                                   .is_limited = true},
                          .projects = &project,
                          .project_count = 1,
                          .ignored = earlier ? earlier->ignored : NULL,
                          .ignored_count = earlier ? earlier->ignored_count : 0};
    delta_copy(&(struct delta){.req = &req}, out);
}

bool derived_doc_is_check(const struct doc *doc, uint64_t assignment)
{
    const struct doc_req *req = doc ? doc->req : NULL;
    return req && req->hand_in.assignment == assignment && req->grading &&
           req->grading->control_count > 0 && doc_student_count(req) == 0;
}

/* Controls run again beside the student's code if they have not ended, could not be set up, or may
 * have run differently than they would today. */
static bool has_usable_controls(const struct doc *check)
{
    owned_delta work = {0};
    doc_work(check, &work);
    for (size_t i = 0; i < work.plan_count; i++)
        if (work.plans[i].setup.outcome != OUTCOME_NONE || work.plans[i].lacks_tools)
            return false;
    for (size_t i = 0; i < work.res_count; i++)
        if (work.res[i].blame == BLAME_CLUSTER)
            return false;
    return doc_is_complete(check) && rules_allow_reuse(check->req);
}

void derived_doc_attempt(const struct doc *check, const struct doc_req *sent, struct delta *out)
{
    assert(derived_doc_is_check(check, sent->hand_in.assignment) && sent->project_count == 1);
    const struct doc_req *tests = check->req;
    uint32_t controls = tests->grading->control_count;
    struct doc_project projects[1 + DOC_CONTROLS] = {sent->projects[0]};
    struct doc_req req = *sent;
    struct doc_grading grading = *tests->grading;
    owned_delta work = {0};
    grading.is_unmarked = !rules_apply_to_tests(&grading, RULE_REAL_RUNNERS);
    for (uint32_t i = 0; i < controls; i++)
        projects[1 + i] = tests->projects[i];
    req.projects = projects;
    req.project_count = 1 + controls;
    req.options = tests->options;
    req.overlay = tests->overlay;
    req.grading = &grading;
    req.given_variables = tests->given_variables;
    req.pythons = tests->pythons;
    req.given_python = tests->given_python;
    req.services = tests->services;
    req.given_services = tests->given_services;
    req.given_setup = tests->given_setup;
    req.given_as_of = tests->given_as_of;
    rules_store(&req);
    owned_mem struct doc_set *sets = doc_bequeath_sets(check, &req.sets);
    derived_doc_work(check, 0, has_usable_controls(check) ? controls : 0, 1, true, &work);
    work.req = &req;
    delta_copy(&work, out);
}
