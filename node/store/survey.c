/* survey: measures and ranks the candidates for eviction, and deletes the blobs that the caller
 * (node/space/space.c) then chooses.
 *
 * The disk thread lists the folders of blobs, and then measures each tree (unpacked project). Each
 * job handles one folder or tree and is then queued again, so that writes to the log do not wait
 * for the whole survey. Back on the event loop, each blob is ranked by the evaluations that refer
 * to it. The files of classes are too many for one turn of the loop, and are marked in several. */
#include "node/doc/review_id.h"
#include "node/store/id_set.h"
#include "node/store/store_inner.h"
#include "proto/base/array.h"
#include "proto/base/dir.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "proto/base/u64.h"

#include <fcntl.h>
#include <fts.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>

#define BLOB_FOLDERS 256
/* A hard-linked file is divided among at most this many trees. So every tree has a cost, which
 * limits their number; the daily verification reads each of them in full. */
#define SHARERS_MAX 16
/* The files of classes that are marked in one turn of the loop. Each class costs some more. */
#define TURN_FILES  16384
#define CLASS_FILES 64

struct survey {
    struct disk_job job;
    struct store *store;
    char *trees;
    unsigned next; /* the next folder of blobs; at BLOB_FOLDERS, the trees are listed */
    struct store_found *found;
    size_t count, capacity;
    size_t measured; /* the index in `found` of the next tree to measure; trees follow the blobs */
    size_t blob_count;      /* the blobs are sorted by hash_short() */
    struct id_set unmarked; /* the ids of the classes that are to be marked next */
    struct id_set marked;   /* the digests of the marked classes */
    struct class_size largest_class;
    store_found_fn *done;
    void *arg;
};

/* ---- in the thread --------------------------------------------------------------------------- */

static const char *parse_extension(const char *name)
{
    static const char *const exts[] = {STORE_EXTS};
    const char *ext = name[HASH_HEX - 1] == '.' ? name + HASH_HEX : name + HASH_HEX - 1;
    for (size_t i = 0; i < countof(exts); i++)
        if (strcmp(exts[i], ext) == 0)
            return exts[i];
    return NULL;
}

static bool parse_hash(const char *name, struct hash *out)
{
    owned_mem char *hex = mem_strndup(name, HASH_HEX - 1);
    return hash_from_hex(out, hex) == 0;
}

bool store_parse_blob_name(const char *name, struct hash *out)
{
    return strlen(name) > HASH_HEX && name[HASH_HEX - 1] == '.' && parse_extension(name) &&
           parse_hash(name, out);
}

/* Adds a blob or tree to `found`. Entries with foreign names are ignored, and so never deleted. */
static void add_entry(struct survey *self, int folder, const char *name, enum eviction_group group)
{
    struct stat st;
    struct store_found found = {.thing = {.group = group}};
    bool is_tree = group == EVICTION_TREES;
    if (strlen(name) < HASH_HEX - 1 || !parse_hash(name, &found.hash) ||
        fstatat(folder, name, &st, AT_SYMLINK_NOFOLLOW) ||
        !(is_tree ? S_ISDIR(st.st_mode) && !name[HASH_HEX - 1] : S_ISREG(st.st_mode)))
        return;
    found.ext = is_tree ? NULL : parse_extension(name);
    if (!is_tree && !found.ext)
        return;
    found.thing.bytes = is_tree ? 0 : (uint64_t)st.st_blocks * 512;
    found.thing.used_s = st.st_mtime;
    if (!is_tree && st.st_atime > st.st_mtime)
        found.thing.used_s = st.st_atime;
    array_append(self->found, self->count, self->capacity, found);
}

static void scan_folder(struct survey *self, const char *path, enum eviction_group group)
{
    owned_dir DIR *folder = opendir(path);
    for (const char *name; (name = dir_next_name(folder));)
        add_entry(self, dirfd(folder), name, group);
}

/* Returns a file's size on the disk, divided among its hard links. */
static uint64_t count_shared_bytes(const struct stat *file)
{
    uint64_t links = S_ISDIR(file->st_mode) || file->st_nlink == 0 ? 1 : file->st_nlink;
    return (uint64_t)file->st_blocks * 512 / u64_min(links, SHARERS_MAX);
}

