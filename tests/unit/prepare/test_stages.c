/* The driver with the real stages, a real cache folder and fake operations. */
#include "node/prepare/stage.h"
#include "tests/unit/prepare/fakes.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <glob.h>
#include <string.h>

#define QUEUED_SLOT 100
#define LENT_SLOT   7

/* A project that needs every stage, with room for more keys. */
#define PROJECT(more)                                                                              \
    "{" more "\"requirements\": {\"text\": \"short\", \"source\": \"short.txt\"},"                 \
    "\"full\": {\"text\": \"full\", \"source\": \"full.txt\"}, \"editable\": true,"                \
    "\"manage\": \"manage.py\", \"run\": {}, \"candidates\": [\"test_a.py\"],"                     \
    "\"services\": [{\"name\": \"redis\", \"is_explicit\": true}]}"

/* The description until the tool has answered. */
#define ASKING(tool)                                                                               \
    PROJECT("\"questions\": [{\"key\": \"" tool "-1\", \"tool\": \"" tool "\","                    \
            "\"requires\": {\"text\": \"" tool "\"}}],")

#define SET_UP(is_of_tox)                                                                          \
    PROJECT(                                                                                       \
        "\"tox\": \"py311\", \"setup\": {\"commands\": [\"a\", \"b\"], \"is_of_tox\": " is_of_tox  \
        "},")

static const struct stage *const stages[] = {
#define STAGE(name, slot, remedy) &stage_##name,
#include "node/prepare/stages.tbl"
#undef STAGE
};

/* The end of a preparation in which every operation of one stage fails. */
struct failing {
    unsigned operations;
    enum blame blame; /* BLAME_NONE: the preparation succeeds */
    size_t modules;
};

/* Every stage with an operation needs a row. */
static const struct {
    struct failing by_project, by_node;
    bool is_search;
} cases[ORDER_ROWS] = {
    [ORDER_ROW_unpack] = {{2, BLAME_CLUSTER, 0}, {2, BLAME_CLUSTER, 0}, false},
    [ORDER_ROW_describe] = {{1, BLAME_PROJECT, 0}, {2, BLAME_CLUSTER, 0}, false},
    [ORDER_ROW_tool_packages] = {{1, BLAME_NONE, 1}, {2, BLAME_CLUSTER, 1}, false},
    [ORDER_ROW_ask] = {{1, BLAME_NONE, 1}, {2, BLAME_CLUSTER, 1}, false},
    [ORDER_ROW_packages] = {{2, BLAME_PROJECT, 1}, {2, BLAME_CLUSTER, 1}, false},
    [ORDER_ROW_build_packages] = {{1, BLAME_NONE, 1}, {1, BLAME_CLUSTER, 1}, false},
    [ORDER_ROW_service_data] = {{1, BLAME_CLUSTER, 0}, {1, BLAME_CLUSTER, 0}, false},
    [ORDER_ROW_install] = {{1, BLAME_NONE, 1}, {1, BLAME_CLUSTER, 1}, false},
    [ORDER_ROW_setup] = {{1, BLAME_PROJECT, 1}, {2, BLAME_CLUSTER, 1}, false},
    [ORDER_ROW_migrate_inputs] = {{1, BLAME_PROJECT, 1}, {2, BLAME_CLUSTER, 1}, false},
    [ORDER_ROW_migrate] = {{1, BLAME_PROJECT, 1}, {2, BLAME_CLUSTER, 1}, false},
    [ORDER_ROW_base_code] = {{1, BLAME_NONE, 1}, {1, BLAME_NONE, 1}, false},
    [ORDER_ROW_kept_code] = {{1, BLAME_NONE, 1}, {1, BLAME_NONE, 1}, false},
    [ORDER_ROW_changed] = {{1, BLAME_NONE, 1}, {1, BLAME_NONE, 1}, false},
    [ORDER_ROW_compile] = {{1, BLAME_NONE, 1}, {1, BLAME_NONE, 1}, false},
    [ORDER_ROW_static] = {{1, BLAME_NONE, 1}, {2, BLAME_NONE, 1}, false},
    [ORDER_ROW_collect] = {{1, BLAME_NONE, 1}, {2, BLAME_CLUSTER, 1}, false},
    [ORDER_ROW_imports] = {{1, BLAME_NONE, 1}, {2, BLAME_CLUSTER, 1}, false},
    [ORDER_ROW_programs] = {{1, BLAME_NONE, 1}, {1, BLAME_CLUSTER, 0}, true},
};

