/* The mark phase of the garbage collection of blobs and trees (unpacked projects).
 *
 * census_judge() enters a batch of candidates in a small filter, visits the names (short hashes) of
 * the files that each document refers to, and marks those that pass the filter. The names of a
 * final document come from its cached row. If any row is missing or stale, nothing is garbage.
 * Bases, the archives that patches apply to, are marked separately: a base that only patches need
 * can be repacked without its unused files. */
#include "node/space/census.h"

#include "node/prepare/unit_name.h"
#include "node/store/ext.h"
#include "proto/base/array.h"
#include "proto/base/byid.h"
#include "proto/base/mem.h"

#include <string.h>

#define FILTER_SIZE 32768

struct census_row {
    uint64_t id; /* the document's id, which byid_find() needs as the first field */
    uint64_t digest;
    struct id_set names;
    struct id_set bases;      /* the current base and its predecessors; not in `names` */
    struct census_user *user; /* owned; NULL without a patch */
};

/* Calls `fn` with each blob and tree of a document. A project has one tree for its own tests, and
 * one with the instructor's (the overlay). */
static void visit_names(const struct doc *doc, doc_blob_fn *fn, void *arg)
{
    doc_each_blob(doc, fn, arg);
    for (uint32_t p = 0; doc->req && p < doc->req->project_count; p++) {
        struct doc_project project;
        doc_project(doc, p, &project);
        struct hash tree = unit_name(&project.tree, NULL, NULL);
        fn(arg, &tree);
        const struct doc_plan *plan = doc_plan(doc, p);
        if (plan && doc_hash_is_set(&plan->recipe.migration))
            fn(arg, &plan->recipe.migration);
        if (!doc_hash_is_set(&doc->req->overlay))
            continue;
        tree = unit_name(&project.tree, &doc->req->overlay, doc->req->grading);
        fn(arg, &tree);
    }
}

/* ---- rows ------------------------------------------------------------------------------------ */

/* Records the document's bases and its patch. An evaluation that has expired on another node
 * (`past`) accepts no new base, so it does not count as a user of the old one. */
static void find_patch(struct census_row *row, const struct doc *doc)
{
    doc_each_base(doc, id_set_add_hash, &row->bases);
    id_set_sort(&row->bases);
    for (uint32_t p = 0; !doc->past && !row->user && doc->req && p < doc->req->project_count; p++) {
        struct doc_project project;
        doc_project(doc, p, &project);
        if (doc_hash_is_set(&project.base.bundle))
            row->user = mem_dup(&(struct census_user){doc->id, project.bundle, project.base},
                                sizeof *row->user);
    }
}

static void add_name(void *arg, const struct hash *hash)
{
    struct census_row *row = arg;
    if (!id_set_has(&row->bases, hash_short(hash)))
        id_set_add_hash(&row->names, hash);
}

struct census_row *census_row_new(const struct doc *doc)
{
    struct census_row *row = mem_new(sizeof *row);
    *row = (struct census_row){.id = doc->id, .digest = doc->digest};
    find_patch(row, doc);
    visit_names(doc, add_name, row);
    for (size_t p = 0; row->user && p < doc->req->project_count; p++)
        id_set_add_hash(&row->names, &doc->req->projects[p].bundle); /* may equal the base */
    id_set_sort(&row->names);
    return row;
}

static void free_row(struct census_row *row_owned)
{
    id_set_fini(&row_owned->names);
    id_set_fini(&row_owned->bases);
    free(row_owned->user);
    free(row_owned);
}

void census_add(struct census *self, struct census_row *row_owned)
{
    struct census_row *old = byid_find(self->rows, self->count, row_owned->id);
    if (old) {
        byid_remove(self->rows, &self->count, old->id);
        free_row(old);
    }
    self->rows = byid_add(self->rows, &self->count, &self->capacity, row_owned);
}

void census_fini(struct census *self)
{
    for (size_t i = 0; i < self->count; i++)
        free_row(self->rows[i]);
    free(self->rows);
    *self = (struct census){0};
}

static const struct census_row *find_current_row(const struct census *self,
                                                 const struct docs_info *info)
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
    if (info->is_final && !info->is_gone && !find_current_row(self->census, info))
        id_set_add(self->unread, info->id);
}

void census_list_unread(const struct census *self, const struct docs *docs, struct id_set *out)
{
    docs->each(docs->arg, list_if_unread, &(struct listing){.census = self, .unread = out});
}

