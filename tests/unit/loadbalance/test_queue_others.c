/* Nodes that differ in their Pythons and services, and attempts that pass from one to another. */
#include "tests/unit/loadbalance/queue_verbs.h"

static void peer_with(uint64_t id, unsigned minor)
{
    step((struct queue_event){.kind = QUEUE_PEER,
                              .peer = id,
                              .load = {.slots = 1, .free = 1, .pythons = UINT64_C(1) << minor}});
}

static void needs(uint8_t minor)
{
    step((struct queue_event){.kind = QUEUE_NEEDS, .eval = 1, .needs.python = minor});
}

static void given_a_project(uint8_t minor)
{
    evaluation(1);
    step((struct queue_event){.kind = QUEUE_ADD_PROJECT, .eval = 1, .needs.python = minor});
}

static enum work_turn turn(void) { return said(WIRE_ASSIGN)->msg.assign.work[0].turn; }

static void passes_on(uint64_t id, struct work work)
{
    step((struct queue_event){
        .kind = QUEUE_ENDED,
        .peer = id,
        .ending = {.work = work, .end = WORK_CANCELLED, .is_passed_on = true}});
}

static void only_nodes_with_its_python_prepare_a_project(void **unused)
{
    (void)unused;
    peer_with(A, 9);
    peer_with(B, 11);
    given_a_project(11);
    claim_chore(A, 1, NULL, 0);
    assert_int_equal(assigned_count(), 0);
    claim_chore(B, 1, NULL, 0);
    assert_int_equal(turn(), WORK_ONLY);
    prepared(B, assigned(0), 10);
    modules(1, 0, (uint32_t[]){90000, 90000, 90000}, 3);
    claim_chore(A, 1, NULL, 0);
    assert_int_equal(assigned_count(), 0);
}

static void only_a_node_with_all_of_its_services_prepares_a_project(void **unused)
{
    (void)unused;
    struct queue_load load = {.slots = 1, .free = 1, .pythons = 1 << 11, .services = 2};
    step((struct queue_event){.kind = QUEUE_PEER, .peer = A, .load = load});
    load.services = 7;
    step((struct queue_event){.kind = QUEUE_PEER, .peer = B, .load = load});
    given_a_project(11);
    step((struct queue_event){
        .kind = QUEUE_NEEDS, .eval = 1, .needs = {.python = 11, .services = 3}});
    claim_chore(A, 1, NULL, 0);
    assert_int_equal(assigned_count(), 0);
    claim_chore(B, 1, NULL, 0);
    assert_int_equal(turn(), WORK_ONLY);
}

static void a_node_that_lacks_the_python_is_no_failure(void **unused)
{
    (void)unused;
    peer_with(A, 11);
    peer_with(B, 9);
    given_a_project(11);
    claim_chore(A, 1, NULL, 0);
    struct work chore = assigned(0);
    needs(9);
    ends(A, chore, WORK_UNPREPARED, BLAME_CLUSTER);
    assert_null(gave_up());
    claim_chore(B, 1, NULL, 0);
    ends(B, assigned(0), WORK_UNPREPARED, BLAME_CLUSTER);
    assert_non_null(gave_up());
}

static void a_project_waits_a_minute_for_its_python(void **unused)
{
    (void)unused;
    peer_with(A, 9);
    given_a_project(11);
    passes(QUEUE_LACK_MS - 2000);
    peer_with(B, 11);
    passes(2000);
    lost(B, QUEUE_LEFT);
    passes(QUEUE_LACK_MS - 2000);
    assert_int_equal(queue_stats(queue).given_up, 0);
    passes(4000);
    assert_int_equal(queue_stats(queue).given_up, 1);
}

static void given_a_module_that_was_passed_on(void)
{
    peer_with(A, 11);
    peer_with(B, 11);
    given_a_project(11);
    modules(1, 0, (uint32_t[]){10}, 1);
    claim(A, 1, 1);
    assert_int_equal(turn(), WORK_FIRST);
    passes_on(A, assigned(0));
    claim(A, 1, 1);
    assert_int_equal(assigned_count(), 0);
}

