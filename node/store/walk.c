/* Iterates over the files of a data folder or backup, and verifies them. The top-level folders
 * (areas) are visited in the order of the table below, and their contents in the order of the
 * names. So the name of one file is enough as a cursor to resume a walk. */
#include "node/store/walk.h"

#include "node/store/blob_file.h"
#include "node/store/entry.h"
#include "node/store/line.h"
#include "node/store/segments.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "proto/base/str.h"
#include "runner/cache/cache.h"

#include <dirent.h>
#include <errno.h>
#include <string.h>
#include <sys/stat.h>

#define RECORDS_MAX_BYTES ((size_t)4 << 30)

static const struct area {
    const char *name;
    enum walk_kind kind;
    bool has_folders;
    bool is_appended_to;
} areas[] = {
    {.name = "log", .kind = WALK_RECORDS, .is_appended_to = true},
    {.name = "snap", .kind = WALK_RECORDS},
    {.name = "nodes", .kind = WALK_RECORDS, .has_folders = true},
    {.name = "evals", .kind = WALK_RESULT, .has_folders = true},
    {.name = "blobs", .kind = WALK_BLOB, .has_folders = true},
    {.name = "cache", .kind = WALK_TREE},
    {.name = "envs", .kind = WALK_ENV},
};

/* ---- names ----------------------------------------------------------------------------------- */

static const char *parse_extension(const char *suffix)
{
    static const char *const exts[] = {STORE_EXTS};
    for (size_t i = 0; *suffix == '.' && i < countof(exts); i++)
        if (strcmp(exts[i], suffix + 1) == 0)
            return exts[i];
    return NULL;
}

/* Fills the fields that follow from the file's name. Returns false if the store uses no such
 * name. */
static bool parse_name(struct walk_file *file)
{
    const char *name = path_base_name(file->path);
    uint64_t digest;
    if (file->kind == WALK_RECORDS)
        return segments_number_of(name) > 0;
    if (file->kind == WALK_RESULT)
        return entry_file_parse(name, &file->id, &digest);
    owned_mem char *hex = mem_strndup(name, strnlen(name, HASH_HEX - 1));
    if (hash_from_hex(&file->hash, hex))
        return false;
    file->ext = parse_extension(name + HASH_HEX - 1);
    return file->kind == WALK_BLOB ? file->ext != NULL : name[HASH_HEX - 1] == '\0';
}

/* Returns the index of the area that a relative path lies in, or 0 if it lies in none. */
static size_t find_area(const char *name)
{
    size_t i = countof(areas) - 1;
    while (i > 0 && !str_starts_with(name, areas[i].name))
        i--;
    return i;
}

static bool comes_after(const char *name, const char *cursor)
{
    size_t own = find_area(name), other = find_area(cursor);
    return own != other ? own > other : strcmp(name, cursor) > 0;
}

/* ---- listing --------------------------------------------------------------------------------- */

static int is_finished(const struct dirent *entry)
{
    const char *dot = strrchr(entry->d_name, '.');
    return entry->d_name[0] != '.' && strcmp(dot ? dot + 1 : entry->d_name, "tmp") != 0;
}

static int compare_names(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

static int list_folder(const char *folder, struct opt_list *out, struct err *err)
{
    owned_mem struct dirent **entries = NULL;
    int count = scandir(folder, &entries, is_finished, compare_names);
    if (count < 0 && errno != ENOENT && errno != ENOTDIR)
        return err_set(err, ERR_IO, "list %s: %m", folder);
    if (count > 0)
        out->items = mem_new_array((size_t)count, sizeof *out->items);
    for (int i = 0; i < count; i++) {
        out->items[out->count++] = mem_printf("%s/%s", folder, entries[i]->d_name);
        free(entries[i]);
    }
    return 0;
}

static int enter_area(struct walk *self, struct err *err)
{
    const struct area *area = &areas[self->next_area++];
    owned_mem char *path = mem_printf("%s/%s", self->root, area->name);
    walk_fini(self);
    self->next_folder = self->next_file = 0;
    if (area->kind < self->first || area->kind > self->last)
        return 0;
    return list_folder(path, area->has_folders ? &self->folders : &self->files, err);
}

static int enter_folder(struct walk *self, struct err *err)
{
    opt_list_fini(&self->files);
    self->next_file = 0;
    return list_folder(self->folders.items[self->next_folder++], &self->files, err);
}

static bool take_file(struct walk *self, struct walk_file *out)
{
    const struct area *area = &areas[self->next_area - 1];
    const char *path = self->files.items[self->next_file++];
    bool is_last = self->next_file == self->files.count;
    *out = (struct walk_file){.kind = area->kind,
                              .path = path,
                              .name = path + strlen(self->root) + 1,
                              .may_be_torn = area->is_appended_to && is_last};
    return (!self->after || comes_after(out->name, self->after)) && parse_name(out);
}

int walk_next(struct walk *self, struct walk_file *out, struct err *err)
{
    int rc = 0;
    while (rc == 0) {
        if (self->next_file < self->files.count)
            rc = take_file(self, out);
        else if (self->next_folder < self->folders.count)
            rc = enter_folder(self, err);
        else if (self->next_area < countof(areas))
            rc = enter_area(self, err);
        else
            break;
    }
    return rc;
}

void walk_fini(struct walk *self)
{
    opt_list_fini(&self->folders);
    opt_list_fini(&self->files);
}

/* ---- verifying ------------------------------------------------------------------------------- */

/* Checks all lines. With `may_be_torn`, an incomplete last line is an interrupted write, not
 * damage. */
static bool is_damaged(const struct buf *text, bool may_be_torn)
{
    struct line_scan scan;
    const char *json;
    size_t len;
    line_scan_init(&scan, text->data, text->len);
    while (line_scan_next(&scan, &json, &len))
        ;
    return line_scan_is_damaged(&scan, may_be_torn);
}

static int verify_records(const struct walk_file *file, struct buf *text, struct err *err)
{
    if (disk_read(file->path, RECORDS_MAX_BYTES, text, err))
        return err->code;
    if (is_damaged(text, file->may_be_torn))
        return err_set(err, ERR_CORRUPT, "%s has damaged records", file->path);
    return 0;
}

static int verify_blob(const struct walk_file *file, struct err *err)
{
    owned_fd int fd = blob_file_open(file->path, &file->hash, BLOB_INSPECT, err);
    return fd < 0 ? fd : 0;
}

int walk_verify(const struct walk_file *file, struct walk_content *out, struct err *err)
{
    struct stat st;
    if (file->kind == WALK_TREE)
        return cache_verify_tree(file->path, &out->bytes, err);
    if (file->kind == WALK_ENV)
        return cache_verify_env(file->path, &out->bytes, err);
    out->bytes = stat(file->path, &st) ? 0 : (uint64_t)st.st_size;
    if (file->kind == WALK_RECORDS)
        return verify_records(file, &out->records, err);
    if (file->kind == WALK_BLOB)
        return verify_blob(file, err);
    out->doc = store_read_document(file->path, err);
    return out->doc ? 0 : err->code;
}

void walk_content_fini(struct walk_content *self)
{
    buf_fini(&self->records);
    doc_free(self->doc);
    *self = (struct walk_content){0};
}
