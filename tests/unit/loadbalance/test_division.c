/* A suite begins in one session, and is divided when its tests have run long enough. */
#include "tests/unit/loadbalance/queue_verbs.h"

enum { COUNT = 4 };

static struct work works[COUNT];

static const struct wire_job_ref *job(size_t index)
{
    assert_true(index < assigned_count());
    return &said(WIRE_ASSIGN)->msg.assign.work[index];
}

/* The later modules seem longer, and the last one is wanted first. */
static void add_suite(uint32_t p, uint32_t each_ms)
{
    struct queue_module list[COUNT];
    for (uint32_t m = 0; m < COUNT; m++)
        list[m] = (struct queue_module){
            .m = m, .estimate_ms = each_ms + m, .is_measured = true, .is_wanted = m == COUNT - 1};
    step((struct queue_event){.kind = QUEUE_ADD_MODULES,
                              .eval = 1,
                              .p = p,
                              .modules = list,
                              .module_count = COUNT,
                              .may_stop = true,
                              .divide_ms = REPEATS_WHOLE_MS});
}

static void given_a_suite(uint32_t each_ms)
{
    peer(A, 4, 0);
    peer(B, 4, 0);
    peer(C, 4, 0);
    evaluation(1);
    add_suite(0, each_ms);
}

static void expect_one_session(uint64_t node, uint32_t first)
{
    claim(node, 1, 4);
    assert_int_equal(assigned_count(), COUNT - first);
    for (uint32_t m = first; m < COUNT; m++) {
        assert_int_equal(job(m - first)->m, m);
        assert_int_equal(job(m - first)->session, 1);
        assert_int_equal(job(m - first)->divide_ms, REPEATS_WHOLE_MS);
        works[m] = assigned(m - first);
        works[m].divide_ms = REPEATS_WHOLE_MS;
    }
}

static void expect_nothing(uint64_t node)
{
    claim(node, 1, 4);
    assert_int_equal(assigned_count(), 0);
}

static void expect_a_part(uint64_t node)
{
    claim(node, 1, 1);
    assert_in_range(assigned_count(), 1, COUNT - 2);
    assert_int_equal(job(0)->divide_ms, 0);
}

static void runs_long(uint64_t node, struct work work)
{
    step((struct queue_event){.kind = QUEUE_LONG, .peer = node, .work = work});
}

static void only_the_measured_time_divides_a_suite(void **unused)
{
    (void)unused;
    given_a_suite(9000);
    expect_one_session(A, 0);
    begins(A, works[0]);
    passes(10000);
    expect_nothing(B);
    runs_long(B, works[0]); /* not its node */
    expect_nothing(B);
    runs_long(A, works[0]);
    expect_a_part(B);
}

static void idle_nodes_hear_of_the_division_at_once(void **unused)
{
    (void)unused;
    given_a_suite(9000);
    expect_one_session(A, 0);
    expect_nothing(C);
    passes(1000);
    expect_nothing(B);
    passes(1000);
    expect_nothing(B);
    assert_int_equal(still_queued(), 0);
    runs_long(A, works[0]);
    assert_non_null(said(WIRE_OFFER));
}

static void each_project_of_a_class_takes_one_slot(void **unused)
{
    (void)unused;
    given_a_suite(9000);
    add_suite(1, 9000);
    claim(A, 1, 4);
    assert_int_equal(assigned_count(), 2 * COUNT);
    for (size_t i = 0; i < (size_t)2 * COUNT; i++)
        assert_int_equal(job(i)->session, 1 + i / COUNT);
}

static void others_prepare_a_suite_that_seems_long(void **unused)
{
    (void)unused;
    given_a_suite(9000);
    expect_one_session(A, 0);
    passes(200);
    claim_with(B, (struct wire_claim){.eid = 1, .slots = 1});
    assert_int_equal(still_queued(), 1);
    claim_chore(B, 1, NULL, 0);
    assert_int_equal(assigned(0).m, WORK_CHORE);
}

