/* Steps through the stages of a preparation. Each row of stages.tbl is a stage, which runs once for
 * each of its items. The rows of the second half are passed over until the preparation has been
 * lent a slot for tests. A row's remedy is its response to a fault of the node, and each remedy is
 * applied at most once. */
#include "node/prepare/order.h"

#include <assert.h>

static const struct {
    enum order_slot slot;
    enum order_remedy remedy;
} rules[ORDER_ROWS] = {
#define STAGE(name, slot, remedy) {slot, remedy},
#include "node/prepare/stages.tbl"
#undef STAGE
};

static bool is_second_half(enum order_row row) { return rules[row].slot == ORDER_SLOT_LENT; }

static void move_to(struct order *self, enum order_row row, size_t item)
{
    self->row = row;
    self->item = item;
    self->attempt = 0;
}

/* Moves to the next item of the current stage. Returns false if there is none. */
static bool seek_item(struct order *self, const struct order_items *items)
{
    if (self->item + 1 >= items->counts[self->row])
        return false;
    move_to(self, self->row, self->item + 1);
    return true;
}

/* Moves to the first stage at or after `from` that can run. Returns false if there is none. */
static bool seek_row(struct order *self, const struct order_items *items, enum order_row from)
{
    for (enum order_row row = from; row < ORDER_ROWS; row++) {
        if (items->counts[row] > 0 && (self->has_slot || !is_second_half(row))) {
            move_to(self, row, 0);
            return true;
        }
    }
    return false;
}

enum order_move order_next(struct order *self, const struct order_items *items,
                           enum stage_result result)
{
    assert(self->row < ORDER_ROWS);
    assert(result != STAGE_PENDING);
    switch (result) {
    case STAGE_DONE:
        if (seek_item(self, items))
            return ORDER_RUN;
        return seek_row(self, items, self->row + 1) ? ORDER_RUN : ORDER_END;
    case STAGE_AGAIN:
        self->attempt++;
        return ORDER_RUN;
    case STAGE_REVISED:
        move_to(self, 0, 0);
        return ORDER_REVISE;
    case STAGE_LOST:
        assert(order_may_repeat(self));
        self->was_repeated = true;
        return ORDER_RUN;
    case STAGE_BROKEN:
        if (rules[self->row].remedy != ORDER_REMEDY_RESTART || self->was_restarted)
            break;
        assert(!is_second_half(self->row));
        self->was_restarted = true;
        move_to(self, 0, 0);
        return ORDER_RESTART;
    case STAGE_PENDING:
    case STAGE_FAILED:
        break;
    }
    return ORDER_FAIL;
}

void order_begin_second_half(struct order *self, const struct order_items *items)
{
    enum order_row first = 0;
    while (!is_second_half(first))
        first++;
    self->has_slot = true;
    bool has_item = seek_row(self, items, first);
    assert(has_item);
}

enum order_slot order_slot(const struct order *self)
{
    assert(self->row < ORDER_ROWS);
    return rules[self->row].slot;
}

bool order_may_repeat(const struct order *self)
{
    assert(self->row < ORDER_ROWS);
    return rules[self->row].remedy == ORDER_REMEDY_REPEAT && !self->was_repeated;
}

enum work_step order_step(const struct order *self)
{
    if (self->row < ORDER_ROW_python)
        return WORK_NO_STEP;
    if (self->row <= ORDER_ROW_build_packages)
        return WORK_INSTALLING;
    bool is_collecting = self->row >= ORDER_ROW_static && self->row <= ORDER_ROW_imports;
    return is_collecting ? WORK_COLLECTING : WORK_BUILDING;
}
