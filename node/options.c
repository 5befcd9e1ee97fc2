#include "node/options.h"

#include "proto/base/mem.h"

#include <string.h>
#include <unistd.h>

#define KIB (INT64_C(1) << 10)
#define MIB (INT64_C(1) << 20)
#define GIB (INT64_C(1) << 30)
#define TIB (INT64_C(1) << 40)

#define SECOND INT64_C(1000)
#define HOUR   (3600 * SECOND)
#define DAY    (24 * HOUR)

/* The key of a row in a configuration file is its flag. */
#define ROW(name, environment, kind, member)                                                       \
    .flag = name, .key = name, .env = "TESTMESH_" environment, .type = kind,                       \
    .offset = offsetof(struct node_options, member)

static const struct opt_row rows[] = {
    {ROW("listen", "LISTEN", OPT_LIST, listen), .section = "Listening", .short_flag = 'l',
     .fallback = "127.0.0.1:5001", .metavar = "HOST:PORT",
     .help = "Address for HTTP; port 0 selects a free port"},
    {ROW("advertise", "ADVERTISE", OPT_STRING, advertise), .metavar = "HOST:PORT",
     .help = "Address at which others reach this node, if it differs from --listen"},
    {ROW("host", "HOST", OPT_LIST, host), .metavar = "NAME",
     .help = "Host name accepted in requests, in addition to addresses and localhost; needs "
             "--token-file or --open"},
    {ROW("origin", "ORIGIN", OPT_LIST, origin), .metavar = "URL",
     .help = "Origin whose web pages may read results, such as https://grades.example"},
    {ROW("write-origin", "WRITE_ORIGIN", OPT_LIST, write_origin), .metavar = "URL",
     .help = "Origin whose web pages may use the whole API, with bearer tokens but no cookies"},
    {ROW("trusted-proxy", "TRUSTED_PROXY", OPT_LIST, trusted_proxy), .metavar = "CIDR",
     .help = "Address or range of a reverse proxy whose X-Forwarded-For says who sends a request"},
    {ROW("open", "OPEN", OPT_BOOL, open), .help = "Serve other machines without a token"},
    {ROW("token-file", "TOKEN_FILE", OPT_STRING, token_file), .metavar = "PATH",
     .help = "File with the tokens of the clients, one per line"},
    {ROW("register", "REGISTER", OPT_BOOL, registers),
     .help = "With --token-file: let people sign up for an account without a token"},
    {ROW("connections-max", "CONNECTIONS_MAX", OPT_INT, connections_max), .min = 8, .max = 100000,
     .fallback = "2048",
     .help = "Maximum number of open connections; above it, the longest idle one is closed"},
    {ROW("web-dir", "WEB_DIR", OPT_STRING, web_dir), .metavar = "PATH",
     .help = "Serve the files of the web pages from this folder, to change them"},

    {ROW("join", "JOIN", OPT_LIST, join), .section = "Mesh", .metavar = "HOST:PORT",
     .help = "Address of another node: HOST:PORT, a name, or dns:NAME for all addresses of a name"},
    {ROW("mesh", "MESH", OPT_STRING, mesh), .metavar = "HOST:PORT",
     .help =
         "Separate address for the traffic between nodes; by default it shares the first --listen"},
    {ROW("key-file", "KEY_FILE", OPT_STRING, key_file), .metavar = "PATH",
     .help = "File with the mesh keys, one per line; without it, a node with tokens has no peers, "
             "and an open node only those on its machine"},
    {ROW("cluster", "CLUSTER", OPT_STRING, cluster), .fallback = "testmesh", .metavar = "NAME",
     .help = "Name of the mesh; nodes join only nodes with the same name"},
    {ROW("name", "NAME", OPT_STRING, name), .metavar = "TEXT",
     .help = "Display name of this node; by default the host name"},
    {ROW("allow-single", "ALLOW_SINGLE", OPT_BOOL, allow_single),
     .help = "Accept evaluations with a single copy when no other node can be reached"},
    {ROW("worker", "WORKER", OPT_BOOL, worker),
     .help = "Only run tests for the nodes of --join, in a temporary folder below --data; store no "
             "evaluations and serve no clients"},
    {ROW("exit-when-idle", "EXIT_WHEN_IDLE", OPT_DURATION, exit_when_idle_ms), .min = SECOND,
     .max = 365 * DAY, .fallback = "0", .zero_word = "never",
     .help = "With --worker: leave the mesh and exit after this time without work"},
    {ROW("no-tests", "NO_TESTS", OPT_BOOL, no_tests),
     .help = "Run no tests on this node; evaluations wait until another node has a slot"},

    {.section = "Work",
     .flag = "config",
     .short_flag = 'c',
     .env = "TESTMESH_CONFIG",
     .type = OPT_STRING,
     .offset = offsetof(struct node_options, config),
     .metavar = "PATH",
     .help = "Configuration file with lines `option = value`; flags and the environment take "
             "precedence"},
    {ROW("data", "DATA", OPT_STRING, data), .short_flag = 'd', .metavar = "PATH",
     .help = "Data folder; by default ~/.local/state/testmesh, /var/lib/testmesh for root, and "
             "$TMPDIR or /tmp for a worker"},
    {ROW("slots", "SLOTS", OPT_INT, slots), .short_flag = 's', .min = 1, .max = 512,
     .fallback = "0", .zero_word = "automatic",
     .help = "Number of modules that run at the same time"},
    {ROW("machine-nodes", "MACHINE_NODES", OPT_INT, machine_nodes), .min = 1, .max = 512,
     .fallback = "1", .help = "Number of nodes that share this machine, if --slots is automatic"},
    {ROW("python", "PYTHON", OPT_LIST, python), .metavar = "PATH",
     .help = "Python interpreter for projects; by default python3 from PATH, and the other versions "
             "that are installed"},
    {ROW("uv", "UV", OPT_STRING, uv), .metavar = "PATH",
     .help = "Path of uv; by default uv beside this program or on PATH, or pip if there is none"},
    {ROW("services", "SERVICES", OPT_STRING, services), .metavar = "NAMES",
     .help = "Servers that tests may use, such as postgresql,redis, or none; by default all that "
             "are installed"},
    {ROW("fork-server", "FORK_SERVER", OPT_BOOL, fork_server), .fallback = "yes",
     .help = "Start a new interpreter for each process of tests instead of forking a warm one"},
    {ROW("drain-timeout", "DRAIN_TIMEOUT", OPT_DURATION, drain_timeout_ms), .max = DAY,
     .fallback = "30s", .help = "Time for running modules to finish after SIGTERM"},

    {ROW("calls", "CALLS", OPT_INT, calls), .section = "Scripts", .min = 1, .max = 512,
     .fallback = "0", .zero_word = "automatic",
     .help = "Number of scripts that run at the same time, beside the modules"},
    {ROW("call-memory", "CALL_MEMORY", OPT_BYTES, call_memory_bytes), .min = 32 * MIB, .max = GIB,
     .fallback = "256M", .help = "Memory of all processes of a script together"},

    {ROW("allow-unsandboxed", "ALLOW_UNSANDBOXED", OPT_BOOL, allow_unsandboxed),
     .section = "Isolation",
     .help = "Run tests without a sandbox if none can be created; only for code that you trust"},
    {ROW("require-isolation", "REQUIRE_ISOLATION", OPT_CHOICE, require_isolation),
     .choices = "none B A", .fallback = "none", .metavar = "LEVEL",
     .help = "Refuse to start below this level of isolation"},
    {ROW("uid-base", "UID_BASE", OPT_INT, uid_base), .min = 1000, .max = 2000000000,
     .fallback = "700000",
     .help = "First of the user ids that run tests when the node runs as root"},

    {ROW("no-repeat", "NO_REPEAT", OPT_BOOL, no_repeat),
     .help = "Count a failure even if other load or a pause of this machine disturbed the test"},
    {ROW("module-timeout", "MODULE_TIMEOUT", OPT_DURATION, module_timeout_ms),
     .section = "Limits of a module", .min = 100, .max = DAY, .fallback = "300s",
     .help = "Running time, without the time spent waiting for a CPU"},
    {ROW("module-cpu", "MODULE_CPU", OPT_DURATION, module_cpu_ms), .min = SECOND, .max = DAY,
     .fallback = "0", .zero_word = "no limit", .help = "CPU time"},
    {ROW("module-memory", "MODULE_MEMORY", OPT_BYTES, module_memory_bytes), .min = 32 * MIB,
     .max = TIB, .fallback = "1G", .help = "Memory of all its processes together"},
    {ROW("module-processes", "MODULE_PROCESSES", OPT_INT, module_processes), .min = 1, .max = 32768,
     .fallback = "600", .help = "Processes and threads"},
    {ROW("module-files", "MODULE_FILES", OPT_INT, module_files), .min = 32, .max = 65536,
     .fallback = "2048", .help = "Open files of one process"},
    {ROW("module-file-size", "MODULE_FILE_SIZE", OPT_BYTES, module_file_size_bytes), .min = MIB,
     .max = TIB, .fallback = "64M", .help = "Size of one file that it writes"},
    {ROW("module-disk", "MODULE_DISK", OPT_BYTES, module_disk_bytes), .min = MIB, .max = TIB,
     .fallback = "256M",
     .help = "Size of all files that it writes, including its copy of the project"},
    {ROW("module-output", "MODULE_OUTPUT", OPT_BYTES, module_output_bytes), .min = 64 * KIB,
     .max = GIB, .fallback = "64M",
     .help = "Output after which the module is stopped; the first and the last 32K are kept"},

    {ROW("upload-max", "UPLOAD_MAX", OPT_BYTES, upload_max_bytes), .section = "Limits of an upload",
     .min = 64 * KIB, .max = TIB, .fallback = "512M", .help = "Size of one request body"},
    {ROW("archive-entries", "ARCHIVE_ENTRIES", OPT_INT, archive_entries), .min = 1, .max = 5000000,
     .fallback = "200000", .help = "Files and folders in one archive"},
    {ROW("archive-bytes", "ARCHIVE_BYTES", OPT_BYTES, archive_bytes), .min = MIB, .max = TIB,
     .fallback = "4G", .help = "Size of one archive when unpacked"},
    {ROW("archive-file-size", "ARCHIVE_FILE_SIZE", OPT_BYTES, archive_file_size_bytes), .min = MIB,
     .max = TIB, .fallback = "64M", .help = "Size of one file of an archive when unpacked"},
    {ROW("archive-depth", "ARCHIVE_DEPTH", OPT_INT, archive_depth), .min = 1, .max = 512,
     .fallback = "32", .help = "Depth of nested folders in an archive"},

    {ROW("git-host", "GIT_HOST", OPT_LIST, git_host), .section = "Repositories",
     .metavar = "NAME[:PORT]",
     .help = "Git host to clone from, in addition to github.com and gitlab.com"},
    {ROW("git-allow-address", "GIT_ALLOW_ADDRESS", OPT_LIST, git_allow_address), .metavar = "CIDR",
     .help = "Range of non-public addresses that a git host may have"},
    {ROW("status-api", "STATUS_API", OPT_LIST, status_api), .metavar = "HOST=URL",
     .help = "API for commit statuses of a git host; by default https://HOST/api/v3, and the known "
             "ones of github.com and gitlab.com"},
    {ROW("public-url", "PUBLIC_URL", OPT_STRING, public_url), .metavar = "URL",
     .help = "URL of this mesh for links in commit statuses"},
    {ROW("git-timeout", "GIT_TIMEOUT", OPT_DURATION, git_timeout_ms), .min = SECOND, .max = HOUR,
     .fallback = "120s", .help = "Time to clone one repository, without the time in the queue"},
    {ROW("git-bytes", "GIT_BYTES", OPT_BYTES, git_bytes), .min = 64 * KIB, .max = TIB,
     .fallback = "512M", .help = "Maximum download size of one repository"},
    {ROW("git-at-once", "GIT_AT_ONCE", OPT_INT, git_at_once), .min = 1, .max = 64, .fallback = "4",
     .help = "Number of repositories that are cloned at the same time, plus one for a user who has none"},

    {ROW("index-host", "INDEX_HOST", OPT_LIST, index_host), .section = "Environments",
     .metavar = "HOST[:PORT]",
     .help = "Host that installers may reach in addition to the package index, such as the one "
             "that stores its files"},
    {ROW("allow-index", "ALLOW_INDEX", OPT_LIST, allow_index), .metavar = "URL",
     .help = "Further package index, with those below its URL, for the projects that name it"},
    {ROW("env-timeout", "ENV_TIMEOUT", OPT_DURATION, env_timeout_ms), .min = SECOND, .max = DAY,
     .fallback = "600s", .help = "Time to install one set of requirements"},
    {ROW("env-max-age", "ENV_MAX_AGE", OPT_DURATION, env_max_age_ms), .fallback = "24h",
     .is_set_offset = offsetof(struct node_options, is_env_max_age_set),
     .help = "Age after which a new evaluation looks for newer versions of its packages; 0: never. "
             "Unless it is set, uv also looks in the background after an hour"},
    {ROW("shared-envs", "SHARED_ENVS", OPT_STRING, shared_envs), .metavar = "PATH",
     .help = "Folder in which the nodes of one user on this machine share installed environments; "
             "on the file system of the data folders"},
    {ROW("envs-max-bytes", "ENVS_MAX_BYTES", OPT_BYTES, envs_max_bytes), .min = 64 * MIB,
     .max = 1024 * TIB, .fallback = "20G", .zero_word = "no limit",
     .help =
         "Disk space for installed environments; above it, the least recently used are deleted"},

    {ROW("keep", "KEEP", OPT_DURATION, keep_ms), .section = "Evaluations", .min = 1000,
     .max = 36500 * (int64_t)DAY, .fallback = "0", .zero_word = "for ever",
     .help = "Time for which an evaluation keeps its sources and outputs; its results stay twice as "
             "long"},
    {ROW("keep-bytes", "KEEP_BYTES", OPT_BYTES, keep_bytes), .min = 64 * MIB, .max = 1024 * TIB,
     .fallback = "0", .zero_word = "4G of sources and outputs, and all results",
     .help = "Disk space for evaluations; above it, old ones lose first their sources and outputs, "
             "and later their results"},

    {ROW("log-level", "LOG_LEVEL", OPT_CHOICE, log_level), .section = "Log",
     .choices = "debug info warn error", .fallback = "info", .help = "Lowest level that is logged"},
    {ROW("log-format", "LOG_FORMAT", OPT_CHOICE, log_format), .choices = "auto text json",
     .fallback = "auto",
     .help = "Format of log lines; auto is text on a terminal and JSON otherwise"},
};

