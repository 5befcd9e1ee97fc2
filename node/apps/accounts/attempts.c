#include "node/apps/accounts/attempts.h"

#include "proto/base/hash.h"

#include <string.h>

static uint64_t hash_of_name(const struct attempts *self, const char *name)
{
    uint64_t parts[] = {self->seed, hash_u64(name, strlen(name))};
    uint64_t hash = hash_u64(parts, sizeof parts);
    return hash ? hash : 1;
}

uint64_t attempts_wait_ms(const struct attempts *self, const char *name, uint64_t now_ms)
{
    uint64_t hash = hash_of_name(self, name);
    const struct attempt *at = &self->buckets[hash % ATTEMPTS_BUCKETS];
    uint64_t until_ms = at->since_ms + ATTEMPTS_WINDOW_MS;
    return at->name == hash && at->failed >= ATTEMPTS_MAX && until_ms > now_ms ? until_ms - now_ms
                                                                               : 0;
}

/* A name evicts any other name from its bucket, so no user is locked out for another's failures. */
void attempts_add(struct attempts *self, const char *name, uint64_t now_ms)
{
    uint64_t hash = hash_of_name(self, name);
    struct attempt *at = &self->buckets[hash % ATTEMPTS_BUCKETS];
    if (at->name != hash || at->since_ms + ATTEMPTS_WINDOW_MS <= now_ms)
        *at = (struct attempt){.name = hash, .since_ms = now_ms};
    at->failed++;
}

void attempts_clear(struct attempts *self, const char *name)
{
    uint64_t hash = hash_of_name(self, name);
    struct attempt *at = &self->buckets[hash % ATTEMPTS_BUCKETS];
    if (at->name == hash)
        *at = (struct attempt){0};
}
