/* What runs again of a class, and what is kept. */
#include "node/submit/rerun_request.h"
#include "node/submit/submit_options.h"
#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

enum { ANA, EVA, MAX, RUI };

static const struct doc_project class[] = {
    {.name = "ana", .source = "class.zip", .bundle = {{1}}, .tree = {{1}}},
    {.name = "eva", .source = "class.zip", .bundle = {{2}}, .tree = {{2}}},
    {.name = "max", .source = "class.zip", .bundle = {{3}}, .tree = {{3}}},
    {.name = "rui", .source = "class.zip", .failure = "its zip is damaged"},
};
static const struct doc_ignored left_out[] = {{"ana/.venv", "an environment", NULL},
                                              {"max/.venv", "an environment", NULL}};
static const struct doc_module modules[] = {{"test_a.py", 1}, {"test_b.py", 1}};

static struct doc *earlier;
static struct rerun_request request;
static struct delta again;
static struct err err;

static void join(const struct delta *delta)
{
    unsigned changed;
    assert_int_equal(doc_apply(earlier, delta, &changed, &err), 0);
}

static void add_result(uint32_t p, uint32_t m, enum outcome outcome, enum blame blame)
{
    bool has_passed = outcome == OUTCOME_PASSED;
    struct doc_rec rec = {.p = p,
                          .plan = doc_plan(earlier, p)->hash,
                          .m = m,
                          .ballot = {2, 7},
                          .n = 3,
                          .node = 7,
                          .addr = "10.0.0.7:5001",
                          .real = true,
                          .outcome = outcome,
                          .blame = blame,
                          .tally = {.passed = has_passed, .failed = !has_passed}};
    join(&(struct delta){.id = 1, .res = &rec, .res_count = 1});
}

/* Ana passed all, Eva half, and of Max's one module was lost. */
static int set_up(void **unused)
{
    (void)unused;
    err = (struct err)ERR_INIT;
    earlier = doc_new(1);
    struct doc_req req = {.created_ms = 5,
                          .name = "week 3",
                          .options = {.timeout_s = 9},
                          .secret = {{8}},
                          .statuses = true,
                          .projects = class,
                          .project_count = countof(class),
                          .ignored = left_out,
                          .ignored_count = countof(left_out)};
    rules_store(&req);
    join(&(struct delta){.id = 1, .req = &req});
    for (uint32_t p = ANA; p <= MAX; p++) {
        struct doc_plan plan = {.p = p,
                                .ballot = {2, 7},
                                .tree = class[p].tree,
                                .modules = modules,
                                .module_count = countof(modules)};
        join(&(struct delta){.id = 1, .plans = &plan, .plan_count = 1});
    }
    add_result(ANA, 0, OUTCOME_PASSED, BLAME_NONE);
    add_result(ANA, 1, OUTCOME_PASSED, BLAME_NONE);
    add_result(EVA, 0, OUTCOME_FAILED, BLAME_TESTS);
    add_result(EVA, 1, OUTCOME_PASSED, BLAME_NONE);
    add_result(MAX, 0, OUTCOME_PASSED, BLAME_NONE);
    add_result(MAX, 1, OUTCOME_LOST, BLAME_CLUSTER);
    return 0;
}

static int tear_down(void **unused)
{
    (void)unused;
    doc_free(earlier);
    delta_fini(&again);
    rerun_request_fini(&request);
    return 0;
}

static int run(const char *body, const struct doc_project *sent, size_t sent_count)
{
    const struct doc_req head = {
        .created_ms = 90, .projects = sent, .project_count = sent_count, .by = "desk"};
    rerun_request_fini(&request);
    delta_fini(&again);
    assert_int_equal(rerun_request_read(&request, body, strlen(body), &err), 0);
    return rerun_delta(earlier, &request, &head, &again, &err);
}

