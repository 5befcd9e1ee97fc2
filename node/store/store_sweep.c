/* The store's operations for the background sweep: discarding unreferenced blobs, and rewriting
 * damaged files from memory. */
#include "node/store/store_sweep.h"

#include "node/store/store_inner.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <stdio.h>

bool store_discard_blob(struct store *self, const struct hash *hash, const char *ext)
{
    char hex[HASH_HEX];
    owned_mem char *damaged =
        mem_printf("%s/quarantine/%s.%s", self->dir, hash_hex(hash, hex), ext);
    owned_mem char *trash = mem_printf("%s/damaged-%s.%s", self->tmp_dir, hex, ext);
    if (file_exists(damaged) && rename(damaged, trash) == 0)
        store_remove_tmp(self, trash);
    if (!store_has_blob(self, hash, ext))
        return false;
    store_drop_blobs(self,
                     &(struct store_found){.thing.is_chosen = true, .hash = *hash, .ext = ext}, 1);
    return true;
}

bool store_has_all_documents(const struct store *self)
{
    for (size_t i = 0; i < self->losses.open.count; i++)
        if (self->losses.open.items[i].kind != LOSS_OF_BLOB)
            return false;
    return !self->has_unread_results && !self->failed;
}

const struct unnamed *store_unnamed(const struct store *self) { return &self->unnamed; }

void store_rewrite_records(struct store *self) { store_compact_now(self); }

/* Reopens the entry and finalises (seals) it again, which writes its file. */
void store_rewrite_result(struct store *self, uint64_t id)
{
    struct entry *entry = entries_find(&self->entries, id);
    struct err err = ERR_INIT;
    if (!entry || !entry->final || !store_find_any(self, id, &err))
        return;
    store_uncache(self, entry);
    store_uncount(self, entry);
    entry->final = false;
    store_seal(self, entry);
}
