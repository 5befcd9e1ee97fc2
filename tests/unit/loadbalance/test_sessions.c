/* What one slot gets, and what becomes of a session's modules. */
#include "loadbalance/session.h"
#include "tests/unit/loadbalance/queue_verbs.h"

#define LEAST 1500 /* of a project whose starts were not measured */

/* ---- shares ---------------------------------------------------------------------------------- */

static uint32_t share_of(uint64_t project_ms, uint64_t left_ms, uint64_t slots)
{
    return session_share_ms(&(struct session_state){
        .project_ms = project_ms, .left_ms = left_ms, .slots = slots, .least_ms = LEAST});
}

static void a_session_is_worth_ten_starts(void **unused)
{
    (void)unused;
    assert_int_equal(session_least_ms(0), LEAST);
    assert_int_equal(session_least_ms(200), 2000);
    assert_int_equal(session_least_ms(1), 500);
    assert_int_equal(session_least_ms(60000), 600000);
    assert_int_equal(share_of(30, 30, 100), 30); /* no less of it is left */
    assert_int_equal(share_of(2000, 2000, 100), 2000);
    assert_int_equal(share_of(3000, 3000, 100), 1500);
}

static void a_session_leaves_work_for_the_others(void **unused)
{
    (void)unused;
    assert_int_equal(share_of(32000, 32000, 4), 4000);
    assert_int_equal(share_of(28000, 28000, 4), 3500);
    assert_int_equal(share_of(9000, 9000, 0), 9000);
    assert_int_equal(share_of(600000, 600000, 1), 600000); /* there are no others */
}

static void a_small_project_stays_whole_while_there_is_much_to_do(void **unused)
{
    (void)unused;
    assert_int_equal(share_of(6000, 600000, 8), 6000);
    assert_int_equal(share_of(42000, 600000, 8), 42000); /* not 37.5 s and a crumb */
    assert_int_equal(share_of(600000, 600000, 8), 37500);
}

static void a_costly_or_unknown_start_is_paid_once_by_each_slot(void **unused)
{
    (void)unused;
    struct session_state state = {
        .project_ms = 60000, .left_ms = 60000, .running_ms = 20000, .slots = 4, .least_ms = LEAST};
    assert_int_equal(session_share_ms(&state), 7500);
    state.start_ms = 400;
    assert_int_equal(session_share_ms(&state), 20000);
    state.start_ms = 0;
    state.is_guess = true;
    assert_int_equal(session_share_ms(&state), 20000);
}

static void an_idle_slot_starts_only_if_that_saves_time(void **unused)
{
    (void)unused;
    assert_int_equal(session_spare_ms(0), LEAST);
    assert_int_equal(session_spare_ms(60), 600);
    assert_int_equal(session_spare_ms(1000), 1000 + LEAST);
    assert_int_equal(session_spare_ms(8000), 10000);
}

static void the_nearer_end_is_taken(void **unused)
{
    (void)unused;
    assert_true(session_fits_module(900, 200, 1000));
    assert_false(session_fits_module(900, 201, 1000));
}

/* ---- what a claim gets ----------------------------------------------------------------------- */

/* `count` modules of `ms` each, of project 0. */
static void given_equal_modules(size_t count, uint32_t ms)
{
    owned_mem uint32_t *estimates = mem_new_array(count, sizeof *estimates);
    for (size_t i = 0; i < count; i++)
        estimates[i] = ms;
    given_modules(estimates, count);
}

static const struct wire_job_ref *job(size_t index)
{
    assert_true(index < assigned_count());
    return &said(WIRE_ASSIGN)->msg.assign.work[index];
}

static void a_small_project_is_one_session(void **unused)
{
    (void)unused;
    peer(A, 4, 0);
    given_equal_modules(20, 50);
    claim(A, 1, 4);
    assert_int_equal(assigned_count(), 20);
    for (size_t i = 0; i < 20; i++) {
        assert_int_equal(job(i)->m, i);
        assert_int_equal(job(i)->session, 1);
    }
}

