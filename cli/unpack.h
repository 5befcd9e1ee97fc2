/* unpack: unpacks uploads on this machine exactly as a node would, by running the node's helper
 * processes. Used by `testmesh inspect`, `repro` and `export`. A bundle is the compressed form in
 * which a node stores all files of one project. */
#ifndef CLI_UNPACK_H
#define CLI_UNPACK_H

#include "proto/base/buf.h"
#include "proto/base/err.h"
#include "proto/base/json.h"
#include "proto/base/opt.h"

/* The `reason` of an error if the upload is refused for a faulty file. In a class, such a file
 * fails only its own project. */
#define UNPACK_FAULTY "faulty-file"

struct unpack {
    char *folder;   /* a temporary folder that contains the following paths */
    char *tree;     /* the files of the project that was unpacked last */
    char *settings; /* a JSON file with that project's parsed testmesh.ini, or NULL */
    json_t *found;
};

struct withheld_spec;

struct unpack_spec {
    const char *layout;          /* auto, one or class */
    bool is_tests;               /* the upload is an instructor's tests */
    bool has_tests;              /* the upload is submissions that get an instructor's tests */
    const struct opt_list *omit; /* paths to leave out when a folder is zipped */
    const struct withheld_spec *withhold; /* as in struct pack */
};

/* Finds the projects in a zip, or in a folder as it would be uploaded. On success `self->found` has
 * the fields "projects", "remarks" and "ignored" (runner/intake/manifest.h). Call unpack_fini()
 * even after an error. Errors: any error from zipping the folder; ERR_UNPROCESSABLE with the reason
 * for which a node would refuse the upload. */
int unpack_find(struct unpack *self, const char *path, const struct unpack_spec *spec,
                struct err *err) ERR_CHECKED;

/* Unpacks one of the found projects into `self->tree`, after deleting the previous one. */
int unpack_project(struct unpack *self, const json_t *project, struct err *err) ERR_CHECKED;

/* An instructor's tests, and how they are laid over a project. A zeroed one has no tests. */
struct unpack_overlay {
    const struct buf *tests; /* a bundle, or NULL */
    const char *placement;   /* the rules of runner/intake/given/placement.h, or NULL */
    bool replaces_tests;     /* the project's own folder of tests is deleted */
    bool reserves_names;     /* see runner/intake/given/reserved.h */
    bool is_whole;           /* without tests: also the files beside the code, as handed in */
};

/* Unpacks a bundle into `folder`, which must not exist. Errors: ERR_UNPROCESSABLE, ERR_IO. */
int unpack_bundle(const char *folder, const struct buf *bundle, struct unpack_overlay overlay,
                  struct err *err) ERR_CHECKED;

void unpack_fini(struct unpack *self);

#endif
