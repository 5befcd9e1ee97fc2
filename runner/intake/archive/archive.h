/* archive: what a stranger's archive says it holds, checked before any library opens it.
 *
 * A walk of a zip's central directory (APPNOTE 6.3.9, Zip64 included) over a read-at function:
 * counts, extents, local headers against central ones, names, kinds. Nothing is inflated here.
 *
 * What is wrong with one entry is that entry's fault and costs its project alone. What makes the
 * archive as a whole unreadable or ambiguous refuses it: ERR_UNPROCESSABLE with a reason.
 *
 * Of the archive:
 *   archive-not-zip       other bytes             archive-trailing   bytes behind
 *   archive-empty         no bytes, no entry      archive-count-lie  counts disagree
 *   archive-truncated     the end is missing      archive-overlap    entries share bytes
 *   archive-multipart     one of several disks    archive-too-large, archive-too-many-entries,
 *   archive-prefixed      bytes in front          archive-too-many-projects
 *
 * Of an entry:
 *   archive-escape        it leaves its folder    archive-encrypted  needs a password
 *   archive-bad-name      fits no tree            archive-method     unsupported compression
 *   archive-too-deep      too many folders        archive-header-lie headers disagree
 *   archive-duplicate     one path twice          archive-size-lie   sizes disagree
 *   archive-conflict      a folder, too           archive-truncated  its bytes are not there
 *   archive-bad-crc, archive-bad-data: found while inflating
 */
#ifndef INTAKE_ARCHIVE_H
#define INTAKE_ARCHIVE_H

#include "runner/intake/archive/source.h"

#include <stdbool.h>

#define ARCHIVE_PATH_MAX 1024
#define ARCHIVE_PART_MAX 255
#define ARCHIVE_LINK_MAX 4095

struct archive_limits {
    uint32_t entry_count;         /* in the whole archive, skipped ones included */
    uint32_t project_entry_count; /* kept, in one project */
    uint64_t file_bytes;          /* inflated, one file */
    uint64_t project_bytes;       /* inflated, one project */
    uint64_t total_bytes;         /* inflated, all projects */
    uint64_t name_bytes;          /* of all paths together: what the walk keeps in memory */
    uint32_t depth;               /* parts of a path */
};

#define ARCHIVE_LIMITS_DEFAULT                                                                     \
    ((struct archive_limits){.entry_count = 200000,                                                \
                             .project_entry_count = 20000,                                         \
                             .file_bytes = UINT64_C(64) << 20,                                     \
                             .project_bytes = UINT64_C(512) << 20,                                 \
                             .total_bytes = UINT64_C(4) << 30,                                     \
                             .name_bytes = UINT64_C(16) << 20,                                     \
                             .depth = 32})

enum archive_kind { ARCHIVE_FILE, ARCHIVE_FOLDER, ARCHIVE_LINK, ARCHIVE_SPECIAL };

/* What is wrong with one entry. */
struct archive_fault {
    const char *reason;
    const char *why; /* what follows the entry's name in a message: "has an empty part" */
    bool is_lost;    /* it lies in no folder of the archive */
};

struct archive_entry {
    const char *path;    /* "a/b.py": no slash at either end, no dots; borrowed from the archive */
    const char *spelled; /* of one with a fault: its name as the archive has it; else NULL */
    const struct archive_fault *fault; /* static, or the archive's; NULL for none */
    uint64_t header_offset;            /* of the local header; of the content once unpacked */
    uint64_t packed_bytes;
    uint64_t size_bytes; /* as declared; the inflater counts again */
    uint32_t crc;        /* CRC-32 of the content, as declared */
    uint16_t path_len;
    uint8_t method; /* 0 stored, 8 Deflate, 9 Deflate64 */
    uint8_t kind;   /* enum archive_kind */
    bool executable;
    bool skipped;     /* set by layout_find(): in no project */
    bool is_unpacked; /* its content lies as it is beside the archive (unpack.h) */
    bool is_stored;   /* its content is in an earlier bundle, and is not read (edit.h) */
};

/* A word on a file that is in no project, or not what it seems. */
struct archive_note {
    const char *path;
    const char *why;
    bool is_left_out; /* else it is kept */
};

#define ARCHIVE_NOTES_MAX 200

/* Reads the beginning of a file of the archive, at most `size` bytes without a zero among them.
 * Returns how many; 0 for one that cannot be read. */
typedef size_t archive_peek_fn(void *arg, const struct archive_entry *entry, char *out,
                               size_t size);

struct archive {
    struct archive_entry *entries; /* in tree order: a folder directly before all that is in it */
    size_t count;
    uint64_t data_bytes; /* what is in front of the central directory */
    char **blocks;       /* the memory of the paths */
    size_t block_count;
    size_t block_capacity;
    size_t block_left; /* free bytes in the last block */
    uint64_t name_bytes;
    const struct archive_fault *lost; /* of the first entry that lies in no folder; NULL for none */
    struct archive_note *notes;       /* at most ARCHIVE_NOTES_MAX */
    size_t note_count;
    size_t note_capacity;
    archive_peek_fn *peek; /* set by whoever has the content at hand; else NULL */
    void *peek_arg;
};

/* Walks a zip. On failure `self` is empty; either way archive_fini() ends it. Reads the
 * central directory and each local header once. Errors: ERR_UNPROCESSABLE as above, ERR_IO.
 * With `keeps_accents`, names are not composed (name.h). */
int archive_walk(struct archive *self, const struct archive_source *source,
                 const struct archive_limits *limits, bool keeps_accents,
                 struct err *err) ERR_CHECKED;

void archive_fini(struct archive *self);

/* Notes something, copying both texts; past ARCHIVE_NOTES_MAX nothing. */
void archive_note(struct archive *self, const char *path, const char *why, bool is_left_out);

/* Orders paths as a tree is walked: bytes, with the slash before all others. */
int archive_path_compare(const char *a, const char *b);

/* Returns the first entry at or behind `from` whose path is not below `folder` (`len` bytes), given
 * that the entry at `from` is the folder or in it. An empty folder is the root. */
size_t archive_folder_end(const struct archive *self, size_t from, const char *folder, size_t len);

/* Finds the first entry that is `folder` or in it; `count` where there is none. */
size_t archive_folder_begin(const struct archive *self, const char *folder, size_t len);

/* Finds the entry of exactly this path, NULL when there is none. Borrowed from the archive. */
const struct archive_entry *archive_find(const struct archive *self, const char *path);

#endif
