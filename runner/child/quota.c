/* Reads the CPU and memory limits of this process from the files of cgroup version 1 or 2. */
#include "runner/child/quota.h"

#include "proto/base/mem.h"
#include "runner/child/cgroup_files.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define NO_LIMIT (UINT64_C(1) << 60) /* version 1 writes "none" as a number near 2^63 */

/* Returns the limit of one group, or 0 if it has none. CPU is in thousandths of a core, and memory
 * in bytes. */
typedef uint64_t limit_fn(enum cgroup_kind kind, const char *folder);

static uint64_t read_cpu_limit(enum cgroup_kind kind, const char *folder)
{
    owned_buf text = BUF_INIT;
    long long quota_us = 0;
    long long period_us = 0;
    if (cgroup_read(folder, kind == CGROUP_V1 ? "cpu.cfs_quota_us" : "cpu.max", &text) != 0)
        return 0;
    char *end;
    quota_us = strtoll(buf_str(&text), &end, 10); /* "max" is 0 */
    period_us = kind == CGROUP_V1 ? (long long)cgroup_read_number(folder, "cpu.cfs_period_us")
                                  : strtoll(end, NULL, 10);
    return quota_us > 0 && period_us > 0 ? (uint64_t)quota_us * 1000 / (uint64_t)period_us : 0;
}

static uint64_t read_memory_limit(enum cgroup_kind kind, const char *folder)
{
    uint64_t limit =
        cgroup_read_number(folder, kind == CGROUP_V1 ? "memory.limit_in_bytes" : "memory.max");
    return limit < NO_LIMIT ? limit : 0;
}

/* Finds the lowest limit on the way from this process's group up to the root of the mount. */
static void find_tightest(const char *controller, limit_fn *read_limit, struct quota_group *out)
{
    char mount[192];
    char path[256] = "";
    enum cgroup_kind kind = CGROUP_V1;
    *out = (struct quota_group){.kind = CGROUP_NONE};
    if (!cgroup_find_mount("cgroup", controller, mount, sizeof mount)) {
        kind = CGROUP_V2;
        if (!cgroup_find_mount("cgroup2", NULL, mount, sizeof mount))
            return;
    }
    (void)cgroup_find_path(kind == CGROUP_V1 ? controller : "", path, sizeof path);
    for (char *end = path + strlen(path); end; end = strrchr(path, '/')) {
        *end = '\0';
        char folder[sizeof out->folder];
        snprintf(folder, sizeof folder, "%s%s", mount, path);
        uint64_t limit = read_limit(kind, folder);
        if (limit == 0 || (out->kind != CGROUP_NONE && limit >= out->limit))
            continue;
        out->kind = kind;
        out->limit = limit;
        memcpy(out->folder, folder, sizeof folder);
    }
}

void quota_find(struct quota *out)
{
    find_tightest("cpu", read_cpu_limit, &out->cpu);
    find_tightest("memory", read_memory_limit, &out->memory);
}

uint64_t quota_memory_left(const struct quota *self)
{
    const struct quota_group *group = &self->memory;
    if (group->kind == CGROUP_NONE)
        return UINT64_MAX;
    bool is_v1 = group->kind == CGROUP_V1;
    uint64_t used =
        cgroup_read_number(group->folder, is_v1 ? "memory.usage_in_bytes" : "memory.current");
    uint64_t files = cgroup_read_keyed(group->folder, "memory.stat",
                                       is_v1 ? "total_inactive_file" : "inactive_file");
    used -= files < used ? files : used;
    return used < group->limit ? group->limit - used : 0;
}
