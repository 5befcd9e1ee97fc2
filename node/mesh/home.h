/* home: a submission at the home of its id: see submit.h.
 *
 *   ASKS - unknown -> FETCHES -> OFFERED (own: accept) --------------> answered
 *     +- known -> KNOWN: until it is seen to be led -> CONFIRMS ----------+
 *
 * Who leads what was never acknowledged was promised it by a majority, which need not have the
 * bundles: they are put there (CONFIRMS) before a repeat is answered. */
#ifndef NODE_MESH_HOME_H
#define NODE_MESH_HOME_H

#include "node/mesh/pending.h"
#include "node/mesh/submission.h"

void home_begin(struct mesh *self, struct submission *submission);
/* Starts anew the time after which it is refused. */
void home_reset_timeout(struct mesh *self, struct submission *submission);
void home_tick(struct mesh *self, struct submission *submission);

/* What it has asked for. Each says whether it was a submission's. */
void home_fetched(struct mesh *self, const struct pending_fetch *fetch, bool is_ok);
bool home_read_done(struct mesh *self, uint64_t token);
bool home_accepted(struct mesh *self, uint64_t eval, unsigned replicas);
bool home_refused(struct mesh *self, uint64_t eval, enum own_why why);
bool home_put_ok(struct mesh *self, uint64_t peer, const struct wire_put_ok *ok);
bool home_put_low(struct mesh *self, const struct wire_put_low *low);

#endif
