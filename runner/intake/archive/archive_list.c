/* Collects, sorts and deduplicates the entries of an uploaded archive. Problems are attached to
 * single entries as faults, so that they fail one project and not the upload. Strings live in 64
 * KiB blocks that are freed with the archive. */
#include "runner/intake/archive/archive_list.h"

#include "proto/base/array.h"
#include "proto/base/mem.h"
#include "proto/base/utf8.h"

#include <string.h>

#define BLOCK_BYTES (64u << 10)

static const struct archive_fault fault_no_name = {"archive-bad-name", "has no name", true};
static const struct archive_fault fault_folder_with_data = {
    "archive-bad-name", "has the name of a folder but contains data", false};
static const struct archive_fault fault_not_a_folder = {
    "archive-bad-name", "has the name of a folder but is not one", false};
static const struct archive_fault fault_duplicate = {"archive-duplicate", "is in the archive twice",
                                                     false};
static const struct archive_fault fault_file_and_folder = {
    "archive-conflict", "is in the archive as a folder and as a file", false};

static const char *keep_text(struct archive *self, const char *text, size_t len)
{
    if (self->block_left < len + 1) {
        array_append(self->blocks, self->block_count, self->block_capacity,
                     mem_resize(NULL, BLOCK_BYTES, 1));
        self->block_left = BLOCK_BYTES;
    }
    char *at = self->blocks[self->block_count - 1] + BLOCK_BYTES - self->block_left;
    memcpy(at, text, len + 1);
    self->block_left -= len + 1;
    self->name_bytes += len + 1;
    return at;
}

const char *archive_keep(struct archive *self, const char *text)
{
    return keep_text(self, text, strlen(text));
}

const struct archive_fault *archive_keep_fault(struct archive *self, const char *reason,
                                               const char *why)
{
    struct archive_fault *fault = mem_new(sizeof *fault);
    *fault = (struct archive_fault){reason, archive_keep(self, why), false};
    self->blocks =
        mem_grow(self->blocks, &self->block_capacity, self->block_count + 1, sizeof *self->blocks);
    /* The block that receives strings must stay the last one. */
    self->blocks[self->block_count] = self->blocks[self->block_count - 1];
    self->blocks[self->block_count - 1] = (char *)fault;
    self->block_count++;
    return fault;
}

void archive_reserve(struct archive *self, size_t count)
{
    self->entries = mem_resize(self->entries, self->count + count + 1, sizeof *self->entries);
}

void archive_note(struct archive *self, const char *path, const char *why, bool is_left_out)
{
    if (self->note_count == ARCHIVE_NOTES_MAX)
        return;
    array_append(
        self->notes, self->note_count, self->note_capacity,
        (struct archive_note){archive_keep(self, path), archive_keep(self, why), is_left_out});
}

/* Makes an entry a folder if its name ends in a slash. Sets a fault if its kind or size contradicts
 * that. */
static void reconcile_kind(struct archive_entry *entry, bool is_named_folder)
{
    const struct archive_fault *fault = NULL;
    if (is_named_folder && (entry->kind == ARCHIVE_LINK || entry->kind == ARCHIVE_SPECIAL))
        fault = &fault_not_a_folder;
    else if (is_named_folder)
        entry->kind = ARCHIVE_FOLDER;
    if (entry->kind == ARCHIVE_FOLDER && entry->size_bytes > 0)
        fault = &fault_folder_with_data;
    entry->fault = entry->fault ? entry->fault : fault;
}

/* Returns the name as the archive spells it, or NULL if that equals the normalised path. For an
 * entry with a fault, returns a printable form of the name. */
static const char *keep_original_name(struct archive *self, const struct archive_entry *entry,
                                      const uint8_t *raw, size_t len, struct name_reading how)
{
    char kept[ARCHIVE_PATH_MAX + 1];
    char shown[NAME_SHOW_MAX];
    bool folder;
    how.is_kept = true;
    if (entry->fault) {
        return archive_keep(self, name_show(raw, len, shown));
    }
    if (utf8_is_ascii(entry->path) || name_place(raw, len, &how, kept, &folder) ||
        strcmp(kept, entry->path) == 0)
        return NULL;
    return keep_text(self, kept, strlen(kept));
}

int archive_add(struct archive *self, struct archive_entry entry, const uint8_t *raw, size_t len,
                const struct name_reading *how, struct err *err)
{
    char path[ARCHIVE_PATH_MAX + 1];
    bool is_named_folder;
    const struct archive_fault *fault = name_place(raw, len, how, path, &is_named_folder);
    entry.path_len = (uint16_t)strlen(path);
    if (!fault && entry.path_len == 0 && (is_named_folder || entry.kind == ARCHIVE_FOLDER))
        return 0;
    if (!fault && entry.path_len == 0)
        fault = &fault_no_name;
    if (self->name_bytes + 2 * ((uint64_t)entry.path_len + 1) > how->names_max)
        return err_refuse(err, ERR_UNPROCESSABLE, "archive-too-large",
                          "the names in the archive need more than %llu MiB",
                          (unsigned long long)how->names_max >> 20);
    if (fault && fault->is_lost) {
        archive_note(self, path, fault->why, true);
        self->lost = self->lost ? self->lost : fault;
        return 0;
    }
    entry.fault = fault ? fault : entry.fault;
    reconcile_kind(&entry, is_named_folder);
    entry.path = keep_text(self, path, entry.path_len);
    entry.spelled = keep_original_name(self, &entry, raw, len, *how);
    self->entries[self->count++] = entry;
    return 0;
}

