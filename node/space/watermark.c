/* Two watermarks of free disk space. Below the target, an eviction begins. If it leaves less than
 * the minimum, the node is short of space and takes no work. */
#include "node/space/watermark.h"

#include "proto/base/u64.h"

/* Each watermark is a fraction of the disk's size, with a cap for large disks. */
#define TARGET_DIVISOR    8
#define TARGET_MAX_BYTES  (UINT64_C(2) << 30)
#define MINIMUM_DIVISOR   32
#define MINIMUM_MAX_BYTES (UINT64_C(256) << 20)

/* The pause between evictions doubles while they free nothing. */
#define PAUSE_FIRST_MS 1000
#define PAUSE_MAX_MS   60000

uint64_t watermark_target(const struct disk_space *disk)
{
    return u64_min(disk->total_bytes / TARGET_DIVISOR, TARGET_MAX_BYTES);
}

uint64_t watermark_minimum(const struct disk_space *disk)
{
    return u64_min(disk->total_bytes / MINIMUM_DIVISOR, MINIMUM_MAX_BYTES);
}

/* Recovery needs twice the minimum, or the node would be short again at once. */
static bool is_short(const struct watermark *self, const struct disk_space *disk)
{
    return disk->free_bytes < (self->is_short ? 2 : 1) * watermark_minimum(disk);
}

uint64_t watermark_deficit(const struct watermark *self, const struct disk_space *disk)
{
    uint64_t minimum = watermark_minimum(disk);
    uint64_t enough = minimum + (is_short(self, disk) ? minimum : self->requested_at_start);
    return disk->free_bytes < enough ? enough - disk->free_bytes : 0;
}

bool watermark_request(struct watermark *self, const struct disk_space *disk, uint64_t bytes)
{
    if (disk->free_bytes >= watermark_minimum(disk) + bytes)
        return true;
    self->requested_bytes = u64_max(bytes, self->requested_bytes);
    self->next_ms = 0;
    return false;
}

uint64_t watermark_check(struct watermark *self, const struct disk_space *disk, uint64_t now_ms)
{
    uint64_t target = watermark_target(disk) + self->requested_bytes;
    self->is_short = self->is_short && is_short(self, disk);
    bool is_urgent = disk->free_bytes < watermark_minimum(disk) && !self->is_short;
    if (self->is_evicting || disk->free_bytes >= target || (now_ms < self->next_ms && !is_urgent))
        return 0;
    self->is_evicting = true;
    self->requested_at_start = self->requested_bytes;
    /* Evict beyond the target, so that the space lasts for a while. */
    self->missing_bytes = target - disk->free_bytes + watermark_target(disk) / 2;
    return self->missing_bytes;
}

void watermark_end_eviction(struct watermark *self, const struct disk_space *disk,
                            uint64_t freed_bytes, uint64_t now_ms)
{
    bool has_new_request = self->requested_bytes > self->requested_at_start;
    self->is_evicting = false;
    self->missing_bytes = 0;
    if (!has_new_request)
        self->requested_bytes = 0;
    self->is_short = is_short(self, disk);
    if (freed_bytes > 0)
        self->pause_ms = PAUSE_FIRST_MS;
    else
        self->pause_ms =
            self->pause_ms ? u64_min(self->pause_ms * 2, PAUSE_MAX_MS) : PAUSE_FIRST_MS;
    self->next_ms = has_new_request ? 0 : now_ms + self->pause_ms;
}
