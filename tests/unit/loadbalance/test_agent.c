#include "loadbalance/agent.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

/* The verbs that the stories below are told in. */
enum { SELF = 1, OWNER = 7, HEIR = 8 };

static struct agent *agent;
static struct agent_out out;
static uint64_t now;
static const struct ballot first = {.epoch = 1, .owner = OWNER};
static const struct ballot second = {.epoch = 2, .owner = HEIR};

static void step(struct agent_event event)
{
    event.now_ms = now;
    agent_step(agent, &event, &out);
}

static void slots(uint32_t count)
{
    step((struct agent_event){.kind = AGENT_SLOTS, .slots = count});
}

static void hear(const struct wire_msg *msg)
{
    step((struct agent_event){.kind = AGENT_MESSAGE, .peer = OWNER, .msg = msg});
}

static void offer(uint64_t eval, uint32_t queued)
{
    hear(&(struct wire_msg){.kind = WIRE_OFFER,
                            .offer = {.eid = eval, .fence = first, .queued = queued, .weight = 1}});
}

static void rumor(uint64_t eval, uint32_t queued, uint32_t peers)
{
    struct wire_msg msg = {.kind = WIRE_WORK,
                           .work = {.eid = eval, .fence = first, .queued = queued}};
    step((struct agent_event){.kind = AGENT_MESSAGE, .msg = &msg, .peers = peers});
}

static void nowork(uint64_t eval, uint32_t queued)
{
    hear(&(struct wire_msg){.kind = WIRE_NOWORK,
                            .nowork = {.eid = eval, .fence = first, .queued = queued}});
}

static void cancel(uint64_t eval, uint32_t count)
{
    const struct wire_ref refs[] = {{.m = 0, .n = 1}, {.m = 1, .n = 1}};
    hear(&(struct wire_msg){
        .kind = WIRE_CANCEL,
        .cancel = {
            .eid = eval, .fence = first, .all = count == 0, .work = refs, .work_count = count}});
}

static void cancel_one(uint64_t eval, uint32_t m)
{
    const struct wire_ref ref = {.m = m, .n = 1};
    hear(
        &(struct wire_msg){.kind = WIRE_CANCEL,
                           .cancel = {.eid = eval, .fence = first, .work = &ref, .work_count = 1}});
}

static struct work work_of(uint64_t eval, uint32_t m)
{
    return (struct work){.eval = eval, .m = m, .n = 1, .ballot = first};
}

static void assign_under(struct ballot ballot, uint64_t eval, uint32_t from, uint32_t count)
{
    struct wire_job_ref jobs[16] = {0};
    for (uint32_t i = 0; i < count; i++)
        jobs[i] = (struct wire_job_ref){.m = from + i, .n = 1, .est_ms = 1000};
    hear(&(struct wire_msg){
        .kind = WIRE_ASSIGN,
        .assign = {.eid = eval, .fence = ballot, .work = jobs, .work_count = count}});
}

static void assign(uint64_t eval, uint32_t from, uint32_t count)
{
    assign_under(first, eval, from, count);
}

/* Modules 0, 1, … of project 0, each with the number of its session. */
static void assign_sessions(uint64_t eval, const uint16_t *sessions, uint32_t count)
{
    struct wire_job_ref jobs[16] = {0};
    for (uint32_t i = 0; i < count; i++)
        jobs[i] = (struct wire_job_ref){.m = i, .n = 1, .est_ms = 100, .session = sessions[i]};
    hear(&(struct wire_msg){
        .kind = WIRE_ASSIGN,
        .assign = {.eid = eval, .fence = first, .work = jobs, .work_count = count}});
}

static void tell(enum agent_event_kind kind, struct work work, enum work_end end)
{
    step((struct agent_event){.kind = kind, .work = work, .ending = {.work = work, .end = end}});
}

/* Time goes on, with a tick whenever one is wanted; the effects of the last are in `out`. */
static bool passes_until(uint64_t ms, bool (*happened)(void))
{
    for (uint64_t end = now + ms; agent_deadline(agent) <= end;) {
        now = agent_deadline(agent) > now ? agent_deadline(agent) : now + 1;
        step((struct agent_event){.kind = AGENT_TICK});
        if (happened())
            return true;
    }
    return false;
}

static const struct agent_effect *effect(enum agent_effect_kind kind, size_t index)
{
    for (size_t i = 0; i < out.count; i++)
        if (out.effects[i].kind == kind && index-- == 0)
            return &out.effects[i];
    return NULL;
}

static size_t count_of(enum agent_effect_kind kind)
{
    size_t count = 0;
    while (effect(kind, count))
        count++;
    return count;
}

static const struct outbox_msg *said(enum wire_kind kind, size_t index)
{
    for (size_t i = 0; i < out.said.count; i++)
        if (out.said.list[i].msg.kind == kind && index-- == 0)
            return &out.said.list[i];
    return NULL;
}

static const struct wire_claim *claims(size_t index)
{
    const struct outbox_msg *claim = said(WIRE_CLAIM, index);
    return claim ? &claim->msg.claim : NULL;
}

static const struct wire_refuse *refuses(void)
{
    assert_non_null(said(WIRE_REFUSE, 0));
    return &said(WIRE_REFUSE, 0)->msg.refuse;
}

static size_t count_claims(void)
{
    size_t count = 0;
    while (claims(count))
        count++;
    return count;
}

static bool claimed(void) { return said(WIRE_CLAIM, 0); }
static bool refused(void) { return said(WIRE_REFUSE, 0); }
static bool beats(void) { return said(WIRE_BEAT, 0); }
static bool told(void) { return effect(AGENT_RESULT, 0); }

static int given_an_agent(void **unused)
{
    (void)unused;
    now = 5000;
    agent = agent_new(&(struct agent_config){.self = SELF, .seed = 1, .chores = 1});
    return 0;
}

static int agent_ends(void **unused)
{
    (void)unused;
    agent_free(agent);
    agent_out_fini(&out);
    return 0;
}

/* ---- claims ---------------------------------------------------------------------------------- */

