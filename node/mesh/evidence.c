#include "node/mesh/evidence.h"

#include "node/store/ext.h"

static void add_blob(struct evidence *self, const struct hash *blob, const char *ext)
{
    if (!doc_hash_is_set(blob))
        return;
    self->blobs[self->count] = *blob;
    self->exts[self->count++] = ext;
}

struct evidence evidence_list(const struct delta *delta)
{
    struct evidence evidence = {.count = 0};
    if (delta->res_count > 0) {
        add_blob(&evidence, &delta->res[0].cases, STORE_EXT_CASES);
        add_blob(&evidence, &delta->res[0].out, STORE_EXT_OUTPUT);
        add_blob(&evidence, &delta->res[0].files, STORE_EXT_FILES);
    } else if (delta->plan_count > 0 && delta->plans[0].setup.outcome != OUTCOME_NONE) {
        add_blob(&evidence, &delta->plans[0].setup.log, STORE_EXT_SET_UP);
    }
    return evidence;
}