static void small_projects_begin_by_their_whole_length(void **unused)
{
    (void)unused;
    static const uint32_t estimates[][4] = {
        {900, 10, 10, 10}, {600, 600, 600, 600}, {9000, 1, 1, 1}};
    peer(A, 1, 0);
    evaluation(1);
    for (uint32_t p = 0; p < countof(estimates); p++) {
        project(1, p);
        modules(1, p, estimates[p], 4);
    }
    for (uint32_t p = countof(estimates); p-- > 0;) {
        claim(A, 1, 1);
        assert_int_equal(job(0)->p, p);
    }
}

static void a_large_one_is_cut_in_the_order_of_its_plan(void **unused)
{
    (void)unused;
    peer(A, 2, 0);
    peer(B, 2, 0);
    given_equal_modules(320, 100); /* 32 s on four slots */
    claim(A, 1, 2);
    assert_int_equal(assigned_count(), 40 + 35);
    for (size_t i = 0; i < assigned_count(); i++) {
        assert_int_equal(job(i)->m, i);
        assert_int_equal(job(i)->session, i < 40 ? 1 : 2);
    }
    claim(B, 1, 1);
    assert_int_equal(job(0)->m, 75);
}

static void a_module_that_is_worth_a_share_runs_alone(void **unused)
{
    (void)unused;
    peer(A, 2, 0);
    given_modules((uint32_t[]){100, LEAST, 100, 9000, 100}, 5);
    claim(A, 1, 2);
    assert_int_equal(assigned_count(), 5);
    assert_int_equal(job(0)->m, 3);
    assert_int_equal(job(0)->session, 0);
    const uint32_t rest[] = {0, 1, 2, 4};
    for (size_t i = 0; i < countof(rest); i++) {
        assert_int_equal(job(i + 1)->m, rest[i]);
        assert_int_equal(job(i + 1)->session, 1);
    }
}

/* It is the longest: whoever begins it last ends last. */
static void the_most_urgent_module_goes_first_with_others_of_its_project(void **unused)
{
    (void)unused;
    peer(A, 3, 0);
    given_modules((uint32_t[]){2000, 2000, 2000, 2000, 2000, 2000, 2000, 2000, 2500, 2000}, 10);
    project(1, 1); /* more is to come */
    claim(A, 1, 1);
    const uint32_t expected[] = {0, 1, 8};
    assert_int_equal(assigned_count(), countof(expected));
    for (size_t i = 0; i < countof(expected); i++)
        assert_int_equal(job(i)->m, expected[i]);
}

/* The longest is as long as all others: they are one session, though there is no other work. */
static void the_last_project_is_shared_out_to_its_end(void **unused)
{
    (void)unused;
    peer(A, 1, 0);
    peer(B, 1, 0);
    given_modules((uint32_t[]){2000, 5000, 9000, 2000}, 4);
    claim(A, 1, 1);
    assert_int_equal(assigned_count(), 1);
    assert_int_equal(job(0)->m, 2);
    claim(B, 1, 1);
    const uint32_t expected[] = {0, 1, 3};
    assert_int_equal(assigned_count(), countof(expected));
    for (size_t i = 0; i < countof(expected); i++)
        assert_int_equal(job(i)->m, expected[i]);
}

static void a_session_is_of_one_project(void **unused)
{
    (void)unused;
    peer(A, 2, 0);
    evaluation(1);
    modules(1, 0, (uint32_t[]){100, 50}, 2);
    modules(1, 1, (uint32_t[]){200, 70}, 2);
    claim(A, 1, 2);
    assert_int_equal(assigned_count(), 4);
    assert_int_equal(job(1)->p, 1);
    assert_int_equal(job(1)->session, 1);
    assert_int_equal(job(2)->p, 0);
    assert_int_equal(job(2)->session, 2);
}

/* ---- what becomes of it ---------------------------------------------------------------------- */