static struct world {
    char *dir;
    struct event_base *base;
    struct prepare_host *host;
    struct doc_req req;
    const struct doc_plan *plan;
    const char *description;
    const char *asking; /* the description without answers; NULL: the same */
    bool is_search;
    uint8_t patch; /* its number; 0: the base alone */
    struct prepared *prepared;
    bool is_second_half;
    bool has_ended;
    unsigned jobs; /* that succeeded */
} world;

static void remove_tree(void *arg, const char *path)
{
    (void)arg;
    assert_int_equal(file_remove_tree(path, NULL), 0);
}

static void on_half(void *arg, struct prepared *prepared)
{
    assert_ptr_equal(prepared, world.prepared);
    assert_false(world.has_ended);
    world.has_ended = world.is_second_half || prepared->setup.outcome != OUTCOME_NONE;
    world.is_second_half = true;
    if (!world.has_ended)
        prepare_modules(prepared, LENT_SLOT, on_half, arg);
}

static void start(void)
{
    static const struct doc_search search = {.rounds = 1};
    struct prepare_spec spec = {.project = "p",
                                .bundle_path = "bundle",
                                .base_path = world.patch ? "base" : NULL,
                                .tree = {{world.patch}},
                                .committed_s = 1,
                                .req = &world.req,
                                .plan = world.plan,
                                .is_of_plan = true,
                                .search = world.is_search ? &search : NULL};
    world.has_ended = world.is_second_half = false;
    world.prepared = prepare_start(world.host, &spec, on_half, NULL);
}

static void open_world(const char *description, bool is_search)
{
    static const char *const pythons[] = {"3.11", "3.12", "3.13"};
    const char *tmp = getenv("TMPDIR");
    fake = (struct fake){0};
    world = (struct world){.dir = mem_printf("%s/stages-XXXXXX", tmp ? tmp : "/tmp"),
                           .base = event_base_new(),
                           .req = {.created_ms = UINT64_C(1) << 41,
                                   .services = service_find("redis"),
                                   .pythons = {pythons, countof(pythons)}},
                           .description = description,
                           .is_search = is_search};
    assert_non_null(mkdtemp(world.dir));
    struct prepare_config config = {.base = world.base,
                                    .dir = world.dir,
                                    .program = "",
                                    .runtime_dir = world.dir,
                                    .services = world.req.services,
                                    .slot_first = QUEUED_SLOT,
                                    .at_once = 1,
                                    .retry_ms = 1,
                                    .trash = world.dir,
                                    .remove = remove_tree};
    world.host = prepare_host_new(&config, NULL);
    start();
}

/* However it ended, it leaves no event, operation, slot, environment or half-filled folder. */
static void close_world(void)
{
    owned_mem char *fresh = mem_printf("%s/*/*.????????????????", world.dir);
    glob_t found;
    assert_true(world.has_ended);
    assert_int_equal(event_base_dispatch(world.base), 1);
    assert_false(fake.job_done || fake.env_done || fake.tree_done);
    assert_null(world.host->busy[0]);
    assert_null(world.host->waiting);
    assert_int_equal(glob(fresh, 0, NULL, &found), GLOB_NOMATCH);
    prepare_free(world.prepared);
    assert_int_equal(fake.envs_held, 0);
    prepare_host_free(world.host);
    event_base_free(world.base);
    remove_tree(NULL, world.dir);
    free(world.dir);
}

static const char *next_description(void)
{
    bool is_open = world.asking && world.prepared->work->answers.count == 0;
    return is_open ? world.asking : world.description;
}

static void end_operation(enum blame blame)
{
    if (fake.tree_done) {
        fake_end_tree(blame);
    } else if (fake.env_done) {
        assert_null(world.host->busy[0]); /* an installation may take minutes */
        fake_end_env(blame, "");
    } else {
        assert(fake.job_done);
        bool is_lent = order_slot(&world.prepared->work->order) == ORDER_SLOT_LENT;
        assert_int_equal(fake.slot, is_lent ? LENT_SLOT : QUEUED_SLOT);
        world.jobs += blame == BLAME_NONE;
        fake_end_job(blame, fake.kind == JOB_DESCRIBE ? next_description() : "{\"installed\": 1}");
    }
}

