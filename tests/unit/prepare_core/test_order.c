#include "node/prepare/order.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>

#include <cmocka.h>

static const struct order_items items = {{[ORDER_ROW_unpack] = 1,
                                          [ORDER_ROW_packages] = 2,
                                          [ORDER_ROW_setup] = 2,
                                          [ORDER_ROW_collect] = 1}};

static void expect_run(struct order *order, enum stage_result result, enum order_row row,
                       size_t item)
{
    assert_int_equal(order_next(order, &items, result), ORDER_RUN);
    assert_int_equal(order->row, row);
    assert_int_equal(order->item, item);
}

static void test_the_second_half_comes_last(void **state)
{
    (void)state;
    for (enum order_row row = 0; row + 1 < ORDER_ROWS; row++)
        if (order_slot(&(struct order){.row = row}) == ORDER_SLOT_LENT)
            assert_int_equal(order_slot(&(struct order){.row = row + 1}), ORDER_SLOT_LENT);
}

static void test_all_stages_share_one_restart(void **state)
{
    (void)state;
    struct order order = {.row = ORDER_ROW_packages, .item = 1};
    assert_int_equal(order_next(&order, &items, STAGE_BROKEN), ORDER_RESTART);
    assert_true(order.row == ORDER_ROW_unpack && order.item == 0);
    assert_int_equal(order_next(&order, &items, STAGE_BROKEN), ORDER_FAIL);
}

static void test_all_stages_share_one_repetition(void **state)
{
    (void)state;
    struct order order = {.row = ORDER_ROW_packages, .item = 1};
    assert_int_equal(order_next(&order, &items, STAGE_DONE), ORDER_END);
    order_begin_second_half(&order, &items);
    expect_run(&order, STAGE_LOST, ORDER_ROW_setup, 0);
    expect_run(&order, STAGE_DONE, ORDER_ROW_setup, 1);
    expect_run(&order, STAGE_DONE, ORDER_ROW_collect, 0);
    assert_false(order_may_repeat(&order));
    assert_int_equal(order_next(&order, &items, STAGE_DONE), ORDER_END);
}

static void test_a_revision_runs_to_the_end_of_its_half(void **state)
{
    (void)state;
    struct order order = {.row = ORDER_ROW_packages};
    for (int half = 0; half < 2; half++) {
        assert_int_equal(order_next(&order, &items, STAGE_REVISED), ORDER_REVISE);
        expect_run(&order, STAGE_DONE, ORDER_ROW_packages, 0);
        expect_run(&order, STAGE_DONE, ORDER_ROW_packages, 1);
        assert_int_equal(order_next(&order, &items, STAGE_DONE), half ? ORDER_RUN : ORDER_END);
        order_begin_second_half(&order, &items);
    }
    assert_false(order.was_restarted);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_the_second_half_comes_last),
        cmocka_unit_test(test_all_stages_share_one_restart),
        cmocka_unit_test(test_all_stages_share_one_repetition),
        cmocka_unit_test(test_a_revision_runs_to_the_end_of_its_half),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
