#include "loadbalance/calls.h"

#include "proto/base/mem.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define SLOTS   2
#define WAITING 3

static struct calls calls;
static struct calls_out out;
static struct calls_peer peers[4];
static size_t peer_count;
static uint64_t now_ms;
static char said[4096];

static int begin(void **unused)
{
    (void)unused;
    calls_init(&calls, SLOTS, WAITING, 1);
    peer_count = 0;
    now_ms = 1000;
    return 0;
}

static int end(void **unused)
{
    (void)unused;
    calls_fini(&calls);
    calls_out_fini(&out);
    return 0;
}

static void add_peer(uint64_t node, unsigned slots)
{
    peers[peer_count++] = (struct calls_peer){.node = node, .slots = slots};
}

/* What one event leads to, in words: "run 1, send 2 to 7". */
static const char *after(struct calls_event event)
{
    static const char *const names[] = {"run", "send", "stop", "refuse", "fail"};
    event.now_ms = now_ms;
    event.peers = peers;
    event.peer_count = peer_count;
    out.count = 0;
    said[0] = 0;
    calls_step(&calls, &event, &out);
    for (size_t i = 0; i < out.count; i++) {
        const struct calls_effect *effect = &out.effects[i];
        size_t len = strlen(said);
        snprintf(said + len, sizeof said - len, "%s%s %d", i ? ", " : "", names[effect->kind],
                 (int)effect->id);
        len = strlen(said);
        if (effect->peer)
            snprintf(said + len, sizeof said - len, " to %d", (int)effect->peer);
    }
    return said;
}

#define step(expected, ...)  assert_string_equal(after((struct calls_event){__VA_ARGS__}), expected)
#define comes(id_, expected) step(expected, .kind = CALLS_NEW, .id = (id_), .limit_ms = 1000)
#define ends(id_, expected)  step(expected, .kind = CALLS_ENDED, .id = (id_))
#define returns(id_, how_, expected)                                                               \
    step(expected, .kind = CALLS_RETURNED, .id = (id_), .how = (how_))
#define passes(ms_, expected)                                                                      \
    now_ms += (ms_);                                                                               \
    step(expected, .kind = CALLS_TICK)

static void submitters_take_turns(void **unused)
{
    (void)unused;
    calls.waiting_max = 9;
    for (uint64_t id = 1; id <= 4; id++)
        (void)after((struct calls_event){.kind = CALLS_NEW, .id = id, .submitter = 1});
    step("", .kind = CALLS_NEW, .id = 21, .submitter = 2);
    step("", .kind = CALLS_NEW, .id = 22, .submitter = 2);
    step("", .kind = CALLS_NEW, .id = 31, .submitter = 3);
    ends(1, "run 21");
    ends(21, "run 31");
    ends(31, "run 22"); /* the first submitter still has a slot */
    ends(2, "run 3");
    ends(22, "run 4");
}

static void calls_take_slots_in_order(void **unused)
{
    (void)unused;
    comes(1, "run 1");
    comes(2, "run 2");
    comes(3, "");
    comes(4, "");
    assert_int_equal(calls_running(&calls), 2);
    assert_int_equal(calls_waiting(&calls), 2);
    ends(2, "run 3");
    assert_int_equal(out.effects[0].slot, 1);
    ends(1, "run 4");
    ends(9, "");
}

static void too_many_that_wait_are_refused(void **unused)
{
    (void)unused;
    for (uint64_t id = 1; id <= SLOTS + WAITING; id++)
        (void)after((struct calls_event){.kind = CALLS_NEW, .id = id});
    comes(9, "refuse 9");
    assert_int_equal(calls_waiting(&calls), WAITING);
    ends(1, "run 3");
    comes(10, "");
}

static void what_finds_no_slot_here_goes_to_a_peer(void **unused)
{
    (void)unused;
    add_peer(7, 1);
    comes(1, "run 1");
    comes(2, "run 2");
    comes(3, "send 3 to 7");
    comes(4, "");
    returns(3, CALLS_DONE, "send 4 to 7");
    ends(1, "");
    comes(5, "run 5");
}