/* Lets operations succeed until one of `row` is pending. Returns false at the preparation's end. */
static bool run_to(enum order_row row)
{
    if (!world.asking && (row == ORDER_ROW_tool_packages || row == ORDER_ROW_ask))
        world.asking = ASKING("tox");
    for (;;) {
        event_base_dispatch(world.base);
        if (world.has_ended || world.prepared->work->order.row == row)
            return !world.has_ended;
        end_operation(BLAME_NONE);
    }
}

static void expect_end(enum blame blame, const char *message)
{
    assert_false(run_to(ORDER_ROWS));
    const struct doc_setup *setup = &world.prepared->setup;
    assert_int_equal(setup->outcome, blame ? OUTCOME_SETUP_FAILED : OUTCOME_NONE);
    assert_int_equal(setup->blame, blame);
    if (blame)
        assert_non_null(strstr(setup->message, message));
}

static void cancel(void)
{
    prepare_cancel(world.prepared);
    prepare_cancel(world.prepared);
    assert_false(world.has_ended);
    event_base_dispatch(world.base);
    if (fake.job_done) {
        assert_true(fake.is_job_cancelled && !world.has_ended);
        end_operation(BLAME_NONE);
    }
    assert_int_equal(world.prepared->setup.outcome, OUTCOME_CANCELLED);
}

static bool has_note(const char *text)
{
    const struct describe *describe = &world.prepared->describe;
    for (size_t i = 0; i < describe->note_count; i++)
        if (strstr(describe->notes[i], text))
            return true;
    return false;
}

static const char *project_for(enum order_row row)
{
    if (row == ORDER_ROW_imports)
        return PROJECT("\"is_date_open\": true,");
    if (row == ORDER_ROW_migrate_inputs || row == ORDER_ROW_migrate)
        return PROJECT("\"migration\": {\"commands\": [\"a\"]},");
    return row == ORDER_ROW_setup ? SET_UP("false") : PROJECT("");
}

static void start_next_patch(void)
{
    prepare_free(world.prepared);
    world.patch++;
    start();
}

static void open_for(enum order_row row)
{
    open_world(project_for(row), cases[row].is_search);
    if (row >= ORDER_ROW_base_code && row < ORDER_ROW_compile)
        start_next_patch();
}

static void fail_stage(enum order_row row, enum blame blame, struct failing expected)
{
    unsigned operations = 0;
    open_for(row);
    for (; operations <= expected.operations && run_to(row); operations++)
        end_operation(blame);
    if (operations == 0 || operations != expected.operations)
        fail_msg("row %u, blame %u: %u operations", row, blame, operations);
    expect_end(expected.blame, "injected");
    assert_int_equal(world.prepared->module_count, expected.modules);
    close_world();
}

static void test_every_operation_fails(void **state)
{
    (void)state;
    for (enum order_row row = 0; row < ORDER_ROWS; row++) {
        if (!stages[row]->finish)
            continue;
        fail_stage(row, BLAME_PROJECT, cases[row].by_project);
        fail_stage(row, BLAME_CLUSTER, cases[row].by_node);
    }
}

/* These cannot be interrupted. The only other one, `batches`, cannot fail either. */
static void test_stages_without_an_operation_fail(void **state)
{
    (void)state;
    static const struct {
        enum order_row row;
        enum blame blame;
        const char *description, *message;
    } rows[] = {
        {ORDER_ROW_recipe, BLAME_PROJECT, PROJECT("\"refusal\": \"no extra\","), "no extra"},
        {ORDER_ROW_python, BLAME_CLUSTER, PROJECT("\"python\": \"3.13\","), "Python 3.13"},
        {ORDER_ROW_services, BLAME_CLUSTER, PROJECT(""), "needs redis"},
    };
    for (size_t i = 0; i < countof(rows); i++) {
        open_world(rows[i].description, false);
        world.host->config.services = 0;
        expect_end(rows[i].blame, rows[i].message);
        assert_int_equal(world.prepared->work->order.row, rows[i].row);
        assert_false(world.prepared->work->order.was_restarted);
        close_world();
    }
}

static void test_every_job_fails_to_start(void **state)
{
    (void)state;
    for (enum order_row row = 0; row < ORDER_ROW_collect; row++) {
        if (!stages[row]->finish)
            continue;
        open_for(row);
        assert_true(run_to(row));
        fake.refuses_jobs = true;
        expect_end(BLAME_CLUSTER, "injected");
        close_world();
    }
}

