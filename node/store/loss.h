/* loss: one entry of the list of losses (losses.h), and its stored form. Pure. */
#ifndef NODE_STORE_LOSS_H
#define NODE_STORE_LOSS_H

#include "proto/base/buf.h"
#include "proto/base/hash.h"

#include <stdbool.h>

enum loss_kind {
    LOSS_OF_EVALUATION, /* the file of a final result */
    LOSS_OF_BLOB,       /* sources, outputs or test details; marks are not affected */
    LOSS_OF_RECORDS,    /* unknown records, of any document from before `found_ms` */
    LOSS_KINDS,
};

#define LOSS_LIST_FILE      "losses.jsonl"
#define LOSS_ANY_ASSIGNMENT UINT64_MAX
#define LOSS_FILE_MAX       96

struct store_loss {
    uint64_t id; /* the operator's name for the entry; 1 to ID_EVAL_MAX */
    enum loss_kind kind;
    uint64_t eval;       /* 0 for records */
    uint64_t assignment; /* of `eval`; 0: none; LOSS_ANY_ASSIGNMENT: unknown, also for records */
    struct hash blob;
    uint64_t found_ms;        /* wall time */
    char file[LOSS_FILE_MAX]; /* below the data folder; for a blob, without the extension */
    bool is_blocking;         /* see store_repairing() */
    bool was_only_copy;       /* of records: no peer can repair them */
    bool is_acknowledged;
};

/* Returns "evaluation", "blob" or "records". */
const char *loss_kind_name(enum loss_kind kind);

/* Appends one JSON object. */
void loss_encode(const struct store_loss *self, struct buf *out);

/* Returns false if the text is not of loss_encode(). */
bool loss_decode(const char *json, size_t len, struct store_loss *out);

#endif