static uint64_t measure_tree(const char *tree)
{
    owned_mem char *path = mem_strdup(tree);
    FTS *walk = fts_open((char *[]){path, NULL}, FTS_PHYSICAL | FTS_NOCHDIR | FTS_XDEV, NULL);
    uint64_t bytes = 0;
    for (const FTSENT *entry; walk && (entry = fts_read(walk)) != NULL;)
        if (entry->fts_info != FTS_DP && entry->fts_info != FTS_NS && entry->fts_info != FTS_ERR)
            bytes += count_shared_bytes(entry->fts_statp);
    if (walk)
        fts_close(walk);
    return bytes;
}

static int compare_short_hash(const void *name, const void *found)
{
    uint64_t a = *(const uint64_t *)name;
    uint64_t b = hash_short(&((const struct store_found *)found)->hash);
    return u64_compare(a, b);
}

static int compare_found(const void *a, const void *b)
{
    return compare_short_hash(&(uint64_t){hash_short(&((const struct store_found *)a)->hash)}, b);
}

static void run_survey(struct disk_job *job, struct segments *log)
{
    (void)log;
    struct survey *self = (struct survey *)job;
    if (self->next < BLOB_FOLDERS) {
        owned_mem char *path = mem_printf("%s/blobs/%02x", self->store->dir, self->next);
        scan_folder(self, path, EVICTION_FILES);
    } else if (self->next == BLOB_FOLDERS) {
        self->blob_count = self->measured = self->count;
        if (self->count > 0)
            qsort(self->found, self->count, sizeof *self->found, compare_found);
        if (self->trees)
            scan_folder(self, self->trees, EVICTION_TREES);
    } else if (self->measured < self->count) {
        char hex[HASH_HEX];
        struct store_found *tree = &self->found[self->measured++];
        owned_mem char *path = mem_printf("%s/%s", self->trees, hash_hex(&tree->hash, hex));
        tree->thing.bytes = measure_tree(path);
    }
    self->next += self->next <= BLOB_FOLDERS;
}

/* ---- on the loop: keeping classes ------------------------------------------------------------ */

void store_keep_classes(struct store *self, store_review_fn *has_marking)
{
    self->has_marking = has_marking;
}

bool store_keeps_class(const struct store *self, struct entry *entry)
{
    if (!self->has_marking || !entry_is_shown(entry) || (entry->doc && !doc_is_final(entry->doc)))
        return false;
    entry_derive(entry);
    if (entry->is_gone || entry->shown.is_search || entry_is_kept(entry))
        return false;
    if (entry->shown.verdict == SUITE_NO_VERDICT) /* it has an instructor's tests */
        return true;
    const struct entry *review = entries_find(&self->entries, review_id(entry->shown.origin));
    return review && entry_has_facts(review) && self->has_marking(review->doc);
}

/* Ranks the blobs of a class as EVICTION_NEVER. Returns the number of its files. */
static size_t mark_class(struct survey *self, struct entry *entry)
{
    owned_id_set files = {0};
    struct class_size size = {.origin = entry->shown.origin};
    store_list_files(self->store, entry, &files);
    id_set_sort(&files);
    for (size_t i = 0; i < files.count; i++) {
        size_t at = array_lower_bound(&files.ids[i], self->found, self->blob_count,
                                      sizeof *self->found, compare_short_hash);
        /* One content may be stored with several extensions. */
        for (; at < self->blob_count && hash_short(&self->found[at].hash) == files.ids[i]; at++) {
            self->found[at].thing.use = EVICTION_NEVER;
            size.bytes += self->found[at].thing.bytes;
        }
    }
    if (size.bytes > self->largest_class.bytes)
        self->largest_class = size;
    id_set_add(&self->marked, entry->shown.digest);
    return files.count;
}

static void list_unmarked_classes(struct survey *self)
{
    const struct store *store = self->store;
    id_set_sort(&self->marked);
    for (size_t i = 0; i < store->entries.count; i++) {
        struct entry *entry = store->entries.order[i];
        if (store_keeps_class(store, entry) && !id_set_has(&self->marked, entry->shown.digest))
            id_set_add(&self->unmarked, entry->shown.id);
    }
}

/* Marks some classes. Returns true if all are marked, which holds only in this turn of the loop:
 * later, another class may end, or get its first points. */
