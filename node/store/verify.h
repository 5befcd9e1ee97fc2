/* verify: implements `testmesh verify`, which checks stored files for damage and changes
 * nothing. */
#ifndef NODE_STORE_VERIFY_H
#define NODE_STORE_VERIFY_H

#include "node/store/audit.h"

/* Checks a data folder or a backup. Appends a line for each fault and a summary to `report`.
 * Blocks. Errors: ERR_CORRUPT there are faults; ERR_NOT_FOUND the folder is neither; ERR_INVALID a
 * later release made the backup; ERR_FORBIDDEN it cannot be read; ERR_BUSY its files keep
 * changing. */
int verify_folder(const char *folder, audit_progress_fn *progress, struct buf *report,
                  struct err *err) ERR_CHECKED;

#endif
