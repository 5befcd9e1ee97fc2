/* ini_files: parses the testmesh.ini files of an unpacked project for describe.py, the script that
 * works out how to set the project up.
 *
 * Only that script knows which folder is the project's root, so the helper that unpacks the tree
 * parses every such file. The result is a JSON list, in which a later file replaces an earlier one
 * with the same path:
 *
 *     [{"path": str, "is_given": bool, "rows": [see ini_put_row()], "mistakes": [str],
 *       "notes": [str]}]
 *
 * `is_given` marks the instructor's files. "mistakes" has the lines that are no setting; an invalid
 * value is marked in its row. Neither is an error here. A file with a garbled row also has
 * "garbled", the remark on the first such row. */
#ifndef INTAKE_INI_FILES_H
#define INTAKE_INI_FILES_H

#include "proto/base/json.h"
#include "proto/base/opt.h"

/* Part of the cache key of a tree. Change it with the grammar, the keys or the form of the list. */
#define INI_FILES_FORMAT "settings-8"

#define INI_FILES_NAME ".testmesh-settings.json"
/* The argument that points describe.py to INI_FILES_NAME at the top of the tree. */
#define INI_FILES_FLAG "--settings=" INI_FILES_NAME

#define INI_FILES_BYTES_MAX ((size_t)1 << 20) /* the total that one ini_files_read() reads */
#define INI_FILES_NOTES_MAX 40                /* per file */

/* Adds one file to the open JSON list. The text encoding of `bytes` is detected. No I/O. */
void ini_files_put(struct json_out *json, const char *path, bool is_given, const void *bytes,
                   size_t len);

/* Adds the files of one bundle. `paths` are relative to `root`, and are sorted in place. Links that
 * lead to no file in the tree are skipped. Blocks. Errors: ERR_IO. */
int ini_files_read(struct json_out *json, const char *root, struct opt_list *paths, bool is_given,
                   struct err *err) ERR_CHECKED;

#endif
