#include "node/store/backup.h"

#include "node/store/ext.h"
#include "node/store/line.h"
#include "node/store/segments.h"
#include "proto/base/file.h"
#include "proto/base/id.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FORMAT        1
#define SEGMENT_MAX   ((size_t)4 << 30)
#define TRIES_MAX     20 /* the log may be replaced by a shorter one while it is copied */
#define NODE_FILE_MAX 65536

struct copied {
    size_t files;
    uint64_t bytes;
    bool has_missed; /* something went while it was about to be copied */
};

/* ---- names ----------------------------------------------------------------------------------- */

struct names {
    char **list;
    size_t count, room;
};

static void names_fini(struct names *self)
{
    for (size_t i = 0; i < self->count; i++)
        free(self->list[i]);
    free(self->list);
    *self = (struct names){0};
}
#define owned_names __attribute__((cleanup(names_fini))) struct names

static int by_name(const void *a, const void *b)
{
    return strcmp(*(char *const *)a, *(char *const *)b);
}

/* In order; numbers of segments have as many digits. Half-written files are left out. */
static void list_folder(const char *path, struct names *out)
{
    DIR *folder = opendir(path);
    const struct dirent *at;
    while (folder && (at = readdir(folder)) != NULL) {
        size_t len = strlen(at->d_name);
        if (at->d_name[0] == '.' || (len > 4 && strcmp(at->d_name + len - 4, ".tmp") == 0))
            continue;
        out->list = mem_grow(out->list, &out->room, out->count + 1, sizeof *out->list);
        out->list[out->count++] = mem_strdup(at->d_name);
    }
    if (folder)
        closedir(folder);
    if (out->count > 0)
        qsort(out->list, out->count, sizeof *out->list, by_name);
}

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

