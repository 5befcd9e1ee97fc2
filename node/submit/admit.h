/* admit: admission control. Handlers call it before they accept an upload or a search (a stress
 * test). The policy for uploads is in loadbalance/admission.h. */
#ifndef NODE_SUBMIT_ADMIT_H
#define NODE_SUBMIT_ADMIT_H

#include "node/request/request.h"
#include "node/submit/stress_request.h"
#include "node/submit/submitter.h"

/* Returns 0 if the node can accept another upload from `submitter` now. Otherwise it sets the
 * header Retry-After. Errors: ERR_BUSY, ERR_UNAVAILABLE, with the reason. */
int admit_upload(const struct request *request, const struct submitter *submitter,
                 struct err *err) ERR_CHECKED;

/* Checks that this node has the compilers, and that an account is within its quota. `submitting`
 * counts the account's searches that have no document yet. Errors: ERR_UNAVAILABLE, ERR_BUSY. */
int admit_search(const struct backend *backend, const struct http_exchange *x,
                 const struct stress_request *request, size_t submitting,
                 struct err *err) ERR_CHECKED;

#endif
