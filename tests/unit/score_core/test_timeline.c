/* The bars of an evaluation, and the sentence on what limited it. */
#include "node/score/bottleneck.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#define CREATED_MS 1000000
#define MODULES    16

/* A test fills in the request, the plan and the records, and then calls end_at(). */
static struct doc_req req;
static struct doc_plan plan;
static struct doc_rec recs[MODULES];
static struct periods periods;
static struct doc *doc;
static struct timeline timeline;

static int begin(void **unused)
{
    (void)unused;
    static const struct doc_project project = {.name = "p", .source = "p.zip", .bundle = {{1}}};
    static struct doc_module modules[MODULES];
    for (size_t m = 0; m < MODULES; m++)
        modules[m].path = m == 0 ? "first.py" : "other.py";
    req = (struct doc_req){
        .name = "p", .created_ms = CREATED_MS, .projects = &project, .project_count = 1};
    plan = (struct doc_plan){.ballot = {1, 1}, .modules = modules};
    periods.count = 0;
    return 0;
}

static int forget(void **unused)
{
    (void)unused;
    timeline_fini(&timeline);
    timeline = (struct timeline){0};
    doc_free(steal_ptr(&doc));
    return 0;
}

static struct doc_rec *ran(const char *node, double from_s, double to_s)
{
    uint32_t m = (uint32_t)plan.module_count++;
    recs[m] = (struct doc_rec){.m = m,
                               .ballot = {1, 1},
                               .n = 1,
                               .addr = node,
                               .real = true,
                               .outcome = OUTCOME_PASSED,
                               .tally = {.passed = 2},
                               .start_ms = (uint64_t)(CREATED_MS + from_s * 1000),
                               .ms = (uint32_t)((to_s - from_s) * 1000)};
    return &recs[m];
}

static void hear(struct delta delta)
{
    unsigned changed;
    delta.id = doc->id;
    assert_int_equal(doc_apply(doc, &delta, &changed, NULL), 0);
}

/* With 0 the evaluation is still running. */
static void end_at(uint64_t seconds)
{
    forget(NULL);
    doc = doc_new(12345);
    hear((struct delta){.req = &req, .plans = &plan, .plan_count = 1});
    for (size_t m = 0; m < plan.module_count; m++)
        recs[m].plan = doc_plan(doc, 0)->hash;
    hear((struct delta){.res = recs, .res_count = plan.module_count});
    if (seconds > 0) {
        owned_delta seal;
        doc_make_seal(doc, plan.ballot, 1, CREATED_MS + seconds * 1000, &seal);
        struct doc_seal timed = *seal.seal;
        timed.periods = periods.items;
        timed.period_count = periods.count;
        seal.seal = &timed;
        seal.com = plan.ballot;
        hear(seal);
    }
    timeline_init(&timeline, doc, NULL);
}

/* Each bar as node, lane and seconds. */
static void expect_bars(const char *expected)
{
    owned_buf text = BUF_INIT;
    for (size_t i = 0; i < timeline.count; i++) {
        const struct timeline_bar *bar = &timeline.bars[i];
        buf_printf(&text, "%s%s%zu:%.0f-%.0f", i > 0 ? " " : "", bar->rec->addr, bar->lane,
                   (double)bar->from_ms / 1e3, (double)bar->to_ms / 1e3);
    }
    assert_string_equal(buf_str(&text), expected);
}

static void expect(uint64_t seconds, enum bottleneck_help help, const char *words)
{
    owned_buf text = BUF_INIT;
    end_at(seconds);
    struct bottleneck found = bottleneck_find(&timeline, &text);
    if (!*words || !strstr(buf_str(&text), words))
        assert_string_equal(buf_str(&text), words);
    assert_int_equal(found.help, help);
}

