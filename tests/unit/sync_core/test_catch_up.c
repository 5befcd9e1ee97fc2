/* When a node that has started may serve. */
#include "node/sync/catch_up.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define HOUR_MS 3600000

static const struct catch_up_config empty = {.is_empty = true};
static const struct catch_up_config with_data = {.remembers_peers = true};

static struct catch_up *machine;
static enum catch_up_joins joins;
static uint64_t now_ms;
static unsigned effects[CATCH_UP_CHANGED + 1];

static void tell(struct catch_up_event event)
{
    event.now_ms = now_ms;
    effects[catch_up_step(machine, &event)]++;
}

/* Ticks now, at each deadline and at the end. */
static enum catch_up_state after(uint64_t ms)
{
    for (uint64_t end_ms = now_ms + ms;;) {
        tell((struct catch_up_event){.kind = CATCH_UP_TICK, .joins = joins});
        if (now_ms == end_ms)
            return catch_up_state(machine);
        now_ms = catch_up_deadline(machine) < end_ms ? catch_up_deadline(machine) : end_ms;
    }
}

static void start(const struct catch_up_config *config, enum catch_up_joins answers)
{
    catch_up_free(machine);
    machine = catch_up_new(config, now_ms);
    joins = answers;
    effects[CATCH_UP_RETRY] = effects[CATCH_UP_CHANGED] = 0;
}

static void see(uint64_t peer, bool is_live)
{
    tell((struct catch_up_event){.kind = CATCH_UP_PEER, .peer = peer, .is_live = is_live});
}

static void finish(uint64_t peer, enum wire_store store)
{
    see(peer, true);
    tell((struct catch_up_event){.kind = CATCH_UP_ROUND, .peer = peer, .store = store});
}

static enum catch_up_state copy_for_a_minute(uint64_t peer)
{
    for (int i = 0; i < 60; i++) {
        tell((struct catch_up_event){.kind = CATCH_UP_COPIED, .peer = peer});
        after(1000);
    }
    return after(0);
}

static void a_node_that_knows_only_itself_is_released(void **unused)
{
    (void)unused;
    start(&empty, CATCH_UP_JOINS_SELF);
    assert_int_equal(after(0), CATCH_UP_DONE);
    start(&with_data, CATCH_UP_JOINS_SELF);
    assert_int_equal(after(1000), CATCH_UP_WAITING);
}

static void allow_single_waits_only_for_a_peer_that_it_reaches(void **unused)
{
    (void)unused;
    const struct catch_up_config single = {.allow_single = true, .remembers_peers = true};
    start(&single, CATCH_UP_JOINS_SILENT);
    assert_int_equal(after(CATCH_UP_GRACE_MS), CATCH_UP_DONE);
    start(&single, CATCH_UP_JOINS_ANSWERED);
    see(1, true);
    assert_int_equal(after(1000), CATCH_UP_WAITING);
}

static void every_live_peer_needs_one_round(void **unused)
{
    (void)unused;
    start(&empty, CATCH_UP_JOINS_ANSWERED);
    see(2, true);
    see(3, true);
    finish(1, WIRE_STORE_FILLED);
    assert_true(catch_up_needs(machine, 2) && !catch_up_needs(machine, 1));
    finish(2, WIRE_STORE_SEARCHING);
    assert_int_equal(after(0), CATCH_UP_WAITING);
    see(3, false);
    assert_int_equal(after(0), CATCH_UP_DONE);
    see(4, true);
    assert_int_equal(after(HOUR_MS), CATCH_UP_DONE);
    assert_int_equal(effects[CATCH_UP_CHANGED], 1);
}

static void a_silent_address_gets_a_moment(void **unused)
{
    (void)unused;
    start(&with_data, CATCH_UP_JOINS_SILENT);
    finish(1, WIRE_STORE_SEARCHING);
    assert_int_equal(after(CATCH_UP_GRACE_MS - 1), CATCH_UP_WAITING);
    assert_int_equal(after(1), CATCH_UP_DONE);
}

