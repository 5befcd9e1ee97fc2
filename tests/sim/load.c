/* Users: they submit, ask how it goes, cancel; and try again elsewhere when nobody answers. */
#include "tests/sim/sim.h"

#include "node/doc/arena.h"
#include "node/doc/doc_copy.h"
#include "node/score/summary.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

#define ANSWER_US (14 * SIM_S) /* a node says yes or no in 10 s; disks are slow */
#define TRIES_MAX 4
#define PROBE_US  (3 * SIM_S) /* into the calm, one more is submitted: the mesh must work again */

enum user_act {
    USER_SUBMIT,
    USER_REPEAT,
    USER_WAITS,
    USER_ASK,
    USER_CANCEL,
    USER_PROBE,
    USER_PURGE,  /* c: at the first node from there on */
    USER_LET_GO, /* of all that a node has finished; c: likewise */
};

static void plan_act(struct sim *self, uint64_t at_us, enum user_act act, uint64_t eval, uint64_t c)
{
    sim_push(self,
             &(struct sim_event){.at_us = at_us, .kind = SIM_USER, .a = act, .b = eval, .c = c});
}

struct sim_eval *load_find(struct sim *self, uint64_t eval)
{
    struct sim_eval *request = NULL;
    for (size_t i = 0; i < self->eval_count; i++) {
        struct sim_eval *at = &self->evals[i];
        if (at->id == eval)
            return at;
        if (at->req.key_hash && id_family(at->id) == id_family(eval))
            request = at->request;
    }
    if (!request || self->eval_count == SIM_EVALS_MAX)
        return NULL;
    SOMETIMES(ID_DRAWN);
    self->evals[self->eval_count] = (struct sim_eval){
        .id = eval, .request = request, .is_git = request->is_git, .req = request->req};
    return &self->evals[self->eval_count++];
}

/* The evaluation that the user of `eval` cancels or deletes. */
static struct sim_eval *find_known(struct sim_eval *eval)
{
    return eval && eval->accepted ? eval->accepted : eval;
}

/* ---- questions ------------------------------------------------------------------------------- */

#define ASKED_MAX_US     (20 * SIM_S)  /* an answer to a reader or a cancel takes no longer, */
#define SUBMITTED_MAX_US (40 * SIM_S)  /* nor one to a submission, whatever goes wrong; or this */
#define KEYED_MAX_US     (110 * SIM_S) /* where its home has to be waited for, and the next one */

static void note_question(struct sim *self, const struct sim_node *node, uint64_t eval,
                          uint64_t token)
{
    if (self->question_count < SIM_QUESTIONS_MAX)
        self->questions[self->question_count++] = (struct sim_question){.token = token,
                                                                        .eval = eval,
                                                                        .node = node->index,
                                                                        .life = node->life,
                                                                        .asked_us = self->now_us};
}

static void note_answer(struct sim *self, const struct sim_node *node, uint64_t eval,
                        uint64_t token)
{
    size_t kept = 0;
    for (size_t i = 0; i < self->question_count; i++) {
        const struct sim_question *question = &self->questions[i];
        bool is_it = question->node == node->index && question->token == token &&
                     (token != 0 || id_family(question->eval) == id_family(eval));
        if (!is_it)
            self->questions[kept++] = *question;
    }
    self->question_count = kept;
}

void load_check_answers(struct sim *self)
{
    size_t kept = 0;
    for (size_t i = 0; i < self->question_count; i++) {
        const struct sim_question *question = &self->questions[i];
        const struct sim_node *node = &self->nodes[question->node];
        const struct sim_eval *eval = load_find(self, question->eval);
        uint64_t submitted_us = eval && eval->req.key ? KEYED_MAX_US : SUBMITTED_MAX_US;
        uint64_t most_us = question->token ? ASKED_MAX_US : submitted_us;
        if (node->life != question->life)
            continue; /* whoever asked saw the connection end */
        if (self->now_us - question->asked_us > most_us) {
            check_violation(self, "L2", "%s has not answered %s about %" PRIu64 " for %u s",
                            node->label, question->token ? "a question" : "a submission",
                            question->eval, (unsigned)(most_us / SIM_S));
            continue;
        }
        self->questions[kept++] = *question;
    }
    self->question_count = kept;
}

