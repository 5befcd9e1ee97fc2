/* stress_bundle: packs the programs of a stress test into a bundle (a project's archive), so that
 * the mesh can handle it like an evaluation with one project. */
#ifndef NODE_SUBMIT_STRESS_BUNDLE_H
#define NODE_SUBMIT_STRESS_BUNDLE_H

#include "node/submit/stress_request.h"
#include "runner/intake/intake.h"

/* Writes the bundle to `fd_owned`, the open new file `path`, and describes it as the only project
 * of `out`. Call intake_result_fini() even after an error. A NULL request gives an empty project
 * without a name. Errors: ERR_IO. */
int stress_bundle(const struct stress_request *request, int fd_owned, const char *path,
                  struct intake_result *out, struct err *err) ERR_CHECKED;

#endif
