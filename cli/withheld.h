/* withheld: the files of a git checkout that the client does not send, because git does not
 * track them and they look like secrets. python/testmesh/plugin/secrets.txt has the rule. */
#ifndef CLI_WITHHELD_H
#define CLI_WITHHELD_H

#include "proto/base/buf.h"
#include "proto/base/opt.h"

#include <stdbool.h>

#define WITHHELD_INCLUDE_ROW(options)                                                              \
    {                                                                                              \
        .flag = "include", .type = OPT_LIST, .metavar = "GLOB",                                    \
        .help = "Also send these files of a git checkout, although they are untracked and look "   \
                "like secrets",                                                                    \
        .offset = offsetof(options, included)                                                      \
    }

struct withheld;

/* Asks git about `folder`. `included` are glob patterns of files that are sent all the same; it is
 * borrowed. Returns owned, or NULL if the folder has no tracked file or git cannot tell. */
struct withheld *withheld_new(const char *folder, const struct opt_list *included);

/* Says whether a file or link must stay, and then remembers it. `path` lies below the folder's real
 * path. `self` may be NULL. */
bool withheld_take(struct withheld *self, const char *path, bool is_link);

/* Appends a line that names those files, or nothing if there are none. `self` may be NULL. */
void withheld_put(const struct withheld *self, struct buf *out);

void withheld_free(struct withheld *self_owned);

#endif
