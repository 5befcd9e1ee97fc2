/* deletions: keeps the list of store_sweep.h. DIR/deleted/<id> has a line with the hash of each
 * blob. It needs no checksum: a listed blob stays while a document names it, and the sweep finds an
 * unlisted one later. */
#include "node/store/store_inner.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <dirent.h>
#include <inttypes.h>
#include <string.h>

#define LIST_MAX_BYTES (1u << 30)

struct list_job {
    struct disk_job job;
    struct store *store;
    uint64_t id;
    struct buf text;
};

static char *path_of(const struct store *store, uint64_t id)
{
    return mem_printf("%s/deleted/%" PRIu64, store->dir, id);
}

static struct store_deletion *add_deletion(struct store *store, uint64_t id)
{
    struct store_deletion *self = mem_new(sizeof *self);
    *self = (struct store_deletion){.next = store->deletions, .id = id};
    return store->deletions = self;
}

static void add_blob(void *arg, const struct hash *blob)
{
    struct store_deletion *self = arg;
    self->blobs = mem_grow(self->blobs, &self->room, self->count + 1, sizeof *self->blobs);
    self->blobs[self->count++] = *blob;
}

static void remove_deletion(struct store *store, struct store_deletion *self_owned)
{
    struct store_deletion **at = &store->deletions;
    while (*at != self_owned)
        at = &(*at)->next;
    *at = self_owned->next;
    free(self_owned->blobs);
    free(self_owned);
}

struct store_deletion *store_deletions(const struct store *self) { return self->deletions; }

void store_load_deletions(struct store *self)
{
    owned_mem char *dir = mem_printf("%s/deleted", self->dir);
    DIR *folder = opendir(dir);
    for (const struct dirent *at; folder && (at = readdir(folder)) != NULL;) {
        owned_mem char *path = mem_printf("%s/%s", dir, at->d_name);
        owned_buf text = BUF_INIT;
        struct hash blob;
        uint64_t id;
        if (!id_eval_parse(at->d_name, &id) || file_read(path, LIST_MAX_BYTES, &text, NULL))
            continue;
        struct store_deletion *deletion = add_deletion(self, id);
        for (char *rest = text.len > 0 ? text.data : NULL; rest;)
            if (hash_from_hex(&blob, strsep(&rest, "\n")) == 0)
                add_blob(deletion, &blob);
    }
    if (folder)
        closedir(folder);
}

void store_free_deletions(struct store *self)
{
    while (self->deletions)
        remove_deletion(self, self->deletions);
}

/* ---- the beginning --------------------------------------------------------------------------- */

static void run_write(struct disk_job *job, struct segments *log)
{
    (void)log;
    const struct list_job *self = (struct list_job *)job;
    owned_mem char *path = path_of(self->store, self->id);
    owned_mem char *tmp = mem_printf("%s/deleted", self->store->tmp_dir);
    (void)!disk_place_file(self->store->ops, tmp, path, self->text.data, self->text.len, &job->err);
}

static void done_write(struct disk_job *job)
{
    owned_mem struct list_job *self = (struct list_job *)job;
    if (job->err.code != ERR_NONE)
        log_warn("deletion_not_kept", "id=%" PRIu64 " %s", self->id, job->err.text);
    buf_fini(&self->text);
}

/* The list reaches the disk before the tombstone replaces the document's file or records. After a
 * crash in between, the replay of the tombstone comes here again. */
void store_begin_deletion(struct store *self, const struct doc *doc)
{
    for (const struct store_deletion *at = self->deletions; at; at = at->next)
        if (at->id == doc->id)
            return;
    struct store_deletion *deletion = add_deletion(self, doc->id);
    struct list_job *list = mem_new(sizeof *list);
    char hex[HASH_HEX];
    *list = (struct list_job){
        .job = {.run = run_write, .done = done_write}, .store = self, .id = doc->id};
    doc_each_blob(doc, add_blob, deletion);
    for (size_t i = 0; i < deletion->count; i++)
        buf_printf(&list->text, "%s\n", hash_hex(&deletion->blobs[i], hex));
    if (self->disk) {
        disk_submit(self->disk, &list->job);
        store_compact_now(self); /* the log has its records and its small blobs */
    } else {
        run_write(&list->job, NULL);
        done_write(&list->job);
    }
}

/* ---- the end --------------------------------------------------------------------------------- */

static void run_unlink(struct disk_job *job, struct segments *log)
{
    const struct list_job *self = (struct list_job *)job;
    owned_mem char *path = path_of(self->store, self->id);
    (void)log->ops->unlink(log->ops->self, path); /* a list that stays is only read again */
}

static void done_unlink(struct disk_job *job)
{
    owned_mem struct list_job *self = (struct list_job *)job;
    log_info("eval_deleted", "id=%" PRIu64, self->id);
}

/* Until the compaction has ended, a replay of the log would bring small blobs back. */
static void unlink_when_compacted(void *arg)
{
    struct list_job *self = arg;
    if (self->store->compacting)
        store_after(self->store, unlink_when_compacted, self);
    else
        disk_submit(self->store->disk, &self->job);
}

void store_end_deletion(struct store *self, struct store_deletion *deletion)
{
    struct list_job *list = mem_new(sizeof *list);
    *list = (struct list_job){
        .job = {.run = run_unlink, .done = done_unlink}, .store = self, .id = deletion->id};
    remove_deletion(self, deletion);
    unlink_when_compacted(list);
}
