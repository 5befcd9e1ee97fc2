/* beside: how a bundle stores the part of a submission that lies outside of its project, such as
 * report.pdf beside code/. Such a bundle has these items, in this order:
 *
 *     .testmesh-beside/              the record begins
 *     .testmesh-beside/root          a link whose target is the project's folder in the submission
 *     …                              the project, as in any other bundle
 *     .testmesh-beside/files/PATH    the other files, by their paths in the submission
 *
 * An upload cannot forge the record, because layout_skip() drops that name. No I/O. */
#ifndef INTAKE_BESIDE_H
#define INTAKE_BESIDE_H

#include "runner/intake/bundle/tar.h"

#define BESIDE_FOLDER ".testmesh-beside"
#define BESIDE_ROOT   BESIDE_FOLDER "/root" /* its target is "." for the top */
#define BESIDE_FILES  BESIDE_FOLDER "/files"

enum beside_part {
    BESIDE_PROJECT, /* an item of the project */
    BESIDE_RECORD,  /* no item of the submission */
    BESIDE_OTHER,   /* an item outside of the project */
};

/* Zero it before the first item of a bundle. */
struct beside_reader {
    char root[ARCHIVE_PATH_MAX + 1]; /* the project's folder in the submission; "" for the top */
};

/* Call it for each item in turn. */
enum beside_part beside_read(struct beside_reader *self, const struct tar_item *item);

/* Like beside_read(), and changes the item's path to that in the submission. An item whose path
 * would be too long counts as BESIDE_RECORD. */
enum beside_part beside_restore(struct beside_reader *self, struct tar_item *item);

#endif
