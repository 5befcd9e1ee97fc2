/* loss: describes data that this node once stored and has lost, and encodes it for the file
 * LOSS_LIST_FILE. losses.h keeps the list, which the operator can read and acknowledge. Pure. */
#ifndef NODE_STORE_LOSS_H
#define NODE_STORE_LOSS_H

#include "proto/base/buf.h"
#include "proto/base/hash.h"

enum loss_kind {
    LOSS_OF_EVALUATION, /* the file of a final result */
    LOSS_OF_BLOB,       /* sources, outputs or test details; marks are not affected */
    LOSS_OF_RECORDS, /* records of the log, which may be of any document from before `found_ms` */
    LOSS_KINDS,
};

#define LOSS_LIST_FILE      "losses.jsonl"
#define LOSS_ANY_ASSIGNMENT UINT64_MAX
#define LOSS_FILE_MAX       96

struct store_loss {
    uint64_t id; /* the operator's name for the entry; 1 to ID_EVAL_MAX */
    enum loss_kind kind;
    uint64_t eval; /* the affected evaluation; 0 for lost records */
    /* The assignment that `eval` belongs to, or 0. LOSS_ANY_ASSIGNMENT means unknown, as for lost
     * records. */
    uint64_t assignment;
    struct hash blob;
    uint64_t found_ms;        /* when the loss was noticed, by the wall clock */
    char file[LOSS_FILE_MAX]; /* below the data folder; for a blob, without the extension */
    bool is_blocking;         /* the node accepts no new work while this is set */
    bool was_only_copy;       /* the lost records cannot be restored from any peer */
    bool is_acknowledged;
};

/* Returns "evaluation", "blob" or "records". */
const char *loss_kind_name(enum loss_kind kind);

/* Appends one JSON object. */
void loss_encode(const struct store_loss *self, struct buf *out);

/* Decodes the output of loss_encode(). Returns false if the text is invalid. */
bool loss_decode(const char *json, size_t len, struct store_loss *out);

#endif
