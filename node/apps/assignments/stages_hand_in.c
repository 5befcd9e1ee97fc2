/* The submission stages that make a run of a student's attempt. They join the student's files with
 * the assignment's "check", the evaluation that holds its tests. The check has already listed the
 * tests and run them on the empty project and the solution, so there are no stages for that. */
#include "node/apps/assignments/stages.h"

#include "node/apps/assignments/derived_doc.h"
#include "runner/intake/layout/documents.h"

static int apply_refusal(struct submit *self, const struct submit_facts *facts,
                         struct submit_effect *out, struct err *err)
{
    (void)facts;
    (void)out;
    return self->input.refusal.code ? (*err = self->input.refusal).code : 0;
}

static const struct submit_stage stage_refuse = {.begin = apply_refusal};

static int request_check_doc(struct submit *self, const struct submit_facts *facts,
                             struct submit_effect *out, struct err *err)
{
    (void)facts;
    (void)err;
    const struct doc_req *draft = self->input.draft.req;
    *out = (struct submit_effect){.kind = SUBMIT_ASK,
                                  .id = draft ? draft->hand_in.tests : self->input.tests};
    return 0;
}

static int refuse_early(struct err *err)
{
    return err_refuse(err, ERR_UNAVAILABLE, "assignment-on-its-way",
                      "this node has not received the assignment's tests yet");
}

static int read_folder(struct submit *self, const struct submit_event *event,
                       const struct submit_facts *facts, struct err *err)
{
    (void)facts;
    if (!event->doc || !event->doc->req || !event->doc->req->grading)
        return refuse_early(err);
    submit_input_take_tests(&self->input, event->doc->req->grading);
    return 0;
}

static const struct submit_stage stage_read_folder = {request_check_doc, read_folder};

static int join_tests(struct submit *self, const struct submit_event *event,
                      const struct submit_facts *facts, struct err *err)
{
    const struct submit_input *input = &self->input;
    struct doc_req req = *input->draft.req;
    struct doc_project project = req.projects[0];
    owned_delta sent = {0};
    if (!derived_doc_is_check(event->doc, req.hand_in.assignment))
        return refuse_early(err);
    if (self->unpacked[SUBMIT_PROJECTS].project_count > 0) {
        if (submit_request_build(self, facts, &sent, err))
            return err->code;
        const struct doc_project *files = &sent.req->projects[0];
        if (files->failure)
            return files->is_clusters
                       ? err_refuse(err, ERR_UNAVAILABLE, "unavailable", "%s", files->failure)
                       : err_refuse(err, ERR_UNPROCESSABLE, "unprocessable", "%s", files->failure);
        if (req.hand_in.needs_code && self->unpacked[SUBMIT_PROJECTS].projects->has_only_documents)
            return err_refuse(err, ERR_UNPROCESSABLE, "only-documents",
                              "you sent " DOCUMENTS_ONLY ", and the tests need your code; nothing "
                              "was handed in, and no attempt was used");
        req.hand_in.needs_code &= input->git.url_count > 0;
        project = derived_doc_files(&project, files);
        project.student.is_late = false; /* the student chose the file name */
        req.kind = input->git.url_count > 0 ? DOC_GIT : DOC_ZIP;
        req.ignored = sent.req->ignored;
        req.ignored_count = sent.req->ignored_count;
        req.remarks = sent.req->remarks;
        req.remark_count = sent.req->remark_count;
    }
    req.projects = &project;
    req.created_ms = facts->now_ms;
    req.body = input->digest;
    req.key = input->key;
    req.who = input->who;
    derived_doc_attempt(event->doc, &req, &self->delta);
    return 0;
}

static const struct submit_stage stage_join_tests = {request_check_doc, join_tests};

const struct submit_stage *const hand_in_stages[] = {
    &submit_stage_admit,
    &submit_stage_look_up_key,
    &stage_refuse,
    &stage_read_folder,
    &submit_stage_unpack_projects,
    &submit_stage_name_repositories,
    &stage_join_tests,
    &submit_stage_fetch_kept,
    &submit_stage_store,
    &submit_stage_announce,
    NULL,
};

const struct submit_stage *const class_download_stages[] = {
    &submit_stage_admit,
    &stage_read_folder,
    &submit_stage_unpack_projects,
    &submit_stage_preview,
    NULL,
};
