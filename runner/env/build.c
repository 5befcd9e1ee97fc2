#include "runner/env/build.h"

#include "proto/base/buf.h"
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/json.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "runner/env/blame.h"
#include "runner/env/build_inner.h"
#include "runner/env/parcel.h"
#include "runner/env/pytest_bound.h"
#include "runner/env/requirements.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PAUSE_S 2 /* after an index error; twice as long after the second */

#define MAY_HAVE_WHEEL "another Python may have a wheel (--python)" /* as in sift.py */

static void next(struct build *self, enum build_step step);

static const char *step_name(enum build_step step)
{
    switch (step) {
    case BUILD_RESOLVE:
        return "resolve";
    case BUILD_WHEELS:
        return "wheels";
    case BUILD_BUILDS:
        return "builds";
    case BUILD_PIP:
        return "pip";
    case BUILD_SIFT:
        return "sift";
    case BUILD_FIT:
        return "fit";
    case BUILD_PROBE:
        return "probe";
    case BUILD_TAKE:
        return "take";
    case BUILD_SEEK:
        return "seek";
    case BUILD_UNPACK:
        return "unpack";
    case BUILD_LOOK:
        return "look";
    case BUILD_PLUGINS:
        return "plugins";
    case BUILD_COMPILE:
        return "compile";
    case BUILD_SEAL:
        return "seal";
    }
    return "?";
}

/* ---- the turn ---- */

/* Returns whether it is this build's; else it will be called. */
static bool take_turn(struct build *self)
{
    struct build_turn *turn = self->spec.turn;
    if (turn->holder == NULL)
        turn->holder = self;
    if (turn->holder == self)
        return true;
    struct build **at = &turn->waiting;
    while (*at != NULL)
        at = &(*at)->next_waiting;
    *at = self;
    self->is_waiting = true;
    return false;
}

/* Gives the turn to the next, or leaves the queue for it; it may have neither. */
static void give_turn(struct build *self)
{
    struct build_turn *turn = self->spec.turn;
    if (self->is_waiting) {
        struct build **at = &turn->waiting;
        while (*at != self)
            at = &(*at)->next_waiting;
        *at = self->next_waiting;
        self->is_waiting = false;
    }
    if (turn->holder != self)
        return;
    struct build *first = turn->waiting;
    turn->holder = first;
    if (first == NULL)
        return;
    turn->waiting = first->next_waiting;
    turn->holder = first;
    first->is_waiting = false;
    first->next_waiting = NULL;
    next(first, BUILD_LOOK);
}

/* ---- the end ---- */

/* Others need not wait any longer for what this one installs. */
static void leave_lend(struct build *self)
{
    if (self->share >= 0)
        close(steal_fd(&self->share));
}

static void build_free(struct build *self)
{
    leave_lend(self);
    event_free(self->pause);
    build_sift_fini(self);
    buf_fini(&self->pins);
    buf_fini(&self->log);
    buf_fini(&self->message);
    free(self->parcel);
    free(self->scratch);
    free(self);
}

static void finish(struct build *self)
{
    struct build_result *result = &self->result;
    give_turn(self);
    result->message = buf_str(&self->message);
    result->log = buf_str(&self->log);
    self->done(self->arg, result);
    build_free(self);
}

static void fail(struct build *self, enum blame blame, const char *reason)
{
    /* With `leave_out`, another build has succeeded with the same lists. */
    self->result.blame = self->spec.leave_out != NULL ? BLAME_CLUSTER : blame;
    self->result.reason = reason;
    finish(self);
}

/* A node that cannot do its part. */
static void fail_here(struct build *self, const char *text)
{
    buf_printf(&self->message, "%s: %s", step_name(self->step), text);
    fail(self, BLAME_CLUSTER, "environment");
}

static void on_paused(evutil_socket_t fd, short events, void *arg)
{
    struct build *self = arg;
    (void)fd;
    (void)events;
    buf_clear(&self->message);
    next(self, self->step);
}

