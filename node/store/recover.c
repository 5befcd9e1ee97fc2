/* Recovery: what a started node knows. Documents are joins of deltas, so that it does not matter in
 * which order snapshots and segments are read, or that some say the same. */
#include "node/doc/doc_copy.h"
#include "node/doc/doc_json.h"
#include "node/store/line.h"
#include "node/store/store_inner.h"
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <dirent.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

#define LOG_FILE_MAX_BYTES ((size_t)4 << 30)
#define PROGRESS_MS        2000 /* between lines in the log */

static bool is_dot(const char *name) { return name[0] == '.'; }

static bool ends_in_tmp(const char *name)
{
    size_t len = strlen(name);
    return len > 4 && strcmp(name + len - 4, ".tmp") == 0;
}

/* ---- sealed documents ------------------------------------------------------------------------ */

static void join_piece(void *arg, const struct delta *piece)
{
    unsigned changed;
    struct err err = ERR_INIT;
    if (doc_apply(arg, piece, &changed, &err))
        log_error("store_join", "why=%s", err.text);
}

/* Two files for one evaluation: the power went between writing one and removing the other. */
static void join_files(struct store *self, struct entry *entry, const char *file)
{
    struct err err = ERR_INIT;
    struct doc *other = store_read_sealed(self, file, &err);
    if (!other)
        return;
    if (store_load(self, entry, &err)) {
        doc_split(other, join_piece, entry->doc);
        doc_free(other);
        entry->stale = mem_strdup(file);
    } else {
        entry->doc = other;
        entry->lost = false;
        free(entry->file);
        entry->file = mem_strdup(file);
    }
    entry->final = false;
}

static uint64_t size_of(const struct store *self, const char *file)
{
    struct stat st;
    owned_mem char *path = mem_printf("%s/evals/%s", self->dir, file);
    return stat(path, &st) ? 0 : (uint64_t)st.st_size;
}

/* Without an index, or with one of an earlier release, all of them are read. */
static void tell_progress(struct store *self)
{
    uint64_t now_ms = clock_mono_ms();
    self->read_count++;
    if (now_ms - self->told_ms >= PROGRESS_MS) {
        self->told_ms = now_ms;
        log_info("store_index_rebuilding", "evaluations=%zu so far", self->read_count);
    }
    if (self->progress)
        self->progress(self->progress_arg, self->read_count);
}

/* Adds an entry, or puts it in the place of the one with its id. */
static void put_entry(struct store *self, struct entry *entry_owned)
{
    struct entry *old = entries_find(&self->entries, entry_owned->shown.id);
    if (!old) {
        entries_add(&self->entries, entry_owned);
        return;
    }
    struct entry replaced = *old;
    *old = *entry_owned;
    *entry_owned = replaced;
    entry_free(entry_owned);
}

static void found_file(struct store *self, const char *file)
{
    uint64_t id, digest;
    if (!entry_file_parse(file + 8, &id, &digest))
        return;
    struct entry *entry = entries_find(&self->entries, id);
    if (entry && !entry->is_unseen) {
        join_files(self, entry, file);
        return;
    }
    if (entry && !entry->is_outdated && strcmp(entry->file, file) == 0) {
        entry->is_unseen = false;
        return;
    }
    entry = entry_new(id);
    entry->file = mem_strdup(file);
    entry->final = true;
    struct err err = ERR_INIT;
    if (!store_load(self, entry, &err)) {
        self->has_unread_results |= err.code != ERR_CORRUPT;
        entry_free(entry);
        return;
    }
    entry_derive(entry);
    entry->bytes = size_of(self, file);
    tell_progress(self);
    doc_free(entry->doc);
    entry->doc = NULL;
    put_entry(self, entry);
}

static void found_month(struct store *self, const char *month)
{
    owned_mem char *path = mem_printf("%s/evals/%s", self->dir, month);
    DIR *folder = opendir(path);
    const struct dirent *at;
    while (folder && (at = readdir(folder)) != NULL) {
        owned_mem char *file = mem_printf("%s/%s", month, at->d_name);
        if (ends_in_tmp(at->d_name)) {
            owned_mem char *half = mem_printf("%s/%s", path, at->d_name);
            (void)self->ops->unlink(self->ops->self, half);
        } else if (!is_dot(at->d_name)) {
            found_file(self, file);
        }
    }
    if (folder)
        closedir(folder);
}

/* Returns how many lines there were. */
static size_t read_index(struct store *self)
{
    owned_mem char *path = mem_printf("%s/evals/index.jsonl", self->dir);
    owned_mem char *line = NULL;
    size_t room = 0, count = 0;
    FILE *file = fopen(path, "re");
    if (!file)
        return 0;
    for (ssize_t bytes; (bytes = getline(&line, &room, file)) > 0; count++) {
        struct line_scan scan;
        const char *json;
        size_t len;
        line_scan_init(&scan, line, (size_t)bytes);
        struct entry *entry = line_scan_next(&scan, &json, &len) ? entry_decode(json, len) : NULL;
        if (!entry)
            continue;
        entry->is_unseen = true;
        put_entry(self, entry); /* a later line is about a later file */
    }
    (void)fclose(file);
    return count;
}

