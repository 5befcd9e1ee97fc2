#include "runner/child/cgroup.h"

#include "proto/base/mem.h"
#include "runner/child/cgroup_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

/* The kernel's weights of an ordinary process and of a job, which has nice 7. */
#define WEIGHT_USUAL 1024
#define WEIGHT_JOB   215

static int write_file(const char *folder, const char *name, const char *text)
{
    char path[512];
    snprintf(path, sizeof path, "%s/%s", folder, name);
    owned_fd int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0)
        return -1;
    ssize_t len = (ssize_t)strlen(text);
    return write(fd, text, (size_t)len) == len ? 0 : -1;
}

static bool make_group(const char *path) { return mkdir(path, 0755) == 0 || errno == EEXIST; }

/* The weight of all slots together: that of one job on each core, so that the node and other
 * programs keep their priority over tests. `usual` is the value that stands for an ordinary process,
 * `most` the largest that the kernel takes. */
static void format_weight(char out[16], int usual, int most)
{
    cpu_set_t cores;
    int count = sched_getaffinity(0, sizeof cores, &cores) == 0 ? CPU_COUNT(&cores) : CPU_SETSIZE;
    int weight = count * WEIGHT_JOB * usual / WEIGHT_USUAL;
    snprintf(out, 16, "%d", weight < most ? weight : most);
}

/* Makes `name` in a hierarchy of version 1; it can be used when `limit` takes `none`. */
static bool find_one_v1(const char *controller, const char *name, const char *limit,
                        const char *none, char folder[384])
{
    char mount[192];
    char own[128] = "";
    if (!cgroup_find_mount("cgroup", controller, mount, sizeof mount))
        return false;
    (void)cgroup_find_path(controller, own, sizeof own);
    /* In a container the path may be the host's, and not exist below the mount. */
    const char *places[] = {own, ""};
    for (size_t i = 0; i < countof(places); i++) {
        snprintf(folder, 384, "%s%.100s/%.40s", mount, places[i], name);
        if (make_group(folder) && write_file(folder, limit, none) == 0)
            return true;
        int code = errno;
        (void)rmdir(folder);
        errno = code;
    }
    return false;
}

static bool find_v1(struct cgroup_root *out, const char *name)
{
    errno = 0;
    if (!find_one_v1("memory", name, "memory.limit_in_bytes", "-1", out->memory)) {
        if (errno)
            snprintf(out->why, sizeof out->why, "cgroup v1: %s", strerror(errno));
        return false;
    }
    (void)write_file(out->memory, "memory.use_hierarchy", "1");
    if (!find_one_v1("pids", name, "pids.max", "max", out->pids))
        out->pids[0] = '\0';
    char shares[16];
    format_weight(shares, 1024, 262144);
    if (!find_one_v1("cpu", name, "cpu.shares", shares, out->cpu))
        out->cpu[0] = '\0';
    out->kind = CGROUP_V1;
    return true;
}

#define LEAF "/testmesh-node"

/* A group of version 2 that has processes cannot hand controllers down: we move into a leaf first.
 */
static bool enable_v2(const char *parent, const char *wanted)
{
    if (write_file(parent, "cgroup.subtree_control", wanted) == 0)
        return true;
    char leaf[320];
    snprintf(leaf, sizeof leaf, "%.250s" LEAF, parent);
    if (errno != EBUSY || !make_group(leaf))
        return false;
    if (write_file(leaf, "cgroup.procs", "0") == 0 &&
        write_file(parent, "cgroup.subtree_control", wanted) == 0)
        return true;
    int code = errno;
    (void)write_file(parent, "cgroup.procs", "0");
    (void)rmdir(leaf);
    errno = code;
    return false;
}

/* Apart from the other controllers: this one may not be delegated, and the kernel refuses it where
 * real-time processes run. */
static void share_cpu_v2(struct cgroup_root *out, const char *parent)
{
    char weight[16];
    format_weight(weight, 100, 10000);
    if (write_file(parent, "cgroup.subtree_control", "+cpu") == 0 &&
        write_file(out->memory, "cpu.weight", weight) == 0 &&
        write_file(out->memory, "cgroup.subtree_control", "+cpu") == 0)
        memcpy(out->cpu, out->memory, sizeof out->cpu);
}

/* The group of version 2 that this process was started in. */
static bool find_parent_v2(char out[static 256])
{
    char mount[192];
    char own[128] = "";
    if (!cgroup_find_mount("cgroup2", NULL, mount, sizeof mount))
        return false;
    (void)cgroup_find_path("", own, sizeof own);
    char *last = strrchr(own, '/');
    if (last && strcmp(last, LEAF) == 0)
        *last = '\0';
    snprintf(out, 256, "%.120s%.120s", mount, own);
    return true;
}

void cgroup_prepare(void)
{
    char parent[256];
    if (find_parent_v2(parent))
        (void)enable_v2(parent, "+memory"); /* cgroup_find() reports a failure */
}

