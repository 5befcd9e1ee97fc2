/* doctor: what this machine has of what a node needs, and how to get the rest. Each row of the
 * table asks one thing; a new thing to ask is a new row. */
#include "cli/http.h"
#include "cli/local.h"
#include "cli/child_nodes.h"
#include "cli/terminal.h"
#include "cli/text.h"
#include "cli/verb.h"
#include "proto/base/file.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "proto/base/uv_version.h"

#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/statvfs.h>
#include <sys/wait.h>
#include <unistd.h>

#define ASK_MS    15000
#define ASK_MAX   65536
#define DISK_GOOD (UINT64_C(2) << 30) /* environments of a class with a scientific stack */

struct doctor_options {
    struct verb_shared shared;
    char *python;
    char *uv;
    char *bwrap;
    char *data;
    char *key_file;
    char *token_file;
    bool apparmor;
    const struct cli_parts *parts; /* no option */
};

static const struct opt_row rows[] = {
    VERB_NODE_ROW(struct doctor_options),
    {.flag = "python",
     .type = OPT_STRING,
     .env = "TESTMESH_PYTHON",
     .metavar = "PATH",
     .help = "The Python interpreter; by default python3, and the other installed versions",
     .offset = offsetof(struct doctor_options, python)},
    {.flag = "uv",
     .type = OPT_STRING,
     .env = "TESTMESH_UV",
     .metavar = "PATH",
     .help = "The path of uv; by default beside this program, or on PATH",
     .offset = offsetof(struct doctor_options, uv)},
    {.flag = "bwrap",
     .type = OPT_STRING,
     .env = "TESTMESH_BWRAP",
     .fallback = "bwrap",
     .metavar = "PATH",
     .help = "The path of bubblewrap",
     .offset = offsetof(struct doctor_options, bwrap)},
    {.flag = "data",
     .type = OPT_STRING,
     .env = "TESTMESH_DATA",
     .metavar = "PATH",
     .help = "The data folder of the node",
     .offset = offsetof(struct doctor_options, data)},
    {.flag = "key-file",
     .type = OPT_STRING,
     .env = "TESTMESH_KEY_FILE",
     .metavar = "PATH",
     .help = "The key file of the node",
     .offset = offsetof(struct doctor_options, key_file)},
    {.flag = "token-file",
     .type = OPT_STRING,
     .env = "TESTMESH_TOKEN_FILE",
     .metavar = "PATH",
     .help = "The token file of the node",
     .offset = offsetof(struct doctor_options, token_file)},
    {.flag = "apparmor",
     .type = OPT_BOOL,
     .help = "Only print the AppArmor profile that this program needs on Ubuntu 24.04 and later",
     .offset = offsetof(struct doctor_options, apparmor)},
};

static const struct opt_table table = {
    .program = "testmesh doctor",
    .usage = "[options]",
    .examples = "\n",
    .about = "Checks whether this machine has what a node needs, and says how to install what is "
             "missing. Exits with 7 if something required is missing.",
    .rows = rows,
    .row_count = countof(rows),
};

enum verdict { GOOD, POOR, BAD };

struct finding {
    enum verdict verdict;
    struct buf found;  /* what is there */
    struct buf repair; /* how to get it, in lines; empty where nothing is wrong */
};

static void find(struct finding *out, enum verdict verdict, const char *repair)
{
    out->verdict = verdict;
    buf_puts(&out->repair, repair != NULL ? repair : "");
}

/* The first line that a program prints. */
static bool ask(const char *const *argv, struct buf *out)
{
    struct err err = ERR_INIT;
    owned_buf text = BUF_INIT;
    const struct local_run spec = {.argv = argv, .timeout_ms = ASK_MS, .output_max = ASK_MAX};
    if (local_run(&spec, &text, &err) != 0) {
        text_safe(err.text, 200, out);
        return false;
    }
    owned_mem char *line = mem_strndup(buf_str(&text), strcspn(buf_str(&text), "\n"));
    text_safe(line, 200, out);
    return true;
}

static const char *python_of(const struct doctor_options *self)
{
    return self->python != NULL ? self->python : "python3";
}

