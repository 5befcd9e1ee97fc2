#include "node/submit/unpack_queue.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

#define UPLOADS 300

struct crowd {
    struct unpack_queue queue;
    struct unpack_entry uploads[UPLOADS];
    struct unpack_entry *begun[2 * UPLOADS];
    size_t begun_count;
};

static struct crowd crowd;

static void on_begin(void *arg) { crowd.begun[crowd.begun_count++] = arg; }

/* One that cannot start gives its place up at once. */
static void on_failure(void *arg)
{
    on_begin(arg);
    unpack_queue_leave(&crowd.queue, arg);
}

static void gather(unsigned count)
{
    crowd = (struct crowd){.queue = {.limit = count}};
    for (size_t i = 0; i < UPLOADS; i++)
        crowd.uploads[i] =
            (struct unpack_entry){.begin = on_begin, .arg = &crowd.uploads[i], .bytes = 1000};
}

static void enter(size_t i) { unpack_queue_enter(&crowd.queue, &crowd.uploads[i]); }

static void all_get_their_turn_in_order(void **unused)
{
    (void)unused;
    gather(3);
    for (size_t i = 0; i < UPLOADS; i++)
        enter(i);
    assert_int_equal(crowd.begun_count, 3);
    for (size_t i = 0; i < UPLOADS; i++) {
        assert_ptr_equal(crowd.begun[i], &crowd.uploads[i]);
        unpack_queue_finish(&crowd.queue, &crowd.uploads[i]);
        unpack_queue_leave(&crowd.queue, &crowd.uploads[i]);
    }
    assert_int_equal(crowd.begun_count, UPLOADS);
    assert_int_equal(crowd.queue.unpacking + crowd.queue.ahead + crowd.queue.waiting, 0);
}

static void large_ones_leave_a_place_to_the_others(void **unused)
{
    (void)unused;
    gather(3);
    for (size_t i = 0; i < 4; i++)
        crowd.uploads[i].bytes = UNPACK_LARGE_BYTES;
    for (size_t i = 0; i < 6; i++)
        enter(i);
    assert_int_equal(crowd.begun_count, 3);
    assert_ptr_equal(crowd.begun[2], &crowd.uploads[4]);
    unpack_queue_finish(&crowd.queue, &crowd.uploads[4]);
    assert_ptr_equal(crowd.begun[3], &crowd.uploads[5]);
    unpack_queue_finish(&crowd.queue, &crowd.uploads[0]);
    assert_ptr_equal(crowd.begun[4], &crowd.uploads[2]);
}

static void what_is_on_its_way_to_the_replicas_is_limited(void **unused)
{
    (void)unused;
    gather(2);
    for (size_t i = 0; i < UPLOADS; i++)
        enter(i);
    for (size_t i = 0; i < crowd.begun_count; i++)
        unpack_queue_finish(&crowd.queue, crowd.begun[i]);
    assert_int_equal(crowd.begun_count, UNPACK_AHEAD);
    unpack_queue_leave(&crowd.queue, crowd.begun[0]);
    assert_int_equal(crowd.begun_count, UNPACK_AHEAD + 1);
}

static void who_leaves_makes_room(void **unused)
{
    (void)unused;
    gather(2);
    for (size_t i = 0; i < 5; i++)
        enter(i);
    unpack_queue_leave(&crowd.queue, &crowd.uploads[3]); /* it waits */
    unpack_queue_leave(&crowd.queue, &crowd.uploads[0]); /* it is being unpacked */
    unpack_queue_leave(&crowd.queue, &crowd.uploads[0]); /* it is in nothing */
    assert_int_equal(crowd.begun_count, 3);
    assert_ptr_equal(crowd.begun[2], &crowd.uploads[2]);
    unpack_queue_leave(&crowd.queue, &crowd.uploads[1]);
    assert_ptr_equal(crowd.begun[3], &crowd.uploads[4]);
    assert_int_equal(crowd.queue.waiting, 0);
}

static void one_that_cannot_start_holds_nobody_up(void **unused)
{
    (void)unused;
    gather(2);
    for (size_t i = 0; i < UPLOADS; i++)
        crowd.uploads[i].begin = i % 3 ? on_begin : on_failure;
    for (size_t i = 0; i < 9; i++)
        enter(i);
    while (crowd.queue.unpacking > 0)
        for (size_t i = 0; i < crowd.begun_count; i++)
            unpack_queue_leave(&crowd.queue, crowd.begun[i]);
    assert_int_equal(crowd.begun_count, 9);
}

static void nobody_begins_once_it_is_closed(void **unused)
{
    (void)unused;
    gather(2);
    for (size_t i = 0; i < 5; i++)
        enter(i);
    crowd.queue.limit = 0;
    for (size_t i = 0; i < 5; i++)
        unpack_queue_leave(&crowd.queue, &crowd.uploads[i]);
    assert_int_equal(crowd.begun_count, 2);
}

static void another_user_gets_a_further_place(void **unused)
{
    (void)unused;
    for (uint64_t bytes = 1; bytes <= UNPACK_LARGE_BYTES; bytes += UNPACK_LARGE_BYTES - 1) {
        gather(3);
        for (size_t i = 0; i < 12; i++) {
            crowd.uploads[i].submitter = i < 10 ? 1 : i;
            crowd.uploads[i].bytes = bytes;
            enter(i);
        }
        size_t own = bytes == 1 ? 3 : 2;
        assert_int_equal(crowd.begun_count, own + 1);
        assert_ptr_equal(crowd.begun[own], &crowd.uploads[10]);
        unpack_queue_leave(&crowd.queue, &crowd.uploads[0]);
        assert_int_equal(crowd.begun_count, own + 2);
        assert_ptr_equal(crowd.begun[own + 1], &crowd.uploads[11]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(all_get_their_turn_in_order),
        cmocka_unit_test(large_ones_leave_a_place_to_the_others),
        cmocka_unit_test(what_is_on_its_way_to_the_replicas_is_limited),
        cmocka_unit_test(who_leaves_makes_room),
        cmocka_unit_test(another_user_gets_a_further_place),
        cmocka_unit_test(one_that_cannot_start_holds_nobody_up),
        cmocka_unit_test(nobody_begins_once_it_is_closed),
    };
    return cmocka_run_group_tests_name("places", tests, NULL, NULL);
}
