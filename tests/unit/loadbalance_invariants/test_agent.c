/* The invariants of the agent detect a state that was broken on purpose. */
#include "loadbalance/agent_inner.h"
#include "loadbalance/invariants.h"
#include "tests/unit/violation.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { SELF = 1, LEADER = 7 };

static struct agent *agent;
static struct agent_out out;

static const char *find_violation(void) { return agent_find_violation(agent); }

static void step_agent(struct agent_event event)
{
    event.now_ms = 1000;
    event.peer = LEADER;
    agent_step(agent, &event, &out);
}

/* A session of two modules runs in the first of two slots. */
static int set_up(void **unused)
{
    (void)unused;
    const struct ballot ballot = {.epoch = 1, .owner = LEADER};
    const struct wire_job_ref jobs[] = {{.m = 0, .n = 1, .session = 1},
                                        {.m = 1, .n = 1, .session = 1}};
    const struct wire_msg offer = {.kind = WIRE_OFFER,
                                   .offer = {.eid = 1, .fence = ballot, .queued = 2, .weight = 1}};
    const struct wire_msg assign = {
        .kind = WIRE_ASSIGN, .assign = {.eid = 1, .fence = ballot, .work = jobs, .work_count = 2}};
    agent = agent_new(&(struct agent_config){.self = SELF, .seed = 1, .chores = 1});
    step_agent((struct agent_event){.kind = AGENT_SLOTS, .slots = 2});
    step_agent((struct agent_event){.kind = AGENT_MESSAGE, .msg = &offer});
    step_agent((struct agent_event){.kind = AGENT_MESSAGE, .msg = &assign});
    return 0;
}

static int tear_down(void **unused)
{
    (void)unused;
    agent_free(agent);
    agent_out_fini(&out);
    return 0;
}

static void wrong_slots_are_detected(void **unused)
{
    (void)unused;
    assert_breaks(agent->entries[1]->work.p, 1, "unrelated attempts share a slot");
    assert_breaks(agent->slots[0].count, 1, "a slot miscounts its attempts");
    assert_breaks(agent->busy, 2, "a free slot counts as taken");
    assert_breaks(agent->busy, 0, "a taken slot counts as free");
}

static void wrong_counters_are_detected(void **unused)
{
    (void)unused;
    assert_breaks(agent->active.count, 1, "the agent miscounts its attempts");
    assert_breaks(agent->claimed, 9, "reservations differ from the open claims");
    assert_breaks(agent->evals[0]->here, 0, "the shares of the evaluations do not add up");
}

static void a_result_needs_a_timer(void **unused)
{
    (void)unused;
    step_agent((struct agent_event){.kind = AGENT_ENDED,
                                    .ending = {.work = agent->entries[0]->work, .end = WORK_DONE}});
    assert_breaks(agent->resend_ms, UINT64_MAX, "a result has no timer");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(wrong_slots_are_detected, set_up, tear_down),
        cmocka_unit_test_setup_teardown(wrong_counters_are_detected, set_up, tear_down),
        cmocka_unit_test_setup_teardown(a_result_needs_a_timer, set_up, tear_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
