/* attempts: limits the rate of password guesses for the log-in routes. Pure.
 *
 * Failures are counted for each user name, whether or not it exists. After ATTEMPTS_MAX failures,
 * that name is locked until a minute has passed since the first of them. */
#ifndef NODE_APPS_ACCOUNTS_ATTEMPTS_H
#define NODE_APPS_ACCOUNTS_ATTEMPTS_H

#include <stdint.h>

#define ATTEMPTS_MAX       10
#define ATTEMPTS_BUCKETS   4096
#define ATTEMPTS_WINDOW_MS 60000

struct attempts {
    uint64_t seed; /* random, so that an attacker cannot choose names that share a bucket */
    struct attempt {
        uint64_t name; /* its hash; 0: free */
        uint64_t since_ms;
        unsigned failed;
    } buckets[ATTEMPTS_BUCKETS];
};

/* How long the name must wait before it may try again; 0: not at all. */
uint64_t attempts_wait_ms(const struct attempts *self, const char *name, uint64_t now_ms);

/* Counts a failed log-in. */
void attempts_add(struct attempts *self, const char *name, uint64_t now_ms);

/* Forgets the name's failures, after a successful log-in. */
void attempts_clear(struct attempts *self, const char *name);

#endif
