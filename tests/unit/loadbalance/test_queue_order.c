/* The length of a suite decides on the modules that failed without those before them. */
#include "tests/unit/loadbalance/queue_verbs.h"

static struct work failed, others[2];

static void ran(uint64_t node, struct work work, uint32_t took_ms)
{
    step((struct queue_event){.kind = QUEUE_RAN, .peer = node, .work = work, .took_ms = took_ms});
}

/* A has deferred a module after a second, and B runs the two others. */
static void given_a_deferred_module(uint32_t finished_ms)
{
    const struct queue_module list[] = {{.m = 0, .estimate_ms = 9000},
                                        {.m = 1, .estimate_ms = 9000},
                                        {.m = 2, .estimate_ms = 9000}};
    peer(A, 1, 0);
    peer(B, 2, 0);
    evaluation(1);
    step((struct queue_event){.kind = QUEUE_ADD_MODULES,
                              .eval = 1,
                              .modules = list,
                              .module_count = 3,
                              .is_timed = true,
                              .took_ms = finished_ms});
    claim(B, 1, 2);
    others[0] = assigned(0);
    others[1] = assigned(1);
    claim(A, 1, 1);
    failed = assigned(0);
    begins(B, others[0]);
    begins(B, others[1]);
    failed.repeats.failures = 7;
    ran(A, failed, 1000);
    struct wire_ref ref = {.m = failed.m, .n = failed.n};
    says(A, &(struct wire_msg){
                .kind = WIRE_REFUSE,
                .refuse = {
                    .eid = 1, .fence = ballot, .why = WORK_LACKS, .work = &ref, .work_count = 1}});
}

static void expect_repeat(enum work_order order, uint32_t kinds)
{
    claim(B, 1, 1);
    assert_int_equal(assigned_count(), 1);
    const struct wire_job_ref *job = said(WIRE_ASSIGN)->msg.assign.work;
    assert_int_equal(job->m, failed.m);
    assert_int_equal(job->order, order);
    assert_int_equal(job->repeats, kinds);
    assert_int_equal(job->failures, 7);
}

static void a_short_suite_runs_in_order_when_the_others_have_ended(void **unused)
{
    (void)unused;
    given_a_deferred_module(0);
    ran(B, others[0], 58000);
    step((struct queue_event){
        .kind = QUEUE_MODULE_OVER, .eval = 1, .m = others[0].m, .took_ms = 58000});
    assert_int_equal(queue_left(queue, 1).modules, 0);
    over(others[1]);
    expect_repeat(WORK_FROM_START, REPEAT_IN_ORDER);
}

static void a_failure_stands_when_the_suite_reaches_a_minute(void **unused)
{
    (void)unused;
    given_a_deferred_module(30000);
    assert_int_equal(count_said(WIRE_STANDS), 0);
    ran(B, others[0], 29000);
    assert_int_equal(said(WIRE_STANDS)->to, A);
    assert_int_equal(said(WIRE_STANDS)->msg.stands.work.m, failed.m);
    assert_int_equal(queue_left(queue, 1).modules, 0);
}

static void running_modules_count_only_while_their_node_is_heard(void **unused)
{
    (void)unused;
    given_a_deferred_module(40000);
    passes(12000);
    assert_int_equal(queue_left(queue, 1).running, 2);
    beat(B, others, 2, WORK_RUNNING);
    passes(1000);
    assert_int_equal(queue_left(queue, 1).running, 3);
}

static void a_module_without_a_kept_result_runs_alone(void **unused)
{
    (void)unused;
    given_a_deferred_module(60000);
    refuses(A, failed);
    expect_repeat(WORK_ALONE, 0);
}

static void a_kept_result_is_lost_with_its_node(void **unused)
{
    (void)unused;
    given_a_deferred_module(0);
    lost(A, QUEUE_DIED);
    ran(B, others[0], 60000);
    expect_repeat(WORK_ALONE, REPEAT_LOST);
}

static void the_start_up_counts_once(void **unused)
{
    (void)unused;
    given_a_deferred_module(0);
    for (size_t i = 0; i < 2; i++) {
        assert_int_equal(queue_order_check(queue, 1, 0).ms, 0);
        step((struct queue_event){.kind = QUEUE_MODULE_OVER,
                                  .eval = 1,
                                  .m = others[i].m,
                                  .took_ms = 42000,
                                  .length = {.own_ms = 2000, .startup_ms = 40000}});
    }
    expect_repeat(WORK_FROM_START, REPEAT_IN_ORDER);
    assert_int_equal(queue_order_check(queue, 1, 0).ms, 41000 + 2000 * failed.m);
    assert_int_equal(queue_order_check(queue, 1, 0).failed, 0); /* A has sent no count */
    over(failed);
    assert_int_equal(queue_order_check(queue, 1, 0).ms, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TOLD(a_short_suite_runs_in_order_when_the_others_have_ended),
        TOLD(a_failure_stands_when_the_suite_reaches_a_minute),
        TOLD(running_modules_count_only_while_their_node_is_heard),
        TOLD(a_module_without_a_kept_result_runs_alone),
        TOLD(the_start_up_counts_once),
        TOLD(a_kept_result_is_lost_with_its_node),
    };
    return cmocka_run_group_tests_name("order", tests, NULL, NULL);
}