static bool mark_classes(struct survey *self)
{
    bool has_all = self->unmarked.count == 0;
    if (has_all)
        list_unmarked_classes(self);
    for (size_t files = 0; self->unmarked.count > 0 && files < TURN_FILES; files += CLASS_FILES) {
        uint64_t id = self->unmarked.ids[--self->unmarked.count];
        struct entry *entry = entries_find(&self->store->entries, id);
        if (entry && store_keeps_class(self->store, entry))
            files += mark_class(self, entry);
    }
    return has_all && self->unmarked.count == 0;
}

/* ---- on the loop: ranking the blobs ---------------------------------------------------------- */

static bool add_doc(void *names, const struct doc *doc)
{
    doc_each_blob(doc, id_set_add_hash, names);
    return true;
}

/* Collects the blobs that must stay: those of unfinished evaluations, those in use, and the sources
 * of evaluations that are exempt from expiry. */
static void find_needed(const struct store *store, struct id_set *out)
{
    store_each_unsealed((struct store *)(uintptr_t)store, add_doc, out);
    store_each_blob_in_use(store, id_set_add_hash, out);
    for (size_t i = 0; i < store->entries.count; i++) {
        struct entry *entry = store->entries.order[i];
        if (entry_is_shown(entry))
            entry_derive(entry);
        for (size_t s = 0; entry_is_kept(entry) && s < entry->source_count; s++)
            id_set_add(out, entry->sources[s]);
    }
    id_set_sort(out);
}

/* Collects the sources of the latest evaluation of each name. */
static void find_latest(const struct store *store, struct id_set *out)
{
    owned_mem struct eviction_eval *runs = mem_new_array(store->entries.count + 1, sizeof *runs);
    for (size_t i = 0; i < store->entries.count; i++) {
        struct entry *entry = store->entries.order[i];
        if (entry_is_shown(entry))
            entry_derive(entry);
        runs[i] =
            (struct eviction_eval){.name = entry->shown.name, .order_ms = entry->shown.order_ms};
    }
    eviction_mark_latest(runs, store->entries.count);
    for (size_t i = 0; i < store->entries.count; i++)
        for (size_t s = 0; runs[i].is_latest && s < store->entries.order[i]->source_count; s++)
            id_set_add(out, store->entries.order[i]->sources[s]);
    id_set_sort(out);
}

/* A base (the archive that patches apply to) counts as used whenever one of its patches is, so that
 * it is not evicted before them. */
static void update_base_times(const struct store *store, struct store_found *blobs, size_t count)
{
    for (size_t i = 0; count > 0 && i < store->entries.count; i++) {
        const struct entry *entry = store->entries.order[i];
        if (!entry->base)
            continue;
        struct store_found *base =
            bsearch(&entry->base, blobs, count, sizeof *blobs, compare_short_hash);
        struct store_found *patch =
            bsearch(&entry->patch, blobs, count, sizeof *blobs, compare_short_hash);
        if (base && patch && base->thing.used_s < patch->thing.used_s)
            base->thing.used_s = patch->thing.used_s;
    }
}

static void rank_blobs(struct survey *self)
{
    struct store *store = self->store;
    owned_id_set needed = {0};
    owned_id_set latest = {0};
    find_needed(store, &needed);
    find_latest(store, &latest);
    update_base_times(store, self->found, self->blob_count);
    unnamed_expire(&store->unnamed, time(NULL));
    store->blob_bytes = store->needed_bytes = 0;
    store->largest_class = self->largest_class;
    for (size_t i = 0; i < self->blob_count; i++) {
        struct store_found *found = &self->found[i];
        uint64_t name = hash_short(&found->hash);
        /* Secrets are never evicted; forget.c deletes them. */
        bool is_secret = strcmp(found->ext, STORE_EXT_SECRET) == 0;
        store->blob_bytes += found->thing.bytes;
        if (is_secret || id_set_has(&needed, name) || unnamed_has(&store->unnamed, &found->hash))
            found->thing.use = EVICTION_NEVER;
        else if (found->thing.use != EVICTION_NEVER) /* from mark_class() */
            found->thing.use = id_set_has(&latest, name) ? EVICTION_LATEST : EVICTION_FINISHED;
        store->needed_bytes += found->thing.use == EVICTION_NEVER ? found->thing.bytes : 0;
    }
}

