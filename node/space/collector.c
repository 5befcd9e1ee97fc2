/* The garbage collector for blobs and trees (unpacked projects). Candidates come from the daily
 * sweep and from deleted evaluations, and wait in a queue. The census, a table of the files that
 * each document refers to, judges them. A base (an archive that patches apply to) is not simply
 * removed, but repacked with the files that the patches still use.
 *
 * The work is cut into short steps. Each does the first of these that is due, and the next step
 * follows when it has ended:
 *
 *   1. begin a round of deletions: queue their blobs, and all trees
 *   2. read a document that the census lacks
 *   3. judge a batch of the queue, remove a part of its garbage, and repack one base
 *   4. with an empty queue, end the deletions that have no file in use; retry the others later */
#include "node/space/collector.h"

#include "node/space/rate.h"
#include "node/space/repack.h"
#include "node/store/store_docs.h"
#include "node/store/store_sweep.h"
#include "node/store/walk.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <assert.h>
#include <event2/event.h>
#include <string.h>

#define BATCH        512
#define OFFERS_MAX   65536
#define RETRY_MIN_MS 1000
#define RETRY_MAX_MS 60000
#define AT_STOP_MS   2000
#define UNLINKS_MAX  64 /* in one step, because the log's thread removes the files */
#define TREE_UNLINKS 32 /* the estimated cost of removing a tree */

struct queue {
    struct census_file *files; /* `arg` is the deletion that named the blob, or NULL */
    size_t count, capacity;
};

struct collector {
    struct pool_job job;
    const struct sweep_config *config;
    struct pool *pool;
    struct census *census;
    struct docs docs;
    struct event *timer;
    struct queue queue;
    struct id_set unread;
    bool has_failed; /* a document in `unread` could not be read */
    bool is_flushing;
    bool has_logged_hold; /* the warning sweep_held has been logged */

    struct repack *repack; /* the running repack, during which no step runs; or NULL */
    struct census_file repacked;

    bool is_deleting; /* a round of deletions is under way */
    bool has_trees_left;
    uint64_t retry_ms, backoff_ms;

    /* These belong to the thread while the job runs. */
    struct queue trees;
    char *path;
    struct census_row *row;
    uint64_t bytes;
};

static void push_file(struct queue *self, struct census_file file)
{
    array_append(self->files, self->count, self->capacity, file);
}

static void schedule_step(void *arg)
{
    const struct collector *self = arg;
    event_add(self->timer, &(struct timeval){0});
}

static void submit_job(struct collector *self, bool (*step)(struct pool_job *),
                       void (*done)(struct pool_job *))
{
    self->job.step = step;
    self->job.done = done;
    pool_submit(self->pool, 0, &self->job);
}

/* ---- rounds of deletions --------------------------------------------------------------------- */

/* Lists all trees, in the thread. A deletion cannot name all of its own: a tree may have been named
 * by an earlier release, be the replacement of a damaged one, or hold a compiled program. */
static bool list_trees(struct pool_job *job)
{
    struct collector *self = (struct collector *)job;
    owned_walk walk = {.root = self->config->data, .first = WALK_TREE, .last = WALK_TREE};
    struct walk_file tree;
    struct err err = ERR_INIT;
    while (!self->config->keeps_trees && walk_next(&walk, &tree, &err) > 0)
        push_file(&self->trees, (struct census_file){.kind = CENSUS_TREE, .hash = tree.hash});
    self->has_trees_left = err.code != ERR_NONE;
    return false;
}

static void on_trees(struct pool_job *job)
{
    struct collector *self = (struct collector *)job;
    while (self->trees.count > 0)
        push_file(&self->queue, self->trees.files[--self->trees.count]);
    schedule_step(self);
}

static bool is_round_due(const struct collector *self)
{
    const struct store_deletion *newest = store_deletions(self->config->store);
    return newest && !self->is_deleting && (!newest->is_begun || clock_mono_ms() >= self->retry_ms);
}

static void begin_round(struct collector *self)
{
    self->is_deleting = true;
    for (struct store_deletion *at = store_deletions(self->config->store); at; at = at->next) {
        if (!at->is_begun)
            self->backoff_ms = RETRY_MIN_MS;
        at->is_begun = true;
        while (at->count > 0) {
            struct hash blob = at->blobs[--at->count];
            push_file(&self->queue,
                      (struct census_file){.kind = CENSUS_DELETED_BLOB, .hash = blob, .arg = at});
        }
    }
    submit_job(self, list_trees, on_trees);
}

/* Leaves a file that is in use to the next round. */
static void postpone_file(struct collector *self, const struct census_file *file)
{
    struct store_deletion *deletion = file->arg;
    self->has_trees_left |= file->kind == CENSUS_TREE;
    if (!deletion)
        return;
    assert(deletion->count < deletion->capacity);
    deletion->blobs[deletion->count++] = file->hash;
}

