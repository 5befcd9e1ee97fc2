/* Shares files between two cached versions of a project through hard links. Each operation walks
 * one folder, and a visitor decides which entries to link. A source counts as unchanged if both
 * versions have the same inode for it, and then its byte code is reused. */
#include "runner/cache/cache_share.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/pytest_files.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <unistd.h>

#define PYCACHE      "__pycache__"
#define PIECE_BYTES  ((size_t)64 << 10)
#define SETTINGS_MAX ((size_t)1 << 20)
#define READ_FLAGS   (O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC)

/* Descriptors of the folders of a walk: `from` is walked, `tree` is the new version, `base` the
 * earlier one, and `out` receives the links. Those that a visitor does not need are -1. */
struct folders {
    int from, tree, base, out;
    const char *temp_path; /* an unused path outside of these folders */
};

enum visit { VISIT_NEXT, VISIT_SKIP_FOLDER, VISIT_FAILED /* with errno */ };

/* Called for each entry, with its path relative to `from`. A folder comes before its content. */
typedef enum visit visit_fn(const struct folders *folders, const char *path, bool is_folder);

static int open_folder(const char *path) { return open(path, O_PATH | O_DIRECTORY | O_CLOEXEC); }

static int by_name(const FTSENT **a, const FTSENT **b)
{
    return strcmp((*a)->fts_name, (*b)->fts_name);
}

static int walk_tree(const char *from, struct folders folders, visit_fn *visit, struct err *err)
{
    owned_mem char *root = mem_strdup(from);
    owned_fd int fd = folders.from = open_folder(from);
    int flags = FTS_PHYSICAL | FTS_NOCHDIR | FTS_NOSTAT;
    FTS *entries = fd < 0 ? NULL : fts_open((char *[]){root, NULL}, flags, by_name);
    if (!entries)
        return err_set(err, ERR_IO, "open %s: %m", from);
    int rc = 0;
    for (FTSENT *entry; rc == 0 && (entry = fts_read(entries)) != NULL;) {
        errno = entry->fts_errno;
        enum visit next = errno ? VISIT_FAILED : VISIT_NEXT;
        if (next == VISIT_NEXT && entry->fts_level > 0 && entry->fts_info != FTS_DP)
            next = visit(&folders, entry->fts_path + strlen(root) + 1, entry->fts_info == FTS_D);
        if (next == VISIT_SKIP_FOLDER)
            fts_set(entries, entry, FTS_SKIP);
        else if (next == VISIT_FAILED)
            rc = err_set(err, ERR_IO, "share %s: %m", entry->fts_path);
    }
    if (rc == 0 && errno != 0) /* fts_read() clears errno at the end */
        rc = err_set(err, ERR_IO, "read %s: %m", from);
    fts_close(entries);
    return rc;
}

static bool stat_entry(int folder, const char *path, struct stat *out)
{
    /* NOLINTNEXTLINE(*.StdCLibraryFunctions): a missing folder is -1, and has no entry */
    return fstatat(folder, path, out, AT_SYMLINK_NOFOLLOW) == 0;
}

/* Enters `path` only if it is a real folder in `folder` too, so that later paths cannot lead
 * through a symbolic link there. */
static enum visit enter_if_folder_in(int folder, const char *path)
{
    struct stat info;
    return stat_entry(folder, path, &info) && S_ISDIR(info.st_mode) ? VISIT_NEXT
                                                                    : VISIT_SKIP_FOLDER;
}

/* ---- links ----------------------------------------------------------------------------------- */

static bool copy_file(const struct folders *folders, const char *path)
{
    char target[PATH_MAX] = "";
    struct stat info;
    if (readlinkat(folders->from, path, target, sizeof target - 1) >= 0)
        return symlinkat(target, folders->out, path) == 0;
    owned_fd int in = openat(folders->from, path, READ_FLAGS);
    if (in < 0 || fstat(in, &info))
        return false;
    owned_fd int out =
        openat(folders->out, path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, info.st_mode & 0755);
    ssize_t sent = out < 0 ? -1 : 1;
    while (sent > 0)
        sent = sendfile(out, in, NULL, PIECE_BYTES);
    return sent == 0 && futimens(out, (struct timespec[]){info.st_mtim, info.st_mtim}) == 0;
}

