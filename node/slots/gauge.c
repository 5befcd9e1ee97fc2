#include "node/slots/gauge.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "proto/base/u64.h"

#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/sysinfo.h>

#define FILE_MAX  ((size_t)1 << 20)
#define AVAILABLE "\nMemAvailable:"

static unsigned count_cores(const struct quota *quota)
{
    cpu_set_t cpus;
    uint64_t milli = 1000;
    if (sched_getaffinity(0, sizeof cpus, &cpus) == 0)
        milli = (uint64_t)CPU_COUNT(&cpus) * 1000;
    if (quota->cpu.kind != CGROUP_NONE && quota->cpu.limit < milli)
        milli = quota->cpu.limit;
    return (unsigned)((milli + 999) / 1000);
}

void gauge_open(struct gauge *self)
{
    struct sysinfo info;
    *self = (struct gauge){0};
    quota_find(&self->quota);
    self->cores = count_cores(&self->quota);
    if (sysinfo(&info) == 0)
        self->memory_bytes = (uint64_t)info.totalram * info.mem_unit;
    if (self->quota.memory.kind != CGROUP_NONE && self->quota.memory.limit < self->memory_bytes)
        self->memory_bytes = self->quota.memory.limit;
}

uint64_t gauge_free_bytes(const struct gauge *self)
{
    owned_buf text = BUF_INIT;
    uint64_t left = quota_memory_left(&self->quota);
    if (file_read("/proc/meminfo", FILE_MAX, &text, NULL) != 0)
        return u64_min(left, self->memory_bytes);
    const char *line = strstr(buf_str(&text), AVAILABLE);
    uint64_t available = line ? strtoull(line + strlen(AVAILABLE), NULL, 10) * 1024 : 0;
    return u64_min(available, left);
}