static void done_survey(struct disk_job *job)
{
    struct survey *self = (struct survey *)job;
    if (self->next <= BLOB_FOLDERS || self->measured < self->count || !mark_classes(self)) {
        disk_submit(self->store->disk, job);
        return;
    }
    rank_blobs(self);
    self->done(self->arg, self->found, self->count);
    id_set_fini(&self->unmarked);
    id_set_fini(&self->marked);
    free(self->found);
    free(self->trees);
    free(self);
}

void store_survey(struct store *self, const char *trees, store_found_fn *done, void *arg)
{
    struct survey *survey = mem_new(sizeof *survey);
    *survey = (struct survey){.job = {.run = run_survey, .done = done_survey},
                              .store = self,
                              .trees = str_dup_or_null(trees),
                              .done = done,
                              .arg = arg};
    disk_submit(self->disk, &survey->job);
}

/* ---- deleting blobs -------------------------------------------------------------------------- */

struct drop_job {
    struct disk_job job;
    struct store *store;
    LIST_ENTRY(drop_job) links;
    struct id_set names;
    char **paths;
    size_t count;
    uint64_t bytes;
    int64_t evicted_s; /* the new time for DIR/EVICTED; 0: unchanged */
};

/* DIR/EVICTED records the latest time of use of any evicted blob. The file is empty and has the
 * value as its modification time, so that a full disk can store it. */
static char *make_evicted_path(const char *dir) { return mem_printf("%s/EVICTED", dir); }

int64_t store_read_evicted(const char *dir)
{
    owned_mem char *path = make_evicted_path(dir);
    struct stat st;
    return stat(path, &st) == 0 ? st.st_mtime : 0;
}

/* If this fails, files may be copied here again after a restart, and evicted again. */
static void save_evicted(const struct store *store, int64_t used_s)
{
    owned_mem char *path = make_evicted_path(store->dir);
    owned_fd int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd >= 0)
        (void)futimens(fd, (const struct timespec[]){{.tv_sec = used_s}, {.tv_sec = used_s}});
}

static void run_drop(struct disk_job *job, struct segments *log)
{
    const struct drop_job *self = (const struct drop_job *)job;
    for (size_t i = 0; i < self->count; i++)
        /* If this fails, the next survey finds the file again. */
        (void)log->ops->unlink(log->ops->self, self->paths[i]);
    if (self->evicted_s > 0)
        save_evicted(self->store, self->evicted_s);
}

static void done_drop(struct disk_job *job)
{
    struct drop_job *self = (struct drop_job *)job;
    struct store *store = self->store;
    store->blobs_gone_bytes += self->bytes;
    store->blob_bytes -= u64_min(self->bytes, store->blob_bytes);
    LIST_REMOVE(self, links);
    id_set_fini(&self->names);
    for (size_t i = 0; i < self->count; i++)
        free(self->paths[i]);
    free(self->paths);
    free(self);
}

/* Says whether the blob is queued for deletion. Its file may still exist, but must not be relied
 * on. */
bool store_is_going(const struct store *self, const struct hash *hash)
{
    for (const struct drop_job *at = LIST_FIRST(&self->drops); at; at = LIST_NEXT(at, links))
        if (id_set_has(&at->names, hash_short(hash)))
            return true;
    return false;
}

void store_drop_blobs(struct store *self, const struct store_found *found, size_t count)
{
    struct drop_job *job = mem_new(sizeof *job);
    *job = (struct drop_job){.job = {.run = run_drop, .done = done_drop}, .store = self};
    job->paths = mem_new_array(count + 1, sizeof *job->paths);
    for (size_t i = 0; i < count; i++) {
        if (!found[i].thing.is_chosen || !found[i].ext)
            continue;
        job->paths[job->count++] = store_blob_path(self, &found[i].hash, found[i].ext);
        store_doubt_blob(self, &found[i].hash);
        job->bytes += found[i].thing.bytes;
        id_set_add_hash(&job->names, &found[i].hash);
        if (found[i].thing.used_s > self->evicted_s && strcmp(found[i].ext, STORE_EXT_PARCEL) != 0)
            job->evicted_s = self->evicted_s = found[i].thing.used_s;
    }
    id_set_sort(&job->names);
    LIST_INSERT_HEAD(&self->drops, job, links);
    disk_submit(self->disk, &job->job);
}