/* The results that are kept, as "project/module" in their order. */
static void expect_kept(const char *expected)
{
    owned_buf text = BUF_INIT;
    for (size_t i = 0; i < again.res_count; i++) {
        const struct doc_rec *rec = &again.res[i];
        assert_true(rec->cached && rec->ballot.epoch == 1 && rec->ballot.owner == 0);
        assert_true(rec->n == 3 && strcmp(rec->addr, "10.0.0.7:5001") == 0);
        buf_printf(&text, "%s%s/%u", i > 0 ? " " : "", again.req->projects[rec->p].name, rec->m);
    }
    assert_string_equal(buf_str(&text), expected);
}

static void the_whole_runs_again(void **unused)
{
    (void)unused;
    assert_int_equal(run("", NULL, 0), 0);
    expect_kept("");
    assert_int_equal(again.plan_count, 0);
    const struct doc_req *req = again.req;
    assert_true(req->rerun_of == 1 && req->created_ms == 90 && req->options.timeout_s == 9);
    assert_string_equal(req->name, "week 3");
    assert_string_equal(req->by, "desk");
    assert_false(req->statuses || doc_hash_is_set(&req->secret)); /* the token is gone */
    assert_string_equal(req->projects[RUI].failure, "its zip is damaged");
    assert_int_equal(req->ignored_count, 2);
}

static void results_of_an_older_release_are_not_reused(void **unused)
{
    (void)unused;
    static const char *const given[] = {"test_a.py", "test_b.py"};
    static const struct {
        uint32_t rules, marking, generation;
        const char *kept;
    } cases[] = {{8, 1, 3, "ana/0 ana/1"}, {7, 1, 3, ""}, {8, 1, 2, ""}, {8, 0, 3, ""}};
    struct doc_grading grading = {.modules = given, .module_count = countof(given)};
    const struct doc_req *stored = earlier->req;
    struct doc_req req = *stored;
    req.grading = &grading;
    earlier->req = &req;
    for (size_t i = 0; i < countof(cases); i++) {
        req.switches.rules = cases[i].rules;
        grading.switches =
            (struct grading_switches){.rules = cases[i].marking, .generation = cases[i].generation};
        assert_int_equal(run("{\"projects\": [\"eva\", \"max\"]}", NULL, 0), 0);
        expect_kept(cases[i].kept);
        assert_int_equal(again.req->remark_count, *cases[i].kept ? 0 : 1);
        assert_true(rules_allow_reuse(again.req));
    }
    grading.formats = given;
    grading.format_count = 1;
    assert_int_equal(run("", NULL, 0), ERR_UNPROCESSABLE);
    earlier->req = stored;
}

static void only_what_failed(void **unused)
{
    (void)unused;
    assert_int_equal(run("{\"only\": \"failed\"}", NULL, 0), 0);
    expect_kept("ana/0 ana/1 eva/1 max/0");
    assert_int_equal(run("{\"only\": \"failed\", \"projects\": [\"ana\"]}", NULL, 0), 0);
    expect_kept("ana/0 ana/1 eva/0 eva/1 max/0"); /* the mesh's fault is never kept */
}

static void secret_variables_must_be_given_again(void **unused)
{
    (void)unused;
    static const char *const names[] = {"OTHER", "KEY"};
    struct doc_req req = {.projects = class, .project_count = 1, .env = {names + 1, 1}};
    doc_free(earlier);
    earlier = doc_new(1);
    join(&(struct delta){.id = 1, .req = &req});
    assert_int_equal(run("", NULL, 0), ERR_UNPROCESSABLE);
    assert_string_equal(err.reason, "env-missing");
    struct doc_req sent = {.env = {names, 1}};
    assert_int_equal(rerun_delta(earlier, &request, &sent, &again, &err), ERR_UNPROCESSABLE);
    sent.env.count = 2;
    assert_int_equal(rerun_delta(earlier, &request, &sent, &again, &err), 0);
    assert_int_equal(again.req->env.count, 2);
}

