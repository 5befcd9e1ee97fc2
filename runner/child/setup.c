/* Sets up a child process between fork and exec. The child may share its parent's memory, so the
 * steps neither allocate nor lock. A failed step is sent to the parent through a close-on-exec
 * descriptor; end of file there means success. */
#include "runner/child/setup.h"

#include "proto/base/mem.h"
#include "runner/child/priority.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifndef CLOSE_RANGE_CLOEXEC
#define CLOSE_RANGE_CLOEXEC (1U << 2)
#endif

static const char *const step_names[] = {
    [SETUP_SESSION] = "new session",
    [SETUP_PARENT] = "tie to the parent",
    [SETUP_DESCRIPTORS] = "descriptors",
    [SETUP_FOLDER] = "enter the working folder",
    [SETUP_CGROUP] = "join the cgroup",
    [SETUP_OOM] = "set oom_score_adj",
    [SETUP_NICE] = "set the priority",
    [SETUP_LIMITS] = "set a limit",
    [SETUP_DONE] = "execute",
};

struct failure {
    int step;
    int code;
};

static int set_limit(int resource, uint64_t soft, uint64_t hard)
{
    struct rlimit limit = {.rlim_cur = soft, .rlim_max = hard};
    struct rlimit now;
    if (getrlimit((__rlimit_resource_t)resource, &now) == 0 && now.rlim_max < hard) {
        limit.rlim_max = now.rlim_max; /* only root may raise a hard limit */
        if (limit.rlim_cur > now.rlim_max)
            limit.rlim_cur = now.rlim_max;
    }
    return setrlimit((__rlimit_resource_t)resource, &limit);
}

static int set_limits(const struct child_limits *limits)
{
    uint64_t cpu_seconds = (limits->cpu_ms + 999) / 1000;
    if (set_limit(RLIMIT_CORE, 0, 0) != 0)
        return -1;
    if (cpu_seconds && set_limit(RLIMIT_CPU, cpu_seconds + 1, cpu_seconds + 2) != 0)
        return -1;
    if (limits->file_bytes && set_limit(RLIMIT_FSIZE, limits->file_bytes, limits->file_bytes) != 0)
        return -1;
    if (limits->processes && set_limit(RLIMIT_NPROC, limits->processes, limits->processes) != 0)
        return -1;
    if (limits->address_bytes &&
        set_limit(RLIMIT_AS, limits->address_bytes, limits->address_bytes) != 0)
        return -1;
    if (limits->descriptors && set_limit(RLIMIT_NOFILE, limits->descriptors, limits->descriptors))
        return -1;
    return 0;
}

static int move_descriptor(int from, int to)
{
    /* dup2() onto itself would leave close-on-exec set; `from` is parked above every target. */
    return dup2(from, to) == to ? 0 : -1;
}

/* Gives the descriptors their final numbers. All are first duplicated ("parked") above the highest
 * target, so that no move overwrites the source of another. */
static int set_descriptors(const struct child_setup *self)
{
    const struct child_spec *spec = self->spec;
    int in = fcntl(self->streams.in, F_DUPFD_CLOEXEC, self->first_free);
    int out = fcntl(self->streams.out, F_DUPFD_CLOEXEC, self->first_free);
    int err = fcntl(self->streams.err, F_DUPFD_CLOEXEC, self->first_free);
    if (in < 0 || out < 0 || err < 0)
        return -1;
    for (size_t i = 0; i < spec->fd_count; i++) {
        self->parked[i] = fcntl(spec->fds[i].from, F_DUPFD_CLOEXEC, self->first_free);
        if (self->parked[i] < 0)
            return -1;
    }
    /* Our descriptors are opened close-on-exec. This covers those that libraries opened. */
    (void)syscall(SYS_close_range, 3U, ~0U, CLOSE_RANGE_CLOEXEC);
    if (move_descriptor(in, 0) != 0 || move_descriptor(out, 1) != 0 || move_descriptor(err, 2) != 0)
        return -1;
    for (size_t i = 0; i < spec->fd_count; i++)
        if (move_descriptor(self->parked[i], spec->fds[i].to) != 0)
            return -1;
    return 0;
}