/* After a failure, the cancellation meets a pause, a fallback or a repetition. */
static void test_every_stage_is_cancelled(void **state)
{
    (void)state;
    static const enum blame before[] = {BLAME_NONE, BLAME_PROJECT, BLAME_CLUSTER};
    for (enum order_row row = 0; row < ORDER_ROWS; row++) {
        for (size_t i = 0; stages[row]->finish && i < countof(before); i++) {
            open_for(row);
            assert_true(run_to(row));
            if (before[i])
                end_operation(before[i]);
            world.has_ended = false; /* a half that has ended reports again */
            cancel();
            close_world();
        }
    }
}

static void test_cancelled_in_the_queue(void **state)
{
    (void)state;
    open_world(PROJECT(""), false);
    assert_true(run_to(ORDER_ROW_unpack));
    struct prepared *ahead = world.prepared;
    start();
    assert_true(world.prepared->work->is_waiting);
    cancel();
    prepare_free(world.prepared);
    world.prepared = ahead;
    world.has_ended = world.is_second_half = false;
    expect_end(BLAME_NONE, "");
    close_world();
}

static void test_a_slot_arrives_after_the_cancellation(void **state)
{
    (void)state;
    open_world(PROJECT(""), false);
    assert_true(run_to(ORDER_ROW_build_packages));
    end_operation(BLAME_NONE);
    prepare_cancel(world.prepared);
    prepare_modules(world.prepared, LENT_SLOT, on_half, NULL);
    cancel();
    close_world();
}

#define AS_AUTHOR                                                                                  \
    "{\"requirements\": {\"source\": \"short\"}, \"grouped\": {\"source\": \"all\"}, \"build\": "  \
    "{\"is_declared\": true}}"

static void test_groups_and_a_declared_build_may_fail_in_strict_mode(void **state)
{
    (void)state;
    open_world(AS_AUTHOR, false);
    prepare_free(world.prepared);
    world.req.options.has_strict_verdicts = true;
    start();
    assert_true(run_to(ORDER_ROW_packages));
    end_operation(BLAME_PROJECT);
    assert_true(run_to(ORDER_ROW_install));
    end_operation(BLAME_PROJECT);
    expect_end(BLAME_NONE, "");
    assert_true(has_note("all could not be installed") && has_note("could not be built"));
    assert_false(prepare_is_built(world.prepared));
    close_world();
}

static void test_a_plan_binds_groups_and_a_declared_build(void **state)
{
    (void)state;
    static const enum order_row rows[] = {ORDER_ROW_packages, ORDER_ROW_install};
    struct doc_plan plan = {.python = "3.11",
                            .requirements = "all: ",
                            .recipe = {.list = list_number(LIST_GROUPED), .is_built = true}};
    open_world(AS_AUTHOR, false);
    world.plan = &plan;
    for (size_t i = 0; i < countof(rows); i++) {
        prepare_free(world.prepared);
        start();
        while (run_to(rows[i]))
            end_operation(BLAME_PROJECT);
        expect_end(BLAME_CLUSTER, "injected");
    }
    plan.recipe.is_built = false;
    prepare_free(world.prepared);
    start();
    assert_false(run_to(ORDER_ROW_build_packages));
    expect_end(BLAME_NONE, "");
    close_world();
}

static void expect_all_layers(void)
{
    static const char *const names[] = {"/installed-", "/static-", "/run-", "/src", "/pyc-"};
    struct job_spec spec = {.kind = JOB_RUN};
    expect_end(BLAME_NONE, "");
    assert_int_equal(world.jobs, 6);
    assert_string_equal(world.prepared->modules[0].path, "test_found.py");
    prepare_fill(world.prepared, &spec);
    assert_int_equal(spec.layer_count, countof(names));
    for (size_t i = 0; i < countof(names); i++)
        assert_non_null(strstr(strrchr(spec.layers[i], '/'), names[i]));
}

static void test_no_job_runs_twice(void **state)
{
    (void)state;
    open_world(PROJECT(""), false);
    expect_all_layers();
    world.has_ended = false;
    prepare_modules(world.prepared, LENT_SLOT, on_half, NULL);
    expect_all_layers();
    prepare_free(world.prepared);
    start();
    expect_all_layers();
    close_world();
}

static void expect_top_layer(size_t count, const char *name)
{
    struct job_spec spec = {.kind = JOB_RUN};
    expect_end(BLAME_NONE, "");
    prepare_fill(world.prepared, &spec);
    assert_int_equal(spec.layer_count, count);
    assert_non_null(strstr(spec.layers[count - 1], name));
}

