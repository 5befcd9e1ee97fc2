/* Sets the nice values of processes and of their sessions (the kernel's autogroups). */
#include "runner/child/priority.h"

#include "proto/base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

/* Formats a nice value, "-20" to "19", without a terminating NUL. Returns the length. */
static size_t write_number(int number, char *out)
{
    size_t len = 0;
    unsigned size = (unsigned)(number < 0 ? -number : number);
    if (number < 0)
        out[len++] = '-';
    if (size >= 10)
        out[len++] = (char)('0' + size / 10);
    out[len++] = (char)('0' + size % 10);
    return len;
}

/* Returns false if the kernel's rate limit refused the write. Other errors are ignored. */
static bool write_autogroup(const char *path, int nice)
{
    owned_fd int fd = open(path, O_WRONLY | O_CLOEXEC);
    char text[4];
    return fd < 0 || write(fd, text, write_number(nice, text)) >= 0 || errno != EAGAIN;
}

int priority_set(int nice)
{
    if (setpriority(PRIO_PROCESS, 0, nice) != 0)
        return -1;
    if (getsid(0) == getpid())
        (void)write_autogroup("/proc/self/autogroup", nice);
    return 0;
}

bool priority_set_session(pid_t pid, int nice)
{
    owned_mem char *path = mem_printf("/proc/%d/autogroup", (int)pid);
    return write_autogroup(path, nice);
}