/* Links a file into the output folder, or else copies it. Creates missing parent folders. */
static enum visit link_file(const struct folders *folders, const char *path)
{
    if (linkat(folders->from, path, folders->out, path, 0) == 0)
        return VISIT_NEXT;
    for (const char *end = strchr(path, '/'); end; end = strchr(end + 1, '/')) {
        owned_mem char *folder = mem_strndup(path, (size_t)(end - path));
        if (mkdirat(folders->out, folder, 0755) && errno != EEXIST)
            return VISIT_FAILED;
    }
    bool is_added =
        linkat(folders->from, path, folders->out, path, 0) == 0 || copy_file(folders, path);
    return is_added ? VISIT_NEXT : VISIT_FAILED;
}

static enum visit link_entry(const struct folders *folders, const char *path, bool is_folder)
{
    if (!is_folder)
        return link_file(folders, path);
    return mkdirat(folders->out, path, 0755) ? VISIT_FAILED : VISIT_NEXT;
}

int cache_share_all(const char *tree, const char *out, struct err *err)
{
    owned_fd int fd = open_folder(out);
    return walk_tree(tree, (struct folders){.tree = -1, .base = -1, .out = fd}, link_entry, err);
}

/* ---- byte code ------------------------------------------------------------------------------- */

/* With this option pytest rewrites asserts in another way, so the base's byte code may be wrong for
 * an unchanged source. */
static bool may_have_pass_hook(const char *tree)
{
    static const char option[] = "enable_assertion_pass_hook";
    for (size_t i = 0; i < PYTEST_FILE_COUNT; i++) {
        owned_mem char *path = mem_printf("%s/%s", tree, pytest_files[i].name);
        owned_buf text = BUF_INIT;
        struct stat info;
        if (lstat(path, &info) == 0 &&
            (!S_ISREG(info.st_mode) || file_read(path, SETTINGS_MAX, &text, NULL) ||
             memmem(buf_str(&text), text.len, option, strlen(option))))
            return true;
    }
    return false;
}

static bool has_inode(int folder, const char *path, const struct stat *file)
{
    struct stat info;
    return stat_entry(folder, path, &info) && info.st_ino == file->st_ino &&
           info.st_dev == file->st_dev;
}

/* FOLDER/__pycache__/STEM.TAG.pyc is made from FOLDER/STEM.py. Stem and tag may both have dots, so
 * every source of the base that fits must be unchanged. */
static enum visit link_bytecode(const struct folders *folders, const char *path, bool is_folder)
{
    const char *name = basename(path);
    if (is_folder)
        return strcmp(name, PYCACHE) == 0 ? VISIT_NEXT : enter_if_folder_in(folders->tree, path);
    int folder_len = (int)(name - path) - (int)strlen(PYCACHE "/");
    bool has_source = false;
    if (folder_len < 0 || strncmp(path + folder_len, PYCACHE, strlen(PYCACHE)) != 0)
        return VISIT_NEXT;
    for (const char *dot = strchr(name, '.'); dot != strrchr(name, '.');
         dot = strchr(dot + 1, '.')) {
        owned_mem char *source =
            mem_printf("%.*s%.*s.py", folder_len, path, (int)(dot - name), name);
        struct stat old;
        if (!stat_entry(folders->base, source, &old))
            continue;
        if (!has_inode(folders->tree, source, &old))
            return VISIT_NEXT;
        has_source = true;
    }
    return has_source ? link_file(folders, path) : VISIT_NEXT;
}

