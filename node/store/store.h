/* store: a node's evaluations and blobs on disk.
 *
 *   DIR/node.a.json node.b.json       who this node is: nid and generation
 *   DIR/LOCK                          held while a process has the store open
 *   DIR/log/000017.jsonl              deltas and small blobs as they came, 16 MiB a segment
 *   DIR/snap/000016.jsonl             the unsealed documents when segments up to 16 were dropped
 *   DIR/evals/2026-11/<id>.<digest>.json   one document per finished evaluation, plain JSON
 *   DIR/evals/index.jsonl             a line for each of those; rebuilt when it is lost
 *   DIR/evals/inventories.bin         the files that each of those names; likewise
 *   DIR/blobs/ab/<hash>[.ext]         bundles, cases, output, logs; blobs/tmp for partial ones;
 *                                     .sealed: a repository's token, only while it is needed
 *   DIR/deleted/<id>                  an unfinished deletion (store_sweep.h)
 *   DIR/peers.txt                     the member list (node/mesh/member_list.h)
 *   DIR/durations.txt                 how long modules take; not worth a sync
 *   DIR/quarantine/                   damaged files; only blobs of deleted evaluations go
 *   DIR/log.end                       how far the log had reached (extent.h)
 *   DIR/losses.jsonl                  see losses.h
 *
 * One thread writes: it takes all lines that wait, writes them, syncs once, and reports to the
 * loop.
 *
 * What readers see is durable. An apply is joined into memory when its line is on disk, not before,
 * just ahead of its done_fn; until then no reader sees it. So nobody is ever shown what a power cut
 * could take back, and what a node has shown never goes backwards.
 *
 * An evaluation whose result is final (sealed and committed) becomes a file of its own by itself;
 * its summary stays in memory, the document is read again when somebody asks.
 *
 * When the log cannot be written or synced the store stops writing for good: after a failed sync
 * nobody knows what is on disk, and trying again would report success for lost pages. Reads go on;
 * store_writable() says why; the process is to drain and start again (node/restart.h).
 *
 * All functions are for the loop's thread only. */
#ifndef NODE_STORE_STORE_H
#define NODE_STORE_STORE_H

#include "node/doc/doc.h"
#include "node/store/ext.h"
#include "node/store/eviction.h"
#include "node/score/attention.h"
#include "node/score/marking.h"
#include "node/score/suite_verdict.h"
#include "node/score/summary.h"
#include "node/score/totals.h"
#include "proto/base/histogram.h"

#include <stdbool.h>

struct event_base;
struct disk_ops;
struct store;

/* Called by store_open() each time when it has read an evaluation that no index tells of, `count` so
 * far: each may take some ms. */
typedef void store_progress_fn(void *arg, size_t count);

struct store_options {
    const char *dir;            /* made if absent; 0700 */
    struct event_base *base;    /* borrowed */
    const char *cluster;        /* kept in node.*.json; NULL for "testmesh" */
    uint64_t segment_bytes;     /* 0: 16 MiB */
    uint64_t compact_bytes;     /* log size, beyond the snapshot's, that starts a compaction; 0: 16 MiB */
    store_progress_fn *progress; /* or NULL */
    void *progress_arg;
    bool keeps_bases; /* deletions leave the bundles that later patches may need: for a worker */
    const struct disk_ops *ops; /* tests only: system calls that fail; NULL: the system's */
};

/* Opens the store: takes the lock, starts a new generation, recovers, compacts what it found.
 * Blocks; for start-up. Returns owned (store_close).
 * Errors: ERR_CONFLICT another process has it, ERR_IO, ERR_CORRUPT both node files are damaged. */
struct store *store_open(const struct store_options *options, struct err *err);

/* Finishes what is queued, calls every outstanding done_fn, releases the lock. NULL is fine. */
void store_close(struct store *self_owned);

/* Waits for everything queued so far and calls its done_fns. Blocks; for tests and shut-down. */
void store_flush(struct store *self);

/* Calls `fn` from the loop when everything queued so far is done, well or not. */
typedef void store_after_fn(void *arg);
void store_after(struct store *self, store_after_fn *fn, void *arg);

/* Something could not be kept that had to be: no more is written, as after the log has failed. */
void store_give_up(struct store *self, const char *why);

struct store_identity {
    struct id_node nid;
    uint64_t nid_short; /* for records */
    uint64_t gen;       /* larger than in any earlier life */
};
const struct store_identity *store_identity(const struct store *self);

