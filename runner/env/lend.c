/* Shares installed environments between the nodes of one machine, through hard links in a common
 * folder. A tree is linked under a temporary name and then renamed, so it appears complete. Link
 * counts show whether any node still uses it. */
#include "runner/env/lend.h"

#include "proto/base/dir.h"
#include "proto/base/file.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "runner/cache/cache_manifest.h"
#include "runner/env/env.h"

#include <errno.h>
#include <fcntl.h>
#include <fts.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define LOCK_EXT ".lock"
#define TEMP_EXT ".new"

/* Every environment has this file. If the shared copy has only one link, no node uses the tree. */
#define WITNESS "pyvenv.cfg"

int lend_open(const char *shared, struct err *err)
{
    struct stat info;
    if (file_make_dirs(shared, 0700, err) != 0)
        return (int)err->code;
    if (lstat(shared, &info) != 0)
        return err_set(err, ERR_IO, "open %s: %m", shared);
    if (!S_ISDIR(info.st_mode) || info.st_uid != geteuid() || (info.st_mode & 022) != 0)
        return err_set(err, ERR_FORBIDDEN,
                       "%s must be a folder of this node's user that nobody else can write to",
                       shared);
    return 0;
}

static char *make_path(const struct lend_place *place, const char *ext)
{
    return mem_printf("%s/%s%s", place->shared, place->content, ext);
}

/* Applies the flock() `operation` to the tree's lock file. Returns the descriptor, or -1 on an
 * error or if LOCK_NB finds the file locked. */
static int lock_tree(const struct lend_place *place, int operation)
{
    owned_mem char *path = make_path(place, LOCK_EXT);
    int fd = open(path, O_RDONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    while (fd >= 0 && flock(fd, operation) != 0) {
        if (errno == EINTR)
            continue;
        close(fd);
        return -1;
    }
    return fd;
}

int lend_begin(const struct lend_place *place)
{
    owned_mem char *tree = make_path(place, "");
    int fd = file_exists(tree) ? -1 : lock_tree(place, LOCK_EX | LOCK_NB);
    if (fd >= 0 && file_exists(tree)) /* another node has just finished it */
        close(steal_fd(&fd));
    return fd;
}

/* Links one entry. The marker file is skipped, because it describes each node's own requirement
 * list. */
static int link_entry(const char *from, const char *to, const FTSENT *entry, struct err *err)
{
    owned_mem char *target = mem_printf("%s%s", to, entry->fts_path + strlen(from));
    if (entry->fts_info == FTS_DP ||
        (entry->fts_level == 1 && strcmp(entry->fts_name, ENV_MARKER) == 0))
        return 0;
    int failed = entry->fts_info == FTS_D ? mkdir(target, 0755) : link(entry->fts_accpath, target);
    return failed == 0 ? 0 : err_set(err, ERR_IO, "link %s: %m", target);
}

static int link_tree(const char *from, const char *to, struct err *err)
{
    FTS *walk =
        fts_open((char *[]){(char *)from, NULL}, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, NULL);
    if (walk == NULL)
        return err_set(err, ERR_IO, "open %s: %m", from);
    int rc = 0;
    for (FTSENT *entry; rc == 0 && (entry = fts_read(walk)) != NULL;)
        rc = link_entry(from, to, entry, err);
    fts_close(walk);
    return rc;
}

static char *make_temp_path(const struct lend_place *place)
{
    return mem_printf("%s/%s" TEMP_EXT "%d", place->shared, place->content, getpid());
}

/* Removes a shared tree. Nodes that have taken it keep their links, and lend_trim() removes any
 * remains. */
static void discard_tree(const struct lend_place *place, const char *tree)
{
    owned_mem char *trash = make_temp_path(place);
    owned_mem char *manifest = cache_manifest_path(tree);
    (void)unlink(manifest);
    if (rename(tree, trash) == 0)
        (void)!file_remove_tree(trash, NULL);
}

int lend_take(const struct lend_place *place, const char *dir, struct err *err)
{
    owned_mem char *tree = make_path(place, "");
    owned_fd int fd = lock_tree(place, LOCK_SH);
    if (fd < 0 || !file_exists(tree))
        return err_set(err, ERR_NOT_FOUND, "%s is absent", tree);
    int rc = cache_manifest_check(tree, &(uint64_t){0}, err);
    if (rc == ERR_CORRUPT || rc == ERR_NOT_FOUND)
        discard_tree(place, tree);
    return rc == 0 ? link_tree(tree, dir, err) : rc;
}

int lend_publish(const struct lend_place *place, const char *dir, struct err *err)
{
    owned_mem char *tree = make_path(place, "");
    owned_mem char *temp_path = make_temp_path(place);
    if (file_exists(tree))
        return 0;
    int rc = link_tree(dir, temp_path, err);
    if (rc == 0 && rename(temp_path, tree) == 0)
        return cache_manifest_write(tree, UINT64_MAX, err);
    /* EEXIST and ENOTEMPTY mean that another node was faster. */
    if (rc == 0 && errno != EEXIST && errno != ENOTEMPTY)
        rc = err_set(err, ERR_IO, "rename %s: %m", temp_path);
    struct err remove_err = ERR_INIT;
    int removed = file_remove_tree(temp_path, &remove_err);
    return rc != 0 || removed == 0 ? rc : err_set(err, ERR_IO, "%s", remove_err.text);
}

static bool is_used(const char *tree)
{
    struct stat info;
    owned_mem char *witness = mem_printf("%s/" WITNESS, tree);
    return lstat(witness, &info) == 0 && info.st_nlink > 1;
}

/* Removes an unused tree, or a leftover whose name starts with a tree's hash. The exclusive lock
 * ensures that no node is reading or writing it. */
static int trim_entry(const char *shared, const char *name, struct err *err)
{
    struct hash ignored;
    owned_mem char *content = mem_strndup(name, HASH_HEX - 1);
    owned_mem char *path = mem_printf("%s/%s", shared, name);
    const struct lend_place place = {shared, content};
    if (strlen(content) != HASH_HEX - 1 || hash_from_hex(&ignored, content) != 0)
        return 0;
    const char *ext = name + HASH_HEX - 1;
    owned_mem char *tree = make_path(&place, "");
    bool is_lock_or_manifest = strcmp(ext, LOCK_EXT) == 0 || strcmp(ext, CACHE_MANIFEST_EXT) == 0;
    bool is_needed = *ext == '\0' ? is_used(path) : is_lock_or_manifest && file_exists(tree);
    owned_fd int fd = is_needed ? -1 : lock_tree(&place, LOCK_EX | LOCK_NB);
    return fd >= 0 ? file_remove_tree(path, err) : 0;
}

int lend_trim(const char *shared, struct err *err)
{
    owned_dir DIR *dir = opendir(shared);
    if (dir == NULL)
        return errno == ENOENT ? 0 : err_set(err, ERR_IO, "open %s: %m", shared);
    int rc = 0;
    for (const char *name; rc == 0 && (name = dir_next_name(dir));)
        rc = trim_entry(shared, name, err);
    return rc;
}
