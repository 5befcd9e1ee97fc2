/* Both ends of the fork server, which starts helper processes without the cost of an exec.
 *
 * The node sends one message for each helper: a struct request, followed by the arguments,
 * environment and working folder as NUL-terminated strings, with the descriptors attached. The
 * server forks and replies with the pid. Both ends are the same program, so the struct needs no
 * encoding. */
#include "runner/child/forkserver.h"

#include "proto/base/buf.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define SERVER_FD     3 /* the connection, in the server */
#define FDS_MAX       64
#define REQUEST_MAX   ((size_t)128 << 10)
#define REPLY_TIMEOUT ((struct timeval){.tv_sec = 10})

enum { FD_REPORT, FD_IN, FD_OUT, FD_ERR, FD_CGROUP, FD_EXTRA };

struct request {
    struct child_limits limits;
    int nice;
    int oom_score_adj;
    pid_t parent;
    bool has_cgroup;
    bool has_cwd;
    size_t argc;
    size_t envc;
    size_t fd_count;
    int targets[FDS_MAX - FD_EXTRA];
};

static struct {
    char *program; /* NULL unless the server is open */
    struct spawned process;
    int fd;
    bool is_ready;
} server = {.process = {.pidfd = -1}, .fd = -1};

/* ---- the side of the node -------------------------------------------------------------------- */

static void start_server(void)
{
    int pair[2];
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) != 0)
        return;
    owned_fd int node_end = pair[0];
    owned_fd int server_end = pair[1];
    owned_fd int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    const char *const argv[] = {server.program, "--helper", FORKSERVER_NAME, NULL};
    const struct child_fd fds[] = {{.from = server_end, .to = SERVER_FD}};
    const struct child_spec spec = {
        .argv = argv, .fds = fds, .fd_count = countof(fds), .nice = CHILD_NICE_OURS};
    const struct spawn_streams streams = {.in = null, .out = null, .err = STDERR_FILENO};
    struct err err = ERR_INIT;
    if (null < 0 || spawn_start(&spec, &streams, &server.process, &err) != 0) {
        log_warn("forkserver_failed", "%s", err.text);
        return;
    }
    (void)setsockopt(node_end, SOL_SOCKET, SO_RCVTIMEO, &REPLY_TIMEOUT, sizeof REPLY_TIMEOUT);
    server.fd = steal_fd(&node_end);
    server.is_ready = false;
}

static void stop_server(void)
{
    mem_close_at(&server.fd);
    if (server.process.pidfd < 0)
        return;
    kill(server.process.pid, SIGKILL);
    while (waitpid(server.process.pid, NULL, 0) < 0 && errno == EINTR)
        continue;
    mem_close_at(&server.process.pidfd);
}

void forkserver_open(const char *program)
{
    server.program = mem_strdup(program);
    start_server();
}

void forkserver_close(void)
{
    stop_server();
    free(steal_ptr(&server.program));
}

static bool is_helper(const struct child_spec *spec)
{
    const char *const *argv = spec->argv;
    return (strcmp(argv[0], server.program) == 0 || strcmp(argv[0], "/proc/self/exe") == 0) &&
           argv[1] && strcmp(argv[1], "--helper") == 0 && argv[2] &&
           strcmp(argv[2], FORKSERVER_NAME) != 0;
}

static bool is_ready(void)
{
    char byte;
    if (!server.is_ready)
        server.is_ready = recv(server.fd, &byte, sizeof byte, MSG_DONTWAIT) == sizeof byte;
    return server.is_ready;
}

static size_t append_strings(struct buf *out, const char *const *texts)
{
    size_t count = 0;
    for (; texts && texts[count]; count++)
        buf_append(out, texts[count], strlen(texts[count]) + 1);
    return count;
}

static void encode_request(const struct child_setup *setup, struct buf *out)
{
    const struct child_spec *spec = setup->spec;
    struct request request = {.limits = spec->limits,
                              .nice = spec->nice,
                              .oom_score_adj = spec->oom_score_adj,
                              .parent = setup->parent,
                              .has_cgroup = spec->cgroup && spec->cgroup->procs_fd >= 0,
                              .has_cwd = spec->cwd != NULL,
                              .fd_count = spec->fd_count};
    for (size_t i = 0; i < spec->fd_count; i++)
        request.targets[i] = spec->fds[i].to;
    buf_append(out, &request, sizeof request);
    request.argc = append_strings(out, spec->argv);
    request.envc = append_strings(out, spec->envp);
    append_strings(out, (const char *const[]){spec->cwd, NULL});
    memcpy(out->data, &request, sizeof request);
}

