#include "node/doc/inventory.h"

#include "proto/base/array.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

/* The seed of the checksums. Change it with the record or with the choice of files: stored records
 * then fail their check, and are rebuilt. */
#define FORMAT 1

struct files {
    struct wire_file *list;
    size_t count, capacity;
};

static void add_file(struct files *files, enum wire_file_kind kind, const struct hash *blob)
{
    if (!doc_hash_is_set(blob))
        return;
    array_append(files->list, files->count, files->capacity,
                 (struct wire_file){.kind = (uint8_t)kind, .hash = *blob});
}

static void add_project(struct files *files, const struct doc *doc, uint32_t p)
{
    struct doc_project project;
    const struct doc_plan *plan = doc_plan(doc, p);
    doc_project(doc, p, &project);
    add_file(files, WIRE_FILE_BUNDLE, &project.bundle);
    add_file(files, WIRE_FILE_BUNDLE, &project.base.bundle);
    if (!plan)
        return;
    add_file(files, WIRE_FILE_SET_UP, &plan->setup.log);
    add_file(files, WIRE_FILE_SET_UP, &plan->recipe.ini);
    for (uint32_t m = 0; m < plan->module_count; m++) {
        const struct doc_rec *rec = doc_counted(doc, p, m);
        if (!rec)
            continue;
        add_file(files, WIRE_FILE_CASES, &rec->cases);
        add_file(files, WIRE_FILE_OUTPUT, &rec->out);
        add_file(files, WIRE_FILE_RETURNED, &rec->files);
    }
}

static int compare_files(const void *a, const void *b)
{
    const struct wire_file *x = a, *y = b;
    return x->kind != y->kind ? x->kind - y->kind : memcmp(&x->hash, &y->hash, sizeof x->hash);
}

size_t inventory_list_files(const struct doc *doc, struct wire_file **out_owned)
{
    struct files files = {0};
    size_t count = 0;
    if (doc->req)
        add_file(&files, WIRE_FILE_BUNDLE, &doc->req->overlay);
    for (uint32_t p = 0; doc->req && p < doc->req->project_count; p++)
        add_project(&files, doc, p);
    if (files.count > 0)
        qsort(files.list, files.count, sizeof *files.list, compare_files);
    for (size_t i = 0; i < files.count; i++)
        if (count == 0 || compare_files(&files.list[count - 1], &files.list[i]) != 0)
            files.list[count++] = files.list[i];
    *out_owned = files.list;
    return count;
}

void inventory_init(struct inventory *self, const struct doc *doc)
{
    *self = (struct inventory){.id = doc->id, .digest = doc->digest};
    for (size_t i = 0; doc->fence && i < doc->fence->rep_count && i < INVENTORY_REPLICAS_MAX; i++)
        self->replicas[i] = id_node_short(&doc->fence->reps[i]);
    self->file_count = inventory_list_files(doc, &self->files);
}

void inventory_fini(struct inventory *self)
{
    free(self->files);
    *self = (struct inventory){0};
}

/* ---- records --------------------------------------------------------------------------------- */

/* The files follow the head. */
struct head {
    uint32_t checksum, file_count;
    uint64_t id, digest;
    uint64_t replicas[INVENTORY_REPLICAS_MAX];
};

static_assert(sizeof(struct head) == INVENTORY_HEAD_BYTES &&
                  sizeof(struct wire_file) == 1 + HASH_BYTES,
              "a record has no padding");

static uint32_t compute_checksum(struct head head, const void *files)
{
    head.checksum = 0;
    return hash_crc32c(hash_crc32c(FORMAT, &head, sizeof head), files,
                       head.file_count * sizeof(struct wire_file));
}

void inventory_encode(const struct inventory *self, struct buf *out)
{
    struct head head = {
        .file_count = (uint32_t)self->file_count, .id = self->id, .digest = self->digest};
    memcpy(head.replicas, self->replicas, sizeof head.replicas);
    head.checksum = compute_checksum(head, self->files);
    buf_append(out, &head, sizeof head);
    if (self->file_count > 0)
        buf_append(out, self->files, self->file_count * sizeof *self->files);
}

uint64_t inventory_measure(const char head[INVENTORY_HEAD_BYTES])
{
    struct head aligned;
    memcpy(&aligned, head, sizeof aligned);
    return sizeof aligned + (uint64_t)aligned.file_count * sizeof(struct wire_file);
}

bool inventory_decode(const char *record, size_t len, struct inventory *out)
{
    struct head head;
    if (len < sizeof head || len != inventory_measure(record))
        return false;
    memcpy(&head, record, sizeof head);
    const struct wire_file *files = (const void *)(record + sizeof head);
    for (size_t i = 0; i < head.file_count; i++)
        if (files[i].kind >= WIRE_FILE_KINDS)
            return false;
    if (head.checksum != compute_checksum(head, files))
        return false;
    *out = (struct inventory){.id = head.id,
                              .digest = head.digest,
                              .files = mem_dup(files, len - sizeof head),
                              .file_count = head.file_count};
    memcpy(out->replicas, head.replicas, sizeof head.replicas);
    return true;
}
