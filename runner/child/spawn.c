/* The child shares our memory until it executes (vfork), so that starting one costs the same from a
 * large node as from a small one: setup.h says what that means for what it runs before. Signals are
 * blocked around it: a handler of ours must not run in it.
 *
 * A failure before or of exec reaches the parent through a pipe that exec closes. */
#include "runner/child/spawn.h"

#include "proto/base/mem.h"
#include "runner/child/forkserver.h"
#include "runner/child/setup.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

static void __attribute__((noreturn)) child_main(const struct child_setup *setup)
{
    static char *const no_env[] = {NULL};
    const struct child_spec *spec = setup->spec;
    enum child_setup_step step = child_setup_run(setup);
    if (step == SETUP_DONE)
        execve(spec->argv[0], (char *const *)(uintptr_t)spec->argv,
               spec->envp ? (char *const *)(uintptr_t)spec->envp : no_env);
    child_setup_fail(setup, step);
}

/* Alone in its function: nothing of its frame may be kept in a register over vfork(). */
static __attribute__((noinline)) pid_t start(const struct child_setup *setup)
{
    pid_t pid = vfork();
    if (pid == 0)
        child_main(setup);
    return pid;
}

static pid_t start_without_signals(const struct child_setup *setup)
{
    sigset_t all;
    sigset_t before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    pid_t pid = start(setup);
    int code = errno;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    errno = code;
    return pid;
}

/* Waits until the child runs, and takes hold of it; else it is reaped. */
static int take(pid_t pid, int report_fd, const char *program, struct spawned *out, struct err *err)
{
    int failed = child_setup_wait(report_fd, program, err);
    int pidfd = failed ? -1 : (int)syscall(SYS_pidfd_open, pid, 0);
    if (!failed && pidfd < 0) {
        failed = err_set(err, ERR_IO, "pidfd_open: %m");
        kill(pid, SIGKILL);
    }
    if (failed) {
        while (waitpid(pid, NULL, 0) < 0 && errno == EINTR)
            continue;
        return failed;
    }
    *out = (struct spawned){.pid = pid, .pidfd = pidfd};
    return 0;
}

int spawn_start(const struct child_spec *spec, const struct spawn_streams *streams,
                struct spawned *out, struct err *err)
{
    int report[2];
    if (pipe2(report, O_CLOEXEC) != 0)
        return err_set(err, ERR_IO, "pipe: %m");
    owned_fd int report_in = report[0];
    owned_fd int report_out = report[1];
    __attribute__((cleanup(child_setup_fini))) struct child_setup setup;
    child_setup_init(&setup, spec, streams, getpid());
    /* The report must not sit on a number that the child's descriptors go to. */
    setup.report_fd = fcntl(report_out, F_DUPFD_CLOEXEC, setup.first_free);
    owned_fd int report_high = setup.report_fd;
    if (report_high < 0)
        return err_set(err, ERR_IO, "pipe: %m");
    mem_close_at(&report_out);

    pid_t pid = forkserver_start(&setup);
    if (pid < 0)
        pid = start_without_signals(&setup);
    if (pid < 0)
        return err_set(err, ERR_IO, "start %s: %m", spec->argv[0]);
    mem_close_at(&report_high);
    return take(pid, report_in, spec->argv[0], out, err);
}
