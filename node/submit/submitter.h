/* submitter: identifies the sender of an evaluation for fair scheduling and admission control.
 *
 * Submitters take turns, and only a submitter with a very large backlog is refused more work. A
 * submitter is an account, a token, or else an IP address (client.h), which a whole classroom may
 * share. The evaluation stores a hash of this identity under the mesh key, which reveals
 * neither. */
#ifndef NODE_SUBMIT_SUBMITTER_H
#define NODE_SUBMIT_SUBMITTER_H

#include "node/request/access.h"
#include "node/request/backend.h"

struct submitter {
    uint64_t id; /* stored as doc_req.who; never 0 */
    bool is_address;
};

struct submitter submitter_of(const struct backend *backend, const struct http_exchange *x);

/* Returns the sender's name for the log (owned). Of a student, that is only the id. */
char *submitter_name(const struct viewer *viewer);

/* Logs "submit_refused". A student's line lacks the error's text, which may quote file names. */
void submitter_log_refusal(const struct viewer *viewer, const struct err *err);

/* Returns the number of unfinished modules of the submitter `id` in the whole mesh. */
uint64_t submitter_waiting(const struct backend *backend, uint64_t id);

/* Returns the number of projects whose modules are not known yet, in the evaluations that this node
 * leads. */
uint64_t submitter_unprepared(const struct backend *backend);

#endif