static bool find_v2(struct cgroup_root *out, const char *name)
{
    char mount[192];
    char parent[256];
    if (!find_parent_v2(parent))
        return false;
    owned_buf controllers = BUF_INIT;
    if (cgroup_read(parent, "cgroup.controllers", &controllers) != 0 ||
        !strstr(buf_str(&controllers), "memory")) {
        if (!cgroup_find_mount("cgroup", "memory", mount, sizeof mount)) /* else version 1 has said why */
            snprintf(out->why, sizeof out->why,
                     "cgroup v2: the memory controller is not available");
        return false;
    }
    bool has_pids = strstr(buf_str(&controllers), "pids") != NULL;
    const char *wanted = has_pids ? "+memory +pids" : "+memory";
    snprintf(out->memory, sizeof out->memory, "%.250s/%.40s", parent, name);
    if (enable_v2(parent, wanted) && make_group(out->memory) &&
        write_file(out->memory, "cgroup.subtree_control", wanted) == 0) {
        if (has_pids)
            memcpy(out->pids, out->memory, sizeof out->pids);
        share_cpu_v2(out, parent);
        out->kind = CGROUP_V2;
        return true;
    }
    snprintf(out->why, sizeof out->why, "cgroup v2: %s",
             errno == EBUSY ? "other programs are in the node's group" : strerror(errno));
    (void)rmdir(out->memory);
    return false;
}

/* Only empty groups can be removed: what has processes stays. */
static void remove_groups(const char *path)
{
    DIR *dir = opendir(path);
    if (!dir)
        return;
    for (struct dirent *entry; (entry = readdir(dir));)
        if (entry->d_type == DT_DIR && entry->d_name[0] != '.')
            (void)unlinkat(dirfd(dir), entry->d_name, AT_REMOVEDIR);
    closedir(dir);
    (void)rmdir(path);
}

/* A node that was killed could not remove its own: <anything>-<pid> beside ours, of a process that
 * is no more. */
static void remove_stale(const char *own)
{
    const char *name = strrchr(own, '/') + 1;
    const char *dash = strrchr(name, '-');
    owned_mem char *parent = mem_strndup(own, (size_t)(name - own));
    DIR *dir = dash ? opendir(parent) : NULL;
    if (!dir)
        return;
    size_t stem = (size_t)(dash + 1 - name);
    for (struct dirent *entry; (entry = readdir(dir));) {
        char *end;
        if (strncmp(entry->d_name, name, stem) != 0)
            continue;
        long pid = strtol(entry->d_name + stem, &end, 10);
        if (*end != '\0' || pid <= 0 || kill((pid_t)pid, 0) == 0 || errno != ESRCH)
            continue;
        owned_mem char *path = mem_printf("%s%s", parent, entry->d_name);
        remove_groups(path);
    }
    closedir(dir);
}

void cgroup_find(struct cgroup_root *out, const char *name)
{
    *out = (struct cgroup_root){.why = "no cgroup with a memory controller is mounted"};
    if (find_v1(out, name) || find_v2(out, name)) {
        out->why[0] = '\0';
        remove_stale(out->memory);
        if (out->pids[0])
            remove_stale(out->pids);
        if (out->cpu[0])
            remove_stale(out->cpu);
    } else {
        out->memory[0] = '\0';
    }
}

void cgroup_root_remove(const struct cgroup_root *root)
{
    if (root->kind != CGROUP_NONE)
        remove_groups(root->memory);
    if (root->kind == CGROUP_V1 && root->pids[0])
        remove_groups(root->pids);
    if (root->kind == CGROUP_V1 && root->cpu[0])
        remove_groups(root->cpu);
}

static int open_procs(const char *folder)
{
    char procs[480];
    snprintf(procs, sizeof procs, "%s/cgroup.procs", folder);
    return open(procs, O_WRONLY | O_CLOEXEC);
}

/* Makes a slot's group in a further hierarchy of version 1 and returns its list. Without it the slot
 * still works: then returns -1, and `path` is empty. */
static int open_further(const char *parent, unsigned slot, char path[448])
{
    if (!parent[0])
        return -1;
    snprintf(path, 448, "%s/slot-%u", parent, slot);
    int fd = make_group(path) ? open_procs(path) : -1;
    if (fd < 0) {
        (void)rmdir(path);
        path[0] = '\0';
    }
    return fd;
}

int cgroup_open(struct cgroup *self, const struct cgroup_root *root, unsigned slot, struct err *err)
{
    *self = (struct cgroup){.procs_fd = -1, .pids_fd = -1};
    if (root->kind == CGROUP_NONE)
        return err_set(err, ERR_UNAVAILABLE, "no cgroup: %s", root->why);
    snprintf(self->path, sizeof self->path, "%s/slot-%u", root->memory, slot);
    if (!make_group(self->path))
        return err_set(err, ERR_IO, "make the cgroup %s: %m", self->path);
    self->procs_fd = open_procs(self->path);
    if (self->procs_fd < 0)
        return err_set(err, ERR_IO, "open %s/cgroup.procs: %m", self->path);
    self->kind = root->kind;
    if (root->kind == CGROUP_V1) {
        self->pids_fd = open_further(root->pids, slot, self->pids);
        self->cpu_fd = open_further(root->cpu, slot, self->cpu);
    } else if (root->pids[0]) {
        memcpy(self->pids, self->path, sizeof self->pids);
    }
    return 0;
}

