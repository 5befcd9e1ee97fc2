/* quota: reads the CPU and memory limits that control groups put on the node itself, for example in
 * a container or a systemd service. Among the node's group and its ancestors, the lowest limit
 * counts. */
#ifndef RUNNER_CHILD_QUOTA_H
#define RUNNER_CHILD_QUOTA_H

#include "runner/child/cgroup.h"

#include <stdint.h>

struct quota_group {
    enum cgroup_kind kind; /* CGROUP_NONE: no limit */
    char folder[448];
    uint64_t limit;
};

struct quota {
    struct quota_group cpu;    /* limit: thousandths of a core */
    struct quota_group memory; /* limit: bytes */
};

/* Reads the current limits. Never fails: an unreadable limit counts as no limit. */
void quota_find(struct quota *out);

/* Returns the bytes that the group may still allocate, counting inactive page cache as free.
 * Returns UINT64_MAX if there is no limit. */
uint64_t quota_memory_left(const struct quota *self);

#endif
