/* Every kind of submission, with every fault at every effect. The sanitizers find what an early
 * exit leaks or uses after it was freed. */
#include "node/submit/submit.h"

#include "node/apps/assignments/derived_doc.h"
#include "node/apps/assignments/stages.h"
#include "node/submit/form.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define EARLIER 77
#define FREE_ID 1000
#define NEVER   SIZE_MAX
#define ANA     11
#define COURSE  12

static const char variables[] = "{\"KEY\": \"a secret value\"}";

static const char notebook[] = "{\"formats\": [\"notebook\"], \"modules\": [\"a.ipynb\"], "
                               "\"files\": [], \"has_solution\": true}";

struct field {
    const char *name, *value;
};

static const struct scenario {
    enum submit_kind kind;
    struct field fields[6];
    const char *effects;                      /* a letter of `letters` each, without faults */
    const struct submit_stage *const *stages; /* as in struct submit_input */
} scenarios[] = {
    {SUBMIT_ARCHIVE, {{"file", "1"}}, "AUSN", NULL},
    {SUBMIT_ARCHIVE,
     {{"file", "1"}, {"tests", "2"}, {"solution", "3"}, {"env", variables}, {"nmae", "x"}},
     "AUUUVPSN",
     NULL},
    {SUBMIT_ARCHIVE,
     {{"projects", "{\"projects\": [\"https://github.com/a/b\"], \"statuses\": true, "
                   "\"auth_token\": \"0123456789abcdef\"}"},
      {"tests", "2"}},
     "AUVPSN",
     NULL},
    {SUBMIT_CHECK, {{"tests", "2"}, {"solution", "3"}}, "AUUVPUSN", NULL},
    {SUBMIT_CHECK, {{"tests", "2"}}, "AUVUPUSN", NULL},
    {SUBMIT_CHECK, {{"tests", "2"}}, "AUVUPUSN", replace_tests_stages},
    {SUBMIT_PREVIEW, {{"file", "1"}, {"tests", "2"}}, "UUVP", NULL},
    {SUBMIT_SEARCH, {{NULL, NULL}}, "APSN", NULL},
    {SUBMIT_RERUN, {{NULL, NULL}}, "AAAMFSN", NULL},
    {SUBMIT_RERUN,
     {{"file", "1"}, {"options", "{\"changes\": {\"removed\": [\"a.py\"]}}"}, {"env", variables}},
     "AAFUAMFSN",
     NULL},
    {SUBMIT_CUSTOM, {{"file", "1"}}, "AAUAFSN", hand_in_stages},
    {SUBMIT_CUSTOM, {{"file", "1"}}, "AU", class_download_stages},
};

static const char letters[] = {
    [SUBMIT_ASK] = 'A',   [SUBMIT_UNPACK] = 'U',   [SUBMIT_PACK] = 'P',   [SUBMIT_FETCH] = 'F',
    [SUBMIT_STORE] = 'S', [SUBMIT_ANNOUNCE] = 'N', [SUBMIT_SURVEY] = 'V', [SUBMIT_MERGE] = 'M'};

/* The node around the machine. */
struct world {
    struct submit submit;
    struct doc *earlier;
    size_t fail_at;  /* the effect that fails, by its number */
    size_t leave_at; /* the effect during which the client leaves */
    enum err_code failure;
    unsigned conflicts; /* announcements whose id is taken */
    const char *report; /* of the survey */
    char effects[32];
    size_t count;
    bool has_failed, has_left, is_stored, is_accepted;
    struct doc_user user; /* of the last announcement */
};

static void fill(struct submit_input *input, const struct scenario *scenario)
{
    static const char search[] = "{\"generator\": {\"source\": \"a\", \"language\": \"py\"}, "
                                 "\"reference\": {\"source\": \"b\", \"language\": \"py\"}, "
                                 "\"tested\": {\"source\": \"c\", \"language\": \"py\"}}";
    struct err err = ERR_INIT;
    struct submit_form form;
    input->kind = scenario->kind == SUBMIT_CUSTOM ? SUBMIT_ARCHIVE : scenario->kind; /* its form */
    input->viewer = (struct viewer){.kind = VIEWER_TOKEN, .scopes = SCOPES_STAFF, .id = 5};
    input->key = mem_strdup("key");
    input->rerun_of = input->tests = EARLIER;
    input->stages = scenario->stages;
    if (scenario->kind == SUBMIT_SEARCH) {
        assert_int_equal(stress_request_read(&input->search, search, strlen(search), &err), 0);
        return;
    }
    submit_form_init(&form, input);
    for (const struct field *at = scenario->fields; at->name; at++) {
        assert_int_equal(submit_form_begin(&form, at->name, "class.zip", &err), 0);
        assert_int_equal(submit_form_data(&form, at->value, strlen(at->value), &err), 0);
        submit_form_end(&form);
    }
    if (submit_form_finish(&form, &err))
        fail_msg("%s", err.text);
    submit_form_fini(&form);
    if (scenario->kind == SUBMIT_CUSTOM)
        input->kind = scenario->kind;
    if (scenario->stages == hand_in_stages)
        derived_doc_draft(
            &(struct assignment){.id = COURSE, .settings.name = "a", .tests.id = EARLIER},
            &(struct assignee){.id = ANA, .name = "A", .project = "A", .is_group = true},
            (struct ledger_place){.at_ms = 1}, NULL, NULL, &input->draft);
}

