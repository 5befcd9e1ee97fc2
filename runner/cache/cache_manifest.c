/* Writes and checks manifests: text files with the kind, checksum and size of every entry of a
 * cached folder.
 *
 * Both operations use the same walk, which generates the lines in a fixed order and passes each to
 * a callback. Writing appends the line; checking compares it with the next bytes of the stored
 * manifest. A check therefore needs no parser. */
#include "runner/cache/cache_manifest.h"

#include "proto/base/file.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define MANIFEST_MAX ((size_t)256 << 20)
#define PIECE_BYTES  ((size_t)64 << 10)
#define PATH_COLUMN  24 /* the offset of the path in a line */
#define LAST_LINE    "end\n"

struct walk {
    const char *root;
    int (*on_line)(struct walk *self, const struct buf *line, struct err *err);
    struct buf *manifest;
    size_t matched; /* in a check: the bytes of the manifest that have matched */
    uint64_t bytes; /* the size of all content read so far */
    uint64_t max_bytes;
    int origin_fd;
    /* The unread lines of the manifest of the origin, a folder with which `root` shares files
     * through hard links. NULL if there is no origin. */
    const char *origin_lines;
};

struct checksum {
    uint32_t crc;
    uint64_t bytes;
};

char *cache_manifest_path(const char *path) { return mem_printf("%s" CACHE_MANIFEST_EXT, path); }

/* ---- generating the lines -------------------------------------------------------------------- */

static int fail_to_read(const char *path, int code, struct err *err)
{
    bool is_unknown = code == EMFILE || code == ENFILE || code == ENOMEM || code == EACCES;
    errno = code;
    return err_set(err, is_unknown ? ERR_UNAVAILABLE : ERR_CORRUPT, "read %s: %m", path);
}