/* With its date, by which old files are deleted. */
static int copy_file(const char *from, const char *to, struct copied *copied, struct err *err)
{
    struct stat source, there;
    owned_mem char *tmp = mem_printf("%s.tmp", to);
    int in = open(from, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (in < 0 && errno == ENOENT) {
        copied->has_missed = true;
        return 0;
    }
    if (in < 0 || fstat(in, &source)) {
        err_set(err, ERR_IO, "open %s: %m", from);
        mem_close_at(&in);
        return err->code;
    }
    if (stat(to, &there) == 0 && there.st_size == source.st_size) {
        close(in);
        return 0;
    }
    int out = open(tmp, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    int rc = out < 0 ? err_set(err, ERR_IO, "create %s: %m", tmp) : copy_bytes(in, out, to, err);
    const struct timespec times[2] = {source.st_atim, source.st_mtim};
    if (rc == 0 && (futimens(out, times) || fsync(out) || rename(tmp, to)))
        rc = err_set(err, ERR_IO, "write %s: %m", to);
    copied->files++;
    copied->bytes += (uint64_t)source.st_size;
    mem_close_at(&out);
    close(in);
    return rc;
}

static bool is_left_out(const char *name)
{
    const char *dot = strrchr(name, '.');
    return dot &&
           (strcmp(dot + 1, STORE_EXT_SECRET) == 0 || strcmp(dot + 1, STORE_EXT_PARCEL) == 0);
}

/* Folders of files, as evals/ and blobs/ are. */
static int copy_folders(const char *from, const char *to, struct copied *copied, struct err *err)
{
    owned_names folders = {0};
    list_folder(from, &folders);
    for (size_t i = 0; i < folders.count; i++) {
        owned_mem char *source = mem_printf("%s/%s", from, folders.list[i]);
        owned_mem char *target = mem_printf("%s/%s", to, folders.list[i]);
        owned_names files = {0};
        struct stat st;
        if (strcmp(folders.list[i], "tmp") == 0 || stat(source, &st) || !S_ISDIR(st.st_mode))
            continue;
        list_folder(source, &files);
        if (files.count > 0 && file_make_dirs(target, 0700, err))
            return err->code;
        for (size_t f = 0; f < files.count; f++) {
            owned_mem char *path = mem_printf("%s/%s", source, files.list[f]);
            owned_mem char *copy = mem_printf("%s/%s", target, files.list[f]);
            if (!is_left_out(files.list[f]) && copy_file(path, copy, copied, err))
                return err->code;
        }
    }
    return 0;
}

/* Again while files are replaced by others. */
static int copy_all(const char *from, const char *to, const char *name, struct copied *copied,
                    struct err *err)
{
    owned_mem char *source = mem_printf("%s/%s", from, name);
    owned_mem char *target = mem_printf("%s/%s", to, name);
    for (int i = 0; i < TRIES_MAX; i++) {
        copied->has_missed = false;
        if (copy_folders(source, target, copied, err))
            return err->code;
        if (!copied->has_missed)
            break;
    }
    return 0;
}

/* ---- records ----------------------------------------------------------------------------------
 */

/* What checks of a segment: its last line may be half written. */
static int copy_segment(const char *from, const char *to, struct err *err)
{
    owned_buf text = BUF_INIT;
    struct line_scan scan;
    const char *json;
    size_t len;
    if (file_read(from, SEGMENT_MAX, &text, err))
        return err->code;
    line_scan_init(&scan, text.data, text.len);
    while (line_scan_next(&scan, &json, &len))
        ;
    return file_replace(to, buf_str(&text), scan.good_end, 0600, err);
}

static int copy_segments(const char *from, const struct names *names, const char *to,
                         uint64_t *number, struct err *err)
{
    for (size_t i = 0; i < names->count; i++) {
        owned_mem char *path = mem_printf("%s/%s", from, names->list[i]);
        if (segments_number_of(names->list[i]) == 0)
            continue;
        owned_mem char *copy = segments_path(to, ++*number);
        if (copy_segment(path, copy, err))
            return err->code;
    }
    return 0;
}

/* The log is listed first: what a compaction then takes away is missed, and never overlooked. */
static int copy_records_once(const char *data, const char *to, struct err *err)
{
    owned_mem char *log = mem_printf("%s/log", data), *snap = mem_printf("%s/snap", data);
    owned_names segments = {0}, snapshots = {0};
    uint64_t number = 0;
    list_folder(log, &segments);
    list_folder(snap, &snapshots);
    if (file_remove_tree(to, err) || file_make_dirs(to, 0700, err) ||
        copy_segments(snap, &snapshots, to, &number, err))
        return err->code;
    return copy_segments(log, &segments, to, &number, err);
}

static int copy_records(const char *data, const char *to, struct err *err)
{
    owned_mem char *fresh = mem_printf("%s.tmp", to);
    int rc = ERR_NOT_FOUND;
    for (int i = 0; i < TRIES_MAX && rc == ERR_NOT_FOUND; i++)
        rc = copy_records_once(data, fresh, err);
    if (rc == ERR_NOT_FOUND)
        return err_set(err, ERR_BUSY, "the log in %s keeps changing: try again", data);
    if (rc || file_remove_tree(to, err))
        return err->code;
    if (rename(fresh, to))
        return err_set(err, ERR_IO, "rename %s: %m", fresh);
    return 0;
}

/* ---- saving -----------------------------------------------------------------------------------
 */

/* Returns owned, NULL where no node has been. */
static char *node_of(const char *data)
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

static int check_format(const char *folder, struct err *err)
{
    owned_mem char *path = mem_printf("%s/backup.json", folder);
    owned_buf text = BUF_INIT;
    if (file_read(path, NODE_FILE_MAX, &text, err))
        return err_set(err, ERR_NOT_FOUND, "there is no backup in %s", folder);
    owned_json *json = json_in_parse(buf_str(&text), text.len, NULL);
    int64_t format = json_in_int(json, "format", 0);
    if (format < 1 || format > FORMAT)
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
    if (file_exists(path))
        return check_format(folder, err);
    buf_printf(&text, "{\"format\": %d}\n", FORMAT);
    return file_replace(path, text.data, text.len, 0600, err);
}

static void say(struct buf *said, const char *what, const struct copied *copied, const char *from,
                const char *to)
{
    buf_printf(said, "%s %s to %s: %zu new files, %.1f MB\n", what, from, to, copied->files,
               (double)copied->bytes / 1e6);
}

int backup_save(const char *data, const char *folder, struct buf *said, struct err *err)
{
    struct copied copied = {0};
    owned_mem char *node = node_of(data);
    if (!node)
        return err_set(err, ERR_NOT_FOUND, "%s is not the data folder of a node: set --data", data);
    owned_mem char *records = mem_printf("%s/nodes/%s", folder, node);
    /* The log first: what leaves it for a file of its own is there by then, and so are the files
     * that both name. */
    if (file_make_dirs(records, 0700, err) || write_format(folder, err) ||
        copy_records(data, records, err) || copy_all(data, folder, "evals", &copied, err) ||
        copy_all(data, folder, "blobs", &copied, err))
        return err->code;
    say(said, "saved", &copied, data, folder);
    return 0;
}

/* ---- restoring --------------------------------------------------------------------------------
 */

/* Records of several nodes are joined by who reads them, in any order. */
static int restore_records(const char *folder, const char *data, struct err *err)
{
    owned_mem char *nodes = mem_printf("%s/nodes", folder), *log = mem_printf("%s/log", data);
    owned_names names = {0};
    uint64_t number = 0;
    list_folder(nodes, &names);
    if (file_make_dirs(log, 0700, err))
        return err->code;
    for (size_t i = 0; i < names.count; i++) {
        owned_mem char *from = mem_printf("%s/%s", nodes, names.list[i]);
        owned_names segments = {0};
        list_folder(from, &segments);
        if (copy_segments(from, &segments, log, &number, err))
            return err->code;
    }
    return 0;
}

int backup_restore(const char *data, const char *folder, struct buf *said, struct err *err)
{
    struct copied copied = {0};
    owned_mem char *node = node_of(data);
    if (check_format(folder, err))
        return err->code;
    if (node)
        return err_set(err, ERR_CONFLICT,
                       "%s has the data of a node: restore into a new folder with --data", data);
    if (copy_all(folder, data, "evals", &copied, err) ||
        copy_all(folder, data, "blobs", &copied, err) || restore_records(folder, data, err))
        return err->code;
    say(said, "restored", &copied, folder, data);
    return 0;
}