/* Another process used a higher generation of this node, which happens when an old copy of the
 * folder was put back. Calls `done` from the loop when `gen` is on disk (err->code ERR_NONE), or
 * with ERR_CORRUPT, ERR_IO or ERR_UNAVAILABLE. */
typedef void store_generation_fn(void *arg, const struct err *err, uint64_t gen);
void store_raise_generation(struct store *self, uint64_t gen, store_generation_fn *done, void *arg);

/* Replaces DIR/peers.txt by a copy of `text`, in the disk thread. The list is durable before
 * anything that is queued later, so store_after() waits for it. Lists that wait for the disk share
 * one write. A failure is logged. */
void store_save_peers(struct store *self, const char *text);

/* Appends the saved list to `out`; nothing if it is missing or unreadable. Blocks; for start-up. */
void store_read_peers(const struct store *self, struct buf *out);

/* Says whether a sync of the disk has been running for more than STORE_HUNG_S. */
#define STORE_HUNG_S 30
bool store_is_hung(const struct store *self);

/* False after the log failed; then `why` (if not NULL) gets a static or store-owned reason. */
bool store_writable(const struct store *self, const char **why);

/* True while a blocking loss is listed (losses.h): records in the middle of the log are damaged, and
 * no new work may be accepted. store_repaired() says that the records of all peers are here. */
bool store_repairing(const struct store *self);
void store_repaired(struct store *self);

/* ---- evaluations ----------------------------------------------------------------------------- */

#define STORE_UNNAMED_URLS "repositories" /* the name of a run of URLs if its user gave none */

/* One evaluation as lists show it. */
struct store_entry {
    uint64_t id;
    const char *name;
    const char *by;    /* who asked for it; or NULL */
    struct doc_user user;
    uint64_t rerun_of; /* the evaluation that it runs again; 0: none */
    uint64_t origin;   /* doc_origin() */
    uint64_t created_ms;
    uint64_t order_ms;          /* its place in lists: that of its request, or else created_ms */
    bool final;                 /* in a file of its own */
    bool is_search;             /* no evaluation of tests */
    enum summary_status status; /* without knowledge of what runs now */
    size_t projects, modules;   /* modules: planned so far */
    struct summary_tally tally;
    struct summary_marks marks;
    uint32_t mean_nota_e5;
    bool has_mean_nota;
    enum suite_verdict verdict;
    bool knows_caveats; /* as in struct summary, like the next */
    size_t caveat_count;
    const char *repository; /* as in struct summary */
    const char *url;        /* of that repository, with the commit once it is known; or NULL */
    const char *first_names; /* "a, b, c and 2 more" for an unnamed run of several URLs; or NULL */
    const char *message;     /* why a project's own tests have no results, in a line; or NULL */
    bool incomplete;
    struct attention attention; /* without regard to adjustments */
    const uint64_t *unmarked;   /* review_project_id() of each of `attention.unmarked` */
    uint64_t eval_ms;
    struct marking marking;
    uint64_t digest; /* changes whenever the document does: an ETag */
};

/* Says whether the store has an evaluation. One that was deleted it has not, nor one that it let go. */
bool store_has(const struct store *self, uint64_t id);

/* Returns the document; NULL if there is none (ERR_NOT_FOUND) or it is lost (ERR_CORRUPT, see
 * losses.h) or cannot be read now (ERR_UNAVAILABLE). `err` may be NULL.
 *
 * Borrowed, and unchanged, until the caller returns to the loop, whatever else it asks of the store
 * meanwhile: deltas are joined from the loop alone (or in store_flush() and store_close()). But a
 * final document only until the next store_find(): few of those are kept, the others are read from
 * their files, which blocks for some milliseconds, or for some hundred where they are large. */
const struct doc *store_find(struct store *self, uint64_t id, struct err *err);

/* So another thread can read a document that is only in its file. Returns the owned path; NULL
 * where store_find() need not read. */
char *store_document_path(const struct store *self, uint64_t id);

/* In any thread: returns owned. Errors: those of disk_read(); ERR_CORRUPT; ERR_UNAVAILABLE for a later
 * release's file. Then store_find() finds the same, and does what is to be done about it. */
struct doc *store_read_document(const char *path, struct err *err);

/* Takes it for the next store_find(), unless the document has changed since. */
void store_take_document(struct store *self, const char *path, struct doc *doc_owned);

/* Fills `out`, borrowing from the store as above. False if there is no such evaluation. */
bool store_entry(struct store *self, uint64_t id, struct store_entry *out);

