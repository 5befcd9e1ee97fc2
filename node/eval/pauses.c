#include "node/eval/pauses.h"

#include "proto/base/array.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"

#include <string.h>

uint64_t pauses_key(enum pause_kind kind, const struct git_url *url, const char *token)
{
    const uint64_t parts[] = {kind, hash_u64(url->host, strlen(url->host)), url->port,
                              token ? hash_u64(token, strlen(token)) : 0};
    return hash_u64(parts, sizeof parts);
}

void pauses_add(struct pauses *self, struct pause pause, uint64_t now_ms)
{
    if (pause.until_ms <= pauses_until_ms(self, pause.key))
        return;
    size_t kept = 0;
    for (size_t i = 0; i < self->count; i++)
        if (self->items[i].key != pause.key && self->items[i].until_ms > now_ms)
            self->items[kept++] = self->items[i];
    self->count = kept;
    array_append(self->items, self->count, self->capacity, pause);
}

uint64_t pauses_until_ms(const struct pauses *self, uint64_t key)
{
    for (size_t i = 0; i < self->count; i++)
        if (self->items[i].key == key)
            return self->items[i].until_ms;
    return 0;
}

void pauses_fini(struct pauses *self)
{
    free(self->items);
    *self = (struct pauses){0};
}
