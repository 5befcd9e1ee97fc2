/* classes: the assignments that this node knows, with their ledgers. It follows the store, and
 * computes a ledger again only when somebody asks after a change. For the loop's thread. */
#ifndef NODE_APPS_ASSIGNMENTS_CLASSES_H
#define NODE_APPS_ASSIGNMENTS_CLASSES_H

#include "node/apps/assignments/standing.h"
#include "node/request/backend.h"

/* Creates and frees `assignments_state.classes`. */
void classes_open(struct backend *backend);
void classes_close(struct backend *backend);

/* Learns of an evaluation that has just been accepted; the store tells of it only later. */
void classes_notice(const struct backend *backend, uint64_t evaluation);

/* Has all ledgers made again, after evaluations have left the store without a change of a document.
 */
void classes_refresh(const struct backend *backend);

/* Lists every assignment that a document here names, also deleted ones. Returns an owned array. */
uint64_t *classes_list(const struct backend *backend, size_t *count);

/* Returns an assignment's ledger, borrowed until the caller returns to the loop. NULL if the
 * assignment is deleted, or is not here completely. */
const struct ledger *classes_find(const struct backend *backend, uint64_t id);

/* Returns the states of all evaluations of an assignment, with its checks: an owned array. */
struct marking *classes_runs(const struct backend *backend, uint64_t id, size_t *count);

/* The last document of a class that was built, and its `class_draft.signature`. */
struct class_cache {
    struct doc *doc; /* owned; or NULL */
    uint64_t signature;
};
struct class_cache *classes_cache(const struct backend *backend);

#endif