/* ---- requests -------------------------------------------------------------------------------- */

static const char *const names[] = {"one", "two", "three", "four"};

void load_give_key(struct sim_eval *eval)
{
    eval->is_keyed = true;
    eval->req.key = "key";
    eval->req.key_hash = eval->has_derived_id ? 0 : eval->id;
}

struct sim_eval *load_make(struct sim *self, unsigned projects)
{
    if (self->eval_count == SIM_EVALS_MAX)
        return NULL;
    struct sim_eval *eval = &self->evals[self->eval_count++];
    eval->id = 1 + (sim_hash3(self->options.seed, 8, self->eval_count, self->next_eval) &
                    (ID_EVAL_MAX - 1));
    eval->request = eval;
    eval->has_derived_id = !self->options.is_scripted && eval->id % 5 == 0;
    eval->arena = arena_new(1024);
    bool has_count = !self->options.is_scripted && eval->id % 7 < 2;
    struct doc_project *list = arena_take_array(eval->arena, projects, sizeof *list);
    for (unsigned p = 0; p < projects; p++) {
        uint64_t chance = sim_hash3(self->options.seed, eval->id, p, 9);
        list[p] = (struct doc_project){.name = names[p],
                                       .source = "projects.zip",
                                       .files = 3,
                                       .test_files = has_count ? 3 : 0};
        if (chance % 12 == 0)
            list[p].failure = "no tests";
        else
            list[p].bundle = hash_of(&chance, sizeof chance);
    }
    eval->req = (struct doc_req){.kind = DOC_ZIP,
                                 .name = "projects.zip",
                                 .options = {.timeout_s = 10},
                                 .body = hash_of(&eval->id, sizeof eval->id),
                                 .projects = list,
                                 .project_count = projects};
    pythons_request(self, &eval->req);
    divided_request(self, &eval->req);
    rules_store(&eval->req);
    return eval;
}

/* A request for repositories: nothing is known of them but where they are. */
struct sim_eval *load_make_git(struct sim *self, unsigned projects)
{
    struct sim_eval *eval = load_make(self, projects);
    if (!eval)
        return NULL;
    struct doc_project *list = arena_take_array(eval->arena, projects, sizeof *list);
    uint64_t chance = sim_hash3(self->options.seed, eval->id, 0, 22);
    for (unsigned p = 0; p < projects; p++)
        list[p] = (struct doc_project){
            .name = names[p],
            .source = "https://git.example/o/r",
            .failure = sim_hash3(chance, p, 0, 0) % 16 == 0 ? "no such scheme" : NULL};
    eval->is_git = true;
    eval->req.kind = DOC_GIT;
    eval->req.projects = list;
    if (chance % 3 > 0 && !list[0].failure) /* of nothing but bad URLs there is no evaluation */
        eval->req.secret = hash_of(&chance, sizeof chance);
    return eval;
}

/* A search: its modules are batches, and it ends at the first one that fails. */
struct sim_eval *load_make_search(struct sim *self)
{
    static const struct doc_search search = {.rounds = 100, .seed = 1, .size = 1};
    struct sim_eval *eval = load_make(self, 1);
    if (eval)
        eval->req.search = &search;
    return eval;
}

/* A class that runs again: of each project all is kept, or a part, or nothing. What is kept counts
 * as run, by nobody who is there. */