/* Walks evaluations, newest first (order_ms, then id, descending): starts at the first one that
 * is older than (before_ms, before_id); UINT64_MAX twice for the newest. Stops when `fn` returns
 * false. `fn` must not call into the store, but may look for a document with facts. */
typedef bool store_each_fn(void *arg, const struct store_entry *entry);
void store_each(struct store *self, uint64_t before_ms, uint64_t before_id, store_each_fn *fn,
                void *arg);

/* Number of documents that are known. */
size_t store_count(const struct store *self);

/* What the store holds and has done since it was opened; cheap enough to be asked every second:
 * nothing is derived anew, so an unfinished evaluation counts by what its document says by now. */
struct store_stats {
    size_t evaluations[SUMMARY_STATUS_COUNT];
    uint64_t oldest_open_ms;   /* created_ms of the oldest that is not over; 0: there is none */
    uint64_t log_bytes;        /* since the last snapshot */
    size_t writes_waiting;     /* for the disk */
    uint64_t records;          /* that became durable */
    uint64_t records_failed;   /* that were refused or could not be written */
    struct histogram append;   /* from store_apply() to durable */
    uint64_t blob_bytes;       /* on the disk, as of the last survey */
    uint64_t needed_bytes;     /* of these, the blobs that cannot be evicted */
    uint64_t largest_class;    /* doc_origin() of the kept class with the most bytes; 0: none */
    uint64_t largest_class_bytes; /* of its blobs, which other evaluations may share */
    uint64_t blobs_gone_bytes; /* given back, all in all */
    uint64_t documents_bytes;  /* of evaluations that are over, and may expire */
};
void store_stats(const struct store *self, struct store_stats *out);

/* Fills `ids` with the newest evaluations, at most `max`, for whose id another node has a different
 * request. Returns how many. As cheap as store_stats(). */
size_t store_list_conflicts(const struct store *self, uint64_t *ids, size_t max);

/* Walks the documents that are not final, oldest first: what a started node must go on with. */
typedef bool store_doc_fn(void *arg, const struct doc *doc);
void store_each_unsealed(struct store *self, store_doc_fn *fn, void *arg);

/* Walks the documents that are no evaluations but have facts (doc_facts.h). They are in none of the
 * lists and sums here. */
void store_each_with_facts(struct store *self, store_doc_fn *fn, void *arg);

/* Calls `fn` once with what /stats shows, borrowed for that time: also of evaluations that were let go
 * (store_let_go()), and not of deleted ones. */
typedef void store_totals_fn(void *arg, const struct totals *totals);
void store_totals(struct store *self, store_totals_fn *fn, void *arg);

/* Called when an append is durable and joined (err->code ERR_NONE, `changed` as in doc_apply()), or
 * has failed: ERR_UNAVAILABLE the store does not write, ERR_CONFLICT another request has the id,
 * ERR_TOO_LARGE. Never called before store_apply() has returned. `err` is borrowed. */
typedef void store_done_fn(void *arg, const struct err *err, unsigned changed);

/* Appends a delta and joins it once it is on disk. Copies. Calls are finished in their order.
 * `done` may be NULL. */
void store_apply(struct store *self, const struct delta *delta, store_done_fn *done, void *arg);

/* Forgets evaluations that are over by what eviction_choose_evals() says, a few at a time: their documents
 * go, and what they add to the totals stays. Nobody else is told. Returns how many. */
size_t store_let_go(struct store *self, const struct eviction_eval_rules *rules);

/* Told of every document that changed, after its done_fn: for those who publish news. One at most;
 * NULL takes it away. */
typedef void store_watch_fn(void *arg, const struct doc *doc, unsigned changed);
void store_watch(struct store *self, store_watch_fn *fn, void *arg);

/* ---- blobs ----------------------------------------------------------------------------------- */

#define STORE_EXT_MAX 15

/* Called when the blob is durable under its name, or has failed (ERR_UNAVAILABLE no space or a disk
 * error, ERR_IO the temporary file is not there). */
typedef void store_blob_fn(void *arg, const struct err *err, const struct hash *hash);

/* Writes bytes as a blob named by their hash. Copies. `ext` like "zst", or "" for none. One that is
 * there already is written again only if it is damaged. */
void store_put_blob(struct store *self, const void *bytes, size_t len, const char *ext,
                    store_blob_fn *done, void *arg);