/* A line without its file keeps its entry, so that lists and totals do not change in silence. */
static void keep_absent(struct store *self)
{
    for (size_t i = 0; i < self->entries.count; i++)
        if (self->entries.order[i]->is_unseen)
            store_load(self, self->entries.order[i], NULL);
}

static void recover_sealed(struct store *self)
{
    self->entries.is_unsorted = true;
    size_t lines = read_index(self);
    owned_mem char *path = mem_printf("%s/evals", self->dir);
    DIR *folder = opendir(path);
    const struct dirent *at;
    while (folder && (at = readdir(folder)) != NULL)
        if (strlen(at->d_name) == 7 && at->d_name[4] == '-')
            found_month(self, at->d_name);
    if (folder)
        closedir(folder);
    entries_sort(&self->entries);
    keep_absent(self);
    for (size_t i = 0; i < self->entries.count; i++)
        store_relist(self, self->entries.order[i]);
    if (lines != self->entries.count || self->read_count > 0)
        store_write_index(self);
}

/* ---- the log --------------------------------------------------------------------------------- */

/* The order of entries goes by what this may change. */
static void derive_in_place(struct store *self, struct entry *entry)
{
    uint64_t before_ms = entry->shown.order_ms;
    entry_derive(entry);
    uint64_t order_ms = entry->shown.order_ms;
    entry->shown.order_ms = before_ms;
    if (order_ms != before_ms)
        entries_move(&self->entries, entry, order_ms);
}

int store_join(struct store *self, const struct delta *delta, unsigned *changed, struct entry **out,
               struct err *err)
{
    struct entry *entry = entries_find(&self->entries, delta->id);
    if (!entry) {
        entry = entry_new(delta->id);
        entries_add(&self->entries, entry);
    }
    *out = entry;
    struct err why = ERR_INIT;
    if (entry->final && !store_load(self, entry, &why) && !entry->lost)
        return err_set(err, ERR_IO, "%s", why.text); /* The file may be sound, so it stays. */
    if (!entry->doc) {
        store_uncount(self, entry);
        store_uncache(self, entry);
        entry->doc = doc_new(delta->id);
        entry->final = entry->lost = false;
    }
    if (delta->past && delta->past->digest == DOC_PURGED && !entry->doc->past)
        store_begin_deletion(self, entry->doc);
    int rc = doc_apply(entry->doc, delta, changed, err);
    if (!rc && (*changed & DOC_CHANGED_BASE))
        store_retire_bases(self, entry->doc);
    if (!rc && *changed && entry->final) {
        store_uncount(self, entry);
        entry->final = false;
        store_uncache(self, entry);
    }
    if (entry->doc->past)
        derive_in_place(self, entry);
    const struct doc_req *req = entry->doc->req;
    if (req)
        entry->shown.created_ms = req->created_ms;
    if (req && entry->shown.order_ms != entry_order_ms(req))
        entries_move(&self->entries, entry, entry_order_ms(req));
    store_count_digest(self, entry);
    store_relist(self, entry);
    return rc;
}

static bool replay_line(struct store *self, const char *json, size_t len)
{
    struct err err = ERR_INIT;
    owned_delta delta = {0};
    struct entry *entry;
    unsigned changed;
    if (delta_decode(json, len, &delta, &err)) {
        log_error("store_record_unreadable", "why=%s", err.text);
        return false;
    }
    if (store_join(self, &delta, &changed, &entry, &err))
        log_warn("store_record_refused", "why=%s", err.text);
    return true;
}

/* Errors: the file cannot be written. Then the log has to stay, and the store closed. */
static int replay_blob(struct store *self, const char *json, size_t len, bool *is_readable,
                       struct err *err)
{
    __attribute__((cleanup(blob_line_fini))) struct blob_line blob = {0};
    struct err why = ERR_INIT;
    *is_readable = blob_line_decode(json, len, &blob, &why) == 0;
    if (*is_readable)
        return store_replay_blob(self, &blob, err);
    log_error("store_record_unreadable", "why=%s", why.text);
    return 0;
}

static const char *name_of(const struct store *self, const char *path)
{
    return path + strlen(self->dir) + 1;
}