static void test_a_patch_reuses_the_work_on_its_base(void **state)
{
    (void)state;
    open_world(PROJECT(""), false);
    expect_all_layers();
    start_next_patch();
    assert_true(run_to(ORDER_ROW_unpack));
    assert_int_equal(world.prepared->work->order.item, 1);
    assert_false(run_to(ORDER_ROW_base_code));
    expect_top_layer(6, "/new-pyc-");

    start_next_patch();
    assert_true(run_to(ORDER_ROW_kept_code));
    end_operation(BLAME_CLUSTER);
    expect_top_layer(5, "/pyc-");
    close_world();
}

static void restart_node(void)
{
    struct prepare_config config = world.host->config;
    prepare_free(world.prepared);
    prepare_host_free(world.host);
    world.host = prepare_host_new(&config, NULL);
    world.jobs = 0;
    start();
}

/* Empties a file of the unit, or adds one to a folder. */
static void damage(const char *name)
{
    owned_mem char *pattern = mem_printf("%s/%s", world.prepared->work->unit, name);
    glob_t found;
    assert_int_equal(glob(pattern, GLOB_MARK, NULL, &found), 0);
    const char *first = found.gl_pathv[0];
    owned_mem char *path = mem_printf("%s%s", first, strrchr(first, '/')[1] ? "" : "added");
    assert_int_equal(file_replace(path, "", 0, 0644, NULL), 0);
    globfree(&found);
}

static void test_a_restart_rebuilds_only_a_damaged_unit(void **state)
{
    (void)state;
    static const char *const names[] = {"src/tested.c", "src.manifest", "describe-*.json",
                                        "installed-*/", "static-*/",    "pyc-*/",
                                        "collected-*"};
    open_world(PROJECT(""), false);
    expect_all_layers();
    for (size_t i = 0; i < countof(names); i++) {
        damage(names[i]);
        restart_node();
        expect_all_layers();
    }
    restart_node();
    expect_end(BLAME_NONE, "");
    assert_int_equal(world.jobs, 1); /* the data of the service */
    close_world();
}

static void test_a_damaged_program_is_compiled_again(void **state)
{
    (void)state;
    open_world(PROJECT(""), true);
    expect_end(BLAME_NONE, "");
    for (unsigned is_damaged = 0; is_damaged < 2; is_damaged++) {
        if (is_damaged)
            damage("../*/built/");
        restart_node();
        expect_end(BLAME_NONE, "");
        assert_int_equal(world.jobs, is_damaged);
    }
    close_world();
}

static void cancel_checking(evutil_socket_t fd, short what, void *arg)
{
    (void)fd, (void)what, (void)arg;
    assert_int_equal(world.prepared->work->state, PREPARE_CHECKING);
    prepare_cancel(world.prepared);
}

static void test_cancelled_during_the_check(void **state)
{
    (void)state;
    open_world(PROJECT(""), false);
    expect_all_layers();
    restart_node();
    event_base_once(world.base, -1, EV_TIMEOUT, cancel_checking, NULL, NULL);
    event_base_dispatch(world.base);
    assert_int_equal(world.prepared->setup.outcome, OUTCOME_CANCELLED);
    close_world();
}

static void on_checked(void *arg, uint64_t bytes_read) { *(uint64_t *)arg = bytes_read; }

static void sweep(const char *unit)
{
    struct hash tree;
    uint64_t bytes = 0;
    assert_int_equal(hash_from_hex(&tree, strrchr(unit, '/') + 1), 0);
    assert_true(prepare_host_check(world.host, &tree, on_checked, &bytes));
    event_base_dispatch(world.base);
    assert_true(bytes > 0);
}

static void test_a_damaged_unit_stays_while_it_is_in_use(void **state)
{
    (void)state;
    open_world(PROJECT(""), false);
    assert_true(run_to(ORDER_ROW_compile));
    struct prepared *first = world.prepared;
    owned_mem char *unit = mem_strdup(first->work->unit);
    sweep(unit); /* its unfinished layer is no damage */
    assert_false(prepare_is_damaged(first));
    damage("src/tested.c");
    sweep(unit);
    assert_false(run_to(ORDER_ROWS));
    assert_int_equal(first->setup.outcome, OUTCOME_CANCELLED);

    start();
    assert_true(run_to(ORDER_ROW_unpack));
    expect_end(BLAME_NONE, "");
    assert_true(file_exists(first->work->src));
    prepare_free(first);
    assert_false(file_exists(unit));
    close_world();
}