static void a_lonely_node_with_data_is_stale_until_a_peer_returns(void **unused)
{
    (void)unused;
    start(&with_data, CATCH_UP_JOINS_SILENT);
    assert_int_equal(after(CATCH_UP_ALONE_MS - 1), CATCH_UP_WAITING);
    assert_int_equal(after(1), CATCH_UP_STALE);
    see(1, true);
    assert_int_equal(after(0), CATCH_UP_STALE);
    finish(1, WIRE_STORE_FILLED);
    assert_int_equal(after(0), CATCH_UP_DONE);
}

static void only_progress_of_an_unfinished_round_extends_the_wait(void **unused)
{
    (void)unused;
    start(&with_data, CATCH_UP_JOINS_ANSWERED);
    finish(1, WIRE_STORE_FILLED);
    see(2, true);
    assert_int_equal(copy_for_a_minute(2), CATCH_UP_WAITING);
    assert_int_equal(copy_for_a_minute(1), CATCH_UP_STALE);
}

static void an_empty_node_waits_for_a_whole_copy(void **unused)
{
    (void)unused;
    start(&empty, CATCH_UP_JOINS_SILENT);
    assert_int_equal(after(HOUR_MS), CATCH_UP_WAITING);
    assert_in_range(effects[CATCH_UP_RETRY], 3600, 3610);
    see(1, true);
    copy_for_a_minute(1);
    assert_int_equal(after(HOUR_MS), CATCH_UP_WAITING);
    see(1, false);
    assert_int_equal(after(HOUR_MS), CATCH_UP_WAITING);
    assert_int_equal(catch_up_store(machine), WIRE_STORE_SEARCHING);
}

static void empty_nodes_found_a_mesh_when_none_misses_an_address(void **unused)
{
    (void)unused;
    start(&empty, CATCH_UP_JOINS_ANSWERED);
    finish(1, WIRE_STORE_SEARCHING);
    assert_int_equal(after(1000), CATCH_UP_WAITING);
    assert_int_equal(catch_up_store(machine), WIRE_STORE_FOUNDING);
    assert_true(catch_up_needs(machine, 1));
    finish(1, WIRE_STORE_FOUNDING);
    assert_int_equal(after(0), CATCH_UP_DONE);
    assert_int_equal(catch_up_store(machine), WIRE_STORE_FILLED);
}

static void empty_nodes_that_miss_a_node_become_stale(void **unused)
{
    (void)unused;
    for (int has_died = 0; has_died < 2; has_died++) {
        start(&empty, has_died ? CATCH_UP_JOINS_ANSWERED : CATCH_UP_JOINS_SILENT);
        finish(1, WIRE_STORE_FOUNDING);
        if (has_died)
            see(2, false);
        assert_int_equal(after(CATCH_UP_EMPTY_MS - 1), CATCH_UP_WAITING);
        assert_int_equal(after(1), CATCH_UP_STALE);
        assert_int_equal(catch_up_store(machine), WIRE_STORE_SEARCHING);
    }
    tell((struct catch_up_event){.kind = CATCH_UP_RETIRED, .peer = 2});
    assert_int_equal(after(0), CATCH_UP_DONE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_node_that_knows_only_itself_is_released),
        cmocka_unit_test(allow_single_waits_only_for_a_peer_that_it_reaches),
        cmocka_unit_test(every_live_peer_needs_one_round),
        cmocka_unit_test(a_silent_address_gets_a_moment),
        cmocka_unit_test(a_lonely_node_with_data_is_stale_until_a_peer_returns),
        cmocka_unit_test(only_progress_of_an_unfinished_round_extends_the_wait),
        cmocka_unit_test(an_empty_node_waits_for_a_whole_copy),
        cmocka_unit_test(empty_nodes_found_a_mesh_when_none_misses_an_address),
        cmocka_unit_test(empty_nodes_that_miss_a_node_become_stale),
    };
    int failed = cmocka_run_group_tests_name("catch up", tests, NULL, NULL);
    catch_up_free(machine);
    return failed;
}