/* Everybody has one list of versions. The arguments apply only to Max. */
static void set_up_with_recipes(const char *missing, const char *as_of)
{
    struct doc_req req = {.projects = class, .project_count = 3};
    rules_store(&req);
    doc_free(earlier);
    earlier = doc_new(1);
    join(&(struct delta){.id = 1, .req = &req});
    for (uint32_t p = ANA; p <= MAX; p++) {
        struct doc_plan plan = {
            .p = p,
            .ballot = {2, 7},
            .tree = class[p].tree,
            .setup.log = {{5}},
            .python = "3.11",
            .left_out = p == MAX ? missing : NULL,
            .recipe = {.line = "Python 3.11", .choices.as_of = p == MAX ? as_of : NULL},
            .modules = modules,
            .module_count = 1};
        join(&(struct delta){.id = 1, .plans = &plan, .plan_count = 1});
    }
}

/* `rows` has a digit for each project: its value of `kept`. */
static void expect_recipes(const char *body, const struct doc_project *sent, const char *log,
                           const char *rows)
{
    const struct doc_req head = {.projects = sent, .project_count = sent != NULL};
    rerun_request_fini(&request);
    delta_fini(&again);
    assert_int_equal(rerun_request_read(&request, body, strlen(body), &err), 0);
    rerun_logs_init(&request.logs, earlier);
    assert_int_equal(request.logs.count, 1);
    rerun_logs_take(&request.logs, log);
    assert_int_equal(rerun_delta(earlier, &request, &head, &again, &err), 0);
    for (uint32_t p = ANA; p <= MAX; p++)
        assert_int_equal(again.req->projects[p].kept, rows[p] - '0');
}

static void unchanged_projects_share_their_versions(void **unused)
{
    (void)unused;
    static const char log[] = "# Python 3.11.7\nZope._Event==5.0+cpu\n# a==1\n--pre\nb==1 -i x\n";
    const struct doc_project changed = {
        .name = "eva", .source = "eva.zip", .bundle = {{9}}, .tree = {{9}}};
    set_up_with_recipes(NULL, "2020-08-07");
    expect_recipes("", NULL, log, "112");
    assert_string_equal(again.req->kept[0].versions, "zope-event==5.0+cpu\n");
    assert_string_equal(again.req->kept[1].choices.as_of, "2020-08-07");
    expect_recipes("", &changed, log, "102");
    expect_recipes("{\"options\": {}}", NULL, log, "000");
    set_up_with_recipes("gone\n", NULL);
    expect_recipes("", NULL, log, "110");
    assert_int_equal(again.req->remark_count, 0);
    expect_recipes("", NULL, NULL, "000");
    assert_int_equal(again.req->remark_count, 2);
}

static void a_run_of_the_plugin_is_set_up_as_a_new_upload(void **unused)
{
    (void)unused;
    static const char *const pythons[] = {"3.11", "3.13"}, body[] = "{\"options\": {}}";
    const struct doc_ignored remark = {"", "about the whole upload", NULL};
    assert_int_equal(rerun_request_read(&request, body, strlen(body), &err), 0);
    for (unsigned kind = 0; kind < 4; kind++) {
        bool is_plugin = kind & 1, has_tests = kind & 2, is_new = is_plugin && !has_tests;
        struct doc_req req = {.overlay = {{has_tests}},
                              .pythons = {pythons, 1},
                              .projects = class,
                              .project_count = 1,
                              .remarks = &remark,
                              .remark_count = 1};
        const struct doc_req sent = {.pythons = {pythons, 2}, .options.has_own_command = is_plugin};
        rules_store(&req);
        doc_free(earlier);
        earlier = doc_new(1);
        join(&(struct delta){.id = 1, .req = &req});
        delta_fini(&again);
        assert_int_equal(rerun_delta(earlier, &request, &sent, &again, &err), 0);
        assert_int_equal(again.req->pythons.count, is_new ? 2 : 1);
        assert_int_equal(again.req->remark_count, is_new ? 0 : 1);
    }
}