static void free_slots_are_claimed_and_no_more(void **unused)
{
    (void)unused;
    slots(2);
    step((struct agent_event){.kind = AGENT_READY, .eval = 1, .p = 4, .is_ready = true});
    step((struct agent_event){.kind = AGENT_READY, .eval = 1, .p = 2, .is_ready = true});
    assert_int_equal(out.count + out.said.count, 0);
    offer(1, 10);
    const struct wire_claim *claim = claims(0);
    assert_int_equal(said(WIRE_CLAIM, 0)->to, OWNER);
    assert_int_equal(claim->slots, 2);
    assert_int_equal(claim->chores, 1);
    assert_int_equal(claim->ready_count, 2);
    assert_int_equal(claim->ready[0], 2);
    assert_int_equal(claim->ready[1], 4);
    assign(1, 0, 2);
    assert_int_equal(count_of(AGENT_START), 2);
    assert_int_not_equal(effect(AGENT_START, 0)->slot, effect(AGENT_START, 1)->slot);
    assert_int_equal(agent_load(agent, now).free, 0);
    assign(1, 2, 1); /* one too many: it waits */
    assert_int_equal(count_of(AGENT_START), 0);
    tell(AGENT_FREED, work_of(1, 0), 0);
    assert_int_equal(effect(AGENT_START, 0)->work.m, 2);
}

static void no_more_is_claimed_than_there_is(void **unused)
{
    (void)unused;
    slots(8);
    offer(1, 3);
    assert_int_equal(claims(0)->slots, 3);
    assert_false(passes_until(200, claimed));
}

static void slots_are_divided_between_evaluations(void **unused)
{
    (void)unused;
    offer(1, 10);
    offer(2, 10);
    slots(4);
    assert_int_equal(count_claims(), 2);
    assert_int_equal(claims(0)->slots, 2);
    assert_int_equal(claims(1)->slots, 2);
}

/* With one slot nothing runs when it is free: who has had less is next. */
static void one_slot_takes_turns(void **unused)
{
    (void)unused;
    offer(1, 10);
    offer(2, 10);
    slots(1);
    size_t turns[3] = {0};
    for (uint32_t i = 0; i < 8; i++) {
        const struct wire_claim *claim = claims(claims(0)->slots == 0);
        uint64_t eval = claim->eid;
        bool has_other = count_claims() > 1; /* for a chore alone */
        assert_int_equal(claim->slots, 1);
        turns[eval]++;
        assign(eval, i, 1);
        if (has_other)
            nowork(3 - eval, 10);
        while (claims(0)) /* for chores alone */
            nowork(claims(0)->eid, 10);
        tell(AGENT_ENDED, work_of(eval, i), WORK_DONE);
    }
    assert_int_equal(turns[1], 4);
    assert_int_equal(turns[2], 4);
}

static void a_lost_claim_is_repeated_and_the_owner_told_what_is_here(void **unused)
{
    (void)unused;
    slots(1);
    offer(1, 10);
    assert_true(passes_until(AGENT_CLAIM_MS, claimed));
    assert_int_equal(said(WIRE_BEAT, 0)->to, OWNER);
    assert_int_equal(said(WIRE_BEAT, 0)->msg.beat.running_count, 0);
    uint64_t before = now;
    for (size_t i = 0; i < 10; i++) {
        assert_true(passes_until(1000, claimed));
        assert_true(now - before <= 1000);
        before = now;
    }
}

static void nothing_for_us_now_is_asked_again_within_a_second(void **unused)
{
    (void)unused;
    slots(1);
    offer(1, 10);
    for (size_t i = 0; i < 5; i++) {
        uint64_t before = now;
        nowork(1, 10);
        assert_null(claims(0));
        assert_true(passes_until(1000, claimed));
        assert_in_range(now - before, AGENT_CLAIM_MS, 1000);
    }
    nowork(1, 0);
    assert_false(passes_until(10000, claimed));
    offer(1, 1);
    assert_non_null(claims(0));
}

static void a_rumor_is_followed_after_a_while_that_grows_with_the_mesh(void **unused)
{
    (void)unused;
    slots(1);
    rumor(1, 5, 640);
    assert_null(claims(0));
    uint64_t before = now;
    assert_true(passes_until(1000, claimed));
    assert_true(now > before);
    rumor(2, 0, 1);
    assert_int_equal(count_claims(), 0);
}

static void another_evaluation_of_the_owner_is_an_answer(void **unused)
{
    (void)unused;
    slots(1);
    offer(1, 10);
    offer(2, 10);
    assign(2, 0, 1);
    assert_int_equal(effect(AGENT_START, 0)->work.eval, 2);
    assert_true(passes_until(1500, claimed)); /* for a chore; no claim for the slot is out */
    assert_int_equal(claims(0)->slots, 0);
}

/* ---- chores ---------------------------------------------------------------------------------- */

static void a_chore_takes_a_slot_when_it_asks_before_what_waits(void **unused)
{
    (void)unused;
    slots(1);
    offer(1, 10);
    struct work chore = work_of(1, WORK_CHORE);
    assign(1, 0, 1);
    assign(1, WORK_CHORE, 1);
    assert_int_equal(effect(AGENT_PREPARE, 0)->work.m, WORK_CHORE);
    assign(1, 1, 1);
    tell(AGENT_WANTS_SLOT, chore, 0);
    assert_null(effect(AGENT_GIVE_SLOT, 0));
    tell(AGENT_ENDED, work_of(1, 0), WORK_DONE);
    assert_non_null(effect(AGENT_GIVE_SLOT, 0));
    assert_null(effect(AGENT_START, 0));
    step((struct agent_event){.kind = AGENT_ENDED,
                              .ending = {.work = chore, .end = WORK_DONE, .took_ms = 321}});
    assert_int_equal(effect(AGENT_RESULT, 0)->ending.took_ms, 321);
    assert_int_equal(effect(AGENT_START, 0)->work.m, 1);
    tell(AGENT_ENDED, work_of(1, 1), WORK_DONE);
    const struct wire_claim *claim = claims(0);
    assert_int_equal(claim->ready_count, 1);
    assert_int_equal(claim->ready[0], 0);
}

