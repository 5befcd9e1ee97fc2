/* A library for LD_PRELOAD that stops a node in the middle of a sample of its jobs: after it has
 * read the clock, and before it checks their limits. That happens once, in the first sample after
 * the file $STOP_IN_SAMPLE_FILE was created. */
#include <fcntl.h>
#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

int openat64(int fd, const char *file, int oflag, ...)
{
    va_list arguments;
    va_start(arguments, oflag);
    mode_t mode = va_arg(arguments, mode_t);
    va_end(arguments);
    const char *request = getenv("STOP_IN_SAMPLE_FILE");
    if (request && strcmp(file, "/proc/uptime") == 0 && unlink(request) == 0)
        (void)raise(SIGSTOP);
    return (int)syscall(SYS_openat, fd, file, oflag, mode);
}