static void end_packages(const char *requirements, const char *python, enum blame blame,
                         const char *left_out)
{
    assert_true(run_to(ORDER_ROW_packages));
    assert_string_equal(fake.requirements, requirements);
    assert_string_equal(fake.python, python);
    fake_end_env(blame, left_out);
}

#define WISHING PROJECT("\"python\": \"3.12\", \"is_python_wish\": true,")

static void test_another_python_comes_before_another_list(void **state)
{
    (void)state;
    open_world(WISHING, false);
    end_packages("full", "3.12.1", BLAME_PROJECT, "");
    end_packages("full", "3.11.2", BLAME_PROJECT, "");
    end_packages("short", "3.11.2", BLAME_NONE, "");
    expect_end(BLAME_NONE, "");
    assert_true(has_note("full.txt could not be installed"));
    assert_int_equal(world.prepared->setup_log.len, 0);
    close_world();
}

static void test_the_python_with_more_packages_wins(void **state)
{
    (void)state;
    for (int is_better = 0; is_better < 2; is_better++) {
        open_world(WISHING, false);
        end_packages("full", "3.12.1", BLAME_NONE, "a\n");
        end_packages("full", "3.11.2", BLAME_NONE, is_better ? "" : "b\n");
        expect_end(BLAME_NONE, "");
        assert_string_equal(world.prepared->python, is_better ? "3.11" : "3.12");
        assert_string_equal(fake.python, world.prepared->env->python_version); /* of the build */
        close_world();
    }
}

static void test_a_build_gets_more_packages_once(void **state)
{
    (void)state;
    open_world(PROJECT(""), false);
    assert_true(run_to(ORDER_ROW_install));
    fake_end_job(BLAME_NONE, "{\"requires\": \"cython\"}");
    assert_string_equal(fake.requirements, "cython");
    end_operation(BLAME_NONE);
    assert_true(run_to(ORDER_ROW_install));
    fake_end_job(BLAME_NONE, "{\"requires\": \"numpy\"}");
    expect_end(BLAME_NONE, "");
    assert_true(has_note("keeps asking"));
    close_world();
}

static void expect_answers(const char *lines)
{
    expect_end(BLAME_NONE, "");
    assert_string_equal(buf_str(&world.prepared->work->answers.lines), lines);
}

static void test_only_the_tools_own_answer_is_cached(void **state)
{
    (void)state;
    static const struct {
        const char *report, *answer;
        enum blame blame;
        bool is_cached;
    } rows[] = {
        {"{\"a\":\n1}", "tox-1 {\"a\":1}\n", BLAME_NONE, true},
        {"{\"error\": \"no\"}", "tox-1 {\"error\":\"no\"}\n", BLAME_NONE, true},
        {"{\"is_transient\": true}", "tox-1 {\"is_transient\":true}\n", BLAME_NONE, false},
        {"{}", "tox-1 {\"error\":\"injected\"}\n", BLAME_TESTS, false},
        {"{}\nuv-1 {}", "tox-1 {\"error\":\"its answer is invalid or too large\"}\n", BLAME_NONE,
         false},
    };
    for (size_t i = 0; i < countof(rows); i++) {
        open_world(PROJECT(""), false);
        assert_true(run_to(ORDER_ROW_ask));
        fake_end_job(rows[i].blame, rows[i].report);
        expect_answers(rows[i].answer);
        restart_node();
        assert_int_equal(run_to(ORDER_ROW_tool_packages), !rows[i].is_cached);
        expect_answers(rows[i].is_cached ? rows[i].answer : "tox-1 {\"installed\":1}\n");
        close_world();
    }
}

static void test_the_set_up_tree_replaces_the_earlier_layers(void **state)
{
    (void)state;
    static const char *const names[] = {"/static-", "/run-", "/set-up-", "/pyc-"};
    struct job_spec spec = {.kind = JOB_RUN};
    open_world(SET_UP("false"), false);
    expect_end(BLAME_NONE, "");
    world.jobs = 0;
    world.has_ended = false;
    prepare_modules(world.prepared, LENT_SLOT, on_half, NULL);
    expect_end(BLAME_NONE, "");
    assert_int_equal(world.jobs, 0);
    prepare_fill(world.prepared, &spec);
    assert_int_equal(spec.layer_count, countof(names));
    for (size_t i = 0; i < countof(names); i++)
        assert_non_null(strstr(strrchr(spec.layers[i], '/'), names[i]));
    close_world();
}

