/* keep: what a node gives back when room is needed on its disk, and what goes first.
 *
 * Pure: what is there and the rules give what goes; who asks has measured the one and does the
 * other. */
#ifndef NODE_STORE_KEEP_H
#define NODE_STORE_KEEP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* What a thing is still good for, in the order in which things go. */
enum keep_use {
    KEEP_REMADE,    /* trees and byte code: made again from what stays */
    KEEP_ENDED,     /* files of evaluations that are over */
    KEEP_INSTALLED, /* environments: made again, but from the network */
    KEEP_LATEST,    /* sources of the latest evaluation of a name, environments of today */
    KEEP_NEEDED,    /* by something unfinished: it stays */
    KEEP_USES
};

enum keep_group { KEEP_TREES, KEEP_FILES, KEEP_ENVIRONMENTS, KEEP_GROUPS };

struct keep_thing {
    enum keep_group group;
    enum keep_use use;
    uint64_t bytes; /* on the disk */
    int64_t used_s; /* when it was last used, or made */
    bool goes;      /* filled by keep_choose() */
};

struct keep_rules {
    uint64_t missing_bytes;           /* so much room is needed on the disk */
    uint64_t enough_bytes;            /* less than that helps nobody: then only trees go for it */
    uint64_t most_bytes[KEEP_GROUPS]; /* of a group, without its needed files; 0: no limit */
    int64_t old_s;                    /* files that were last used before that go; 0: none */
    bool expires_trees;               /* `old_s` applies to trees, too */
};

/* Marks what goes: what is too old, then in each group what is over its limit, then what is missing
 * on the disk; each time the least useful first, and of these the least recently used. Sorts the
 * pointers. Returns the bytes that go. */
uint64_t keep_choose(struct keep_thing **things, size_t count, const struct keep_rules *rules);

/* One evaluation. */
struct keep_run {
    const char *name; /* borrowed */
    uint64_t created_ms;
    uint64_t order_ms; /* the largest of a name is its latest */
    uint64_t bytes;    /* of its document */
    bool is_open;      /* not over */
    bool is_latest;    /* filled by keep_mark_latest() */
    bool goes;         /* filled by keep_choose_runs() */
};

/* Marks the latest evaluation of each name. */
void keep_mark_latest(struct keep_run *runs, size_t count);

struct keep_run_rules {
    uint64_t old_ms;     /* what was submitted before that goes; 0: nothing */
    uint64_t most_bytes; /* of all documents together; 0: no limit */
};

/* Marks evaluations whose documents go: what is too old, then what is over the limit, the oldest
 * first, but the latest of each name behind all others. None that is open goes. Returns how many.
 */
size_t keep_choose_runs(struct keep_run *runs, size_t count, const struct keep_run_rules *rules);

#endif
