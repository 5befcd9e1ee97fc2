/* backup: saves a node's data folder, also while the node runs, and restores a data folder from
 * such a backup. The functions block, and serve the command line.
 *
 *   FOLDER/backup.json          the version of the format
 *   FOLDER/nodes/<node>/        the records of the node's unfinished evaluations, as in its log
 *   FOLDER/evals/, blobs/       as in a data folder; the same files for all nodes
 *
 * Saving several nodes to one folder gives a backup of their mesh. Saving again copies only new
 * files. A backup contains neither a node's identity nor the tokens of repositories. */
#ifndef NODE_STORE_BACKUP_H
#define NODE_STORE_BACKUP_H

#include "node/store/audit.h"

/* The version of the files in the data folder and in a backup. Increase it whenever the previous
 * release could not read the files that this release writes. */
#define DATA_FORMAT 11

/* Adds the sound files and records of `data` to the backup `folder`, and replaces damaged copies
 * there. A saved result stays when it expires on the node. A project stored as a patch is a fault
 * if its base is missing. Appends a line for each fault and a summary to `report`.
 *
 * Errors: ERR_CORRUPT there were faults, but the rest is copied; ERR_NOT_FOUND `data` is no data
 * folder; ERR_BUSY its files keep changing; ERR_IO. */
int backup_save(const char *data, const char *folder, audit_progress_fn *progress,
                struct buf *report, struct err *err) ERR_CHECKED;

/* Creates the data folder `data` for a new node from the backup `folder`. Errors: ERR_CORRUPT there
 * were faults, but the rest is copied; ERR_NOT_FOUND there is no backup; ERR_CONFLICT `data`
 * belongs to a node; ERR_INVALID a later release made the backup; ERR_IO. */
int backup_restore(const char *data, const char *folder, audit_progress_fn *progress,
                   struct buf *report, struct err *err) ERR_CHECKED;

/* Reads backup.json. Errors: ERR_NOT_FOUND, ERR_CORRUPT, ERR_INVALID a later release wrote it. */
int backup_check_format(const char *folder, struct err *err) ERR_CHECKED;

#endif
