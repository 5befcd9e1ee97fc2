/* Starts one step of the build of an environment; build.c chooses the order of the steps.
 *
 * A step first gets a fresh folder tree if it needs one. testmesh's own helpers then run directly.
 * Other programs run in a sandbox ("jail"), or under weaker restrictions if the machine has none. A
 * sandboxed installer reaches the network through the "gate", its connection to the node's outgoing
 * proxy, if there is a proxy. */
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "runner/env/build_inner.h"
#include "runner/env/requirements.h"
#include "runner/jail/restrictions.h"

#include <fcntl.h>
#include <stdio.h>

#define PINS_MAX (REQUIREMENTS_MAX_BYTES + ((size_t)512 << 10))
#define FILE_MAX ((uint64_t)2 << 30)
/* bytes of rewritten byte code of pytest plugins */
#define PLUGINS_MAX          ((uint64_t)64 << 20)
#define BUILD_NICE           5
#define POST_INSTALL_WALL_MS 120000 /* the limit of a step that is no installer */

static bool uses_proxy(const struct build *self)
{
    return build_installs(self) && self->spec.config->egress != NULL;
}

static bool is_on_host_network(const struct build *self)
{
    return build_installs(self) && !uses_proxy(self);
}

static int create_rewritten(const struct build *self, int *fd_owned, struct err *err)
{
    owned_mem char *path = mem_printf("%s/" BUILD_REWRITTEN, self->spec.work);
    *fd_owned = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0644);
    return *fd_owned >= 0 ? 0 : err_set(err, ERR_IO, "create %s: %m", path);
}

static int start_child(struct build *self, child_done_fn *done, struct err *err)
{
    struct build_command command;
    owned_fd int rewritten = -1;
    int rc = self->step == BUILD_PLUGINS ? create_rewritten(self, &rewritten, err) : 0;
    if (rc == 0)
        rc = build_command_init(&command, self, err);
    if (rc != 0)
        return rc;
    uint64_t now = clock_mono_ms();
    uint64_t left_ms = self->deadline_ms > now ? self->deadline_ms - now : 1;
    uint64_t max_bytes = self->spec.config->build_max_bytes;
    struct child_spec child = {
        .argv = command.argv,
        .envp = command.envp,
        .out = {.kind = CHILD_COLLECT, .head_bytes = PINS_MAX, .tail_bytes = ENV_LOG_BYTES},
        .err = {.kind = CHILD_COLLECT, .head_bytes = ENV_LOG_BYTES, .tail_bytes = ENV_LOG_BYTES},
        .limits = {.wall_ms = build_installs(self) ? left_ms : POST_INSTALL_WALL_MS,
                   .output_bytes = (uint64_t)64 << 20,
                   .memory_bytes = (uint64_t)4 << 30,
                   .file_bytes = max_bytes < FILE_MAX ? max_bytes : FILE_MAX},
        .nice = BUILD_NICE,
    };
    if (rewritten >= 0) {
        child.out = (struct child_stream){.kind = CHILD_FD, .fd = rewritten};
        child.limits.file_bytes = PLUGINS_MAX;
    }
    const struct env_config *config = self->spec.config;
    owned_fd int gate = -1;
    self->reached = (struct build_reached){.refusal_count = 0};
    if (build_is_ours(self)) {
        self->child = child_start(self->base, &child, done, self, err);
    } else if (config->runtime_dir == NULL) {
        const struct restricted spec = {.child = &child,
                                        .uid = config->uid,
                                        .paths = command.binds,
                                        .path_count = command.bind_count};
        self->child = restrictions_start(config->restrictions, self->base, &spec, done, self, err);
    } else if (!uses_proxy(self) || build_gate_open(self, &gate, err) == 0) {
        struct jail_spec jail = {.runtime_dir = config->runtime_dir,
                                 .helper = config->self,
                                 .binds = command.binds,
                                 .bind_count = command.bind_count,
                                 .network = is_on_host_network(self) ? JAIL_NETWORK_HOST
                                                                     : JAIL_NETWORK_NONE,
                                 .gate_fd = gate,
                                 .uid = config->uid,
                                 .argv = command.argv,
                                 .envp = command.envp};
        self->child = jail_start(self->base, &jail, &child, done, self, err);
    }
    build_command_fini(&command);
    if (self->child == NULL)
        build_gate_close(self);
    else if (build_installs(self))
        build_watch(self);
    return self->child != NULL ? 0 : (int)err->code;
}

/* Moves the tree of an earlier step or attempt, if it exists, into the work folder. */
static int discard_tree(struct build *self, const char *dir, struct err *err)
{
    if (!file_exists(dir))
        return 0;
    owned_mem char *old = mem_printf("%s/old-%u", self->spec.work, self->set_aside++);
    if (rename(dir, old) != 0)
        return err_set(err, ERR_IO, "rename %s: %m", dir);
    return 0;
}

static int prepare_tree(struct build *self, struct err *err)
{
    const struct build_spec *spec = &self->spec;
    int rc = 0;
    switch (self->step) {
    case BUILD_RESOLVE: /* untrusted code may write to the scratch tree, so nothing else uses it */
    case BUILD_SIFT:
    case BUILD_FIT:
    case BUILD_PROBE:
        self->is_direct = false;
        rc = discard_tree(self, spec->dir, err);
        if (rc == 0)
            rc = discard_tree(self, self->scratch, err);
        return rc == 0 ? build_tree_make(self, self->scratch, err) : rc;
    case BUILD_UNPACK:
    case BUILD_BUILDS: /* start without the files of the previous step */
        rc = discard_tree(self, spec->dir, err);
        return rc == 0 ? build_tree_make(self, spec->dir, err) : rc;
    case BUILD_WHEELS:
    case BUILD_PIP:
        rc = discard_tree(self, spec->dir, err);
        if (rc == 0)
            rc = build_tree_make(self, spec->dir, err);
        return rc == 0 ? build_inputs_write(self, err) : rc;
    case BUILD_TAKE:
    case BUILD_SEEK:
    case BUILD_LOOK:
    case BUILD_PLUGINS:
    case BUILD_COMPILE:
    case BUILD_SEAL:
        break;
    }
    return 0;
}

int build_step_start(struct build *self, child_done_fn *done, struct err *err)
{
    int rc = prepare_tree(self, err);
    return rc == 0 ? start_child(self, done, err) : rc;
}
