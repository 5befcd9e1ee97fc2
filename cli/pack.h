/* pack: folders into a zip, for sending. */
#ifndef CLI_PACK_H
#define CLI_PACK_H

#include "proto/base/err.h"
#include "proto/base/opt.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define PACK_ENTRIES_MAX 200000
#define PACK_DEPTH_MAX   64

struct withheld_spec;

struct pack {
    /* Set by the caller before packing, and borrowed: real paths that are left out where they lie
     * inside a folder, with the folders that they leave empty. NULL: none. */
    const struct opt_list *omit;
    /* Likewise, for pack_folders(). NULL sends ignored files and secrets too. */
    const struct withheld_spec *withhold;
    size_t omitted; /* entries that were left out because of `omit` */
    char *path; /* of the zip, a temporary file */
    size_t files;
    size_t skipped; /* entries that are no part of a project, or can be in no zip */
    uint64_t bytes; /* of the zip */
};

/* Zips each folder under its own name (the second of two with one name becomes "name-2"). Symbolic
 * links stay links; version control, virtual environments and caches are left out. The file lies in
 * $TMPDIR until pack_fini(). One line on stderr names what `withhold` has kept back.
 * Errors: ERR_NOT_FOUND, ERR_INVALID (no folder), ERR_TOO_LARGE, ERR_IO.
 */
int pack_folders(struct pack *self, char *const *folders, size_t count,
                 struct err *err) ERR_CHECKED;

/* Packs an instructor's tests: one module, or a folder. A folder that is called tests keeps its
 * name, so that it takes the place of the projects' own; of any other the content is packed, as it
 * is to lie in a project. Settings (testmesh.ini, requirements, pytest's) lie at the top in any
 * case. Errors as above. */
int pack_tests(struct pack *self, const char *path, struct err *err) ERR_CHECKED;

/* Packs files and folders (absolute paths) at the top of the archive, each under its own name; if
 * `is_content`, the content of the folders instead. Links among `paths` are followed. Errors as
 * above; ERR_INVALID for a name that occurs twice. */
int pack_parts(struct pack *self, const struct opt_list *paths, bool is_content,
               struct err *err) ERR_CHECKED;

bool pack_is_folder(const char *path);

/* Whether an entry of a folder is never sent, such as a cache. `mode` is from lstat(). */
bool pack_skips(const char *path, mode_t mode);

/* Whether pack_tests() keeps the name of this folder (a real path), and moves its settings up. */
bool pack_is_called_tests(const char *folder);

/* Removes the file. */
void pack_fini(struct pack *self);

/* Writes bytes to a temporary file. Returns its path, owned, or NULL. Errors: ERR_IO. */
char *pack_new_file(const void *bytes, size_t len, struct err *err) ERR_CHECKED;

#define owned_pack __attribute__((cleanup(pack_fini))) struct pack

#endif
