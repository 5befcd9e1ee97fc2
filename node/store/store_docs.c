#include "node/store/store_docs.h"

#include "node/doc/docs.h"
#include "node/store/losses.h"
#include "node/store/store_inner.h"
#include "proto/base/mem.h"

static void count_as(struct store *self, struct entry *entry, uint64_t digest)
{
    docs_count(&self->digests, entry->shown.id, entry->counted ^ digest);
    entry->counted = digest;
}

void store_count_digest(struct store *self, struct entry *entry)
{
    count_as(self, entry, entry->doc ? entry->doc->digest : entry->lost ? 0 : entry->shown.digest);
}

void store_lose(struct store *self, struct entry *entry)
{
    entry->lost = true;
    count_as(self, entry, 0);
    store_lose_result(self, entry);
}

static const struct doc *find(void *arg, uint64_t id)
{
    struct err err = ERR_INIT;
    return store_find_any(arg, id, &err);
}

static struct docs_info info_of(const struct entry *entry)
{
    return (struct docs_info){
        .id = entry->shown.id,
        .digest = entry->counted,
        .created_ms = entry->shown.created_ms,
        .is_final = entry->doc ? doc_is_final(entry->doc) : entry->final && !entry->lost,
        .is_past = entry->doc ? entry->doc->past != NULL : entry->is_gone,
        .is_gone = entry->doc ? doc_is_gone(entry->doc) : entry->is_gone,
        .is_kept = entry->doc && entry->doc->req ? entry->doc->req->hand_in.assignment != 0
                                                 : entry_is_kept(entry)};
}

static bool info(void *arg, uint64_t id, struct docs_info *out)
{
    const struct store *self = arg;
    const struct entry *entry = entries_find(&self->entries, id);
    if (entry)
        *out = info_of(entry);
    return entry && !entry->lost;
}

static void each_open(void *arg, docs_doc_fn *fn, void *fn_arg)
{
    const struct store *self = arg;
    const struct list *open = self->lists[LIST_OPEN];
    for (size_t i = 0; i < open->count; i++) {
        const struct entry *entry = open->entries[i];
        if (!doc_is_final(entry->doc))
            fn(fn_arg, entry->doc);
    }
}

static void each(void *arg, docs_info_fn *fn, void *fn_arg)
{
    const struct store *self = arg;
    for (size_t i = 0; i < self->entries.count; i++) {
        struct docs_info at = info_of(self->entries.order[i]);
        fn(fn_arg, &at);
    }
}

struct visit {
    docs_info_fn *fn;
    void *arg;
};

static void visit_entry(void *arg, const struct entry *entry)
{
    const struct visit *visit = arg;
    struct docs_info at = info_of(entry);
    visit->fn(visit->arg, &at);
}

static void each_of_family(void *arg, uint64_t id, docs_info_fn *fn, void *fn_arg)
{
    const struct store *self = arg;
    entries_each_near(&self->entries, id, visit_entry, &(struct visit){fn, fn_arg});
}

static const uint64_t *buckets(void *arg) { return ((const struct store *)arg)->digests.buckets; }

bool store_has_any_blob(const struct store *self, const struct hash *blob)
{
    static const char *const exts[] = {STORE_EXTS};
    for (size_t i = 0; i < countof(exts); i++)
        if (store_has_blob(self, blob, exts[i]))
            return true;
    return false;
}

static bool has_blob(void *arg, const struct hash *blob) { return store_has_any_blob(arg, blob); }

static bool has_blob_as(void *arg, const struct hash *blob, const char *ext)
{
    return store_is_on_roll(arg, blob) || store_has_blob(arg, blob, ext);
}

static uint64_t evicted_ms(void *arg)
{
    return store_evicted_before_ms(((const struct store *)arg)->evicted_s);
}

static bool keeps_class(void *arg, uint64_t id)
{
    const struct store *self = arg;
    struct entry *entry = entries_find(&self->entries, id);
    return entry && store_keeps_class(self, entry);
}

static enum docs_loss loss(void *arg, uint64_t id, uint64_t created_ms)
{
    const struct store *self = arg;
    if (store_has_lost(self, id))
        return DOCS_LOST_RESULT;
    if (store_has_lost_for_good(self, id))
        return DOCS_LOST_FOR_GOOD;
    return created_ms < self->losses.records_ms ? DOCS_LOST_RECORDS : DOCS_LOST_NOTHING;
}

void store_docs(struct store *self, struct docs *out)
{
    *out = (struct docs){.find = find,
                         .info = info,
                         .each_open = each_open,
                         .each = each,
                         .each_of_family = each_of_family,
                         .buckets = buckets,
                         .has_blob = has_blob,
                         .has_blob_as = has_blob_as,
                         .inventory = store_find_inventory,
                         .evicted_ms = evicted_ms,
                         .keeps_class = keeps_class,
                         .loss = loss,
                         .arg = self};
}
