/* The search for a set-up, through the driver, in seeded worlds. A world fixes the request, the
 * project and the outcome of each operation, whatever their order is.
 *
 * With a number as its argument, the program prints the results of so many worlds instead. Two
 * versions of the driver can be compared by that. */
#include "node/prepare/stage.h"
#include "tests/unit/prepare/fakes.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>
#include <string.h>

static struct world {
    unsigned seed;
    char *dir;
    struct event_base *base;
    struct prepare_host *host;
    struct doc_req req;
    struct buf installed; /* each request for an environment, on a line */
    unsigned installations;
    bool is_second_half, has_ended;
} world;

/* Returns a number below `count` that depends only on the seed and the texts. */
static unsigned draw_for(const char *what, const char *subject, unsigned count)
{
    owned_mem char *text = mem_printf("%u %s %s", world.seed, what, subject);
    return (unsigned)(hash_u64(text, strlen(text)) % count);
}

static bool is_one_in(unsigned count, const char *what) { return draw_for(what, "", count) == 0; }

static void describe(const struct prepared *prepared)
{
    static const char *const lists[] = {"full", "grouped", "extended"};
    bool has_tools = !world.req.grading;
    bool has_tox = has_tools && is_one_in(4, "tox") && !strstr(fake.args, "--tox=none");
    bool is_pinned = is_one_in(3, "pin");
    const char *date = strstr(fake.args, "--as-of=");
    owned_buf json = BUF_INIT;
    buf_printf(&json, "{\"python\": \"%s\",",
               date && !is_pinned     ? "3.9.1"
               : is_one_in(2, "3.12") ? "3.12.1"
                                      : "3.11.2");
    if (date && !strstr(fake.args, "--date-for-python"))
        buf_printf(&json, "\"as_of\": \"%.10s\",", date + strlen("--as-of="));
    else if (!is_one_in(8, "no date"))
        buf_puts(&json, "\"is_date_open\": true,");
    if (has_tox)
        buf_puts(&json,
                 "\"tox\": \"py\", \"setup\": {\"commands\": [\"a\"], \"is_of_tox\": true},");
    else if (!is_one_in(4, "required"))
        buf_puts(&json, "\"is_python_wish\": true,");
    if (!has_tox && !date && !is_pinned && !world.req.grading)
        buf_puts(&json, "\"other_pythons\": [\"3.9\", \"3.14\"],");
    if (!is_pinned && is_one_in(2, "syntax"))
        buf_puts(&json, "\"may_need_newer\": true,");
    if (is_one_in(5, "lock"))
        buf_puts(&json, "\"is_locked\": true,");
    if (has_tools && is_one_in(3, "tool") && prepared->work->answers.count == 0)
        buf_puts(&json, "\"questions\": [{\"key\": \"q\", \"requires\": {\"text\": \"tool\"}}],");
    for (size_t i = 0; !has_tox && i < countof(lists); i++)
        if (is_one_in(2, lists[i]))
            buf_printf(&json, "\"%s\": {\"text\": \"%s\", \"source\": \"%s\"},", lists[i], lists[i],
                       lists[i]);
    buf_printf(&json, "\"requirements\": {\"text\": \"%s\", \"source\": \"basic\"}}",
               has_tox ? "tox" : "basic");
    fake_end_job(BLAME_NONE, json.data);
}

static void install(void)
{
    static const char *const left_out[] = {"", "", "a\n", "a\nb\n"};
    owned_mem char *name = mem_printf("<%s %s %s>", fake.requirements, fake.python, fake.as_of);
    bool is_new = !strstr(buf_str(&world.installed), name);
    unsigned fate = draw_for("install", name, 24);
    world.installations += is_new;
    buf_printf(&world.installed, "%s\n", name);
    if (strcmp(fake.requirements, "tool") == 0) {
        fake_end_env(BLAME_NONE, "");
        return;
    }
    if (fake.has_other_pythons && draw_for("wheels", name, 3) == 0) {
        fake_fail_env(BLAME_PROJECT, ENV_OTHER_PYTHON, fate % 3 ? "3.9.1 of a" : "3.14.0 of b");
    } else if (*fake.as_of && is_one_in(8, "undated index")) {
        fake_fail_env(BLAME_CLUSTER, ENV_NO_DATES, name);
    } else if (fate < 8) {
        fake_fail_env(fate ? BLAME_PROJECT : BLAME_CLUSTER, "", name);
    } else {
        fake_end_env(BLAME_NONE, left_out[fake.needs_all ? 0 : fate % 4]);
    }
}