static void the_less_busy_of_two_peers_is_chosen(void **unused)
{
    (void)unused;
    add_peer(7, 8);
    add_peer(8, 8);
    comes(1, "run 1");
    comes(2, "run 2");
    int sent[2] = {0};
    for (uint64_t id = 3; id < 11; id++) {
        (void)after((struct calls_event){.kind = CALLS_NEW, .id = id});
        sent[out.effects[0].peer - 7]++;
    }
    assert_int_equal(sent[0], 4);
    assert_int_equal(sent[1], 4);
}

static void a_busy_peer_is_left_alone_for_a_while(void **unused)
{
    (void)unused;
    add_peer(7, 4);
    comes(1, "run 1");
    comes(2, "run 2");
    comes(3, "send 3 to 7");
    returns(3, CALLS_BUSY, "");
    assert_int_equal(calls_deadline(&calls), now_ms + CALLS_BUSY_MS);
    passes(CALLS_BUSY_MS, "send 3 to 7");
    returns(3, CALLS_BUSY, "");
    ends(1, "run 3");
    assert_int_equal(calls_deadline(&calls), UINT64_MAX);
}

static void a_peer_that_was_busy_and_is_gone_wakes_nobody_for_ever(void **unused)
{
    (void)unused;
    add_peer(7, 4);
    comes(1, "run 1");
    comes(2, "run 2");
    comes(3, "send 3 to 7");
    returns(3, CALLS_BUSY, "");
    peer_count = 0;
    passes(CALLS_BUSY_MS, "");
    assert_int_equal(calls_deadline(&calls), UINT64_MAX);
}

static void a_call_survives_one_lost_node(void **unused)
{
    (void)unused;
    add_peer(7, 4);
    comes(1, "run 1");
    comes(2, "run 2");
    comes(3, "send 3 to 7");
    peers[0].node = 8;
    step("send 3 to 8", .kind = CALLS_LOST, .peer = 7);
    step("fail 3", .kind = CALLS_LOST, .peer = 8);
    assert_int_equal(calls_waiting(&calls), 0);
}

static void a_lost_node_is_not_asked_at_once(void **unused)
{
    (void)unused;
    add_peer(7, 4);
    comes(1, "run 1");
    comes(2, "run 2");
    comes(3, "send 3 to 7");
    step("", .kind = CALLS_LOST, .peer = 7); /* the members have not heard of it yet */
    ends(1, "run 3");
    comes(4, "");
    passes(CALLS_LOST_MS, "send 4 to 7");
}

static void a_node_that_fails_a_call_is_as_a_lost_one(void **unused)
{
    (void)unused;
    comes(1, "run 1");
    step("run 1", .kind = CALLS_ENDED, .id = 1, .how = CALLS_FAILED);
    step("fail 1", .kind = CALLS_ENDED, .id = 1, .how = CALLS_FAILED);
    assert_int_equal(calls_running(&calls), 0);
}

static void a_silent_peer_is_waited_for_no_longer_than_a_call_may_take(void **unused)
{
    (void)unused;
    add_peer(7, 4);
    comes(1, "run 1");
    comes(2, "run 2");
    comes(3, "send 3 to 7");
    assert_int_equal(calls_deadline(&calls), now_ms + 1000 + CALLS_SLACK_MS);
    peer_count = 0;
    passes(1000 + CALLS_SLACK_MS, "stop 3 to 7");
    ends(1, "run 3");
    returns(3, CALLS_DONE, "");
}

static void what_nobody_waits_for_is_stopped(void **unused)
{
    (void)unused;
    add_peer(7, 1);
    comes(1, "run 1");
    comes(2, "run 2");
    comes(3, "send 3 to 7");
    comes(4, "");
    step("stop 3 to 7, send 4 to 7", .kind = CALLS_ABANDONED, .id = 3);
    comes(5, "");
    step("", .kind = CALLS_ABANDONED, .id = 5);
    step("stop 1", .kind = CALLS_ABANDONED, .id = 1);
    assert_int_equal(calls_running(&calls), 2); /* until it has ended */
    ends(1, "");
    assert_int_equal(calls_running(&calls), 1);
}