static void world_init(struct world *self, const struct scenario *scenario)
{
    const struct doc_project project = {
        .name = "calc", .source = "class.zip", .bundle = {{9}}, .tree = {{9}}};
    struct doc_req req = {.name = "exam",
                          .user = {.id = ANA, .is_limited = true},
                          .projects = &project,
                          .project_count = 1};
    struct err err = ERR_INIT;
    unsigned changed;
    const struct doc_grading check = {.switches.seed = 1, .control_count = 1};
    if (scenario->stages) {
        req.hand_in.assignment = COURSE;
        req.grading = &check;
    }
    *self = (struct world){.earlier = doc_new(EARLIER), .fail_at = NEVER, .leave_at = NEVER};
    assert_int_equal(
        doc_apply(self->earlier, &(struct delta){.id = EARLIER, .req = &req}, &changed, &err), 0);
    self->report = scenario->kind == SUBMIT_CHECK ? notebook : "{}";
    fill(&self->submit.input, scenario);
}

static void world_fini(struct world *self)
{
    submit_fini(&self->submit);
    doc_free(self->earlier);
}

static struct submit_effect step(struct world *self, const struct submit_event *event)
{
    static const char *const hosts[] = {"github.com"};
    const struct submit_facts facts = {
        .now_ms = 1, .free_id = FREE_ID, .module_timeout_ms = 60000, .git_hosts = {hosts, 1}};
    return submit_step(&self->submit, event, &facts);
}

static struct intake_result unpacked(const struct submit_effect *effect, uint8_t mark)
{
    struct intake_project *project = mem_new(sizeof *project);
    *project = (struct intake_project){.name = mem_strdup("calc"),
                                       .folder = mem_strdup(""),
                                       .path = mem_printf("staging/%u.zst", mark),
                                       .bundle = {{mark}},
                                       .tree = {{mark}}};
    if (effect->intake.overlay) {
        struct given *given = project->given = mem_new(sizeof *project->given);
        given->modules = mem_new(sizeof *given->modules);
        given->modules[given->module_count++] = mem_strdup("test_calc.py");
    }
    return (struct intake_result){.projects = project, .project_count = 1};
}

static void check_store(struct world *self, const struct submit_effect *effect,
                        struct submit_event *event)
{
    for (size_t i = 0; i < effect->bundle_count; i++)
        assert_non_null(strstr(effect->bundles[i].path, "staging/"));
    if (effect->secret) {
        assert_true(strlen(effect->secret->token) + effect->secret->env.len > 0);
        event->secret.bytes[0] = 1;
    }
    self->is_stored = !event->err;
}

static void check_announcement(struct world *self, const struct submit_effect *effect,
                               struct submit_event *event, struct err *err)
{
    const struct doc_req *req = effect->delta->req;
    assert_true(self->is_stored && !self->is_accepted);
    assert_int_equal(doc_hash_is_set(&req->secret), req->env.count > 0 || req->statuses);
    assert_null(self->submit.input.git.token);
    assert_int_equal(self->submit.input.env.len, 0);
    self->user = req->user;
    if (self->conflicts > 0) {
        self->conflicts--;
        err_set(err, ERR_CONFLICT, "taken");
        event->err = err;
    }
    self->is_accepted = !event->err;
    event->replicas = 3;
}

