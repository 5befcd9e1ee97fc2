/* response: the HTTP response to a submission that has ended. */
#ifndef NODE_SUBMIT_RESPONSE_H
#define NODE_SUBMIT_RESPONSE_H

#include "node/request/request.h"
#include "node/submit/submit.h"

/* Responds with the problem, the preview or the 202. With `wait_s` above 0, an accepted submission
 * goes to evaluation_wait() instead. The submission must not have been abandoned. */
void response_send(const struct request *request, const struct submit *submit, int64_t wait_s,
                   bool cancels);

/* Adds "notes" to an open JSON object if an accepted submission has only one copy. */
void response_put_notes(const struct request *request, const struct submit *submit,
                        struct json_out *out);

#endif
