/* Expires finished evaluations that are too old or exceed the size limit. node/space/ calls
 * store_let_go() periodically. An expired document is reduced to a tombstone (`past`), which keeps
 * its digest and a summary. The tombstone is logged first, and the rest is dropped afterwards. */
#include "node/store/store_inner.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <inttypes.h>

/* Each expiry reads and rewrites a document, so one call does only a few. */
#define EXPIRIES_PER_CALL 4

struct expiry {
    struct store *store;
    uint64_t id;
};

/* The log has the tombstone now. Drops the rest of the document, and marks the entry as not final
 * so that its file is written again. */
static void on_tombstone_logged(void *arg, const struct err *err, unsigned changed)
{
    owned_mem struct expiry *expiry = arg;
    struct store *store = expiry->store;
    struct entry *entry = entries_find(&store->entries, expiry->id);
    (void)changed;
    if (err->code != ERR_NONE || !entry->doc || !entry->doc->past || doc_is_gone(entry->doc))
        return;
    store_uncache(store, entry);
    store_uncount(store, entry);
    doc_drop_content(entry->doc);
    entry->final = false;
    entry_derive(entry);
    log_info("eval_let_go", "id=%" PRIu64, expiry->id);
}

static void expire_entry(struct store *self, struct entry *entry)
{
    owned_buf summary = BUF_INIT;
    struct expiry *expiry = mem_new(sizeof *expiry);
    *expiry = (struct expiry){.store = self, .id = entry->shown.id};
    entry_derive(entry);
    entry_summarize(entry, &summary);
    const struct doc_past past = {.digest = entry->shown.digest,
                                  .created_ms = entry->shown.created_ms,
                                  .summary = buf_str(&summary)};
    store_apply(self, &(struct delta){.id = entry->shown.id, .past = &past}, on_tombstone_logged,
                expiry);
}

size_t store_let_go(struct store *self, const struct eviction_eval_rules *rules)
{
    owned_mem struct eviction_eval *runs = mem_new_array(self->entries.count + 1, sizeof *runs);
    owned_mem struct entry **entries =
        mem_new_array(self->entries.count + 1, sizeof(struct entry *));
    size_t count = 0, expired = 0;
    for (size_t i = 0; i < self->entries.count; i++) {
        struct entry *entry = self->entries.order[i];
        if (!entry_is_shown(entry) || entry->lost || entry_is_kept(entry))
            continue;
        runs[count] = (struct eviction_eval){.name = entry->shown.name,
                                             .created_ms = entry->shown.created_ms,
                                             .order_ms = entry->shown.order_ms,
                                             .bytes = entry->bytes,
                                             .is_open = !entry->final};
        entries[count++] = entry;
    }
    if (eviction_choose_evals(runs, count, rules) == 0)
        return 0;
    for (size_t i = 0; i < count && expired < EXPIRIES_PER_CALL; i++) {
        if (!runs[i].is_chosen)
            continue;
        expire_entry(self, entries[i]);
        expired++;
    }
    return expired;
}
