#include "proto/base/log_queue.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static void lines_keep_their_order(void **unused)
{
    (void)unused;
    struct log_queue queue = {0};
    for (int round = 0; round < 2; round++) {
        log_queue_push(&queue, 1, "one", 3);
        log_queue_push(&queue, 2, "three", 5);
        assert_memory_equal(queue.first->text, "one", 3);
        assert_int_equal(log_queue_pop(&queue), 0);
        assert_int_equal(queue.first->fd, 2);
        assert_int_equal(queue.first->len, 5);
        assert_int_equal(log_queue_pop(&queue), 0);
        assert_null(queue.first);
    }
}

static void a_stall_leaves_one_gap(void **unused)
{
    (void)unused;
    static const char quarter[LOG_QUEUE_BYTES / 4] = {0};
    struct log_queue queue = {0};
    for (int i = 0; i < 6; i++)
        log_queue_push(&queue, 2, quarter, sizeof quarter);
    assert_int_equal(queue.bytes, LOG_QUEUE_BYTES);
    assert_int_equal(log_queue_pop(&queue), 0);
    log_queue_push(&queue, 2, "x", 1); /* It would fit, but the gap is still open. */
    assert_int_equal(log_queue_pop(&queue), 3);
    log_queue_push(&queue, 2, "y", 1);
    assert_int_equal(queue.last->text[0], 'y');
    while (queue.first)
        assert_int_equal(log_queue_pop(&queue), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lines_keep_their_order),
        cmocka_unit_test(a_stall_leaves_one_gap),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
