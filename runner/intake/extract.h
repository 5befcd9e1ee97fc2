/* extract: writes the items of a bundle as a tree below one folder, which nothing in the bundle can
 * leave: every step down opens a real folder and follows no link. */
#ifndef INTAKE_EXTRACT_H
#define INTAKE_EXTRACT_H

#include "proto/base/opt.h"
#include "runner/intake/archive/archive.h"
#include "runner/intake/bundle/bundle.h"
#include "runner/intake/given/placement.h"
#include "runner/intake/given/reserved.h"

/* Returns whether to write an item, and may change its path. */
struct extract_filter {
    bool (*choose)(void *arg, struct tar_item *item);
    void *arg;
};

struct extract {
    const char *root; /* absolute; borrowed */
    int root_fd;
    bool replace;        /* what is in the way goes: an overlay */
    bool yields;         /* what is in the way stays: extract_more() */
    bool replaces_tests; /* and a whole folder of tests for one of the overlay's */
    bool finds_scripts;  /* a file that begins with "#!" becomes executable */
    const struct placement *placement; /* borrowed; NULL for none */
    struct archive_limits limits;
    uint64_t item_count;
    uint64_t size_bytes;
    int folder_fd; /* the folder of the last item */
    char folder[ARCHIVE_PATH_MAX + 1];
    char **folders; /* all that were made, for their times at the end */
    size_t folder_count;
    size_t folder_capacity;
    struct opt_list settings; /* the paths of the last bundle's testmesh.ini files */
    struct reserved reserved; /* of the overlay's files that were written */
};

/* Begins in an existing empty folder. Borrows `root`. */
int extract_open(struct extract *self, const char *root, const struct archive_limits *limits,
                 struct err *err) ERR_CHECKED;
void extract_close(struct extract *self);

/* Writes all items of the bundle in `fd`, whose bytes must have this hash. The tree is to be thrown
 * away when this fails. Errors: ERR_CORRUPT, ERR_TOO_LARGE, ERR_IO, ERR_UNAVAILABLE (disk-full). */
int extract_bundle(struct extract *self, int fd, const struct hash *want,
                   struct err *err) ERR_CHECKED;

/* The same for the items that `filter` chooses. */
int extract_chosen(struct extract *self, int fd, const struct hash *want,
                   struct extract_filter filter, struct err *err) ERR_CHECKED;

/* Rewinds `fd`, and adds the chosen items and their folders where nothing is in the way. Links that
 * would leave the tree are skipped. */
int extract_more(struct extract *self, int fd, const struct hash *want,
                 struct extract_filter filter, struct err *err) ERR_CHECKED;

/* Like extract_bundle() for a patch (patch.h), in a folder that has the tree of the bundle in `base_fd`. Files
 * are replaced, never written to. `settings` then covers the whole tree. */
int extract_patch(struct extract *self, int base_fd, int fd, const struct hash *want,
                  struct err *err) ERR_CHECKED;

/* Gives every folder the fixed time; last, since each new file changes its folder's. */
int extract_finish(struct extract *self, struct err *err) ERR_CHECKED;

#endif
