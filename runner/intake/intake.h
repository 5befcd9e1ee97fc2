/* intake: from an uploaded zip to one bundle per project, and from a bundle to a tree on disk.
 *
 * Both run in a helper child of this program, limited and locked in, since both parse strangers'
 * bytes. A bundle is a canonical tar (tree order, fixed times and owners, modes 0644 and 0755)
 * under zstd: equal sources give equal bundles. It is named by BLAKE2b-256 of its bytes; `tree` is
 * the hash of the tar inside, which does not depend on the compressor.
 */
#ifndef INTAKE_INTAKE_H
#define INTAKE_INTAKE_H

#include "proto/base/err.h"
#include "proto/base/hash.h"
#include "proto/base/message.h"
#include "proto/base/student_facts.h"
#include "runner/intake/archive/archive.h"
#include "runner/intake/bundle/tar.h"
#include "runner/intake/given/previous.h"
#include "runner/intake/layout/layout.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct event_base;
struct given;

struct intake_note {
    char *path;
    char *why;
    enum message message;
};

struct intake_project {
    char *name;         /* unique in the result, safe in paths and URLs; UTF-8, <= 100 bytes */
    char *folder;       /* where its root is in the archive, "" for the top */
    char *failure;      /* why this project alone cannot run (blame: project), NULL for none */
    char *reason;       /* kebab-case name of the failure, NULL for none */
    char *path;         /* the bundle's file in out_dir, NULL when it failed */
    struct hash bundle; /* zero when it failed */
    struct hash tree;
    struct hash project_tree; /* as in struct bundle_facts */
    bool is_listed, is_patch; /* as in struct bundle_facts */
    uint64_t bundle_bytes;
    uint64_t source_bytes;
    uint32_t file_count;
    uint32_t python_count; /* of them Python files */
    uint32_t test_count;   /* of those, named like test modules */
    bool has_only_documents; /* documents.h */
    bool has_autograder;     /* as in struct layout_project */
    struct given *given; /* what an instructor's tests hold (given.h); else NULL */
    char *source;        /* a repository's URL, or what a course platform called it; else NULL */
    char *left_out;      /* as in struct layout_project */
    bool is_clusters;    /* the failure is not the project's fault */
    struct student_facts student; /* its texts are owned */
};

struct intake_result {
    struct intake_project *projects; /* in byte order of their names */
    size_t project_count;
    struct intake_note *ignored; /* skipped: one row a folder or a file */
    size_t ignored_count;
    size_t ignored_more;         /* rows that were left out of the list */
    struct intake_note *remarks; /* kept, but worth a word */
    size_t remark_count;
    size_t remarks_more;
    struct intake_project *tests; /* the instructor's, of a class; NULL for none. See below */
    uint32_t paths_found;         /* a bit for each of spec.paths that is in any of them */
};

/* Whether `intake_project.reason`, or the reason of a failed clone, is a limit. NULL is none. */
bool intake_reason_is_limit(const char *reason);

void intake_result_fini(struct intake_result *self);

/* In a class (INTAKE_LAYOUT_CLASS) a folder of tests beside the students' folders is the
 * instructor's: it is no project, and `tests` has its bundle. It counts as though it had been sent
 * in the request's field `tests`: the caller moves it into the result of that field with this
 * function, and goes on with both as ever (adopts their bundles, lays the one over each project).
 * Afterwards `overlay`, empty before, is what an intake of that folder with spec.overlay would have
 * given. Returns false, and changes nothing, when there is none. */
bool intake_result_take_tests(struct intake_result *self, struct intake_result *overlay);

struct intake_spec {
    const char *zip_path;
    const char *out_dir; /* made here; must not exist. Removed again on failure */
    const char *name;    /* for a project at the top of the zip; NULL for "project" */
    bool overlay;        /* the zip is one tree to lay over every project: one bundle */
    /* The request has a field `tests`, too. It wins: the result has no `tests`, and a remark names
     * the folder that is left out. */
    bool has_tests;
    const char *folder; /* these three are as in layout_spec */
    bool keeps_folder, needs_all;
    enum intake_layout layout; /* not looked at for an overlay */
    /* For INTAKE_LAYOUT_WHOLE: no file is skipped, accents stay as they are written, and no link
     * is added for another spelling. */
    bool is_exact;
    const char *const *paths;  /* files and folders that a project may have, to be looked for */
    size_t path_count;         /* at most INTAKE_PATHS_MAX */
    /* The zip has only what changed of one project since this bundle; NULL: it has everything. The
     * result is that of a zip with the whole project at its top. For an overlay, it is the tests
     * that it replaces, as `previous` says. */
    const char *base_path;
    struct previous_spec previous;
    bool is_base_listed;    /* bundle.h */
    const char *patch_path; /* the earlier patch to a listed base; or NULL */
    bool lists; /* a single project gets a listed bundle: a patch, if the base is listed and near */
    const char *const *removed; /* files and folders of the bundle that are gone */
    size_t removed_count;
    bool limits_set; /* use `limits` and not the default ones */
    struct archive_limits limits;
    uint32_t timeout_ms; /* 0 for 120 s */
    const char *program; /* that answers to --helper; NULL for /proc/self/exe */
};

/* Called once, on the loop, never from within intake_start(). `result` is NULL on failure, else
 * borrowed for the call. `err` says what went wrong: ERR_UNPROCESSABLE with a reason of archive.h
 * (the upload's fault), ERR_TIMEOUT, ERR_IO (our disk), ERR_INTERNAL (the helper died). */
typedef void intake_done_fn(void *arg, struct intake_result *result, const struct err *err);

struct intake;

/* Starts one. Copies `spec`. On success every bundle is a file in out_dir (equal projects share
 * one) that the caller syncs and moves, or removes, with out_dir. Returns NULL on failure;
 * otherwise `done` will be called, and the handle is gone after it. */
struct intake *intake_start(struct event_base *base, const struct intake_spec *spec,
                            intake_done_fn *done, void *arg, struct err *err);

/* Stops it; `done` is not called. Nothing is left on disk. */
void intake_cancel(struct intake *self);

/* The helpers' own ends, for the composition root's `--helper NAME` table:
 *
 *     intake [--overlay] [--has-tests] [--layout one|class] [--name NAME] [--limits n,…]
 *            [--path PATH]… [--list] [--base BUNDLE | --listed-base BUNDLE [--patch BUNDLE]]
 *            [--removed PATH]… [--exact] ZIP OUT
 *     materialise [--limits n,…] OUT BUNDLE HASH [OVERLAY HASH]
 *
 * argv[0] is the helper's name. Both write one JSON document to standard output and return 0, or 1
 * with a document that names the error. */
int helper_intake_main(int argc, char **argv);
int helper_materialise_main(int argc, char **argv);

#endif
