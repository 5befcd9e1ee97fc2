/* Keeps the inventory (node/doc/inventory.h) of each final result in evals/inventories.bin, so that
 * copies of files are confirmed without decoding any result. An entry has only the position of its
 * record, because a large class has megabytes of hashes.
 *
 * The file is a cache, and is never synced. A record counts only if its checksum, id and digest are
 * right at the time of reading. Otherwise the result is decoded and a new record is appended, which
 * also fills the file in the folder of an earlier release. */
#include "node/doc/inventory.h"
#include "node/store/store_inner.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <fcntl.h>
#include <unistd.h>

static bool read_bytes(const struct store *self, uint64_t offset, size_t len, struct buf *out)
{
    if (pread(self->inventories_fd, buf_reserve(out, len), len, (off_t)offset) != (ssize_t)len)
        return false;
    buf_added(out, len);
    return true;
}

/* A failed write leaves a record that fails its check. */
static void write_record(const struct store *self, uint64_t offset, const struct buf *record)
{
    (void)!pwrite(self->inventories_fd, record->data, record->len, (off_t)offset);
}

static void reserve_record(struct store *self, struct entry *entry, size_t len)
{
    entry->inventory_offset = self->inventories_bytes;
    entry->inventory_bytes = len;
    self->inventories_bytes += len;
}

static bool is_current(const struct inventory *inventory, const struct entry *entry)
{
    return inventory->id == entry->shown.id && inventory->digest == entry->shown.digest;
}

/* Gives the record at `offset` to its entry, and moves it over the records of changed and deleted
 * results. Returns its length, or 0 if it is damaged. */
static size_t adopt_record(struct store *self, uint64_t offset, uint64_t file_bytes)
{
    owned_buf record = BUF_INIT;
    owned_inventory inventory = {0};
    if (!read_bytes(self, offset, INVENTORY_HEAD_BYTES, &record))
        return 0;
    uint64_t len = inventory_measure(record.data);
    if (offset + len > file_bytes ||
        !read_bytes(self, offset + record.len, len - record.len, &record) ||
        !inventory_decode(record.data, len, &inventory))
        return 0;
    struct entry *entry = entries_find(&self->entries, inventory.id);
    if (!entry || entry->is_gone || entry->inventory_bytes > 0 || !is_current(&inventory, entry))
        return len;
    reserve_record(self, entry, len);
    if (entry->inventory_offset != offset)
        write_record(self, entry->inventory_offset, &record);
    return len;
}

void store_open_inventories(struct store *self)
{
    owned_mem char *path = mem_printf("%s/evals/inventories.bin", self->dir);
    self->inventories_fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    off_t file_bytes = self->inventories_fd < 0 ? -1 : lseek(self->inventories_fd, 0, SEEK_END);
    if (file_bytes < 0) {
        log_warn("store_index", "why=open %s: %m", path);
        return;
    }
    uint64_t offset = 0;
    for (size_t len; (len = adopt_record(self, offset, (uint64_t)file_bytes)) > 0;)
        offset += len;
    if (offset < (uint64_t)file_bytes)
        log_warn("store_index", "why=%s is damaged, and is rebuilt from the results", path);
    (void)!ftruncate(self->inventories_fd, (off_t)self->inventories_bytes);
}

struct save_job {
    struct disk_job job; /* its `line` is the record */
    const struct store *store;
    uint64_t offset;
};

static void run_save(struct disk_job *job, struct segments *log)
{
    (void)log;
    const struct save_job *self = (const struct save_job *)job;
    write_record(self->store, self->offset, &job->line);
}

static void free_save(struct disk_job *job)
{
    buf_fini(&job->line);
    free(job);
}

void store_save_inventory(struct store *self, struct entry *entry)
{
    if (doc_is_gone(entry->doc))
        return;
    owned_inventory inventory = {0};
    struct save_job *save = mem_new(sizeof *save);
    *save = (struct save_job){.job = {.run = run_save, .done = free_save}, .store = self};
    inventory_init(&inventory, entry->doc);
    inventory_encode(&inventory, &save->job.line);
    reserve_record(self, entry, save->job.line.len);
    save->offset = entry->inventory_offset;
    disk_submit(self->disk, &save->job);
}

static bool read_inventory(const struct store *self, const struct entry *entry,
                           struct inventory *out)
{
    owned_buf record = BUF_INIT;
    if (!read_bytes(self, entry->inventory_offset, entry->inventory_bytes, &record) ||
        !inventory_decode(record.data, record.len, out))
        return false;
    if (is_current(out, entry))
        return true;
    inventory_fini(out);
    return false;
}

bool store_find_inventory(void *store, uint64_t id, struct inventory *out)
{
    struct store *self = store;
    struct entry *entry = entries_find(&self->entries, id);
    if (!entry || !entry->final || entry->lost)
        return false;
    if (entry->is_gone) {
        *out = (struct inventory){.id = id, .digest = entry->shown.digest};
        return true;
    }
    if (read_inventory(self, entry, out))
        return true;
    if (store_find_any(self, id, NULL))
        store_save_inventory(self, entry);
    return false;
}

void store_list_files(struct store *self, struct entry *entry, struct id_set *out)
{
    owned_inventory inventory = {0};
    if (!entry->final) {
        inventory_init(&inventory, entry->doc);
    } else if (!read_inventory(self, entry, &inventory) &&
               store_find_any(self, entry->shown.id, NULL)) {
        inventory_init(&inventory, entry->doc);
        store_save_inventory(self, entry);
    }
    for (size_t i = 0; i < inventory.file_count; i++)
        id_set_add_hash(out, &inventory.files[i].hash);
    /* Only these are known if neither the record nor the result can be read. */
    for (size_t i = 0; i < entry->source_count; i++)
        id_set_add(out, entry->sources[i]);
}
