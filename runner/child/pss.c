/* Sums the proportional set sizes (PSS) of a process tree from /proc. Reading them can block for
 * seconds, so a detached thread does it, and the caller polls the sum. */
#include "runner/child/pss.h"

#include "proto/base/mem.h"
#include "runner/child/tree.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

struct pss {
    pid_t *pids;
    size_t count;
    _Atomic uint64_t bytes;
    _Atomic enum pss_state state;
    atomic_int refcount; /* the caller and the thread; the last one frees */
};

static void drop_reference(struct pss *self)
{
    if (atomic_fetch_sub(&self->refcount, 1) > 1)
        return;
    free(self->pids);
    free(self);
}

/* Adds one process to the sum, and returns false if its PSS is unavailable. A process that has
 * ended since it was listed counts as zero. */
static bool add_process(struct pss *self, pid_t id)
{
    char path[64];
    char text[2048];
    snprintf(path, sizeof path, "/proc/%d/smaps_rollup", (int)id);
    errno = 0;
    owned_fd int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t got = fd < 0 ? -1 : read(fd, text, sizeof text - 1);
    if (got <= 0)
        return errno != EACCES && errno != EPERM && access("/proc/self/smaps_rollup", F_OK) == 0;
    text[got] = '\0';
    const char *line = strstr(text, "\nPss:");
    if (line)
        self->bytes += strtoull(line + strlen("\nPss:"), NULL, 10) * 1024;
    return line != NULL;
}

static void *measure_processes(void *arg)
{
    struct pss *self = arg;
    bool is_known = true;
    for (size_t i = 0; is_known && i < self->count && self->refcount > 1; i++)
        is_known = add_process(self, self->pids[i]);
    self->state = is_known ? PSS_DONE : PSS_UNKNOWN;
    drop_reference(self);
    return NULL;
}

struct pss *pss_start(pid_t root)
{
    struct pss *self = mem_new_array(1, sizeof *self);
    self->pids = tree_list(root, &self->count);
    atomic_init(&self->bytes, 0);
    atomic_init(&self->state, PSS_RUNNING);
    atomic_init(&self->refcount, 2);

    /* The new thread inherits a full signal mask, so signals keep going to the caller. */
    sigset_t all, before;
    pthread_t thread;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    if (pthread_create(&thread, NULL, measure_processes, self) == 0) {
        pthread_detach(thread);
    } else {
        self->state = PSS_UNKNOWN;
        self->refcount = 1;
    }
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return self;
}

enum pss_state pss_poll(const struct pss *self, uint64_t *bytes)
{
    enum pss_state state = self->state; /* read first, so that the sum is at least as new */
    *bytes = self->bytes;
    return state;
}

void pss_drop(struct pss **self)
{
    if (*self)
        drop_reference(*self);
    *self = NULL;
}