static void what_was_left_goes_to_any_node_and_is_no_loss(void **unused)
{
    (void)unused;
    peer(A, 1, 0);
    peer(B, 1, 0);
    given_equal_modules(3, 100);
    for (size_t i = 0; i < (size_t)3 * QUEUE_ATTEMPTS_MAX; i++) {
        uint64_t node = i % 2 ? A : B;
        claim(node, 1, 1);
        assert_int_equal(assigned_count(), 3);
        struct work works[] = {assigned(0), assigned(1), assigned(2)};
        for (size_t k = 0; k < 3; k++)
            refuses(node, works[k]);
        assert_null(gave_up());
    }
    assert_int_equal(queue_stats(queue).lost, 0);
}

static void what_was_lost_before_runs_alone(void **unused)
{
    (void)unused;
    peer(A, 1, 0);
    given_equal_modules(3, 100);
    claim(A, 1, 1);
    struct work works[] = {assigned(0), assigned(1), assigned(2)};
    begins(A, works[1]);
    ends(A, works[1], WORK_LOST, BLAME_TESTS);
    refuses(A, works[2]);
    claim(A, 1, 1);
    assert_int_equal(assigned_count(), 1);
    assert_int_equal(assigned(0).m, 1);
    claim(A, 1, 1);
    assert_int_equal(assigned(0).m, 2);
}

static void starts(uint64_t node, struct work work, uint32_t ms)
{
    step((struct queue_event){.kind = QUEUE_STARTS, .peer = node, .work = work, .took_ms = ms});
}

/* The first module seems to take long, but that is a fixture which another slot would need, too. */
static void a_start_is_measured(void **unused)
{
    (void)unused;
    peer(A, 1, 0);
    given_equal_modules(12, 200);
    claim(A, 1, 1);
    assert_int_equal(assigned_count(), 12);
    struct work first = assigned(0);
    now += 12000;
    starts(A, first, 12000);
    peer(B, 1, 0);
    claim(B, 1, 1);
    assert_int_equal(assigned_count(), 0);
}

static void who_takes_over_gets_less_by_its_start(void **unused)
{
    (void)unused;
    peer(A, 1, 0);
    given_equal_modules(21, 1000);
    claim(A, 1, 1);
    starts(A, assigned(0), 8000);
    peer(B, 1, 0);
    claim(B, 1, 1);
    assert_int_equal(assigned_count(), 6); /* and 14 stay */
}

/* 30 ms were thought of each, and the first one takes 3 s: the rest is worth dividing. */
static void a_wrong_guess_is_corrected_by_the_first_results(void **unused)
{
    (void)unused;
    struct queue_module list[41];
    for (uint32_t m = 0; m < countof(list); m++)
        list[m] = (struct queue_module){.m = m, .estimate_ms = 30};
    peer(A, 4, 0);
    evaluation(1);
    step((struct queue_event){
        .kind = QUEUE_ADD_MODULES, .eval = 1, .modules = list, .module_count = countof(list)});
    step((struct queue_event){.kind = QUEUE_MODULE_OVER, .eval = 1, .m = 0, .took_ms = 3000});
    claim(A, 1, 1);
    assert_int_equal(assigned_count(), 5); /* half of an even share of 120 s */
    for (uint32_t m = 1; m < 20; m++)
        step((struct queue_event){.kind = QUEUE_MODULE_OVER, .eval = 1, .m = m, .took_ms = 1});
    claim(A, 1, 1);
    assert_int_equal(assigned_count(), 11); /* 150 ms each by now: half of 3 s */
}

/* ---- what slots with nothing to do take over ------------------------------------------------- */

static const struct wire_cancel *cancelled(uint64_t node)
{
    const struct outbox_msg *cancel = said(WIRE_CANCEL);
    assert_non_null(cancel);
    assert_int_equal(cancel->to, node);
    return &cancel->msg.cancel;
}