/* Ends the build with `message`, or repeats the step after an index error. */
static void fail_or_repeat(struct build *self, const struct diagnosis *blame)
{
    if (!blame_is_transient(blame->reason)) {
        fail(self, blame->is_cluster ? BLAME_CLUSTER : BLAME_PROJECT, blame->reason);
    } else if (++self->index_errors < BUILD_INDEX_TRIES) {
        const struct timeval pause = {.tv_sec = (time_t)self->index_errors * PAUSE_S};
        log_warn("env_index_error", "key=%.12s try=%u", self->spec.key, self->index_errors);
        self->deadline_ms += (uint64_t)pause.tv_sec * 1000;
        event_add(self->pause, &pause);
    } else {
        owned_mem char *words = mem_strdup(buf_str(&self->message));
        buf_clear(&self->message);
        buf_printf(&self->message, "the package index failed in %d tries: %s", BUILD_INDEX_TRIES,
                   words);
        fail(self, BLAME_CLUSTER, blame->reason);
    }
}

/* Whether strangers' code may have run in this step, so that its length says nothing about us. */
static bool runs_strangers(const struct build *self)
{
    enum build_step step = self->step;
    if (self->spec.mirror != NULL)
        return false;
    return step == BUILD_RESOLVE || step == BUILD_BUILDS || step == BUILD_PIP || step == BUILD_SIFT;
}

static void forget_choice(struct build *self)
{
    leave_lend(self);
    (void)self->spec.chosen(self->arg, NULL);
    buf_clear(&self->pins);
}

static void sift(struct build *self, const char *output)
{
    struct err err = ERR_INIT;
    forget_choice(self);
    if (build_sift_prepare(self, output, &err) != 0)
        fail_here(self, err.text);
    else
        next(self, BUILD_SIFT);
}

static void fit(struct build *self)
{
    forget_choice(self);
    self->was_fitted = true;
    next(self, BUILD_FIT);
}

static void note_failed_build(struct build *self, const struct diagnosis *blame)
{
    self->result.omitted.has_failed_build |= strcmp(blame->reason, ENV_FAILED_BUILD) == 0;
}

static void fail_by_words(struct build *self, const char *output)
{
    owned_buf words = BUF_INIT;
    owned_buf reach = BUF_INIT;
    struct diagnosis blame = blame_read(output, &words);
    if (self->step == BUILD_PROBE && !blame.is_cluster) /* The project has no part in this step. */
        blame = (struct diagnosis){true, false, "index-unreachable"};
    /* Sifting fails if even pytest and the fixed lines cannot be installed. That may be the
     * project's fault only if it has overrides and no instructor's list. */
    blame.is_cluster |=
        self->step == BUILD_SIFT && (*self->spec.fixed != '\0' || *self->spec.overrides == '\0');
    if (self->step == BUILD_WHEELS && self->pins.len > 0 &&
        strcmp(blame.reason, ENV_NOT_FOUND) == 0) { /* The index has changed since the resolver ran. */
        forget_choice(self);
        self->step = BUILD_RESOLVE;
        blame = (struct diagnosis){true, false, "index-unreachable"};
    }
    if (build_may_fit(self) && !blame.is_cluster) {
        fit(self);
        return;
    }
    if (self->is_direct && !blame.is_cluster) { /* a resolver may find a way, or better words */
        next(self, BUILD_RESOLVE);
        return;
    }
    if (self->step == BUILD_WHEELS && blame.is_missing_wheel && self->spec.mirror == NULL) {
        leave_lend(self);
        next(self, BUILD_BUILDS);
        return;
    }
    build_blame_reach(self, &blame, &reach);
    if (!self->is_unbounded && !blame.is_cluster && pytest_bound_is_exceeded(output)) {
        self->is_unbounded = true; /* a plugin asks for it */
        next(self, self->step);
        return;
    }
    if (build_may_sift(self, &blame)) {
        note_failed_build(self, &blame);
        sift(self, output);
        return;
    }
    buf_append(&reach, buf_str(&words), words.len);
    if (strcmp(blame.reason, ENV_FAILED_BUILD) == 0)
        buf_puts(&reach, "; " MAY_HAVE_WHEEL);
    env_settings_redact(self->spec.settings, buf_str(&reach), reach.len, &self->message);
    fail_or_repeat(self, &blame);
}

/* A package that the installer could not reach looks missing, too. */
static void fail_by_comparison(struct build *self, const struct buf *compared, const char *output)
{
    owned_buf words = BUF_INIT;
    struct diagnosis blame = blame_read(output, &words);
    build_blame_reach(self, &blame, &words);
    if (blame.is_cluster) {
        fail_by_words(self, output);
        return;
    }
    self->result.compared = buf_str(compared);
    buf_puts(&self->message, "the node's index lacks some of the caller's wheels, or has other "
                             "files under their names and versions");
    fail(self, BLAME_PROJECT, "packages-differ");
}