const struct opt_table node_option_table = {
    .program = "testmesh node",
    .usage = "[options]",
    .about = "Runs a node. It accepts projects over HTTP, runs their tests in sandboxes and "
             "reports the results. Every option can also be set in the environment or in a "
             "configuration file.",
    .examples = "\n"
                "--data my-node --slots 4\n"
                "--listen 0.0.0.0:5001 --token-file tokens\n",
    .config_flag = "config",
    .rows = rows,
    .row_count = countof(rows),
};

/* The XDG base directory specification's place for state; root's is the system's. */
char *node_options_data_dir(void)
{
    if (geteuid() == 0)
        return mem_strdup("/var/lib/testmesh");
    const char *state = getenv("XDG_STATE_HOME");
    if (state != NULL && state[0] == '/')
        return mem_printf("%s/testmesh", state);
    const char *home = getenv("HOME");
    return home != NULL && home[0] == '/' ? mem_printf("%s/.local/state/testmesh", home) : NULL;
}

static char *temporary_dir(void)
{
    const char *dir = getenv("TMPDIR");
    return mem_strdup(dir != NULL && dir[0] != '\0' ? dir : "/tmp");
}

/* Replaces a folder with its parent, which for a symbolic link is the parent of its target. */
static void go_up(struct buf *path)
{
    owned_mem char *real = realpath(buf_str(path), NULL);
    if (real == NULL)
        real = mem_strdup(buf_str(path));
    const char *slash = strrchr(real, '/');
    buf_clear(path);
    buf_printf(path, "%.*s", slash ? (int)(slash - real) : 0, real);
}

