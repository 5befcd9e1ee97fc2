/* Packs and unpacks parcels: installed environments on their way to another node. A parcel is a
 * compressed tar file, in the same "bundle" format as a project. */
#include "runner/env/parcel.h"

#include "proto/base/mem.h"
#include "runner/env/env.h"
#include "runner/intake/extract.h"

#include <fcntl.h>
#include <fts.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

struct hash parcel_name(const char *content)
{
    char libc[64] = "";
    (void)confstr(_CS_GNU_LIBC_VERSION, libc, sizeof libc);
    owned_mem char *text = mem_printf("parcel 1\n%s\n%s\n", libc, content);
    return hash_of(text, strlen(text));
}

static int pack_content(struct bundle_writer *writer, const char *path, uint64_t left,
                        struct err *err)
{
    char piece[64 << 10];
    owned_fd int fd = open(path, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
    int rc = fd >= 0 ? 0 : err_set(err, ERR_IO, "open %s: %m", path);
    while (rc == 0 && left > 0) {
        ssize_t got = read(fd, piece, left < sizeof piece ? (size_t)left : sizeof piece);
        if (got <= 0)
            return err_set(err, ERR_IO, "%s cannot be read to its end", path);
        rc = bundle_writer_bytes(writer, piece, (size_t)got, err);
        left -= (uint64_t)got;
    }
    return rc;
}

/* Each node writes its own marker file. Symbolic links are skipped because wheels contain none, and
 * the receiver's empty environment already has the others. */
static bool is_left_out(const FTSENT *entry)
{
    return entry->fts_info == FTS_DP || entry->fts_info == FTS_SL ||
           (entry->fts_level == 0 && entry->fts_info == FTS_D) ||
           (entry->fts_level == 1 && strcmp(entry->fts_name, ENV_MARKER) == 0);
}

static int pack_entry(struct bundle_writer *writer, const char *dir, const FTSENT *entry,
                      struct err *err)
{
    struct tar_item item = {.kind = ARCHIVE_FOLDER};
    if (entry->fts_info == FTS_F)
        item = (struct tar_item){.kind = ARCHIVE_FILE,
                                 .executable = (entry->fts_statp->st_mode & S_IXUSR) != 0,
                                 .size_bytes = (uint64_t)entry->fts_statp->st_size};
    else if (entry->fts_info != FTS_D)
        return err_set(err, ERR_IO, "%s cannot be read", entry->fts_path);
    const char *name = entry->fts_path + strlen(dir) + 1;
    if (snprintf(item.path, sizeof item.path, "%s", name) > ARCHIVE_PATH_MAX)
        return err_set(err, ERR_TOO_LARGE, "a path is too long: %.200s", name);
    int rc = bundle_writer_item(writer, &item, err);
    if (rc == 0 && item.kind == ARCHIVE_FILE)
        rc = pack_content(writer, entry->fts_path, item.size_bytes, err);
    return rc;
}

int parcel_pack(const char *dir, const char *path, struct hash *out, struct err *err)
{
    owned_fd int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (fd < 0)
        return err_set(err, ERR_IO, "create %s: %m", path);
    FTS *walk = fts_open((char *[]){(char *)dir, NULL}, FTS_PHYSICAL | FTS_NOCHDIR, NULL);
    if (!walk)
        return err_set(err, ERR_IO, "open %s: %m", dir);
    struct bundle_writer writer;
    struct bundle_facts facts = {0};
    bundle_writer_init(&writer);
    bundle_writer_begin(&writer, steal_fd(&fd));
    int rc = 0;
    for (FTSENT *entry; rc == 0 && (entry = fts_read(walk)) != NULL;)
        rc = is_left_out(entry) ? 0 : pack_entry(&writer, dir, entry, err);
    if (rc == 0)
        rc = bundle_writer_end(&writer, &facts, err);
    bundle_writer_fini(&writer);
    fts_close(walk);
    *out = facts.bundle;
    return rc;
}

int parcel_unpack(const char *path, const struct hash *hash, const char *dir, uint64_t max_bytes,
                  struct err *err)
{
    owned_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0)
        return err_set(err, ERR_IO, "open %s: %m", path);
    struct archive_limits limits = ARCHIVE_LIMITS_DEFAULT;
    limits.file_bytes = limits.project_bytes = max_bytes;
    struct extract extract;
    int rc = extract_open(&extract, dir, &limits, err);
    extract.replace = true;
    if (rc == 0)
        rc = extract_bundle(&extract, fd, hash, err);
    extract_close(&extract);
    return rc;
}