static void the_half_that_has_not_begun_is_taken_over(void **unused)
{
    (void)unused;
    peer(A, 1, 0);
    given_equal_modules(9, LEAST / 5);
    claim(A, 1, 1);
    struct work last = assigned(8);
    assert_int_equal(assigned_count(), 9);
    peer(B, 1, 0);
    claim(B, 1, 1);
    assert_int_equal(cancelled(A)->work_count, 4);
    assert_int_equal(assigned_count(), 4);
    for (size_t i = 0; i < 4; i++) {
        assert_int_equal(cancelled(A)->work[i].m, 5 + i);
        assert_int_equal(job(i)->m, 5 + i);
        assert_int_equal(job(i)->session, 1);
        assert_int_equal(job(i)->n, 2);
    }
    assert_int_equal(queue_stats(queue).taken_over, 4);
    ends(A, last, WORK_LOST, BLAME_TESTS); /* of the attempt that was taken away */
    assert_int_equal(queue_left(queue, 1).running, 9);
    assert_int_equal(queue_stats(queue).lost, 0);
}

/* Its other session has the most left. */
static void the_longest_rest_is_taken_from(void **unused)
{
    (void)unused;
    peer(A, 2, 0);
    evaluation(1);
    modules(1, 0, (uint32_t[]){900, 900}, 2);
    modules(1, 1, (uint32_t[]){800, 800, 800}, 3);
    claim(A, 1, 2);
    assert_int_equal(assigned_count(), 5);
    claim(A, 1, 1);
    assert_int_equal(job(0)->p, 1);
    assert_int_equal(job(0)->m, 2);
    assert_int_equal(assigned_count(), 1);
    claim(A, 1, 1); /* 900 and 800 ms are not worth a start */
    assert_int_equal(assigned_count(), 0);
    assert_int_equal(still_queued(), 0);
}

static void only_nodes_that_have_the_project_take_over(void **unused)
{
    (void)unused;
    const uint32_t other = 1;
    peer(A, 1, 0);
    given_equal_modules(9, LEAST / 5);
    claim(A, 1, 1);
    peer(B, 1, 0);
    claim_with(B, (struct wire_claim){.eid = 1, .slots = 1, .ready = &other, .ready_count = 1});
    assert_int_equal(assigned_count(), 0);
    assert_null(said(WIRE_CANCEL));
}

/* It is longer than it was thought, and the others hear of it. One that has run stays. */
static void a_guess_that_was_too_low_is_divided_later(void **unused)
{
    (void)unused;
    peer(A, 1, 0);
    peer(B, 1, 0);
    given_equal_modules(3, 100);
    claim(A, 1, 1);
    struct work works[] = {assigned(0), assigned(1), assigned(2)};
    claim(B, 1, 1);
    assert_int_equal(still_queued(), 0);
    for (uint64_t end = now + 3000; now < end && !said(WIRE_OFFER);)
        passes(1);
    assert_non_null(said(WIRE_OFFER));
    passes(1000);
    begins(A, works[1]);
    struct wire_running running[] = {{.work = works[0], .phase = WORK_RUNNING},
                                     {.work = works[1], .phase = WORK_WAITING},
                                     {.work = works[2], .phase = WORK_WAITING}};
    says(A,
         &(struct wire_msg){.kind = WIRE_BEAT, .beat = {.running = running, .running_count = 3}});
    claim(B, 1, 1);
    assert_int_equal(assigned_count(), 1);
    assert_int_equal(assigned(0).m, 2);
    claim(B, 1, 1);
    assert_int_equal(assigned_count(), 0);
}