static void chores_are_asked_for_while_the_slots_are_busy(void **unused)
{
    (void)unused;
    slots(1);
    offer(1, 10);
    assign(1, 0, 1);
    assert_true(passes_until(1500, claimed));
    assert_int_equal(claims(0)->slots, 0);
    assert_int_equal(claims(0)->chores, 1);
    nowork(1, 9);
    assert_false(passes_until(900, claimed));
}

static void what_could_not_start_is_given_back_and_not_ready(void **unused)
{
    (void)unused;
    slots(1);
    step((struct agent_event){.kind = AGENT_READY, .eval = 1, .p = 0, .is_ready = true});
    offer(1, 10);
    assign(1, 0, 1);
    tell(AGENT_ENDED, work_of(1, 0), WORK_REFUSED);
    assert_int_equal(refuses()->why, WORK_UNREADY);
    assert_null(effect(AGENT_RESULT, 0));
    assert_int_equal(claims(0)->ready_count, 0);
}

/* ---- sessions -------------------------------------------------------------------------------- */

static void a_session_has_one_slot_until_all_of_it_has_ended(void **unused)
{
    (void)unused;
    slots(3);
    offer(1, 10);
    assign_sessions(1, (uint16_t[]){0, 1, 1, 2, 2}, 5);
    assert_int_equal(count_of(AGENT_START), 5);
    static const uint32_t expected[] = {0, 1, 1, 2, 2};
    for (size_t i = 0; i < 5; i++) {
        assert_int_equal(effect(AGENT_START, i)->work.m, i);
        assert_int_equal(effect(AGENT_START, i)->slot, expected[i]);
    }
    assert_int_equal(agent_load(agent, now).busy, 3);
    assert_int_equal(agent_load(agent, now).waiting, 2);
    tell(AGENT_ENDED, work_of(1, 2), WORK_DONE); /* in any order */
    assert_int_equal(agent_load(agent, now).busy, 3);
    tell(AGENT_FREED, work_of(1, 1), 0);
    assert_int_equal(agent_load(agent, now).busy, 2);
    assert_int_equal(claims(0)->slots, 1);
}

static void a_session_waits_for_a_slot_as_a_whole(void **unused)
{
    (void)unused;
    slots(1);
    offer(1, 10);
    assign_sessions(1, (uint16_t[]){1, 1, 2, 2}, 4);
    assert_int_equal(count_of(AGENT_START), 2);
    tell(AGENT_ENDED, work_of(1, 0), WORK_DONE);
    assert_null(effect(AGENT_START, 0));
    tell(AGENT_ENDED, work_of(1, 1), WORK_DONE);
    assert_int_equal(count_of(AGENT_START), 2);
    assert_int_equal(effect(AGENT_START, 0)->work.m, 2);
}

static void what_a_session_had_no_time_for_is_given_back(void **unused)
{
    (void)unused;
    slots(1);
    step((struct agent_event){.kind = AGENT_READY, .eval = 1, .p = 0, .is_ready = true});
    offer(1, 10);
    assign_sessions(1, (uint16_t[]){1, 1}, 2);
    tell(AGENT_ENDED, work_of(1, 0), WORK_DONE);
    tell(AGENT_ENDED, work_of(1, 1), WORK_LEFT);
    assert_int_equal(refuses()->why, WORK_FULL);
    assert_int_equal(refuses()->work[0].m, 1);
    assert_null(effect(AGENT_RESULT, 0));
    assert_int_equal(claims(0)->ready_count, 1); /* its project is ready still */
}

static void a_beat_tells_what_of_a_session_has_begun(void **unused)
{
    (void)unused;
    static const enum work_phase phases[][3] = {{WORK_RUNNING, WORK_WAITING, WORK_WAITING},
                                                {WORK_RUNNING, WORK_RUNNING, WORK_WAITING},
                                                {WORK_WAITING, WORK_RUNNING, WORK_WAITING}};
    slots(1);
    offer(1, 10);
    assign_sessions(1, (uint16_t[]){1, 1, 1}, 3);
    for (size_t round = 0; round < 3; round++) {
        assert_true(passes_until(AGENT_BEAT_MS, beats));
        const struct wire_beat *beat = &said(WIRE_BEAT, 0)->msg.beat;
        assert_int_equal(beat->running_count, 3);
        for (size_t i = 0; i < 3; i++)
            assert_int_equal(beat->running[i].phase, phases[round][i]);
        if (round == 0)
            tell(AGENT_BEGUN, work_of(1, 1), 0);
        else /* it did not pass, and is to run again alone */
            tell(AGENT_WAITS, work_of(1, 0), 0);
    }
}

static void a_slot_is_free_when_its_session_is_over(void **unused)
{
    (void)unused;
    slots(1);
    offer(1, 10);
    assign_sessions(1, (uint16_t[]){1, 1, 1}, 3);
    assert_int_equal(agent_load(agent, now).eta_ms, 300);
    now += 60;
    assert_int_equal(agent_load(agent, now).eta_ms, 240);
    tell(AGENT_ENDED, work_of(1, 0), WORK_DONE);
    tell(AGENT_BEGUN, work_of(1, 1), 0);
    now += 10;
    assert_int_equal(agent_load(agent, now).eta_ms, 190);
}

/* ---- waiting, slots -------------------------------------------------------------------------- */

/* Another slot gets it, perhaps of this very node, and at once. */
static void what_has_not_begun_can_be_taken_away(void **unused)
{
    (void)unused;
    slots(2);
    offer(1, 3);
    assign_sessions(1, (uint16_t[]){1, 1, 1}, 3);
    cancel_one(1, 2);
    assert_int_equal(effect(AGENT_STOP, 0)->work.m, 2);
    const struct wire_job_ref again = {.m = 2, .n = 2, .est_ms = 100};
    hear(&(struct wire_msg){.kind = WIRE_ASSIGN,
                            .assign = {.eid = 1, .fence = first, .work = &again, .work_count = 1}});
    assert_int_equal(effect(AGENT_START, 0)->slot, 1);
    tell(AGENT_ENDED, work_of(1, 2), WORK_CANCELLED); /* the first attempt: nobody waits for it */
    assert_int_equal(out.count, 0);
    assert_int_equal(agent_load(agent, now).busy, 2);
}