static void bars_are_packed_into_the_lanes_of_their_node(void **unused)
{
    (void)unused;
    ran("b", 1, 2);
    ran("a", 3, 4);
    ran("a", 0, 5);
    ran("a", 1, 3.05);
    ran("a", 6, 7);
    expect(0, BOTTLENECK_NOTHING, "");
    expect_bars("a0:0-5 a1:1-3 a1:3-4 a0:6-7 b0:1-2");
    assert_int_equal(timeline.total_ms, 7000);
    expect(9, BOTTLENECK_NOTHING, "");
    assert_int_equal(timeline.total_ms, 9000);
}

static void only_timed_runs_of_this_evaluation_have_bars(void **unused)
{
    (void)unused;
    ran("a", -90, -10)->cached = true;
    ran("a", 1, 1)->real = false;
    ran("a", 1, 2)->start_ms = 0;
    ran("a", 3, 4);
    expect(20, BOTTLENECK_NOTHING, "");
    expect_bars("a0:3-4");
    assert_int_equal(timeline.untimed, 1);
    req.hand_in.assignment = doc->id;
    expect(20, BOTTLENECK_NOTHING, "");
    expect_bars("");
}

static void a_wrong_clock_moves_bars_and_brings_no_advice(void **unused)
{
    (void)unused;
    ran("a", -60, -55);
    ran("a", -55, -50);
    ran("b", 300, 305);
    ran("b", 305, 310);
    expect(20, BOTTLENECK_NOTHING, "");
    expect_bars("a0:0-5 a0:5-10 b0:10-15 b0:15-20");
}

static void dividing_is_suggested_only_where_it_is_possible(void **unused)
{
    (void)unused;
    struct doc_rec *rec = ran("a", 1, 21);
    ran("b", 1, 2);
    expect(22, BOTTLENECK_DIVIDE, "first.py took 20 s of the run's 22 s; if its tests");
    rec->tally.passed = 1;
    expect(22, BOTTLENECK_NOTHING, "22 s; more nodes would not");
    rec->tally.passed = 2;
    plan.is_undivided = true;
    expect(22, BOTTLENECK_NOTHING, "22 s; more nodes would not");
    plan.is_undivided = false;
    plan.slices = (const struct slices[]){{.to = 32}, {.from = 32, .to = SLICES}};
    expect(22, BOTTLENECK_NOTHING, "first.py has a part that took 20 s");
    plan.slices = NULL;
    rec->outcome = OUTCOME_TIMEOUT;
    expect(22, BOTTLENECK_NOTHING, "ran out of time");
}

static void a_queue_asks_for_nodes_unless_it_is_one_process(void **unused)
{
    (void)unused;
    for (int i = 0; i < 6; i++)
        ran("a", 5 * i, 5 * i + 5.25);
    expect(31, BOTTLENECK_NODES, "about 1 at a time, and the last waited for 25 s");
    req.node_count = 2;
    expect(31, BOTTLENECK_NOTHING, "although some nodes ran none");
    plan.is_undivided = true;
    expect(31, BOTTLENECK_NOTHING, "one process took 31 s");
    expect(49, BOTTLENECK_NOTHING, "");
}

static void a_late_start_beside_idle_slots_is_no_queue(void **unused)
{
    (void)unused;
    struct doc_rec *late = ran("a", 20, 38);
    for (int i = 0; i < 4; i++)
        ran("a", 0, i == 0 ? 20 : 10);
    expect(38, BOTTLENECK_DIVIDE, "first.py took 18 s");
    late->start_ms += 10000;
    late->ms = 8000;
    expect(38, BOTTLENECK_NOTHING, "");
}

static void lost_work_is_blamed_neither_on_a_module_nor_on_too_few_nodes(void **unused)
{
    (void)unused;
    ran("a", 0, 10);
    ran("a", 10, 20)->follows_loss = true;
    expect(30, BOTTLENECK_NOTHING, "");
    ran("a", 20, 30);
    expect(30, BOTTLENECK_NOTHING, "waited for 20 s of the run's 30 s, after work was lost.");
}

