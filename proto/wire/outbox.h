/* outbox: collects the messages that a state machine emits in one step, and owns the
 * variable-length lists in them. The queue and the agent of loadbalance/ fill it, and the mesh
 * sends the messages. */
#ifndef WIRE_OUTBOX_H
#define WIRE_OUTBOX_H

#include "proto/base/buf.h"
#include "proto/wire/message.h"

struct outbox_msg {
    uint64_t to; /* The receiver's id, or OUTBOX_ALL for gossip to all nodes. */
    struct wire_msg msg;
    size_t items_at;
    size_t item_count;
};

#define OUTBOX_ALL 0

/* A zeroed outbox is empty. Its messages are valid until the next outbox_clear(). */
struct outbox {
    struct outbox_msg *list;
    size_t count;
    size_t capacity;
    struct buf items;
};

void outbox_fini(struct outbox *self);
void outbox_clear(struct outbox *self);

/* Adds a zeroed message of this kind for the caller to fill in. The pointer is valid until the next
 * message is added. */
struct wire_msg *outbox_add(struct outbox *self, uint64_t to, enum wire_kind kind);

/* Adds an item to the list of the last message: a CLAIM's `ready`, an ASSIGN's, REFUSE's or
 * CANCEL's `work`, a BEAT's `running`. Copies `size` bytes, that of one item. */
void outbox_add_item(struct outbox *self, const void *item, size_t size);

/* Points each message to its list. Call after the last addition, before the messages are read. */
void outbox_close(struct outbox *self);

#endif