bool build_is_ours(const struct build *self)
{
    enum build_step step = self->step;
    return step == BUILD_TAKE || step == BUILD_UNPACK || step == BUILD_LOOK || step == BUILD_SEAL;
}

bool build_installs(const struct build *self) { return self->step < BUILD_TAKE; }

/* A file of more than it may have; a jail says so by its exit code, as a shell would. */
static bool met_file_limit(const struct supervise_verdict *verdict)
{
    return (verdict->kind == SUPERVISE_SIGNALLED && verdict->signal == SIGXFSZ) ||
           (verdict->kind == SUPERVISE_EXITED && verdict->code == 128 + SIGXFSZ);
}

static const char *limit_reason(enum supervise_limit limit)
{
    if (limit == SUPERVISE_LIMIT_DISK)
        return "package-too-large";
    return limit == SUPERVISE_LIMIT_WALL ? "timeout" : "limit";
}

static void fail_by_limit(struct build *self, const struct child_result *result, const char *output)
{
    enum supervise_limit limit = result->verdict.limit;
    bool is_theirs = runs_strangers(self) || limit == SUPERVISE_LIMIT_DISK;
    struct diagnosis blame = {!is_theirs, false, limit_reason(limit)};
    if (limit == SUPERVISE_LIMIT_WALL && build_installs(self) &&
        (self->index_errors > 0 || blame_has_retries(output))) {
        blame = (struct diagnosis){true, false, "index-unreachable"};
        buf_puts(&self->message, "the package index did not answer in time; ");
    }
    build_blame_reach(self, &blame, &self->message);
    if (limit == SUPERVISE_LIMIT_WALL && build_installs(self))
        buf_printf(&self->message, "installing the requirements: the time limit of %u s was reached (--env-timeout)",
                   self->spec.config->build_wall_ms / 1000);
    else
        buf_printf(&self->message, "installing the requirements: %s", result->text);
    owned_mem char *building = blame_find_building(output);
    if (building != NULL)
        buf_printf(&self->message, " while %s was built from source; " MAY_HAVE_WHEEL, building);
    fail(self, blame.is_cluster ? BLAME_CLUSTER : BLAME_PROJECT, blame.reason);
}

static bool ended_well(const struct supervise_verdict *verdict)
{
    return verdict->kind == SUPERVISE_EXITED && verdict->code == 0;
}

static bool needs_probe(const struct build *self, const struct supervise_verdict *verdict,
                        const char *output)
{
    return !self->was_probed && runs_strangers(self) && verdict->kind == SUPERVISE_EXITED &&
           blame_suspects_index(output);
}

/* Whether the step did what it was for; when it did not, the build is over or goes another way. */
static bool is_good(struct build *self, const struct child_result *result, const char *output)
{
    const struct supervise_verdict *verdict = &result->verdict;
    if (needs_probe(self, verdict, output)) {
        self->was_probed = true;
        self->after_probe = self->step;
        next(self, BUILD_PROBE);
        return false;
    }
    if (ended_well(verdict) && !(build_installs(self) && blame_has_index_error(output)))
        return true;
    if (self->step == BUILD_COMPILE) /* a file that is no Python 3 ends it with 1: no harm */
        return true;
    if (self->step == BUILD_PLUGINS) /* pytest rewrites them in each process, then */
        return true;
    if (self->step == BUILD_TAKE || self->step == BUILD_UNPACK) /* it is installed, then */
        return true;
    if (self->spec.as_of != NULL && verdict->kind == SUPERVISE_EXITED &&
        verdict->code == BUILD_EXIT_NO_DATES) {
        buf_puts(&self->message, output);
        fail(self, BLAME_CLUSTER, ENV_NO_DATES);
    } else if (self->spec.mirror != NULL && verdict->kind == SUPERVISE_EXITED &&
               verdict->code == BUILD_EXIT_DIFFERS) {
        fail_by_comparison(self, &result->out, output);
    } else if (!build_is_ours(self) && verdict->kind == SUPERVISE_EXITED && verdict->code < 125) {
        fail_by_words(self, output);
    } else if (verdict->kind == SUPERVISE_LIMITED) {
        fail_by_limit(self, result, output);
    } else if (build_installs(self) && met_file_limit(verdict)) {
        buf_puts(&self->message, "installing the requirements: a file is too large");
        fail(self, BLAME_PROJECT, "package-too-large");
    } else {
        owned_mem char *text = mem_printf("%s %.400s", result->text, output);
        fail_here(self, text);
    }
    return false;
}