static void only_some_projects(void **unused)
{
    (void)unused;
    assert_int_equal(run("{\"projects\": [\"eva\", \"max\"]}", NULL, 0), 0);
    expect_kept("ana/0 ana/1");
    assert_int_equal(again.plan_count, 1);
    assert_int_equal(run("{\"projects\": [\"tom\"]}", NULL, 0), ERR_NOT_FOUND);
    assert_string_equal(err.reason, "project-not-found");
}

static void what_was_sent_takes_its_place(void **unused)
{
    (void)unused;
    const struct doc_project late[] = {
        {.name = "Ana", .source = "late.zip", .bundle = {{9}}, .tree = {{1}}}, /* the same */
        {.name = "bob", .source = "late.zip", .bundle = {{5}}, .tree = {{5}}},
        {.name = "MAX", .source = "late.zip", .bundle = {{6}}, .tree = {{6}}},
        {.name = "rui", .source = "late.zip", .bundle = {{7}}, .tree = {{7}}}};
    assert_int_equal(run("{}", late, countof(late)), 0);
    expect_kept("ana/0 ana/1 eva/0 eva/1");
    static const char *const names[] = {"ana", "bob", "eva", "max", "rui"};
    assert_int_equal(again.req->project_count, countof(names));
    for (size_t i = 0; i < countof(names); i++)
        assert_string_equal(again.req->projects[i].name, names[i]);
    assert_int_equal(again.req->projects[0].bundle.bytes[0], 1);
    assert_int_equal(again.req->projects[3].bundle.bytes[0], 6);
    assert_null(again.req->projects[4].failure);
    assert_int_equal(again.req->ignored_count, 1); /* Max's folder is not there any more */
    struct hash bundles[6];
    assert_int_equal(delta_bundles(&again, bundles), 3);
    assert_int_equal(run("{\"only\": \"failed\"}", late, 1), 0); /* the others as ever */
    expect_kept("ana/0 ana/1 eva/1 max/0");
}

static void a_project_that_could_not_be_set_up(void **unused)
{
    (void)unused;
    struct doc_plan plan = {.p = ANA,
                            .ballot = {3, 7},
                            .tree = class[ANA].tree,
                            .setup = {.outcome = OUTCOME_SETUP_FAILED, .blame = BLAME_PROJECT}};
    join(&(struct delta){.id = 1, .plans = &plan, .plan_count = 1});
    assert_int_equal(run("{\"projects\": [\"eva\"]}", NULL, 0), 0);
    assert_int_equal(again.plan_count, 2);
    assert_int_equal(run("{\"only\": \"failed\"}", NULL, 0), 0);
    assert_true(again.plan_count == 2 && again.plans[0].p == EVA);
    plan.setup.blame = BLAME_CLUSTER;
    plan.ballot.epoch++;
    join(&(struct delta){.id = 1, .plans = &plan, .plan_count = 1});
    assert_int_equal(run("{\"projects\": [\"eva\"]}", NULL, 0), 0);
    assert_true(again.plan_count == 1 && again.plans[0].p == MAX);
}

static void repositories_keep_their_commits(void **unused)
{
    (void)unused;
    static const struct doc_project urls[] = {{.name = "a", .source = "https://github.com/o/a"},
                                              {.name = "b", .source = "https://github.com/o/b"}};
    const struct doc_req req = {.kind = DOC_GIT, .name = "x", .projects = urls, .project_count = 2};
    const struct doc_source found[] = {{.p = 0,
                                        .ballot = {1, 7},
                                        .source = "https://github.com/o/a/tree/4a6f",
                                        .bundle = {{4}},
                                        .tree = {{4}}},
                                       {.p = 1, .ballot = {1, 7}, .failure = "not found"}};
    doc_free(earlier);
    earlier = doc_new(1);
    join(&(struct delta){.id = 1, .req = &req, .sources = found, .source_count = 2});
    assert_int_equal(run("{\"projects\": [\"a\"]}", NULL, 0), 0);
    assert_string_equal(again.req->projects[0].source, "https://github.com/o/a/tree/4a6f");
    assert_string_equal(again.req->projects[1].failure, "not found");
    assert_int_equal(run("", NULL, 0), 0);
    assert_null(again.req->projects[1].failure); /* it may be there now */
}

