/* Tracks the results, blobs and log records that this node has lost. There are two lists: the open
 * losses, and those that the operator has acknowledged. Each change rewrites DIR/losses.jsonl as a
 * whole in the disk thread. While the store is being opened, that thread (`disk`) does not exist
 * yet, and store_save_losses() writes the file directly. */
#include "node/store/losses.h"

#include "node/store/line.h"
#include "node/store/store_inner.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define FLAG_FILE      "DAMAGED" /* earlier releases marked damage with this file */
#define LIST_MAX_BYTES (1u << 30)

typedef bool is_over_fn(const struct store *self, const struct store_loss *loss, const void *arg);

static struct store_loss *find_loss(const struct loss_list *list, uint64_t id)
{
    for (size_t i = 0; i < list->count; i++)
        if (list->items[i].id == id)
            return &list->items[i];
    return NULL;
}

static void append_loss(struct losses *losses, const struct store_loss *loss)
{
    struct loss_list *list = loss->is_acknowledged ? &losses->acknowledged : &losses->open;
    if (loss->kind == LOSS_OF_RECORDS && loss->found_ms > losses->records_ms)
        losses->records_ms = loss->found_ms;
    if (loss->kind == LOSS_OF_RECORDS && loss->is_acknowledged)
        return; /* Of an acknowledged loss of records, only the time is kept. */
    array_append(list->items, list->count, list->room, *loss);
}

const struct store_loss *store_losses(const struct store *self, size_t *count)
{
    *count = self->losses.open.count;
    return self->losses.open.items;
}

static bool lists_result(const struct loss_list *list, uint64_t eval)
{
    const struct store_loss *loss = find_loss(list, eval);
    return loss && loss->kind == LOSS_OF_EVALUATION;
}

bool store_has_lost(const struct store *self, uint64_t eval)
{
    return lists_result(&self->losses.open, eval);
}

bool store_has_lost_for_good(const struct store *self, uint64_t eval)
{
    return lists_result(&self->losses.acknowledged, eval);
}

bool store_repairing(const struct store *self)
{
    for (size_t i = 0; i < self->losses.open.count; i++)
        if (self->losses.open.items[i].is_blocking)
            return true;
    return false;
}

/* ---- the file -------------------------------------------------------------------------------- */

static void encode_list(const struct loss_list *list, struct buf *out)
{
    for (size_t i = 0; i < list->count; i++) {
        owned_buf json = BUF_INIT;
        loss_encode(&list->items[i], &json);
        line_encode(json.data, json.len, out);
    }
}

static void encode_losses(struct losses *losses, struct buf *out)
{
    encode_list(&losses->open, out);
    encode_list(&losses->acknowledged, out);
    /* Lost records may have held this node's votes on leaders and results, so the time of the last
     * such loss is saved even after its entry has ended. */
    struct store_loss last = {
        .id = 1, .kind = LOSS_OF_RECORDS, .found_ms = losses->records_ms, .is_acknowledged = true};
    encode_list(&(struct loss_list){.items = &last, .count = last.found_ms > 0}, out);
    losses->has_changed = false;
}

static int write_file(const struct store *self, const struct buf *text, struct err *err)
{
    owned_mem char *path = mem_printf("%s/" LOSS_LIST_FILE, self->dir);
    owned_mem char *tmp = mem_printf("%s/" LOSS_LIST_FILE, self->tmp_dir);
    owned_mem char *flag = mem_printf("%s/" FLAG_FILE, self->dir);
    if (disk_place_file(self->ops, tmp, path, buf_str(text), text->len, err))
        return err->code;
    (void)self->ops->unlink(self->ops->self, flag);
    return 0;
}

int store_save_losses(struct store *self, struct err *err)
{
    owned_buf text = BUF_INIT;
    assert(!self->disk);
    if (!self->losses.has_changed)
        return 0;
    encode_losses(&self->losses, &text);
    return write_file(self, &text, err);
}

struct save_job {
    struct disk_job job;
    struct store *store;
    struct buf text;
};

static void schedule_save(struct store *self);

static void run_save(struct disk_job *job, struct segments *log)
{
    const struct save_job *self = (struct save_job *)job;
    (void)log;
    (void)!write_file(self->store, &self->text, &job->err);
}