static void time_without_modules_gets_a_cause(void **unused)
{
    (void)unused;
    struct doc_rec *first = ran("a", 30, 35);
    ran("a", 35, 35);
    ran("a", 35, 39);
    expect(40, BOTTLENECK_NOTHING, "Preparing, or waiting for a slot, took 30 s");
    periods = (struct periods){
        {{0, PERIOD_AWAITING_SLOT}, {21000, PERIOD_PREPARING}, {29000, PERIOD_RUNNING}}, 3};
    expect(40, BOTTLENECK_NOTHING,
           "Preparing took 8 s, and waiting for a slot 21 s of the run's 40 s.");
    periods = (struct periods){{{0, PERIOD_PREPARING}, {1000, PERIOD_RUNNING}},
                               2}; /* a slow start of pytest */
    expect(40, BOTTLENECK_NOTHING, "");
    first->repeat_ms = 28000;
    expect(40, BOTTLENECK_NOTHING, "Repeats took 28 s");
}

static void each_finding_begins_at_its_share_of_the_run(void **unused)
{
    (void)unused;
    struct doc_rec *rec = ran("a", 0, 20);
    rec->tally = (struct doc_tally){.passed = 1, .failed = 1};
    ran("b", 0, 20);
    ran("c", 20, 21);
    ran("c", 0, 0)->start_ms = 0;
    expect(30, BOTTLENECK_DIVIDE, "first.py took 20 s");
    expect(31, BOTTLENECK_NOTHING, "");
    begin(NULL);
    for (int i = 3; i >= 0; i--)
        ran("a", 5 * i, 5 * i + 5);
    expect(10, BOTTLENECK_NODES, "about 1 at a time");
    expect(30, BOTTLENECK_NODES, "waited for 15 s");
    expect(31, BOTTLENECK_NOTHING, "");
    expect(40, BOTTLENECK_NOTHING, "");
    expect(41, BOTTLENECK_NOTHING, "");
    plan.is_undivided = true;
    expect(30, BOTTLENECK_NOTHING, "one process took 20 s");
    expect(31, BOTTLENECK_NOTHING, "");
    begin(NULL);
    ran("a", 0, 10);
    ran("a", 10, 20);
    expect(30, BOTTLENECK_DIVIDE, "other.py took 10 s");
    expect(31, BOTTLENECK_NOTHING, "");
    req.grading = &(struct doc_grading){.scale = 10};
    expect(30, BOTTLENECK_DIVIDE, "other.py took 10 s");
    req.grading = &(struct doc_grading){.modules = (const char *[]){"first.py"}, .module_count = 1};
    expect(30, BOTTLENECK_NOTHING, "other.py took 10 s");
}

static void suites_in_one_process_wait_from_their_first_module(void **unused)
{
    (void)unused;
    const struct doc_project projects[] = {req.projects[0], req.projects[0]};
    owned_buf text = BUF_INIT;
    owned_delta seal;
    req.projects = projects;
    req.project_count = 2;
    plan.is_undivided = true;
    ran("a", 5, 10);
    ran("b", 0, 5);
    end_at(0);
    plan.p = 1;
    hear((struct delta){.plans = &plan, .plan_count = 1});
    for (size_t m = 0; m < 2; m++) {
        recs[m].p = 1;
        recs[m].plan = doc_plan(doc, 1)->hash;
        recs[m].start_ms += 10000;
    }
    hear((struct delta){.res = recs, .res_count = 2});
    doc_make_seal(doc, plan.ballot, 1, CREATED_MS + 20000, &seal);
    seal.com = plan.ballot;
    hear(seal);
    timeline_fini(&timeline);
    timeline_init(&timeline, doc, NULL);
    assert_int_equal(bottleneck_find(&timeline, &text).help, BOTTLENECK_NODES);
    assert_non_null(strstr(buf_str(&text), "waited for 10 s"));
}

static void the_width_is_held_for_a_tenth_of_the_run(void **unused)
{
    (void)unused;
    for (int i = 0; i < 10; i++)
        ran("a", 4 * i, 4 * i + 4);
    struct doc_rec *beside = ran("b", 0, 4);
    expect(40, BOTTLENECK_NODES, "about 2 at a time");
    beside->ms--;
    expect(40, BOTTLENECK_NODES, "about 1 at a time");
}

