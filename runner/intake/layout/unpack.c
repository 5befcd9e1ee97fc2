/* Unpacks a whole archive into a temporary file, the spool. The `header_offset` of an unpacked
 * entry is the offset of its content there.
 *
 * A zip has a directory, so unwanted entries are dropped before anything is decompressed. Other
 * formats ("foreign") are read in sequence with libarchive, and their names are decoded at the end,
 * when all can be used to guess the encoding. If that pass meets unreadable data, a second pass
 * only lists the names, and a third reads the wanted files. */
#include "runner/intake/layout/unpack.h"

#include "proto/base/mem.h"
#include "proto/base/utf8.h"
#include "runner/intake/archive/archive_list.h"
#include "runner/intake/archive/foreign.h"
#include "runner/intake/archive/inflate.h"
#include "runner/intake/layout/layout_internal.h"
#include "runner/intake/layout/nested.h"

#include <errno.h>
#include <signal.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>

#define BUFFER_BYTES    ((size_t)64 << 10)
#define TRY_SECONDS     15
#define FAILURES_MAX    32 /* each failure restarts reading from the archive's beginning */
#define MIB_SHIFT       20
#define REFUSED(r, ...) err_refuse(err, ERR_UNPROCESSABLE, (r), __VA_ARGS__)

static const struct archive_fault fault_encrypted = {
    "archive-encrypted", "is encrypted; send it without a password", false};
static const struct archive_fault fault_no_link_target = {
    "archive-bad-data", "is a link to a file that is not in the archive", false};
static const struct archive_fault fault_unread = {
    "archive-bad-data",
    "cannot be unpacked: the archive is damaged or uses an unsupported compression; send a zip",
    false};

struct unpack {
    struct archive *out;
    const struct unpack_spec *spec;
    uint64_t bytes;  /* unpacked so far */
    bool is_listing; /* only list files: each gets fault_unread, and its index as header_offset */
    char buffer[BUFFER_BYTES];
};

static int count_bytes(struct unpack *self, uint64_t bytes, struct err *err)
{
    if (bytes <= self->spec->bytes_max - self->bytes) {
        self->bytes += bytes;
        return 0;
    }
    return REFUSED("archive-too-large", "it contains more than %llu MiB",
                   (unsigned long long)self->spec->bytes_named >> MIB_SHIFT);
}

/* Drops the entries that never belong to a project. Virtual environments and caches are most of the
 * data that students send, and need not be unpacked. */
static int drop_skipped(struct unpack *self, struct err *err)
{
    struct layout_notes notes = {0};
    struct archive *out = self->out;
    if (!self->spec->is_exact)
        layout_skip(out, &notes);
    for (size_t i = 0; i < notes.count; i++)
        archive_note(out, notes.rows[i].path, notes.rows[i].why, true);
    layout_notes_fini(&notes);
    size_t kept = 0;
    for (size_t i = 0; i < out->count; i++)
        if (!out->entries[i].skipped)
            out->entries[kept++] = out->entries[i];
    out->count = kept;
    if (kept > self->spec->count_max)
        return REFUSED("archive-too-many-entries",
                       "it has %zu files and folders; at most %u are allowed", kept,
                       self->spec->count_max);
    return kept > 0 ? 0 : REFUSED("archive-empty", "it contains no files");
}

/* ---- zips ------------------------------------------------------------------------------------ */

static int inflate_entry(struct unpack *self, struct inflate *inflate, struct archive_entry *entry,
                         struct err *err)
{
    uint64_t offset = self->spec->spool->source.size;
    int rc = count_bytes(self, entry->size_bytes, err);
    if (rc)
        return rc;
    ssize_t got = inflate_next(inflate, entry, err);
    while (!got && (got = inflate_read(inflate, self->buffer, BUFFER_BYTES, err)) > 0)
        got = spool_write(self->spec->spool, self->buffer, (size_t)got, err);
    if (got == ERR_UNPROCESSABLE) {
        entry->fault = inflate_fault(inflate);
        return spool_cut(self->spec->spool, offset, err);
    }
    entry->header_offset = offset;
    entry->is_unpacked = true;
    return (int)got;
}