static void done_save(struct disk_job *job)
{
    owned_mem struct save_job *self = (struct save_job *)job;
    if (job->err.code != ERR_NONE)
        log_warn("store_damage_note", "why=%s", job->err.text);
    buf_fini(&self->text);
    self->store->losses.is_saving = false;
    if (self->store->losses.has_changed)
        schedule_save(self->store);
}

/* Saves the lists in the background. All changes during one write share the next write. */
static void schedule_save(struct store *self)
{
    self->losses.has_changed = true;
    if (!self->disk || self->losses.is_saving)
        return;
    struct save_job *job = mem_new(sizeof *job);
    *job = (struct save_job){.job = {.run = run_save, .done = done_save}, .store = self};
    encode_losses(&self->losses, &job->text);
    self->losses.is_saving = true;
    disk_submit(self->disk, &job->job);
}

int store_load_losses(struct store *self, struct err *err)
{
    owned_mem char *path = mem_printf("%s/" LOSS_LIST_FILE, self->dir);
    owned_mem char *flag = mem_printf("%s/" FLAG_FILE, self->dir);
    owned_buf text = BUF_INIT;
    struct err why = ERR_INIT;
    if (disk_read(path, LIST_MAX_BYTES, &text, &why) == ERR_UNAVAILABLE)
        return err_set(err, ERR_IO, "%s", why.text);
    struct line_scan scan;
    struct store_loss loss;
    const char *json;
    size_t len;
    bool is_damaged = why.code == ERR_CORRUPT;
    line_scan_init(&scan, text.data, text.len);
    while (line_scan_next(&scan, &json, &len)) {
        if (loss_decode(json, len, &loss))
            append_loss(&self->losses, &loss);
        else
            is_damaged = true;
    }
    if (is_damaged || line_scan_is_damaged(&scan, false))
        store_lose_records(self, LOSS_LIST_FILE, false);
    if (file_exists(flag))
        store_lose_records(self, FLAG_FILE, true);
    return 0;
}

/* ---- new losses ------------------------------------------------------------------------------ */

/* Lists a loss. Returns its entry, which may have existed before; NULL for an acknowledged blob. */
static struct store_loss *add_loss(struct store *self, struct store_loss loss, const char *file)
{
    struct losses *losses = &self->losses;
    if (loss.id == 0)
        loss.id = (hash_u64(file, strlen(file)) ^ loss.eval) % ID_EVAL_MAX + 1;
    struct store_loss *known = find_loss(&losses->open, loss.id);
    if (known || (loss.kind == LOSS_OF_BLOB && find_loss(&losses->acknowledged, loss.id)))
        return known;
    struct entry *entry = entries_find(&self->entries, loss.eval);
    if (entry)
        entry_derive(entry);
    loss.assignment = entry ? entry->shown.marking.hand_in.assignment : LOSS_ANY_ASSIGNMENT;
    loss.found_ms = clock_wall_ms();
    (void)snprintf(loss.file, sizeof loss.file, "%s", file);
    log_error("loss_found", "id=%" PRIu64 " kind=%s file=%s", loss.id, loss_kind_name(loss.kind),
              file);
    append_loss(losses, &loss);
    schedule_save(self);
    return &losses->open.items[losses->open.count - 1];
}

void store_lose_result(struct store *self, const struct entry *entry)
{
    owned_mem char *file = mem_printf("evals/%s", entry->file);
    uint64_t id = entry->shown.id;
    add_loss(self, (struct store_loss){.id = id, .kind = LOSS_OF_EVALUATION, .eval = id}, file);
}

void store_lose_blob(struct store *self, const struct hash *blob, uint64_t eval)
{
    char hex[HASH_HEX];
    hash_hex(blob, hex);
    owned_mem char *file = mem_printf("blobs/%.2s/%s", hex, hex);
    if (store_has(self, eval) && !store_has_any_blob(self, blob))
        add_loss(self, (struct store_loss){.kind = LOSS_OF_BLOB, .eval = eval, .blob = *blob},
                 file);
}

void store_lose_records(struct store *self, const char *file, bool is_blocking)
{
    assert(!self->disk);
    struct store_loss *loss = add_loss(self, (struct store_loss){.kind = LOSS_OF_RECORDS}, file);
    if (loss)
        loss->is_blocking |= is_blocking;
    schedule_save(self);
}

/* ---- the end of losses ----------------------------------------------------------------------- */