struct census_users census_find_users(const struct census *self, const struct docs *docs,
                                      const struct hash *base)
{
    struct census_users users = {0};
    for (size_t i = 0; i < self->count; i++) {
        const struct census_row *row = self->rows[i];
        struct docs_info info;
        if (!row->user || !id_set_has(&row->bases, hash_short(base)) ||
            !docs->info(docs->arg, row->id, &info) || info.is_gone || info.digest != row->digest)
            continue;
        array_append(users.items, users.count, users.capacity, *row->user);
        users.digest ^= hash_u64(&row->id, sizeof row->id);
    }
    return users;
}

/* ---- verdicts -------------------------------------------------------------------------------- */

struct search {
    const struct census *census;
    const struct docs *docs;
    bool is_sought[FILTER_SIZE]; /* by the low bits of a name; this keeps `named` small */
    struct id_set named;
    struct id_set bases, open_bases; /* the bases of final and of unfinished documents */
    bool is_complete;
};

static void mark_name(struct search *self, uint64_t name)
{
    if (self->is_sought[name % FILTER_SIZE])
        id_set_add(&self->named, name);
}

static void mark_hash(void *self, const struct hash *hash) { mark_name(self, hash_short(hash)); }

/* Marks the bases of a patch. The unpacked base serves later edits, but may contain deleted files,
 * so it is kept only as long as its archive. */
static void mark_patch_bases(struct search *self, const struct census_row *row)
{
    const struct doc_base *base = &row->user->base;
    struct hash tree = unit_name(&base->tree, NULL, NULL);
    if (self->is_sought[hash_short(&tree) % FILTER_SIZE] &&
        self->docs->has_blob(self->docs->arg, &base->bundle))
        mark_hash(self, &tree);
    for (size_t i = 0; i < row->bases.count; i++)
        if (self->is_sought[row->bases.ids[i] % FILTER_SIZE])
            id_set_add(&self->bases, row->bases.ids[i]);
}

static void search_document(void *arg, const struct docs_info *info)
{
    struct search *self = arg;
    if (info->is_gone || !self->is_complete)
        return;
    const struct census_row *row = info->is_final ? find_current_row(self->census, info) : NULL;
    const struct doc *open = info->is_final ? NULL : self->docs->find(self->docs->arg, info->id);
    for (size_t i = 0; row && i < row->names.count; i++)
        mark_name(self, row->names.ids[i]);
    if (row && row->user)
        mark_patch_bases(self, row);
    if (open) {
        visit_names(open, mark_hash, self);
        doc_each_base(open, id_set_add_hash, &self->open_bases);
    }
    self->is_complete = row || open;
}

/* Says whether an unreferenced blob is old enough to remove. Compressed environments (parcels) are
 * exempt because no document ever names them, and secrets because they are deleted separately and
 * sooner. */
static bool is_orphan(const struct census_node *node, const struct census_file *blob)
{
    return strcmp(blob->ext, STORE_EXT_PARCEL) != 0 && strcmp(blob->ext, STORE_EXT_SECRET) != 0 &&
           blob->written_s < node->now_s - CENSUS_GRACE_S &&
           !unnamed_has(node->unnamed, &blob->hash);
}

/* A base can be removed once it was repacked for exactly its present users. A user that has arrived
 * since then needs another repack. */
static enum census_verdict judge_base(const struct search *self, const struct census_file *file)
{
    if (!self->docs->has_blob(self->docs->arg, &file->hash))
        return CENSUS_REMOVE; /* at most a quarantined copy is left */
    struct census_users users = census_find_users(self->census, self->docs, &file->hash);
    free(users.items);
    return users.digest == file->released_by ? CENSUS_REMOVE : CENSUS_REPACK;
}

static enum census_verdict judge_file(const struct search *self, const struct census_node *node,
                                      const struct census_file *file)
{
    uint64_t name = hash_short(&file->hash);
    if (id_set_has(&self->open_bases, name))
        return CENSUS_LATER;
    if (id_set_has(&self->named, name))
        return CENSUS_KEEP;
    if (id_set_has(node->in_use, name) || unnamed_has_original(node->unnamed, &file->hash))
        return CENSUS_LATER;
    if (file->kind != CENSUS_TREE && id_set_has(&self->bases, name))
        return judge_base(self, file);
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
    id_set_sort(&search.bases);
    id_set_sort(&search.open_bases);
    for (size_t i = 0; i < count; i++)
        files[i].verdict = search.is_complete ? judge_file(&search, node, &files[i]) : CENSUS_KEEP;
    id_set_fini(&search.bases);
    id_set_fini(&search.open_bases);
    id_set_fini(&search.named);
    return search.is_complete;
}
