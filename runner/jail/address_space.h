/* address_space: computes the resource limits that bound a job's process when no memory cgroup is
 * available.
 *
 * Each thread reserves a stack and may reserve a malloc arena, and touches little of either. The
 * limits therefore allow for these reservations. They only refuse large requests; the node measures
 * the memory that is really in use. Does not allocate. */
#ifndef RUNNER_JAIL_ADDRESS_SPACE_H
#define RUNNER_JAIL_ADDRESS_SPACE_H

#include <stdint.h>
#include <sys/resource.h>

struct address_space {
    uint64_t data_bytes; /* RLIMIT_DATA: private writable mappings, which include thread stacks */
    uint64_t all_bytes;  /* RLIMIT_AS: also mappings that are only reserved, such as arenas */
};

/* Returns zeros, which mean no limit, if `memory_bytes` is 0. */
static inline struct address_space address_space_for(uint64_t memory_bytes, uint64_t threads)
{
    const uint64_t arena_bytes = UINT64_C(64) << 20;
    uint64_t stack_bytes = UINT64_C(8) << 20;
    struct rlimit stack; /* glibc gives each thread a stack of this size, unless it is infinite */
    if (getrlimit(RLIMIT_STACK, &stack) == 0 && stack.rlim_cur <= UINT32_MAX)
        stack_bytes = stack.rlim_cur;
    if (memory_bytes == 0)
        return (struct address_space){0, 0};
    uint64_t data_bytes = memory_bytes + threads * stack_bytes;
    return (struct address_space){data_bytes, data_bytes + threads * arena_bytes};
}

#endif
