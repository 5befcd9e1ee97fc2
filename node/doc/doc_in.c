/* Decodes deltas and whole documents from JSON. The text comes from the disk or from other nodes,
 * so every field is checked against its table, and the caller gets nothing if one is wrong. */
#include "node/doc/doc_json.h"
#include "node/doc/doc_tables.h"

#include <inttypes.h>

/* `text_len`, the length of the JSON text, serves to estimate the memory that the delta needs. */
static int read_delta(const json_t *object, size_t text_len, struct delta *out, struct err *err)
{
    struct take in = {.arena = arena_new(text_len < 65536 ? text_len * 2 + 512 : 131072),
                      .err = ERR_INIT};
    struct delta delta = {.arena = in.arena};
    fields_read(&delta_table, &delta, &in, object);
    if (in.err.code != ERR_NONE) {
        arena_free(in.arena);
        return err_set(err, in.err.code, "delta: %s", in.err.text);
    }
    *out = delta;
    return 0;
}

int delta_decode(const char *text, size_t len, struct delta *out, struct err *err)
{
    owned_json *object = json_in_parse(text, len, err);
    if (!object)
        return err_wrap(err, "delta");
    return read_delta(object, len, out, err);
}

struct doc *doc_decode(const char *text, size_t len, struct err *err)
{
    owned_json *object = json_in_parse(text, len, err);
    owned_delta delta = {0};
    if (!object || read_delta(object, len, &delta, err))
        return NULL;
    struct take in = {.err = ERR_INIT};
    uint64_t claimed = take_hex(&in, object, "digest");
    struct doc *doc = doc_new(delta.id);
    unsigned changed;
    int rc = doc_apply(doc, &delta, &changed, err);
    if (!rc && (in.err.code != ERR_NONE || doc->digest != claimed))
        rc = err_set(err, ERR_CORRUPT, "evaluation %" PRIu64 ": the digest differs", delta.id);
    if (rc) {
        doc_free(doc);
        return NULL;
    }
    return doc;
}
