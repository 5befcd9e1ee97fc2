/* Reads any bytes as a listed bundle, and as two listings. A listing has one encoding, and a patch
 * gives its tree with the whole base and with the trimmed one. */
#include "runner/intake/bundle/patch.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"

#include <string.h>
#include <sys/mman.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void must(bool holds)
{
    if (!holds)
        abort();
}

static bool is_same(struct hash a, struct hash b) { return memcmp(&a, &b, sizeof a) == 0; }

static void read_bundle(const uint8_t *data, size_t size)
{
    struct err err = ERR_INIT;
    struct bundle_facts facts;
    owned_patched tree = {0};
    owned_fd int fd = memfd_create("bundle", MFD_CLOEXEC);
    owned_fd int copy = memfd_create("copy", MFD_CLOEXEC);
    must(file_write_all(fd, data, size, &err) == 0);
    if (patched_open(&tree, fd, -1, &err) ||
        patched_write(&tree, &tree.merged, true, copy, &facts, &err))
        must(err.code == ERR_CORRUPT);
    else
        must(is_same(facts.tree, listing_hash(&tree.merged)));
}

/* Uses the rows before an error, too. */
static void read_tree(struct listing *out, const uint8_t *data, size_t size)
{
    owned_listing rows = {0};
    if (listing_read(&rows, (const char *)data, size, 0, NULL) == 0)
        must(is_same(listing_hash(&rows), hash_of(data, size)));
    listing_merge(out, &rows, &(struct listing){0});
}

static bool gives(const struct listing *base, const struct listing *patch,
                  const struct listing *tree)
{
    owned_listing merged = {0};
    listing_merge(&merged, base, patch);
    return is_same(listing_hash(&merged), listing_hash(tree));
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    owned_listing base = {0}, tree = {0}, patch = {0}, trimmed = {0};
    read_bundle(data, size);
    const uint8_t *bar = size ? memchr(data, '|', size) : NULL;
    if (!bar)
        return 0;
    read_tree(&base, data, (size_t)(bar - data));
    read_tree(&tree, bar + 1, (size_t)(data + size - bar - 1));
    listing_diff(&patch, &base, &tree);
    owned_mem bool *is_used = mem_new_array(base.count + 1, sizeof *is_used);
    listing_mark_used(&base, &patch, is_used);
    for (size_t i = 0; i < base.count; i++) {
        const struct listing_row *row = listing_find(&tree, base.rows[i].path);
        must(is_used[i] == (row && listing_row_equals(row, &base.rows[i])));
        if (is_used[i])
            listing_add(&trimmed, &base.rows[i]);
    }
    must(gives(&base, &patch, &tree) && gives(&trimmed, &patch, &tree));
    return 0;
}
