#include "cli/pack.h"

#include "cli/skip.h"
#include "cli/withheld.h"
#include "proto/base/file.h"
#include "proto/base/folders.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <zip.h>

/* Level 1: a zip for one trip; the network here is mostly this machine. */
#define DEFLATE_LEVEL 1

struct walk {
    struct pack *pack;
    zip_t *zip;
    struct err *err;
    struct withheld *withheld; /* borrowed; or NULL */
    bool is_tests; /* settings in their folder go to the top */
};

static int zip_trouble(struct walk *self, const char *path)
{
    return err_set(self->err, ERR_IO, "zip %.300s: %s", path, zip_strerror(self->zip));
}

/* Adds one entry from a source that libzip then owns. */
static int add_source(struct walk *self, const char *name, zip_source_t *source, mode_t mode)
{
    zip_int64_t index = source != NULL ? zip_file_add(self->zip, name, source, 0) : -1;
    if (index < 0) {
        zip_source_free(source);
        return zip_trouble(self, name);
    }
    zip_uint64_t at = (zip_uint64_t)index;
    zip_set_file_compression(self->zip, at, ZIP_CM_DEFLATE, DEFLATE_LEVEL);
    zip_file_set_external_attributes(self->zip, at, 0, ZIP_OPSYS_UNIX, (zip_uint32_t)mode << 16);
    self->pack->files++;
    return 0;
}

static int add_link(struct walk *self, const char *path, const char *name, mode_t mode)
{
    char target[PATH_MAX];
    ssize_t len = readlink(path, target, sizeof(target));
    if (len < 0)
        return err_set(self->err, ERR_IO, "read the link %.300s: %m", path);
    char *copy = mem_strndup(target, (size_t)len);
    return add_source(self, name, zip_source_buffer(self->zip, copy, (zip_uint64_t)len, 1), mode);
}

static int add_file(struct walk *self, const char *path, const char *name, mode_t mode)
{
    if (access(path, R_OK) != 0)
        return err_set(self->err, ERR_IO, "read %.300s: %m", path);
    return add_source(self, name, zip_source_file(self->zip, path, 0, -1), mode);
}

static int add_folder(struct walk *self, const char *path, const char *name, unsigned depth);

static bool is_omitted(const struct pack *self, const char *path)
{
    for (size_t i = 0; self->omit != NULL && i < self->omit->count; i++) {
        if (strcmp(self->omit->items[i], path) == 0)
            return true;
    }
    return false;
}

static bool is_venv(const char *path)
{
    owned_mem char *mark = mem_printf("%s/" SKIP_VENV_MARK, path);
    return file_exists(mark);
}

bool pack_skips(const char *path, mode_t mode)
{
    return !(S_ISDIR(mode) || S_ISREG(mode) || S_ISLNK(mode)) ||
           skip_entry(strrchr(path, '/') + 1, S_ISDIR(mode)) || (S_ISDIR(mode) && is_venv(path));
}

static int add_entry(struct walk *self, const char *path, const char *name, unsigned depth)
{
    struct stat stat;
    if (is_omitted(self->pack, path)) {
        self->pack->omitted++;
        return 0;
    }
    if (lstat(path, &stat) != 0)
        return err_set(self->err, ERR_IO, "stat %.300s: %m", path);
    if (pack_skips(path, stat.st_mode)) {
        self->pack->skipped++;
        return 0;
    }
    if (withheld_take(self->withheld, path, stat.st_mode)) {
        /* Tests may write to the folder. An empty x.egg-info would pass for a broken package. */
        bool stays_empty = S_ISDIR(stat.st_mode) && !str_ends_with(name, "-info");
        return stays_empty && zip_dir_add(self->zip, name, 0) < 0 ? zip_trouble(self, name) : 0;
    }
    if (self->pack->files >= PACK_ENTRIES_MAX)
        return err_set(self->err, ERR_TOO_LARGE, "%.300s: more than %d files in total", path,
                       PACK_ENTRIES_MAX);
    if (S_ISDIR(stat.st_mode))
        return add_folder(self, path, name, depth + 1);
    if (S_ISLNK(stat.st_mode))
        return add_link(self, path, name, stat.st_mode);
    return add_file(self, path, name, stat.st_mode);
}

static int no_dots(const struct dirent *entry)
{
    return strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0;
}

static bool goes_to_top(const struct walk *self, const char *name, unsigned depth)
{
    return self->is_tests && depth == 0 && folders_is_read_at_top(name);
}

/* In byte order: the same folder gives the same archive. */
static int by_bytes(const struct dirent **a, const struct dirent **b)
{
    return strcmp((*a)->d_name, (*b)->d_name);
}