struct sim_eval *load_make_again(struct sim *self, unsigned projects)
{
    static const struct doc_module modules[] = {{"test_a.py", 100}, {"test_b.py", 101}};
    struct sim_eval *eval = load_make(self, projects);
    if (!eval)
        return NULL;
    struct doc_plan plans[countof(names)];
    struct doc_rec recs[countof(names) * countof(modules)];
    struct delta kept = {.id = eval->id, .plans = plans, .res = recs};
    for (uint32_t p = 0; p < projects; p++) {
        uint64_t chance = sim_hash3(self->options.seed, eval->id, p, 31);
        unsigned count = (unsigned)(chance % (countof(modules) + 1));
        if (count == 0 || !doc_hash_is_set(&eval->req.projects[p].bundle))
            continue;
        struct doc_plan *plan = &plans[kept.plan_count++];
        *plan = (struct doc_plan){
            .p = p, .ballot = {.epoch = 1}, .modules = modules, .module_count = countof(modules)};
        for (uint32_t m = 0; m < count; m++)
            recs[kept.res_count++] = (struct doc_rec){.p = p,
                                                      .plan = doc_plan_hash(plan),
                                                      .m = m,
                                                      .ballot = {.epoch = 1},
                                                      .n = 1,
                                                      .real = true,
                                                      .outcome = OUTCOME_PASSED,
                                                      .tally = {.passed = 1 + m},
                                                      .cached = true};
    }
    delta_copy(&kept, &eval->kept);
    for (size_t i = 0; i < eval->kept.res_count; i++)
        check_ran(self, eval->id, &eval->kept.res[i]);
    eval->req.rerun_of = 1;
    eval->req.pythons = (struct doc_words){0}; /* the plans that it keeps name none */
    return eval;
}

/* What is submitted: borrows. */
static struct delta delta_of(const struct sim_eval *eval)
{
    struct delta delta = eval->kept;
    delta.id = eval->id;
    delta.req = &eval->req;
    return delta;
}

bool load_has_bundles(const struct sim_node *node, const struct sim_eval *eval)
{
    const struct delta delta = delta_of(eval);
    struct hash wanted[countof(names) + 1];
    size_t count = delta_bundles(&delta, wanted);
    while (count > 0 && disk_has_blob(&node->disk, &wanted[count - 1]))
        count--;
    return count == 0;
}

void load_submit(struct sim *self, struct sim_eval *eval, unsigned at)
{
    struct sim_node *node = &self->nodes[at];
    struct delta delta = delta_of(eval);
    struct hash wanted[countof(names) + 1];
    size_t count = delta_bundles(&delta, wanted);
    for (size_t i = 0; i < count; i++)
        disk_add_blob(&node->disk, &wanted[i]);
    if (doc_hash_is_set(&eval->req.secret)) {
        disk_add_blob(&node->disk, &eval->req.secret);
        check_may_hold(self, node->id, eval->id);
    }
    if (eval->req.created_ms == 0 || self->swarm.has_dates) /* another node, another clock */
        eval->req.created_ms = node_wall_ms(self, node);
    if (eval->tries > 0)
        SOMETIMES(SUBMITTED_AGAIN);
    eval->tries++;
    eval->at = at;
    eval->at_life = node->life;
    eval->is_pending = true;
    eval->is_alone = !check_knows_others(self, node);
    SIM_CHART(self, "user submits %" PRIu64 " at %s", eval->id, node->label);
    note_question(self, node, eval->id, 0);
    node_step(self, node,
              &(struct mesh_event){.kind = MESH_SUBMIT, .eval = eval->id, .delta = &delta});
}

/* ---- acts ------------------------------------------------------------------------------------ */

/* Any that runs; NULL when none does. */
static struct sim_node *any_node(struct sim *self)
{
    unsigned first = (unsigned)rand_below(&self->user_rand, self->node_count);
    for (unsigned i = 0; i < self->node_count; i++) {
        struct sim_node *node = &self->nodes[(first + i) % self->node_count];
        if (node->is_up && node->paused_until_us <= self->now_us)
            return node;
    }
    return NULL;
}

static void submit(struct sim *self, struct sim_eval *eval)
{
    if (!eval)
        return;
    struct sim_node *node = any_node(self);
    if (!node) {
        plan_act(self, self->now_us + SIM_S, USER_SUBMIT, eval->id, 0);
        return;
    }
    plan_act(self, self->now_us + ANSWER_US, USER_WAITS, eval->id, eval->tries + 1);
    load_submit(self, eval, node->index);
}

/* No answer, or no: once more under its key, or another one for who has none. */
static void try_again(struct sim *self, struct sim_eval *eval, uint64_t after_us)
{
    eval->is_pending = false;
    if (eval->tries >= TRIES_MAX && !self->is_calm)
        return;
    struct sim_eval *next = eval;
    if (!eval->is_keyed) {
        unsigned projects = (unsigned)eval->req.project_count;
        next = eval->is_git         ? load_make_git(self, projects)
               : eval->req.rerun_of ? load_make_again(self, projects)
               : eval->req.search ? load_make_search(self)
                                  : load_make(self, projects);
        if (!next)
            return;
        next->is_probe = eval->is_probe;
        eval->is_probe = false;
    }
    plan_act(self, self->now_us + after_us, USER_SUBMIT, next->id, 0);
}