/* Ends the deletions that have no blobs left. If trees are left, the oldest deletion stays pending,
 * which is enough to cause another round over all trees. */
static void end_round(struct collector *self)
{
    assert(self->is_deleting && self->queue.count == 0);
    for (struct store_deletion *at = store_deletions(self->config->store), *next; at; at = next) {
        next = at->next;
        if (at->is_begun && at->count == 0 && (next || !self->has_trees_left))
            store_end_deletion(self->config->store, at);
    }
    self->is_deleting = false;
    self->retry_ms = clock_mono_ms() + self->backoff_ms;
    self->backoff_ms = u64_min(2 * self->backoff_ms, RETRY_MAX_MS);
}

/* ---- reading documents ----------------------------------------------------------------------- */

/* Runs in the thread. */
static bool read_result(struct pool_job *job)
{
    struct collector *self = (struct collector *)job;
    owned_walk_content content = {0};
    struct err err = ERR_INIT;
    if (!walk_verify(&(struct walk_file){.kind = WALK_RESULT, .path = self->path}, &content, &err))
        self->row = census_row_new(content.doc);
    self->bytes = content.bytes;
    return false;
}

/* Gets a document through the store, which has it in memory or else handles its unreadable file. */
static void read_from_store(struct collector *self, uint64_t id)
{
    const struct doc *doc = self->docs.find(self->docs.arg, id);
    if (doc)
        census_add(self->census, census_row_new(doc));
    else
        self->has_failed = true;
}

static void on_result(struct pool_job *job)
{
    struct collector *self = (struct collector *)job;
    uint64_t id = self->unread.ids[--self->unread.count];
    struct timeval pause = rate_pause(self->bytes, true);
    mem_free_at(&self->path);
    if (self->row)
        census_add(self->census, steal_ptr(&self->row));
    else
        read_from_store(self, id);
    event_add(self->timer, self->is_deleting ? &(struct timeval){0} : &pause);
}

/* Starts reading an unread document in the thread. Returns false if none is left that needs it. */
static bool read_next_document(struct collector *self)
{
    for (; self->unread.count > 0; self->unread.count--) {
        uint64_t id = self->unread.ids[self->unread.count - 1];
        self->path = store_document_path(self->config->store, id);
        if (self->path) {
            submit_job(self, read_result, on_result);
            return true;
        }
        read_from_store(self, id);
    }
    return false;
}

/* ---- removing -------------------------------------------------------------------------------- */

static bool has_all_documents(const struct collector *self)
{
    return host_has_caught_up(self->config->host) && store_has_all_documents(self->config->store);
}

static bool judge_files(const struct collector *self, struct census_file *files, size_t count)
{
    owned_id_set in_use = {0};
    store_each_blob_in_use(self->config->store, id_set_add_hash, &in_use);
    for (size_t i = 0; i < count; i++)
        if (files[i].kind == CENSUS_TREE &&
            prepare_host_needs(self->config->prepare, &files[i].hash))
            id_set_add_hash(&in_use, &files[i].hash);
    id_set_sort(&in_use);
    const struct census_node node = {.docs = &self->docs,
                                     .has_all_documents = has_all_documents(self),
                                     .in_use = &in_use,
                                     .unnamed = store_unnamed(self->config->store),
                                     .now_s = (int64_t)(clock_wall_ms() / 1000)};
    return census_judge(self->census, &node, files, count);
}

/* Removes a blob or tree, and returns the cost in unlinks. */
static size_t remove_file(const struct collector *self, const struct census_file *file)
{
    static const char *const exts[] = {STORE_EXTS};
    size_t count = 0;
    if (file->kind == CENSUS_TREE) {
        prepare_host_forget(self->config->prepare, &file->hash);
        return TREE_UNLINKS;
    }
    for (size_t i = 0; i < countof(exts); i++)
        if (!file->ext || strcmp(file->ext, exts[i]) == 0)
            count += store_discard_blob(self->config->store, &file->hash, exts[i]);
    return count;
}

/* Removes the base that is about to be repacked from the queue. Each deleted patch has queued it,
 * and one repack serves them all. */
static void drop_duplicate_bases(struct collector *self)
{
    struct queue *queue = &self->queue;
    size_t kept = 0;
    for (size_t i = 0; i < queue->count; i++)
        if (memcmp(&queue->files[i].hash, &self->repacked.hash, sizeof(struct hash)) != 0)
            queue->files[kept++] = queue->files[i];
        else if (queue->files[i].arg)
            self->repacked = queue->files[i];
    queue->count = kept;
}

static void on_repacked(void *arg, enum census_verdict verdict)
{
    struct collector *self = arg;
    self->repack = NULL;
    if (verdict == CENSUS_LATER)
        postpone_file(self, &self->repacked);
    if (verdict == CENSUS_REMOVE) {
        push_file(&self->queue, self->repacked);
        self->is_flushing = self->has_trees_left = true;
    }
    schedule_step(self);
}

