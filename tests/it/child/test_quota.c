/* Limits of control groups that the test makes for itself, as a container or a service has them. */
#include "proto/base/mem.h"
#include "runner/child/cgroup_files.h"
#include "runner/child/quota.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define MIB (UINT64_C(1) << 20)

static int write_to(const char *folder, const char *name, const char *text)
{
    owned_mem char *path = mem_printf("%s/%s", folder, name);
    owned_fd int fd = open(path, O_WRONLY | O_CLOEXEC);
    ssize_t len = (ssize_t)strlen(text);
    return fd >= 0 && write(fd, text, (size_t)len) == len ? 0 : -1;
}

/* Makes a group with a limit, and one below it that has none. Returns owned, the lower one; NULL
 * where that cannot be done here. */
static char *make_groups(const char *controller, const char *name, const char *limit)
{
    char mount[192];
    if (!cgroup_find_mount("cgroup", controller, mount, sizeof mount))
        return NULL;
    owned_mem char *upper = mem_printf("%s/testmesh-quota-%d", mount, (int)getpid());
    char *lower = mem_printf("%s/inner", upper);
    if (mkdir(upper, 0755) == 0 && mkdir(lower, 0755) == 0 && write_to(upper, name, limit) == 0)
        return lower;
    rmdir(lower);
    rmdir(upper);
    free(lower);
    return NULL;
}

static void remove_groups(char *lower)
{
    if (!lower)
        return;
    rmdir(lower);
    *strrchr(lower, '/') = '\0';
    assert_int_equal(rmdir(lower), 0);
    free(lower);
}

/* In a process that is in the group; returns 0 when the limits are found. */
static int look_from_within(const char *memory, const char *cpu)
{
    struct quota quota;
    if (write_to(memory, "cgroup.procs", "0") || (cpu && write_to(cpu, "cgroup.procs", "0")))
        return 1;
    quota_find(&quota);
    if (quota.memory.kind != CGROUP_V1 || quota.memory.limit != 512 * MIB)
        return 2;
    uint64_t left = quota_memory_left(&quota);
    if (left > 512 * MIB || left < 400 * MIB)
        return 3;
    if (cpu && (quota.cpu.kind != CGROUP_V1 || quota.cpu.limit != 1500))
        return 4;
    return 0;
}

static void the_tightest_limit_counts(void **unused)
{
    (void)unused;
    char *memory = make_groups("memory", "memory.limit_in_bytes", "536870912");
    if (!memory)
        skip(); /* no version 1, or not root */
    char *cpu = make_groups("cpu", "cpu.cfs_quota_us", "150000");
    pid_t pid = fork();
    if (pid == 0)
        _exit(look_from_within(memory, cpu));
    int status = 0;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    remove_groups(memory);
    remove_groups(cpu);
    assert_true(WIFEXITED(status));
    assert_int_equal(WEXITSTATUS(status), 0);
}

static void without_limits_there_are_none(void **unused)
{
    (void)unused;
    struct quota quota = {.memory = {.kind = CGROUP_NONE}};
    assert_true(quota_memory_left(&quota) == UINT64_MAX);
    quota_find(&quota);
    assert_true(quota.cpu.kind == CGROUP_NONE || quota.cpu.limit > 0);
    assert_true(quota.memory.kind == CGROUP_NONE || quota.memory.limit > 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_tightest_limit_counts),
        cmocka_unit_test(without_limits_there_are_none),
    };
    return cmocka_run_group_tests_name("quota", tests, NULL, NULL);
}
