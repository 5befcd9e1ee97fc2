/* attempts: how often somebody may guess a password. Pure.
 *
 * Failed log-ins are counted for each name, known or not. Who has failed too often waits until the
 * minute is over; of other names nothing changes. */
#ifndef NODE_APPS_ACCOUNTS_ATTEMPTS_H
#define NODE_APPS_ACCOUNTS_ATTEMPTS_H

#include <stdbool.h>
#include <stdint.h>

#define ATTEMPTS_MAX       10
#define ATTEMPTS_BUCKETS   4096
#define ATTEMPTS_WINDOW_MS 60000

struct attempts {
    uint64_t seed; /* by chance, so that nobody can choose names that share a place */
    struct attempt {
        uint64_t name; /* its hash; 0: free */
        uint64_t since_ms;
        unsigned failed;
    } buckets[ATTEMPTS_BUCKETS];
};

/* How long the name must wait before it may try again; 0: not at all. */
uint64_t attempts_wait_ms(const struct attempts *self, const char *name, uint64_t now_ms);

/* Counts a log-in before it is checked, so that many at once are no way around. */
void attempts_add(struct attempts *self, const char *name, uint64_t now_ms);

/* It was right: all is forgotten. */
void attempts_clear(struct attempts *self, const char *name);

#endif