static void begin_repack(struct collector *self)
{
    drop_duplicate_bases(self);
    struct census_users users = census_find_users(self->census, &self->docs, &self->repacked.hash);
    self->repacked.released_by = users.digest;
    self->repack = repack_start(&(struct repack_spec){.config = self->config,
                                                      .pool = self->pool,
                                                      .base = self->repacked.hash,
                                                      .users = users,
                                                      .done = on_repacked,
                                                      .arg = self});
}

/* Judges the last BATCH files of the queue and removes garbage. A verdict holds only in this turn
 * of the loop, so garbage beyond UNLINKS_MAX is queued again. Returns false if no verdict is
 * possible. */
static bool collect_batch(struct collector *self)
{
    struct queue *queue = &self->queue;
    size_t end = queue->count, first = end > BATCH ? end - BATCH : 0, unlinks = 0;
    if (!judge_files(self, queue->files + first, end - first))
        return false;
    queue->count = first;
    for (size_t i = first; i < end; i++) {
        const struct census_file *file = &queue->files[i];
        if (file->verdict == CENSUS_REPACK && self->config->keeps_trees)
            continue; /* a worker does not know all patches */
        if (file->verdict == CENSUS_LATER)
            postpone_file(self, file);
        else if (file->verdict == CENSUS_REMOVE && unlinks < UNLINKS_MAX)
            unlinks += remove_file(self, file);
        else if (file->verdict != CENSUS_KEEP)
            queue->files[queue->count++] = *file;
    }
    if (queue->count > first && queue->files[queue->count - 1].verdict == CENSUS_REPACK) {
        self->repacked = queue->files[--queue->count];
        begin_repack(self);
    }
    return true;
}

/* ---- steps ----------------------------------------------------------------------------------- */

/* Warns once that documents are missing. Returns false, as the result for run_step(). */
static bool suspend_removal(struct collector *self)
{
    if (!self->has_logged_hold && host_has_caught_up(self->config->host)) {
        log_warn("sweep_held", "no file is removed while a document is lost or unreadable");
        self->has_logged_hold = true;
    }
    self->has_failed = false;
    return false;
}

/* Does one step. Returns true if it has started work that sets the timer when it ends. */
static bool run_step(struct collector *self)
{
    if (self->repack)
        return true;
    if (is_round_due(self)) {
        begin_round(self);
        return true;
    }
    if (!self->is_deleting && !self->is_flushing && self->queue.count < BATCH)
        return false;
    if (read_next_document(self))
        return true;
    if (self->has_failed || !has_all_documents(self))
        return suspend_removal(self);
    census_list_unread(self->census, &self->docs, &self->unread);
    if (read_next_document(self))
        return true;
    if (self->queue.count > 0 && !collect_batch(self))
        return suspend_removal(self);
    self->has_logged_hold = false;
    if (self->repack)
        return true;
    self->is_flushing &= self->queue.count > 0;
    if (self->is_deleting && self->queue.count == 0)
        end_round(self);
    store_after(self->config->store, schedule_step, self);
    return true;
}

static void on_timer(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct collector *self = arg;
    if (!run_step(self))
        event_add(self->timer, &(struct timeval){.tv_sec = 1});
}

void collector_offer(struct collector *self, const struct census_file *file)
{
    if (self->queue.count < OFFERS_MAX && !(file->kind == CENSUS_TREE && self->config->keeps_trees))
        push_file(&self->queue, *file);
}

void collector_flush(struct collector *self) { self->is_flushing = true; }

struct collector *collector_new(const struct sweep_config *config, struct pool *pool,
                                struct census *census)
{
    struct collector *self = mem_new(sizeof *self);
    self->config = config;
    self->pool = pool;
    self->census = census;
    store_docs(config->store, &self->docs);
    self->timer = evtimer_new(config->base, on_timer, self);
    schedule_step(self);
    return self;
}

/* Finishes pending deletions first, because `testmesh rm` may start a node for one deletion and
 * stop it at once. That reads every result, so a member of a mesh leaves the rest to its next
 * start. */
void collector_free(struct collector *self_owned)
{
    struct collector *self = self_owned;
    const struct host *host = self->config->host; /* after a failed start, it has no members */
    bool is_alone = host_has_caught_up(host) && swim_count(host_members(host)) <= 1;
    uint64_t until_ms = is_alone ? UINT64_MAX : clock_mono_ms() + AT_STOP_MS;
    do {
        if (self->repack)
            repack_go_offline(self->repack);
        pool_flush(self->pool);
        store_flush(self->config->store);
        self->retry_ms = UINT64_MAX;
    } while ((self->repack ||
              (clock_mono_ms() < until_ms && (self->is_deleting || is_round_due(self)))) &&
             run_step(self));
    event_free(self->timer);
    id_set_fini(&self->unread);
    free(self->queue.files);
    free(self->trees.files);
    free(self);
}