static void small_differences_of_time_are_tolerated(void **unused)
{
    (void)unused;
    struct doc_rec *first = ran("a", -1, 3), *second = ran("a", 2, 6);
    second->start_ms += 450;
    end_at(20);
    assert_true(!timeline.is_skewed && timeline.bars[1].lane == 0);
    second->start_ms -= 2;
    first->start_ms--;
    end_at(20);
    assert_true(timeline.is_skewed && timeline.bars[1].lane == 1);
    begin(NULL);
    struct doc_rec *late = ran("a", 20.5, 21);
    end_at(20);
    assert_true(!timeline.is_skewed && timeline.bars[0].from_ms == 19500);
    late->ms++;
    end_at(20);
    assert_true(timeline.is_skewed);
    begin(NULL);
    ran("a", 5, 5.5);
    ran("a", 5.25, 6);
    end_at(20);
    assert_int_equal(timeline.bars[1].lane, 1);
}

static void bars_that_start_together_keep_the_order_of_the_plan(void **unused)
{
    (void)unused;
    ran("a", 0, 4.5);
    ran("a", 0, 1);
    ran("a", 0, 2);
    ran("a", 4, 6);
    end_at(9);
    expect_bars("a0:0-4 a1:0-1 a2:0-2 a0:4-6");
}

static void running_modules_have_bars_until_now(void **unused)
{
    (void)unused;
    const struct summary_running running[] = {
        {.m = 0, .addr = "a", .start_ms = CREATED_MS + 1000}, /* has a result already */
        {.m = 1, .addr = "b", .start_ms = CREATED_MS + 3000},
        {.m = 2, .addr = "b"},
        {.p = 1, .addr = "b"},
    };
    const struct summary_live live = {
        .now_ms = CREATED_MS + 12000, .running = running, .running_count = countof(running)};
    ran("a", 1, 2);
    ran("a", 1, 2)->m = 0; /* the plan's second module gets no result */
    end_at(0);
    timeline_fini(&timeline);
    timeline_init(&timeline, doc, &live);
    expect_bars("a0:1-2 b0:3-12");
    assert_int_equal(timeline.total_ms, 12000);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin, forget)

static void periods_end_with_the_timeline(void **unused)
{
    (void)unused;
    const struct summary_live live = {
        .now_ms = CREATED_MS + 5000,
        .periods = {{{0, PERIOD_PREPARING}, {2000, PERIOD_KINDS}, {7000, PERIOD_RUNNING}}, 3}};
    end_at(0);
    timeline_fini(&timeline);
    timeline_init(&timeline, doc, &live);
    assert_int_equal(timeline.periods.count, 2);
    assert_int_equal(timeline.periods.items[1].kind, PERIOD_UNKNOWN);
    end_at(9); /* a final result without periods, as earlier releases store it */
    timeline_fini(&timeline);
    timeline_init(&timeline, doc, &live);
    assert_int_equal(timeline.periods.count, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(bars_are_packed_into_the_lanes_of_their_node),
        TEST(only_timed_runs_of_this_evaluation_have_bars),
        TEST(a_wrong_clock_moves_bars_and_brings_no_advice),
        TEST(dividing_is_suggested_only_where_it_is_possible),
        TEST(a_queue_asks_for_nodes_unless_it_is_one_process),
        TEST(a_late_start_beside_idle_slots_is_no_queue),
        TEST(each_finding_begins_at_its_share_of_the_run),
        TEST(suites_in_one_process_wait_from_their_first_module),
        TEST(the_width_is_held_for_a_tenth_of_the_run),
        TEST(small_differences_of_time_are_tolerated),
        TEST(bars_that_start_together_keep_the_order_of_the_plan),
        TEST(running_modules_have_bars_until_now),
        TEST(periods_end_with_the_timeline),
        TEST(lost_work_is_blamed_neither_on_a_module_nor_on_too_few_nodes),
        TEST(time_without_modules_gets_a_cause),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
