/* doc_set: the versions that an evaluation has chosen for each list of packages.
 *
 * A node that installs a list for which it knows no *set* of versions proposes its own, together
 * with its plan. Of several sets for one list, the earliest wins, so a new leader changes nothing.
 * A plan names the sets that it *uses*, and counts only while they do; otherwise its project is
 * prepared again. Thus no result mixes versions, whatever the order of the deltas is.
 *
 * A request may *inherit* the sets of an earlier evaluation. Such a set counts until the document
 * has one of its own for that list. */
#ifndef NODE_DOC_DOC_SET_H
#define NODE_DOC_DOC_SET_H

#include "proto/base/repair.h"

#include <stddef.h>
#include <stdint.h>

#define DOC_SETS_BYTES_MAX ((size_t)1 << 20) /* beyond it, nodes propose no further lists */
#define DOC_SETS_MAX       32768             /* more than fit into these bytes */
#define DOC_USES_MAX       128               /* of one plan */

struct doc;
struct doc_plan;

struct doc_set {
    uint64_t list;          /* a hash of all that decides the versions, besides the index */
    uint64_t id;            /* doc_set_id() */
    uint64_t chosen_ms;     /* by its node's wall clock; a wrong clock only causes more work */
    const char *versions;   /* NAME==VERSION on each line; at most DOC_VERSIONS_MAX bytes */
    const char *left_out;   /* as in struct doc_plan */
    const char *lost;       /* the inherited versions that the index no longer has; or NULL */
    const char *older;      /* notes on older wheels, a line each; or NULL */
    struct repaired repair; /* as in struct env */
    bool is_aged;           /* as in struct env; it is not inherited */
};

struct doc_use {
    uint64_t list;
    uint64_t set; /* its id; 0 if the list could not be installed, which holds only without a set */
};

/* Sorted by `list`. */
struct doc_sets {
    const struct doc_set *items;
    size_t count;
};

/* Returns the hash of the versions and omissions; never 0. */
uint64_t doc_set_id(const struct doc_set *set);

/* Returns the document's own sets, or those of its final result; borrowed. */
struct doc_sets doc_own_sets(const struct doc *doc);

/* Returns the set for `list` among `sets`, borrowed; or NULL. */
const struct doc_set *doc_sets_find(struct doc_sets sets, uint64_t list);

/* Returns the set that counts for `list`, borrowed; or NULL. `is_inherited` may be NULL. */
const struct doc_set *doc_find_set(const struct doc *doc, uint64_t list, bool *is_inherited);

/* Says whether a node may still propose this set. */
bool doc_has_room_for_set(const struct doc *doc, const struct doc_set *set);

/* Says whether pytest could not start with the versions that the project was given. */
bool doc_has_failed_to_start(const struct doc *doc, uint32_t p);

/* Lists the sets that a later request inherits: all but those with which pytest could not start.
 * `out` borrows from `doc` and from the returned array, which is owned. */
struct doc_set *doc_bequeath_sets(const struct doc *doc, struct doc_sets *out);

/* The parts of doc_plan_fits(), doc_has() and doc_apply() that concern sets. The last returns
 * whether anything was new. */
bool doc_plan_fits_sets(const struct doc *doc, const struct doc_plan *plan);
bool doc_has_set(const struct doc *doc, const struct doc_set *set);
bool doc_join_sets(struct doc *doc, struct doc_sets sets);

#endif
