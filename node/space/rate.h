/* rate: limits how fast the sweep, the daily verification of all stored files, reads. The numbers
 * keep it at a few percent of one core. */
#ifndef NODE_SPACE_RATE_H
#define NODE_SPACE_RATE_H

#include <stdint.h>
#include <sys/time.h>

#define RATE_BYTES_PER_S   (8u << 20)
#define RATE_FILE_BYTES    (64u << 10) /* the cost of opening a file */
#define RATE_RESULT_FACTOR 16          /* decoding a result is slower than hashing a blob */

/* Returns the pause after a file of this size. */
static inline struct timeval rate_pause(uint64_t bytes, bool is_result)
{
    uint64_t cost = RATE_FILE_BYTES + bytes * (is_result ? RATE_RESULT_FACTOR : 1);
    uint64_t rest_us = cost % RATE_BYTES_PER_S * 1000000 / RATE_BYTES_PER_S;
    return (struct timeval){.tv_sec = (time_t)(cost / RATE_BYTES_PER_S),
                            .tv_usec = (suseconds_t)rest_us};
}

#endif
