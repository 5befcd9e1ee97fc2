/* blame: whose fault a failed installation is, from the installer's own words.
 *
 * "Package X does not exist" is the project's and comes back the same on every node; "this node
 * cannot reach the index" is the cluster's and costs nobody a mark. Both installers say both in
 * text only, so it is read here, with samples of each in the tests. Pure. */
#ifndef ENV_BLAME_H
#define ENV_BLAME_H

#include "proto/base/buf.h"

#include <stdbool.h>
#include <stddef.h>

struct diagnosis {
    bool is_cluster;
    bool is_missing_wheel; /* installing would work where building is allowed */
    const char *reason;    /* static: "package-not-found", "index-unreachable", … */
};

/* Reads what an installer printed before it failed (zero-terminated) and appends to `message` the
 * lines that say why, at most 1 KiB of them. Words that fit nothing are the project's
 * ("package-install"). */
struct diagnosis blame_read(const char *output, struct buf *message);

/* Whether `reason` names a failure of the index that a second try may not meet. */
bool blame_is_transient(const char *reason);

/* Whether the installer reports that an index answered with an error or not at all. The installer
 * may still have succeeded, with other versions than it would choose otherwise. */
bool blame_has_index_error(const char *output);

/* Whether a failed build script printed such a phrase. It may have run an installer of its own, or
 * mean something else, so only the index can tell. */
bool blame_suspects_index(const char *output);

/* Appends the phrases that blame_has_index_error() looks for, one per line. */
void blame_put_index_errors(struct buf *out);

/* Whether the installer reports a failed request that it was going to repeat. */
bool blame_has_retries(const char *output);

/* Returns owned: a package whose build from source has begun in `output` and not ended; or NULL. */
char *blame_find_building(const char *output);

/* Returns owned: a line of `pins` (NAME==VERSION), without its end, for which the installer says
 * in `output` that the index lacks it; or NULL. */
char *blame_find_absent_pin(const char *output, const char *pins);

#endif
