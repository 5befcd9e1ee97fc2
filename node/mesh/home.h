/* home: decides on a submission that has an Idempotency-Key. The key's hash determines one node,
 * its home, to which submit.c forwards all such requests. The home first asks the key's replicas
 * whether it has a confirmed evaluation (keys.h), and otherwise draws an id for a new one:
 *
 *   ASKS -+- new ----> FETCHES the sources -> OFFERED to the replicas --+-> response
 *         +- confirmed -------------------------------------------------+
 *         +- stored under the hash -> KNOWN, until it is led -> CONFIRMS +
 *
 * The last path is for requests without `doc_req.key_hash`, whose id is the hash itself. Such an
 * evaluation can get a leader although it was never acknowledged, from a majority of replicas that
 * may lack its sources. CONFIRMS copies the sources to the replicas before the repeated request is
 * accepted. */
#ifndef NODE_MESH_HOME_H
#define NODE_MESH_HOME_H

#include "node/mesh/pending.h"
#include "node/mesh/submission.h"

/* Starts the stages above for a submission whose home is this node. */
void home_begin(struct mesh *self, struct submission *submission);
/* Restarts the timeout after which the submission is refused. */
void home_reset_timeout(struct mesh *self, struct submission *submission);
void home_tick(struct mesh *self, struct submission *submission);

/* These functions deliver the outcomes of operations that a submission may have started: a fetch, a
 * read, the acceptance by node/own, and a PUT that a replica stored (ok) or rejected (low). They
 * return false if no submission waited for the outcome. */
void home_fetched(struct mesh *self, const struct pending_fetch *fetch, bool is_ok);
bool home_read_done(struct mesh *self, uint64_t token);
bool home_accepted(struct mesh *self, uint64_t eval, unsigned replicas);
bool home_refused(struct mesh *self, uint64_t eval, enum own_why why);
bool home_put_ok(struct mesh *self, uint64_t peer, const struct wire_put_ok *ok);
bool home_put_low(struct mesh *self, const struct wire_put_low *low);

#endif
