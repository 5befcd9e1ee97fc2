/* Starts and stops nodes as child processes. Each child executes this program as `testmesh node` on
 * port 0, and the parent polls its log for the address that it got. Nodes start one after another,
 * so that each can join the earlier ones. */
#include "cli/child_nodes.h"

#include "cli/client.h"
#include "cli/follow.h"
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/hash.h"
#include "proto/base/mem.h"
#include "proto/base/rand.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#define START_MS    30000
#define STOP_MS     5000
#define RESIGNAL_MS 100 /* then a second SIGTERM stops a node that waits for its tests */
#define LOG_MAX     (1 << 20)
#define LOG_SHOWN   4000

#define UIDS_PER_NODE 1024 /* the user ids under which one node runs tests */
#define UID_FIRST     700000

static void sleep_ms(unsigned ms)
{
    struct timespec time = {.tv_sec = ms / 1000, .tv_nsec = (long)(ms % 1000) * 1000000};
    nanosleep(&time, NULL);
}

char *child_nodes_new_folder(struct err *err)
{
    const char *tmp = getenv("TMPDIR");
    char *folder = mem_printf("%s/testmesh-dev-XXXXXX", tmp != NULL && *tmp ? tmp : "/tmp");
    if (mkdtemp(folder) != NULL)
        return folder;
    err_set(err, ERR_IO, "create the temporary folder %.300s: %m", folder);
    free(folder);
    return NULL;
}

/* Runs in the child after fork(). The node gets its own process group, so that Ctrl-C reaches only
 * the client, which then stops it in order. PR_SET_PDEATHSIG ends the node if the client dies. */
static void exec_node(const struct child_node *self, char **argv, pid_t parent)
{
    setpgid(0, 0);
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (getppid() != parent)
        _exit(1);
    int in = open("/dev/null", O_RDONLY);
    int out = open(self->log, O_WRONLY | O_CREAT | O_APPEND, 0600);
    if (in < 0 || out < 0)
        _exit(1);
    dup2(in, STDIN_FILENO);
    dup2(out, STDOUT_FILENO);
    dup2(out, STDERR_FILENO);
    execv("/proc/self/exe", argv);
    _exit(127);
}

/* Adds the options for one of several nodes, which must share this machine and use separate user
 * ids. A unique mesh name keeps out nodes that remember an earlier user of the same port. */
static void add_mesh_options(const struct child_nodes *self, size_t number, struct opt_list *argv)
{
    owned_mem char *name = mem_printf("dev-%zu", number + 1);
    owned_mem char *cluster = mem_printf("dev-%d", (int)getpid());
    owned_mem char *nodes = mem_printf("%zu", self->wanted);
    owned_mem char *uids = mem_printf("%zu", UID_FIRST + number * UIDS_PER_NODE);
    const char *const args[] = {"--name",          name,  "--cluster",  cluster,
                                "--machine-nodes", nodes, "--uid-base", uids};
    for (size_t i = 0; i < countof(args); i++)
        opt_list_add(argv, args[i]);
    for (size_t i = 0; i < number; i++) {
        opt_list_add(argv, "--join");
        opt_list_add(argv, self->list[i].address);
    }
}

static int start_node(struct child_nodes *self, const struct opt_list *extra_args, struct err *err)
{
    size_t number = self->count++;
    struct child_node *node = &self->list[number];
    owned_mem char *data = self->data != NULL ? mem_strdup(self->data)
                                              : mem_printf("%s/data-%zu", self->folder, number + 1);
    struct opt_list args = {0};
    const char *const first[] = {"testmesh", "node", "--listen", "127.0.0.1:0", "--data", data};
    node->log = mem_printf("%s/node-%zu.log", self->folder, number + 1);
    (void)unlink(node->log); /* an earlier attempt may have left its log */
    for (size_t i = 0; i < countof(first); i++)
        opt_list_add(&args, first[i]);
    if (self->wanted > 1)
        add_mesh_options(self, number, &args);
    for (size_t i = 0; extra_args != NULL && i < extra_args->count; i++)
        opt_list_add(&args, extra_args->items[i]);
    owned_mem char **argv = mem_new_array(args.count + 1, sizeof(*argv));
    memcpy(argv, args.items, args.count * sizeof(*argv));
    pid_t parent = getpid();
    node->pid = fork();
    if (node->pid == 0)
        exec_node(node, argv, parent);
    opt_list_fini(&args);
    if (node->pid > 0)
        return 0;
    node->pid = 0;
    return err_set(err, ERR_IO, "fork: %m");
}

static bool has_exited(struct child_node *self)
{
    if (self->pid == 0 || waitpid(self->pid, NULL, WNOHANG) != self->pid)
        return self->pid == 0;
    self->pid = 0;
    return true;
}