static void ask(struct sim *self)
{
    load_check_answers(self);
    if (!self->is_over)
        plan_act(self, self->now_us + sim_draw(&self->user_rand, 100 * SIM_MS, 2 * SIM_S), USER_ASK,
                 0, 0);
    struct sim_node *node = any_node(self);
    if (!node || self->eval_count == 0)
        return;
    const struct sim_eval *eval = &self->evals[rand_below(&self->user_rand, self->eval_count)];
    uint64_t token = self->next_token++;
    note_question(self, node, eval->id, token);
    node_step(self, node, &(struct mesh_event){.kind = MESH_ASK, .eval = eval->id, .token = token});
    node_step(self, node, &(struct mesh_event){.kind = MESH_REFRESH, .token = token});
}

void load_cancel(struct sim *self, struct sim_eval *eval)
{
    struct sim_node *node = any_node(self);
    if (!eval || !node || !eval->is_acked || eval->cancel_acked)
        return;
    eval->cancel_wanted = true;
    SIM_CHART(self, "user cancels %" PRIu64 " at %s", eval->id, node->label);
    uint64_t token = self->next_token++;
    note_question(self, node, eval->id, token);
    node_step(self, node,
              &(struct mesh_event){.kind = MESH_CANCEL, .eval = eval->id, .token = token});
}

/* ---- what goes ------------------------------------------------------------------------------- */

static struct sim_node *node_from(struct sim *self, uint64_t first)
{
    for (unsigned i = 0; i < self->node_count; i++) {
        struct sim_node *node = &self->nodes[(first + i) % self->node_count];
        if (node->is_up && node->paused_until_us <= self->now_us)
            return node;
    }
    return NULL;
}

void load_purge(struct sim *self, struct sim_eval *eval, unsigned at)
{
    struct sim_node *node = node_from(self, at);
    const struct doc *doc = eval && node ? disk_find(&node->disk, eval->id) : NULL;
    struct delta delta;
    if (!doc || !doc->req || !eval->is_acked) /* nobody sees it there */
        return;
    if (doc_is_final(doc))
        SOMETIMES(PURGED);
    else
        SOMETIMES(PURGED_OPEN);
    eval->purge_wanted = true;
    SIM_CHART(self, "user deletes %" PRIu64 " at %s", eval->id, node->label);
    doc_purge(eval->id, &delta);
    uint64_t token = self->next_token++;
    note_question(self, node, eval->id, token);
    node_step(self, node, &(struct mesh_event){.kind = MESH_NOTE, .token = token, .delta = &delta});
}

static void let_go(struct sim *self, uint64_t at)
{
    struct sim_node *node = node_from(self, at);
    for (size_t i = 0; node && i < node->disk.doc_count; i++) {
        struct doc *doc = node->disk.docs[i];
        struct sim_eval *eval = load_find(self, doc->id);
        if (!eval || doc->past || !doc_is_final(doc))
            continue;
        SOMETIMES(LET_GO);
        SIM_CHART(self, "%s lets %" PRIu64 " go", node->label, doc->id);
        eval->let_go |= 1u << node->index;
        disk_let_go(self, node, doc);
    }
}

void load_event(struct sim *self, const struct sim_event *event)
{
    struct sim_eval *eval = load_find(self, event->b);
    switch ((enum user_act)event->a) {
    case USER_SUBMIT:
        if (eval && !eval->accepted)
            submit(self, eval);
        return;
    case USER_REPEAT:
        submit(self, eval);
        return;
    case USER_WAITS:
        if (!eval || !eval->is_pending || eval->tries != event->c)
            return;
        if (self->nodes[eval->at].life != eval->at_life)
            SOMETIMES(SUBMITTER_KILLED);
        try_again(self, eval, SIM_MS);
        return;
    case USER_ASK:
        ask(self);
        return;
    case USER_CANCEL:
        load_cancel(self, find_known(eval));
        return;
    case USER_PURGE:
        load_purge(self, find_known(eval), (unsigned)event->c);
        return;
    case USER_LET_GO:
        let_go(self, event->c);
        return;
    case USER_PROBE:
        eval = self->gone + 1 < self->node_count ? load_make(self, 1) : NULL;
        if (!eval)
            return;
        eval->is_probe = true;
        submit(self, eval);
        return;
    }
}

