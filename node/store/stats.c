/* What the store tells of itself. */
#include "node/store/store_inner.h"

static void count_entry(const struct entry *entry, struct store_stats *out)
{
    bool is_open = entry->doc && !doc_is_final(entry->doc);
    uint64_t created_ms = is_open && entry->doc->req ? entry->doc->req->created_ms : 0;
    out->evaluations[entry->doc ? summary_status_of(entry->doc) : entry->shown.status]++;
    if (created_ms && (!out->oldest_open_ms || created_ms < out->oldest_open_ms))
        out->oldest_open_ms = created_ms;
}

void store_stats(const struct store *self, struct store_stats *out)
{
    *out = (struct store_stats){.log_bytes = self->log_bytes,
                                .writes_waiting = disk_outstanding(self->disk),
                                .records = self->records,
                                .records_failed = self->records_failed,
                                .append = self->append,
                                .blob_bytes = self->blob_bytes,
                                .needed_bytes = self->needed_bytes,
                                .largest_class = self->largest_class.origin,
                                .largest_class_bytes = self->largest_class.bytes,
                                .blobs_gone_bytes = self->blobs_gone_bytes};
    for (size_t i = 0; i < self->entries.count; i++)
        if (entry_is_shown(self->entries.order[i]) && !entry_is_kept(self->entries.order[i]))
            out->documents_bytes += self->entries.order[i]->bytes;
    for (size_t i = 0; i < self->entries.count; i++)
        if (entry_is_shown(self->entries.order[i]))
            count_entry(self->entries.order[i], out);
}

size_t store_list_conflicts(const struct store *self, uint64_t *ids, size_t max)
{
    size_t count = 0;
    for (size_t i = self->entries.count; i-- > 0 && count < max;) {
        const struct entry *entry = self->entries.order[i];
        if (entry->doc ? entry->doc->conflicts & DOC_TWO_REQUESTS : entry->has_two_requests)
            ids[count++] = entry->shown.id;
    }
    return count;
}
