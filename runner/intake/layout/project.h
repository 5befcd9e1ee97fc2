/* project: copies one project of an upload into its bundle, the compressed tar file that nodes
 * store and exchange. The intake helper calls it for each project that it has found. */
#ifndef INTAKE_PROJECT_H
#define INTAKE_PROJECT_H

#include "runner/intake/archive/inflate.h"
#include "runner/intake/bundle/bundle.h"
#include "runner/intake/layout/layout.h"

/* Adds the project's files, and those beside it, to a bundle that the caller has begun. A bundle
 * with the latter gets no listing, and damaged ones among them are dropped. In the project, a
 * damaged file or a link out of the project sets `project->failure` and returns 0; the bundle must
 * then be discarded. `is_exact` omits the alias links for names with accents (spelling.h). Errors:
 * those of the writer and of inflate.h, except ERR_UNPROCESSABLE. */
int project_write(struct layout_project *project, const struct archive *archive,
                  struct inflate_sources from, bool is_exact, struct bundle_writer *writer,
                  struct err *err) ERR_CHECKED;

#endif
