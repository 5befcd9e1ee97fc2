/* rerun_kept: the recipes and versions that a rerun takes from the earlier evaluation. Pure.
 *
 * A plan lists its versions in a blob, the log of its set-up. The new request carries them itself,
 * once for all projects that share them, so every node that prepares a project has the same. */
#ifndef NODE_SUBMIT_RERUN_KEPT_H
#define NODE_SUBMIT_RERUN_KEPT_H

#include "node/doc/doc.h"

struct rerun_log {
    struct hash blob;
    char *versions; /* as in struct doc_kept; NULL if they could not be read */
};

/* The different logs of an evaluation. Starts as zeros, and owns its items. */
struct rerun_logs {
    struct rerun_log *items;
    size_t count;
    size_t read_count; /* the item at this index is read next */
};

/* Says whether a rerun with the same files and options repeats the plan's recipe. NULL is fine. */
bool rerun_can_keep(const struct doc_plan *plan);

/* Lists the logs of all such plans of `earlier`, which has its request. */
void rerun_logs_init(struct rerun_logs *self, const struct doc *earlier);

/* Takes the versions from the text of the next log; NULL if no node has it. */
void rerun_logs_take(struct rerun_logs *self, const char *text);

void rerun_logs_fini(struct rerun_logs *self);

/* `doc_req.kept` while it is built. The rows borrow from the plans and the logs. */
struct rerun_kept {
    struct doc_kept *rows; /* the caller's, with room for one for each project */
    size_t count;
    size_t bytes; /* of their versions */
};

/* Returns the value of `doc_project.kept` for a plan that rerun_can_keep(). Returns 0 if its
 * versions are not in `logs`, or if the request has no room for them. */
uint32_t rerun_kept_add(struct rerun_kept *self, const struct rerun_logs *logs,
                        const struct doc_plan *plan);

#endif
