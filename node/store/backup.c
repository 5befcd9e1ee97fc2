/* Backup and restore, which are the same copy in opposite directions.
 *
 * An audit verifies each file of the source and passes it to on_file(). Results and blobs never
 * change, so they are copied unless the target has a sound copy. The records of logs and snapshots
 * are merged in memory and written as one file. When a result expires, the node replaces it with a
 * small tombstone; a backup prefers the full result. */
#include "node/store/backup.h"

#include "node/store/ext.h"
#include "node/store/needed_bases.h"
#include "node/store/records.h"
#include "node/store/segments.h"
#include "proto/base/file.h"
#include "proto/base/id.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "proto/base/path.h"
#include "proto/base/str.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define NODE_FILE_MAX 65536

struct copy {
    struct audit audit; /* verifies the source */
    const char *to;
    struct records records;
    struct needed_bases bases;
    struct id_set results, expired; /* ids with a result, and with a tombstone of expiry */
    size_t files;
    uint64_t bytes;
};

static void copy_fini(struct copy *self)
{
    audit_fini(&self->audit);
    records_fini(&self->records);
    needed_bases_fini(&self->bases);
    id_set_fini(&self->results);
    id_set_fini(&self->expired);
}
#define owned_copy __attribute__((cleanup(copy_fini))) struct copy

/* ---- files that never change ------------------------------------------------------------------
 */

static int copy_bytes(int from, int to, const char *path, struct err *err)
{
    char piece[1 << 16];
    for (;;) {
        ssize_t got = read(from, piece, sizeof piece);
        if (got < 0 && errno == EINTR)
            continue;
        if (got < 0)
            return err_set(err, ERR_IO, "read for %s: %m", path);
        if (got == 0)
            return 0;
        if (file_write_all(to, piece, (size_t)got, err))
            return err_wrap(err, "%s", path);
    }
}

