/* rerun_kept: lets a rerun set up its projects with the same recipes and package versions as the
 * earlier evaluation. It does no I/O.
 *
 * The installed versions are listed in each project's setup log, which the caller fetches. The new
 * request stores them itself, once for all projects that share them, so every node installs the
 * same versions. */
#ifndef NODE_SUBMIT_RERUN_KEPT_H
#define NODE_SUBMIT_RERUN_KEPT_H

#include "node/doc/doc.h"

struct rerun_log {
    struct hash blob;
    char *versions; /* the pinned requirements; NULL if they could not be read */
};

/* The distinct setup logs of an evaluation. Starts as zeros, and owns its items. */
struct rerun_logs {
    struct rerun_log *items;
    size_t count;
    size_t read_count; /* the item at this index is read next */
};

/* Says whether a rerun with the same files and options repeats the plan's recipe. NULL is fine. */
bool rerun_can_keep(const struct doc_plan *plan);

/* Lists the logs of the plans for which rerun_can_keep() holds. `earlier->req` must not be NULL. */
void rerun_logs_init(struct rerun_logs *self, const struct doc *earlier);

/* Extracts the versions from the next log. `text` is NULL if no node has that log. */
void rerun_logs_take(struct rerun_logs *self, const char *text);

void rerun_logs_fini(struct rerun_logs *self);

/* `doc_req.kept` while it is built. The rows borrow from the plans and the logs. */
struct rerun_kept {
    struct doc_kept *rows; /* allocated by the caller, with one row for each project */
    size_t count;
    size_t bytes; /* the total length of the rows' versions */
};

/* Finds or adds the row for a plan that satisfies rerun_can_keep(). Returns its index plus 1, for
 * `doc_project.kept`. Returns 0 if the versions are not in `logs`, or would exceed the request's
 * size limit. */
uint32_t rerun_kept_add(struct rerun_kept *self, const struct rerun_logs *logs,
                        const struct doc_plan *plan);

#endif