/* The first two nodes die under the module that had begun: it alone is watched then. */
static void only_what_had_begun_is_suspected_of_a_nodes_death(void **unused)
{
    (void)unused;
    const uint64_t nodes[] = {A, B};
    peer(OWNER, 1, 0);
    given_equal_modules(10, 100);
    for (size_t i = 0; i < countof(nodes); i++) {
        peer(nodes[i], 1, 0);
        claim(nodes[i], 1, 1);
        if (i == 0) { /* the second time it goes alone */
            struct work first = assigned(0);
            struct work guilty = assigned(4);
            over(first);
            begins(nodes[i], guilty);
        }
        lost(nodes[i], QUEUE_DIED);
    }
    assert_int_equal(queue_left(queue, 1).apart, 1);
    assert_int_equal(queue_left(queue, 1).modules, 9);
    assert_int_equal(queue_stats(queue).lost, 2);
}

/* The leader hears of it by a beat, too. */
static void a_beat_tells_what_has_begun(void **unused)
{
    (void)unused;
    peer(A, 1, 0);
    given_equal_modules(3, 100);
    claim(A, 1, 1);
    struct queue_attempt attempts[3];
    struct work works[] = {assigned(0), assigned(1), assigned(2)};
    assert_int_equal(queue_attempts(queue, 1, attempts, 3), 3);
    assert_false(attempts[0].is_waiting);
    assert_true(attempts[1].is_waiting);
    now += 1000;
    struct wire_running running[3];
    for (size_t i = 0; i < 3; i++)
        running[i] = (struct wire_running){.work = works[i],
                                           .phase = i < 2 ? WORK_RUNNING : WORK_WAITING,
                                           .elapsed_ms = i == 1 ? 300 : 0};
    says(A,
         &(struct wire_msg){.kind = WIRE_BEAT, .beat = {.running = running, .running_count = 3}});
    queue_attempts(queue, 1, attempts, 3);
    assert_false(attempts[1].is_waiting);
    assert_int_equal(attempts[1].since_ms, now - 300);
    assert_true(attempts[2].is_waiting);
}

/* One that waits behind others is not late. */
static void the_time_limit_counts_from_its_beginning(void **unused)
{
    (void)unused;
    peer(A, 1, 0);
    given_equal_modules(2, 100);
    claim(A, 1, 1);
    struct work first = assigned(0);
    struct work second = assigned(1);
    for (size_t i = 0; i < 26; i++) { /* 130 s of 2 * 60 + 15 */
        passes(5000);
        struct wire_running running[] = {{.work = first, .phase = WORK_RUNNING},
                                         {.work = second, .phase = WORK_WAITING}};
        says(A, &(struct wire_msg){.kind = WIRE_BEAT,
                                   .beat = {.running = running, .running_count = 2}});
    }
    over(first);
    begins(A, second);
    for (size_t i = 0; i < 26; i++) {
        passes(5000);
        beat(A, &second, 1, WORK_RUNNING);
    }
    assert_int_equal(queue_left(queue, 1).running, 1);
    passes(6000);
    assert_int_equal(queue_left(queue, 1).modules, 1);
}

static void given_an_undivided_project(uint32_t p, size_t count)
{
    owned_mem struct queue_module *list = mem_new_array(count, sizeof *list);
    for (uint32_t m = 0; m < count; m++) /* the last one is the most urgent */
        list[m] = (struct queue_module){.m = m, .estimate_ms = 20000 + m, .is_measured = true};
    project(1, p);
    step((struct queue_event){.kind = QUEUE_ADD_MODULES,
                              .eval = 1,
                              .p = p,
                              .modules = list,
                              .module_count = count,
                              .is_undivided = true});
}

static void an_undivided_project_is_one_session_that_nobody_takes_from(void **unused)
{
    (void)unused;
    peer(A, 4, 0);
    peer(B, 4, 0);
    evaluation(1);
    given_an_undivided_project(0, 30);
    claim(A, 1, 4);
    assert_int_equal(assigned_count(), 30);
    for (size_t i = 0; i < 30; i++) {
        assert_int_equal(job(i)->m, i);
        assert_int_equal(job(i)->session, 1);
    }
    claim(B, 1, 4);
    assert_int_equal(assigned_count(), 0);
    assert_int_equal(queue_stats(queue).taken_over, 0);
}

