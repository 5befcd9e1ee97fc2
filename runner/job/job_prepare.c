/* What a job is given before it starts: sockets, pipes, folders, its sandbox in bytes. */
#include "proto/base/mem.h"
#include "proto/base/rand.h"
#include "runner/jail/confine_spec.h"
#include "runner/jail/file_rules.h"
#include "runner/jail/restrictions.h"
#include "runner/job/job_inner.h"
#include "runner/job/spec.h"

#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#define INITS 1 /* processes of ours in a job's group */

static int keep_theirs(struct job *self, int fd)
{
    self->theirs[self->their_count++] = fd;
    return fd;
}

static int open_record_socket(struct job *self, struct err *err)
{
    int pair[2];
    int on = 1;
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0)
        return err_set(err, ERR_IO, "socketpair: %m");
    self->record = pair[0];
    keep_theirs(self, pair[1]);
    if (setsockopt(self->record, SOL_SOCKET, SO_PASSCRED, &on, sizeof(on)) < 0)
        return err_set(err, ERR_IO, "SO_PASSCRED: %m");
    const struct job_asked *asked = &self->spec.asked;
    if (asked->secrets_len > 0 &&
        send(self->record, asked->secrets, asked->secrets_len, MSG_DONTWAIT) < 0)
        return err_set(err, ERR_IO, "sending variables: %m");
    return 0;
}

/* stdout and stderr share one pipe, so that a log reads in the order in which it was written. */
static int open_errors(struct job *self, int output, struct err *err)
{
    int errors[2] = {-1, -1};
    bool is_apart = self->spec.script && self->spec.script->is_stderr_apart;
    if (!is_apart)
        errors[1] = fcntl(output, F_DUPFD_CLOEXEC, 3);
    else if (pipe2(errors, O_CLOEXEC) < 0 || fcntl(errors[0], F_SETFL, O_NONBLOCK) < 0)
        mem_close_at(&errors[1]);
    self->errors = errors[0];
    return errors[1] >= 0 ? keep_theirs(self, errors[1]) : err_set(err, ERR_IO, "pipe: %m");
}

static int open_pipes(struct job *self, struct err *err)
{
    int output[2];
    int status[2];
    if (pipe2(output, O_CLOEXEC) < 0)
        return err_set(err, ERR_IO, "pipe: %m");
    self->output = output[0];
    keep_theirs(self, output[1]);
    if (open_errors(self, output[1], err) < 0)
        return (int)err->code;
    if (pipe2(status, O_CLOEXEC) < 0)
        return err_set(err, ERR_IO, "pipe: %m");
    self->status = status[0];
    keep_theirs(self, status[1]);
    if (fcntl(self->output, F_SETFL, O_NONBLOCK) < 0 ||
        fcntl(self->status, F_SETFL, O_NONBLOCK) < 0)
        return err_set(err, ERR_IO, "fcntl: %m");
    return 0;
}