/* What has just been killed may not have left yet. */
static void remove_slot(const char *path)
{
    const struct timespec pause = {.tv_nsec = 5000000};
    for (int tries = 0; tries < 20; tries++) {
        if (rmdir(path) == 0 || errno != EBUSY)
            return;
        nanosleep(&pause, NULL);
    }
}

void cgroup_close(struct cgroup *self)
{
    mem_close_at(&self->procs_fd);
    if (self->kind != CGROUP_NONE)
        remove_slot(self->path);
    if (self->pids_fd >= 0)
        remove_slot(self->pids);
    mem_close_at(&self->pids_fd);
    if (self->cpu[0]) {
        remove_slot(self->cpu);
        mem_close_at(&self->cpu_fd);
        self->cpu[0] = '\0';
    }
    self->kind = CGROUP_NONE;
}

static uint64_t oom_counter(const struct cgroup *self)
{
    return cgroup_read_keyed(self->path, self->kind == CGROUP_V1 ? "memory.oom_control" : "memory.events",
                      "oom_kill");
}

static int limit_v1(const struct cgroup *self, const char *limit)
{
    /* Both are lifted first: the kernel refuses memory above memory plus swap at any moment. */
    (void)write_file(self->path, "memory.memsw.limit_in_bytes", "-1");
    if (write_file(self->path, "memory.limit_in_bytes", "-1") != 0 ||
        write_file(self->path, "memory.limit_in_bytes", limit) != 0)
        return -1;
    (void)write_file(self->path, "memory.memsw.limit_in_bytes", limit); /* absent without swap */
    (void)write_file(self->path, "memory.max_usage_in_bytes", "0");
    return 0;
}

static int limit_v2(const struct cgroup *self, const char *limit)
{
    (void)write_file(self->path, "memory.swap.max", "0");
    (void)write_file(self->path, "memory.oom.group", "0");
    (void)write_file(self->path, "memory.peak", "0"); /* only newer kernels can reset it */
    return write_file(self->path, "memory.max", limit);
}

int cgroup_begin(struct cgroup *self, uint64_t memory_bytes, struct err *err)
{
    if (!cgroup_is_empty(self))
        return err_set(err, ERR_BUSY, "the cgroup %s still has processes", self->path);
    bool is_v1 = self->kind == CGROUP_V1;
    char limit[32];
    snprintf(limit, sizeof limit, "%llu", (unsigned long long)memory_bytes);
    if (memory_bytes == 0)
        snprintf(limit, sizeof limit, "%s", is_v1 ? "-1" : "max");
    if ((is_v1 ? limit_v1(self, limit) : limit_v2(self, limit)) != 0)
        return err_set(err, ERR_IO, "limit the cgroup %s: %m", self->path);
    self->ooms = oom_counter(self);
    return 0;
}

bool cgroup_limit_processes(struct cgroup *self, uint64_t processes)
{
    char limit[32] = "max";
    if (self->kind == CGROUP_NONE || !self->pids[0])
        return false;
    if (processes > 0)
        snprintf(limit, sizeof limit, "%llu", (unsigned long long)processes);
    self->refused = cgroup_read_keyed(self->pids, "pids.events", "max");
    return write_file(self->pids, "pids.max", limit) == 0;
}

uint64_t cgroup_forks_refused(const struct cgroup *self)
{
    if (self->kind == CGROUP_NONE || !self->pids[0])
        return 0;
    uint64_t now = cgroup_read_keyed(self->pids, "pids.events", "max");
    return now > self->refused ? now - self->refused : 0;
}

uint64_t cgroup_oom_kills(const struct cgroup *self)
{
    if (self->kind == CGROUP_NONE)
        return 0;
    uint64_t now = oom_counter(self);
    return now > self->ooms ? now - self->ooms : 0;
}

uint64_t cgroup_memory_peak(const struct cgroup *self)
{
    return cgroup_read_number(self->path,
                       self->kind == CGROUP_V1 ? "memory.max_usage_in_bytes" : "memory.peak");
}

bool cgroup_is_empty(const struct cgroup *self)
{
    owned_buf procs = BUF_INIT;
    return cgroup_read(self->path, "cgroup.procs", &procs) != 0 || procs.len == 0;
}

void cgroup_kill(const struct cgroup *self)
{
    if (self->kind == CGROUP_V2 && write_file(self->path, "cgroup.kill", "1") == 0)
        return;
    owned_buf procs = BUF_INIT;
    if (self->kind == CGROUP_NONE || cgroup_read(self->path, "cgroup.procs", &procs) != 0)
        return;
    char *save = NULL;
    for (char *line = procs.len ? strtok_r(procs.data, "\n", &save) : NULL; line;
         line = strtok_r(NULL, "\n", &save)) {
        long pid = strtol(line, NULL, 10);
        if (pid > 1)
            kill((pid_t)pid, SIGKILL);
    }
}
