#include "proto/wire/outbox.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void each_message_has_its_own_list(void **unused)
{
    (void)unused;
    struct outbox outbox = {0};
    static const uint32_t ready[] = {3, 5, 8};
    static const struct wire_running running = {.work = {.eval = 7, .m = 2}, .elapsed_ms = 9};
    outbox_add(&outbox, 1, WIRE_CLAIM)->claim.eid = 7;
    for (size_t i = 0; i < 3; i++)
        outbox_add_item(&outbox, &ready[i], sizeof ready[i]);
    outbox_add(&outbox, 2, WIRE_BEAT); /* its items need more alignment than three numbers leave */
    outbox_add_item(&outbox, &running, sizeof running);
    outbox_add(&outbox, OUTBOX_ALL, WIRE_WORK);
    outbox_close(&outbox);
    assert_int_equal(outbox.count, 3);
    const struct wire_claim *claim = &outbox.list[0].msg.claim;
    assert_int_equal(claim->eid, 7);
    assert_int_equal(claim->ready_count, 3);
    assert_memory_equal(claim->ready, ready, sizeof ready);
    const struct wire_beat *beat = &outbox.list[1].msg.beat;
    assert_int_equal(beat->running_count, 1);
    assert_int_equal((uintptr_t)beat->running % alignof(struct wire_running), 0);
    assert_int_equal(beat->running[0].work.m, 2);
    assert_int_equal(outbox.list[2].to, OUTBOX_ALL);
    outbox_fini(&outbox);
}

static void a_cleared_one_is_empty(void **unused)
{
    (void)unused;
    struct outbox outbox = {0};
    struct wire_ref ref = {.p = 1};
    outbox_add(&outbox, 1, WIRE_CANCEL);
    outbox_add_item(&outbox, &ref, sizeof ref);
    outbox_clear(&outbox);
    assert_int_equal(outbox.count, 0);
    outbox_add(&outbox, 1, WIRE_CANCEL);
    outbox_close(&outbox);
    assert_int_equal(outbox.list[0].msg.cancel.work_count, 0);
    assert_null(outbox.list[0].msg.cancel.work);
    outbox_fini(&outbox);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_message_has_its_own_list),
        cmocka_unit_test(a_cleared_one_is_empty),
    };
    return cmocka_run_group_tests_name("outbox", tests, NULL, NULL);
}