/* It keeps the slot until its process is gone, and what waits again had its turn. */
static void what_has_begun_ends_before_its_slot_is_free(void **unused)
{
    (void)unused;
    slots(2);
    offer(1, 9);
    assign_sessions(1, (uint16_t[]){1, 1}, 2);
    tell(AGENT_WAITS, work_of(1, 0), 0);
    cancel_one(1, 0);
    tell(AGENT_ENDED, work_of(1, 0), WORK_CANCELLED);
    cancel_one(1, 1); /* the last one, though it has not begun */
    assert_int_equal(effect(AGENT_STOP, 0)->work.m, 1);
    assert_int_equal(agent_load(agent, now).busy, 1);
    const struct wire_job_ref again = {.m = 1, .n = 2, .est_ms = 100};
    hear(&(struct wire_msg){.kind = WIRE_ASSIGN,
                            .assign = {.eid = 1, .fence = first, .work = &again, .work_count = 1}});
    assert_int_equal(refuses()->work[0].n, 2);
    assert_null(claims(0)); /* it would get the same again */
    tell(AGENT_ENDED, work_of(1, 1), WORK_CANCELLED);
    assert_int_equal(agent_load(agent, now).busy, 0);
}

static void what_waits_too_long_goes_back(void **unused)
{
    (void)unused;
    slots(1);
    offer(1, 10);
    assign(1, 0, 4);
    assert_int_equal(agent_load(agent, now).waiting, 3);
    assert_true(passes_until(AGENT_WAIT_MS, refused));
    assert_int_equal(refuses()->why, WORK_FULL);
    assert_int_equal(refuses()->work_count, 3);
    assert_int_equal(agent_load(agent, now).waiting, 0);
}

static void fewer_slots_end_nothing(void **unused)
{
    (void)unused;
    slots(3);
    offer(1, 10);
    assign(1, 0, 3);
    slots(1);
    assert_int_equal(count_of(AGENT_STOP), 0);
    tell(AGENT_ENDED, work_of(1, 0), WORK_DONE);
    assert_null(claims(0));
    tell(AGENT_ENDED, work_of(1, 1), WORK_DONE);
    assert_null(claims(0));
    tell(AGENT_ENDED, work_of(1, 2), WORK_DONE);
    assert_int_equal(claims(0)->slots, 1);
    assign(1, 3, 1);
    assert_int_equal(effect(AGENT_START, 0)->slot, 0);
}

static void load_says_when_a_slot_gets_free(void **unused)
{
    (void)unused;
    slots(2);
    offer(1, 10);
    assert_int_equal(agent_load(agent, now).free, 2);
    assign(1, 0, 1);
    now += 400;
    assert_int_equal(agent_load(agent, now).eta_ms, 0);
    assign(1, 1, 1);
    assert_int_equal(agent_load(agent, now).eta_ms, 600);
    now += 5000; /* later than believed: a quarter of the estimate, again and again */
    assert_int_equal(agent_load(agent, now).eta_ms, 250);
}

/* ---- results --------------------------------------------------------------------------------- */

static void a_result_is_sent_until_it_is_confirmed(void **unused)
{
    (void)unused;
    slots(1);
    offer(1, 1);
    assign(1, 0, 1);
    tell(AGENT_ENDED, work_of(1, 0), WORK_DONE);
    assert_false(effect(AGENT_RESULT, 0)->is_repeat);
    for (size_t i = 0; i < 3; i++) {
        assert_true(passes_until(AGENT_RESEND_MS, told));
        assert_true(effect(AGENT_RESULT, 0)->is_repeat);
        assert_int_equal(effect(AGENT_RESULT, 0)->ending.end, WORK_DONE);
    }
    tell(AGENT_ACKED, work_of(1, 0), 0);
    assert_false(passes_until(10000, told));
    assert_int_equal(agent_load(agent, now).results, 0);
}

static void a_result_from_before_a_restart_goes_out_too(void **unused)
{
    (void)unused;
    slots(1);
    step((struct agent_event){.kind = AGENT_OWNER, .eval = 1, .ballot = second});
    tell(AGENT_ENDED, work_of(1, 0), WORK_DONE);
    assert_int_equal(effect(AGENT_RESULT, 0)->owner, HEIR);
    assert_int_equal(agent_load(agent, now).busy, 0);
}

static void beats_name_everything_that_is_here(void **unused)
{
    (void)unused;
    slots(2);
    offer(1, 9);
    assign(1, 0, 4);
    tell(AGENT_ENDED, work_of(1, 0), WORK_DONE);
    assert_true(passes_until(AGENT_BEAT_MS, beats));
    assert_int_equal(said(WIRE_BEAT, 0)->to, OWNER);
    const struct wire_beat *beat = &said(WIRE_BEAT, 0)->msg.beat;
    assert_int_equal(beat->running_count, 3); /* one has ended, one was given back */
    assert_int_equal(beat->running[0].phase, WORK_ENDED);
    assert_int_equal(beat->running[1].phase, WORK_RUNNING);
    assert_in_range(beat->running[1].elapsed_ms, 1000, 2000);
}

/* ---- owners ---------------------------------------------------------------------------------- */

static void a_new_owner_gets_what_runs_and_what_ended(void **unused)
{
    (void)unused;
    slots(2);
    offer(1, 10);
    assign(1, 0, 2);
    tell(AGENT_ENDED, work_of(1, 0), WORK_DONE);
    step((struct agent_event){.kind = AGENT_PEER_LOST, .peer = OWNER});
    assert_int_equal(count_of(AGENT_STOP), 0);
    assert_false(passes_until(900, claimed));
    step((struct agent_event){.kind = AGENT_OWNER, .eval = 1, .ballot = second});
    assert_int_equal(said(WIRE_BEAT, 0)->to, HEIR);
    assert_int_equal(said(WIRE_BEAT, 0)->msg.beat.running_count, 2);
    assert_int_equal(effect(AGENT_RESULT, 0)->owner, HEIR);
    assert_int_equal(effect(AGENT_RESULT, 0)->work.ballot.owner, OWNER);
    tell(AGENT_ACKED, work_of(1, 0), 0);
    assert_int_equal(agent_load(agent, now).results, 0);
}

