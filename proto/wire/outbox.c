/* The lists of all messages share one buffer, which may move as it grows. So a message records only
 * the offset of its list, and outbox_close() turns the offsets into pointers. */
#include "proto/wire/outbox.h"

#include "proto/base/mem.h"

#include <stdlib.h>

#define ALIGN 8 /* The alignment of each list in the buffer, in bytes. */

void outbox_fini(struct outbox *self)
{
    free(self->list);
    buf_fini(&self->items);
    *self = (struct outbox){0};
}

void outbox_clear(struct outbox *self)
{
    self->count = 0;
    buf_clear(&self->items);
}

struct wire_msg *outbox_add(struct outbox *self, uint64_t to, enum wire_kind kind)
{
    static const char zeros[ALIGN];
    buf_append(&self->items, zeros, -self->items.len % ALIGN);
    self->list = mem_grow(self->list, &self->capacity, self->count + 1, sizeof *self->list);
    struct outbox_msg *added = &self->list[self->count++];
    *added = (struct outbox_msg){.to = to, .msg.kind = kind, .items_at = self->items.len};
    return &added->msg;
}

void outbox_add_item(struct outbox *self, const void *item, size_t size)
{
    buf_append(&self->items, item, size);
    self->list[self->count - 1].item_count++;
}

void outbox_close(struct outbox *self)
{
    for (size_t i = 0; i < self->count; i++) {
        struct outbox_msg *at = &self->list[i];
        const void *items = at->item_count ? self->items.data + at->items_at : NULL;
        switch ((int)at->msg.kind) {
        case WIRE_CLAIM:
            at->msg.claim.ready = items;
            at->msg.claim.ready_count = at->item_count;
            break;
        case WIRE_ASSIGN:
            at->msg.assign.work = items;
            at->msg.assign.work_count = at->item_count;
            break;
        case WIRE_REFUSE:
            at->msg.refuse.work = items;
            at->msg.refuse.work_count = at->item_count;
            break;
        case WIRE_CANCEL:
            at->msg.cancel.work = items;
            at->msg.cancel.work_count = at->item_count;
            break;
        case WIRE_BEAT:
            at->msg.beat.running = items;
            at->msg.beat.running_count = at->item_count;
            break;
        default:
            break;
        }
    }
}