static int keep_aside(struct store *self, const char *path, const struct buf *text, size_t from,
                      struct err *err)
{
    owned_mem char *copy =
        mem_printf("%s/quarantine/%s%s", self->dir, name_of(self, path), from ? ".tail" : "");
    *strrchr(copy, '/') = '-';
    if (from == 0 && link(path, copy) == 0) /* That also keeps the bytes behind a read error. */
        return disk_sync_parent(self->ops, copy, err);
    owned_mem char *tmp = mem_printf("%s.tmp", copy);
    return disk_place_file(self->ops, tmp, copy, buf_str(text) + from, text->len - from, err);
}

/* Says whether the extent shows that more than `bytes` of a segment were synced. */
static bool was_longer(const struct store *self, const char *path, size_t bytes)
{
    struct extent_file end = segments_extent(self->dir).segment;
    return end.number == segments_number_of(strrchr(path, '/') + 1) && end.bytes > bytes;
}

static int replay_file(struct store *self, const char *path, bool newest, struct err *err)
{
    owned_buf text = BUF_INIT;
    struct err why = ERR_INIT;
    if (disk_read(path, LOG_FILE_MAX_BYTES, &text, &why) && why.code != ERR_CORRUPT)
        return err_set(err, ERR_IO, "%s", why.text);
    struct line_scan scan;
    const char *json;
    size_t len;
    bool readable = why.code == ERR_NONE;
    line_scan_init(&scan, text.data, text.len);
    while (line_scan_next(&scan, &json, &len)) {
        bool is_readable;
        if (!blob_line_matches(json, len))
            is_readable = replay_line(self, json, len);
        else if (replay_blob(self, json, len, &is_readable, err))
            return err->code;
        readable = readable && is_readable;
    }
    size_t tail = text.len - scan.good_end;
    if (!readable || line_scan_is_damaged(&scan, newest && !was_longer(self, path, scan.good_end))) {
        log_error("store_damaged", "file=%s", path);
        store_lose_records(self, name_of(self, path), scan.bad_bytes > 0 || !readable || !newest);
        return keep_aside(self, path, &text, 0, err);
    }
    if (tail > 0) { /* A full disk tears a line too, and must not prevent the start. */
        bool is_kept = keep_aside(self, path, &text, scan.good_end, &why) == 0;
        log_info("store_torn_tail", "file=%s bytes=%zu kept=%d", path, tail, is_kept);
    }
    return 0;
}

static int by_number(const void *a, const void *b)
{
    uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

/* Replays the numbered files of one folder in their order. */
static int replay_dir(struct store *self, const char *name, bool is_log, uint64_t *largest,
                      size_t *count, struct err *err)
{
    owned_mem char *path = mem_printf("%s/%s", self->dir, name);
    owned_mem uint64_t *numbers = NULL;
    size_t room = 0;
    *count = 0;
    DIR *folder = opendir(path);
    const struct dirent *at;
    while (folder && (at = readdir(folder)) != NULL) {
        uint64_t number = segments_number_of(at->d_name);
        if (number > 0) {
            numbers = mem_grow(numbers, &room, *count + 1, sizeof *numbers);
            numbers[(*count)++] = number;
        }
    }
    if (folder)
        closedir(folder);
    if (*count > 0)
        qsort(numbers, *count, sizeof *numbers, by_number);
    for (size_t i = 0; i < *count; i++) {
        owned_mem char *file = segments_path(path, numbers[i]);
        if (replay_file(self, file, is_log && i + 1 == *count, err))
            return err->code;
        *largest = numbers[i] > *largest ? numbers[i] : *largest;
    }
    return 0;
}

/* Documents that came into memory only to be joined with what they had already. */
static void drop_unchanged(struct store *self)
{
    for (size_t i = 0; i < self->entries.count; i++) {
        struct entry *entry = self->entries.order[i];
        if (entry->final && entry->doc) {
            doc_free(entry->doc);
            entry->doc = NULL;
        }
    }
}

static void lose_file(void *self, const char *file) { store_lose_records(self, file, false); }

int store_recover(struct store *self, uint64_t *number, bool *compact, struct err *err)
{
    size_t snaps, segments;
    const struct extent extent = segments_extent(self->dir);
    *number = MAX(extent.snapshot.number, extent.segment.number);
    segments_find_gaps(self->dir, lose_file, self);
    store_load_deletions(self);
    recover_sealed(self);
    if (replay_dir(self, "snap", false, number, &snaps, err) ||
        replay_dir(self, "log", true, number, &segments, err))
        return err->code;
    for (size_t i = 0; i < self->entries.count; i++)
        store_count_digest(self, self->entries.order[i]);
    if (extent.snapshot.number == 0 && extent.segment.number == 0 && snaps + segments > 0)
        log_info("store_unchecked", "without a sound " EXTENT_FILE
                                    ", a removed or shortened file of the log cannot be detected");
    drop_unchanged(self);
    store_review_losses(self, 0);
    *compact = segments > 0 || snaps > 1 || *number != extent.snapshot.number || self->losses.has_changed;
    return 0;
}