static int unpack_zip(struct unpack *self, const struct archive_source *source, struct err *err)
{
    struct archive *out = self->out;
    int rc = archive_walk(out, source, self->spec->limits, self->spec->is_exact, err);
    if (!rc)
        rc = drop_skipped(self, err);
    if (rc)
        return rc;
    for (size_t i = 0; i < out->count; i++) /* skip oversized files by marking them as done */
        out->entries[i].is_unpacked = out->entries[i].size_bytes > self->spec->limits->file_bytes;
    struct inflate *inflate =
        inflate_new(out, 0, out->count, (struct inflate_sources){.packed = source}, err);
    rc = inflate ? 0 : err->code;
    for (size_t i = 0; !rc && i < out->count; i++) {
        struct archive_entry *entry = &out->entries[i];
        if (entry->kind != ARCHIVE_FOLDER && entry->kind != ARCHIVE_SPECIAL && !entry->fault &&
            !entry->is_unpacked)
            rc = inflate_entry(self, inflate, entry, err);
    }
    inflate_free(inflate);
    return rc;
}

/* ---- other archives -------------------------------------------------------------------------- */

/* An entry whose name is not yet decoded. */
struct raw_entry {
    struct archive_entry entry;
    char *name;
    char *link_target; /* for a hard link, the name of its target; else NULL */
};

struct raw_list {
    struct raw_entry *items;
    size_t count;
    size_t capacity;
    struct codepage_votes votes;
    uint64_t name_bytes;
};

/* Writes an item's content into the spool, or only measures it if it is too large. A nested archive
 * may be opened later, so it gets the size limit of a project instead of a file. */
static int spool_content(struct unpack *self, struct foreign *foreign, const char *name,
                         struct archive_entry *entry, struct err *err)
{
    struct spool *spool = self->spec->spool;
    uint64_t max_bytes = nested_stem(name, strlen(name)) ? self->spec->limits->project_bytes
                                                         : self->spec->limits->file_bytes;
    uint64_t declared = entry->size_bytes;
    ssize_t got;
    entry->header_offset = spool->source.size;
    entry->size_bytes = 0;
    while ((got = foreign_read(foreign, self->buffer, BUFFER_BYTES, err)) > 0) {
        int rc = count_bytes(self, (uint64_t)got, err);
        entry->size_bytes += (uint64_t)got;
        if (!rc && declared <= max_bytes && entry->size_bytes <= max_bytes)
            rc = spool_write(spool, self->buffer, (size_t)got, err);
        if (rc)
            return rc;
    }
    return (int)got;
}

static int spool_link(struct unpack *self, const char *target, struct archive_entry *entry,
                      struct err *err)
{
    entry->header_offset = self->spec->spool->source.size;
    entry->size_bytes = strlen(target);
    return spool_write(self->spec->spool, target, strlen(target), err);
}

static int add_item(struct unpack *self, struct raw_list *list, struct foreign *foreign,
                    const struct foreign_item *item, struct err *err)
{
    static const enum archive_kind kinds[] = {[FOREIGN_FILE] = ARCHIVE_FILE,
                                              [FOREIGN_FOLDER] = ARCHIVE_FOLDER,
                                              [FOREIGN_LINK] = ARCHIVE_LINK,
                                              [FOREIGN_HARD_LINK] = ARCHIVE_FILE,
                                              [FOREIGN_DEVICE] = ARCHIVE_SPECIAL};
    size_t len = strlen(item->name);
    list->name_bytes += len;
    if (list->count >= self->spec->limits->entry_count)
        return REFUSED("archive-too-many-entries", "it has more than %u files and folders",
                       self->spec->limits->entry_count);
    if (list->name_bytes > self->spec->limits->name_bytes)
        return REFUSED("archive-too-large", "its names need more than %llu MiB",
                       (unsigned long long)self->spec->limits->name_bytes >> MIB_SHIFT);
    list->items = mem_grow(list->items, &list->capacity, list->count + 1, sizeof *list->items);
    struct raw_entry *raw = &list->items[list->count++];
    *raw = (struct raw_entry){.name = mem_strdup(item->name),
                              .link_target =
                                  item->kind == FOREIGN_HARD_LINK ? mem_strdup(item->target) : NULL,
                              .entry = {.kind = (uint8_t)kinds[item->kind],
                                        .size_bytes = item->size_bytes,
                                        .executable = item->executable,
                                        .fault = item->is_encrypted ? &fault_encrypted : NULL,
                                        .is_unpacked = true}};
    if (!utf8_is_valid(raw->name, len))
        codepage_vote(&list->votes, (const uint8_t *)raw->name, len);
    if (item->is_encrypted)
        return 0;
    if (item->kind == FOREIGN_FILE && self->is_listing) {
        raw->entry.fault = &fault_unread;
        raw->entry.header_offset = list->count - 1;
        int rc = count_bytes(self, item->size_bytes, err); /* skipping may decompress, too */
        if (!rc)
            foreign_skip(foreign);
        return rc;
    }
    if (item->kind == FOREIGN_FILE)
        return spool_content(self, foreign, item->name, &raw->entry, err);
    raw->entry.size_bytes = 0;
    return item->kind == FOREIGN_LINK ? spool_link(self, item->target, &raw->entry, err) : 0;
}