/* Lists the descriptors to send, and returns their number. Without a control group, standard input
 * fills the position FD_CGROUP. */
static size_t list_fds(const struct child_setup *setup, int *fds)
{
    const struct child_spec *spec = setup->spec;
    fds[FD_REPORT] = setup->report_fd;
    fds[FD_IN] = setup->streams.in;
    fds[FD_OUT] = setup->streams.out;
    fds[FD_ERR] = setup->streams.err;
    fds[FD_CGROUP] =
        spec->cgroup && spec->cgroup->procs_fd >= 0 ? spec->cgroup->procs_fd : setup->streams.in;
    for (size_t i = 0; i < spec->fd_count; i++)
        fds[FD_EXTRA + i] = spec->fds[i].from;
    return FD_EXTRA + spec->fd_count;
}

union fds_message {
    struct cmsghdr header;
    char buffer[CMSG_SPACE(FDS_MAX * sizeof(int))];
};

static bool send_request(const struct buf *request, const int *fds, size_t fd_count)
{
    union fds_message control = {0};
    struct iovec bytes = {.iov_base = request->data, .iov_len = request->len};
    struct msghdr message = {.msg_iov = &bytes,
                             .msg_iovlen = 1,
                             .msg_control = &control,
                             .msg_controllen = CMSG_SPACE(fd_count * sizeof *fds)};
    struct cmsghdr *header = CMSG_FIRSTHDR(&message);
    header->cmsg_level = SOL_SOCKET;
    header->cmsg_type = SCM_RIGHTS;
    header->cmsg_len = CMSG_LEN(fd_count * sizeof *fds);
    memcpy(CMSG_DATA(header), fds, fd_count * sizeof *fds);
    return sendmsg(server.fd, &message, MSG_NOSIGNAL) == (ssize_t)request->len;
}

static pid_t receive_pid(void)
{
    pid_t pid = -1;
    ssize_t got;
    do {
        got = recv(server.fd, &pid, sizeof pid, 0);
    } while (got < 0 && errno == EINTR);
    return got == sizeof pid ? pid : -1;
}

pid_t forkserver_start(const struct child_setup *setup)
{
    if (!server.program || !is_helper(setup->spec) ||
        setup->spec->fd_count > FDS_MAX - (size_t)FD_EXTRA)
        return -1;
    if (server.fd >= 0 && !is_ready())
        return -1;
    owned_buf request = BUF_INIT;
    int fds[FDS_MAX];
    encode_request(setup, &request);
    if (request.len > REQUEST_MAX)
        return -1;
    pid_t pid = -1;
    if (server.fd >= 0 && send_request(&request, fds, list_fds(setup, fds)))
        pid = receive_pid();
    if (pid < 0) {
        log_warn("forkserver_ended", "helpers start more slowly until a new fork server is ready");
        stop_server();
        start_server();
    }
    return pid;
}

/* ---- the side of the server ------------------------------------------------------------------ */

/* A decoded request, in the form that child_setup_run() takes. Its strings point into the message.
 */
struct received {
    struct request request;
    struct child_spec spec;
    struct cgroup cgroup;
    struct child_fd fds[FDS_MAX];
    struct spawn_streams streams;
    char **argv;
    char **envp;
    int passed[FDS_MAX];
    size_t passed_count;
};

static char **read_strings(char **at, size_t count)
{
    char **texts = mem_new_array(count + 1, sizeof *texts);
    for (size_t i = 0; i < count; i++) {
        texts[i] = *at;
        *at += strlen(*at) + 1;
    }
    return texts;
}