static int write_text(int fd, const char *text)
{
    ssize_t len = (ssize_t)strlen(text);
    return write(fd, text, (size_t)len) == len ? 0 : -1;
}

/* Sets oom_score_adj, and tolerates two failures. Without /proc, the kernel chooses its victim by
 * size alone. If the parent is not dumpable, the file belongs to root until the exec; the sandbox's
 * helper then sets the value itself. */
static int set_oom(const struct child_setup *self)
{
    int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return errno == ENOENT || errno == EACCES ? 0 : -1;
    int failed = write_text(fd, self->oom);
    close(fd);
    return failed;
}

static int tie_to_parent(const struct child_setup *self)
{
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0)
        return -1;
    if (getppid() == self->parent)
        return 0;
    errno = ESRCH; /* the parent died before prctl(), so no signal will come */
    return -1;
}

static void reset_signals(void)
{
    struct sigaction action = {.sa_handler = SIG_DFL};
    for (int signal = 1; signal < NSIG; signal++)
        (void)sigaction(signal, &action, NULL); /* fails for SIGKILL, SIGSTOP and libc's signals */
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
}

/* Raises the nice value to `at_least`. The node may run at a raised priority, which a child must
 * not inherit. */
static int set_nice(int at_least)
{
    int now = getpriority(PRIO_PROCESS, 0);
    int nice = now < at_least ? at_least : now;
    return nice == 0 && now == 0 ? 0 : priority_set(nice);
}

enum child_setup_step child_setup_run(const struct child_setup *self)
{
    const struct child_spec *spec = self->spec;
    reset_signals();
    if (setsid() < 0)
        return SETUP_SESSION;
    if (tie_to_parent(self) != 0)
        return SETUP_PARENT;
    if (spec->cgroup && spec->cgroup->procs_fd >= 0 && write_text(spec->cgroup->procs_fd, "0") != 0)
        return SETUP_CGROUP;
    if (set_descriptors(self) != 0)
        return SETUP_DESCRIPTORS;
    if (spec->oom_score_adj != 0 && set_oom(self) != 0)
        return SETUP_OOM;
    if (set_nice(spec->nice) != 0)
        return SETUP_NICE;
    if (chdir(spec->cwd ? spec->cwd : "/") != 0)
        return SETUP_FOLDER;
    return set_limits(&spec->limits) != 0 ? SETUP_LIMITS : SETUP_DONE;
}

void child_setup_fail(const struct child_setup *self, enum child_setup_step step)
{
    struct failure failure = {.step = (int)step, .code = errno};
    (void)!write(self->report_fd, &failure, sizeof failure);
    _exit(127);
}

static int find_first_free_fd(const struct child_spec *spec)
{
    int highest = 2;
    for (size_t i = 0; i < spec->fd_count; i++)
        if (spec->fds[i].to > highest)
            highest = spec->fds[i].to;
    return highest + 1;
}

void child_setup_init(struct child_setup *self, const struct child_spec *spec,
                      const struct spawn_streams *streams, pid_t parent)
{
    *self = (struct child_setup){.spec = spec,
                                 .streams = *streams,
                                 .report_fd = -1,
                                 .first_free = find_first_free_fd(spec),
                                 .parked = mem_new_array(spec->fd_count + 1, sizeof(int)),
                                 .parent = parent};
    snprintf(self->oom, sizeof self->oom, "%d", spec->oom_score_adj);
}

void child_setup_fini(struct child_setup *self) { free(self->parked); }

int child_setup_wait(int report_fd, const char *program, struct err *err)
{
    struct failure failure;
    ssize_t got;
    do {
        got = read(report_fd, &failure, sizeof failure);
    } while (got < 0 && errno == EINTR);
    if (got == 0)
        return 0;
    if (got != (ssize_t)sizeof failure)
        return err_set(err, ERR_IO, "start %s: no response from the child process: %m", program);
    errno = failure.code;
    enum err_code code =
        failure.step == SETUP_DONE && failure.code == ENOENT ? ERR_NOT_FOUND : ERR_IO;
    return err_set(err, code, "start %s: %s: %m", program, step_names[failure.step]);
}
