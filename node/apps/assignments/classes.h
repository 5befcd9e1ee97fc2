/* classes: an index of this node's assignments and their evaluations, with a cached ledger (the
 * table of attempts) for each. A change in the store invalidates a ledger, and the next look-up
 * recomputes it. Use it only on the event loop's thread. */
#ifndef NODE_APPS_ASSIGNMENTS_CLASSES_H
#define NODE_APPS_ASSIGNMENTS_CLASSES_H

#include "node/apps/assignments/standing.h"
#include "node/request/backend.h"

/* Creates and frees `assignments_state.classes`. */
void classes_open(struct backend *backend);
void classes_close(struct backend *backend);

/* Indexes an evaluation that has just been accepted, before the store's notification arrives. */
void classes_notice(const struct backend *backend, uint64_t evaluation);

/* Invalidates all ledgers. Call it when evaluations have left the store without a notification. */
void classes_refresh(const struct backend *backend);

/* Lists every assignment that a document here names, also deleted ones. Returns an owned array. */
uint64_t *classes_list(const struct backend *backend, size_t *count);

/* Returns an assignment's ledger, borrowed until the caller returns to the loop. NULL if the
 * assignment is deleted, or is not here completely. */
const struct ledger *classes_find(const struct backend *backend, uint64_t id);

/* Returns the states of all evaluations of an assignment, including those that only check its
 * tests. The array is owned, and has space for one more item. */
struct marking *classes_runs(const struct backend *backend, uint64_t id, size_t *count);

/* The most recently built document of a whole class, and the hash of its inputs. */
struct class_cache {
    struct doc *doc; /* owned; or NULL */
    uint64_t signature;
};
struct class_cache *classes_cache(const struct backend *backend);

#endif