/* Returns the uv that a node would use, owned; or NULL. */
static char *find_uv(const struct doctor_options *self)
{
    return self->uv != NULL ? file_find_program(self->uv, NULL) : file_find_companion("uv");
}

static void check_python(const struct doctor_options *self, struct finding *out)
{
    static const char script[] =
        "import sys; print('%d.%d.%d at %s' % (sys.version_info[:3] + (sys.executable,))); "
        "sys.exit(sys.version_info < (3, 8) or 't' in sys.abiflags)";
    const char *const argv[] = {python_of(self), "-I", "-c", script, NULL};
    if (ask(argv, &out->found))
        find(out, GOOD, NULL);
    else
        find(out, BAD,
             "install Python 3.8 or newer, not a free-threaded build (apt install python3), "
             "or select one with --python");
}

static void check_versions(const struct doctor_options *self, struct finding *out)
{
    if (self->python != NULL || self->parts->list_pythons == NULL) {
        buf_puts(&out->found, "only that Python is used");
        return;
    }
    owned_buf skipped = BUF_INIT;
    owned_mem char *uv = find_uv(self);
    self->parts->list_pythons(self->data != NULL ? self->data : self->parts->data_dir,
                              self->key_file, self->token_file, uv == NULL, &out->found, &skipped);
    if (out->found.len == 0) {
        buf_puts(&out->found, "none");
        find(out, BAD, "apt install python3");
    } else if (skipped.len > 0) {
        find(out, POOR, "to use a skipped interpreter, remove the cause or name it with --python");
    }
    for (char *left = skipped.data; left != NULL && *left != '\0';) {
        buf_printf(&out->found, "\n%21sskipped ", "");
        text_safe(strsep(&left, "\n"), 600, &out->found);
    }
}

static void check_installer(const struct doctor_options *self, struct finding *out)
{
    owned_mem char *program = find_uv(self);
    const char *const uv[] = {program, "--version", NULL};
    const char *const pip[] = {python_of(self), "-m", "pip", "--version", NULL};
    if (program != NULL && ask(uv, &out->found)) {
        bool is_old = uv_version_is_old(buf_str(&out->found));
        find(out, is_old ? POOR : GOOD, is_old ? UV_VERSION_WARNING : NULL);
    } else if (buf_clear(&out->found), ask(pip, &out->found)) {
        const char *risk = self->parts->explain_pip_risk ? self->parts->explain_pip_risk() : NULL;
        if (risk != NULL)
            find(out, BAD, risk);
        else
            find(out, POOR, "pip works; uv is several times faster (pip install uv, or set --uv)");
    } else {
        buf_clear(&out->found);
        buf_puts(&out->found, "neither uv nor pip");
        find(out, BAD, "pip install uv, or apt install python3-pip");
    }
}

static void check_compilers(const struct doctor_options *self, struct finding *out)
{
    owned_mem char *missing =
        self->parts->check_build_tools ? self->parts->check_build_tools(self->python) : NULL;
    if (missing == NULL) {
        buf_puts(&out->found, "gcc, g++ and Python's headers");
        return;
    }
    buf_puts(&out->found, "this machine lacks ");
    text_safe(missing, 600, &out->found);
    find(out, POOR, "optional: C extensions and packages without a wheel need them");
}

static void put_lines(struct buf *lines, struct finding *out)
{
    for (char *left = lines->data; left != NULL && *left != '\0';) {
        if (out->found.len > 0)
            buf_printf(&out->found, "\n%21s", "");
        text_safe(strsep(&left, "\n"), 200, &out->found);
    }
}

static void check_indexes(const struct doctor_options *self, struct finding *out)
{
    owned_buf lines = BUF_INIT;
    if (self->parts->check_indexes != NULL && !self->parts->check_indexes(&lines))
        find(out, POOR, "name indexes and passwords in PIP_INDEX_URL and PIP_EXTRA_INDEX_URL");
    put_lines(&lines, out);
}

static void check_services(const struct doctor_options *self, struct finding *out)
{
    owned_buf lines = BUF_INIT;
    owned_buf missing = BUF_INIT;
    if (self->parts->list_services != NULL)
        self->parts->list_services(&lines, &missing);
    buf_puts(&lines, buf_str(&missing));
    put_lines(&lines, out);
    if (missing.len > 0)
        find(out, POOR, "optional: only projects that ask for a service need its package");
}

