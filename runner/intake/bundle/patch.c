/* Reads a project whose files are spread over layers: a base bundle (compressed tar file), a patch,
 * and perhaps a new upload. Each row of a listing names the layer with its content. Rows and
 * bundles have the same order, so a walk keeps one reader per layer and only skips forward. Every
 * file is verified against its row. */
#include "runner/intake/bundle/patch.h"

#include "proto/base/mem.h"
#include "runner/intake/archive/spool.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>

int patched_set(struct patched *self, enum patched_layer layer, int fd, struct err *err)
{
    struct buf *bytes = &self->bytes[layer];
    self->fds[layer] = fd;
    listing_fini(&self->own[layer]);
    buf_clear(bytes);
    int rc = fd < 0 ? 0 : bundle_read_listing(fd, bytes, err);
    return rc ? rc : listing_read(&self->own[layer], buf_str(bytes), bytes->len, layer, err);
}

int patched_open(struct patched *self, int base_fd, int patch_fd, struct err *err)
{
    *self = (struct patched){0};
    int rc = patched_set(self, PATCHED_BASE, base_fd, err);
    if (!rc)
        rc = patched_set(self, PATCHED_PATCH, patch_fd, err);
    if (!rc)
        listing_merge(&self->merged, &self->own[PATCHED_BASE], &self->own[PATCHED_PATCH]);
    return rc;
}

void patched_fini(struct patched *self)
{
    for (size_t i = 0; i < PATCHED_LAYERS; i++) {
        listing_fini(&self->own[i]);
        buf_fini(&self->bytes[i]);
    }
    listing_fini(&self->merged);
}

/* ---- walking --------------------------------------------------------------------------------- */

struct walk {
    struct bundle_reader readers[PATCHED_LAYERS]; /* zero until needed */
    struct hash_state content;
    const struct patched *tree;
    const struct bundle_visitor *visitor;
    void *arg;
    const struct listing_row *row; /* the row whose item is being searched for */
    bool is_found;
};

static int fail_mismatch(struct err *err)
{
    return err_set(err, ERR_CORRUPT, "the bundle is damaged: it does not match its listing");
}

static int begin_item(void *arg, const struct tar_item *item, struct err *err)
{
    struct walk *self = arg;
    self->is_found = strcmp(item->path, self->row->path) == 0;
    hash_init(&self->content);
    return self->is_found ? self->visitor->begin(self->arg, item, err) : 0;
}

static int pass_content(void *arg, const char *bytes, size_t len, struct err *err)
{
    struct walk *self = arg;
    if (!self->is_found)
        return 0;
    hash_update(&self->content, bytes, len);
    return self->visitor->content ? self->visitor->content(self->arg, bytes, len, err) : 0;
}

static int end_item(void *arg, const struct tar_item *item, struct err *err)
{
    struct walk *self = arg;
    if (!self->is_found)
        return 0;
    struct listing_row found = listing_row_of(item);
    if (item->kind == ARCHIVE_FILE)
        hash_final(&self->content, &found.hash);
    if (!listing_row_equals(&found, self->row))
        return fail_mismatch(err);
    return self->visitor->end ? self->visitor->end(self->arg, item, err) : 0;
}

static int visit_folder(struct walk *self, struct err *err)
{
    struct tar_item item = {.kind = ARCHIVE_FOLDER};
    snprintf(item.path, sizeof item.path, "%s", self->row->path);
    int rc = begin_item(self, &item, err);
    return rc ? rc : end_item(self, &item, err);
}

static int visit_stored(struct walk *self, struct err *err)
{
    static const struct bundle_visitor filter = {begin_item, pass_content, end_item};
    struct bundle_reader *reader = &self->readers[self->row->layer];
    if (!reader->context) {
        bundle_reader_init(reader, self->tree->fds[self->row->layer]);
        if (lseek(reader->fd, 0, SEEK_SET) < 0)
            return err_set(err, ERR_IO, "rewind a bundle: %m");
    }
    for (self->is_found = false; !self->is_found;) {
        int rc = bundle_walk_one(reader, &filter, self, err);
        if (rc <= 0)
            return rc ? rc : fail_mismatch(err);
    }
    return 0;
}

int patched_walk(const struct patched *self, const struct listing *rows,
                 const struct bundle_visitor *visitor, void *arg, struct err *err)
{
    struct walk walk = {.tree = self, .visitor = visitor, .arg = arg};
    int rc = 0;
    for (size_t i = 0; !rc && i < rows->count; i++) {
        walk.row = &rows->rows[i];
        if (walk.row->kind == LISTING_FOLDER)
            rc = visit_folder(&walk, err);
        else if (walk.row->kind != LISTING_REMOVED)
            rc = visit_stored(&walk, err);
    }
    for (size_t i = 0; i < PATCHED_LAYERS; i++)
        bundle_reader_fini(&walk.readers[i]);
    return rc;
}

int patched_walk_project(int base_fd, int fd, const struct bundle_visitor *visitor, void *arg,
                         struct beside_reader *out, struct err *err)
{
    if (base_fd < 0)
        return bundle_walk_submission(fd, visitor, arg, out, err);
    owned_patched tree = {0};
    int rc = patched_open(&tree, base_fd, fd, err);
    return rc ? rc : patched_walk(&tree, &tree.merged, visitor, arg, err);
}

/* ---- writing --------------------------------------------------------------------------------- */

static int write_item(void *writer, const struct tar_item *item, struct err *err)
{
    return bundle_writer_item(writer, item, err);
}

static int write_content(void *writer, const char *bytes, size_t len, struct err *err)
{
    return bundle_writer_bytes(writer, bytes, len, err);
}

int patched_write(const struct patched *self, const struct listing *rows, bool is_listed, int fd,
                  struct bundle_facts *out, struct err *err)
{
    static const struct bundle_visitor visitor = {.begin = write_item, .content = write_content};
    struct bundle_writer writer;
    int copy = fcntl(fd, F_DUPFD_CLOEXEC, 0);
    if (copy < 0)
        return err_set(err, ERR_IO, "open a new bundle: %m");
    bundle_writer_init(&writer);
    bundle_writer_begin(&writer, copy);
    writer.is_listed = is_listed;
    int rc = patched_walk(self, rows, &visitor, &writer, err);
    buf_clear(&writer.listing); /* the writer has not seen the removed paths */
    for (size_t i = 0; i < rows->count; i++)
        listing_put_row(&writer.listing, &rows->rows[i]);
    if (!rc)
        rc = bundle_writer_end(&writer, out, err);
    bundle_writer_fini(&writer);
    return rc;
}

int patched_flatten(const struct patched *self, int dir_fd, uint64_t *bytes, struct err *err)
{
    __attribute__((cleanup(spool_close))) struct spool file = {.fd = -1};
    struct bundle_facts facts = {0};
    int rc = spool_open(&file, dir_fd, err);
    if (!rc)
        rc = patched_write(self, &self->merged, false, file.fd, &facts, err);
    *bytes = facts.bundle_bytes;
    return rc ? rc : steal_fd(&file.fd);
}