/* Modules 1 and 4 have one bond, and 2 and 5 another. The others are longer. */
static void given_a_project_with_bonds(void)
{
    struct queue_module list[8];
    for (uint32_t m = 0; m < countof(list); m++) {
        uint32_t bond = m < 6 ? m % 3 : 0;
        list[m] = (struct queue_module){
            .m = m, .estimate_ms = bond ? 20000 : 30000, .is_measured = true, .bond = bond};
    }
    project(1, 0);
    step((struct queue_event){
        .kind = QUEUE_ADD_MODULES, .eval = 1, .modules = list, .module_count = countof(list)});
}

static void expect_bond(uint64_t peer, uint32_t first, uint32_t second)
{
    claim(peer, 1, 1);
    assert_int_equal(assigned_count(), 2);
    assert_true(job(0)->m == first && job(1)->m == second);
    assert_true(job(0)->session == 1 && job(1)->session == 1);
}

static void a_bond_goes_first_and_to_one_slot(void **unused)
{
    (void)unused;
    peer(A, 2, 0);
    peer(B, 8, 0);
    evaluation(1);
    given_a_project_with_bonds();
    expect_bond(A, 1, 4);
    expect_bond(A, 2, 5);
    claim(B, 1, 8);
    assert_int_equal(assigned_count(), 4);
    assert_int_equal(queue_stats(queue).taken_over, 0);
    step((struct queue_event){.kind = QUEUE_PEER_LOST, .peer = A, .loss = QUEUE_DIED});
    expect_bond(B, 1, 4);
    expect_bond(B, 2, 5);
}

static void an_undivided_project_is_not_cut_to_fit_an_assignment(void **unused)
{
    (void)unused;
    peer(A, 2, 0);
    evaluation(1);
    given_an_undivided_project(0, 1000);
    given_an_undivided_project(1, 1000);
    claim(A, 1, 2);
    assert_int_equal(assigned_count(), 1000);
    claim(A, 1, 1);
    assert_int_equal(assigned_count(), 1000);
}

static void a_slot_gets_one_part_of_each_dealt_file(void **unused)
{
    (void)unused;
    struct queue_module list[6];
    for (uint32_t m = 0; m < countof(list); m++)
        list[m] = (struct queue_module){.m = m, .estimate_ms = 1500, .deck = 1 + m / 2};
    peer(A, 1, 0);
    peer(B, 1, 0);
    evaluation(1);
    project(1, 0);
    step((struct queue_event){
        .kind = QUEUE_ADD_MODULES, .eval = 1, .modules = list, .module_count = countof(list)});
    claim(A, 1, 1);
    assert_int_equal(assigned_count(), 3);
    for (size_t i = 0; i < 3; i++)
        assert_int_equal(job(i)->m, 2 * i);
}

/* ---- modules that are wanted first ----------------------------------------------------------- */

static void given_30_of_which_two_are_wanted(uint32_t ms, uint32_t start_ms, bool may_stop)
{
    struct queue_module list[30];
    for (uint32_t m = 0; m < countof(list); m++)
        list[m] = (struct queue_module){
            .m = m, .estimate_ms = ms, .is_measured = true, .is_wanted = m == 19 || m == 25};
    evaluation(1);
    project(1, 0);
    step((struct queue_event){.kind = QUEUE_ADD_MODULES,
                              .eval = 1,
                              .modules = list,
                              .module_count = countof(list),
                              .start_ms = start_ms,
                              .may_stop = may_stop});
}

static void assert_wanted_modules_start_first(uint32_t start_ms, bool may_stop)
{
    peer(A, 1, 0);
    peer(B, 1, 0);
    given_30_of_which_two_are_wanted(1000, start_ms, may_stop);
    claim(A, 1, 1);
    assert_in_range(assigned_count(), 3, 15);
    for (size_t i = 0; i < assigned_count(); i++)
        assert_int_equal(job(i)->m, i == 0 ? 19 : 24 + i);
    claim(B, 1, 1);
    assert_int_equal(job(0)->m, 0);
}