static void a_module_that_was_passed_on_gets_another_node_ready(void **unused)
{
    (void)unused;
    given_a_module_that_was_passed_on();
    claim_chore(B, 1, NULL, 0);
    assert_int_equal(assigned(0).m, WORK_CHORE);
    prepared(B, assigned(0), 10);
    claim(B, 1, 1);
    assert_int_equal(assigned(0).m, 0);
    assert_int_equal(turn(), WORK_SECOND);
}

static void it_is_offered_to_the_other_node_although_many_are_nearer(void **unused)
{
    (void)unused;
    given_a_module_that_was_passed_on();
    claim_chore(B, 1, NULL, 0);
    prepared(B, assigned(0), 10);
    step((struct queue_event){
        .kind = QUEUE_PEER,
        .peer = B,
        .load = {.slots = 1, .free = 1, .rtt_us = 30000000, .pythons = UINT64_C(1) << 11}});
    for (uint64_t id = 40; id < 60; id++)
        peer_with(id, 9);
    now += (uint64_t)10 * QUEUE_OFFER_MS;
    step((struct queue_event){.kind = QUEUE_TICK});
    assert_int_equal(said(WIRE_OFFER)->to, B);
}

static void it_goes_back_if_the_other_node_leaves(void **unused)
{
    (void)unused;
    given_a_module_that_was_passed_on();
    lost(B, QUEUE_DIED);
    claim(A, 1, 1);
    assert_int_equal(turn(), WORK_SECOND);
}

static void it_stays_if_no_other_node_may_prepare_the_project(void **unused)
{
    (void)unused;
    peer_with(A, 11);
    peer_with(B, 11);
    given_a_project(11);
    for (uint64_t id = 40; id < 42; id++) {
        peer_with(id, 11);
        claim_chore(id, 1, NULL, 0);
        assert_int_equal(assigned_count(), 1);
        lost(id, QUEUE_DIED);
        passes(2 * QUEUE_WATCH_MS + 100);
    }
    claim_chore(A, 1, NULL, 0);
    prepared(A, assigned(0), 10);
    modules(1, 0, (uint32_t[]){10}, 1);
    claim(A, 1, 1);
    assert_int_equal(turn(), WORK_ONLY);
}

static void it_goes_back_if_the_other_node_never_asks(void **unused)
{
    (void)unused;
    given_a_module_that_was_passed_on();
    passes(QUEUE_PASS_MS);
    claim(A, 1, 1);
    assert_int_equal(turn(), WORK_SECOND);
}

static void a_chore_that_was_passed_on_goes_to_another_node(void **unused)
{
    (void)unused;
    peer_with(A, 11);
    peer_with(B, 11);
    given_a_project(11);
    claim_chore(A, 1, NULL, 0);
    passes_on(A, assigned(0));
    claim_chore(A, 1, NULL, 0);
    assert_int_equal(assigned_count(), 0);
    claim_chore(B, 1, NULL, 0);
    assert_int_equal(turn(), WORK_SECOND);
}

static void passes_on_short(uint64_t id, uint8_t shortfall)
{
    step((struct queue_event){
        .kind = QUEUE_ENDED,
        .peer = id,
        .ending = {assigned(0), WORK_CANCELLED, .is_passed_on = true, .shortfall = shortfall}});
}

static void a_chore_goes_back_once_from_a_node_that_lacks_more(void **unused)
{
    (void)unused;
    peer_with(A, 11);
    peer_with(B, 11);
    given_a_project(11);
    claim_chore(A, 1, NULL, 0);
    passes_on_short(A, 1);
    claim_chore(B, 1, NULL, 0);
    assert_int_equal(said(WIRE_ASSIGN)->msg.assign.work[0].shortfall, 1);
    passes_on_short(B, 2);
    claim_chore(B, 1, NULL, 0);
    assert_int_equal(assigned_count(), 0);
    claim_chore(A, 1, NULL, 0);
    assert_int_equal(turn(), WORK_SECOND);
    assert_int_equal(said(WIRE_ASSIGN)->msg.assign.work[0].shortfall, 0);
}