/* Makes a path absolute, without "." and "..": helpers and sandboxes start in folders of their own,
 * and see only the folders that they need. Accepts NULL. */
static void make_whole(char **path)
{
    if (*path == NULL)
        return;
    owned_mem char *here = **path != '/' ? getcwd(NULL, 0) : mem_strdup("");
    if (here == NULL)
        return;
    owned_mem char *given = mem_printf("%s/%s", here, *path);
    owned_buf whole = BUF_INIT;
    char *rest = NULL;
    for (char *name = strtok_r(given, "/", &rest); name; name = strtok_r(NULL, "/", &rest)) {
        if (strcmp(name, "..") == 0)
            go_up(&whole);
        else if (strcmp(name, ".") != 0)
            buf_printf(&whole, "/%s", name);
    }
    free(*path);
    *path = mem_strdup(whole.len > 0 ? buf_str(&whole) : "/");
}

/* A program without a slash is searched in PATH. */
static void make_paths_whole(struct node_options *self)
{
    char **paths[] = {&self->data, &self->key_file, &self->token_file, &self->shared_envs};
    for (size_t i = 0; i < countof(paths); i++)
        make_whole(paths[i]);
    for (size_t i = 0; i < self->python.count; i++)
        if (strchr(self->python.items[i], '/'))
            make_whole(&self->python.items[i]);
    if (self->uv != NULL && strchr(self->uv, '/'))
        make_whole(&self->uv);
}