/* Without jails, the path of this node's folder is part of an environment. */
static bool has_peers(const struct build *self)
{
    const struct env_config *config = self->spec.config;
    return config->runtime_dir != NULL && config->peers != NULL &&
           config->peers->exist(config->peers->arg);
}

bool build_is_portable(const struct build *self)
{
    bool has_wheels = self->step == BUILD_WHEELS || self->step == BUILD_UNPACK ||
                      (self->step >= BUILD_LOOK && self->installed_by == BUILD_WHEELS);
    return has_wheels && self->spec.config->runtime_dir != NULL && *self->spec.content != '\0';
}

bool build_has_chosen(const struct build *self)
{
    return self->pins.len > 0 || self->step >= BUILD_LOOK;
}

/* How to get the packages that were chosen: another node of this machine may have them, or one of
 * the mesh. Only one node of a machine asks the mesh. */
static enum build_step install_step(struct build *self)
{
    struct lend_place place = build_lend(self);
    enum build_step own = *place.content != '\0' && has_peers(self) ? BUILD_SEEK : BUILD_WHEELS;
    if (*place.shared == '\0' || self->was_taken)
        return own;
    self->was_taken = true;
    self->share = lend_begin(&place);
    return self->share >= 0 ? own : BUILD_TAKE;
}

/* What the resolver chose is a stranger's text like any other. */
static void take_pins(struct build *self, const struct buf *text)
{
    struct err err = ERR_INIT;
    buf_clear(&self->pins);
    buf_append(&self->pins, buf_str(text), text->len);
    if (requirements_check(buf_str(&self->pins), &err) != 0) {
        buf_printf(&self->message,
                   "the installer selected something that cannot be installed here: %s", err.text);
        fail(self, BLAME_PROJECT, err_name(&err));
        return;
    }
    self->result.is_elsewhere = self->spec.chosen(self->arg, buf_str(&self->pins));
    if (self->result.is_elsewhere)
        finish(self);
    else
        next(self, install_step(self));
}

static enum build_step first_step(struct build *self);

/* A resolver would lose them. */
static bool has_hashes(const struct build *self)
{
    return strstr(self->spec.requirements, " --hash=") != NULL ||
           (self->spec.uv != NULL && strstr(self->spec.constraints, " --hash=") != NULL);
}

/* What an installer could not reach looks to it as if it were not there. */
static void take_sift(struct build *self, const struct buf *text, const char *output)
{
    struct err err = ERR_INIT;
    owned_buf words = BUF_INIT;
    struct diagnosis blame = blame_read(output, &words);
    build_blame_reach(self, &blame, &self->message);
    if (blame.is_cluster || self->reached.failures > 0) {
        env_settings_redact(self->spec.settings, buf_str(&words), words.len, &self->message);
        if (!blame.is_cluster)
            blame = (struct diagnosis){true, false, "index-unreachable"};
        fail_or_repeat(self, &blame);
        return;
    }
    note_failed_build(self, &blame);
    buf_clear(&self->message);
    owned_buf pins = BUF_INIT;
    if (build_sift_take(self, text, &pins, &err) != 0)
        fail_here(self, err.text);
    else if (pins.len > 0 && self->spec.uv != NULL)
        take_pins(self, &pins);
    else
        next(self, first_step(self));
}

/* An index that could not be reached gives no answer. */
static void take_fit(struct build *self, const struct buf *text)
{
    struct diagnosis blame = {true, false, "index-unreachable"};
    if (self->reached.failures > 0) {
        build_blame_reach(self, &blame, &self->message);
        fail_or_repeat(self, &blame);
    } else if (text->len > 0) {
        buf_puts(&self->message, buf_str(text));
        fail(self, BLAME_PROJECT, ENV_OTHER_PYTHON);
    } else {
        next(self, has_hashes(self) ? BUILD_WHEELS : BUILD_RESOLVE);
    }
}

/* What others share was installed from wheels. */
static void take_installed(struct build *self, enum build_step by)
{
    self->installed_by = by;
    if (take_turn(self))
        next(self, BUILD_LOOK);
}

