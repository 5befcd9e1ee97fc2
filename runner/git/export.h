/* export: the tree of one commit, or a folder of it, as a bundle: the same that an upload of those
 * files would become. */
#ifndef GIT_EXPORT_H
#define GIT_EXPORT_H

#include "runner/git/objects.h"
#include "runner/intake/bundle/bundle.h"
#include "runner/intake/layout/layout.h"

struct export
{
    struct archive archive;
    struct layout layout;      /* one project */
    struct bundle_facts facts; /* where that one has not failed */
    git_oid *oids;             /* by header_offset of the archive's entries */
    size_t oid_capacity;
    size_t capacity;
    struct layout_notes remarks; /* private; they end up in `layout` */
    bool has_submodule;
    bool is_all; /* though a folder was asked for: what is there is a file */
    uint64_t committed_s; /* the committer's date, since 1970; 0 if it is earlier */
};

struct export_spec {
    const char *commit; /* 40 hex digits */
    const char *folder; /* "": all */
    /* The bundle of the folder libs/app has all other files in FOLDERS_REPOSITORY/libs%2Fapp, where
     * runner/harness/repository.py finds them. If they exceed a limit, it has a remark instead. */
    bool keeps_repository;
    const char *name;   /* of the project, unclean */
    struct archive_limits limits;
    int out_fd; /* a folder: "<hash>.zst" is made in it */
};

/* Walks and writes. Unacceptable names, links that lead outside, special files and the content of
 * submodules are left out, each with a remark. Errors: ERR_UNPROCESSABLE with repo-commit,
 * repo-damaged, or a reason of archive.h for a limit, a duplicate or ".git"; ERR_IO,
 * ERR_UNAVAILABLE disk-full. export_fini() in any case. */
int export_run(struct export *self, const struct objects *objects, const struct export_spec *spec,
               struct err *err) ERR_CHECKED;
void export_fini(struct export *self);

#endif
