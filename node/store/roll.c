/* The roll: the blobs that had files when the store was opened. A started node confirms each of its
 * files three times, and listing the folders once costs a fraction of that.
 *
 * It only ever says that a blob is present. It is dropped when one of its blobs is removed or fails
 * a check, and after VALID_MS, so that the daily confirmations ask the disk. */
#include "node/store/store_inner.h"
#include "proto/base/clock.h"
#include "proto/base/dir.h"
#include "proto/base/mem.h"

#define VALID_MS 600000

void store_take_roll(struct store *self)
{
    for (unsigned i = 0; i <= UINT8_MAX; i++) {
        owned_mem char *path = mem_printf("%s/blobs/%02x", self->dir, i);
        owned_dir DIR *folder = opendir(path);
        struct hash hash;
        for (const char *name; (name = dir_next_name(folder));)
            if (store_parse_blob_name(name, &hash) && hash.bytes[0] == i)
                id_set_add_hash(&self->roll, &hash);
    }
    id_set_sort(&self->roll);
    self->roll_until_ms = clock_mono_ms() + VALID_MS;
}

bool store_is_on_roll(struct store *self, const struct hash *blob)
{
    if (self->roll.count > 0 && clock_mono_ms() >= self->roll_until_ms)
        id_set_fini(&self->roll);
    return id_set_has(&self->roll, hash_short(blob));
}

void store_doubt_blob(struct store *self, const struct hash *blob)
{
    if (store_is_on_roll(self, blob))
        id_set_fini(&self->roll);
}
