/* withheld: the files of a folder that the client does not send. A file that the folder's checkout
 * tracks is always sent. Of the others, one project keeps back those that git ignores or that look
 * like secrets (python/testmesh/plugin/secrets.txt).
 *
 * Several projects keep back no ignored file. They keep back secrets only if git tracks a file of
 * their folder, because they may be the work of students otherwise. */
#ifndef CLI_WITHHELD_H
#define CLI_WITHHELD_H

#include "proto/base/buf.h"
#include "proto/base/err.h"
#include "proto/base/opt.h"

#include <sys/types.h>

#define WITHHELD_INCLUDE_ROW(options)                                                              \
    {.flag = "include",                                                                            \
     .type = OPT_LIST,                                                                             \
     .metavar = "GLOB",                                                                            \
     .help = "Also send these files or folders, although git ignores them or they look like "      \
             "secrets",                                                                            \
     .offset = offsetof(options, included)}

/* The facts about an upload whose projects run their own tests. */
struct withheld_spec {
    const struct opt_list *included; /* patterns of paths that are sent all the same; borrowed */
    bool is_one;                     /* the folders are one project, whatever they look like */
    bool is_of_several;              /* they join an evaluation of several projects */
    bool names_all;                  /* withheld_put() does not shorten its list */
};

struct withheld;

/* Returns owned, and borrows `spec`. The other functions take NULL for a rule that keeps nothing
 * back. Their paths are real paths, in the order of a depth-first walk. */
struct withheld *withheld_new(const struct withheld_spec *spec);

/* Call these before and after the entries of each folder. `is_emptied`: none of its files is sent,
 * so the folder is named in their place. */
void withheld_enter(struct withheld *self, const char *folder);
void withheld_leave(struct withheld *self, const char *folder, bool is_emptied);

/* Says whether an entry of the current folder must stay, and then remembers it. */
bool withheld_take(struct withheld *self, const char *path, mode_t mode);

/* The first walk assumes one project. This checks the assumption if anything was kept back, and
 * sets
 * `*walks_again` if it was wrong. Errors: as outline_projects(). */
int withheld_review(struct withheld *self, char *const *folders, size_t count, bool *walks_again,
                    struct err *err) ERR_CHECKED;

/* Appends one line that names what was kept back, or nothing. */
void withheld_put(struct withheld *self, struct buf *out);

void withheld_free(struct withheld *self_owned);

#endif