static void fail_step_of_tox(enum order_row row, enum blame blame)
{
    while (!stage_get_setup(world.prepared->work)->is_without_tox && run_to(row))
        end_operation(blame);
    world.description = PROJECT("");
}

static void test_only_the_projects_fault_gives_up_tox(void **state)
{
    (void)state;
    static const enum order_row rows[] = {ORDER_ROW_packages, ORDER_ROW_setup};
    for (size_t i = 0; i < countof(rows); i++) {
        open_world(SET_UP("true"), false);
        fail_step_of_tox(rows[i], BLAME_PROJECT);
        expect_end(BLAME_NONE, "");
        assert_true(has_note("without `a`, `b`, ") && has_note("injected"));
        assert_null(prepare_choices(world.prepared).tox);
        assert_non_null(prepare_choices(world.prepared).tox_failure);
        close_world();

        open_world(SET_UP("true"), false);
        fail_step_of_tox(rows[i], BLAME_CLUSTER);
        expect_end(BLAME_CLUSTER, "injected");
        close_world();
    }
}

static void open_with_plan(const char *description, struct doc_choices choices)
{
    static struct doc_plan plan = {.python = "3.11", .requirements = "full.txt: "};
    open_world(description, false);
    plan.services = world.req.services;
    plan.recipe = (struct doc_recipe){.list = list_number(LIST_FULL), .choices = choices};
    world.plan = &plan;
    restart_node();
}

static void test_a_plan_binds_the_choice_of_tox(void **state)
{
    (void)state;
    open_with_plan(SET_UP("true"), (struct doc_choices){.tox = "py311"});
    fail_step_of_tox(ORDER_ROW_setup, BLAME_PROJECT);
    expect_end(BLAME_PROJECT, "injected");
    close_world();

    open_with_plan(SET_UP("true"), (struct doc_choices){.tox = "other"});
    expect_end(BLAME_CLUSTER, "another environment");
    close_world();

    open_with_plan(PROJECT(""), (struct doc_choices){.tox_failure = "it failed"});
    expect_end(BLAME_NONE, "");
    assert_true(stage_get_setup(world.prepared->work)->is_without_tox && has_note("it failed"));
    close_world();
}

static void test_a_plan_has_one_list(void **state)
{
    (void)state;
    static const struct {
        struct doc_plan plan;
        const char *list;
    } rows[] = {{{.python = "3.11", .requirements = "reworded", .recipe.list = 5}, "short"},
                {{.python = "3.11", .requirements = "reworded", .recipe.list = 4}, "full"},
                {{.python = "3.11", .requirements = "full.txt: ", .recipe.list = 3}, NULL}};
    for (size_t i = 0; i < countof(rows); i++) {
        struct doc_plan plan = rows[i].plan;
        open_world(PROJECT(""), false);
        plan.services = world.req.services;
        world.plan = &plan;
        restart_node();
        if (rows[i].list)
            end_packages(rows[i].list, "3.11.2", BLAME_PROJECT, "");
        expect_end(rows[i].list ? BLAME_PROJECT : BLAME_CLUSTER,
                   rows[i].list ? "injected" : "does not find the list");
        close_world();
    }
}

/* Releases before 0.6.0 have stored such plans. */
static void test_a_plan_without_the_number_of_its_list_binds_only_the_python(void **state)
{
    (void)state;
    const struct doc_plan plan = {.python = "3.12",
                                  .requirements = "extra test: pyproject.toml",
                                  .services = service_find("redis")};
    open_world(SET_UP("true"), false);
    world.plan = &plan;
    restart_node();
    end_packages("full", "3.12.1", BLAME_NONE, "");
    expect_end(BLAME_NONE, "");
    assert_true(prepare_fits_plan(world.prepared, &plan));
    close_world();
}

static void test_tools_are_asked_again_for_another_python(void **state)
{
    (void)state;
    open_world(WISHING, false);
    world.asking = PROJECT("\"python\": \"3.12\", \"is_python_wish\": true,"
                           "\"questions\": [{\"key\": \"tox-1\"}],");
    end_packages("full", "3.12.1", BLAME_NONE, "a\n");
    end_packages("full", "3.11.2", BLAME_NONE, "");
    assert_true(run_to(ORDER_ROW_ask));
    assert_string_equal(fake.python, "3.11.2");
    fake_end_job(BLAME_NONE, "{}");
    expect_answers("tox-1 {}\n");
    assert_true(has_note("Python 3.11.2 is used"));
    close_world();
}

