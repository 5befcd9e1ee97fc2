/* Offers this node's installed environments to other nodes. A peer asks for one by the hash from
 * parcel_name(), and a helper process packs it into one file. Only "portable" environments, which
 * were installed from wheels alone, are offered. */
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "runner/env/env_inner.h"
#include "runner/env/parcel.h"

#include <string.h>

#define PACK_NICE 5

struct env_packing {
    struct entry *entry; /* counted as in use, so that it is not evicted */
    struct child *child;
    env_packed_fn *done;
    void *arg;
};

void env_store_set_peers(struct env_store *self, const struct env_peers *peers)
{
    self->config.peers = peers;
}

static enum env_presence presence_of(const struct entry *entry)
{
    if (entry->state == ENTRY_READY && entry->is_portable && !entry->env.is_damaged)
        return omitted_is_expired(&entry->omitted, clock_wall_ms()) ? ENV_ABSENT : ENV_PRESENT;
    return entry->build && build_is_portable(entry->build) ? ENV_COMING : ENV_ABSENT;
}

static struct entry *find_entry(const struct env_store *self, const struct hash *name,
                                enum env_presence presence)
{
    for (size_t i = 0; i < self->entry_count; i++) {
        if (presence_of(self->entries[i]) != presence)
            continue;
        struct hash entry_name = parcel_name(self->entries[i]->content);
        if (memcmp(&entry_name, name, sizeof entry_name) == 0)
            return self->entries[i];
    }
    return NULL;
}

enum env_presence env_store_presence(const struct env_store *self, const struct hash *name)
{
    if (find_entry(self, name, ENV_PRESENT))
        return ENV_PRESENT;
    return find_entry(self, name, ENV_COMING) ? ENV_COMING : ENV_ABSENT;
}

static void on_packed(void *arg, struct child_result *result)
{
    owned_mem struct env_packing *self = arg;
    struct hash hash;
    struct err err = ERR_INIT;
    bool is_packed = hash_from_hex(&hash, buf_str(&result->out)) == 0;
    if (!is_packed) {
        err_set(&err, ERR_IO, "%s %s", result->text, buf_str(&result->err));
        env_check_start(self->entry->store, self->entry);
    }
    self->entry->used--;
    self->done(self->arg, is_packed ? &hash : NULL, &err);
}

struct env_packing *env_pack_start(struct env_store *self, const struct hash *name,
                                   const char *path, env_packed_fn *done, void *arg,
                                   struct err *err)
{
    struct entry *entry = find_entry(self, name, ENV_PRESENT);
    if (!entry) {
        err_set(err, ERR_NOT_FOUND, "there is no such environment");
        return NULL;
    }
    const struct child_spec spec = {
        .argv = (const char *const[]){self->config.self, "--helper", "env", "pack", entry->dir,
                                      path, NULL},
        .out = {.kind = CHILD_COLLECT, .head_bytes = HASH_HEX},
        .err = {.kind = CHILD_COLLECT, .head_bytes = ERR_TEXT_MAX},
        .limits = {.wall_ms = self->config.build_wall_ms},
        .nice = PACK_NICE,
    };
    owned_mem struct env_packing *packing = mem_new(sizeof *packing);
    *packing = (struct env_packing){.entry = entry, .done = done, .arg = arg};
    packing->child = child_start(self->base, &spec, on_packed, packing, err);
    if (!packing->child)
        return NULL;
    entry->used++;
    return steal_ptr(&packing);
}

void env_pack_cancel(struct env_packing *packing_owned)
{
    child_drop(packing_owned->child);
    packing_owned->entry->used--;
    free(packing_owned);
}