static struct submit_effect perform(struct world *self, const struct submit_effect *effect)
{
    struct err err = ERR_INIT;
    __attribute__((cleanup(intake_result_fini))) struct intake_result result = {0};
    owned_delta merged = {0};
    struct submit_event event = {.kind = SUBMIT_RETURN, .merged = &merged};
    size_t at = self->count++;
    bool is_key = effect->kind == SUBMIT_ASK && effect->id != EARLIER;
    assert_true(at + 1 < sizeof self->effects && !self->has_left && !self->has_failed);
    self->effects[at] = letters[effect->kind];
    if (at == self->leave_at) {
        self->has_left = true;
        enum submit_effect_kind now =
            step(self, &(struct submit_event){.kind = SUBMIT_ABANDON}).kind;
        assert_int_equal(now, effect->kind == SUBMIT_UNPACK ? SUBMIT_CANCEL : SUBMIT_WAIT);
        if (now == SUBMIT_CANCEL)
            return step(self, &event);
    }
    /* A key that cannot be looked up counts as new, and there may be nothing to fetch. */
    self->has_failed = at == self->fail_at && !is_key &&
                       (effect->kind != SUBMIT_FETCH || effect->bundle_count > 0);
    if (self->has_failed || is_key) {
        err_set(&err, self->has_failed ? self->failure : ERR_NOT_FOUND, "it failed");
        event.err = &err;
    }
    if (effect->kind == SUBMIT_SURVEY && !event.err)
        event.report = self->report;
    if (effect->kind == SUBMIT_ASK && !event.err)
        event.doc = self->earlier;
    if ((effect->kind == SUBMIT_UNPACK || effect->kind == SUBMIT_PACK) && !event.err) {
        result = unpacked(effect, (uint8_t)(at + 10));
        event.unpacked = &result;
    }
    if (effect->kind == SUBMIT_MERGE && !event.err &&
        rerun_delta(effect->earlier, effect->rerun, effect->delta->req, &merged, &err))
        event.err = &err;
    if (effect->kind == SUBMIT_FETCH && event.err)
        event.missing = &effect->bundles[0].hash;
    if (effect->kind == SUBMIT_STORE)
        check_store(self, effect, &event);
    if (effect->kind == SUBMIT_ANNOUNCE)
        check_announcement(self, effect, &event, &err);
    return step(self, &event);
}

static const struct submit_outcome *run(struct world *self)
{
    struct submit_effect effect = step(self, &(struct submit_event){.kind = SUBMIT_START});
    while (effect.kind != SUBMIT_EXIT)
        effect = perform(self, &effect);
    return &self->submit.outcome;
}

static void every_kind_takes_its_steps(void **unused)
{
    (void)unused;
    unsigned kinds = 0;
    for (size_t i = 0; i < countof(scenarios); i++) {
        struct world world;
        world_init(&world, &scenarios[i]);
        const struct submit_outcome *outcome = run(&world);
        assert_string_equal(outcome->err.text, "");
        assert_string_equal(world.effects, scenarios[i].effects);
        assert_int_equal(outcome->kind,
                         strchr(world.effects, 'N') ? SUBMIT_ACCEPTED : SUBMIT_PREVIEWED);
        kinds |= 1u << world.submit.input.kind;
        world_fini(&world);
    }
    assert_int_equal(kinds, (1u << SUBMIT_KINDS) - 1);
}

static void expect_end(const struct scenario *scenario, size_t fail_at, enum err_code failure,
                       size_t leave_at)
{
    struct world world;
    world_init(&world, scenario);
    world.fail_at = fail_at;
    world.failure = failure;
    world.leave_at = leave_at;
    const struct submit_outcome *outcome = run(&world);
    assert_int_equal(outcome->kind == SUBMIT_ACCEPTED, world.is_accepted);
    if (world.has_left && !strchr(world.effects, 'N'))
        assert_int_equal(outcome->kind, SUBMIT_ABANDONED);
    else
        assert_int_equal(outcome->kind == SUBMIT_REFUSED, world.has_failed);
    if (scenario->stages && world.effects[world.count - 1] == 'A')
        failure = ERR_UNAVAILABLE; /* missing tests are never the student's fault */
    if (outcome->kind == SUBMIT_REFUSED)
        assert_int_equal(outcome->err.code,
                         world.effects[world.count - 1] == 'F' ? ERR_NOT_FOUND : failure);
    world_fini(&world);
}

static void every_fault_at_every_step_ends_it(void **unused)
{
    (void)unused;
    for (size_t i = 0; i < countof(scenarios); i++) {
        size_t steps = strlen(scenarios[i].effects); /* as an index: the fault does not happen */
        for (size_t fail_at = 0; fail_at <= steps; fail_at++) {
            for (size_t leave_at = 0; leave_at <= steps; leave_at++) {
                expect_end(&scenarios[i], fail_at, ERR_UNPROCESSABLE, leave_at);
                expect_end(&scenarios[i], fail_at, ERR_IO, leave_at);
            }
        }
    }
}

