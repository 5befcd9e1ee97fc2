/* store_inner: what the files of the store share. */
#ifndef NODE_STORE_STORE_INNER_H
#define NODE_STORE_STORE_INNER_H

#include "node/store/blob_line.h"
#include "node/store/disk.h"
#include "node/doc/docs.h"
#include "node/store/entry.h"
#include "node/store/id_set.h"
#include "node/store/losses.h"
#include "node/store/store.h"
#include "node/store/store_sweep.h"

#include <sys/queue.h>

/* Sealed documents that are kept in memory after somebody asked for them. */
#define STORE_CACHED 8

struct pin {
    struct hash hash;
    size_t count;
};

struct duration {
    uint64_t key; /* 0: free */
    uint32_t ms;
};

struct durations {
    struct duration *slots;
    size_t room, count;
    struct buf waiting; /* lines for the file */
    bool is_writing;    /* others */
};

struct loss_list {
    struct store_loss *items;
    size_t count, room;
};

struct losses {
    uint64_t records_ms; /* the latest `found_ms` of lost records, even if that entry has ended */
    struct loss_list open;
    struct loss_list acknowledged; /* blobs and results */
    bool has_changed;              /* since the file was last encoded */
    bool is_saving;
};

#define LISTS_PER_FACET 1021

struct list {
    struct entry **entries; /* by (listed_ms, id), ascending; the array is owned */
    size_t count, capacity;
};

struct class_size {
    uint64_t origin, bytes;
};

struct store {
    char *dir;
    char *tmp_dir;
    bool keeps_bases;
    const struct disk_ops *ops;
    struct disk_ops system_ops;     /* `ops`, unless the options name others */
    _Atomic uint64_t sync_began_ms; /* of those; 0 while no sync runs */
    int lock_fd;
    int dir_fd;
    struct store_identity identity;
    struct segments log; /* the disk thread's */
    struct disk *disk;   /* NULL while opening */
    struct blob_checks *checks;
    struct entries entries;
    struct list lists[LIST_FACETS][LISTS_PER_FACET];
    int inventories_fd;         /* or -1 */
    uint64_t inventories_bytes; /* with the records that wait for the disk */
    struct id_set roll;         /* see roll.c */
    uint64_t roll_until_ms;
    struct docs_digests digests;
    struct entry *cached[STORE_CACHED]; /* most recent first */
    struct totals totals;               /* of the entries that are summed */
    store_watch_fn *watch;
    void *watch_arg;
    struct losses losses;
    bool failed;
    struct err why;
    uint64_t log_bytes; /* since the last snapshot */
    uint64_t compact_bytes;
    uint64_t snapshot_bytes; /* of the last compaction since the start */
    bool compacting, compact_again;
    uint64_t records, records_failed;
    struct histogram append;
    uint64_t blob_bytes, needed_bytes, blobs_gone_bytes;
    store_review_fn *has_marking;    /* NULL: classes are evicted like other evaluations */
    struct class_size largest_class; /* as of the last survey */
    uint64_t put_count; /* names of temporary blobs */
    store_progress_fn *progress;
    void *progress_arg;
    size_t read_count; /* documents that store_open() had to read */
    uint64_t told_ms;  /* when the log last heard of it */
    bool has_replayed_blobs;
    struct pin *pins;
    size_t pin_count, pin_room;
    struct unnamed unnamed;
    struct store_deletion *deletions;
    LIST_HEAD(, apply_job) arriving; /* the records on their way to the disk */
    bool has_unread_results;         /* a file in evals/ has no entry */
    LIST_HEAD(, drop_job) drops;     /* the blobs that are being removed */
    int64_t evicted_s; /* the latest last use of an evicted file of an evaluation; 0: none */
    struct durations durations;
    _Atomic(char *) waiting_peers, waiting_index; /* owned texts for the disk thread (rewrite.c) */
};

/* recover.c: fills the entries from index, files and log; tells the newest segment's number and
 * whether there is a log to compact. */
int store_recover(struct store *self, uint64_t *number, bool *compact, struct err *err) ERR_CHECKED;

/* Joins a delta into the entry's document (made or read if need be). */
int store_join(struct store *self, const struct delta *delta, unsigned *changed,
               struct entry **entry, struct err *err) ERR_CHECKED;

/* survey.c: says whether a blob is about to be removed. */
bool store_is_going(const struct store *self, const struct hash *hash);

/* survey.c: says whether the entry is a finished class whose files are kept. Reads no file. */
bool store_keeps_class(const struct store *self, struct entry *entry);

/* survey.c: reads `evicted_s` from the date of DIR/EVICTED. */
int64_t store_read_evicted(const char *dir);

/* Evaluations created before this time may lack evicted files. A request is dated a moment after
 * its sources were stored, and files have whole seconds. */