static void a_deposed_owner_gets_nothing_done(void **unused)
{
    (void)unused;
    slots(2);
    offer(1, 10);
    step((struct agent_event){.kind = AGENT_OWNER, .eval = 1, .ballot = second});
    assign(1, 0, 1);
    assert_int_equal(refuses()->why, WORK_FENCED);
    assert_int_equal(said(WIRE_REFUSE, 0)->to, OWNER);
    assert_int_equal(refuses()->fence.owner, HEIR);
    offer(1, 10);
    assert_int_equal(out.count + out.said.count, 0);
    assign_under(second, 1, 0, 1);
    assert_non_null(effect(AGENT_START, 0));
    cancel(1, 0);
    assert_null(effect(AGENT_STOP, 0));
}

static void what_is_not_known_is_refused(void **unused)
{
    (void)unused;
    slots(2);
    assign(9, 0, 1);
    assert_int_equal(refuses()->why, WORK_UNKNOWN);
}

static void the_same_twice_runs_once(void **unused)
{
    (void)unused;
    slots(2);
    offer(1, 10);
    assign(1, 0, 1);
    assign(1, 0, 1);
    assert_null(effect(AGENT_START, 0));
    assert_int_equal(agent_load(agent, now).busy, 1);
}

static void cancelled_work_frees_its_slot_and_is_forgotten(void **unused)
{
    (void)unused;
    slots(1);
    offer(1, 10);
    assign(1, 0, 2);
    cancel(1, 2);
    assert_int_equal(count_of(AGENT_STOP), 1);
    assert_int_equal(agent_load(agent, now).waiting, 0);
    assert_int_equal(agent_load(agent, now).busy, 1);
    tell(AGENT_ENDED, work_of(1, 0), WORK_CANCELLED);
    assert_null(effect(AGENT_RESULT, 0));
    assert_int_equal(agent_load(agent, now).busy, 0);
}

static void a_dropped_evaluation_leaves_nothing(void **unused)
{
    (void)unused;
    slots(2);
    offer(1, 10);
    assign(1, 0, 3);
    tell(AGENT_ENDED, work_of(1, 0), WORK_DONE);
    step((struct agent_event){.kind = AGENT_DROP, .eval = 1});
    assert_int_equal(count_of(AGENT_STOP), 2);
    tell(AGENT_ENDED, work_of(1, 1), WORK_CANCELLED);
    tell(AGENT_ENDED, work_of(1, 2), WORK_DONE);
    assert_null(effect(AGENT_RESULT, 0));
    struct wire_running items[4];
    assert_int_equal(agent_items(agent, 0, now, items, 4), 0);
    assert_false(passes_until(10000, beats));
    assert_int_equal(agent_deadline(agent), UINT64_MAX);
}

static void draining_gives_back_and_ends_in_order(void **unused)
{
    (void)unused;
    slots(1);
    offer(1, 10);
    assign(1, 0, 2);
    assign(1, WORK_CHORE, 1);
    step((struct agent_event){.kind = AGENT_DRAIN});
    assert_int_equal(refuses()->why, WORK_DRAINING);
    assert_int_equal(effect(AGENT_STOP, 0)->work.m, WORK_CHORE);
    assert_null(effect(AGENT_DRAINED, 0));
    tell(AGENT_ENDED, work_of(1, WORK_CHORE), WORK_CANCELLED);
    tell(AGENT_ENDED, work_of(1, 0), WORK_DONE);
    assert_null(effect(AGENT_DRAINED, 0));
    assert_null(claims(0));
    tell(AGENT_ACKED, work_of(1, 0), 0);
    assert_non_null(effect(AGENT_DRAINED, 0));
    assign(1, 5, 1);
    assert_int_equal(refuses()->why, WORK_DRAINING);
    assert_null(effect(AGENT_DRAINED, 0));
}

static void what_makes_no_sense_is_counted(void **unused)
{
    (void)unused;
    slots(1);
    tell(AGENT_ACKED, work_of(1, 0), 0);
    tell(AGENT_FREED, work_of(1, 0), 0);
    tell(AGENT_WANTS_SLOT, work_of(1, WORK_CHORE), 0);
    nowork(1, 5);
    cancel(4, 0);
    assert_int_equal(agent_stats(agent).ignored, 5);
}

static void a_slot_is_wanted_when_it_is_the_turn_of_another(void **unused)
{
    (void)unused;
    slots(2);
    offer(1, 4);
    assign_sessions(1, (uint16_t[]){1, 1, 2, 2}, 4);
    offer(1, 9);
    assert_false(agent_is_slot_wanted(agent, 0)); /* not by its own evaluation */
    offer(2, 9);
    nowork(2, 9); /* to its claim for a chore */
    assert_true(agent_is_slot_wanted(agent, 0));
    tell(AGENT_ENDED, work_of(1, 2), WORK_DONE);
    tell(AGENT_ENDED, work_of(1, 3), WORK_LEFT);
    assert_int_equal(claims(0)->eid, 2);
    assign_sessions(2, (uint16_t[]){1, 1}, 2);
    assert_false(agent_is_slot_wanted(agent, 0)); /* each has one */
    assert_false(agent_is_slot_wanted(agent, 1));
    slots(1);
    assert_true(agent_is_slot_wanted(agent, 1));
    step((struct agent_event){.kind = AGENT_DRAIN});
    assert_true(agent_is_slot_wanted(agent, 0));
}

/* If all eight modules counted, the other evaluation would keep the slot for eight of its own. */
static void modules_that_were_given_back_were_not_served(void **unused)
{
    (void)unused;
    slots(1);
    offer(1, 20);
    offer(2, 20);
    assign_sessions(1, (uint16_t[]){1, 1, 1, 1, 1, 1, 1, 1}, 8);
    for (uint32_t m = 0; m < 8; m++)
        tell(AGENT_ENDED, work_of(1, m), m == 0 ? WORK_DONE : WORK_LEFT);
    assign_sessions(2, (uint16_t[]){1, 1, 1}, 3);
    tell(AGENT_BEGUN, work_of(2, 1), 0);
    assert_true(agent_is_slot_wanted(agent, 0));
}

