/* materialise: unpacks a project's bundle (compressed tar file) into a folder when a node prepares
 * the project. A second bundle with the instructor's tests, the *overlay*, may be unpacked over it.
 * The work runs in a helper process. */
#ifndef INTAKE_MATERIALISE_H
#define INTAKE_MATERIALISE_H

#include "runner/intake/intake.h"

struct materialise_spec {
    const char *bundle_path;
    struct hash bundle; /* the expected hash, verified while reading */
    /* If not NULL, the bundle is a patch (patch.h) to this one, which is unpacked in `base_dir`.
     * The new tree shares the unchanged files with that folder, and has no overlay. */
    const char *base_path;
    const char *base_dir;
    const char *overlay_path; /* its files replace the project's; NULL for no overlay */
    struct hash overlay;
    /* A test folder at the top of the overlay replaces the project's whole folder of that name, in
     * any letter case. */
    bool replaces_tests;
    bool finds_scripts; /* the project's files that begin with "#!" become executable */
    bool reserves;      /* clear the folders that testmesh trusts (reserved.h); needs an overlay */
    const char *placement; /* rules that move the project's files (placement.h); or NULL */
    /* If not NULL, this file gets a JSON report when the overlay replaces or shadows files of the
     * project (clashes.h). Its key "notes" has the notes on renamed files and reserved folders. */
    const char *clashes_path;
    /* If not NULL, and the tree has a testmesh.ini, the parsed settings (ini_files.h) are written
     * into this new folder before `out_dir` appears. Both folders have the same parent. */
    const char *settings_dir;
    const char *out_dir; /* created atomically; it is a success if the folder already exists */
    bool limits_set;     /* apply the project limits in `limits` instead of the defaults */
    struct archive_limits limits;
    uint32_t timeout_ms; /* 0 for 120 s */
    const char *program; /* the program that runs the helper; NULL for /proc/self/exe */
};

/* Called once from the event loop, never from within materialise_start(). `err` is NULL on success.
 * Errors include ERR_CORRUPT if the bundle does not match its hash, ERR_IO and ERR_TIMEOUT. */
typedef void materialise_done_fn(void *arg, const struct err *err);

struct materialise;

struct materialise *materialise_start(struct event_base *base, const struct materialise_spec *spec,
                                      materialise_done_fn *done, void *arg, struct err *err);
void materialise_cancel(struct materialise *self);

#endif
