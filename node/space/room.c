#include "node/space/room.h"

#include "proto/base/u64.h"

/* Of the whole disk; and at most, for a large one. */
#define WANTED_PART 8
#define WANTED_MOST (UINT64_C(2) << 30)
#define LEAST_PART  32
#define LEAST_MOST  (UINT64_C(256) << 20)

/* Where nothing can be given back, it is looked for less and less often. */
#define PAUSE_FIRST_MS 1000
#define PAUSE_MOST_MS  60000

uint64_t room_wanted(const struct room_disk *disk)
{
    return u64_min(disk->total_bytes / WANTED_PART, WANTED_MOST);
}

uint64_t room_least(const struct room_disk *disk)
{
    return u64_min(disk->total_bytes / LEAST_PART, LEAST_MOST);
}

/* Twice the least: else it would be short again at once. */
uint64_t room_lacking(const struct room_disk *disk)
{
    uint64_t enough = 2 * room_least(disk);
    return disk->free_bytes < enough ? enough - disk->free_bytes : 0;
}

bool room_has(struct room *self, const struct room_disk *disk, uint64_t bytes)
{
    if (disk->free_bytes >= room_least(disk) + bytes)
        return true;
    self->asked_bytes = u64_max(bytes, self->asked_bytes);
    self->next_ms = 0;
    return false;
}

uint64_t room_look(struct room *self, const struct room_disk *disk, uint64_t now_ms)
{
    uint64_t wanted = room_wanted(disk) + self->asked_bytes;
    self->is_short = self->is_short && room_lacking(disk) > 0;
    bool is_urgent = disk->free_bytes < room_least(disk) && !self->is_short;
    if (self->is_collecting || disk->free_bytes >= wanted || (now_ms < self->next_ms && !is_urgent))
        return 0;
    self->is_collecting = true;
    self->heard_bytes = self->asked_bytes;
    /* Somewhat more, so that it is enough for a while. */
    return wanted - disk->free_bytes + room_wanted(disk) / 2;
}

void room_collected(struct room *self, const struct room_disk *disk, uint64_t gone_bytes,
                    uint64_t now_ms)
{
    bool is_asked_more = self->asked_bytes > self->heard_bytes;
    self->is_collecting = false;
    if (!is_asked_more)
        self->asked_bytes = 0;
    self->is_short =
        disk->free_bytes < room_least(disk) || (self->is_short && room_lacking(disk) > 0);
    if (gone_bytes > 0)
        self->pause_ms = PAUSE_FIRST_MS;
    else
        self->pause_ms =
            self->pause_ms ? u64_min(self->pause_ms * 2, PAUSE_MOST_MS) : PAUSE_FIRST_MS;
    self->next_ms = is_asked_more ? 0 : now_ms + self->pause_ms;
}