static inline uint64_t store_evicted_before_ms(int64_t evicted_s)
{
    return evicted_s > 0 ? (uint64_t)(evicted_s + 2) * 1000 : 0;
}

/* blobs.c: returns the path where the blob is or would be. Owned text. */
char *store_blob_path_in(const char *dir, const struct hash *hash, const char *ext);
char *store_blob_path(const struct store *self, const struct hash *hash, const char *ext);

/* blob_check.c: starts and stops the threads that verify blobs, while the disk thread runs. */
int store_start_checks(struct store *self, struct event_base *base, struct err *err) ERR_CHECKED;
void store_stop_checks(struct store *self);

/* blobs_put.c: gives a blob that the log has its file again, unsynced. */
int store_replay_blob(struct store *self, const struct blob_line *blob,
                      struct err *err) ERR_CHECKED;

/* rewrite.c: replaces the index, in the disk thread if that runs. */
void store_write_index(struct store *self);

/* losses.c. The first three are for store_open(). `file` is below the data folder. */
int store_load_losses(struct store *self, struct err *err) ERR_CHECKED;
int store_save_losses(struct store *self, struct err *err) ERR_CHECKED;
void store_lose_records(struct store *self, const char *file, bool is_blocking);
void store_lose_result(struct store *self, const struct entry *entry);
void store_end_blob_loss(struct store *self, const struct hash *blob);

/* Ends the losses of an evaluation (0: of all) whose objects are back or deleted. */
void store_review_losses(struct store *self, uint64_t eval);

/* store_docs.c: as store_has_blob(), with any extension. */
bool store_has_any_blob(const struct store *self, const struct hash *blob);

/* store_docs.c: brings the buckets up to date with a document that changed, or whose file did not
 * check. */
void store_count_digest(struct store *self, struct entry *entry);
void store_lose(struct store *self, struct entry *entry);

/* store.c: as store_find(), and also what is gone. */
const struct doc *store_find_any(struct store *self, uint64_t id, struct err *err);

/* store.c: takes an entry out of the totals, before it changes. */
void store_uncount(struct store *self, struct entry *entry);

/* archive.c: the document of an entry, from its file if it is not in memory; NULL and the file in
 * quarantine if it does not check. */
struct doc *store_load(struct store *self, struct entry *entry, struct err *err);

/* Says that nobody needs the document of a final entry in memory just now. */
void store_cache(struct store *self, struct entry *entry);
void store_uncache(struct store *self, const struct entry *entry);

/* Reads a sealed document, "2026-11/…", and holds it against its name. */
struct doc *store_read_sealed(struct store *self, const char *file, struct err *err);

/* Begins to write the file of an entry whose document is final, unless that is under way. */
void store_seal(struct store *self, struct entry *entry);

/* compact.c: the lines of all documents that are not final. */
void store_encode_snapshot(struct store *self, struct buf *out);

/* Begins a compaction when the log has grown enough. */
void store_compact(struct store *self);

/* Begins one in any case, or another one when the present one is done: what is in no document any
 * more is in the log no more. */
void store_compact_now(struct store *self);

/* deletions.c: call store_begin_deletion() just before a tombstone replaces the document. */
void store_load_deletions(struct store *self);
void store_begin_deletion(struct store *self, const struct doc *doc);

/* Call it when the document has a new base. Begins a deletion of each replaced one that is here. */
void store_retire_bases(struct store *self, const struct doc *doc);
void store_free_deletions(struct store *self);

/* lists.c: call store_relist() when an entry's document has changed or has got its file, and
 * store_unlist() before an entry is freed. */
void store_relist(struct store *self, struct entry *entry);
void store_unlist(struct entry *entry);
void store_free_lists(struct store *self);

/* inventories.c: the first blocks, after the recovery. The second needs the entry's final document
 * in memory. The third is `docs.inventory`. */
void store_open_inventories(struct store *self);
void store_save_inventory(struct store *self, struct entry *entry);
bool store_find_inventory(void *store, uint64_t id, struct inventory *out);

/* inventories.c: adds the files of a finished evaluation to `out`, even if its result is lost. */
void store_list_files(struct store *self, struct entry *entry, struct id_set *out);

/* roll.c: the first blocks. Call the last when a blob is about to be removed, or has failed a check. */
void store_take_roll(struct store *self);
bool store_is_on_roll(struct store *self, const struct hash *blob);
void store_doubt_blob(struct store *self, const struct hash *blob);

/* survey.c: reads the name of a blob's file. False for any other name. */
bool store_parse_blob_name(const char *name, struct hash *out);

/* durations.c */
void durations_load(struct store *self);
void durations_fini(struct durations *self);

#endif
