/* repositories: turns the URLs of a submission into named projects that have yet to be cloned. It
 * does no I/O.
 *
 * The evaluation's leader clones them after the 202 response (node/eval/clones.h). Only the URLs
 * are checked here. An invalid URL becomes a failed project, and the other projects still run. */
#ifndef NODE_SUBMIT_REPOSITORIES_H
#define NODE_SUBMIT_REPOSITORIES_H

#include "node/submit/git_request.h"
#include "runner/git/url.h"
#include "runner/intake/intake.h"

/* Fills `out` with one project for each URL, sorted by name. Call intake_result_fini() even after
 * an error. A project to be cloned has a source, but neither a bundle nor a failure. `token_for`
 * gets the first valid URL, whose host alone receives the token.
 *
 * Fails with the error of the first URL if no URL is valid, or if the first is invalid and the
 * token would go to another host in its place. */
int repositories_name(const struct git_request *request, const struct git_hosts *hosts,
                      struct intake_result *out, struct git_url *token_for,
                      struct err *err) ERR_CHECKED;

#endif
