#include "node/space/census.h"

#include "node/prepare/unit_name.h"
#include "node/store/ext.h"
#include "proto/base/byid.h"
#include "proto/base/mem.h"

#include <string.h>

#define FILTER_SIZE 32768

struct census_row {
    uint64_t id; /* first: see byid.h */
    uint64_t digest;
    struct id_set names;
};

/* A project has one tree for its own tests, and one for the instructor's. */
static void each_name(const struct doc *doc, doc_blob_fn *fn, void *arg)
{
    doc_each_blob(doc, fn, arg);
    for (uint32_t p = 0; doc->req && p < doc->req->project_count; p++) {
        struct doc_project project;
        doc_project(doc, p, &project);
        struct hash tree = unit_name(&project.tree, NULL, NULL);
        fn(arg, &tree);
        if (!doc_hash_is_set(&doc->req->overlay))
            continue;
        tree = unit_name(&project.tree, &doc->req->overlay, doc->req->grading);
        fn(arg, &tree);
    }
}

/* ---- rows ------------------------------------------------------------------------------------ */

struct census_row *census_row_new(const struct doc *doc)
{
    struct census_row *row = mem_new(sizeof *row);
    *row = (struct census_row){.id = doc->id, .digest = doc->digest};
    each_name(doc, id_set_add_hash, &row->names);
    id_set_sort(&row->names);
    return row;
}

static void free_row(struct census_row *row_owned)
{
    id_set_fini(&row_owned->names);
    free(row_owned);
}

void census_add(struct census *self, struct census_row *row_owned)
{
    struct census_row *old = byid_find(self->rows, self->count, row_owned->id);
    if (old) {
        byid_remove(self->rows, &self->count, old->id);
        free_row(old);
    }
    self->rows = byid_add(self->rows, &self->count, &self->room, row_owned);
}

void census_fini(struct census *self)
{
    for (size_t i = 0; i < self->count; i++)
        free_row(self->rows[i]);
    free(self->rows);
    *self = (struct census){0};
}

static const struct census_row *current_row(const struct census *self, const struct docs_info *info)
{
    const struct census_row *row = byid_find(self->rows, self->count, info->id);
    return row && row->digest == info->digest ? row : NULL;
}

struct listing {
    const struct census *census;
    struct id_set *unread;
};

static void list_if_unread(void *arg, const struct docs_info *info)
{
    const struct listing *self = arg;
    if (info->is_final && !info->is_gone && !current_row(self->census, info))
        id_set_add(self->unread, info->id);
}

void census_list_unread(const struct census *self, const struct docs *docs, struct id_set *out)
{
    docs->each(docs->arg, list_if_unread, &(struct listing){.census = self, .unread = out});
}

/* ---- verdicts -------------------------------------------------------------------------------- */

struct search {
    const struct census *census;
    const struct docs *docs;
    bool is_sought[FILTER_SIZE]; /* by the low bits of a name; this keeps `named` small */
    struct id_set named;
    bool is_complete;
};

static void meet_name(struct search *self, uint64_t name)
{
    if (self->is_sought[name % FILTER_SIZE])
        id_set_add(&self->named, name);
}

static void meet_hash(void *self, const struct hash *hash) { meet_name(self, hash_short(hash)); }

static void search_document(void *arg, const struct docs_info *info)
{
    struct search *self = arg;
    if (info->is_gone || !self->is_complete)
        return;
    const struct census_row *row = info->is_final ? current_row(self->census, info) : NULL;
    const struct doc *open = info->is_final ? NULL : self->docs->find(self->docs->arg, info->id);
    for (size_t i = 0; row && i < row->names.count; i++)
        meet_name(self, row->names.ids[i]);
    if (open)
        each_name(open, meet_hash, self);
    self->is_complete = row || open;
}

/* No document names a parcel, and secrets have a shorter life of their own. */
static bool is_orphan(const struct census_node *node, const struct census_file *blob)
{
    return strcmp(blob->ext, STORE_EXT_PARCEL) != 0 && strcmp(blob->ext, STORE_EXT_SECRET) != 0 &&
           blob->written_s < node->now_s - CENSUS_GRACE_S &&
           !unnamed_has(node->unnamed, &blob->hash);
}

static enum census_verdict judge_unnamed(const struct census_node *node,
                                         const struct census_file *file)
{
    if (id_set_has(node->in_use, hash_short(&file->hash)) ||
        unnamed_has_original(node->unnamed, &file->hash))
        return CENSUS_LATER;
    return file->kind != CENSUS_BLOB || is_orphan(node, file) ? CENSUS_REMOVE : CENSUS_KEEP;
}

bool census_judge(const struct census *self, const struct census_node *node,
                  struct census_file *files, size_t count)
{
    struct search search = {
        .census = self, .docs = node->docs, .is_complete = node->has_all_documents};
    for (size_t i = 0; i < count; i++)
        search.is_sought[hash_short(&files[i].hash) % FILTER_SIZE] = true;
    node->docs->each(node->docs->arg, search_document, &search);
    id_set_sort(&search.named);
    for (size_t i = 0; i < count; i++) {
        bool stays = !search.is_complete || id_set_has(&search.named, hash_short(&files[i].hash));
        files[i].verdict = stays ? CENSUS_KEEP : judge_unnamed(node, &files[i]);
    }
    id_set_fini(&search.named);
    return search.is_complete;
}
