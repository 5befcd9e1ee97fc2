#include "runner/intake/extract.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "runner/intake/archive/name.h"
#include "runner/intake/bundle/patch.h"
#include "runner/intake/intake.h"
#include "runner/intake/layout/layout_internal.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

static const struct timespec times[2] = {{.tv_sec = INTAKE_MTIME}, {.tv_sec = INTAKE_MTIME}};

static int failed(struct err *err, const char *what, const char *path)
{
    if (errno == ENOSPC || errno == EDQUOT)
        return err_refuse(err, ERR_UNAVAILABLE, "disk-full", "there is no space for the project");
    /* In a fresh tree nothing can be in the way but what the bundle itself put there. */
    if (errno == EEXIST || errno == ENOTDIR || errno == ELOOP)
        return err_set(err, ERR_CORRUPT, "the bundle is damaged: %.200s is there twice", path);
    return err_set(err, ERR_IO, "%s %.200s: %m", what, path);
}

int extract_open(struct extract *self, const char *root, const struct archive_limits *limits,
                 struct err *err)
{
    *self = (struct extract){.root = root, .limits = *limits, .folder_fd = -1};
    self->root_fd = open(root, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    return self->root_fd < 0 ? err_set(err, ERR_IO, "open %s: %m", root) : 0;
}

void extract_close(struct extract *self)
{
    mem_close_at(&self->root_fd);
    mem_close_at(&self->folder_fd);
    for (size_t i = 0; i < self->folder_count; i++)
        free(self->folders[i]);
    free(self->folders);
    reserved_fini(&self->reserved);
    opt_list_fini(&self->settings);
}

/* Opens a folder below the root one part at a time. Returns a descriptor, or -1 with errno. */
static int open_folder(const struct extract *self, const char *path, size_t len)
{
    int at = fcntl(self->root_fd, F_DUPFD_CLOEXEC, 0);
    for (size_t start = 0, end; at >= 0 && start < len; start = end + 1) {
        char part[ARCHIVE_PART_MAX + 1];
        end = start + strcspn(path + start, "/");
        end = end < len ? end : len;
        memcpy(part, path + start, end - start);
        part[end - start] = '\0';
        int next = openat(at, part, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
        int saved = errno;
        close(at);
        errno = saved;
        at = next;
    }
    return at;
}

/* Makes the folder of `path` the current one and points `base` at the last part. */
static int enter_folder(struct extract *self, const char *path, const char **base, struct err *err)
{
    const char *slash = strrchr(path, '/');
    size_t len = slash ? (size_t)(slash - path) : 0;
    *base = slash ? slash + 1 : path;
    if (self->folder_fd >= 0 && strlen(self->folder) == len && memcmp(self->folder, path, len) == 0)
        return 0;
    mem_close_at(&self->folder_fd);
    self->folder_fd = open_folder(self, path, len);
    if (self->folder_fd < 0)
        return errno == ENOENT
                   ? err_set(err, ERR_CORRUPT, "the bundle is damaged: %.200s has no folder", path)
                   : failed(err, "open the folder of", path);
    memcpy(self->folder, path, len);
    self->folder[len] = '\0';
    return 0;
}

static int make_way(struct extract *self, const struct tar_item *item, const char *base,
                    struct err *err)
{
    struct stat st;
    if (!self->replace || fstatat(self->folder_fd, base, &st, AT_SYMLINK_NOFOLLOW))
        return 0;
    if (S_ISDIR(st.st_mode) && item->kind == ARCHIVE_FOLDER)
        return 0;
    if (!S_ISDIR(st.st_mode))
        return unlinkat(self->folder_fd, base, 0) ? failed(err, "replace", item->path) : 0;
    owned_mem char *path = mem_printf("%s/%s", self->root, item->path);
    return file_remove_tree(path, err);
}

/* Takes every folder away that has this name but for its case. */
static int clear_folder(const struct extract *self, const char *name, struct err *err)
{
    owned_mem char *top = mem_printf("%s/%s", self->root, placement_given_folder(self->placement));
    DIR *dir = opendir(top);
    if (!dir)
        return failed(err, "read the folder of", name);
    int rc = 0;
    for (const struct dirent *entry; !rc && (entry = readdir(dir)) != NULL;) {
        if (strcasecmp(entry->d_name, name) != 0)
            continue;
        owned_mem char *path = mem_printf("%s/%s", top, entry->d_name);
        rc = file_remove_tree(path, err);
    }
    closedir(dir);
    return rc;
}

/* Whether it is a folder of tests at the top of the instructor's files. */
static bool is_tests_folder(const struct extract *self, const char *path, const char *base)
{
    const char *top = placement_given_folder(self->placement);
    const struct layout_folder folder = {.path = base, .len = strlen(base)};
    return (size_t)(base - path) == strlen(top) + (*top != '\0') && layout_is_tests(&folder);
}

static int make_folder(struct extract *self, const char *path, const char *base, struct err *err)
{
    int rc = self->replaces_tests && is_tests_folder(self, path, base) ? clear_folder(self, base, err) : 0;
    if (rc)
        return rc;
    if (mkdirat(self->folder_fd, base, 0755) && !(self->replace && errno == EEXIST))
        return failed(err, "make", path);
    self->folders = mem_grow(self->folders, &self->folder_capacity, self->folder_count + 1,
                             sizeof *self->folders);
    self->folders[self->folder_count++] = mem_strdup(path);
    return 0;
}

static int make_link(struct extract *self, const struct tar_item *item, const char *base,
                     struct err *err)
{
    if (!layout_link_stays(item->path, item->target))
        return err_set(err, ERR_CORRUPT, "the bundle is damaged: a link leads out of it");
    if (symlinkat(item->target, self->folder_fd, base) ||
        utimensat(self->folder_fd, base, times, AT_SYMLINK_NOFOLLOW))
        return failed(err, "link", item->path);
    return 0;
}

/* With an `fd` of -1 the content is skipped. */
static int copy_content(struct bundle_reader *reader, int fd, uint64_t left, struct err *err)
{
    char room[64 << 10];
    for (uint64_t due = left + tar_padding(left); due > 0;) {
        size_t len = due < sizeof room ? (size_t)due : sizeof room;
        int rc = bundle_reader_read(reader, room, len, err);
        size_t real = left < len ? (size_t)left : len;
        if (!rc && fd >= 0)
            rc = file_write_all(fd, room, real, err);
        if (rc)
            return rc == ERR_IO ? failed(err, "write", "a file") : rc;
        left -= real;
        due -= len;
    }
    return 0;
}

static int make_file(struct extract *self, const struct tar_item *item, const char *base,
                     struct bundle_reader *reader, struct err *err)
{
    owned_fd int fd =
        openat(self->folder_fd, base, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0)
        return failed(err, "create", item->path);
    int rc = copy_content(reader, fd, item->size_bytes, err);
    if (rc)
        return rc;
    char start[2];
    bool is_script = self->finds_scripts && pread(fd, start, 2, 0) == 2 && memcmp(start, "#!", 2) == 0;
    if (fchmod(fd, item->executable || is_script ? 0755 : 0644) || futimens(fd, times))
        return failed(err, "finish", item->path);
    return 0;
}

static int check_item(struct extract *self, const struct tar_item *item, struct err *err)
{
    char again[ARCHIVE_PATH_MAX + 1];
    bool folder = false;
    self->item_count++;
    self->size_bytes += item->size_bytes;
    /* Folders that the archive only implied come on top of its entries. */
    if (self->item_count > (uint64_t)self->limits.project_entry_count * self->limits.depth ||
        item->size_bytes > self->limits.file_bytes || self->size_bytes > self->limits.project_bytes)
        return err_set(err, ERR_TOO_LARGE, "the bundle exceeds the limits of a project");
    /* "C:" is an ordinary name here: in the upload, it was below the project's folder. */
    bool is_drive = item->path[0] != '\0' && item->path[1] == ':';
    owned_mem char *path = mem_printf("%s%s", is_drive ? "./" : "", item->path);
    if (name_decode((const uint8_t *)path, strlen(path), UINT32_MAX, again, &folder, NULL) ||
        folder || strcmp(again, item->path) != 0)
        return err_set(err, ERR_CORRUPT, "the bundle is damaged: invalid file name");
    return 0;
}

static int place_item(const struct extract *self, struct tar_item *item, struct err *err)
{
    const char *folder = placement_given_folder(self->placement);
    owned_mem char *path = self->replace ? mem_printf("%s%s%s", folder, *folder ? "/" : "", item->path)
                                         : placement_path(self->placement, item->path);
    if (strlen(path) >= sizeof item->path)
        return err_set(err, ERR_TOO_LARGE, "the path %.200s is too long", path);
    strcpy(item->path, path);
    return 0;
}

/* Whether the project has something else at the path of a starter file or of one of its folders. */
static bool is_needless_starter(const struct extract *self, const struct tar_item *item)
{
    if (!self->replace || !placement_is_starter(self->placement, item->path))
        return false;
    const char *slash = strrchr(item->path, '/');
    owned_fd int fd = open_folder(self, item->path, slash ? (size_t)(slash - item->path) : 0);
    struct stat st;
    return fd < 0 || fstatat(fd, slash ? slash + 1 : item->path, &st, AT_SYMLINK_NOFOLLOW) == 0;
}

/* Makes the missing folders of an item. Returns 1 if its path is free then, 0 if not, or an error. */
static int find_room(struct extract *self, const struct tar_item *item, struct err *err)
{
    if (item->kind == ARCHIVE_LINK && !layout_link_stays(item->path, item->target))
        return 0;
    for (size_t len = 0;; len++) {
        len += strcspn(item->path + len, "/");
        owned_mem char *path = mem_strndup(item->path, len);
        const char *base;
        struct stat st;
        if (enter_folder(self, path, &base, err))
            return err->code;
        bool exists = fstatat(self->folder_fd, base, &st, AT_SYMLINK_NOFOLLOW) == 0;
        if (!item->path[len] || (exists && !S_ISDIR(st.st_mode)))
            return !exists;
        if (!exists && make_folder(self, path, base, err))
            return err->code;
    }
}

static int add_item(struct extract *self, struct tar_item *item, struct bundle_reader *reader,
                    struct err *err)
{
    const char *base;
    int rc = check_item(self, item, err);
    if (!rc && is_needless_starter(self, item))
        return copy_content(reader, -1, item->size_bytes, err);
    if (!rc && self->placement)
        rc = place_item(self, item, err);
    if (!rc && self->yields) {
        if ((rc = find_room(self, item, err)) == 0)
            return copy_content(reader, -1, item->size_bytes, err);
        rc = rc < 0 ? rc : 0;
    }
    if (!rc)
        rc = enter_folder(self, item->path, &base, err);
    if (!rc && self->replace && item->kind != ARCHIVE_FOLDER)
        reserved_add_given(&self->reserved, self->root, item->path);
    if (!rc)
        rc = make_way(self, item, base, err);
    if (rc)
        return rc;
    if (item->kind == ARCHIVE_FOLDER)
        return make_folder(self, item->path, base, err);
    if (strcmp(base, "testmesh.ini") == 0)
        opt_list_add(&self->settings, item->path);
    if (item->kind == ARCHIVE_LINK)
        return make_link(self, item, base, err);
    return make_file(self, item, base, reader, err);
}

static int read_tar(void *arg, void *out, size_t len, struct err *err)
{
    return bundle_reader_read(arg, out, len, err);
}

static int make_placement_folder(struct extract *self, struct err *err)
{
    const char *folder = self->replace ? placement_given_folder(self->placement)
                                       : placement_folder(self->placement);
    const char *base;
    for (size_t len = 0; folder[len];) {
        len += 1 + strcspn(folder + len + 1, "/");
        owned_mem char *path = mem_strndup(folder, len);
        if (enter_folder(self, path, &base, err) || make_folder(self, path, base, err))
            return err->code;
    }
    return 0;
}

static int add_items(struct extract *self, int fd, const struct hash *want,
                     struct extract_filter filter, struct err *err)
{
    struct bundle_reader reader;
    bundle_reader_init(&reader, fd);
    struct tar_source source = {read_tar, &reader};
    owned_mem struct tar_item *item = mem_new(sizeof *item);
    int rc;
    while ((rc = tar_get_head(item, &source, err)) > 0) {
        rc = !filter.choose || filter.choose(filter.arg, item)
                 ? add_item(self, item, &reader, err)
                 : copy_content(&reader, -1, item->size_bytes, err);
        if (rc)
            break;
    }
    if (!rc)
        rc = bundle_reader_end(&reader, want, err);
    bundle_reader_fini(&reader);
    return rc;
}

int extract_chosen(struct extract *self, int fd, const struct hash *want,
                   struct extract_filter filter, struct err *err)
{
    opt_list_fini(&self->settings);
    return make_placement_folder(self, err) ? err->code : add_items(self, fd, want, filter, err);
}

int extract_bundle(struct extract *self, int fd, const struct hash *want, struct err *err)
{
    return extract_chosen(self, fd, want, (struct extract_filter){0}, err);
}

int extract_more(struct extract *self, int fd, const struct hash *want,
                 struct extract_filter filter, struct err *err)
{
    if (lseek(fd, 0, SEEK_SET) < 0)
        return err_set(err, ERR_IO, "rewind a bundle: %m");
    self->size_bytes = self->item_count = 0;
    self->yields = true;
    int rc = add_items(self, fd, want, filter, err);
    self->yields = false;
    return rc;
}

/* Removes a path of the base, or records an entry as if it had been written. */
static int follow_row(struct extract *self, const struct listing_row *row, struct err *err)
{
    const char *base = basename(row->path);
    bool is_removed = row->kind == LISTING_REMOVED;
    if (!is_removed && row->kind != LISTING_FOLDER) {
        if (strcmp(base, "testmesh.ini") == 0)
            opt_list_add(&self->settings, row->path);
        return 0;
    }
    struct tar_item item = {.kind = ARCHIVE_FILE};
    snprintf(item.path, sizeof item.path, "%s", row->path);
    int rc = check_item(self, &item, err);
    if (!rc)
        rc = enter_folder(self, item.path, &base, err);
    if (rc)
        return rc;
    return is_removed ? make_way(self, &item, base, err) : make_folder(self, item.path, base, err);
}

int extract_patch(struct extract *self, int base_fd, int fd, const struct hash *want,
                  struct err *err)
{
    owned_patched tree;
    int rc = patched_open(&tree, base_fd, fd, err);
    const struct listing *patch = &tree.own[PATCHED_PATCH];
    self->replace = true;
    for (size_t i = patch->count; !rc && i-- > 0;) /* a folder's content first */
        if (patch->rows[i].kind == LISTING_REMOVED &&
            listing_find(&tree.own[PATCHED_BASE], patch->rows[i].path))
            rc = follow_row(self, &patch->rows[i], err);
    if (!rc)
        rc = extract_bundle(self, fd, want, err);
    opt_list_fini(&self->settings);
    for (size_t i = 0; !rc && i < tree.merged.count; i++)
        rc = follow_row(self, &tree.merged.rows[i], err);
    return rc;
}

int extract_finish(struct extract *self, struct err *err)
{
    for (size_t i = 0; i < self->folder_count; i++) {
        const char *path = self->folders[i];
        owned_fd int fd = open_folder(self, path, strlen(path));
        if (fd < 0 && self->replace && (errno == ENOENT || errno == ENOTDIR || errno == ELOOP))
            continue; /* an overlay put something else there */
        if (fd < 0 || futimens(fd, times))
            return failed(err, "finish", path);
    }
    if (fchmod(self->root_fd, 0755) || futimens(self->root_fd, times))
        return failed(err, "finish", self->root);
    return 0;
}
