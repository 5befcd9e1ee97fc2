/* unpack: what a node would find in an upload, found here by the same program's helpers. */
#ifndef CLI_UNPACK_H
#define CLI_UNPACK_H

#include "proto/base/buf.h"
#include "proto/base/err.h"
#include "proto/base/json.h"
#include "proto/base/opt.h"

struct unpack {
    char *folder;   /* temporary; everything below lies in it */
    char *tree;     /* the last project's files */
    char *settings; /* the file with its parsed testmesh.ini (runner/intake/ini_files.h), or NULL */
    json_t *found;
};

struct unpack_spec {
    const char *layout;          /* auto, one or class */
    bool is_tests;               /* an instructor's tests, as pack_tests() makes them */
    bool has_tests;              /* submissions that come with such tests */
    const struct opt_list *omit; /* of a folder, as in struct pack */
};

/* Reads a zip, or a folder as it would be sent. On success `found` is what `--helper intake`
 * answers (runner/intake/manifest.h): "projects", "remarks" and "ignored". Errors: those of
 * packing, ERR_UNPROCESSABLE with what a node would refuse it for. To be ended by unpack_fini() in
 * any case.
 */
int unpack_find(struct unpack *self, const char *path, const struct unpack_spec *spec,
                struct err *err) ERR_CHECKED;

/* Puts the files of one of the projects into `tree`, in the place of those before. */
int unpack_project(struct unpack *self, const json_t *project, struct err *err) ERR_CHECKED;

/* Puts the files of a bundle into `folder`, which must not exist, and over them an instructor's
 * tests (NULL: none), as a node does; `is_given`: these take the place of a folder of tests.
 * `reserves`: runner/intake/reserved.h applies. Errors: ERR_UNPROCESSABLE, ERR_IO. */
int unpack_bundle(const char *folder, const struct buf *bundle, const struct buf *tests,
                  bool replaces_tests, bool reserves_names, struct err *err) ERR_CHECKED;

void unpack_fini(struct unpack *self);

#endif
