#include "proto/base/periods.h"

#include "proto/base/u64.h"

#include <string.h>

struct periods periods_of(const struct period *items, size_t count)
{
    struct periods self = {0};
    for (; self.count < count && self.count < PERIODS_MAX; self.count++)
        self.items[self.count] = items[self.count];
    return self;
}

static uint32_t length_ms(const struct period *period)
{
    return period[1].from_ms - period->from_ms;
}

/* The first and the last period stay. Neighbours of one kind are joined. */
static void drop_shortest(struct periods *self)
{
    struct period *shortest = &self->items[1], *end = self->items + self->count;
    for (struct period *at = shortest; at + 1 < end; at++)
        if (length_ms(at) < length_ms(shortest))
            shortest = at;
    size_t dropped = shortest[-1].kind == shortest[1].kind ? 2 : 1;
    memmove(shortest, shortest + dropped, (size_t)(end - (shortest + dropped)) * sizeof *shortest);
    self->count -= dropped;
}

static bool ends_with(const struct periods *self, enum period_kind kind)
{
    return self->count > 0 && self->items[self->count - 1].kind == kind;
}

void periods_end(struct periods *self, uint64_t at_ms)
{
    if (self->count > 1 && !ends_with(self, PERIOD_RUNNING) &&
        at_ms < (uint64_t)self->items[self->count - 1].from_ms + PERIOD_MIN_MS)
        self->count--;
}

void periods_note(struct periods *self, enum period_kind kind, uint64_t at_ms)
{
    if (!ends_with(self, kind))
        periods_end(self, at_ms);
    if (ends_with(self, kind))
        return;
    if (self->count == PERIODS_MAX)
        drop_shortest(self);
    self->items[self->count++] =
        (struct period){(uint32_t)u64_min(at_ms, UINT32_MAX), (uint8_t)kind};
}
