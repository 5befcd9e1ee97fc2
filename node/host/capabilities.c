/* capabilities: determines what this node announces to its peers (slots, Pythons, compilers,
 * services, free disk space), and sums up the announcements of all members. A member counts while
 * its state is alive or suspect. */
#include "node/host/host_inner.h"

#include "proto/base/mem.h"
#include "runner/languages/languages.h"

#include <stdlib.h>
#include <sys/statvfs.h>

static uint8_t get_architecture(void)
{
#if defined(__x86_64__)
    return WIRE_X86_64;
#elif defined(__aarch64__)
    return WIRE_AARCH64;
#else
    return WIRE_OTHER_ARCHITECTURE;
#endif
}

/* Returns the version as one number: 1.2.3 becomes 1002003. */
static uint32_t get_release_number(void)
{
    uint32_t release = 0;
    char *end;
    for (const char *part = TESTMESH_VERSION; part; part = *end == '.' ? end + 1 : NULL)
        release = release * 1000 + (uint32_t)strtoul(part, &end, 10);
    return release;
}

/* Returns the free space in MiB, at least 1; 0 means unknown. */
uint32_t host_measure_disk(const struct host *self)
{
    struct statvfs disk;
    if (statvfs(self->config.data, &disk) || disk.f_blocks == 0)
        return 0;
    uint64_t mib = (uint64_t)disk.f_bavail * disk.f_frsize >> 20;
    return mib == 0 ? 1 : mib > UINT32_MAX ? UINT32_MAX : (uint32_t)mib;
}

struct wire_caps host_own_caps(const struct host *self)
{
    struct wire_caps caps = {.slots = (uint16_t)self->config.slots,
                             .architecture = get_architecture(),
                             .tier = (uint8_t)self->config.executor.tier,
                             .release = get_release_number(),
                             .hosts = self->digests.hosts,
                             .tokens = self->digests.tokens,
                             .free_mib = host_measure_disk(self)};
    if (!self->config.executor.prepare) /* an executor that runs nothing */
        return caps;
    caps.services = prepare_host_services(self->config.executor.prepare);
    size_t count;
    const struct python *pythons = prepare_host_pythons(self->config.executor.prepare, &count);
    for (size_t i = 0; i < count; i++) {
        uint8_t minor = doc_python_minor(pythons[i].version);
        caps.pythons |= UINT64_C(1) << minor;
        caps.python = i == 0 ? minor : caps.python;
    }
    const struct language *languages = language_all(&count);
    for (size_t i = 0; i < count; i++)
        if (language_is_installed(&languages[i]))
            caps.compilers |= 1u << i;
    return caps;
}

uint64_t host_module_timeout_ms(const struct host *self)
{
    return self->config.executor.limits.wall_ms;
}

void host_list_pythons(const struct host *self, struct opt_list *out)
{
    const struct swim *swim = host_members(self);
    /* Ranks the minor versions. Being one node's default outweighs being installed on any number of
     * nodes. */
    uint64_t votes[DOC_PYTHON_MINORS] = {0};
    for (size_t i = 0; i < swim_count(swim); i++) {
        struct swim_view view;
        swim_at(swim, i, &view);
        const struct wire_caps *caps = &view.member.caps;
        if (view.member.st > WIRE_STATE_SUSPECT || !view.is_compatible)
            continue;
        /* A node that takes no work counts only if no other has a Python. */
        unsigned weight = view.member.flags & WIRE_FLAG_DRAINING || caps->slots == 0 ? 0 : 16;
        for (unsigned minor = 1; minor < DOC_PYTHON_MINORS; minor++)
            if (caps->pythons >> minor & 1)
                votes[minor] += UINT64_C(1) << (weight + (minor == caps->python ? 32 : 0));
    }
    for (;;) {
        unsigned best = 0; /* the newest version wins a tie */
        for (unsigned minor = 1; minor < DOC_PYTHON_MINORS; minor++)
            best = votes[minor] > 0 && votes[minor] >= votes[best] ? minor : best;
        if (best == 0)
            return;
        owned_mem char *version = mem_printf("3.%u", best);
        opt_list_add(out, version);
        votes[best] = 0;
    }
}

struct mesh_backlog host_backlog(const struct host *self) { return mesh_backlog(self->mesh); }

/* Counts the full nodes: the members that are not mere workers. */
size_t host_count_full(const struct host *self)
{
    const struct swim *swim = host_members(self);
    size_t count = 0;
    for (size_t i = 0; i < swim_count(swim); i++) {
        struct swim_view view;
        swim_at(swim, i, &view);
        count += view.member.st <= WIRE_STATE_SUSPECT && view.is_compatible &&
                 !wire_member_is_worker(&view.member);
    }
    return count;
}

const char *host_upgrade_advice(const struct host *self)
{
    const struct swim *swim = host_members(self);
    for (size_t i = 0; i < swim_count(swim); i++) {
        struct swim_view view;
        swim_at(swim, i, &view);
        if (view.member.st <= WIRE_STATE_SUSPECT && !view.is_compatible)
            return HOST_UPGRADE_ADVICE;
    }
    return NULL;
}

uint32_t host_find_services(const struct host *self)
{
    const struct swim *swim = host_members(self);
    uint32_t services = 0;
    for (size_t i = 0; i < swim_count(swim); i++) {
        struct swim_view view;
        swim_at(swim, i, &view);
        if (view.member.st <= WIRE_STATE_SUSPECT && view.is_compatible)
            services |= view.member.caps.services;
    }
    return services;
}

uint32_t host_count_runners(const struct host *self)
{
    const struct swim *swim = host_members(self);
    uint32_t count = 0;
    for (size_t i = 0; i < swim_count(swim); i++) {
        struct swim_view view;
        swim_at(swim, i, &view);
        count += view.member.st <= WIRE_STATE_SUSPECT && view.is_compatible &&
                 view.member.caps.slots > 0 && !(view.member.flags & WIRE_FLAG_DRAINING);
    }
    return count;
}