static void what_makes_no_sense(void **unused)
{
    (void)unused;
    static const char *const bodies[] = {"[]",
                                         "{\"only\": \"passed\"}",
                                         "{\"only\": 1}",
                                         "{\"projects\": \"ana\"}",
                                         "{\"projects\": []}",
                                         "{\"projects\": [1]}",
                                         "{\"by\": 7}",
                                         "{\"changes\": []}",
                                         "{\"changes\": {\"removed\": \"a.py\"}}",
                                         "{\"changes\": {\"removed\": [\"../a.py\"]}}",
                                         "{\"changes\": {\"added\": []}}",
                                         "{\"options\": []}",
                                         "{\"rounds\": 1}"};
    for (size_t i = 0; i < countof(bodies); i++) {
        rerun_request_fini(&request);
        assert_int_equal(rerun_request_read(&request, bodies[i], strlen(bodies[i]), &err),
                         ERR_UNPROCESSABLE);
    }
    rerun_request_fini(&request);
    static const char nothing[] = "{\"only\": null, \"projects\": null, \"by\": \"\"}";
    assert_int_equal(rerun_request_read(&request, nothing, strlen(nothing), &err), 0);
    assert_false(request.is_failed || request.projects || request.by);
}

static void options_of_its_own_leave_no_earlier_result(void **unused)
{
    (void)unused;
    static const char *const words[] = {"-kring"};
    static const char body[] =
        "{\"changes\": {\"removed\": [\"old.py\"]}, \"options\": {\"pytest_args\": [\"-kring\"]}}";
    struct doc_req head = {.options = {.pytest_args = words, .pytest_arg_count = 1}};
    assert_int_equal(rerun_request_read(&request, body, strlen(body), &err), 0);
    assert_true(request.has_changes);
    assert_int_equal(request.removed_count, 1);
    assert_string_equal(request.removed[0], "old.py");
    assert_int_equal(rerun_delta(earlier, &request, &head, &again, &err), 0);
    assert_int_equal(again.res_count + again.plan_count, 0);
    assert_int_equal(again.req->options.pytest_arg_count, 1);
    assert_string_equal(again.req->options.pytest_args[0], "-kring");
}

static void who_asks_has_a_hundred_characters(void **unused)
{
    (void)unused;
    owned_buf name = BUF_INIT;
    for (size_t i = 0; i < 100; i++)
        buf_puts(&name, "\303\251");
    assert_int_equal(submit_check_by(buf_str(&name), &err), 0);
    buf_putc(&name, 'x');
    assert_int_equal(submit_check_by(buf_str(&name), &err), ERR_UNPROCESSABLE);
}

int main(void)
{
#define STORY(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        STORY(the_whole_runs_again),
        STORY(only_what_failed),
        STORY(results_of_an_older_release_are_not_reused),
        STORY(options_of_its_own_leave_no_earlier_result),
        STORY(only_some_projects),
        STORY(unchanged_projects_share_their_versions),
        STORY(a_run_of_the_plugin_is_set_up_as_a_new_upload),
        STORY(secret_variables_must_be_given_again),
        STORY(what_was_sent_takes_its_place),
        STORY(a_project_that_could_not_be_set_up),
        STORY(repositories_keep_their_commits),
        STORY(what_makes_no_sense),
        STORY(who_asks_has_a_hundred_characters),
    };
    return cmocka_run_group_tests_name("rerun", tests, NULL, NULL);
}