static void a_refusal_by_a_check_stores_nothing(void **unused)
{
    (void)unused;
    static const struct {
        struct scenario scenario;
        const char *reason;
    } cases[] = {
        {{SUBMIT_ARCHIVE, {{"file", "1"}, {"solution", "3"}, {"env", variables}}, "AUU", NULL},
         "unprocessable"},
        {{SUBMIT_ARCHIVE, {{"file", "1"}, {"options", "{\"paths\": [\"a.py\"]}"}}, "AU", NULL},
         "path-missing"},
        {{SUBMIT_RERUN, {{"options", "{\"projects\": [\"nobody\"]}"}}, "AAAM", NULL},
         "project-not-found"},
    };
    for (size_t i = 0; i < countof(cases); i++) {
        struct world world;
        world_init(&world, &cases[i].scenario);
        assert_int_equal(run(&world)->kind, SUBMIT_REFUSED);
        assert_string_equal(world.submit.outcome.err.reason, cases[i].reason);
        assert_string_equal(world.effects, cases[i].scenario.effects);
        world_fini(&world);
    }
}

static void a_taken_id_is_drawn_again_a_few_times(void **unused)
{
    (void)unused;
    for (unsigned conflicts = 1; conflicts < 10; conflicts += 8) {
        struct world world;
        world_init(&world, &scenarios[0]);
        world.conflicts = conflicts;
        assert_int_equal(run(&world)->kind, conflicts == 1 ? SUBMIT_ACCEPTED : SUBMIT_REFUSED);
        assert_string_equal(world.effects, conflicts == 1 ? "AUSNN" : "AUSNNNNNNNN");
        world_fini(&world);
    }
}

static enum err_code run_limited(const struct scenario *scenario, uint64_t user)
{
    struct world world;
    world_init(&world, scenario);
    world.submit.input.viewer =
        (struct viewer){.kind = VIEWER_TOKEN, .scopes = SCOPE_SUBMIT, .id = user};
    enum err_code code = run(&world)->err.code;
    assert_int_equal(world.is_stored, code == ERR_NONE);
    assert_true(code != ERR_NONE || (world.user.id == user && world.user.is_limited));
    world_fini(&world);
    return code;
}

static void a_limited_user_owns_what_they_submit_and_nothing_else(void **unused)
{
    (void)unused;
    const struct scenario rerun = {.kind = SUBMIT_RERUN};
    const struct scenario raised = {.kind = SUBMIT_ARCHIVE,
                                    .fields = {{"file", "1"}, {"options", "{\"priority\": 1}"}}};
    const struct scenario lowered = {.kind = SUBMIT_ARCHIVE,
                                     .fields = {{"file", "1"}, {"options", "{\"priority\": -1}"}}};
    assert_int_equal(run_limited(&rerun, ANA), ERR_NONE);
    assert_int_equal(run_limited(&rerun, ANA + 1), ERR_NOT_FOUND);
    assert_int_equal(run_limited(&raised, ANA), ERR_FORBIDDEN);
    assert_int_equal(run_limited(&lowered, ANA), ERR_NONE);
}

static void a_repeated_hand_in_is_not_refused_while_the_first_is_unconfirmed(void **unused)
{
    (void)unused;
    const struct submit_facts facts = {0};
    for (enum mesh_standing standing = MESH_UNKNOWN; standing <= MESH_UNSURE; standing++) {
        struct submit submit = {
            .input = {.kind = SUBMIT_CUSTOM, .stages = hand_in_stages, .key = mem_strdup("key")}};
        err_refuse(&submit.input.refusal, ERR_CONFLICT, "deadline-passed", "too late");
        (void)submit_step(&submit, &(struct submit_event){.kind = SUBMIT_START}, &facts);
        (void)submit_step(
            &submit, &(struct submit_event){.kind = SUBMIT_RETURN, .standing = standing}, &facts);
        assert_int_equal(submit.outcome.err.code,
                         standing == MESH_UNSURE ? ERR_UNAVAILABLE : ERR_CONFLICT);
        submit_fini(&submit);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_kind_takes_its_steps),
        cmocka_unit_test(every_fault_at_every_step_ends_it),
        cmocka_unit_test(a_repeated_hand_in_is_not_refused_while_the_first_is_unconfirmed),
        cmocka_unit_test(a_refusal_by_a_check_stores_nothing),
        cmocka_unit_test(a_taken_id_is_drawn_again_a_few_times),
        cmocka_unit_test(a_limited_user_owns_what_they_submit_and_nothing_else),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