static void check_bwrap(const struct doctor_options *self, struct finding *out)
{
    const char *const argv[] = {self->bwrap, "--version", NULL};
    if (ask(argv, &out->found))
        find(out, GOOD, NULL);
    else
        find(out, BAD, "apt install bubblewrap");
}

/* The test that a node makes when it starts. */
static void check_sandbox(const struct doctor_options *self, struct finding *out)
{
    struct err err = ERR_INIT;
    owned_mem char *bwrap = file_find_program(self->bwrap, NULL);
    if (bwrap == NULL || self->parts->try_sandbox == NULL) {
        buf_puts(&out->found, "needs bubblewrap");
        find(out, BAD, NULL);
        return;
    }
    owned_mem char *folder = child_nodes_new_folder(&err);
    bool works = folder != NULL && self->parts->try_sandbox(folder, bwrap, &out->repair, &err) == 0;
    text_safe(works ? "bubblewrap can create one" : err.text, 250, &out->found);
    find(out, works ? GOOD : BAD, NULL);
    if (folder != NULL && file_remove_tree(folder, &err) != 0)
        fprintf(stderr, "testmesh: %s\n", err.text);
}

static void check_namespaces(const struct doctor_options *self, struct finding *out)
{
    (void)self;
    pid_t pid = fork();
    if (pid == 0)
        _exit(unshare(CLONE_NEWUSER | CLONE_NEWNET) == 0 ? 0 : errno & 0x7f);
    int status = -1;
    if (pid > 0)
        waitpid(pid, &status, 0);
    if (pid > 0 && WIFEXITED(status) && WEXITSTATUS(status) == 0) {
        buf_puts(&out->found, "user and network namespaces can be created");
        find(out, GOOD, NULL);
        return;
    }
    buf_printf(&out->found, "refused (%s)",
               WIFEXITED(status) ? strerror(WEXITSTATUS(status)) : "no answer");
    find(out, BAD, "sysctl user.max_user_namespaces=10000 kernel.unprivileged_userns_clone=1");
}

static void check_cgroups(const struct doctor_options *self, struct finding *out)
{
    (void)self;
    bool two = file_exists("/sys/fs/cgroup/cgroup.controllers");
    const char *folder = two ? "/sys/fs/cgroup" : "/sys/fs/cgroup/memory";
    buf_printf(&out->found, "%s, %s", two ? "version 2" : "version 1 or none",
               access(folder, W_OK) == 0 ? "writable" : "not writable");
    if (access(folder, W_OK) == 0)
        find(out, GOOD, NULL);
    else
        find(out, POOR,
             "limits are then enforced by sampling; for exact limits, run the node as root or with "
             "Delegate=yes in systemd");
}

static void check_disk(const struct doctor_options *self, struct finding *out)
{
    struct statvfs vfs;
    const char *folder = self->data != NULL ? self->data : "/var/tmp";
    if (statvfs(folder, &vfs) != 0)
        folder = "/";
    if (statvfs(folder, &vfs) != 0) {
        buf_printf(&out->found, "%.200s: %s", folder, strerror(errno));
        find(out, BAD, "set --data to an existing folder");
        return;
    }
    uint64_t free_bytes = (uint64_t)vfs.f_bavail * vfs.f_frsize;
    text_size(free_bytes, &out->found);
    buf_printf(&out->found, " free at %.200s", folder);
    if (free_bytes >= DISK_GOOD)
        find(out, GOOD, NULL);
    else
        find(out, POOR, "free some space: environments and results need 2 GiB or more");
}

