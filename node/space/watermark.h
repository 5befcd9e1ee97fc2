/* watermark: when a disk needs some of its room back, and when a node stops to take work for want
 * of it.
 *
 *            below `wanted`: what nobody needs goes      nothing more goes, and below `least`
 *   enough ───────────────────────────────────> enough ─────────────────────────────────────> short
 *      ^                                                                                        │
 *      └──────────────────────────── twice `least` is free again ───────────────────────────────┘
 *
 * Pure: it is told how full the disk is and what came of the last time. */
#ifndef NODE_SPACE_WATERMARK_H
#define NODE_SPACE_WATERMARK_H

#include <stdbool.h>
#include <stdint.h>

struct disk_space {
    uint64_t total_bytes;
    uint64_t free_bytes; /* for this user */
};

/* How much is to be free, by the size of the disk. */
uint64_t watermark_target(const struct disk_space *disk);
uint64_t watermark_minimum(const struct disk_space *disk); /* below it no more is taken in */

/* What is lacking for a node that is short to take work again. */
uint64_t watermark_deficit(const struct disk_space *disk);

struct watermark {
    uint64_t requested_bytes;    /* somebody has need of so much, beside what is wanted */
    uint64_t requested_at_start; /* that was known of it when the last collection began */
    uint64_t next_ms;            /* not before that again */
    uint64_t pause_ms;
    bool is_evicting;
    bool is_short;
};

/* Says whether so much fits; else watermark_check() sees to it. */
bool watermark_request(struct watermark *self, const struct disk_space *disk, uint64_t bytes);

/* Returns how much is to be given back now, 0 for nothing: then watermark_end_eviction() is called
 * when that is done. */
uint64_t watermark_check(struct watermark *self, const struct disk_space *disk, uint64_t now_ms);

/* `gone_bytes`: what was given back. What was asked for meanwhile is still to be seen to:
 * `asked_bytes` stays, and watermark_check() does so at once. */
void watermark_end_eviction(struct watermark *self, const struct disk_space *disk,
                            uint64_t freed_bytes, uint64_t now_ms);

#endif
