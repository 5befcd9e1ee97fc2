/* totals: what /stats says, summed from documents, so that there are no counters to drift.
 *
 * A share is what one evaluation adds: for each executing node its tests, modules and
 * projects. Shares are kept beside the summaries of evaluations, and outlive the evaluations
 * themselves: so projects are in them by a hash of their identity and not by a name. */
#ifndef NODE_SCORE_TOTALS_H
#define NODE_SCORE_TOTALS_H

#include "node/doc/doc.h"
#include "proto/base/json.h"

struct summary;

#define TOTALS_NODE_NAME 17

struct share_node {
    char *name;      /* id_node_short() in hex: addresses change, nodes stay; "" for nobody */
    uint64_t passed; /* with xpassed */
    uint64_t failed; /* with errors */
    uint64_t modules;
    uint64_t *projects; /* hashes of identities, ascending, each once */
    size_t project_count;
};

struct share {
    struct share_node *nodes; /* sorted by name */
    size_t node_count;
    uint64_t *projects; /* of the whole evaluation, likewise */
    size_t project_count;
};

/* Fills `out` (share_fini) with what the document adds to the totals by now. `summary` is that of
 * `doc`. */
void share_init(struct share *out, const struct doc *doc, const struct summary *summary);
void share_fini(struct share *self);

void share_encode(const struct share *share, struct json_out *out);
int share_decode(const json_t *object, struct share *out, struct err *err) ERR_CHECKED;

/* How often each of many values was added. */
struct totals_bag {
    struct totals_count *counts; /* a hash table */
    size_t room, used;
    uint64_t different; /* values that are there */
};

struct totals_node {
    char *name; /* as in struct share_node */
    uint64_t passed, failed, modules;
    struct totals_bag projects;
    uint64_t *evaluations; /* ids, ascending */
    size_t evaluation_count, evaluation_room;
};

/* Zeroed to begin with. */
struct totals {
    uint64_t passed, failed;
    struct totals_bag projects;
    uint64_t evaluations;
    struct totals_node *nodes; /* sorted by name; also of nodes that are gone; never "" */
    size_t node_count;
};

/* Adds an evaluation that is not in it; takes one out again, with the very share that it came
 * with. */
void totals_add(struct totals *self, uint64_t id, const struct share *share);
void totals_take(struct totals *self, uint64_t id, const struct share *share);
void totals_fini(struct totals *self);
#define owned_totals __attribute__((cleanup(totals_fini))) struct totals

#endif
