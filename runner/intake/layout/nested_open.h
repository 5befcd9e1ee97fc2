/* nested_open: unpacks the archives inside an upload that hold students' projects. The intake
 * helper calls it before it divides the upload into projects. */
#ifndef INTAKE_NESTED_OPEN_H
#define INTAKE_NESTED_OPEN_H

#include "runner/intake/archive/inflate.h"
#include "runner/intake/archive/spool.h"
#include "runner/intake/layout/layout.h"

struct nested_spec {
    const struct layout_spec *layout; /* the upload's known layout and its limits */
    struct inflate_sources from;      /* where the upload's own entries are read from */
    struct spool *spool;              /* the temporary file that receives the unpacked content */
    int dir_fd;                       /* the folder for a second temporary file */
};

/* Replaces the entry of each such archive by its content. An archive that cannot be opened fails
 * only its project. Errors: ERR_UNPROCESSABLE if all together are too large or have too many
 * entries; ERR_UNAVAILABLE "disk-full"; ERR_IO. */
int nested_open(struct archive *archive, const struct nested_spec *spec,
                struct err *err) ERR_CHECKED;

#endif