/* Copies a file atomically and durably. It keeps its times, by which a node evicts old files. */
static int copy_file(const char *from, const char *to, struct err *err)
{
    struct stat source;
    owned_mem char *tmp = mem_printf("%s.tmp", to);
    owned_mem char *folder = mem_strndup(to, (size_t)(strrchr(to, '/') - to));
    owned_fd int in = open(from, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (in < 0 || fstat(in, &source))
        return err_set(err, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, "open %s: %m", from);
    (void)fcntl(in, F_SETFL, O_NOATIME); /* fails unless this user owns the file */
    if (file_make_dirs(folder, 0700, err))
        return err->code;
    owned_fd int out = open(tmp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    int rc = out < 0 ? err_set(err, ERR_IO, "create %s: %m", tmp) : copy_bytes(in, out, to, err);
    const struct timespec times[2] = {source.st_atim, source.st_mtim};
    /* NOLINTNEXTLINE(*.StdCLibraryFunctions): rc is not 0 if open() has failed */
    if (rc == 0 && (futimens(out, times) || fsync(out) || rename(tmp, to)))
        rc = err_set(err, ERR_IO, "write %s: %m", to);
    return rc ? rc : file_sync_dir(folder, err);
}

/* Secrets, and environments that were compressed for peers (parcels), are not backed up. */
static bool is_left_out(const char *ext)
{
    return ext && (strcmp(ext, STORE_EXT_SECRET) == 0 || strcmp(ext, STORE_EXT_PARCEL) == 0);
}

/* Says whether the file is the tombstone of an evaluation that expired, rather than was deleted. */
static bool is_expiry(const struct walk_content *content)
{
    return content->doc && doc_is_gone(content->doc) && !doc_is_purged(content->doc);
}

/* Says whether the source's file (`ours`) should overwrite the target's file of the same name.
 *
 * Files are named by their content, so different results of one evaluation are saved side by side,
 * and the restored node merges them as a mesh does. Only the tombstone of an expired result shares
 * a name, with that result. It never replaces a larger damaged file, which may be the last copy of
 * the marks. */
static bool should_replace(const struct walk_content *ours, const struct walk_content *saved,
                           bool is_saved_sound)
{
    if (is_expiry(ours))
        return !is_saved_sound && saved->bytes <= ours->bytes;
    return !is_saved_sound || is_expiry(saved);
}

static int on_file(void *arg, const struct walk_file *file, const struct walk_content *content,
                   struct err *err)
{
    struct copy *self = arg;
    if (file->kind == WALK_RECORDS) {
        records_add(&self->records, &content->records, NULL);
        return 0;
    }
    if (is_left_out(file->ext))
        return 0;
    if (content->doc) {
        needed_bases_add(&self->bases, content->doc);
        id_set_add(is_expiry(content) ? &self->expired : &self->results, file->id);
    }
    owned_mem char *path = mem_printf("%s/%s", self->to, file->name);
    owned_walk_content existing = {0};
    struct err cause = ERR_INIT;
    struct walk_file target = *file;
    target.path = path;
    int rc = walk_verify(&target, &existing, &cause);
    if (!should_replace(content, &existing, rc == 0)) {
        if (rc)
            audit_fault(&self->audit, &cause);
        return 0;
    }
    if (copy_file(file->path, path, err))
        return err->code;
    if (rc == ERR_CORRUPT)
        buf_printf(self->audit.report, "repaired: %s\n", path);
    self->files++;
    self->bytes += content->bytes;
    return 0;
}

/* Copies the results and blobs, and collects the source's records in `self->records`. */
static int copy_files(struct copy *self, struct err *err)
{
    self->audit.last = WALK_BLOB;
    self->audit.on_file = on_file;
    self->audit.arg = self;
    return audit_run(&self->audit, err);
}

/* ---- records --------------------------------------------------------------------------------- */

static int write_records(const struct copy *self, const char *folder, struct err *err)
{
    owned_mem char *path = segments_path(folder, 1);
    if (file_make_dirs(folder, 0700, err))
        return err->code;
    return file_replace(path, buf_str(&self->records.text), self->records.text.len, 0600, err);
}

/* Merges the node's previously saved records with its current ones, into one file; earlier releases
 * wrote several. The source may have lost records since the last backup, even without a trace, so
 * an old record stays until a newer one or a result replaces it. */
static int update_records(struct copy *self, const char *folder, struct err *err)
{
    const struct records_filed filed = {&self->audit.results, &self->audit.blobs};
    __attribute__((cleanup(opt_list_fini))) struct opt_list extra_files = {0};
    owned_walk walk = {.root = self->to, .last = WALK_RECORDS};
    struct walk_file file;
    int rc;
    while ((rc = walk_next(&walk, &file, err)) > 0) {
        if (!str_starts_with(file.path, folder))
            continue;
        owned_walk_content old = {0};
        rc = walk_verify(&file, &old, err);
        if (rc == ERR_CORRUPT)
            buf_printf(self->audit.report, "repaired: %s\n", file.path);
        else if (rc)
            return rc;
        records_add(&self->records, &old.records, &filed);
        if (segments_number_of(path_base_name(file.path)) > 1)
            opt_list_add(&extra_files, file.path);
    }
    if (rc || write_records(self, folder, err))
        return err->code;
    for (size_t i = 0; i < extra_files.count; i++)
        (void)unlink(extra_files.items[i]); /* a file that stays is only read again */
    return 0;
}

/* ---- saving -----------------------------------------------------------------------------------
 */

/* Returns the id of the node that owns the data folder, owned; NULL if no node has used it. */
static char *read_node_id(const char *data)
{
    static const char *const files[] = {"node.a.json", "node.b.json"};
    struct id_node node;
    for (size_t i = 0; i < countof(files); i++) {
        owned_mem char *path = mem_printf("%s/%s", data, files[i]);
        owned_buf text = BUF_INIT;
        if (file_read(path, NODE_FILE_MAX, &text, NULL))
            continue;
        owned_json *json = json_in_parse(buf_str(&text), text.len, NULL);
        const char *nid = json_in_str(json, "nid", "");
        if (id_node_parse(nid, &node))
            return mem_strdup(nid);
    }
    return NULL;
}

int backup_check_format(const char *folder, struct err *err)
{
    owned_mem char *path = mem_printf("%s/backup.json", folder);
    owned_buf text = BUF_INIT;
    if (file_read(path, NODE_FILE_MAX, &text, err))
        return err_set(err, ERR_NOT_FOUND, "there is no backup in %s", folder);
    owned_json *json = json_in_parse(buf_str(&text), text.len, NULL);
    int64_t format = json_in_int(json, "format", 0);
    if (format < 1)
        return err_set(err, ERR_CORRUPT, "%s names no format", path);
    if (format > DATA_FORMAT)
        return err_set(
            err, ERR_INVALID,
            "the backup in %s was made by a later release: use that release or a newer one",
            folder);
    return 0;
}

static int write_format(const char *folder, struct err *err)
{
    owned_mem char *path = mem_printf("%s/backup.json", folder);
    owned_buf text = BUF_INIT;
    int rc = backup_check_format(folder, err);
    if (rc == ERR_INVALID)
        return rc;
    buf_printf(&text, "{\"format\": %d}\n", DATA_FORMAT);
    return file_replace(path, text.data, text.len, 0600, err);
}

static int report_summary(const struct copy *self, const char *verb, struct err *err)
{
    buf_printf(self->audit.report, "%s %s to %s: %zu new files, %.1f MB\n", verb, self->audit.root,
               self->to, self->files, (double)self->bytes / 1e6);
    return audit_verdict(&self->audit, err);
}

int backup_save(const char *data, const char *folder, audit_progress_fn *progress,
                struct buf *report, struct err *err)
{
    owned_copy copy = {.audit = {.root = data, .progress = progress, .report = report},
                       .to = folder};
    owned_mem char *node = read_node_id(data);
    if (!node)
        return err_set(err, ERR_NOT_FOUND, "%s is not the data folder of a node: set --data", data);
    owned_mem char *records = mem_printf("%s/nodes/%s", folder, node);
    if (file_make_dirs(folder, 0700, err) || write_format(folder, err) || copy_files(&copy, err) ||
        update_records(&copy, records, err))
        return err->code;
    for (size_t i = 0; i < copy.records.count; i++)
        needed_bases_add(&copy.bases, copy.records.docs[i]);
    needed_bases_check(&copy.bases, &copy.audit, folder);
    return report_summary(&copy, "saved", err);
}

/* ---- restoring ------------------------------------------------------------------------------- */

/* Removes the restored tombstones of evaluations whose full result was restored too. If a document
 * changed between its backup and its expiry, the two files have different names, and the tombstone
 * would win when the node merges them. */
static int remove_expiries(struct copy *self, struct err *err)
{
    owned_walk walk = {.root = self->to, .first = WALK_RESULT, .last = WALK_RESULT};
    struct walk_file file;
    int rc;
    id_set_sort(&self->results);
    id_set_sort(&self->expired);
    while ((rc = walk_next(&walk, &file, err)) > 0) {
        if (!id_set_has(&self->expired, file.id) || !id_set_has(&self->results, file.id))
            continue;
        owned_walk_content content = {0};
        if (walk_verify(&file, &content, err))
            return err->code;
        if (is_expiry(&content) && unlink(file.path))
            return err_set(err, ERR_IO, "remove %s: %m", file.path);
    }
    return rc;
}

int backup_restore(const char *data, const char *folder, audit_progress_fn *progress,
                   struct buf *report, struct err *err)
{
    owned_copy copy = {.audit = {.root = folder, .progress = progress, .report = report},
                       .to = data};
    owned_mem char *node = read_node_id(data), *log = mem_printf("%s/log", data);
    int rc = backup_check_format(folder, err);
    if (rc == ERR_CORRUPT)
        audit_fault(&copy.audit, err);
    else if (rc)
        return rc;
    if (node)
        return err_set(err, ERR_CONFLICT,
                       "%s has the data of a node: restore into a new folder with --data", data);
    if (copy_files(&copy, err) || remove_expiries(&copy, err) || write_records(&copy, log, err))
        return err->code;
    return report_summary(&copy, "restored", err);
}