static int read_items(struct unpack *self, struct raw_list *list,
                      const struct archive_source *source, struct err *err)
{
    struct foreign *foreign = foreign_open(source);
    struct foreign_item item;
    int rc;
    while ((rc = foreign_next(foreign, &item, err)) > 0)
        if ((rc = add_item(self, list, foreign, &item, err)))
            break;
    foreign_close(foreign);
    return rc;
}

/* Points each hard link to the content of its target. */
static void resolve_hard_links(struct archive *out, const struct raw_list *list,
                               const struct name_reading *how)
{
    for (size_t i = 0; i < list->count; i++) {
        const struct raw_entry *raw = &list->items[i];
        char path[ARCHIVE_PATH_MAX + 1];
        bool folder;
        if (!raw->link_target ||
            name_place((const uint8_t *)raw->name, strlen(raw->name), how, path, &folder))
            continue;
        struct archive_entry *entry = (struct archive_entry *)(uintptr_t)archive_find(out, path);
        const struct archive_entry *first = NULL;
        if (!name_place((const uint8_t *)raw->link_target, strlen(raw->link_target), how, path,
                        &folder))
            first = archive_find(out, path);
        if (!entry || entry->kind != ARCHIVE_FILE)
            continue;
        if (first && first->kind == ARCHIVE_FILE) {
            entry->header_offset = first->header_offset;
            entry->size_bytes = first->size_bytes;
            entry->fault = entry->fault ? entry->fault : first->fault;
        } else if (!entry->fault) {
            entry->fault = &fault_no_link_target;
        }
    }
}

static int place_items(struct unpack *self, const struct raw_list *list, struct err *err)
{
    const struct name_reading how = {.depth_max = self->spec->limits->depth,
                                     .names_max = self->spec->limits->name_bytes,
                                     .page = codepage_choose(&list->votes, true),
                                     .is_kept = self->spec->is_exact};
    archive_reserve(self->out, list->count);
    for (size_t i = 0; i < list->count; i++) {
        const struct raw_entry *raw = &list->items[i];
        int rc = archive_add(self->out, raw->entry, (const uint8_t *)raw->name, strlen(raw->name),
                             &how, err);
        if (rc)
            return rc;
    }
    archive_sort_unique(self->out);
    resolve_hard_links(self->out, list, &how);
    int rc = archive_check_readable(self->out, err);
    return rc ? rc : drop_skipped(self, err);
}

static int read_archive(struct unpack *self, const struct archive_source *source, struct err *err)
{
    struct raw_list list = {0};
    int rc = read_items(self, &list, source, err);
    if (!rc)
        rc = place_items(self, &list, err);
    for (size_t i = 0; i < list.count; i++) {
        free(list.items[i].name);
        free(list.items[i].link_target);
    }
    free(list.items);
    return rc;
}

/* A reader, and the number of items that it has begun. */
struct cursor {
    struct foreign *foreign;
    uint64_t count;
};

/* Advances the cursor to a listed file and unpacks it. Leaves `entry` unchanged on failure. */
static int read_listed(struct unpack *self, struct cursor *cursor, struct archive_entry *entry,
                       struct err *err)
{
    struct archive_entry read = *entry;
    struct foreign_item item;
    while (cursor->count <= entry->header_offset) {
        int rc = foreign_next(cursor->foreign, &item, err);
        if (rc <= 0)
            return rc ? rc : REFUSED(fault_unread.reason, "it ends too early");
        if (cursor->count++ < entry->header_offset)
            foreign_skip(cursor->foreign);
    }
    int rc = spool_content(self, cursor->foreign, entry->path, &read, err);
    read.fault = NULL;
    if (!rc)
        *entry = read;
    return rc;
}