static int by_path(const void *a, const void *b)
{
    const struct archive_entry *left = a;
    const struct archive_entry *right = b;
    return archive_path_compare(left->path, right->path);
}

static void sort_entries(struct archive *self)
{
    if (self->count > 0)
        qsort(self->entries, self->count, sizeof *self->entries, by_path);
}

static bool has_same_path(const struct archive_entry *a, const struct archive_entry *b)
{
    return a->path_len == b->path_len && memcmp(a->path, b->path, a->path_len) == 0;
}

/* Gives entries that collide only through Unicode normalisation their original names back. Returns
 * whether any path has changed. */
static bool restore_colliding_names(struct archive *self)
{
    bool is_changed = false;
    for (size_t i = 0, end; i < self->count; i = end) {
        bool has_file = self->entries[i].kind != ARCHIVE_FOLDER;
        for (end = i + 1; end < self->count; end++) {
            if (!has_same_path(&self->entries[i], &self->entries[end]))
                break;
            has_file |= self->entries[end].kind != ARCHIVE_FOLDER;
        }
        for (size_t at = i; has_file && end - i > 1 && at < end; at++) {
            struct archive_entry *entry = &self->entries[at];
            if (!entry->spelled || entry->fault)
                continue;
            entry->path = entry->spelled;
            entry->path_len = (uint16_t)strlen(entry->spelled);
            entry->spelled = NULL;
            is_changed = true;
        }
    }
    return is_changed;
}

static bool is_below(const struct archive_entry *entry, const struct archive_entry *folder)
{
    return entry->path_len > folder->path_len && entry->path[folder->path_len] == '/' &&
           memcmp(entry->path, folder->path, folder->path_len) == 0;
}

static void set_fault(struct archive_entry *entry, const struct archive_fault *fault)
{
    if (fault && !entry->fault)
        entry->fault = fault;
}

/* Merges `entry` into its predecessor and returns true if both have the same path. Also detects a
 * file that is used as a folder, since the paths below it sort directly after it. */
static bool merge_duplicate(struct archive_entry *before, const struct archive_entry *entry)
{
    bool is_folder = before->kind == ARCHIVE_FOLDER;
    if (has_same_path(before, entry)) {
        bool is_entry_folder = entry->kind == ARCHIVE_FOLDER;
        set_fault(before, entry->fault);
        if (!is_folder || !is_entry_folder)
            set_fault(before,
                      is_folder || is_entry_folder ? &fault_file_and_folder : &fault_duplicate);
        if (is_entry_folder)
            before->kind = ARCHIVE_FOLDER;
        return true;
    }
    if (!is_folder && is_below(entry, before)) {
        set_fault(before, &fault_file_and_folder);
        before->kind = ARCHIVE_FOLDER;
    }
    return false;
}

void archive_sort_unique(struct archive *self)
{
    sort_entries(self);
    if (restore_colliding_names(self))
        sort_entries(self);
    size_t kept = 0;
    for (size_t i = 0; i < self->count; i++)
        if (self->entries[i].path_len > 0 &&
            (kept == 0 || !merge_duplicate(&self->entries[kept - 1], &self->entries[i])))
            self->entries[kept++] = self->entries[i];
    self->count = kept;
    for (size_t i = 0; i < kept; i++)
        if (!self->entries[i].fault)
            self->entries[i].spelled = NULL; /* only error messages still need it */
}

int archive_check_readable(const struct archive *self, struct err *err)
{
    const struct archive_entry *first = NULL;
    for (size_t i = 0; i < self->count; i++) {
        const struct archive_entry *entry = &self->entries[i];
        if (entry->kind == ARCHIVE_FOLDER || entry->size_bytes == 0)
            continue;
        first = first ? first : entry;
        if (!entry->fault || entry->fault != first->fault)
            return 0;
    }
    if (first && (strcmp(first->fault->reason, "archive-encrypted") == 0 ||
                  strcmp(first->fault->reason, "archive-method") == 0))
        return err_refuse(err, ERR_UNPROCESSABLE, first->fault->reason, "%.200s %s", first->path,
                          first->fault->why);
    if (self->count == 0 && self->lost)
        return err_refuse(err, ERR_UNPROCESSABLE, self->lost->reason,
                          "the archive contains \"%.200s\", which %s", self->notes[0].path,
                          self->lost->why);
    return 0;
}
