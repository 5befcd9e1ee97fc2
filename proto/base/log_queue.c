#include "proto/base/log_queue.h"

#include "proto/base/mem.h"

#include <string.h>

void log_queue_push(struct log_queue *self, int fd, const char *text, size_t len)
{
    if (self->dropped > 0 || self->bytes + len > LOG_QUEUE_BYTES) {
        self->dropped++;
        return;
    }
    struct log_entry *entry = mem_new(sizeof *entry + len);
    entry->fd = fd;
    entry->len = len;
    memcpy(entry->text, text, len);
    *(self->first ? &self->last->next : &self->first) = entry;
    self->last = entry;
    self->bytes += len;
}

uint64_t log_queue_pop(struct log_queue *self)
{
    owned_mem struct log_entry *entry = self->first;
    self->first = entry->next;
    self->bytes -= entry->len;
    if (self->bytes > LOG_QUEUE_BYTES / 2)
        return 0;
    uint64_t dropped = self->dropped;
    self->dropped = 0;
    return dropped;
}
