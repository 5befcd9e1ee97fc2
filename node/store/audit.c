/* Verifies a data folder or backup without stopping its node.
 *
 * A running node replaces files by others, so one pass could miss data. The audit therefore works
 * in rounds, at least two, until no listed file has vanished before it was read. Later rounds read
 * only the files that are new or have grown. Data that is missing altogether is found through the
 * index of results, the list of losses, and gaps in the log. */
#include "node/store/audit.h"

#include "node/store/entry.h"
#include "node/store/line.h"
#include "node/store/loss.h"
#include "node/store/segments.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#define INDEX_MAX_BYTES ((size_t)4 << 30)
#define ROUNDS_MAX      20

/* The state that is carried from round to round. */
struct rounds {
    struct audit *audit;
    size_t total;          /* the number of files at the start, for the progress display */
    struct id_set read;    /* the hashes of the names in earlier rounds */
    struct id_set present; /* the evaluations that have a file, sound or not */
    uint64_t tail;         /* the hash of the name of the log's newest segment, if it was sound */
    uint64_t tail_bytes;   /* how much of that segment was read */
    bool has_missed;
};

void audit_fini(struct audit *self)
{
    id_set_fini(&self->results);
    id_set_fini(&self->blobs);
}

void audit_fault(struct audit *self, const struct err *cause)
{
    self->faults++;
    buf_printf(self->report, "%s: %s\n", cause->code == ERR_CORRUPT ? "damaged" : "not verified",
               cause->text);
}

int audit_verdict(const struct audit *self, struct err *err)
{
    if (self->faults == 0)
        return 0;
    return err_set(err, ERR_CORRUPT, "%zu %s in %s failed the check", self->faults,
                   self->faults == 1 ? "file" : "files", self->root);
}

static size_t count_files(struct audit *self)
{
    owned_walk walk = {.root = self->root, .last = self->last};
    struct walk_file file;
    struct err cause = ERR_INIT;
    size_t count = 0;
    for (int rc; (rc = walk_next(&walk, &file, &cause)) != 0;)
        count += rc > 0;
    return count;
}

/* Collects the ids of the indexed evaluations. A node rebuilds its index from the results, so
 * damage in the index is no fault. */
static void read_index(const char *root, struct id_set *out)
{
    owned_mem char *path = mem_printf("%s/evals/index.jsonl", root);
    owned_buf text = BUF_INIT;
    struct line_scan scan;
    const char *json;
    size_t len;
    if (file_read(path, INDEX_MAX_BYTES, &text, NULL))
        return;
    line_scan_init(&scan, text.data, text.len);
    while (line_scan_next(&scan, &json, &len)) {
        struct entry *entry = entry_decode(json, len);
        if (!entry)
            continue;
        id_set_add(out, entry->shown.id);
        entry_free(entry);
    }
    id_set_sort(out);
}

static uint64_t hash_name(const char *name) { return hash_u64(name, strlen(name)); }

/* Says whether the file is the log's newest segment and has changed in size. It must then be read
 * again, because a new record may name a blob that has replaced another (node/space/repack.h). */
static bool has_grown(const struct rounds *self, const struct walk_file *file)
{
    struct stat st;
    return hash_name(file->name) == self->tail &&
           (stat(file->path, &st) || (uint64_t)st.st_size != self->tail_bytes);
}

