/* log_queue: the lines of the log that wait for its reader, oldest first. Pure, and without a lock.
 *
 * A line that does not fit is dropped, and so are all later lines until half of the queue is free.
 * A stall therefore leaves one gap, and the count of dropped lines can stand exactly there. */
#ifndef BASE_LOG_QUEUE_H
#define BASE_LOG_QUEUE_H

#include <stddef.h>
#include <stdint.h>

#define LOG_QUEUE_BYTES ((size_t)1 << 20)

struct log_entry {
    struct log_entry *next;
    int fd; /* its destination */
    size_t len;
    char text[] __attribute__((counted_by(len)));
};

/* Zeros are an empty queue. */
struct log_queue {
    struct log_entry *first, *last;
    size_t bytes; /* of the texts */
    uint64_t dropped;
};

/* Appends a copy of `text`, or counts it as dropped. */
void log_queue_push(struct log_queue *self, int fd, const char *text, size_t len);

/* Frees the first entry, which must exist. If that ends a gap, returns the number of lines in the
 * gap, which the caller reports with its next push. Otherwise returns 0. */
uint64_t log_queue_pop(struct log_queue *self);

#endif
