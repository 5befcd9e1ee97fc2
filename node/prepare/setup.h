/* setup: the search for a project's set-up, which is its Python, the date and list of its packages,
 * and the use of tox. Pure.
 *
 * A *trial* is a set-up with the report of the stages that have run with it. After an installation,
 * a count of imports or a failure, the driver asks setup_next() how to go on. Each trial but the
 * first comes from its *base* by one row of fallbacks.tbl, so the trials form a tree. If a trial is
 * no better than its base, the search goes back there. The outcomes of tests never count.
 *
 * All trials and texts live in the search's arena. */
#ifndef NODE_PREPARE_SETUP_H
#define NODE_PREPARE_SETUP_H

#include "node/prepare/fallbacks.h"

/* Begins a search with a zeroed set-up. `req` may be NULL. */
void setup_init(struct setup_search *self, struct arena *arena, const struct doc_req *req,
                uint32_t committed_s);

/* Before the first stage: fixes the Python unless it is NULL, and likewise the choices of an
 * earlier preparation. Copies their texts. */
void setup_bind(struct setup_search *self, const char *python, const struct doc_choices *choices);

/* After that, and before the first installation: fixes the list, too. */
void setup_bind_list(struct setup_search *self, enum list_kind list);

/* Decides on the report of the current trial. It proposes no set-up twice, but may go back to one
 * that was installed; the stages then find their results in the caches. */
enum setup_move setup_next(struct setup_search *self);

#endif
