/* The invariants of leadership detect a state that was broken on purpose. */
#include "node/own/invariants.h"
#include "node/own/own_inner.h"
#include "tests/unit/own_core/one_node.h"
#include "tests/unit/violation.h"

static const char *find_violation(void) { return own_find_violation(one->own); }

static struct eval *become_leader(void)
{
    start_with_peers(A, OWN_SOUND);
    submit(one);
    durable(one);
    says_ok(one, B, none);
    says_ok(one, C, none);
    return evals_find(one->own, ID);
}

static void a_leader_needs_the_highest_ballot(void **unused)
{
    (void)unused;
    struct eval *eval = become_leader();
    assert_breaks(eval->mine.owner, short_k(B), "the ballot belongs to another node");
    assert_breaks(eval->mine.epoch, 2, "the ballot is not stored");
    assert_breaks(eval->heard.epoch, 2, "a higher ballot is known");
    assert_breaks(eval->id, ID + 1, "the leader has no unfinished document");
}

static void a_leader_needs_a_majority(void **unused)
{
    (void)unused;
    struct eval *eval = become_leader();
    assert_breaks(eval->round.acked, 1, "the node's own vote counts twice");
    assert_breaks(eval->round.acked, 0, "the leader has no majority");
    assert_breaks(eval->stage, STAGE_VOTING, "the proposal is not stored");
    assert_breaks(eval->stage, STAGE_IDLE, "work is handed out without the lead");
}

static void a_stage_needs_an_append_or_a_timer(void **unused)
{
    (void)unused;
    struct eval *eval = become_leader();
    assert_breaks(eval->stage, STAGE_SEALING, "a stage would wait for ever");
    learn_results(one, 1);
    durable(one);
    assert_breaks(one->own->due_ms, NEVER, "a stage would wait for ever");
}

static void a_request_needs_its_reads(void **unused)
{
    (void)unused;
    start_with_peers(A, OWN_SOUND);
    tell(one, (struct own_event){.kind = OWN_ASK, .id = ID, .token = 1});
    assert_breaks(one->own->due_ms, NEVER, "a read has no timer");
    assert_breaks(one->own->read_count, 0, "a request miscounts its reads");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(a_leader_needs_the_highest_ballot, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_leader_needs_a_majority, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_stage_needs_an_append_or_a_timer, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_request_needs_its_reads, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
