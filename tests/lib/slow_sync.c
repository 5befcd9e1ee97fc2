/* A library for LD_PRELOAD that delays every sync of a file. The file named by $SLOW_SYNC_FILE has
 * the delay in ms, or -1 for a sync that waits until the file changes. See slow_disk.py. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#define POLL_US 50000

static long read_delay_ms(void)
{
    char text[32] = "";
    const char *path = getenv("SLOW_SYNC_FILE");
    FILE *file = path ? fopen(path, "re") : NULL;
    if (!file)
        return 0;
    long delay_ms = fgets(text, sizeof text, file) ? strtol(text, NULL, 10) : 0;
    (void)fclose(file);
    return delay_ms;
}

static int sync_slowly(long call, int fd)
{
    long delay_ms;
    while ((delay_ms = read_delay_ms()) < 0)
        usleep(POLL_US);
    if (delay_ms > 0)
        usleep((useconds_t)delay_ms * 1000);
    return (int)syscall(call, fd);
}

int fsync(int fd) { return sync_slowly(SYS_fsync, fd); }

int fdatasync(int fildes) { return sync_slowly(SYS_fdatasync, fildes); }

int syncfs(int fd) { return sync_slowly(SYS_syncfs, fd); }