static void a_peers_call_runs_at_once_or_not_at_all(void **unused)
{
    (void)unused;
    add_peer(7, 4);
    add_peer(8, 4);
    step("run 1", .kind = CALLS_FROM_PEER, .id = 1, .peer = 7);
    step("run 2", .kind = CALLS_FROM_PEER, .id = 2, .peer = 8);
    step("refuse 3", .kind = CALLS_FROM_PEER, .id = 3, .peer = 7);
    step("stop 1", .kind = CALLS_LOST, .peer = 7);
    step("", .kind = CALLS_ENDED, .id = 1, .how = CALLS_FAILED);
    assert_int_equal(calls_running(&calls), 1);
}

/* Whatever happens, no more run than there are slots, and each call ends in one way. */
static void nothing_is_lost_or_runs_twice(void **unused)
{
    (void)unused;
    struct rand rand;
    enum { COUNT = 2000 };
    static int ended[COUNT + 1];
    static bool runs[COUNT + 1];
    uint64_t next = 1;
    rand_init(&rand, 7);
    add_peer(7, 2);
    add_peer(8, 1);
    for (unsigned i = 0; i < 20000; i++) {
        uint64_t id = 1 + rand_below(&rand, next);
        struct calls_event event = {.id = id, .limit_ms = 50, .peer = 7 + rand_below(&rand, 2)};
        now_ms += rand_below(&rand, 20);
        static const enum calls_event_kind kinds[] = {CALLS_NEW,      CALLS_ENDED,     CALLS_ENDED,
                                                      CALLS_RETURNED, CALLS_ABANDONED, CALLS_TICK,
                                                      CALLS_LOST};
        event.kind = kinds[rand_below(&rand, countof(kinds))];
        event.how =
            event.kind == CALLS_ENDED ? CALLS_DONE : (enum calls_outcome)rand_below(&rand, 3);
        if (event.kind == CALLS_NEW && next > COUNT)
            continue;
        if (event.kind == CALLS_NEW)
            event.id = next++;
        if (event.kind == CALLS_ENDED && event.id <= COUNT)
            runs[event.id] = false;
        (void)after(event);
        for (size_t e = 0; e < out.count; e++) {
            const struct calls_effect *effect = &out.effects[e];
            if (effect->kind == CALLS_RUN) {
                assert_false(runs[effect->id]);
                runs[effect->id] = true;
            }
            ended[effect->id] += effect->kind == CALLS_FAIL || effect->kind == CALLS_REFUSE;
            assert_true(ended[effect->id] < 2);
        }
        assert_true(calls_running(&calls) <= SLOTS);
        assert_true(calls_waiting(&calls) <= WAITING + 3);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(submitters_take_turns, begin, end),
        cmocka_unit_test_setup_teardown(calls_take_slots_in_order, begin, end),
        cmocka_unit_test_setup_teardown(too_many_that_wait_are_refused, begin, end),
        cmocka_unit_test_setup_teardown(what_finds_no_slot_here_goes_to_a_peer, begin, end),
        cmocka_unit_test_setup_teardown(the_less_busy_of_two_peers_is_chosen, begin, end),
        cmocka_unit_test_setup_teardown(a_busy_peer_is_left_alone_for_a_while, begin, end),
        cmocka_unit_test_setup_teardown(a_peer_that_was_busy_and_is_gone_wakes_nobody_for_ever,
                                        begin, end),
        cmocka_unit_test_setup_teardown(a_call_survives_one_lost_node, begin, end),
        cmocka_unit_test_setup_teardown(a_lost_node_is_not_asked_at_once, begin, end),
        cmocka_unit_test_setup_teardown(a_node_that_fails_a_call_is_as_a_lost_one, begin, end),
        cmocka_unit_test_setup_teardown(a_silent_peer_is_waited_for_no_longer_than_a_call_may_take,
                                        begin, end),
        cmocka_unit_test_setup_teardown(what_nobody_waits_for_is_stopped, begin, end),
        cmocka_unit_test_setup_teardown(a_peers_call_runs_at_once_or_not_at_all, begin, end),
        cmocka_unit_test_setup_teardown(nothing_is_lost_or_runs_twice, begin, end),
    };
    return cmocka_run_group_tests_name("calls", tests, NULL, NULL);
}