/* The time that other nodes took is not the project's. */
static void on_parcel(void *arg, const struct env_parcel *parcel)
{
    struct build *self = arg;
    self->deadline_ms += clock_mono_ms() - self->sought_ms;
    if (parcel != NULL) {
        self->parcel = mem_strdup(parcel->path);
        self->parcel_hash = parcel->hash;
    }
    next(self, parcel != NULL ? BUILD_UNPACK : BUILD_WHEELS);
}

static void seek(struct build *self)
{
    const struct env_peers *peers = self->spec.config->peers;
    struct hash name = parcel_name(self->spec.content);
    self->sought_ms = clock_mono_ms();
    peers->seek(peers->arg, &name, on_parcel, self);
}

static void take_unpacked(struct build *self, const struct child_result *result)
{
    if (ended_well(&result->verdict)) {
        take_installed(self, BUILD_WHEELS);
        return;
    }
    log_warn("env_not_unpacked", "%s %s", result->text, buf_str(&result->err));
    free(steal_ptr(&self->parcel));
    next(self, BUILD_WHEELS);
}

/* The step needs the paths of a jail, and another node's environment has its byte code. */
static bool needs_rewriting(const struct build *self)
{
    owned_mem char *path = mem_printf("%s/" BUILD_REWRITTEN, self->spec.dir);
    return self->spec.config->runtime_dir != NULL && !self->was_rewritten && !file_exists(path);
}

/* Other builds have had their turns meanwhile: what they compiled is looked for again. */
static void take_plugins(struct build *self, const struct supervise_verdict *verdict)
{
    owned_mem char *made = mem_printf("%s/" BUILD_REWRITTEN, self->spec.work);
    owned_mem char *path = mem_printf("%s/" BUILD_REWRITTEN, self->spec.dir);
    self->was_rewritten = true;
    if (ended_well(verdict))
        (void)rename(made, path);
    take_installed(self, self->installed_by);
}

static void take_look(struct build *self, const struct buf *text)
{
    struct err err = ERR_INIT;
    owned_json *found = json_in_parse(buf_str(text), text->len, &err);
    if (found == NULL) {
        fail_here(self, err.text);
    } else if (self->is_direct && !build_is_resolved(self) &&
               !requirements_cover(self->spec.requirements, json_in_str(found, "installed", "?"))) {
        give_turn(self);
        next(self, BUILD_RESOLVE);
    } else if (json_in_int(found, "plugins", 0) > 0 && needs_rewriting(self)) {
        give_turn(self);
        next(self, BUILD_PLUGINS);
    } else if (json_in_int(found, "misses", 0) > 0 && self->parcel == NULL) {
        next(self, BUILD_COMPILE);
    } else {
        give_turn(self);
        next(self, BUILD_SEAL);
    }
}

static void take_seal(struct build *self, const struct buf *text)
{
    struct err err = ERR_INIT;
    owned_json *sealed = json_in_parse(buf_str(text), text->len, &err);
    const char *pytest = json_in_str(sealed, "pytest", "");
    if (sealed == NULL) {
        fail_here(self, err.text);
    } else if (*pytest == '\0' && self->spec.mirror == NULL) {
        buf_puts(&self->message, "the new environment does not contain pytest");
        fail(self, BLAME_PROJECT, "package-install");
    } else if ((uint64_t)json_in_int(sealed, "bytes", 0) > self->spec.config->build_max_bytes) {
        buf_printf(&self->message, "the requirements need more than %llu MiB",
                   (unsigned long long)self->spec.config->build_max_bytes >> 20);
        fail(self, BLAME_PROJECT, "package-too-large");
    } else {
        snprintf(self->result.pytest_version, sizeof self->result.pytest_version, "%s", pytest);
        self->result.bytes = (uint64_t)json_in_int(sealed, "bytes", 0);
        self->result.is_portable = build_is_portable(self);
        self->result.is_done = true;
        finish(self);
    }
}

