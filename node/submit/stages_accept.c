/* stages_accept: the first and last stages of a submission. The first stages check that it is
 * allowed, and recognise a retry by its Idempotency-Key. The last stages store the bundles (the
 * projects' files) and secrets on this node, and announce the evaluation to the mesh, which
 * replicates it. */
#include "node/submit/stages.h"

#include "proto/base/mem.h"
#include "proto/base/message.h"

#include <string.h>

#define ID_DRAWS 8

static int admit_submission(struct submit *self, const struct submit_facts *facts,
                            struct submit_effect *out, struct err *err)
{
    const struct submit_input *input = &self->input;
    (void)facts;
    (void)out;
    if (input->options.doc.priority > 0 &&
        access_decide(&input->viewer, ACCESS_PRIORITIZE, NULL, err))
        return err->code;
    for (const char *at = NULL; (at = variables_next(&input->env, at)) != NULL;) {
        owned_mem char *name = mem_strndup(at, strcspn(at, "="));
        opt_list_add(&self->env_names, name);
    }
    return 0;
}

const struct submit_stage submit_stage_admit = {.begin = admit_submission};

/* ---- the Idempotency-Key --------------------------------------------------------------------- */

/* Hashes the user and the key, with the same result on every node. A stored evaluation without
 * `key_hash` has this hash as its id. It has used the hash up if it was refused, deleted, or
 * cancelled before anything ran; `draws` then selects the key's next hash. */
static uint64_t hash_key(const struct submit *self)
{
    owned_mem char *name =
        mem_printf("testmesh|%u|%s|%s", self->draws, self->input.key_user, self->input.key);
    uint64_t id = hash_u64(name, strlen(name)) & ID_EVAL_MAX;
    return id ? id : 1;
}

static int look_up_key(struct submit *self, const struct submit_facts *facts,
                       struct submit_effect *out, struct err *err)
{
    (void)facts;
    (void)err;
    if (self->input.key && !self->input.is_dry_run)
        *out = (struct submit_effect){.kind = SUBMIT_ASK,
                                      .id = self->found.eid ? self->found.eid : hash_key(self)};
    return 0;
}

static int check_body(const struct submit *self, const struct hash *body, struct err *err)
{
    if (memcmp(body, &self->input.digest, sizeof *body) == 0)
        return 0;
    return err_refuse(err, ERR_UNPROCESSABLE, "idempotency-key-reused",
                      "this Idempotency-Key belongs to another request");
}

/* The evaluation is read before the response, which may need its document. */
static int take_found(struct submit *self, const struct submit_event *event, struct err *err)
{
    if (!self->found.eid) {
        self->found = event->found;
        return check_body(self, &self->found.body, err) ? err->code : SUBMIT_STAGE_AGAIN;
    }
    if (event->doc && event->doc->req)
        self->outcome = (struct submit_outcome){
            .kind = SUBMIT_ACCEPTED, .id = self->found.eid, .replicas = self->found.replicas};
    return 0;
}

/* If the evaluation exists but is not acknowledged yet, the submission goes on, and the mesh
 * decides at the announcement. */
static int on_key(struct submit *self, const struct submit_event *event,
                  const struct submit_facts *facts, struct err *err)
{
    const struct doc *doc = event->doc;
    (void)facts;
    if (self->found.eid || (event->found.eid && event->standing == MESH_UNKNOWN))
        return take_found(self, event, err);
    if (event->standing == MESH_WITHDRAWN && ++self->draws < ID_DRAWS)
        return SUBMIT_STAGE_AGAIN;
    if (doc && doc->req && check_body(self, &doc->req->body, err))
        return err->code;
    /* Do not refuse a retried hand-in yet: its first request may have met the deadline, or may
     * itself have used the last attempt. */
    if (event->standing == MESH_UNSURE && self->input.refusal.code)
        return err_refuse(err, ERR_UNAVAILABLE, "unavailable",
                          "this hand-in has arrived before, and is not confirmed yet");
    if (doc && event->standing == MESH_ACKNOWLEDGED)
        self->outcome = (struct submit_outcome){
            .kind = SUBMIT_ACCEPTED, .id = doc->id, .replicas = event->replicas};
    return 0;
}

const struct submit_stage submit_stage_look_up_key = {look_up_key, on_key};

/* ---- bundles and secrets --------------------------------------------------------------------- */

/* Equal projects of an archive share one file, which can be stored only once. */
static size_t add_bundles(struct submit_bundle *to, const struct intake_result *result)
{
    size_t count = 0;
    for (size_t i = 0; i < result->project_count; i++) {
        const struct intake_project *project = &result->projects[i];
        size_t at = 0;
        while (at < count && memcmp(&to[at].hash, &project->bundle, sizeof(struct hash)) != 0)
            at++;
        if (project->path && at == count)
            to[count++] = (struct submit_bundle){.hash = project->bundle, .path = project->path};
    }
    return count;
}