static void forgiven_time_moves_the_deadline(void **unused)
{
    (void)unused;
    peer(A, 1, 0);
    given_modules((uint32_t[]){10}, 1);
    claim(A, 1, 1);
    struct work work = assigned(0);
    step((struct queue_event){.kind = QUEUE_EXTENDED, .peer = A, .work = work, .extra_ms = 100000});
    for (unsigned s = 0; s < 240; s += 5) { /* the ordinary deadline is 135 s */
        assert_int_equal(queue_stats(queue).lost, 0);
        beat(A, &work, 1, WORK_RUNNING);
        passes(5000);
    }
    assert_int_equal(queue_stats(queue).lost, 1);
}

static void a_lost_module_goes_to_another_node_while_there_is_one(void **unused)
{
    (void)unused;
    peer_with(A, 11);
    peer_with(B, 11);
    given_a_project(11);
    modules(1, 0, (uint32_t[]){10}, 1);
    claim(A, 1, 1);
    ends(A, assigned(0), WORK_LOST, BLAME_CLUSTER);
    claim(A, 1, 1);
    assert_int_equal(assigned_count(), 0);
    claim_chore(B, 1, NULL, 0);
    prepared(B, assigned(0), 10);
    claim(B, 1, 1);
    assert_int_equal(turn(), WORK_FIRST);
    ends(B, assigned(0), WORK_LOST, BLAME_CLUSTER);
    claim(B, 1, 1);
    assert_int_equal(assigned_count(), 0);
    lost(A, QUEUE_LEFT);
    claim(B, 1, 1);
    assert_int_equal(assigned_count(), 1);
}

static void a_lost_undivided_suite_moves_as_one_session(void **unused)
{
    (void)unused;
    peer_with(A, 11);
    peer_with(B, 11);
    given_a_project(11);
    step((struct queue_event){.kind = QUEUE_ADD_MODULES,
                              .eval = 1,
                              .modules = (struct queue_module[]){{.m = 0}, {.m = 1}},
                              .module_count = 2,
                              .is_undivided = true});
    claim(A, 1, 1);
    struct work first = assigned(0), second = assigned(1);
    ends(A, first, WORK_LOST, BLAME_CLUSTER);
    ends(A, second, WORK_LOST, BLAME_CLUSTER);
    claim(A, 1, 1);
    assert_int_equal(assigned_count(), 0);
    claim(B, 1, 1);
    assert_int_equal(assigned_count(), 2);
}

static void a_project_waits_a_minute_for_a_sound_node(void **unused)
{
    (void)unused;
    peer_with(A, 11);
    given_a_project(11);
    modules(1, 0, (uint32_t[]){10}, 1);
    claim(A, 1, 1);
    ends(A, assigned(0), WORK_LOST, BLAME_CLUSTER);
    step((struct queue_event){.kind = QUEUE_PEER, .peer = A, .load.is_sick = true});
    claim(A, 1, 1);
    assert_int_equal(assigned_count(), 0);
    passes(QUEUE_LACK_MS - 2000);
    assert_int_equal(queue_stats(queue).given_up, 0);
    passes(4000);
    assert_int_equal(queue_stats(queue).given_up, 1);
}