static void test_a_plan_binds_nodes_with_and_without_uv(void **state)
{
    (void)state;
    struct doc_plan plan = {.python = "3.11",
                            .requirements = "full.txt: ",
                            .services = service_find("redis"),
                            .recipe.list = list_number(LIST_FULL)};
    open_world(PROJECT(""), false);
    world.asking = ASKING("uv");
    expect_answers("uv-1 {\"error\":\"the node does not have uv\"}\n");
    assert_string_equal(prepare_choices(world.prepared).unanswered, "uv-1\n");
    assert_false(prepare_fits_plan(world.prepared, &plan));

    world.plan = &plan;
    restart_node();
    while (run_to(ORDER_ROW_ask))
        fake_end_job(BLAME_NONE, "{\"error\": \"too old\"}");
    assert_string_equal(fake.requirements, "uv");
    expect_end(BLAME_CLUSTER, "too old");

    fake.uv = "/bin/uv";
    restart_node();
    assert_false(run_to(ORDER_ROW_tool_packages));
    expect_answers("uv-1 {\"installed\":1}\n");

    plan.recipe.choices.unanswered = "uv-1\n";
    restart_node();
    expect_answers("uv-1 {\"error\":\"it failed in the project's first preparation\"}\n");
    close_world();
}

static void test_a_failed_build_without_tools(void **state)
{
    (void)state;
    static const struct doc_plan with = {0}, without = {.lacks_tools = "gcc"};
    static const struct {
        const struct doc_plan *plan;
        uint32_t tools_of_mesh;
        enum blame blame;
    } rows[] = {{NULL, 0, BLAME_NONE},
                {&without, 0, BLAME_NONE},
                {&with, 0, BLAME_CLUSTER},
                {NULL, SERVICE_BUILD_TOOLS, BLAME_CLUSTER}};
    for (size_t i = 0; i < countof(rows); i++) {
        open_world(PROJECT(""), false);
        assert_false(run_to(ORDER_ROWS));
        fake.lacks_tools = true;
        world.req.services |= rows[i].tools_of_mesh;
        world.plan = rows[i].plan;
        restart_node();
        assert_true(run_to(ORDER_ROW_packages));
        fake_end_env(BLAME_PROJECT, "");
        assert_false(run_to(ORDER_ROWS));
        assert_int_equal(world.prepared->setup.blame, rows[i].blame);
        assert_true(has_note("the node lacks gcc"));
        assert_non_null(world.prepared->lacks_tools);
        assert_int_equal(world.prepared->services & SERVICE_BUILD_TOOLS, rows[i].tools_of_mesh);
        close_world();
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_every_operation_fails),
        cmocka_unit_test(test_stages_without_an_operation_fail),
        cmocka_unit_test(test_every_job_fails_to_start),
        cmocka_unit_test(test_every_stage_is_cancelled),
        cmocka_unit_test(test_cancelled_in_the_queue),
        cmocka_unit_test(test_a_slot_arrives_after_the_cancellation),
        cmocka_unit_test(test_a_patch_reuses_the_work_on_its_base),
        cmocka_unit_test(test_no_job_runs_twice),
        cmocka_unit_test(test_groups_and_a_declared_build_may_fail_in_strict_mode),
        cmocka_unit_test(test_a_plan_binds_groups_and_a_declared_build),
        cmocka_unit_test(test_tools_are_asked_again_for_another_python),
        cmocka_unit_test(test_a_plan_binds_nodes_with_and_without_uv),
        cmocka_unit_test(test_only_the_tools_own_answer_is_cached),
        cmocka_unit_test(test_a_restart_rebuilds_only_a_damaged_unit),
        cmocka_unit_test(test_a_damaged_program_is_compiled_again),
        cmocka_unit_test(test_cancelled_during_the_check),
        cmocka_unit_test(test_a_damaged_unit_stays_while_it_is_in_use),
        cmocka_unit_test(test_another_python_comes_before_another_list),
        cmocka_unit_test(test_the_python_with_more_packages_wins),
        cmocka_unit_test(test_a_build_gets_more_packages_once),
        cmocka_unit_test(test_the_set_up_tree_replaces_the_earlier_layers),
        cmocka_unit_test(test_only_the_projects_fault_gives_up_tox),
        cmocka_unit_test(test_a_plan_binds_the_choice_of_tox),
        cmocka_unit_test(test_a_plan_has_one_list),
        cmocka_unit_test(test_a_plan_without_the_number_of_its_list_binds_only_the_python),
        cmocka_unit_test(test_a_failed_build_without_tools),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