static int store_blobs(struct submit *self, const struct submit_facts *facts,
                       struct submit_effect *out, struct err *err)
{
    static char none[] = "";
    const struct intake_result *const results[] = {&self->unpacked[SUBMIT_PROJECTS],
                                                   &self->unpacked[SUBMIT_TESTS], &self->controls};
    char *token = self->input.git.token;
    size_t count = 0;
    (void)facts;
    (void)err;
    if (self->input.is_dry_run)
        return 0;
    for (size_t i = 0; i < countof(results); i++) {
        self->bundles =
            mem_resize(self->bundles, count + results[i]->project_count + 1, sizeof *self->bundles);
        count += add_bundles(self->bundles + count, results[i]);
    }
    if (self->input.draft_bundle)
        self->bundles[count++] = (struct submit_bundle){
            .hash = self->input.draft.req->projects[0].bundle, .path = self->input.draft_bundle};
    self->secret = (struct secret){.host = token ? self->token_url.host : none,
                                   .port = self->token_url.port,
                                   .token = token ? token : none,
                                   .env = self->input.env};
    *out =
        (struct submit_effect){.kind = SUBMIT_STORE,
                               .bundles = self->bundles,
                               .bundle_count = count,
                               .secret = token || self->input.env.len > 0 ? &self->secret : NULL};
    return 0;
}

/* Wipes the plaintext secrets. From here on, they exist only in the encrypted blob. */
static int on_stored(struct submit *self, const struct submit_event *event,
                     const struct submit_facts *facts, struct err *err)
{
    bool statuses = self->input.git.statuses;
    (void)facts;
    self->sealed = event->secret;
    self->secret = (struct secret){0};
    variables_fini(&self->input.env);
    git_request_fini(&self->input.git);
    self->input.git.statuses = statuses;
    return event->err ? (*err = *event->err).code : 0;
}

const struct submit_stage submit_stage_store = {store_blobs, on_stored};

/* ---- the mesh -------------------------------------------------------------------------------- */

static bool runs_own_tests(const struct doc_req *req)
{
    return !doc_has_given_tests(req) && !req->search;
}

/* Returns the requested limit of one of the projects' own tests, or 0. An instructor's tests have
 * their limit in `grading`. */
static uint32_t find_own_test_timeout_s(const struct submit *self)
{
    return runs_own_tests(&self->announced_req) ? self->input.options.test_timeout_s : 0;
}

/* Drops the remarks that a rerun has inherited and that do not concern it. */
static void renew_remarks(struct submit *self)
{
    struct doc_req *req = &self->announced_req;
    size_t count = 0;
    self->remarks = mem_resize(self->remarks, req->remark_count + 1, sizeof *self->remarks);
    for (size_t i = 0; i < req->remark_count && count < DOC_IGNORED_MAX; i++) {
        enum message message = message_identify(req->remarks[i].code, req->remarks[i].why);
        if (message != MESSAGE_OLD_ORDER)
            self->remarks[count++] = req->remarks[i];
    }
    req->remarks = self->remarks;
    req->remark_count = count;
}

/* Returns the request's `order_ms`, its sort key in lists (order.h). The evaluations of an
 * assignment appear in no list, and have their order in `hand_in`. */
static uint64_t place_in_lists(const struct doc_req *req, const struct submit_facts *facts)
{
    bool is_ordered = !req->hand_in.assignment && facts->find_order;
    return is_ordered ? facts->find_order(facts->order_arg, req) : 0;
}

static int announce_evaluation(struct submit *self, const struct submit_facts *facts,
                               struct submit_effect *out, struct err *err)
{
    (void)err;
    if (self->input.is_dry_run) {
        self->outcome = (struct submit_outcome){.kind = SUBMIT_PREVIEWED, .id = facts->free_id};
        return 0;
    }
    self->outcome.id = self->input.key ? hash_key(self) : facts->free_id;
    self->announced_req = *self->delta.req;
    self->announced_req.secret = self->sealed;
    if (facts->is_draining && !self->input.key)
        /* The mesh hands only a submission with a key on to another node. */
        self->announced_req.key = id_eval_format(self->outcome.id, self->drawn_key);
    bool has_key = self->input.key || facts->is_draining;
    self->announced_req.key_hash = has_key ? self->outcome.id : 0;
    if (find_own_test_timeout_s(self) > 0)
        self->announced_req.options.test_timeout_s = find_own_test_timeout_s(self);
    self->announced_req.node_count = runs_own_tests(&self->announced_req) ? facts->node_count : 0;
    renew_remarks(self);
    self->announced_req.order_ms = place_in_lists(&self->announced_req, facts);
    self->announced = self->delta;
    self->announced.req = &self->announced_req;
    self->announced.id = self->outcome.id;
    *out = (struct submit_effect){.kind = SUBMIT_ANNOUNCE, .delta = &self->announced};
    return 0;
}

static int on_announced(struct submit *self, const struct submit_event *event,
                        const struct submit_facts *facts, struct err *err)
{
    (void)facts;
    if (event->err && event->err->code == ERR_CONFLICT && ++self->draws < ID_DRAWS)
        return SUBMIT_STAGE_AGAIN;
    self->outcome.replicas = event->replicas;
    self->outcome.retry_s = event->retry_s;
    if (event->err)
        return (*err = *event->err).code;
    self->outcome.kind = SUBMIT_ACCEPTED;
    self->outcome.id = event->id;
    return 0;
}

const struct submit_stage submit_stage_announce = {announce_evaluation, on_announced};

static int end_as_preview(struct submit *self, const struct submit_facts *facts,
                          struct submit_effect *out, struct err *err)
{
    (void)facts;
    (void)out;
    (void)err;
    self->outcome.kind = SUBMIT_PREVIEWED;
    return 0;
}

const struct submit_stage submit_stage_preview = {.begin = end_as_preview};
