/* eviction: what a node gives back when room is needed on its disk, and what goes first.
 *
 * Pure: what is there and the rules give what goes; who asks has measured the one and does the
 * other. */
#ifndef NODE_STORE_EVICTION_H
#define NODE_STORE_EVICTION_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What a thing is still good for, in the order in which things go. */
enum eviction_rank {
    EVICTION_REBUILDABLE, /* trees and byte code: made again from what stays */
    EVICTION_FINISHED,    /* files of evaluations that are over */
    EVICTION_INSTALLED,   /* environments: made again, but from the network */
    EVICTION_LATEST,      /* sources of the latest evaluation of a name, environments of today */
    EVICTION_NEVER,       /* by something unfinished: it stays */
    EVICTION_RANKS
};

enum eviction_group { EVICTION_TREES, EVICTION_FILES, EVICTION_ENVIRONMENTS, EVICTION_GROUPS };

struct eviction_item {
    enum eviction_group group;
    enum eviction_rank use;
    uint64_t bytes; /* on the disk */
    int64_t used_s; /* when it was last used, or made */
    bool is_chosen; /* filled by eviction_choose() */
};

struct eviction_rules {
    uint64_t missing_bytes; /* so much room is needed on the disk */
    uint64_t enough_bytes;  /* less than that helps nobody: then only trees go for it */
    uint64_t max_bytes[EVICTION_GROUPS]; /* of a group, without its needed files; 0: no limit */
    int64_t cutoff_s;                    /* files that were last used before that go; 0: none */
    bool expires_trees;                  /* `old_s` applies to trees, too */
};

/* Marks what goes: what is too old, then in each group what is over its limit, then what is missing
 * on the disk; each time the least useful first, and of these the least recently used. Sorts the
 * pointers. Returns the bytes that go. */
uint64_t eviction_choose(struct eviction_item **items, size_t count,
                         const struct eviction_rules *rules);

/* One evaluation. */
struct eviction_eval {
    const char *name; /* borrowed */
    uint64_t created_ms;
    uint64_t order_ms; /* the largest of a name is its latest */
    uint64_t bytes;    /* of its document */
    bool is_open;      /* not over */
    bool is_latest;    /* filled by eviction_mark_latest() */
    bool is_chosen;    /* filled by eviction_choose_evals() */
};

/* Marks the latest evaluation of each name. */
void eviction_mark_latest(struct eviction_eval *runs, size_t count);

struct eviction_eval_rules {
    uint64_t cutoff_ms; /* what was submitted before that goes; 0: nothing */
    uint64_t max_bytes; /* of all documents together; 0: no limit */
};

/* Marks evaluations whose documents go: what is too old, then what is over the limit, the oldest
 * first, but the latest of each name behind all others. None that is open goes. Returns how many.
 */
size_t eviction_choose_evals(struct eviction_eval *runs, size_t count,
                             const struct eviction_eval_rules *rules);

#endif
