/* hand_ins: submits a batch of runs of attempts, a few at a time. It serves downloads from course
 * platforms, and attempts that run again. Their files are already bundles: the store's archives of
 * one project each. */
#ifndef NODE_APPS_ASSIGNMENTS_HAND_INS_H
#define NODE_APPS_ASSIGNMENTS_HAND_INS_H

#include "node/submit/submit_job.h"

#define HAND_INS_AT_ONCE 8

/* Called once, when every run has been accepted or refused. It may call hand_ins_fini(). */
typedef void hand_ins_done_fn(void *arg);

/* Starts as zeros. */
struct hand_ins {
    size_t refused;
    struct err why; /* of the first refusal */

    /* private */
    struct backend *backend;
    hand_ins_done_fn *done;
    void *arg;
    struct hand_in_item {
        struct delta draft;
        uint64_t files;
        const char *bundle;
        bool is_accepted;
    } *items;
    size_t count, capacity, next;
    struct hand_in_slot {
        struct hand_ins *batch;
        size_t item;
        struct submit_job *job; /* or NULL */
    } slots[HAND_INS_AT_ONCE];
    bool is_filling;
};

/* Takes a draft of derived_doc_draft(). `files` is an evaluation that has its files. Otherwise it
 * is 0, and `bundle` is their path in the store's temporary folder, borrowed until `done`. Each run
 * stores its own bundle, so the store gets none that no document names. */
void hand_ins_add(struct hand_ins *self, struct delta *draft_owned, uint64_t files,
                  const char *bundle);

static inline size_t hand_ins_count(const struct hand_ins *self) { return self->count; }

static inline bool hand_ins_is_accepted(const struct hand_ins *self, size_t index)
{
    return self->items[index].is_accepted;
}

/* Returns the initial state of a run that has not been submitted yet, for previews. */
struct marking hand_ins_marking(const struct hand_ins *self, size_t index);

/* `done` may be called from within this call. `self` must not move until then. */
void hand_ins_start(struct hand_ins *self, struct backend *backend, hand_ins_done_fn *done,
                    void *arg);

/* Frees and zeroes the batch. Between the start and `done`, call it only if the node shuts down. */
void hand_ins_fini(struct hand_ins *self);

#endif