static int check_file(struct rounds *self, const struct walk_file *file, struct err *err)
{
    struct audit *audit = self->audit;
    owned_walk_content content = {0};
    struct err cause = ERR_INIT;
    int rc = walk_verify(file, &content, &cause);
    if (rc == ERR_NOT_FOUND || (rc && file->kind >= WALK_TREE && !file_exists(file->path))) {
        self->has_missed |= file->kind <= WALK_RESULT;
        return 0;
    }
    bool is_again = hash_name(file->name) == self->tail;
    audit->files += !is_again;
    audit->bytes += content.bytes - (is_again ? self->tail_bytes : 0);
    if (file->may_be_torn) {
        self->tail = rc ? 0 : hash_name(file->name);
        self->tail_bytes = content.bytes;
    }
    audit->progress(audit->files, audit->files > self->total ? audit->files : self->total);
    if (file->kind == WALK_RESULT)
        id_set_add(&self->present, file->id);
    if (rc)
        audit_fault(audit, &cause);
    if (rc && file->kind != WALK_RECORDS)
        return 0;
    rc = audit->on_file(audit->arg, file, &content, err);
    if (rc == 0 && file->kind == WALK_RESULT)
        id_set_add(&audit->results, file->id);
    if (rc == 0 && file->kind == WALK_BLOB)
        id_set_add_hash(&audit->blobs, &file->hash);
    self->has_missed |= rc == ERR_NOT_FOUND;
    return rc == ERR_NOT_FOUND ? 0 : rc;
}

static int run_round(struct rounds *self, struct err *err)
{
    owned_walk walk = {.root = self->audit->root, .last = self->audit->last};
    owned_id_set earlier = self->read;
    struct walk_file file;
    struct err cause = ERR_INIT;
    self->read = (struct id_set){0};
    self->has_missed = false;
    id_set_sort(&earlier);
    for (int rc; (rc = walk_next(&walk, &file, &cause)) != 0;) {
        uint64_t key = hash_name(rc > 0 ? file.name : cause.text);
        id_set_add(&self->read, key);
        if (id_set_has(&earlier, key) && !(rc > 0 && has_grown(self, &file)))
            continue;
        if (rc < 0)
            audit_fault(self->audit, &cause);
        else if (check_file(self, &file, err))
            return err->code;
    }
    return 0;
}

/* A second round is always needed: a result may have been replaced by a tombstone (the record of
 * its deletion or expiry) in a folder that the first round had not listed. */
static int run_rounds(struct rounds *self, struct err *err)
{
    for (int i = 0; i < ROUNDS_MAX; i++) {
        if (run_round(self, err))
            return err->code;
        if (i > 0 && !self->has_missed)
            return 0;
    }
    return err_set(err, ERR_BUSY, "the files in %s keep changing: try again", self->audit->root);
}

static void report_gap(void *arg, const char *file)
{
    struct audit *self = arg;
    self->faults++;
    buf_printf(self->report, "missing: records of %s/%s\n", self->root, file);
}

/* Reports the entries in the node's list of losses that leave no other trace after a restart: lost
 * records, and results without a line in the index. */
static void report_losses(struct audit *self)
{
    owned_mem char *path = mem_printf("%s/" LOSS_LIST_FILE, self->root);
    owned_buf text = BUF_INIT;
    struct line_scan scan;
    struct store_loss loss;
    const char *json;
    size_t len;
    (void)!file_read(path, INDEX_MAX_BYTES, &text, NULL);
    line_scan_init(&scan, text.data, text.len);
    while (line_scan_next(&scan, &json, &len))
        if (loss_decode(json, len, &loss) && !loss.is_acknowledged &&
            loss.assignment == LOSS_ANY_ASSIGNMENT)
            report_gap(self, loss.file);
}

int audit_run(struct audit *self, struct err *err)
{
    struct rounds rounds = {.audit = self, .total = count_files(self)};
    owned_id_set indexed = {0};
    read_index(self->root, &indexed);
    report_losses(self);
    segments_find_gaps(self->root, report_gap, self);
    int rc = run_rounds(&rounds, err);
    id_set_sort(&self->results);
    id_set_sort(&self->blobs);
    id_set_sort(&rounds.present);
    for (size_t i = 0; rc == 0 && i < indexed.count; i++) {
        if (id_set_has(&rounds.present, indexed.ids[i]))
            continue;
        self->faults++;
        buf_printf(self->report, "missing: the file of evaluation %" PRIu64 " in %s/evals\n",
                   indexed.ids[i], self->root);
    }
    id_set_fini(&rounds.read);
    id_set_fini(&rounds.present);
    return rc;
}