static void decode_request(struct received *self, char *bytes)
{
    memcpy(&self->request, bytes, sizeof self->request);
    const struct request *request = &self->request;
    char *at = bytes + sizeof *request;
    self->argv = read_strings(&at, request->argc);
    self->envp = read_strings(&at, request->envc);
    self->streams = (struct spawn_streams){
        .in = self->passed[FD_IN], .out = self->passed[FD_OUT], .err = self->passed[FD_ERR]};
    self->cgroup = (struct cgroup){.procs_fd = self->passed[FD_CGROUP]};
    for (size_t i = 0; i < request->fd_count; i++)
        self->fds[i] =
            (struct child_fd){.from = self->passed[FD_EXTRA + i], .to = request->targets[i]};
    self->spec = (struct child_spec){.argv = (const char *const *)self->argv,
                                     .envp = (const char *const *)self->envp,
                                     .cwd = request->has_cwd ? at : NULL,
                                     .fds = self->fds,
                                     .fd_count = request->fd_count,
                                     .limits = request->limits,
                                     .nice = request->nice,
                                     .oom_score_adj = request->oom_score_adj,
                                     .cgroup = request->has_cgroup ? &self->cgroup : NULL};
}

/* Closes the descriptors that an exec would close. These include report_fd, whose closing tells the
 * node that the helper has started. */
static void close_like_exec(int first_free)
{
    for (int fd = STDERR_FILENO + 1; fd < first_free; fd++)
        if (fcntl(fd, F_GETFD) & FD_CLOEXEC)
            close(fd);
    (void)syscall(SYS_close_range, (unsigned)first_free, ~0U, 0U);
}

static void set_up_helper(struct received *self)
{
    struct child_setup setup;
    child_setup_init(&setup, &self->spec, &self->streams, self->request.parent);
    setup.report_fd = fcntl(self->passed[FD_REPORT], F_DUPFD_CLOEXEC, setup.first_free);
    enum child_setup_step step = setup.report_fd < 0 ? SETUP_DESCRIPTORS : child_setup_run(&setup);
    if (step != SETUP_DONE)
        child_setup_fail(&setup, step);
    close_like_exec(setup.first_free);
    child_setup_fini(&setup);
    environ = self->envp;
}

/* Waits for a request. Returns its length in bytes, or 0 if the node has closed the connection. */
static size_t receive_request(char *bytes, struct received *out)
{
    union fds_message control;
    struct iovec buffer = {.iov_base = bytes, .iov_len = REQUEST_MAX};
    struct msghdr message = {.msg_iov = &buffer,
                             .msg_iovlen = 1,
                             .msg_control = &control,
                             .msg_controllen = sizeof control};
    ssize_t got;
    do {
        got = recvmsg(SERVER_FD, &message, MSG_CMSG_CLOEXEC);
    } while (got < 0 && errno == EINTR);
    struct cmsghdr *header = got > 0 ? CMSG_FIRSTHDR(&message) : NULL;
    if (!header)
        return 0;
    out->passed_count = (header->cmsg_len - CMSG_LEN(0)) / sizeof(int);
    memcpy(out->passed, CMSG_DATA(header), out->passed_count * sizeof(int));
    return (size_t)got;
}

/* Forks a process whose parent is the node, not the server. Bypassing libc is safe for its thread
 * state, because the server has only one thread. */
static pid_t fork_sibling(void)
{
    return (pid_t)syscall(SYS_clone, CLONE_PARENT | SIGCHLD, NULL, NULL, NULL, NULL);
}

/* Runs the helper in the new process. It exits here instead of returning to main(), because the
 * environment is in `bytes` and exit handlers may read it. */
static void __attribute__((noreturn)) run_helper(struct received *received, char *bytes, char *name,
                                                 int (*run)(int argc, char **argv))
{
    decode_request(received, bytes);
    set_up_helper(received);
    snprintf(name, sizeof FORKSERVER_NAME, "%s", received->argv[2]);
    exit(run((int)received->request.argc, received->argv));
}

int forkserver_main(char *name, int (*run)(int argc, char **argv))
{
    owned_mem char *bytes = mem_new(REQUEST_MAX);
    (void)fcntl(SERVER_FD, F_SETFD, FD_CLOEXEC);
    (void)!send(SERVER_FD, "", 1, MSG_NOSIGNAL);
    for (;;) {
        struct received received = {0};
        size_t len = receive_request(bytes, &received);
        if (len == 0)
            return 0;
        pid_t pid = fork_sibling();
        if (pid == 0)
            run_helper(&received, bytes, name, run);
        explicit_bzero(bytes, len); /* later helpers must not see this request */
        for (size_t i = 0; i < received.passed_count; i++)
            close(received.passed[i]);
        (void)!send(SERVER_FD, &pid, sizeof pid, MSG_NOSIGNAL);
    }
}
