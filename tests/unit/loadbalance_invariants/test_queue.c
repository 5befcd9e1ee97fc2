/* The invariants of the queue detect a state that was broken on purpose. */
#include "loadbalance/invariants.h"
#include "loadbalance/queue_inner.h"
#include "tests/unit/loadbalance/queue_verbs.h"
#include "tests/unit/violation.h"

static const char *find_violation(void) { return queue_find_violation(queue); }

/* Module 0 runs on node A, and modules 1 and 2 wait. */
static struct queue_project *start_project(void)
{
    peer(A, 3, 100);
    given_modules((const uint32_t[]){9000, 8000, 7000}, 3);
    claim(A, 1, 1);
    assert_int_equal(assigned_count(), 1);
    return &queue->evals[0]->projects[0];
}

static void lost_modules_are_detected(void **unused)
{
    (void)unused;
    struct queue_project *started = start_project();
    assert_breaks(started->heap_count, 1, "a waiting module cannot be claimed");
    assert_breaks(started->modules[0].run, NULL, "a running module has no attempt");
    assert_breaks(queue->evals[0]->links[0]->bits[0], LINK_READY,
                  "a node cannot claim a project that it has");
}

static void wrong_lists_are_detected(void **unused)
{
    (void)unused;
    struct queue_project *started = start_project();
    assert_breaks(started->modules[2].is_wanted, true, "a heap is out of order");
    assert_breaks(queue->evals[0]->suspect_count, 1, "a listed module does not wait");
    assert_breaks(started->modules[0].run->work.m, 1, "a module has a stray attempt");
    assert_breaks(queue->peer_count, 0, "an attempt has no node or no evaluation");
}

static void wrong_counters_are_detected(void **unused)
{
    (void)unused;
    struct queue_project *started = start_project();
    assert_breaks(started->waiting_ms, 1, "a project miscounts its modules");
    assert_breaks(started->ready, 0, "a project miscounts its nodes");
    assert_breaks(queue->evals[0]->waiting, 0, "an evaluation miscounts its work");
    assert_breaks(queue->peers[0]->running, 0, "a node miscounts its attempts");
    assert_breaks(queue->slots, 0, "the queue miscounts its totals");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(lost_modules_are_detected, given_a_queue, queue_ends),
        cmocka_unit_test_setup_teardown(wrong_lists_are_detected, given_a_queue, queue_ends),
        cmocka_unit_test_setup_teardown(wrong_counters_are_detected, given_a_queue, queue_ends),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