static void the_wait_for_a_slot_is_no_time_of_a_chore(void **unused)
{
    (void)unused;
    struct work chore = work_of(1, WORK_CHORE);
    slots(1);
    offer(1, 2);
    assign(1, 0, 1);
    assign(1, WORK_CHORE, 1);
    tell(AGENT_WANTS_SLOT, chore, 0);
    now += 6000;
    tell(AGENT_ENDED, work_of(1, 0), WORK_DONE);
    step((struct agent_event){.kind = AGENT_ENDED,
                              .ending = {.work = chore, .end = WORK_DONE, .took_ms = 6300}});
    assert_int_equal(effect(AGENT_RESULT, 0)->ending.took_ms, 300);
}

/* ---- links, and sessions that yield ---------------------------------------------------------- */

enum { TURN_MS = 6000 };

static bool resumed(void) { return effect(AGENT_GIVE_SLOT, 0); }

static void offer_of_link(uint64_t eval, uint32_t queued)
{
    struct wire_msg msg = {.kind = WIRE_OFFER,
                           .offer = {.eid = eval, .fence = first, .queued = queued, .weight = 1}};
    step((struct agent_event){
        .kind = AGENT_MESSAGE, .msg = &msg, .submitter = eval, .is_link = true});
}

static void run_loop(void)
{
    slots(1);
    offer_of_link(1, 1);
    assign(1, 0, 1);
    offer_of_link(1, 0);
    now += TURN_MS;
}

static void yield_to_other(void)
{
    run_loop();
    offer_of_link(2, 10);
    nowork(2, 10);
    tell(AGENT_WANTS_SLOT, work_of(1, 0), 0);
    assign(2, 0, 1);
    assert_int_equal(effect(AGENT_START, 0)->work.eval, 2);
}

static void a_link_gets_a_second_slot_only_if_nobody_waits(void **unused)
{
    (void)unused;
    offer_of_link(1, 10);
    offer(2, 10);
    slots(6);
    assert_int_equal(claims(0)->slots, 1);
    assert_int_equal(claims(1)->slots, 5);
    assign(1, 0, 1);
    nowork(2, 0);
    assert_int_equal(claims(0)->eid, 1);
    assert_int_equal(claims(0)->slots, 5);
}

static void a_link_takes_no_second_slot_in_the_gap_of_another(void **unused)
{
    (void)unused;
    slots(2);
    offer_of_link(1, 10);
    assign(1, 0, 2);
    offer_of_link(2, 1);
    nowork(1, 8);
    tell(AGENT_FREED, work_of(1, 0), 0);
    assert_int_equal(claims(0)->eid, 2);
    nowork(2, 1);
    nowork(2, 1);
    for (size_t i = 0; claims(i); i++)
        assert_int_equal(claims(i)->slots, 0);
}

static void a_session_that_is_alone_resumes_at_once(void **unused)
{
    (void)unused;
    run_loop();
    tell(AGENT_WANTS_SLOT, work_of(1, 0), 0);
    assert_true(resumed());
    assert_int_equal(said(WIRE_BEAT, 0)->msg.beat.running[0].phase, WORK_WAITING);
}

static void a_slot_is_kept_from_a_session_for_a_second(void **unused)
{
    (void)unused;
    run_loop();
    offer_of_link(2, 1); /* whose leader never responds */
    tell(AGENT_WANTS_SLOT, work_of(1, 0), 0);
    uint64_t yielded_ms = now;
    assert_true(passes_until(5000, resumed));
    assert_in_range(now - yielded_ms, 1000, 1000 + AGENT_CLAIM_MAX_MS);
}

static void an_overdue_session_goes_before_new_work(void **unused)
{
    (void)unused;
    yield_to_other();
    assert_false(agent_is_slot_wanted(agent, 0));
    now += AGENT_YIELD_TURNS * TURN_MS + 1;
    step((struct agent_event){.kind = AGENT_TICK});
    assert_true(agent_is_slot_wanted(agent, 0));
    tell(AGENT_FREED, work_of(2, 0), 0);
    assert_true(resumed());
}

static void a_session_is_cancelled_without_a_slot(void **unused)
{
    (void)unused;
    yield_to_other();
    cancel(1, 0);
    assert_int_equal(count_of(AGENT_STOP), 1);
    tell(AGENT_ENDED, work_of(1, 0), WORK_CANCELLED);
    assert_int_equal(agent_load(agent, now).waiting, 0);
    assert_int_equal(agent_load(agent, now).busy, 1);
    offer_of_link(1, 1);
    slots(2);
    assert_int_equal(claims(0)->eid, 1);
}

static void a_session_resumes_on_a_draining_node_without_slots(void **unused)
{
    (void)unused;
    yield_to_other();
    step((struct agent_event){.kind = AGENT_DRAIN});
    slots(0);
    tell(AGENT_ENDED, work_of(2, 0), WORK_LEFT);
    assert_true(resumed());
    assert_null(effect(AGENT_DRAINED, 0));
    tell(AGENT_ENDED, work_of(1, 0), WORK_DONE);
    tell(AGENT_ACKED, work_of(1, 0), 0);
    assert_non_null(effect(AGENT_DRAINED, 0));
}

static void the_number_of_waiting_sessions_is_bounded(void **unused)
{
    (void)unused;
    run_loop();
    for (uint64_t eval = 1; eval <= AGENT_YIELDED_MAX + 1; eval++) {
        offer_of_link(eval + 1, 1);
        assign(eval + 1, 0, 1);
        tell(AGENT_WANTS_SLOT, work_of(eval, 0), 0);
        assert_int_equal(resumed(), eval > AGENT_YIELDED_MAX);
    }
    assert_int_equal(effect(AGENT_GIVE_SLOT, 0)->work.eval, AGENT_YIELDED_MAX + 1);
}