static void count_imports(const char *setup)
{
    unsigned failed = (const unsigned[]){0, 1, 3, 4, 5, 5}[draw_for("failed", setup, 6)];
    unsigned syntax = failed ? draw_for("syntax", setup, 3) : 0;
    owned_mem char *json = mem_printf(
        "{\"modules\": 5, \"imported\": %u, \"failed\": %u, \"error\": \"%sError: %s\\nmore\","
        "\"has_syntax_error\": %s, \"is_syntax_error\": %s, \"parsing_python\": %u}",
        5 - failed, failed, syntax == 2 ? "Syntax" : "Import", setup, syntax ? "true" : "false",
        syntax == 2 ? "true" : "false", syntax ? 12 + draw_for("parses", setup, 3) : 0);
    fake_end_job(draw_for("lost", setup, 30) ? BLAME_NONE : BLAME_CLUSTER, json);
}

/* Returns the set-up in words, owned. */
static char *name_setup(const struct prepared *prepared)
{
    struct doc_choices choices = prepare_choices(prepared);
    return mem_printf("%s %s %s %s", prepared->python,
                      prepared->requirements ? prepared->requirements : "-",
                      choices.as_of ? choices.as_of : "today", choices.tox ? "tox" : "-");
}

static void end_operation(const struct prepared *prepared)
{
    owned_mem char *setup = name_setup(prepared);
    if (fake.tree_done)
        fake_end_tree(BLAME_NONE);
    else if (fake.env_done)
        install();
    else if (fake.kind == JOB_DESCRIBE)
        describe(prepared);
    else if (fake.counts_imports)
        count_imports(setup);
    else if (prepared->work->order.row == ORDER_ROW_setup &&
             !draw_for("set-up", prepared->python, 3))
        fake_end_job(BLAME_PROJECT, "");
    else
        fake_end_job(BLAME_NONE, "{}");
}

static void on_half(void *arg, struct prepared *prepared)
{
    world.has_ended = world.is_second_half || prepared->setup.outcome != OUTCOME_NONE;
    world.is_second_half = true;
    if (!world.has_ended)
        prepare_modules(prepared, 0, on_half, arg);
}

static struct prepared *prepare(const struct doc_plan *plan)
{
    static const struct doc_kept kept[] = {
        {.python = "3.12"},
        {.python = "3.9",
         .choices = {.as_of = "2020-01-01", .todays_error = "x", .tox_failure = "y"}}};
    unsigned rerun = draw_for("rerun", "", 16);
    const struct prepare_spec spec = {.project = "p",
                                      .bundle_path = "bundle",
                                      .committed_s = is_one_in(4, "archive") ? 0 : 1720000000,
                                      .req = &world.req,
                                      .kept = rerun < countof(kept) ? &kept[rerun] : NULL,
                                      .plan = plan,
                                      .is_of_plan = true};
    struct prepared *prepared = prepare_start(world.host, &spec, on_half, NULL);
    world.has_ended = world.is_second_half = false;
    for (unsigned steps = 0; event_base_dispatch(world.base), !world.has_ended; steps++) {
        assert_true(steps < 200);
        end_operation(prepared);
    }
    return prepared;
}

static void remove_tree(void *arg, const char *path)
{
    (void)arg;
    assert_int_equal(file_remove_tree(path, NULL), 0);
}

