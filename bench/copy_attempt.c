/* copy-attempt: fills the store of a stopped node with copies of one marked attempt, so that a
 * large class needs no hour of tests. Each student gets the same number. The copies differ from the
 * original in their id, student, time and bundle, which is a filler that cannot be unpacked. They
 * are joined and written by the store, so its files and indexes are real; only the syncs and their
 * records in the log are left out. A second call adds earlier attempts. */
#include "node/apps/assignments/assignment.h"
#include "node/store/disk_ops.h"
#include "node/store/store_inner.h"
#include "proto/base/mem.h"

#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>

#define COPIES_PER_FLUSH 64

struct copy {
    struct store *store;
    uint64_t id;
    struct doc_req req;
    struct entry *entry;
};

static int skip_sync(void *self, int fd)
{
    (void)self;
    (void)fd;
    return 0;
}

static int skip_sync_dir(void *self, const char *path)
{
    (void)self;
    (void)path;
    return 0;
}

static void store_piece(void *arg, const struct delta *piece)
{
    struct copy *self = arg;
    unsigned changed;
    struct delta delta = *piece;
    delta.id = self->id;
    delta.req = piece->req ? &self->req : NULL;
    if (store_join(self->store, &delta, &changed, &self->entry, NULL))
        abort();
}

static void copy_for(struct store *store, const struct doc *original,
                     const struct assignee *student, uint64_t at_ms)
{
    struct copy copy = {.store = store, .req = *original->req};
    struct doc_project projects[1 + DOC_CONTROLS];
    for (size_t p = 0; p < copy.req.project_count; p++)
        projects[p] = copy.req.projects[p];
    projects[0].name = student->project;
    projects[0].student = assignee_project(student).student;
    const uint64_t filler[256] = {at_ms};
    projects[0].bundle = hash_of(filler, sizeof filler);
    store_put_blob(store, filler, sizeof filler, STORE_EXT_BUNDLE, NULL, NULL);
    copy.id = hash_u64(&at_ms, sizeof at_ms) % ID_EVAL_MAX + 1;
    copy.req.projects = projects;
    copy.req.user.id = assignment_user(copy.req.hand_in.assignment, student->id);
    copy.req.hand_in.student = student->id;
    copy.req.hand_in.at_ms = copy.req.created_ms = at_ms;
    doc_split(original, store_piece, &copy);
    store_seal(store, copy.entry);
    store_compact(store);
    if (at_ms % COPIES_PER_FLUSH == 0)
        store_flush(store);
}

static int fill(struct store *store, const struct doc *original, uint64_t each, struct err *err)
{
    owned_assignment assignment;
    if (!assignment_read(&assignment, store_find(store, original->req->hand_in.assignment, err)))
        return err_set(err, ERR_NOT_FOUND, "the store lacks the assignment");
    uint64_t count = each * assignment.student_count,
             first_ms = original->req->hand_in.at_ms - store_count(store) - count;
    for (uint64_t i = 0; i < count; i++)
        copy_for(store, original, &assignment.students[i % assignment.student_count], first_ms + i);
    return 0;
}

int main(int argc, char **argv)
{
    struct err err = ERR_INIT;
    struct disk_ops ops = disk_ops_system;
    if (argc != 4) {
        (void)fputs("usage: copy-attempt DATA_FOLDER FILE_OF_THE_ATTEMPT COPIES_PER_STUDENT\n",
                    stderr);
        return 2;
    }
    ops.sync = skip_sync;
    ops.sync_dir = ops.sync_all = skip_sync_dir;
    const struct store_options options = {.dir = argv[1], .base = event_base_new(), .ops = &ops};
    struct doc *original = store_read_document(argv[2], &err);
    struct store *store = original ? store_open(&options, &err) : NULL;
    bool has_failed = !store || fill(store, original, strtoull(argv[3], NULL, 10), &err);
    if (has_failed)
        (void)fprintf(stderr, "copy-attempt: %s\n", err.text);
    store_close(store);
    doc_free(original);
    event_base_free(options.base);
    return has_failed;
}
