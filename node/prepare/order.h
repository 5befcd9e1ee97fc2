/* order: chooses the next stage of a preparation, which makes a project runnable on this node. The
 * driver (prepare.c) reports each result here and gets its next move. Pure.
 *
 * Each stage is a row of stages.tbl, and runs once for each of its items, such as
 * services. Most stages have one item, and a stage without items is skipped. The first half of
 * the stages reads the project and installs packages. The second half waits until the caller lends
 * it one of the node's slots for tests. */
#ifndef NODE_PREPARE_ORDER_H
#define NODE_PREPARE_ORDER_H

#include "proto/wire/work.h"

#include <stddef.h>

enum order_row {
#define STAGE(name, slot, remedy) ORDER_ROW_##name,
#include "node/prepare/stages.tbl"
#undef STAGE
    ORDER_ROWS
};

/* The slot (capacity for one sandboxed job) that a stage needs. */
enum order_slot {
    ORDER_SLOT_NONE,   /* the stage starts no job, and may wait for minutes */
    ORDER_SLOT_QUEUED, /* a slot reserved for preparations; one at a time for each tree */
    ORDER_SLOT_LENT,   /* the slot for tests that the caller passes to prepare_modules() */
};

/* The response to a fault of the node. A preparation gets each remedy once. */
enum order_remedy {
    ORDER_REMEDY_NONE,
    ORDER_REMEDY_RESTART, /* after STAGE_BROKEN, the preparation starts over */
    ORDER_REMEDY_REPEAT,  /* after a lost job, the item runs again */
};

/* The result of one item. */
enum stage_result {
    STAGE_PENDING, /* an operation has started (operation.h) */
    STAGE_DONE,    /* also after a failure that only costs a note */
    STAGE_AGAIN,   /* the stage wants another attempt, and limits their number itself */
    STAGE_REVISED, /* the project must be described again; it limits how often that happens */
    STAGE_LOST,    /* its job was lost; only if order_may_repeat() */
    STAGE_FAILED,  /* the project's fault */
    STAGE_BROKEN,  /* the fault of the node or the mesh */
};

enum order_move {
    ORDER_RUN,     /* run the item that `struct order` now names */
    ORDER_REVISE,  /* discard the results so far, and run the first stage */
    ORDER_RESTART, /* as ORDER_REVISE, after a pause */
    ORDER_END,     /* the current half is complete */
    ORDER_FAIL,
};

/* The position of a preparation. Zeroed, it is at the first stage, which always has one item. */
struct order {
    enum order_row row;
    size_t item;
    unsigned attempt; /* how often this item has returned STAGE_AGAIN */
    bool has_slot;    /* the second half has begun, so a revision runs through both halves */
    bool was_restarted;
    bool was_repeated;
};

/* The number of items in each row, as far as the stages so far have determined it. */
struct order_items {
    size_t counts[ORDER_ROWS];
};

/* Takes the result of the current item, which is not STAGE_PENDING, and advances `self`. */
enum order_move order_next(struct order *self, const struct order_items *items,
                           enum stage_result result);

/* Moves to the first item of the second half, which must have one. */
void order_begin_second_half(struct order *self, const struct order_items *items);

/* Returns the kind of slot that the current stage needs. */
enum order_slot order_slot(const struct order *self);

/* Returns the step that users see during the current stage. */
enum work_step order_step(const struct order *self);

/* Says whether the current item runs again if its job is lost. */
bool order_may_repeat(const struct order *self);

#endif
