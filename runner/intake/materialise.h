/* materialise: from a bundle, and perhaps one laid over it, to a tree on disk. Runs in a helper
 * child, as intake does (intake.h). */
#ifndef INTAKE_MATERIALISE_H
#define INTAKE_MATERIALISE_H

#include "runner/intake/intake.h"

struct materialise_spec {
    const char *bundle_path;
    struct hash bundle; /* checked while reading */
    /* If not NULL, the bundle is a patch (patch.h) to this one, which is unpacked in `base_dir`.
     * The new tree shares the unchanged files with that folder, and has no overlay. */
    const char *base_path;
    const char *base_dir;
    const char *overlay_path; /* laid over it, files replace; NULL for none */
    struct hash overlay;
    bool replaces_tests; /* a folder of tests at the overlay's top takes the place of the one there,
                            whatever the case of its name */
    bool reserves;       /* reserved.h applies; needs an overlay */
    const char *placement; /* the rules of placement.h; NULL for none */
    /* If not NULL, and the overlay clashes with the project, this file gets a JSON object that says
     * how (clashes.h). Its key "notes" has the notes of placement.h and reserved.h. */
    const char *clashes_path;
    /* If not NULL, and the tree has a testmesh.ini, this folder is made before `out_dir` appears,
     * with the file of ini_files.h in it. Both folders have the same parent. */
    const char *settings_dir;
    const char *out_dir; /* appears whole, by a rename; one that exists already is a success */
    bool limits_set;     /* use those of `limits` for a project, not the default ones */
    struct archive_limits limits;
    uint32_t timeout_ms; /* 0 for 120 s */
    const char *program; /* as above */
};

/* Called once, on the loop, never from within materialise_start(). `err` is NULL when the tree is
 * there, else ERR_CORRUPT (the bundle is not what its name says), ERR_IO, ERR_TIMEOUT, ... */
typedef void materialise_done_fn(void *arg, const struct err *err);

struct materialise;

struct materialise *materialise_start(struct event_base *base, const struct materialise_spec *spec,
                                      materialise_done_fn *done, void *arg, struct err *err);
void materialise_cancel(struct materialise *self);

#endif