static int check_origins(const char *flag, const struct opt_list *origins, struct err *err)
{
    for (size_t i = 0; i < origins->count; i++) {
        const char *host = strstr(origins->items[i], "://");
        if (host == NULL || host[3] == '\0' || strchr(host + 3, '/') != NULL)
            return err_set(err, ERR_INVALID,
                           "%s %.100s: expected a URL without a path, as https://grades.example",
                           flag, origins->items[i]);
    }
    return 0;
}

/* Checks what no single row can say. */
static int check(const struct node_options *self, struct err *err)
{
    if (self->data == NULL)
        return err_set(err, ERR_INVALID, "--data is required because HOME is not set");
    if (self->allow_unsandboxed && self->require_isolation != OPTIONS_ISOLATION_NONE)
        return err_set(err, ERR_INVALID,
                       "--allow-unsandboxed and --require-isolation exclude each other");
    if (self->worker && self->join.count == 0)
        return err_set(err, ERR_INVALID, "--worker needs --join with the address of a full node");
    if (self->worker && self->no_tests)
        return err_set(err, ERR_INVALID, "--worker and --no-tests exclude each other");
    if (self->exit_when_idle_ms > 0 && !self->worker)
        return err_set(err, ERR_INVALID,
                       "--exit-when-idle needs --worker: a full node stores evaluations");
    if (self->module_file_size_bytes > self->module_disk_bytes)
        return err_set(err, ERR_INVALID, "--module-file-size: must not exceed --module-disk");
    for (size_t i = 0; i < self->listen.count; i++) {
        const char *colon = strrchr(self->listen.items[i], ':');
        int64_t port;
        if (colon == NULL || !opt_read_int(colon + 1, &port) || port < 0 || port > 65535)
            return err_set(err, ERR_INVALID, "--listen %.100s: expected HOST:PORT",
                           self->listen.items[i]);
    }
    if (check_origins("--origin", &self->origin, err))
        return err->code;
    return check_origins("--write-origin", &self->write_origin, err);
}

int node_options_load(struct node_options *self, int argc, char *const *argv, bool *help,
                      struct err *err)
{
    struct opt_parsed parsed = {0};
    int rc = opt_load(&node_option_table, argc, argv, self, &parsed, err);
    if (rc != 0)
        return rc;
    *help = parsed.help;
    if (!parsed.help && parsed.operands.count > 0)
        rc = err_set(err, ERR_INVALID, "%.100s: `testmesh node` has options only, no arguments",
                     parsed.operands.items[0]);
    opt_parsed_fini(&parsed);
    if (rc == 0 && !*help) {
        if (self->data == NULL)
            self->data = self->worker ? temporary_dir() : node_options_data_dir();
        make_paths_whole(self);
        rc = check(self, err);
    }
    if (rc != 0)
        node_options_fini(self);
    return rc;
}

void node_options_fini(struct node_options *self) { opt_fini(&node_option_table, self); }