static void on_step(void *arg, struct child_result *result)
{
    struct build *self = arg;
    self->child = NULL;
    build_unwatch(self);
    build_gate_close(self);
    owned_buf output = BUF_INIT;
    buf_append(&output, buf_str(&result->err), result->err.len);
    if (self->step == BUILD_PIP) /* pip says half of it there */
        buf_append(&output, buf_str(&result->out), result->out.len);
    buf_printf(&self->log, "== %s (%llu ms)\n", step_name(self->step),
               (unsigned long long)result->wall_ms);
    env_settings_redact(self->spec.settings, buf_str(&output), output.len, &self->log);
    log_debug("env_step", "key=%.12s step=%s ms=%llu result=%s", self->spec.key,
              step_name(self->step), (unsigned long long)result->wall_ms,
              supervise_verdict_name(result->verdict.kind));
    if (!is_good(self, result, buf_str(&output)))
        return;
    switch (self->step) {
    case BUILD_RESOLVE:
        take_pins(self, &result->out);
        break;
    case BUILD_SIFT:
        take_sift(self, &result->out, buf_str(&output));
        break;
    case BUILD_FIT:
        take_fit(self, &result->out);
        break;
    case BUILD_PROBE:
        next(self, self->after_probe);
        break;
    case BUILD_WHEELS:
    case BUILD_BUILDS:
    case BUILD_PIP:
        take_installed(self, self->step);
        break;
    case BUILD_TAKE:
        if (result->err.len > 0)
            log_warn("env_damaged", "%s", buf_str(&result->err));
        if (strcmp(buf_str(&result->out), BUILD_TAKEN) == 0)
            take_installed(self, BUILD_WHEELS);
        else
            next(self, BUILD_WHEELS);
        break;
    case BUILD_SEEK:
        break;
    case BUILD_UNPACK:
        take_unpacked(self, result);
        break;
    case BUILD_LOOK:
        take_look(self, &result->out);
        break;
    case BUILD_PLUGINS:
        take_plugins(self, &result->verdict);
        break;
    case BUILD_COMPILE:
        next(self, BUILD_SEAL);
        break;
    case BUILD_SEAL:
        take_seal(self, &result->out);
        break;
    }
}

static int begin(struct build *self, enum build_step step, struct err *err)
{
    self->step = step;
    if (step == BUILD_SEEK) {
        seek(self);
        return 0;
    }
    return build_step_start(self, on_step, err);
}

static void next(struct build *self, enum build_step step)
{
    struct err err = ERR_INIT;
    if (begin(self, step, &err) != 0)
        fail_here(self, err.text);
}

static enum build_step first_step(struct build *self)
{
    const char *wanted = self->spec.requirements;
    if (self->spec.uv == NULL)
        return BUILD_PIP;
    if (self->spec.mirror != NULL)
        return install_step(self);
    /* Peers know an environment by all its packages, and pins may lack some. */
    self->is_direct = !has_hashes(self) && requirements_are_pins(wanted) && !has_peers(self) &&
                      *self->spec.preferred == '\0';
    return self->is_direct || has_hashes(self) ? install_step(self) : BUILD_RESOLVE;
}

struct build *build_start(struct event_base *base, const struct build_spec *spec,
                          build_done_fn *done, void *arg, struct err *err)
{
    struct build *self = mem_new(sizeof *self);
    struct err local = ERR_INIT;
    *self = (struct build){.base = base, .spec = *spec, .done = done, .arg = arg, .share = -1};
    self->pause = evtimer_new(base, on_paused, self);
    self->scratch = mem_printf("%s/scratch", spec->work);
    self->deadline_ms = clock_mono_ms() + spec->config->build_wall_ms;
    self->result.reason = "environment";
    err = err != NULL ? err : &local;
    self->is_unbounded = pytest_bound_is_exceeded(spec->requirements) ||
                         pytest_bound_is_exceeded(spec->constraints) ||
                         pytest_bound_is_exceeded(spec->overrides);
    self->wanted = (struct omitted_lists){spec->requirements, spec->constraints};
    int rc = build_work_make(self, err);
    if (rc == 0)
        rc = build_settings_write(self, err);
    if (rc == 0)
        rc = build_sift_follow(self, err);
    if (rc == 0)
        rc = build_inputs_write(self, err);
    if (rc == 0)
        rc = begin(self, first_step(self), err);
    if (rc == 0)
        return self;
    build_free(self);
    return NULL;
}

void build_drop(struct build *self_owned)
{
    const struct env_peers *peers = self_owned->spec.config->peers;
    if (peers != NULL)
        peers->forget(peers->arg, self_owned);
    if (self_owned->child != NULL)
        child_drop(self_owned->child);
    build_unwatch(self_owned);
    build_gate_close(self_owned);
    give_turn(self_owned);
    build_free(self_owned);
}