static void only_a_module_that_had_begun_follows_a_loss(void **unused)
{
    (void)unused;
    peer(A, 1, 0);
    given_modules((uint32_t[]){10, 10}, 2);
    claim(A, 1, 1);
    assert_int_equal(assigned_count(), 2);
    struct work first = assigned(0), second = assigned(1);
    refuses(A, first);
    refuses(A, second);
    claim(A, 1, 1);
    assert_false(said(WIRE_ASSIGN)->msg.assign.work[0].follows_loss);
    begins(A, assigned(0));
    lost(A, QUEUE_DIED);
    peer(B, 2, 0);
    claim(B, 1, 2);
    assert_int_equal(assigned_count(), 2);
    for (size_t i = 0; i < 2; i++) {
        const struct wire_job_ref *job = &said(WIRE_ASSIGN)->msg.assign.work[i];
        assert_int_equal(job->follows_loss, job->m == first.m);
        assert_int_equal(job->lost_on, job->m == first.m ? A : 0);
    }
}

static void the_step_of_a_preparation_ends_with_its_node(void **unused)
{
    (void)unused;
    peer_with(A, 11);
    given_a_project(11);
    claim_chore(A, 1, NULL, 0);
    step((struct queue_event){
        .kind = QUEUE_PREPARES, .peer = A, .work = assigned(0), .step = WORK_BUILDING});
    assert_int_equal(queue_preparation_step(queue, 1), WORK_BUILDING);
    assert_int_equal(queue_preparation_step(queue, 2), WORK_NO_STEP);
    lost(A, QUEUE_DIED);
    assert_int_equal(queue_preparation_step(queue, 1), WORK_NO_STEP);
}

static void a_wait_for_a_preparation_or_an_installer_has_its_reason(void **unused)
{
    (void)unused;
    uint32_t counts[WORK_COLLECTING + 1] = {0};
    peer_with(A, 11);
    given_a_project(11);
    claim_with(A, (struct wire_claim){.eid = 1, .slots = 1});
    passes(UINT64_C(2) * QUEUE_NOTABLE_WAIT_MS);
    assert_int_equal(queue_awaited(queue, 1), WORK_AWAITING_CHORE);
    claim_chore(A, 1, NULL, 0);
    struct queue_event report = {
        .kind = QUEUE_PREPARES, .peer = A, .work = assigned(0), .step = WORK_AWAITING_INSTALLER};
    step(report);
    passes(UINT64_C(2) * QUEUE_NOTABLE_WAIT_MS);
    assert_int_equal(queue_awaited(queue, 1), WORK_AWAITING_INSTALLER);
    assert_int_equal(queue_preparation_step(queue, 1), WORK_INSTALLING);
    report.step = WORK_INSTALLING;
    step(report);
    project(1, 1);
    passes(QUEUE_NOTABLE_WAIT_MS);
    assert_int_equal(queue_awaited(queue, 1), WORK_NO_STEP);
    queue_count_steps(queue, 1, 2, counts);
    assert_true(counts[WORK_INSTALLING] == 1 && counts[WORK_NO_STEP] == 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TOLD(only_nodes_with_its_python_prepare_a_project),
        TOLD(only_a_node_with_all_of_its_services_prepares_a_project),
        TOLD(a_node_that_lacks_the_python_is_no_failure),
        TOLD(a_project_waits_a_minute_for_its_python),
        TOLD(a_module_that_was_passed_on_gets_another_node_ready),
        TOLD(it_is_offered_to_the_other_node_although_many_are_nearer),
        TOLD(it_goes_back_if_the_other_node_leaves),
        TOLD(it_stays_if_no_other_node_may_prepare_the_project),
        TOLD(it_goes_back_if_the_other_node_never_asks),
        TOLD(a_chore_that_was_passed_on_goes_to_another_node),
        TOLD(a_chore_goes_back_once_from_a_node_that_lacks_more),
        TOLD(only_a_module_that_had_begun_follows_a_loss),
        TOLD(the_step_of_a_preparation_ends_with_its_node),
        TOLD(a_wait_for_a_preparation_or_an_installer_has_its_reason),
        TOLD(forgiven_time_moves_the_deadline),
        TOLD(a_lost_module_goes_to_another_node_while_there_is_one),
        TOLD(a_lost_undivided_suite_moves_as_one_session),
        TOLD(a_project_waits_a_minute_for_a_sound_node),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