static int open_folder(struct job *self, const char *path, struct err *err)
{
    int fd = open(path, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (fd < 0)
        return err_set(err, ERR_IO, "open %s: %m", path);
    keep_theirs(self, fd);
    return 0;
}

static int open_folders(struct job *self, const struct job_spec *spec, struct err *err)
{
    for (size_t i = 0; i < spec->layer_count; i++) {
        int code = open_folder(self, spec->layers[i], err);
        if (code != 0)
            return code;
    }
    if (!spec->output_dir)
        return 0;
    /* The job's uid is to write there; what is above it is closed to everybody else. */
    if (chmod(spec->output_dir, 0777) < 0)
        return err_set(err, ERR_IO, "chmod %s: %m", spec->output_dir);
    return open_folder(self, spec->output_dir, err);
}

static int give_list(struct job *self, int procs_fd, struct err *err)
{
    int fd = fcntl(procs_fd, F_DUPFD_CLOEXEC, 3);
    if (fd < 0)
        return err_set(err, ERR_IO, "dup: %m");
    keep_theirs(self, fd);
    self->cgroup_count++;
    return 0;
}

static int take_cgroup(struct job *self, struct err *err)
{
    struct err unused = ERR_INIT;
    struct cgroup *group = &self->slot->cgroup;
    uint64_t most = self->limits.processes ? self->limits.processes + INITS : 0;
    if (group->kind == CGROUP_NONE || cgroup_begin(group, self->limits.memory_bytes, &unused) != 0)
        return 0;
    self->has_cgroup = true;
    self->counts_processes = cgroup_limit_processes(group, most);
    int code = give_list(self, group->procs_fd, err);
    if (code == 0 && group->cpu[0])
        code = give_list(self, group->cpu_fd, err);
    return code == 0 && self->counts_processes && group->pids_fd >= 0
               ? give_list(self, group->pids_fd, err)
               : code;
}

/* For the payload alone: its init must still read the layers. */
static int give_file_rules(struct job *self, struct err *err)
{
    const struct engine_config *config = &self->engine->config;
    const struct job_environment *environment = &self->spec.environment;
    if (!restrictions_have(config->restrictions, RESTRICTION_FILES))
        return 0;
    owned_mem struct jail_bind *paths =
        mem_new_array(environment->bind_count + config->pythons.bind_count + 3, sizeof *paths);
    size_t count = 0;
    for (; count < environment->bind_count; count++)
        paths[count].source = environment->binds[count].source;
    for (size_t i = 0; i < config->pythons.bind_count; i++)
        paths[count++].source = config->pythons.binds[i].source;
    paths[count++].source = config->runtime_dir;
    paths[count++] = (struct jail_bind){.source = config->temp_dir, .writable = true};
    if (self->spec.output_dir)
        paths[count++] = (struct jail_bind){.source = self->spec.output_dir, .writable = true};
    int fd = file_rules_open(paths, count, config->restrictions->secrets, err);
    if (fd < 0)
        return (int)err->code;
    keep_theirs(self, fd);
    return 0;
}

static int build_sandbox(const struct job *self, struct buf *out, struct err *err)
{
    struct confine_spec wanted = confine_spec_default();
    const struct job_limits *limits = &self->limits;
    wanted.flags = self->has_cgroup ? 0 : CONFINE_RLIMIT_AS;
    wanted.memory_bytes = limits->memory_bytes;
    /* One second more, so that the node comes before the kernel, whose signal leaves no stack. */
    wanted.cpu_seconds = limits->cpu_ms ? (limits->cpu_ms + 999) / 1000 + 1 : 0;
    wanted.file_bytes = limits->file_bytes;
    /* The group's limit says when it was met; the other one, a little further, holds as well. */
    wanted.processes = limits->processes;
    if (self->counts_processes && limits->processes)
        wanted.processes += INITS;
    wanted.descriptors = limits->descriptors;
    wanted.tmp_bytes = limits->tmp_bytes;
    snprintf(wanted.project, sizeof(wanted.project), "/work/%s", self->spec.project);
    return confine_spec_build(&wanted, out, err);
}

static int check_spec(const struct job_spec *spec, struct err *err)
{
    const char *name = spec->project;
    if (!name || !*name || strchr(name, '/') || strcmp(name, ".") == 0 || strcmp(name, "..") == 0)
        return err_set(err, ERR_INVALID, "a project needs a folder name");
    if (spec->layer_count > JOB_LAYERS_MAX || spec->arg_count > JOB_ARGS_MAX)
        return err_set(err, ERR_INVALID, "too many layers or arguments");
    if (!spec->environment.key || !spec->environment.python || spec->environment.python[0] != '/')
        return err_set(err, ERR_INVALID, "a job needs an environment");
    if ((spec->kind == JOB_RUN) != (spec->module != NULL))
        return err_set(err, ERR_INVALID, "a module is for running, and for that alone");
    if ((spec->kind == JOB_TOGETHER) != (spec->together != NULL))
        return err_set(err, ERR_INVALID, "several modules are for running together");
    if ((spec->kind == JOB_SCRIPT) != (spec->script != NULL))
        return err_set(err, ERR_INVALID, "a script is for running as one");
    bool has_output = spec->kind == JOB_COMPILE || spec->kind == JOB_INSTALL ||
                      spec->kind == JOB_COLLECT || spec->kind == JOB_BUILD ||
                      spec->kind == JOB_SETUP;
    if (has_output != (spec->output_dir != NULL) && spec->kind != JOB_DESCRIBE) /* a survey */
        return err_set(err, ERR_INVALID, "an output folder is for what makes a layer");
    if (spec->given && spec->kind != JOB_RUN && spec->kind != JOB_TOGETHER)
        return err_set(err, ERR_INVALID, "only a module that is run can be given");
    return 0;
}

static void prepare_supervisor(struct job *self)
{
    /* Init cannot be asked: in a jail it is pid 1, deaf to all but SIGKILL. Without one, TERM lets
     * it sweep up what the payload started. Hundreds of busy processes take seconds to end. */
    static const struct supervise_rung jailed[] = {{9, 15000}};
    static const struct supervise_rung plain[] = {{15, 1500}, {9, 500}};
    bool in_jail = self->engine->config.isolation == ENGINE_JAILED;
    struct supervise_spec supervise = {
        .output_bytes = self->limits.output_bytes,
        .stream_count = self->errors >= 0 ? 3 : 2,
        .ladder = in_jail ? jailed : plain,
        .ladder_count = in_jail ? countof(jailed) : countof(plain),
    };
    supervise_init(&self->supervise, &supervise);
}

static void share_process(struct job *self, const struct job_together *modules)
{
    char word[OUTPUTS_TOKEN_BYTES + 1];
    uint8_t random[OUTPUTS_TOKEN_BYTES / 2];
    rand_system(random, sizeof random);
    for (size_t i = 0; i < sizeof random; i++)
        snprintf(word + 2 * i, 3, "%02x", random[i]);
    together_init(&self->together, modules->modules, modules->module_count, self->spec.given);
    for (size_t i = 0; i < modules->module_count; i++)
        self->together.modules[i].verdict.is_mirror = self->verdict.is_mirror;
    outputs_init(&self->outputs, modules->module_count, word);
    self->verdict.together = &self->together;
}

static void init_records(struct job *self)
{
    const struct job_spec *spec = &self->spec;
    size_t half = spec->script ? spec->script->kept_bytes / 2 : CAPTURE_HEAD_BYTES;
    capture_init(&self->capture, half, half);
    capture_init(&self->error_capture, half, half);
    verdict_init(&self->verdict, spec->kind, self->spec.module);
    self->verdict.is_mirror = spec->asked.is_mirror && !spec->given;
    if (spec->together)
        share_process(self, spec->together);
    else
        self->verdict.given = self->spec.given;
}

static void fini_records(struct job *self)
{
    verdict_fini(&self->verdict);
    together_fini(&self->together);
    outputs_fini(&self->outputs);
    capture_fini(&self->capture);
    capture_fini(&self->error_capture);
}

void job_reset_records(struct job *self)
{
    fini_records(self);
    init_records(self);
}

int job_take_spec(struct job *self, const struct job_spec *spec, struct err *err)
{
    int code = check_spec(spec, err);
    if (code != 0)
        return code;
    if (spec->services && self->engine->config.isolation != ENGINE_JAILED)
        return err_set(err, ERR_INVALID, "services need a sandbox");
    spec_copy(&self->spec, spec);
    self->limits = spec->limits;
    init_records(self);
    job_preload_begin(self);
    if (spec->resumes)
        verdict_move(&self->verdict, steal_ptr(&self->spec.before));
    if (spec->resumes && spec->printed)
        job_add_output(self, buf_str(spec->printed), spec->printed->len);
    return 0;
}

void job_free(struct job *self)
{
    job_close(self);
    own_time_fini(&self->own_time);
    if (self->is_dumping)
        capture_fini(&self->dump);
    fini_records(self);
    job_preload_end(self);
    buf_fini(&self->left_out);
    spec_fini(&self->spec);
    free(self);
}

int job_prepare(struct job *self, struct err *err)
{
    bool in_jail = self->engine->config.isolation == ENGINE_JAILED;
    const struct job_spec *spec = &self->spec;
    owned_buf sandbox = BUF_INIT;
    owned_buf known = BUF_INIT;
    int code;
    self->id = ++self->engine->next_id;
    self->earlier_output_bytes = self->capture.total_bytes;
    if ((code = open_record_socket(self, err)) != 0 || (code = open_pipes(self, err)) != 0 ||
        (code = open_folders(self, spec, err)) != 0 ||
        (spec->script && (code = job_open_script(self, err)) != 0) ||
        (code = take_cgroup(self, err)) != 0 || (code = give_file_rules(self, err)) != 0)
        return code;
    prepare_supervisor(self);
    if (in_jail && (code = build_sandbox(self, &sandbox, err)) != 0)
        return code;
    verdict_write_known(&self->verdict, &known);
    const struct engine_config *config = &self->engine->config;
    struct wire_job job = {
        .id = self->id,
        .spec = spec,
        .limits = &self->limits,
        .confine = &sandbox,
        .known = &known,
        .replayed = self->verdict.replayed,
        .whole = job_is_whole(self) ? &self->together : NULL,
        .mark = self->outputs.token,
        .temp_dir = in_jail ? NULL : config->temp_dir,
        .pythons = config->pythons.words,
        .python_word_count = config->pythons.word_count,
        .may_move = self->preload.may_move,
        .has_cgroup = self->has_cgroup,
        .cgroup_count = self->cgroup_count,
    };
    wire_encode_job(&job, &self->descriptor);
    return 0;
}
