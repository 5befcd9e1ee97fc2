/* A library for LD_PRELOAD that delays every sync of a file. The file named by $SLOW_SYNC_FILE has
 * the delay in ms, or -1 for a sync that waits until the file changes. See slow_disk.py.
 *
 * With $SLOW_SYNC_GUARDS_LOOP, a sync in a node's event loop is recorded on stderr, and aborts the
 * node, which fails its test. The loop runs from "node_ready" until the node is dismantled. */
#include <dlfcn.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

#define POLL_US 50000

struct event_base;
int event_base_dispatch(struct event_base *base);

static _Atomic pid_t loop_thread; /* 0 outside the loop; a forked child has another id */

int event_base_dispatch(struct event_base *base)
{
    int (*dispatch)(struct event_base *);
    *(void **)&dispatch = dlsym(RTLD_NEXT, "event_base_dispatch");
    loop_thread = getenv("SLOW_SYNC_GUARDS_LOOP") ? gettid() : 0;
    int rc = dispatch(base);
    loop_thread = 0;
    return rc;
}

static void abort_for_sync(int fd)
{
    char link[32], path[PATH_MAX] = "";
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    (void)!readlink(link, path, sizeof path - 1);
    (void)fprintf(stderr, "slow_sync: the event loop syncs %s\n", path);
    abort();
}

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
    if (gettid() == loop_thread)
        abort_for_sync(fd);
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