/* ---- answers --------------------------------------------------------------------------------- */

static void accepted(struct sim *self, struct sim_node *node, const struct mesh_effect *effect)
{
    struct sim_eval *eval = load_find(self, effect->eval);
    struct sim_eval *request = eval ? eval->request : NULL;
    if (!eval || !request->is_pending || request->at != node->index ||
        request->at_life != node->life)
        return; /* its user is gone */
    SIM_CHART(self, "%s: 202 for %" PRIu64 ", %u replicas", node->label, eval->id,
              effect->replicas);
    if (effect->replicas == 2)
        SOMETIMES(ACCEPTED_2);
    if (effect->replicas == 3)
        SOMETIMES(ACCEPTED_3);
    if (request->accepted)
        some_count(request->accepted == eval ? SOME_KEY_FOUND : SOME_KEY_ACCEPTED_TWICE);
    bool is_repeated = eval != request && !request->accepted && !self->options.is_scripted;
    request->is_pending = false;
    request->accepted = eval;
    eval->is_acked = true;
    faults_tempt(self, node);
    eval->replicas = effect->replicas;
    if (is_repeated) /* as if the response had been lost */
        plan_act(self, self->now_us + eval->id % (4 * SIM_S), USER_REPEAT, request->id, 0);
}

/* What was meant for a request that is no document is nobody's. One under a key the mesh looks
 * after: others may be asking for it. */
static void forget_refused(struct sim *self, struct sim_node *node, const struct sim_eval *eval)
{
    const struct doc *doc = disk_find(&node->disk, eval->id);
    if (doc_hash_is_set(&eval->req.secret) && !eval->is_keyed && !(doc && doc->req))
        cloner_forget(self, node, &eval->req.secret);
}

static void refused(struct sim *self, struct sim_node *node, const struct mesh_effect *effect)
{
    struct sim_eval *eval = load_find(self, effect->eval);
    if (eval)
        forget_refused(self, node, eval);
    if (!eval || !eval->is_pending || eval->at != node->index || eval->at_life != node->life)
        return;
    SOMETIMES(REFUSED);
    SIM_CHART(self, "%s: no to %" PRIu64 ": %s", node->label, eval->id,
              effect->reason ? effect->reason : "-");
    if (effect->reason && strcmp(effect->reason, "id-taken") == 0)
        eval->is_keyed = false; /* what came of the first one is told by the API; take another */
    try_again(self, eval, (1 + effect->retry_s) * SIM_S);
}

/* Its token is all that the answer has. */
static void note_purged(struct sim *self, const struct sim_node *node,
                        const struct mesh_effect *effect)
{
    for (size_t i = 0; i < self->eval_count; i++) {
        struct sim_eval *eval = &self->evals[i];
        const struct doc *doc = disk_find(&node->disk, eval->id);
        if (!effect->is_ok || !eval->purge_wanted || eval->purge_acked ||
            (doc && !doc_is_purged(doc)))
            continue;
        eval->purge_acked = true;
        eval->purged_at = node->id;
    }
}

void load_effect(struct sim *self, struct sim_node *node, const struct mesh_effect *effect)
{
    struct sim_eval *eval = load_find(self, effect->eval);
    if (effect->kind != MESH_FINAL)
        note_answer(self, node, effect->eval, effect->token);
    if (effect->kind == MESH_ACCEPTED) {
        accepted(self, node, effect);
    } else if (effect->kind == MESH_REFUSED) {
        refused(self, node, effect);
    } else if (effect->kind == MESH_ANSWER) {
        check_read(self, node, effect->eval);
    } else if (effect->kind == MESH_CANCELLED && effect->is_ok && eval) {
        SOMETIMES(CANCELLED);
        eval->cancel_acked = true;
    } else if (effect->kind == MESH_NOTED) {
        note_purged(self, node, effect);
    }
}

