/* Merges the records of several logs without duplicates. A change to a document (delta) is kept if
 * applying it changes the merged document. Blobs and unreadable records are kept unless the same
 * bytes are there already. `filed` lists the results and blobs that have files, and so need no
 * records. */
#include "node/store/records.h"

#include "node/doc/doc_copy.h"
#include "node/doc/doc_json.h"
#include "node/store/blob_line.h"
#include "node/store/line.h"
#include "proto/base/byid.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

static_assert(offsetof(struct doc, id) == 0, "byid.h needs the id first");

void records_fini(struct records *self)
{
    for (size_t i = 0; i < self->count; i++)
        doc_free(self->docs[i]);
    free(self->docs);
    buf_fini(&self->text);
}

bool records_join(struct records *self, const struct delta *delta)
{
    struct err err = ERR_INIT;
    unsigned changed = 0;
    struct doc *doc = byid_find(self->docs, self->count, delta->id);
    if (!doc) {
        doc = doc_new(delta->id);
        self->docs = byid_add(self->docs, &self->count, &self->capacity, doc);
    }
    return doc_apply(doc, delta, &changed, &err) == 0 && changed;
}

/* Says whether the delta has only a tombstone (`past`), and not that of a deletion (DOC_PURGED). */
static bool is_expiry(struct delta delta)
{
    const struct doc_past *past = delta.past;
    delta.past = NULL;
    return past && past->digest != DOC_PURGED && delta_is_empty(&delta);
}

static bool is_wanted(struct records *self, const char *json, size_t len,
                      const struct records_filed *filed)
{
    __attribute__((cleanup(blob_line_fini))) struct blob_line blob = {0};
    owned_delta delta = {0};
    struct err err = ERR_INIT;
    if (blob_line_matches(json, len)) {
        if (!filed)
            return true;
        if (blob_line_decode(json, len, &blob, &err) == 0 &&
            id_set_has(filed->blobs, hash_short(&blob.hash)))
            return false;
    } else if (delta_decode(json, len, &delta, &err) == 0) {
        bool is_deletion = delta.past && delta.past->digest == DOC_PURGED;
        bool is_filed = filed && !is_deletion && id_set_has(filed->results, delta.id);
        return !is_filed && !is_expiry(delta) && records_join(self, &delta);
    }
    return !memmem(buf_str(&self->text), self->text.len, json, len);
}

void records_add(struct records *self, const struct buf *text, const struct records_filed *filed)
{
    struct line_scan scan;
    const char *json;
    size_t len;
    line_scan_init(&scan, text->data, text->len);
    while (line_scan_next(&scan, &json, &len))
        if (is_wanted(self, json, len, filed))
            line_encode(json, len, &self->text);
}
