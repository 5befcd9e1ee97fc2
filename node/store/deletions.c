/* deletions: remembers the blobs of deleted evaluations until the garbage collector (the sweep,
 * node/space/) has removed them. A deleted document is replaced by a tombstone that names no blobs,
 * so DIR/deleted/<id> lists their hashes, one on each line. The list needs no checksum: a listed
 * blob stays while a document names it, and the sweep finds an unlisted one later.
 *
 * The same lists serve for replaced bases. A base is the archive (bundle) of a project that later
 * uploads are patches to. */
#include "node/store/store_inner.h"
#include "proto/base/array.h"
#include "proto/base/dir.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

#define LIST_MAX_BYTES (1u << 30)

/* Writes or unlinks one list in the disk thread. */
struct list_job {
    struct disk_job job;
    struct store *store;
    uint64_t id;
    bool is_of_base;
    struct buf text;
};

static char *make_list_path(const struct store *store, uint64_t id)
{
    return mem_printf("%s/deleted/%" PRIu64, store->dir, id);
}

static struct store_deletion *add_deletion(struct store *store, uint64_t id)
{
    struct store_deletion *self = mem_new(sizeof *self);
    *self = (struct store_deletion){.next = store->deletions, .id = id};
    return store->deletions = self;
}

static uint64_t derive_base_id(const struct hash *base)
{
    return hash_short(base) % ID_EVAL_MAX + 1;
}

static void add_blob(void *arg, const struct hash *blob)
{
    struct store_deletion *self = arg;
    array_append(self->blobs, self->count, self->capacity, *blob);
    self->is_of_base = self->id == derive_base_id(blob);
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
    owned_dir DIR *folder = opendir(dir);
    for (const char *name; (name = dir_next_name(folder));) {
        owned_mem char *path = mem_printf("%s/%s", dir, name);
        owned_buf text = BUF_INIT;
        struct hash blob;
        uint64_t id;
        if (!id_eval_parse(name, &id) || file_read(path, LIST_MAX_BYTES, &text, NULL))
            continue;
        struct store_deletion *deletion = add_deletion(self, id);
        for (char *rest = text.len > 0 ? text.data : NULL; rest;)
            if (hash_from_hex(&blob, strsep(&rest, "\n")) == 0)
                add_blob(deletion, &blob);
    }
}

void store_free_deletions(struct store *self)
{
    while (self->deletions)
        remove_deletion(self, self->deletions);
}

/* ---- beginning a deletion -------------------------------------------------------------------- */

static void run_write(struct disk_job *job, struct segments *log)
{
    (void)log;
    const struct list_job *self = (struct list_job *)job;
    owned_mem char *path = make_list_path(self->store, self->id);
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

static void write_list(struct store *self, const struct store_deletion *deletion)
{
    struct list_job *list = mem_new(sizeof *list);
    char hex[HASH_HEX];
    *list = (struct list_job){
        .job = {.run = run_write, .done = done_write}, .store = self, .id = deletion->id};
    for (size_t i = 0; i < deletion->count; i++)
        buf_printf(&list->text, "%s\n", hash_hex(&deletion->blobs[i], hex));
    if (self->disk) {
        disk_submit(self->disk, &list->job);
        store_compact_now(self); /* the log still has the deleted records and small blobs */
    } else {
        run_write(&list->job, NULL);
        done_write(&list->job);
    }
}

/* Takes the bundle that later patches may need off the list. Only workers do this. */
static void spare_base(struct store *store, struct store_deletion *self, const struct doc *doc)
{
    struct doc_project project = {0};
    size_t kept = 0;
    if (doc_student_count(doc->req) == 1)
        doc_project(doc, 0, &project);
    const struct hash *base =
        doc_hash_is_set(&project.base.bundle) ? &project.base.bundle : &project.bundle;
    for (size_t i = 0; i < self->count; i++)
        if (!project.is_listed || memcmp(&self->blobs[i], base, sizeof *base) != 0)
            self->blobs[kept++] = self->blobs[i];
    self->count = kept;
    /* The bundle arrived after its document, so it is still protected as a new blob. Let it
     * expire. */
    store_name_blob(store, base);
}

/* The list reaches the disk before the tombstone replaces the document's file or records. After a
 * crash in between, the replay of the tombstone comes here again. */
void store_begin_deletion(struct store *self, const struct doc *doc)
{
    for (const struct store_deletion *at = self->deletions; at; at = at->next)
        if (at->id == doc->id)
            return;
    struct store_deletion *deletion = add_deletion(self, doc->id);
    doc_each_blob(doc, add_blob, deletion);
    if (self->keeps_bases)
        spare_base(self, deletion, doc);
    write_list(self, deletion);
}

struct retiring {
    struct store *store;
    const struct hash *current;
};

/* Begins the deletion of a base, unless it is the current one, absent, or already queued. */
static void retire_base(void *arg, const struct hash *base)
{
    const struct retiring *self = arg;
    for (const struct store_deletion *at = self->store->deletions; at; at = at->next)
        if (at->id == derive_base_id(base) && !at->is_begun)
            return;
    if (memcmp(base, self->current, sizeof *base) == 0 ||
        !store_has_blob(self->store, base, STORE_EXT_BUNDLE))
        return;
    struct store_deletion *deletion = add_deletion(self->store, derive_base_id(base));
    add_blob(deletion, base);
    write_list(self->store, deletion);
}

void store_retire_bases(struct store *self, const struct doc *doc)
{
    if (doc->base_count > 0)
        doc_each_base(doc, retire_base,
                      &(struct retiring){self, &doc->bases[doc->base_count - 1].bundle});
}

void store_name_copy(struct store *self, const struct hash *hash, uint64_t id)
{
    const struct entry *entry = entries_find(&self->entries, id);
    store_name_blob(self, hash);
    if (!entry || !(entry->doc || entry->base) || !store_has_blob(self, hash, STORE_EXT_BUNDLE))
        return;
    const struct doc *doc = store_find(self, id, NULL);
    if (doc)
        store_retire_bases(self, doc);
}

/* ---- ending a deletion ----------------------------------------------------------------------- */

static void run_unlink(struct disk_job *job, struct segments *log)
{
    const struct list_job *self = (struct list_job *)job;
    owned_mem char *path = make_list_path(self->store, self->id);
    (void)log->ops->unlink(log->ops->self, path); /* a list that stays is only read again */
}

static void done_unlink(struct disk_job *job)
{
    owned_mem struct list_job *self = (struct list_job *)job;
    if (!self->is_of_base)
        log_info("eval_deleted", "id=%" PRIu64, self->id);
}

/* Removes the list after any running compaction. Until then, a replay of the log would bring small
 * blobs back. */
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
    *list = (struct list_job){.job = {.run = run_unlink, .done = done_unlink},
                              .store = self,
                              .id = deletion->id,
                              .is_of_base = deletion->is_of_base};
    remove_deletion(self, deletion);
    unlink_when_compacted(list);
}
