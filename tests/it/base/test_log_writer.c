/* A child process logs 3 MB while nobody reads. The test reads only when the child has finished. */
#include "proto/base/log_writer.h"

#include "proto/base/log.h"
#include "proto/base/log_queue.h"
#include "proto/base/mem.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#define LINES  600
#define WIDTH  5000 /* more than a pipe writes atomically */
#define HANG_S 120

static void log_lines(int count)
{
    for (int i = 0; i < count; i++)
        log_info("line", "%0*d", WIDTH, i);
}

/* Returns the child's pid in the parent, and 0 in the child, whose log goes to `fd`. */
static pid_t fork_logger(int fd)
{
    pid_t pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        alarm(HANG_S);
        (void)signal(SIGPIPE, SIG_IGN);
        (void)signal(SIGXFSZ, SIG_IGN);
        dup2(fd, STDERR_FILENO);
        log_setup(LOG_LEVEL_INFO, false);
        log_writer_start();
    }
    return pid;
}

static void check_exit(pid_t pid)
{
    int status;
    assert_int_equal(waitpid(pid, &status, 0), pid);
    assert_int_equal(status, 0);
}

/* Reads until `count` lines have arrived or are reported as dropped. Returns how many arrived. */
static long read_lines(FILE *file, long count)
{
    owned_mem char *line = NULL;
    size_t size = 0;
    long next = 0, dropped = 0;
    while (next < count) {
        assert_true(getline(&line, &size, file) > 0);
        const char *gap = strstr(line, " log_dropped lines=");
        if (gap) {
            long lines = strtol(strchr(gap, '=') + 1, NULL, 10);
            dropped += lines;
            next += lines;
            continue;
        }
        owned_mem char *expected = mem_printf(" info  line %0*ld\n", WIDTH, next++);
        assert_string_equal(strchr(line, ' '), expected);
    }
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): owned_mem frees the line */
    assert_int_equal(next, count);
    return count - dropped;
}

static void check_stall(int from, int to)
{
    int flags = fcntl(to, F_GETFL), status;
    pid_t pid = fork_logger(to);
    if (pid == 0) {
        log_lines(LINES);
        (void)raise(SIGSTOP);
        pause();
        _exit(1);
    }
    assert_int_equal(waitpid(pid, &status, WUNTRACED), pid);
    assert_true(WIFSTOPPED(status));
    assert_int_equal(fcntl(to, F_GETFL), flags); /* Other processes share them. */
    close(to);
    kill(pid, SIGCONT);
    FILE *file = fdopen(from, "r");
    assert_in_range(read_lines(file, LINES), LOG_QUEUE_BYTES / (WIDTH + 100), LINES - 1);
    kill(pid, SIGKILL);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    (void)fclose(file);
}

static void a_pipe_stalls(void **unused)
{
    (void)unused;
    const int flags[] = {0, O_NONBLOCK};
    for (size_t i = 0; i < countof(flags); i++) {
        int ends[2];
        assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
        assert_int_equal(fcntl(ends[1], F_SETFL, flags[i]), 0);
        check_stall(ends[0], ends[1]);
    }
}

static void a_socket_stalls(void **unused)
{
    (void)unused;
    int ends[2], bytes = 1 << 16;
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), 0);
    assert_int_equal(setsockopt(ends[1], SOL_SOCKET, SO_SNDBUF, &bytes, sizeof bytes), 0);
    check_stall(ends[0], ends[1]);
}

static void a_terminal_stalls(void **unused)
{
    (void)unused;
    struct termios mode;
    int master = posix_openpt(O_RDWR | O_NOCTTY | O_CLOEXEC);
    if (master < 0)
        skip();
    assert_int_equal(unlockpt(master), 0);
    int terminal = open(ptsname(master), O_RDWR | O_NOCTTY | O_CLOEXEC);
    assert_int_equal(tcgetattr(terminal, &mode), 0);
    cfmakeraw(&mode);
    assert_int_equal(tcsetattr(terminal, TCSANOW, &mode), 0);
    check_stall(master, terminal);
}

/* The limit on the size of files stands for a full disk, and cuts the second line. */
static void a_file_gets_its_lines_when_there_is_room(void **unused)
{
    (void)unused;
    FILE *file = tmpfile();
    pid_t pid = fork_logger(fileno(file));
    if (pid == 0) {
        struct rlimit usual;
        getrlimit(RLIMIT_FSIZE, &usual);
        setrlimit(RLIMIT_FSIZE, &(struct rlimit){WIDTH * 3 / 2, usual.rlim_max});
        log_lines(3);
        setrlimit(RLIMIT_FSIZE, &usual);
        while (lseek(STDERR_FILENO, 0, SEEK_CUR) < (off_t)3 * WIDTH)
            usleep(1000);
        log_writer_flush();
        _exit(0);
    }
    check_exit(pid);
    rewind(file);
    assert_int_equal(read_lines(file, 3), 3);
    (void)fclose(file);
}

static void a_reader_that_has_gone_does_not_prevent_the_exit(void **unused)
{
    (void)unused;
    int ends[2];
    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    close(ends[0]);
    pid_t pid = fork_logger(ends[1]);
    if (pid == 0) {
        log_lines(LINES);
        log_writer_flush();
        _exit(0);
    }
    close(ends[1]);
    check_exit(pid);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_pipe_stalls),
        cmocka_unit_test(a_socket_stalls),
        cmocka_unit_test(a_terminal_stalls),
        cmocka_unit_test(a_file_gets_its_lines_when_there_is_room),
        cmocka_unit_test(a_reader_that_has_gone_does_not_prevent_the_exit),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