static void end_listed_losses(struct store *self, struct loss_list *list, is_over_fn *is_over,
                              const void *arg)
{
    size_t count = list->count, kept = 0;
    for (size_t i = 0; i < count; i++) {
        const struct store_loss loss = list->items[i];
        if (is_over(self, &loss, arg))
            log_info("loss_ended", "id=%" PRIu64 " acknowledged=%d", loss.id, loss.is_acknowledged);
        else
            list->items[kept++] = loss;
    }
    list->count = kept;
    if (kept < count)
        schedule_save(self);
}

static void end_losses(struct store *self, is_over_fn *is_over, const void *arg)
{
    end_listed_losses(self, &self->losses.open, is_over, arg);
    end_listed_losses(self, &self->losses.acknowledged, is_over, arg);
}

/* Says whether the lost data is back or no longer needed. `arg` points to the id of the evaluation
 * to consider, or to 0 for all. */
static bool is_resolved(const struct store *self, const struct store_loss *loss, const void *arg)
{
    uint64_t eval = *(const uint64_t *)arg;
    if (loss->kind == LOSS_OF_RECORDS || (eval != 0 && loss->eval != eval))
        return false;
    const struct entry *entry = entries_find(&self->entries, loss->eval);
    if (loss->kind == LOSS_OF_BLOB)
        return !entry || entry->is_gone || store_has_any_blob(self, &loss->blob);
    return entry && !entry->lost && (!entry->doc || doc_is_final(entry->doc));
}

void store_review_losses(struct store *self, uint64_t eval)
{
    end_losses(self, is_resolved, &eval);
}

static bool is_of_blob(const struct store *self, const struct store_loss *loss, const void *blob)
{
    (void)self;
    return loss->kind == LOSS_OF_BLOB && memcmp(&loss->blob, blob, sizeof loss->blob) == 0;
}

void store_end_blob_loss(struct store *self, const struct hash *blob)
{
    end_losses(self, is_of_blob, blob);
}

void store_had_no_peers(struct store *self)
{
    for (size_t i = 0; i < self->losses.open.count; i++) {
        struct store_loss *loss = &self->losses.open.items[i];
        if (loss->kind == LOSS_OF_RECORDS && !loss->was_only_copy) {
            loss->was_only_copy = true;
            schedule_save(self);
        }
    }
}

void store_unblock(struct store *self)
{
    if (!store_repairing(self))
        return;
    for (size_t i = 0; i < self->losses.open.count; i++)
        self->losses.open.items[i].is_blocking = false;
    schedule_save(self);
}

static bool is_repairable_by_peers(const struct store *self, const struct store_loss *loss,
                                   const void *arg)
{
    (void)self;
    (void)arg;
    return loss->kind == LOSS_OF_RECORDS && !loss->was_only_copy;
}

void store_repaired(struct store *self)
{
    end_losses(self, is_repairable_by_peers, NULL);
    store_unblock(self);
}

static bool is_acknowledged(const struct store *self, const struct store_loss *loss,
                            const void *arg)
{
    (void)self;
    (void)arg;
    return loss->is_acknowledged;
}

/* Acknowledged losses are remembered, because the mesh reports a missing blob again after each
 * start, and the node must never vote on a result that it has lost. A lost evaluation is removed
 * from the index, which would otherwise report it again. */
int store_acknowledge(struct store *self, uint64_t id, struct err *err)
{
    struct loss_list *open = &self->losses.open;
    if (id != 0 && !find_loss(open, id))
        return err_set(err, ERR_NOT_FOUND, "this node has no loss %" PRIu64, id);
    if (self->failed)
        return err_set(err, ERR_UNAVAILABLE, "%s", self->why.text);
    for (size_t i = 0; i < open->count; i++) {
        struct store_loss *loss = &open->items[i];
        struct entry *entry = entries_find(&self->entries, loss->eval);
        loss->is_acknowledged = id == 0 || loss->id == id;
        if (!loss->is_acknowledged)
            continue;
        append_loss(&self->losses, loss);
        if (loss->kind == LOSS_OF_EVALUATION && entry && entry->lost) {
            store_uncount(self, entry);
            store_uncache(self, entry);
            store_unlist(entry);
            entries_remove(&self->entries, entry);
        }
    }
    store_write_index(self);
    end_listed_losses(self, open, is_acknowledged, NULL);
    return 0;
}
