/* Projects on full nodes while others are idle, and estimates that the projects of a class share.
 */
#include "tests/unit/loadbalance/queue_verbs.h"

#define KIN 7

static const uint32_t first[] = {0};

static void plan(uint32_t p, uint64_t kin)
{
    struct queue_module module = {.estimate_ms = 100, .kin = kin};
    step((struct queue_event){
        .kind = QUEUE_ADD_MODULES, .eval = 1, .p = p, .modules = &module, .module_count = 1});
}

static void claim_chores_alone(uint64_t node)
{
    claim_with(node, (struct wire_claim){.eid = 1, .chores = 2, .ready = first, .ready_count = 1});
}

/* The only slot of A runs project 0; nobody has project 1. */
static void given_a_full_node(void)
{
    peer(A, 1, 0);
    evaluation(1);
    project(1, 0);
    project(1, 1);
    plan(0, 0);
    claim_with(A, (struct wire_claim){.eid = 1, .slots = 1, .ready = first, .ready_count = 1});
    assert_int_equal(assigned_count(), 1);
}

static void a_full_node_leaves_a_project_to_an_idle_one(void **unused)
{
    (void)unused;
    given_a_full_node();
    peer(B, 1, 0);
    claim_chores_alone(A);
    assert_int_equal(assigned_count(), 0);
    project(1, 2); /* more than B can start */
    claim_chores_alone(A);
    assert_int_equal(assigned_count(), 1);
}

static void expect_help_after_a_preparation(void)
{
    peer(B, 1, 0);
    peer(C, 1, 0);
    claim_chore(B, 1, NULL, 0);
    assert_int_equal(assigned_count(), 0);
    passes(1200);
    claim_chores_alone(A);
    assert_int_equal(still_queued(), 1); /* else no node would ask */
    claim_chore(B, 1, NULL, 0);
    assert_int_equal(assigned(0).p, 1);
    assert_int_equal(assigned(0).m, WORK_CHORE);
    passes(1200);
    claim_chore(C, 1, NULL, 0); /* B has a slot for it */
    assert_int_equal(assigned_count(), 0);
}

static void a_chore_that_finds_no_slot_is_done_elsewhere(void **unused)
{
    (void)unused;
    given_a_full_node();
    claim_chores_alone(A);
    assert_int_equal(assigned(0).p, 1);
    expect_help_after_a_preparation();
}

static void a_project_that_seems_short_does_not_wait_for_a_full_node(void **unused)
{
    (void)unused;
    given_a_full_node();
    claim_chores_alone(A);
    plan(1, 0);
    expect_help_after_a_preparation();
}

static void the_first_result_is_the_estimate_of_its_kin(void **unused)
{
    (void)unused;
    evaluation(1);
    for (uint32_t p = 0; p < 5; p++)
        plan(p, p < 4 ? KIN : KIN + 1);
    struct queue_event over = {.kind = QUEUE_MODULE_OVER, .eval = 1, .took_ms = 5};
    step(over); /* it could not be imported */
    assert_int_equal(queue_left(queue, 1).waiting_ms, 4 * 100);
    over.p = 1;
    over.took_ms = 6000;
    over.is_typical = true;
    step(over);
    assert_int_equal(queue_left(queue, 1).waiting_ms, 2 * 6000 + 100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TOLD(a_full_node_leaves_a_project_to_an_idle_one),
        TOLD(a_chore_that_finds_no_slot_is_done_elsewhere),
        TOLD(a_project_that_seems_short_does_not_wait_for_a_full_node),
        TOLD(the_first_result_is_the_estimate_of_its_kin),
    };
    return cmocka_run_group_tests_name("idle", tests, NULL, NULL);
}
