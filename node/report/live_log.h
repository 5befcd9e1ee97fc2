/* live_log: GET /evaluation/<id>/logs/<project>/<module>?from=, the output of a module from a
 * position on, while it runs and afterwards. */
#ifndef NODE_REPORT_LIVE_LOG_H
#define NODE_REPORT_LIVE_LOG_H

#include "node/report/view.h"
#include "node/request/request.h"

#define LOG_DISCARDED                                                                              \
    "the module was cancelled, so its output was not kept; --test-timeout ends a test that "       \
    "hangs, and shows where"
#define LOG_NOT_FOUND "log-not-found"

/* With ?wait=, the response is held until there is more output. */
request_doc_fn live_log_show;

/* Return the project and the module that the request's path names, borrowed from `view`. The module
 * is the run that view_output() chooses. On error they return NULL with ERR_NOT_FOUND, or with
 * ERR_FORBIDDEN if the viewer may not read the module's output. */
const struct summary_project *log_find_project(const struct http_exchange *x,
                                               const struct view *view, struct err *err);
const struct summary_module *log_find_module(const struct http_exchange *x, const struct view *view,
                                             const struct summary_project *project,
                                             struct err *err);

/* Responds with the output of all parts of a finished module, one after the other, as plain text.
 */
void live_log_show_parts(const struct request *request, uint64_t eval,
                         const struct summary_module *module);

/* Whether LOG_DISCARDED explains to this viewer why a module has no output. */
bool log_is_discarded(const struct view *view, const struct summary_module *module);

#endif