static void wanted_modules_start_first_if_the_start_is_cheap(void **unused)
{
    (void)unused;
    assert_wanted_modules_start_first(200, false);
}

static void wanted_modules_start_first_if_a_failure_may_stop_the_run(void **unused)
{
    (void)unused;
    assert_wanted_modules_start_first(3000, true);
}

static void wanted_modules_add_no_session_if_the_start_is_costly(void **unused)
{
    (void)unused;
    peer(A, 2, 0);
    given_30_of_which_two_are_wanted(1000, 400, false);
    claim(A, 1, 2);
    assert_int_equal(assigned_count(), 30);
    assert_int_equal(job(29)->session, 2);
}

static void wanted_modules_wait_their_turn_if_the_start_is_unknown(void **unused)
{
    (void)unused;
    peer(A, 2, 0);
    given_30_of_which_two_are_wanted(1000, 0, false);
    claim(A, 1, 1);
    assert_int_equal(job(0)->m, 0);
}

static void wanted_modules_divide_no_project(void **unused)
{
    (void)unused;
    peer(A, 2, 0);
    given_30_of_which_two_are_wanted(10, 0, true);
    claim(A, 1, 2);
    assert_int_equal(assigned_count(), 30);
    for (size_t i = 0; i < 30; i++)
        assert_true(job(i)->m == i && job(i)->session == 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_session_is_worth_ten_starts),
        cmocka_unit_test(a_session_leaves_work_for_the_others),
        cmocka_unit_test(a_small_project_stays_whole_while_there_is_much_to_do),
        cmocka_unit_test(a_costly_or_unknown_start_is_paid_once_by_each_slot),
        cmocka_unit_test(an_idle_slot_starts_only_if_that_saves_time),
        cmocka_unit_test(the_nearer_end_is_taken),
        TOLD(a_small_project_is_one_session),
        TOLD(small_projects_begin_by_their_whole_length),
        TOLD(a_large_one_is_cut_in_the_order_of_its_plan),
        TOLD(a_module_that_is_worth_a_share_runs_alone),
        TOLD(the_most_urgent_module_goes_first_with_others_of_its_project),
        TOLD(the_last_project_is_shared_out_to_its_end),
        TOLD(a_session_is_of_one_project),
        TOLD(what_was_left_goes_to_any_node_and_is_no_loss),
        TOLD(what_was_lost_before_runs_alone),
        TOLD(a_start_is_measured),
        TOLD(who_takes_over_gets_less_by_its_start),
        TOLD(an_undivided_project_is_one_session_that_nobody_takes_from),
        TOLD(an_undivided_project_is_not_cut_to_fit_an_assignment),
        TOLD(a_bond_goes_first_and_to_one_slot),
        TOLD(wanted_modules_start_first_if_the_start_is_cheap),
        TOLD(wanted_modules_start_first_if_a_failure_may_stop_the_run),
        TOLD(wanted_modules_add_no_session_if_the_start_is_costly),
        TOLD(wanted_modules_wait_their_turn_if_the_start_is_unknown),
        TOLD(wanted_modules_divide_no_project),
        TOLD(a_slot_gets_one_part_of_each_dealt_file),
        TOLD(a_wrong_guess_is_corrected_by_the_first_results),
        TOLD(the_half_that_has_not_begun_is_taken_over),
        TOLD(the_longest_rest_is_taken_from),
        TOLD(only_nodes_that_have_the_project_take_over),
        TOLD(a_guess_that_was_too_low_is_divided_later),
        TOLD(only_what_had_begun_is_suspected_of_a_nodes_death),
        TOLD(a_beat_tells_what_has_begun),
        TOLD(the_time_limit_counts_from_its_beginning),
    };
    return cmocka_run_group_tests_name("sessions", tests, NULL, NULL);
}
