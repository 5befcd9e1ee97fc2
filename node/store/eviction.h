/* eviction: chooses the files to evict when disk space is needed, and the evaluations that expire.
 * Pure: the callers (node/space/space.c, expire.c) measure the candidates and delete the chosen
 * ones. */
#ifndef NODE_STORE_EVICTION_H
#define NODE_STORE_EVICTION_H

#include <stddef.h>
#include <stdint.h>

/* The value of an item. Lower ranks are evicted first. */
enum eviction_rank {
    EVICTION_REBUILDABLE, /* unpacked projects (trees) and byte code: rebuilt locally */
    EVICTION_FINISHED,    /* files of finished evaluations */
    EVICTION_INSTALLED,   /* environments, which are rebuilt from the network */
    EVICTION_LATEST,      /* sources of each name's latest evaluation; environments used today */
    EVICTION_NEVER,       /* needed by an unfinished evaluation, an assignment or a class */
    EVICTION_RANKS
};

enum eviction_group { EVICTION_TREES, EVICTION_FILES, EVICTION_ENVIRONMENTS, EVICTION_GROUPS };

/* A candidate for eviction: a tree, a stored file or an environment. */
struct eviction_item {
    enum eviction_group group;
    enum eviction_rank use;
    uint64_t bytes; /* its size on the disk */
    int64_t used_s; /* Unix time of its last use or its creation */
    bool is_chosen; /* set by eviction_choose(): the item is to be deleted */
};

struct eviction_rules {
    uint64_t missing_bytes; /* the disk space to free */
    /* The part of it without which the node refuses work. If less can be freed in total, only
     * rebuildable items are evicted for `missing_bytes`. */
    uint64_t enough_bytes;
    /* Files cannot be rebuilt, so they are evicted for `missing_bytes` only if together they free
     * at least this much, or if `enough_bytes` takes them. */
    uint64_t worthwhile_bytes;
    /* The limit of each group, not counting files that are still needed; 0: no limit. */
    uint64_t max_bytes[EVICTION_GROUPS];
    int64_t cutoff_s;   /* files last used before this Unix time expire; 0: none do */
    bool expires_trees; /* `cutoff_s` applies to trees, too */
};

/* Sets `is_chosen` for items that have expired or exceed their group's limit, and then for further
 * items until `missing_bytes` is reached. Lower ranks come first, and within a rank the least
 * recently used. Sorts the pointers. Returns the total size of the chosen items. */
uint64_t eviction_choose(struct eviction_item **items, size_t count,
                         const struct eviction_rules *rules);

/* An evaluation, as a candidate for expiry. */
struct eviction_eval {
    const char *name; /* borrowed */
    uint64_t created_ms;
    uint64_t order_ms; /* among evaluations of one name, the latest has the largest value */
    uint64_t bytes;    /* the size of its document */
    bool is_open;      /* it has not finished */
    bool is_latest;    /* filled by eviction_mark_latest() */
    bool is_chosen;    /* filled by eviction_choose_evals() */
};

/* Marks the latest evaluation of each name. */
void eviction_mark_latest(struct eviction_eval *runs, size_t count);

struct eviction_eval_rules {
    uint64_t cutoff_ms; /* evaluations submitted before this time expire; 0: none do */
    uint64_t max_bytes; /* the limit for all documents together; 0: no limit */
};

/* Sets `is_chosen` for evaluations that are too old, and then for others until the rest fit the
 * limit: the oldest first, but the latest of each name last. Unfinished evaluations are never
 * chosen. Returns the number chosen. */
size_t eviction_choose_evals(struct eviction_eval *runs, size_t count,
                             const struct eviction_eval_rules *rules);

#endif