/* The node's own advice covers its peers, but a node of an older release gives none. */
static void check_release(struct http_client *http, struct finding *out)
{
    struct err err = ERR_INIT;
    owned_answer answer = {0};
    struct http_request request = {.path = "/ping", .timeout_ms = 3000};
    if (http_send(http, &request, &answer, &err) != 0)
        return;
    owned_json *ping = json_in_parse(buf_str(&answer.body), answer.body.len, NULL);
    const char *version = json_in_str(ping, "version", TESTMESH_VERSION);
    if (strverscmp(version, TESTMESH_VERSION) < 0) {
        buf_puts(&out->found, ", but runs the older release ");
        text_safe(version, 40, &out->found);
        find(out, POOR, "To upgrade: stop all nodes, install, start all.");
    } else if (json_in_str(ping, "advice", NULL) != NULL) {
        buf_puts(&out->found, ", but other nodes of its mesh run another release");
        find(out, POOR, "To finish the upgrade: stop all nodes, install, start all.");
    }
}

static void check_node(const struct doctor_options *self, struct finding *out)
{
    struct err err = ERR_INIT;
    owned_answer answer = {0};
    struct http_request request = {.path = "/healthz", .timeout_ms = 3000};
    owned_http *http = http_open(self->shared.node, &err);
    if (http != NULL && http_send(http, &request, &answer, &err) == 0) {
        buf_printf(&out->found, "%s answers", http_url(http));
        if (answer.status != 200)
            buf_printf(&out->found, ", but not as a healthy node (status %ld)", answer.status);
        find(out, answer.status == 200 ? GOOD : POOR,
             answer.status == 200 ? NULL : "another program may use this port");
        if (answer.status == 200)
            check_release(http, out);
        return;
    }
    text_safe(err.text, 200, &out->found);
    find(out, POOR, "start one with `testmesh node`, or name one with --node");
}

struct check {
    const char *name;
    void (*look)(const struct doctor_options *self, struct finding *out);
};

static const struct check checks[] = {
    {"python", check_python},
    {"versions", check_versions},
    {"installer", check_installer},
    {"index", check_indexes},
    {"compilers", check_compilers},
    {"services", check_services},
    {"bubblewrap", check_bwrap},
    {"sandbox", check_sandbox},
    {"namespaces", check_namespaces},
    {"cgroups", check_cgroups},
    {"disk", check_disk},
    {"node", check_node},
};

static void put_finding(const char *name, const struct finding *finding, bool colour,
                        struct buf *out)
{
    static const char *const words[] = {"ok", "note", "missing"};
    static const enum text_style styles[] = {TEXT_GOOD, TEXT_ODD, TEXT_BAD};
    owned_buf word = BUF_INIT;
    owned_buf line = BUF_INIT;
    text_cell(words[finding->verdict], 9, true, &word);
    text_styled(styles[finding->verdict], buf_str(&word), colour, &line);
    buf_printf(&line, "%-11s %s\n", name, buf_str(&finding->found));
    text_fold(buf_str(&line), verb_width(), 21, out);
    owned_mem char *lines = finding->repair.len > 0 ? mem_strdup(finding->repair.data) : NULL;
    for (char *left = lines; left != NULL;)
        buf_printf(out, "%21s%s\n", "", strsep(&left, "\n"));
}

static int run(const void *options, const struct opt_list *operands, const struct cli_parts *parts)
{
    (void)operands;
    struct doctor_options self = *(const struct doctor_options *)options;
    self.parts = parts;
    if (self.apparmor && parts->put_apparmor != NULL) {
        owned_buf profile = BUF_INIT;
        parts->put_apparmor(&profile);
        verb_print(&profile);
        return CLI_PASSED;
    }
    struct terminal terminal;
    enum verdict worst = GOOD;
    terminal_init(&terminal, stdout);
    for (size_t i = 0; i < countof(checks); i++) {
        struct finding finding = {0};
        owned_buf out = BUF_INIT;
        checks[i].look(&self, &finding);
        put_finding(checks[i].name, &finding, terminal.colour, &out);
        verb_print(&out);
        buf_fini(&finding.found);
        buf_fini(&finding.repair);
        worst = finding.verdict > worst ? finding.verdict : worst;
    }
    return worst == BAD ? CLI_SETUP : CLI_PASSED;
}

const struct cli_verb doctor_verb = {.name = "doctor",
                                     .summary = "Check whether this machine has what a node needs",
                                     .table = &table,
                                     .target_size = sizeof(struct doctor_options),
                                     .run = run};