static void open_world(unsigned seed)
{
    static const char *const pythons[] = {"3.11", "3.12", "3.9", "3.14"};
    static const char *const refused[24] = {"tox", "basic", "full", "grouped"};
    static const struct doc_grading grading = {.module_count = 1};
    const char *tmp = getenv("TMPDIR");
    world = (struct world){.seed = seed,
                           .dir = mem_printf("%s/setups-XXXXXX", tmp ? tmp : "/tmp"),
                           .base = event_base_new()};
    world.req =
        (struct doc_req){.created_ms = UINT64_C(1) << 41,
                         .options = {.has_strict_verdicts = is_one_in(8, "strict"),
                                     .has_strict_requirements = is_one_in(8, "all packages")},
                         .grading = is_one_in(10, "class") ? &grading : NULL,
                         .pythons = {pythons, is_one_in(7, "no pythons") ? 0 : countof(pythons)}};
    fake = (struct fake){.refused = refused[draw_for("refused", "", countof(refused))]};
    assert_non_null(mkdtemp(world.dir));
    const struct prepare_config config = {.base = world.base,
                                          .dir = world.dir,
                                          .program = "",
                                          .runtime_dir = world.dir,
                                          .at_once = 1,
                                          .retry_ms = 1,
                                          .trash = world.dir,
                                          .remove = remove_tree};
    world.host = prepare_host_new(&config, NULL);
}

static void close_world(struct prepared *prepared_owned)
{
    prepare_free(prepared_owned);
    assert_int_equal(fake.envs_held, 0);
    prepare_host_free(world.host);
    event_base_free(world.base);
    remove_tree(NULL, world.dir);
    free(world.dir);
    buf_fini(&world.installed);
}

static void print_world(unsigned seed)
{
    open_world(seed);
    struct prepared *prepared = prepare(NULL);
    struct doc_choices choices = prepare_choices(prepared);
    owned_mem char *setup = name_setup(prepared);
    const char *const texts[] = {setup, prepared->env ? prepared->env->python_version : NULL,
                                 prepared->setup.message, choices.todays_error,
                                 choices.tox_failure};
    printf("%u|%u|%u", seed, world.installations, prepared->setup.blame);
    for (size_t i = 0; i < countof(texts); i++)
        printf("|%s", texts[i] ? texts[i] : "");
    for (size_t i = 0; i < prepared->describe.note_count; i++)
        printf("|%u %s", prepared->describe.note_messages[i], prepared->describe.notes[i]);
    puts("");
    close_world(prepared);
}

static void expect_same_with_its_plan(const struct prepared *first)
{
    const struct doc_plan plan = {.python = first->python,
                                  .requirements = first->requirements,
                                  .recipe.list = list_number(first->list),
                                  .recipe.choices = prepare_choices(first)};
    unsigned installations = world.installations;
    struct prepared *second = prepare(&plan);
    owned_mem char *wanted = name_setup(first);
    owned_mem char *got = name_setup(second);
    assert_int_equal(second->setup.outcome, OUTCOME_NONE);
    assert_string_equal(got, wanted);
    assert_true(prepare_fits_plan(second, &plan));
    assert_int_equal(world.installations, installations);
    prepare_free(second);
}

static bool is_same(const struct setup *a, const struct setup *b)
{
    return doc_choice_is_equal(a->python, b->python) && a->is_python_fixed == b->is_python_fixed &&
           a->unfit_python == b->unfit_python && doc_choice_is_equal(a->date, b->date) &&
           a->is_date_for_python == b->is_date_for_python && a->list == b->list &&
           a->is_without_tox == b->is_without_tox;
}

static void test_a_search_ends_and_its_plan_repeats_it(void **state)
{
    (void)state;
    for (unsigned seed = 0; seed < 300; seed++) {
        open_world(seed);
        struct prepared *first = prepare(NULL);
        for (const struct setup_trial *a = first->work->setups.latest; a; a = a->earlier)
            for (const struct setup_trial *b = a->earlier; b; b = b->earlier)
                assert_false(is_same(&a->setup, &b->setup));
        if (first->setup.outcome == OUTCOME_NONE && *first->python)
            expect_same_with_its_plan(first);
        close_world(first);
    }
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_a_search_ends_and_its_plan_repeats_it)};
    for (unsigned seed = 0; argc > 1 && seed < strtoul(argv[1], NULL, 10); seed++)
        print_world(seed);
    return argc > 1 ? 0 : cmocka_run_group_tests(tests, NULL, NULL);
}