static int add_folder(struct walk *self, const char *path, const char *name, unsigned depth)
{
    if (depth > PACK_DEPTH_MAX)
        return err_set(self->err, ERR_TOO_LARGE,
                       "%.300s: folders are nested more than %d levels deep", path, PACK_DEPTH_MAX);
    size_t files_before = self->pack->files, omitted_before = self->pack->omitted;
    zip_int64_t index = *name != '\0' ? zip_dir_add(self->zip, name, 0) : 0;
    if (index < 0)
        return zip_trouble(self, name);
    struct dirent **entries = NULL;
    int count = scandir(path, &entries, no_dots, by_bytes);
    if (count < 0)
        return err_set(self->err, ERR_IO, "read the folder %.300s: %m", path);
    int rc = 0;
    withheld_enter(self->withheld, path);
    for (int i = 0; i < count; i++) {
        owned_mem char *below = mem_printf("%s/%s", path, entries[i]->d_name);
        bool is_at_top = *name == '\0' || goes_to_top(self, entries[i]->d_name, depth);
        owned_mem char *inside =
            mem_printf("%s%s%s", is_at_top ? "" : name, is_at_top ? "" : "/", entries[i]->d_name);
        if (rc == 0)
            rc = add_entry(self, below, inside, depth);
        free(entries[i]);
    }
    free(entries);
    withheld_leave(self->withheld, path, self->pack->files == files_before);
    bool is_emptied = self->pack->omitted > omitted_before && self->pack->files == files_before;
    if (rc == 0 && *name != '\0' && is_emptied && zip_delete(self->zip, (zip_uint64_t)index) != 0)
        return zip_trouble(self, name);
    return rc;
}

/* Returns a top-level name, owned, that the zip has not yet. */
static char *top_name(struct walk *self, const char *real)
{
    const char *base = strrchr(real, '/') + 1;
    if (*base == '\0')
        base = "project";
    owned_mem char *first = mem_printf("%s/", base);
    if (zip_name_locate(self->zip, first, 0) < 0)
        return mem_strdup(base);
    for (unsigned i = 2;; i++) {
        owned_mem char *next = mem_printf("%s-%u/", base, i);
        if (zip_name_locate(self->zip, next, 0) < 0)
            return mem_printf("%s-%u", base, i);
    }
}

static int add_top(struct walk *self, const char *folder)
{
    owned_mem char *real = realpath(folder, NULL);
    if (real == NULL)
        return err_set(self->err, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, "%.300s: %m", folder);
    owned_mem char *name = top_name(self, real);
    return add_folder(self, real, name, 0);
}

static bool is_called_tests(const char *name, size_t len)
{
    return (len == 5 && strncasecmp(name, "tests", 5) == 0) ||
           (len == 4 && strncasecmp(name, "test", 4) == 0);
}

bool pack_is_called_tests(const char *folder)
{
    const char *base = strrchr(folder, '/') + 1;
    return is_called_tests(base, strlen(base));
}

bool pack_is_folder(const char *path)
{
    struct stat stat_;
    return stat(path, &stat_) == 0 && S_ISDIR(stat_.st_mode);
}

/* Packs a folder of tests, or a module of one. */
static int add_tests(struct walk *self, const char *path)
{
    owned_mem char *real = realpath(path, NULL);
    struct stat stat_;
    if (real == NULL || stat(real, &stat_) != 0)
        return err_set(self->err, errno == ENOENT ? ERR_NOT_FOUND : ERR_IO, "%.300s: %m", path);
    const char *base = strrchr(real, '/') + 1;
    if (S_ISDIR(stat_.st_mode)) {
        self->is_tests = pack_is_called_tests(real);
        return add_folder(self, real, self->is_tests ? base : "", 0);
    }
    const char *parent = base - 1;
    while (parent > real && parent[-1] != '/')
        parent--;
    size_t len = (size_t)(base - 1 - parent);
    owned_mem char *name = is_called_tests(parent, len)
                               ? mem_printf("%.*s/%s", (int)len, parent, base)
                               : mem_strdup(base);
    return add_file(self, real, name, stat_.st_mode);
}

static char *temporary_path(int *fd, struct err *err)
{
    const char *folder = getenv("TMPDIR");
    char *path = mem_printf("%s/testmesh-XXXXXX", folder != NULL && *folder ? folder : "/tmp");
    *fd = mkostemp(path, O_CLOEXEC);
    if (*fd < 0) {
        err_set(err, ERR_IO, "create the temporary file %.300s: %m", path);
        free(path);
        return NULL;
    }
    return path;
}