static bool is_bad_data(int rc, const struct err *err)
{
    return rc == ERR_UNPROCESSABLE && strcmp(err->reason, fault_unread.reason) == 0;
}

static int by_number(const void *a, const void *b)
{
    uint64_t left = (*(struct archive_entry *const *)a)->header_offset;
    uint64_t right = (*(struct archive_entry *const *)b)->header_offset;
    return (left > right) - (left < right);
}

/* Unpacks the listed files that were not dropped. A reader is unusable after a failure, whose cause
 * may be an earlier file. So a file is given up only if it fails with a fresh reader. */
static int read_kept(struct unpack *self, const struct archive_source *source, struct err *err)
{
    owned_mem struct archive_entry **kept = mem_new_array(self->out->count, sizeof(void *));
    size_t count = 0;
    for (size_t i = 0; i < self->out->count; i++)
        if (self->out->entries[i].fault == &fault_unread)
            kept[count++] = &self->out->entries[i];
    qsort((void *)kept, count, sizeof(void *), by_number);
    struct cursor cursor = {foreign_open(source), 0};
    int rc = 0;
    for (size_t i = 0, failures = 0; !rc && i < count;) {
        if (failures == FAILURES_MAX) {
            rc = REFUSED("archive-bad-data",
                         "unpacking its files failed %d times, which is the limit; send a zip",
                         FAILURES_MAX);
            break;
        }
        bool is_new = cursor.count == 0;
        struct err cause = ERR_INIT;
        rc = read_listed(self, &cursor, kept[i], &cause);
        i += !rc || is_new;
        if (is_bad_data(rc, &cause)) {
            foreign_close(cursor.foreign);
            cursor = (struct cursor){foreign_open(source), 0};
            failures++;
            rc = 0;
        } else if (rc) {
            *err = cause;
        }
    }
    foreign_close(cursor.foreign);
    return rc;
}

/* If some content cannot be read, lists the names first and then reads only the files that are
 * kept: 7-Zip gives programs, such as those of a virtual environment, filters that libarchive may
 * not know. */
static int unpack_other(struct unpack *self, const struct archive_source *source, struct err *err)
{
    uint64_t begin = self->spec->spool->source.size;
    int rc = read_archive(self, source, err);
    if (!is_bad_data(rc, err))
        return rc;
    *err = (struct err)ERR_INIT;
    self->is_listing = true;
    self->bytes = 0;
    if ((rc = spool_cut(self->spec->spool, begin, err)) || (rc = read_archive(self, source, err)))
        return rc;
    self->bytes = 0;
    return read_kept(self, source, err);
}

int unpack(struct archive *out, const struct archive_source *source, const struct unpack_spec *spec,
           struct err *err)
{
    enum foreign_guess guess = FOREIGN_UNKNOWN;
    *out = (struct archive){0};
    owned_mem struct unpack *self = mem_new(sizeof *self);
    self->out = out;
    self->spec = spec;
    int rc = source->size > 0 ? foreign_guess(source, &guess, err)
                              : REFUSED("archive-empty", "it is empty");
    if (!rc)
        rc = guess == FOREIGN_ZIP ? unpack_zip(self, source, err) : unpack_other(self, source, err);
    if (rc)
        archive_fini(out);
    return rc;
}

int unpack_try(const struct archive_source *source, const struct unpack_spec *spec, struct err *err)
{
    pid_t pid = fork();
    if (pid < 0)
        return err_set(err, ERR_IO, "fork: %m");
    if (pid == 0) {
        struct archive archive;
        struct unpack_spec dry = *spec;
        dry.spool = &(struct spool){.fd = -1};
        (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
        (void)setrlimit(RLIMIT_CPU, &(struct rlimit){TRY_SECONDS, TRY_SECONDS});
        (void)!unpack(&archive, source, &dry, err);
        _exit(0);
    }
    int status;
    while (waitpid(pid, &status, 0) < 0)
        if (errno != EINTR)
            return err_set(err, ERR_IO, "wait for a child: %m");
    return WIFEXITED(status) && WEXITSTATUS(status) == 0
               ? 0
               : REFUSED("archive-bad-data",
                         "the archive is damaged, or unpacking it takes more than %d s",
                         TRY_SECONDS);
}