static void a_slot_is_kept_for_the_next_hand_in(void **unused)
{
    (void)unused;
    yield_to_other();
    offer_of_link(2, 0);
    tell(AGENT_ENDED, work_of(2, 0), WORK_LEFT);
    assert_false(resumed());
    step((struct agent_event){.kind = AGENT_DROP, .eval = 2});
    uint64_t freed_ms = now;
    assert_true(passes_until(5000, resumed));
    assert_int_equal(now - freed_ms, 1000);
}

/* ---- stalled nodes --------------------------------------------------------------------------- */

static void offer_as(uint64_t submitter, uint64_t eval)
{
    struct wire_msg msg = {.kind = WIRE_OFFER,
                           .offer = {.eid = eval, .fence = first, .queued = 9, .weight = 1}};
    step((struct agent_event){.kind = AGENT_MESSAGE, .submitter = submitter, .msg = &msg});
}

/* The last of these chores ends when a further evaluation of its submitter waits, and a later one
 * of somebody else. */
static void each_evaluation_gets_one_chore_up_to_the_limit(void **unused)
{
    (void)unused;
    slots(1);
    offer_as(1, 99);
    assign(99, 0, 1);
    nowork(99, 0);
    for (uint64_t eval = 1; eval <= AGENT_CHORES_MAX; eval++) {
        offer_as(1, eval);
        assert_int_equal(claims(0)->chores, 1);
        assign(eval, WORK_CHORE, 1);
        assert_false(claimed());
    }
    offer_as(1, 50);
    assert_false(claimed());
    offer_as(2, 51); /* takes the further place */
    assert_int_equal(claims(0)->eid, 51);
    assign(51, WORK_CHORE, 1);
    offer_as(3, 52);
    assert_false(claimed());
    tell(AGENT_ENDED, work_of(AGENT_CHORES_MAX, WORK_CHORE), WORK_DONE);
    assert_int_equal(count_claims(), 1);
    assert_int_equal(claims(0)->eid, 52);
}

static void prepares(uint64_t eval, enum work_step reached)
{
    step((struct agent_event){
        .kind = AGENT_PREPARES, .work = work_of(eval, WORK_CHORE), .step = reached});
}

static void chores_that_wait_for_an_environment_stop_only_their_submitter(void **unused)
{
    (void)unused;
    slots(1);
    offer_as(1, 99);
    assign(99, 0, 1);
    nowork(99, 0);
    for (uint64_t eval = 1; eval <= AGENT_CHORES_EACH + 2; eval++) {
        offer_as(eval <= AGENT_CHORES_EACH ? 1 : 2, eval);
        assert_int_equal(claims(0)->chores, 1);
        assign(eval, WORK_CHORE, 1);
        prepares(eval, WORK_INSTALLING);
        assert_false(claimed()); /* an evaluation still gets only one */
    }
    offer_as(1, 98);
    assert_false(claimed());
}

/* The environment arrives for all of them at once, and then they may hang in their next step. */
static void chores_that_got_their_environment_leave_the_further_place(void **unused)
{
    (void)unused;
    slots(1);
    offer_as(1, 99);
    assign(99, 0, 1);
    nowork(99, 0);
    for (uint64_t eval = 1; eval <= AGENT_CHORES_EACH / 2; eval++) {
        offer_as(1, eval);
        assign(eval, WORK_CHORE, 1);
        prepares(eval, WORK_INSTALLING);
    }
    for (uint64_t eval = 1; eval <= AGENT_CHORES_EACH / 2; eval++)
        prepares(eval, WORK_AWAITING_CHORE);
    offer_as(1, 50);
    assert_false(claimed());
    offer_as(2, 51);
    assert_int_equal(count_claims(), 1);
    assert_int_equal(claims(0)->eid, 51);
    assign(51, WORK_CHORE, 1);
    offer_as(3, 52);
    assert_false(claimed());
}

/* Evaluation 1 of submitter 1 takes the only slot. */
static void hang_with_capacity(uint32_t capacity)
{
    step((struct agent_event){.kind = AGENT_SLOTS, .slots = 1, .capacity = capacity});
    offer_as(1, 1);
    assign(1, 0, 1);
}

static bool gives_a_slot(void) { return effect(AGENT_GIVE_SLOT, 0) != NULL; }

static bool collects_at_once(uint64_t submitter, uint64_t eval)
{
    offer_as(submitter, eval);
    assign(eval, WORK_CHORE, 1);
    tell(AGENT_WANTS_SLOT, work_of(eval, WORK_CHORE), 0);
    return gives_a_slot();
}

static void goes_from_collection_to_session(uint64_t eval, uint32_t slot)
{
    tell(AGENT_FREED, work_of(eval, WORK_CHORE), 0);
    assert_false(gives_a_slot());
    tell(AGENT_ENDED, work_of(eval, WORK_CHORE), WORK_DONE);
    assert_true(claims(0)->eid == eval && claims(0)->slots == 1);
    assign(eval, 0, 1);
    assert_int_equal(effect(AGENT_START, 0)->slot, slot);
}

static void a_spare_lasts_from_the_collection_through_one_session(void **unused)
{
    (void)unused;
    uint64_t begin = now;
    hang_with_capacity(2);
    assert_false(collects_at_once(2, 2));
    assert_true(passes_until(2 * AGENT_STALL_MS, gives_a_slot));
    assert_int_equal(now - begin, AGENT_STALL_MS);
    assert_false(collects_at_once(3, 3)); /* the memory allows only one */
    goes_from_collection_to_session(2, 1);
    tell(AGENT_ENDED, work_of(2, 0), WORK_DONE);
    assert_int_equal(effect(AGENT_GIVE_SLOT, 0)->work.eval, 3);
}

static void four_submitters_get_one_spare_each(void **unused)
{
    (void)unused;
    hang_with_capacity(99);
    now += AGENT_STALL_MS;
    for (uint64_t submitter = 1; submitter <= AGENT_SPARES + 1; submitter++) {
        assert_int_equal(collects_at_once(submitter, 10 * submitter), submitter <= AGENT_SPARES);
        assert_false(collects_at_once(submitter, 10 * submitter + 1));
    }
    assert_int_equal(agent_load(agent, now).busy, 1 + AGENT_SPARES);
}

