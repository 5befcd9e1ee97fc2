/* backup: copies of what a node has stored, taken while it runs or not, and a data folder made of
 * them.
 *
 *   FOLDER/backup.json          the format
 *   FOLDER/nodes/<node>/        the records of its unfinished evaluations, as in its log
 *   FOLDER/evals/, blobs/       as in a data folder; the same files for all nodes
 *
 * Several nodes may be saved to one folder: that is a backup of their mesh. Saving once more copies
 * only what is new. What identifies a node is not in it, nor the tokens of repositories. Blocks;
 * for the command line. */
#ifndef NODE_STORE_BACKUP_H
#define NODE_STORE_BACKUP_H

#include "node/store/audit.h"

/* Adds the sound files and records of a node's data folder, and replaces damaged copies of them.
 * A saved result stays when it expires. A patch without its base is a fault (needed_bases.h).
 * Appends a line for each fault and a summary to `said`. Errors: ERR_CORRUPT there were faults, but
 * the rest is copied; ERR_NOT_FOUND no node has been there, ERR_IO, ERR_BUSY it changes all the
 * time. */
int backup_save(const char *data, const char *folder, audit_progress_fn *progress,
                struct buf *report, struct err *err) ERR_CHECKED;

/* Makes a data folder, for a new node. Errors: ERR_CORRUPT as above, ERR_NOT_FOUND there is no
 * backup, ERR_CONFLICT a node has its data there, ERR_INVALID a later release made the backup,
 * ERR_IO. */
int backup_restore(const char *data, const char *folder, audit_progress_fn *progress,
                   struct buf *report, struct err *err) ERR_CHECKED;

/* Reads backup.json. Errors: ERR_NOT_FOUND, ERR_CORRUPT, ERR_INVALID a later release wrote it. */
int backup_check_format(const char *folder, struct err *err) ERR_CHECKED;

#endif
