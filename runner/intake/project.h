/* project: writes the files of one project of an upload into a bundle. */
#ifndef INTAKE_PROJECT_H
#define INTAKE_PROJECT_H

#include "runner/intake/bundle.h"
#include "runner/intake/inflate.h"
#include "runner/intake/layout.h"

/* Adds all files to a bundle that has begun. What is wrong with one of them is the project's
 * failure, and the bundle is not to be used then. Errors: those of the writer and of inflate.h, but
 * for ERR_UNPROCESSABLE. With `is_exact`, the links of spelling.h are not added. */
int project_write(struct layout_project *project, const struct archive *archive,
                  struct inflate_sources from, bool is_exact, struct bundle_writer *writer,
                  struct err *err) ERR_CHECKED;

#endif