/* ---- the plan -------------------------------------------------------------------------------- */

static void plan_searches(struct sim *self)
{
    struct rand *rand = &self->git_rand;
    unsigned count = self->swarm.has_git ? (unsigned)sim_draw(rand, 0, 2) : 0;
    for (unsigned i = 0; i < count; i++) {
        struct sim_eval *eval = load_make_search(self);
        if (eval)
            plan_act(self, sim_draw(rand, SIM_S, self->swarm.fault_us), USER_SUBMIT, eval->id, 0);
    }
}

static void plan_again(struct sim *self)
{
    struct rand *rand = &self->git_rand;
    unsigned count = self->swarm.has_git ? (unsigned)sim_draw(rand, 0, 2) : 0;
    for (unsigned i = 0; i < count; i++) {
        struct sim_eval *eval = load_make_again(self, (unsigned)sim_draw(rand, 1, 3));
        if (eval)
            plan_act(self, sim_draw(rand, SIM_S, self->swarm.fault_us), USER_SUBMIT, eval->id, 0);
    }
}

static void plan_git(struct sim *self)
{
    struct rand *rand = &self->git_rand;
    unsigned count = self->swarm.has_git ? (unsigned)sim_draw(rand, 1, 4) : 0;
    for (unsigned i = 0; i < count; i++) {
        struct sim_eval *eval = load_make_git(self, (unsigned)sim_draw(rand, 1, 3));
        if (sim_chance(rand, 300000))
            load_give_key(eval);
        uint64_t at = sim_draw(rand, SIM_S, self->swarm.fault_us);
        plan_act(self, at, USER_SUBMIT, eval->id, 0);
        if (sim_chance(rand, 120000))
            plan_act(self, at + sim_draw(rand, 10 * SIM_MS, 4 * SIM_S), USER_CANCEL, eval->id, 0);
    }
}

/* What is deleted, and what nodes let go, each when it likes. */
static void plan_past(struct sim *self)
{
    struct rand rand;
    rand_init(&rand, sim_hash3(self->options.seed, 31, 0, 0)); /* takes nothing from a stream */
    if (rand_below(&rand, 2))
        return;
    uint64_t end_us = self->swarm.fault_us + 2 * SIM_S;
    for (uint64_t left = rand_below(&rand, 3); left > 0 && self->eval_count > 0; left--) {
        uint64_t eval = self->evals[rand_below(&rand, self->eval_count)].id;
        plan_act(self, sim_draw(&rand, 2 * SIM_S, end_us), USER_PURGE, eval,
                 rand_below(&rand, self->node_count));
    }
    for (uint64_t left = rand_below(&rand, 5); left > 0; left--)
        plan_act(self, sim_draw(&rand, 2 * SIM_S, end_us), USER_LET_GO, 0,
                 rand_below(&rand, self->node_count));
}

void load_init(struct sim *self)
{
    if (self->options.is_scripted)
        return;
    const struct sim_swarm *swarm = &self->swarm;
    for (unsigned i = 0; i < swarm->evals; i++) {
        struct sim_eval *eval = load_make(self, (unsigned)sim_draw(&self->user_rand, 1, 3));
        eval->is_keyed = sim_chance(&self->user_rand, 300000);
        if (eval->is_keyed && !eval->has_derived_id)
            load_give_key(eval);
        uint64_t at = sim_draw(&self->user_rand, SIM_S, swarm->fault_us);
        plan_act(self, at, USER_SUBMIT, eval->id, 0);
        if (i < swarm->cancels)
            plan_act(self, at + sim_draw(&self->user_rand, 10 * SIM_MS, 8 * SIM_S), USER_CANCEL,
                     eval->id, 0);
    }
    plan_git(self);
    plan_searches(self);
    plan_past(self);
    plan_again(self);
    plan_act(self, SIM_S, USER_ASK, 0, 0);
    plan_act(self, swarm->fault_us + PROBE_US, USER_PROBE, 0, 0);
}

void load_fini(struct sim *self)
{
    for (size_t i = 0; i < self->eval_count; i++) {
        arena_free(self->evals[i].arena);
        delta_fini(&self->evals[i].kept);
    }
}