/* Adopts a finished file, which must be on the store's file system and hash to `hash` (whoever
 * wrote it hashed it on the way): it is synced and renamed, or removed when the blob is there
 * and sound. On failure it stays where it was. */
void store_adopt_blob(struct store *self, const char *path, const struct hash *hash,
                      const char *ext, store_blob_fn *done, void *arg);

/* The same for a blob from another node. Its document may have come first, so it does not wait for
 * a name when that evaluation is deleted. */
void store_adopt_copy(struct store *self, const char *path, const struct hash *hash,
                      const char *ext, store_blob_fn *done, void *arg);

/* Says that a blob was put because a document names it already, so that nobody waits for a name. */
void store_name_blob(struct store *self, const struct hash *hash);

/* The same for a blob that was fetched for the evaluation `id`. A node with an outdated document may
 * have offered a base that was replaced (doc_base.h); its deletion then begins again. */
void store_name_copy(struct store *self, const struct hash *hash, uint64_t id);

/* Says whether the blob has a file, which may be damaged. blob_check.h verifies it. */
bool store_has_blob(const struct store *self, const struct hash *hash, const char *ext);

/* Returns an owned descriptor of the verified blob, or an error of blob_file_open(). Blocks, and
 * may run in any thread. A damaged file stays until the caller fetches or checks the blob. */
int store_open_blob(const struct store *self, const struct hash *hash, const char *ext,
                    struct err *err) ERR_CHECKED;

/* The same with BLOB_INSPECT. */
int store_inspect_blob(const struct store *self, const struct hash *hash, const char *ext,
                       struct err *err) ERR_CHECKED;

/* store_open_blob() for a small blob, whose bytes it appends. ERR_TOO_LARGE over `max`. */
int store_read_blob(const struct store *self, const struct hash *hash, const char *ext, size_t max,
                    struct buf *out, struct err *err) ERR_CHECKED;

/* Unlinks a blob, in the disk thread and in the order of what was asked for: for kinds that are not
 * to stay (node/eval/secret.h). One that is absent is fine; what cannot be removed is logged. */
void store_remove_blob(struct store *self, const struct hash *hash, const char *ext);

/* The same for all blobs of a kind but those in `kept` (copied) and those that were put less than
 * `older_s` ago (0: all): what a crash left. */
void store_sweep_blobs(struct store *self, const char *ext, const struct hash *kept, size_t count,
                       unsigned older_s);

/* A folder on the store's file system for files that are to be adopted; emptied at start. */
const char *store_tmp_dir(const struct store *self);

/* Removes a file or folder below store_tmp_dir() in the disk thread: taking away what was large
 * blocks. What cannot be removed is logged, and gone after the next start. */
void store_remove_tmp(struct store *self, const char *path);

/* Keeps a blob while something uses it; counts. Blobs of unsealed documents are safe without, and so
 * are those that were put and that no document names yet (unnamed.h). */
void store_pin_blob(struct store *self, const struct hash *hash);
void store_unpin_blob(struct store *self, const struct hash *hash);

/* Exempts the files of classes from eviction. A class is an evaluation outside of assignments that
 * has an instructor's tests, or whose review (node/doc/review_id.h) `has_marking`. */
typedef bool store_review_fn(const struct doc *review);
void store_keep_classes(struct store *self, store_review_fn *has_marking);

/* Something that takes room below the data folder. */
struct store_found {
    struct eviction_item thing; /* a blob's `use` is filled; a tree's is EVICTION_REBUILDABLE */
    struct hash hash;        /* a blob's; a tree's folder is called so */
    const char *ext;         /* a blob's, static; NULL: a tree */
};

/* Finds all blobs, and the trees in the folder `trees` (copied; or NULL). `done` may change the
 * list, which is borrowed. */
typedef void store_found_fn(void *arg, struct store_found *found, size_t count);
void store_survey(struct store *self, const char *trees, store_found_fn *done, void *arg);

/* Removes those blobs of a list that go (thing.goes), from within `done`: later somebody may need
 * them. From now on the store says that it has them not. */
void store_drop_blobs(struct store *self, const struct store_found *found, size_t count);

/* ---- durations ------------------------------------------------------------------------------- */

/* Records how long a module took: new = (old + ms) / 2. Not synced; lost entries cost an estimate.
 * `project` is summary_identity(). */
void store_duration_put(struct store *self, const char *project, const char *module, uint32_t ms);

/* Returns the expected time in ms; 0 when unknown. */
uint32_t store_duration_get(const struct store *self, const char *project, const char *module);

#endif