static void a_session_that_yields_its_spare_resumes_in_one(void **unused)
{
    (void)unused;
    hang_with_capacity(2);
    now += AGENT_STALL_MS;
    assert_true(collects_at_once(2, 2));
    goes_from_collection_to_session(2, 1);
    tell(AGENT_WANTS_SLOT, work_of(2, 0), 0);
    assert_int_equal(effect(AGENT_GIVE_SLOT, 0)->slot, 1);
}

static void without_spares_the_slot_that_ends_a_stall_is_kept(void **unused)
{
    (void)unused;
    hang_with_capacity(0);
    assert_false(collects_at_once(1, 2));
    assert_false(passes_until(3 * AGENT_STALL_MS, gives_a_slot));
    tell(AGENT_WANTS_SLOT, work_of(1, 0), 0);
    assert_int_equal(effect(AGENT_GIVE_SLOT, 0)->work.eval, 2);
    goes_from_collection_to_session(2, 0);
    assert_int_equal(agent_load(agent, now).busy, 1);
}

static void a_slot_is_also_kept_for_a_submitter_whose_spare_hangs(void **unused)
{
    (void)unused;
    hang_with_capacity(99);
    now += AGENT_STALL_MS;
    assert_true(collects_at_once(1, 2));
    goes_from_collection_to_session(2, 1);
    assert_false(collects_at_once(1, 3));
    tell(AGENT_WANTS_SLOT, work_of(1, 0), 0);
    goes_from_collection_to_session(3, 0);
}

static void a_session_that_has_yielded_waits_for_one_turn_of_each_other(void **unused)
{
    (void)unused;
    hang_with_capacity(0);
    now += AGENT_STALL_MS;
    offer_as(2, 2);
    offer_as(3, 3);
    tell(AGENT_WANTS_SLOT, work_of(1, 0), 0);
    for (uint64_t eval = 2; eval <= 3; eval++) {
        assert_false(gives_a_slot());
        assign(eval, 0, 1);
        now += AGENT_STALL_MS;
        assert_true(agent_is_slot_wanted(agent, 0));
        tell(AGENT_ENDED, work_of(eval, 0), WORK_DONE);
    }
    assert_true(gives_a_slot());
}

int main(void)
{
#define TOLD(story) cmocka_unit_test_setup_teardown(story, given_an_agent, agent_ends)
    const struct CMUnitTest tests[] = {
        TOLD(free_slots_are_claimed_and_no_more),
        TOLD(no_more_is_claimed_than_there_is),
        TOLD(slots_are_divided_between_evaluations),
        TOLD(one_slot_takes_turns),
        TOLD(a_lost_claim_is_repeated_and_the_owner_told_what_is_here),
        TOLD(nothing_for_us_now_is_asked_again_within_a_second),
        TOLD(a_rumor_is_followed_after_a_while_that_grows_with_the_mesh),
        TOLD(another_evaluation_of_the_owner_is_an_answer),
        TOLD(a_chore_takes_a_slot_when_it_asks_before_what_waits),
        TOLD(chores_are_asked_for_while_the_slots_are_busy),
        TOLD(each_evaluation_gets_one_chore_up_to_the_limit),
        TOLD(chores_that_wait_for_an_environment_stop_only_their_submitter),
        TOLD(chores_that_got_their_environment_leave_the_further_place),
        TOLD(what_could_not_start_is_given_back_and_not_ready),
        TOLD(a_session_has_one_slot_until_all_of_it_has_ended),
        TOLD(a_session_waits_for_a_slot_as_a_whole),
        TOLD(what_a_session_had_no_time_for_is_given_back),
        TOLD(a_beat_tells_what_of_a_session_has_begun),
        TOLD(a_slot_is_free_when_its_session_is_over),
        TOLD(what_has_not_begun_can_be_taken_away),
        TOLD(what_has_begun_ends_before_its_slot_is_free),
        TOLD(what_waits_too_long_goes_back),
        TOLD(fewer_slots_end_nothing),
        TOLD(load_says_when_a_slot_gets_free),
        TOLD(a_result_is_sent_until_it_is_confirmed),
        TOLD(a_result_from_before_a_restart_goes_out_too),
        TOLD(beats_name_everything_that_is_here),
        TOLD(a_new_owner_gets_what_runs_and_what_ended),
        TOLD(a_deposed_owner_gets_nothing_done),
        TOLD(what_is_not_known_is_refused),
        TOLD(the_same_twice_runs_once),
        TOLD(cancelled_work_frees_its_slot_and_is_forgotten),
        TOLD(a_dropped_evaluation_leaves_nothing),
        TOLD(draining_gives_back_and_ends_in_order),
        TOLD(what_makes_no_sense_is_counted),
        TOLD(a_slot_is_wanted_when_it_is_the_turn_of_another),
        TOLD(modules_that_were_given_back_were_not_served),
        TOLD(the_wait_for_a_slot_is_no_time_of_a_chore),
        TOLD(a_link_gets_a_second_slot_only_if_nobody_waits),
        TOLD(a_link_takes_no_second_slot_in_the_gap_of_another),
        TOLD(a_session_that_is_alone_resumes_at_once),
        TOLD(a_slot_is_kept_from_a_session_for_a_second),
        TOLD(a_slot_is_kept_for_the_next_hand_in),
        TOLD(an_overdue_session_goes_before_new_work),
        TOLD(a_session_is_cancelled_without_a_slot),
        TOLD(a_session_resumes_on_a_draining_node_without_slots),
        TOLD(the_number_of_waiting_sessions_is_bounded),
        TOLD(a_spare_lasts_from_the_collection_through_one_session),
        TOLD(a_slot_is_also_kept_for_a_submitter_whose_spare_hangs),
        TOLD(a_session_that_has_yielded_waits_for_one_turn_of_each_other),
        TOLD(four_submitters_get_one_spare_each),
        TOLD(a_session_that_yields_its_spare_resumes_in_one),
        TOLD(without_spares_the_slot_that_ends_a_stall_is_kept),
    };
    return cmocka_run_group_tests_name("agent", tests, NULL, NULL);
}