static enum visit link_changed_source(const struct folders *folders, const char *path,
                                      bool is_folder)
{
    const char *dot = strrchr(path, '.');
    struct stat info;
    if (is_folder || !dot || strcmp(dot, ".py") != 0 ||
        (stat_entry(folders->tree, path, &info) && has_inode(folders->base, path, &info)))
        return VISIT_NEXT;
    return link_file(folders, path);
}

static int link_selected(const char *tree, const char *base, const char *from, const char *out,
                         visit_fn *visit, struct err *err)
{
    owned_fd int tree_fd = open_folder(tree);
    owned_fd int base_fd = open_folder(base);
    owned_fd int out_fd = open_folder(out);
    return walk_tree(from, (struct folders){.tree = tree_fd, .base = base_fd, .out = out_fd}, visit,
                     err);
}

int cache_share_code(const char *tree, const char *base, const char *code, const char *out,
                     struct err *err)
{
    return may_have_pass_hook(tree) ? 0 : link_selected(tree, base, code, out, link_bytecode, err);
}

int cache_share_changed(const char *tree, const char *base, const char *out, struct err *err)
{
    return link_selected(tree, base, tree, out,
                         may_have_pass_hook(tree) ? link_entry : link_changed_source, err);
}

/* ---- equal files ----------------------------------------------------------------------------- */

static bool is_equal(const struct folders *folders, const char *path)
{
    struct stat ours, theirs;
    if (!stat_entry(folders->from, path, &ours) || !stat_entry(folders->base, path, &theirs) ||
        !S_ISREG(ours.st_mode) || ours.st_mode != theirs.st_mode ||
        ours.st_size != theirs.st_size || ours.st_mtime != theirs.st_mtime ||
        ours.st_mtim.tv_nsec != theirs.st_mtim.tv_nsec)
        return false;
    owned_fd int a = openat(folders->from, path, READ_FLAGS);
    owned_fd int b = openat(folders->base, path, READ_FLAGS);
    for (char left[PIECE_BYTES], right[PIECE_BYTES]; a >= 0 && b >= 0;) {
        ssize_t got = read(a, left, sizeof left);
        if (got <= 0 || read(b, right, sizeof right) != got ||
            memcmp(left, right, (size_t)got) != 0)
            return got == 0;
    }
    return false;
}

static enum visit replace_equal(const struct folders *folders, const char *path, bool is_folder)
{
    if (is_folder)
        return enter_if_folder_in(folders->base, path);
    /* NOLINTNEXTLINE(*.StdCLibraryFunctions): no file is equal in a missing folder */
    if (!is_equal(folders, path) || linkat(folders->base, path, AT_FDCWD, folders->temp_path, 0))
        return VISIT_NEXT;
    return renameat(AT_FDCWD, folders->temp_path, folders->from, path) ? VISIT_FAILED : VISIT_NEXT;
}

int cache_share_equal(const char *tree, const char *base, struct err *err)
{
    owned_mem char *temp_path = mem_printf("%s.tmp", tree);
    owned_fd int fd = open_folder(base);
    int rc =
        walk_tree(tree, (struct folders){.tree = -1, .base = fd, .out = -1, .temp_path = temp_path},
                  replace_equal, err);
    (void)unlink(temp_path);
    return rc;
}

int helper_share_main(int argc, char **argv)
{
    struct err err = ERR_INIT;
    int rc;
    umask(022);
    if (argc == 6 && strcmp(argv[1], "code") == 0)
        rc = cache_share_code(argv[2], argv[3], argv[4], argv[5], &err);
    else if (argc == 5 && strcmp(argv[1], "changed") == 0)
        rc = cache_share_changed(argv[2], argv[3], argv[4], &err);
    else if (argc == 4 && strcmp(argv[1], "equal") == 0)
        rc = cache_share_equal(argv[2], argv[3], &err);
    else
        rc = err_set(&err, ERR_INVALID, "usage: share code|changed|equal TREE BASE [[CODE] OUT]");
    fprintf(rc ? stderr : stdout, "%s\n", rc ? err.text : "done");
    return rc ? 2 : 0;
}