static void nobody_else_prepares_a_suite_that_seems_short(void **unused)
{
    (void)unused;
    peer(A, 1, 0);
    peer(B, 1, 0);
    evaluation(1);
    add_suite(0, 900);
    expect_one_session(A, 0);
    claim_chore(B, 1, NULL, 0);
    assert_int_equal(assigned_count(), 0);
}

static void a_loss_before_the_division_keeps_the_suite_whole(void **unused)
{
    (void)unused;
    given_a_suite(9000);
    expect_one_session(A, 0);
    over(works[0]);
    begins(A, works[1]);
    lost(A, QUEUE_DIED);
    expect_one_session(B, 1);
    expect_nothing(C);
}

static void a_lost_runner_takes_the_waiting_modules_along(void **unused)
{
    (void)unused;
    given_a_suite(9000);
    expect_one_session(A, 0);
    for (size_t m = 0; m < COUNT; m++)
        ends(A, works[m], WORK_LOST, BLAME_CLUSTER);
    expect_one_session(B, 0);
}

static void a_loss_after_the_division_leaves_it_divided(void **unused)
{
    (void)unused;
    given_a_suite(9000);
    expect_one_session(A, 0);
    runs_long(A, works[0]);
    add_suite(0, 9000); /* its plan comes once more */
    lost(A, QUEUE_DIED);
    expect_a_part(B);
}

/* Each later session would run the suspect again, and another module would be blamed. */
static void a_suspect_divides_its_suite(void **unused)
{
    (void)unused;
    given_a_suite(9000);
    expect_one_session(A, 0);
    lost(A, QUEUE_DIED);
    expect_one_session(B, 0);
    lost(B, QUEUE_DIED);
    expect_a_part(C);
}

static void given_an_adopted_session(uint32_t divide_ms)
{
    given_a_suite(9000);
    struct wire_running running[COUNT];
    for (uint32_t m = 0; m < COUNT; m++) {
        works[m] = (struct work){
            .eval = 1, .m = m, .n = 1, .ballot = {.epoch = 2, .owner = C}, .divide_ms = divide_ms};
        running[m] =
            (struct wire_running){.work = works[m], .phase = m ? WORK_WAITING : WORK_RUNNING};
    }
    says(A, &(struct wire_msg){.kind = WIRE_BEAT,
                               .beat = {.running = running, .running_count = COUNT}});
    expect_nothing(B);
}

static void a_new_leader_divides_an_adopted_session(void **unused)
{
    (void)unused;
    given_an_adopted_session(REPEATS_WHOLE_MS);
    runs_long(A, works[0]);
    expect_a_part(B);
}

static void a_new_leader_restarts_an_adopted_session(void **unused)
{
    (void)unused;
    given_an_adopted_session(REPEATS_WHOLE_MS);
    lost(A, QUEUE_DIED);
    expect_one_session(B, 0);
}

static void a_new_leader_learns_of_an_earlier_division(void **unused)
{
    (void)unused;
    given_an_adopted_session(0);
    lost(A, QUEUE_DIED);
    expect_a_part(B);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TOLD(only_the_measured_time_divides_a_suite),
        TOLD(idle_nodes_hear_of_the_division_at_once),
        TOLD(each_project_of_a_class_takes_one_slot),
        TOLD(others_prepare_a_suite_that_seems_long),
        TOLD(nobody_else_prepares_a_suite_that_seems_short),
        TOLD(a_loss_before_the_division_keeps_the_suite_whole),
        TOLD(a_lost_runner_takes_the_waiting_modules_along),
        TOLD(a_loss_after_the_division_leaves_it_divided),
        TOLD(a_suspect_divides_its_suite),
        TOLD(a_new_leader_divides_an_adopted_session),
        TOLD(a_new_leader_restarts_an_adopted_session),
        TOLD(a_new_leader_learns_of_an_earlier_division),
    };
    return cmocka_run_group_tests_name("division", tests, NULL, NULL);
}