bool child_nodes_have_exited(struct child_nodes *self)
{
    bool gone = true;
    for (size_t i = 0; i < self->count; i++)
        gone = has_exited(&self->list[i]) && gone;
    return gone;
}

/* Reads the node's address from its log, where "http://HOST:PORT" appears once it listens. Returns
 * false if it is not there yet. */
static bool read_address(struct child_node *self)
{
    static const char scheme[] = "http://";
    owned_buf text = BUF_INIT;
    if (file_read(self->log, LOG_MAX, &text, NULL) != 0)
        return false;
    const char *at = strstr(buf_str(&text), scheme);
    if (at == NULL)
        return false;
    at += strlen(scheme);
    size_t len = strspn(at, "0123456789abcdefghijklmnopqrstuvwxyz.:[]-");
    bool is_complete =
        at[len] != '\0' && len < sizeof(self->address) && memchr(at, ':', len) != NULL;
    if (is_complete)
        snprintf(self->address, sizeof(self->address), "%.*s", (int)len, at);
    return is_complete;
}

static int await_node(struct child_node *self, struct err *err)
{
    uint64_t deadline_ms = clock_mono_ms() + START_MS;
    while (!read_address(self)) {
        if (has_exited(self))
            return err_set(err, ERR_INTERNAL, "the node did not start");
        if (follow_interrupted())
            return err_set(err, ERR_CANCELLED, "interrupted");
        if (clock_mono_ms() > deadline_ms)
            return err_set(err, ERR_TIMEOUT, "the node did not start in time");
        sleep_ms(20);
    }
    return 0;
}

/* Returns the number of live nodes that the first node sees, or 0 if it does not respond. */
static size_t count_members(const struct child_nodes *self)
{
    struct err err = ERR_INIT;
    owned_http *http = http_open(self->list[0].address, &err);
    owned_json *network = http != NULL ? client_get_json(http, "/network", &err) : NULL;
    return json_object_size(network);
}

static int await_mesh(struct child_nodes *self, struct err *err)
{
    uint64_t deadline_ms = clock_mono_ms() + START_MS;
    while (self->wanted > 1 && count_members(self) < self->wanted) {
        if (follow_interrupted())
            return err_set(err, ERR_CANCELLED, "interrupted");
        if (clock_mono_ms() > deadline_ms)
            return err_set(err, ERR_TIMEOUT, "the nodes did not find each other");
        sleep_ms(50);
    }
    return 0;
}

/* Nodes with tokens need a key to form a mesh. The children get it from the environment, so that
 * the user's own key takes precedence. */
static int make_key(const struct child_nodes *self, struct err *err)
{
    struct hash key;
    char hex[HASH_HEX];
    owned_mem char *path = mem_printf("%s/mesh.key", self->folder);
    rand_system(&key, sizeof key);
    setenv("TESTMESH_KEY_FILE", path, 0);
    return file_replace_unsynced(path, hash_hex(&key, hex), HASH_HEX - 1, 0600, err);
}

int child_nodes_start(struct child_nodes *self, const struct opt_list *extra_args, struct err *err)
{
    int rc = self->wanted > 1 ? make_key(self, err) : 0;
    while (rc == 0 && self->count < self->wanted) { /* each node joins the earlier ones */
        rc = start_node(self, extra_args, err);
        if (rc == 0)
            rc = await_node(&self->list[self->count - 1], err);
    }
    return rc == 0 ? await_mesh(self, err) : rc;
}

void child_nodes_show_log(const struct child_nodes *self)
{
    owned_buf text = BUF_INIT;
    if (self->count == 0 || file_read(self->list[self->count - 1].log, LOG_MAX, &text, NULL) != 0)
        return;
    size_t from = text.len > LOG_SHOWN ? text.len - LOG_SHOWN : 0;
    fputs(buf_str(&text) + from, stderr);
}

static void signal_all(const struct child_nodes *self, int number)
{
    for (size_t i = 0; i < self->count; i++)
        if (self->list[i].pid != 0)
            kill(self->list[i].pid, number);
}

void child_nodes_stop(struct child_nodes *self)
{
    uint64_t begin_ms = clock_mono_ms();
    signal_all(self, SIGTERM);
    while (!child_nodes_have_exited(self) && clock_mono_ms() - begin_ms < STOP_MS) {
        sleep_ms(20);
        if (clock_mono_ms() - begin_ms > RESIGNAL_MS)
            signal_all(self, SIGTERM);
    }
    signal_all(self, SIGKILL);
    for (size_t i = 0; i < self->count; i++) {
        if (self->list[i].pid != 0)
            waitpid(self->list[i].pid, NULL, 0);
        free(self->list[i].log);
    }
    self->count = 0;
}