/* Sums the content of a file or the target of a link. Returns 0 or an errno. */
static int sum_content(const FTSENT *entry, struct checksum *out)
{
    char piece[PIECE_BYTES];
    bool is_link = entry->fts_info == FTS_SL;
    owned_fd int fd =
        is_link ? -1 : open(entry->fts_path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (!is_link && fd < 0)
        return errno;
    ssize_t got;
    do {
        got = is_link ? readlink(entry->fts_path, piece, sizeof piece)
                      : read(fd, piece, sizeof piece);
        if (got < 0)
            return errno;
        out->crc = hash_crc32c(out->crc, piece, (size_t)got);
        out->bytes += (uint64_t)got;
    } while (!is_link && got > 0 && out->bytes < (uint64_t)entry->fts_statp->st_size);
    return 0;
}

static char kind_letter(mode_t mode)
{
    if (S_ISREG(mode))
        return mode & S_IXUSR ? 'x' : 'f';
    if (S_ISLNK(mode))
        return 'l';
    return S_ISDIR(mode) ? 'd' : 'o';
}

/* If the file is a hard link to the origin's, appends the origin's line for it and returns true.
 * Both manifests are in the same order, so the origin's is scanned only once. */
static bool copy_origin_line(struct walk *self, const FTSENT *entry, struct buf *out)
{
    const char *path = entry->fts_path + strlen(self->root) + 1;
    size_t len = strlen(path);
    struct stat info;
    if (fstatat(self->origin_fd, path, &info, AT_SYMLINK_NOFOLLOW) ||
        info.st_ino != entry->fts_statp->st_ino || info.st_dev != entry->fts_statp->st_dev)
        return false;
    for (const char *end; (end = strchr(self->origin_lines, '\n')) != NULL;) {
        const char *line = self->origin_lines;
        size_t line_len = (size_t)(end - line);
        self->origin_lines = end + 1;
        if (line_len == PATH_COLUMN + strlen("./") + len && memcmp(end - len, path, len) == 0) {
            buf_append(out, line, line_len + 1);
            return true;
        }
    }
    return false;
}

static int visit_entry(struct walk *self, const FTSENT *entry, struct err *err)
{
    int info = entry->fts_info;
    struct checksum sum = {0};
    if (info == FTS_DP)
        return 0;
    if (info == FTS_DNR || info == FTS_ERR || info == FTS_NS)
        return fail_to_read(entry->fts_path, entry->fts_errno, err);
    owned_buf line = BUF_INIT;
    if (info == FTS_F && entry->fts_level > 0 && self->origin_lines &&
        copy_origin_line(self, entry, &line))
        return self->on_line(self, &line, err);
    if (info == FTS_F && self->bytes + (uint64_t)entry->fts_statp->st_size > self->max_bytes)
        return err_set(err, ERR_TOO_LARGE, "%s is too large for a manifest", self->root);
    int code = info == FTS_F || info == FTS_SL ? sum_content(entry, &sum) : 0;
    if (code)
        return fail_to_read(entry->fts_path, code, err);
    self->bytes += sum.bytes;
    buf_printf(&line, "%c %08" PRIx32 " %012" PRIu64 " .%s\n",
               kind_letter(entry->fts_statp->st_mode), sum.crc, sum.bytes,
               entry->fts_path + strlen(self->root));
    return self->on_line(self, &line, err);
}

static int by_name(const FTSENT **a, const FTSENT **b)
{
    return strcmp((*a)->fts_name, (*b)->fts_name);
}

static int walk_tree(struct walk *self, struct err *err)
{
    owned_mem char *root = mem_strdup(self->root);
    FTS *tree = fts_open((char *[]){root, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, by_name);
    if (!tree)
        return fail_to_read(root, errno, err);
    int rc = 0;
    for (const FTSENT *entry; rc == 0 && (entry = fts_read(tree)) != NULL;)
        rc = visit_entry(self, entry, err);
    if (rc == 0 && errno != 0) /* fts_read() clears errno at the end */
        rc = fail_to_read(root, errno, err);
    fts_close(tree);
    return rc;
}

/* ---- writing --------------------------------------------------------------------------------- */

int cache_write_file(const char *path, const void *bytes, size_t len, mode_t mode, struct err *err)
{
    owned_mem char *temp_path = mem_printf("%s.new", path);
    (void)unlink(temp_path); /* a killed process or a package may have left anything there */
    owned_fd int fd = open(temp_path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
    if (fd < 0)
        return err_set(err, ERR_IO, "create %s: %m", temp_path);
    int rc = fchmod(fd, mode) == 0 ? file_write_all(fd, bytes, len, err)
                                   : err_set(err, ERR_IO, "chmod %s: %m", temp_path);
    if (rc == 0 && rename(temp_path, path) != 0)
        rc = err_set(err, ERR_IO, "rename %s: %m", temp_path);
    if (rc)
        (void)unlink(temp_path);
    return rc;
}

static int append_line(struct walk *self, const struct buf *line, struct err *err)
{
    if (self->manifest->len + line->len + strlen(LAST_LINE) > MANIFEST_MAX)
        return err_set(err, ERR_TOO_LARGE, "%s has too many files for a manifest", self->root);
    buf_append(self->manifest, line->data, line->len);
    return 0;
}

int cache_manifest_write(const char *path, uint64_t max_bytes, struct err *err)
{
    return cache_manifest_derive(path, NULL, max_bytes, err);
}

int cache_manifest_derive(const char *path, const char *origin, uint64_t max_bytes, struct err *err)
{
    owned_mem char *origin_name = origin ? cache_manifest_path(origin) : NULL;
    owned_buf origin_manifest = BUF_INIT;
    owned_fd int fd = origin ? open(origin, O_PATH | O_DIRECTORY | O_CLOEXEC) : -1;
    if (origin && (fd < 0 || file_read(origin_name, MANIFEST_MAX, &origin_manifest, NULL)))
        return err_set(err, ERR_UNAVAILABLE, "%s has no manifest", origin);
    owned_mem char *name = cache_manifest_path(path);
    owned_buf text = BUF_INIT;
    struct walk walk = {.root = path,
                        .on_line = append_line,
                        .manifest = &text,
                        .max_bytes = max_bytes,
                        .origin_fd = fd,
                        .origin_lines = origin_manifest.data};
    int rc = walk_tree(&walk, err);
    buf_puts(&text, LAST_LINE);
    return rc ? rc : cache_write_file(name, text.data, text.len, 0644, err);
}

/* ---- checking -------------------------------------------------------------------------------- */

/* Names the first entry of the manifest that the disk did not have in its place. */
static int fail_to_match(const struct walk *self, struct err *err)
{
    const char *line = buf_str(self->manifest) + self->matched;
    int len = (int)strcspn(line, "\n") - PATH_COLUMN;
    if (len <= 0)
        return err_set(err, ERR_CORRUPT, "%s differs from its manifest", self->root);
    return err_set(err, ERR_CORRUPT, "%s differs from its manifest at %.*s", self->root, len,
                   line + PATH_COLUMN);
}

/* Compares a generated line with the next one of the manifest. Added entries in __pycache__ are
 * skipped. A changed file there is skipped too, but its stored line then never matches. */
static int match_line(struct walk *self, const struct buf *line, struct err *err)
{
    const char *text = buf_str(line);
    if (strncmp(buf_str(self->manifest) + self->matched, text, line->len) == 0)
        self->matched += line->len;
    else if (!strstr(text, "/__pycache__/") && !strstr(text, "/__pycache__\n"))
        return fail_to_match(self, err);
    return 0;
}

int cache_manifest_check(const char *path, uint64_t *bytes, struct err *err)
{
    owned_mem char *name = cache_manifest_path(path);
    owned_buf text = BUF_INIT;
    int rc = file_read(name, MANIFEST_MAX, &text, NULL);
    if (rc == ERR_NOT_FOUND)
        return err_set(err, ERR_NOT_FOUND, "%s has no manifest", path);
    if (rc)
        return fail_to_read(name, rc == ERR_IO ? errno : EFBIG, err);
    struct walk walk = {
        .root = path, .on_line = match_line, .manifest = &text, .max_bytes = UINT64_MAX};
    rc = walk_tree(&walk, err);
    *bytes += text.len + walk.bytes;
    if (rc == 0 && strcmp(buf_str(&text) + walk.matched, LAST_LINE) != 0)
        return fail_to_match(&walk, err);
    return rc;
}