char *pack_new_file(const void *bytes, size_t len, struct err *err)
{
    owned_fd int fd = -1;
    char *path = temporary_path(&fd, err);
    if (path == NULL || file_write_all(fd, bytes, len, err) == 0)
        return path;
    unlink(path);
    free(path);
    return NULL;
}

static int close_zip(struct walk *self)
{
    struct stat stat;
    if (zip_close(self->zip) != 0) {
        err_set(self->err, ERR_IO, "zip: %s", zip_strerror(self->zip));
        zip_discard(self->zip);
        return ERR_IO;
    }
    if (lstat(self->pack->path, &stat) != 0)
        return err_set(self->err, ERR_IO, "%s: %m", self->pack->path);
    self->pack->bytes = (uint64_t)stat.st_size;
    return 0;
}

static int begin(struct walk *self, struct pack *pack, struct err *err)
{
    int code = 0;
    *self = (struct walk){.pack = pack, .err = err};
    *pack = (struct pack){.omit = pack->omit, .withhold = pack->withhold,
                          .path = pack_new_file("", 0, err)};
    if (pack->path == NULL)
        return err->code;
    self->zip = zip_open(pack->path, ZIP_TRUNCATE, &code);
    return self->zip == NULL ? err_set(err, ERR_IO, "zip: cannot create %s", pack->path) : 0;
}

/* `rc` is what became of the packing, `first` what there was to pack. */
static int end(struct walk *self, int rc, const char *first)
{
    if (rc == 0 && self->pack->files == 0)
        rc = err_set(self->err, ERR_INVALID, "%.300s: contains no files to send", first);
    if (rc == 0)
        rc = close_zip(self);
    else if (self->zip != NULL)
        zip_discard(self->zip);
    if (rc != 0)
        pack_fini(self->pack);
    return rc;
}

/* Only lists the files; libzip reads them in end(). */
static int walk_folders(struct walk *self, struct pack *pack, struct withheld *withheld,
                        char *const *folders, size_t count, struct err *err)
{
    int rc = begin(self, pack, err);
    self->withheld = withheld;
    for (size_t i = 0; i < count && rc == 0; i++)
        rc = add_top(self, folders[i]);
    return rc;
}

int pack_folders(struct pack *self, char *const *folders, size_t count, struct err *err)
{
    struct walk walk;
    struct withheld *withheld = self->withhold != NULL ? withheld_new(self->withhold) : NULL;
    bool walks_again = false;
    int rc = walk_folders(&walk, self, withheld, folders, count, err);
    if (rc == 0)
        rc = withheld_review(withheld, folders, count, &walks_again, err);
    if (walks_again) {
        zip_discard(walk.zip);
        unlink(self->path);
        free(self->path);
        rc = walk_folders(&walk, self, withheld, folders, count, err);
    }
    owned_buf line = BUF_INIT;
    withheld_put(withheld, &line);
    withheld_free(withheld);
    fputs(buf_str(&line), stderr);
    return end(&walk, rc, folders[0]);
}

int pack_tests(struct pack *self, const char *path, struct err *err)
{
    struct walk walk;
    int rc = begin(&walk, self, err);
    return end(&walk, rc == 0 ? add_tests(&walk, path) : rc, path);
}

static int add_part(struct walk *self, const char *path, bool is_content)
{
    const char *name = strrchr(path, '/') + 1;
    owned_mem char *as_folder = mem_printf("%s/", name);
    struct stat stat_;
    if (stat(path, &stat_) != 0)
        return err_set(self->err, ERR_IO, "stat %.300s: %m", path);
    if (zip_name_locate(self->zip, name, 0) >= 0 || zip_name_locate(self->zip, as_folder, 0) >= 0)
        return err_set(self->err, ERR_INVALID,
                       "%.300s: another path ends in the same name; name their common folder", path);
    if (S_ISDIR(stat_.st_mode))
        return add_folder(self, path, is_content ? "" : name, 0);
    return add_file(self, path, name, stat_.st_mode);
}

int pack_parts(struct pack *self, const struct opt_list *paths, bool is_content, struct err *err)
{
    struct walk walk;
    int rc = begin(&walk, self, err);
    for (size_t i = 0; i < paths->count && rc == 0; i++)
        rc = add_part(&walk, paths->items[i], is_content);
    return end(&walk, rc, paths->items[0]);
}

void pack_fini(struct pack *self)
{
    if (self->path != NULL)
        unlink(self->path);
    free(self->path);
    *self = (struct pack){0};
}
