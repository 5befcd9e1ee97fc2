/* watermark: decides when a node evicts files, and when it stops taking work for lack of disk
 * space. Pure: space.c measures the disk and does the evicting.
 *
 * There are two watermarks of free space. Below the target, files that are not needed are evicted.
 * If the free space is still below the minimum afterwards, the node is short of space and takes no
 * work, until twice the minimum is free again. */
#ifndef NODE_SPACE_WATERMARK_H
#define NODE_SPACE_WATERMARK_H

#include <stdint.h>

struct disk_space {
    uint64_t total_bytes;
    uint64_t free_bytes; /* available to this user */
};

/* Return the two watermarks in bytes. They depend on the size of the disk. */
uint64_t watermark_target(const struct disk_space *disk);
uint64_t watermark_minimum(const struct disk_space *disk);

struct watermark {
    uint64_t requested_bytes;    /* the largest request that did not fit; it raises the target */
    uint64_t requested_at_start; /* `requested_bytes` when the last eviction began */
    uint64_t next_ms;            /* the earliest time for the next eviction, unless it is urgent */
    uint64_t missing_bytes;      /* the space that the current eviction should free; else 0 */
    uint64_t pause_ms;
    bool is_evicting;
    bool is_short;
};

/* Says whether `bytes` fit above the minimum. If not, the next watermark_check() evicts for
 * them. */
bool watermark_request(struct watermark *self, const struct disk_space *disk, uint64_t bytes);

/* Returns the number of bytes to evict now. Unless that is 0, call watermark_end_eviction()
 * afterwards. */
uint64_t watermark_check(struct watermark *self, const struct disk_space *disk, uint64_t now_ms);

/* During an eviction, returns how many more bytes must be free for the node to take work again, or
 * else for the request that began the eviction. Returns 0 if nothing would be refused. */
uint64_t watermark_deficit(const struct watermark *self, const struct disk_space *disk);

/* Ends an eviction, and decides whether the node is short of space. A larger request that has
 * arrived meanwhile stays in `requested_bytes`, and the next watermark_check() serves it without a
 * pause. */
void watermark_end_eviction(struct watermark *self, const struct disk_space *disk,
                            uint64_t freed_bytes, uint64_t now_ms);

#endif
