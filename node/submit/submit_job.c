/* submit_job: performs the I/O of a submission. handle_event() gives an event to the state machine,
 * together with the current state of the mesh, and starts the effect that the machine returns. The
 * effect's completion is the next event. Unpacking and surveys (jobs that detect the format of
 * tests) first wait in a queue that all submissions share. */
#include "node/submit/submit_job.h"

#include "node/doc/doc_view.h"
#include "node/pool.h"
#include "node/submit/order.h"
#include "node/submit/stress_bundle.h"
#include "node/submit/submitter.h"
#include "node/submit/survey.h"
#include "node/submit/unpack_queue.h"
#include "proto/base/clock.h"
#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/places.h"
#include "proto/base/rand.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>

#define LOG_BYTES_MAX ((size_t)4 << 20) /* read on the loop, from the page cache */

struct submit_jobs {
    struct unpack_queue queue;
    unsigned count;
    bool is_slot_busy[BACKEND_SLOTS];
};

static_assert(UNPACK_AHEAD + PLACES_FURTHER <= BACKEND_SLOTS,
              "a survey has a turn in the queue, and needs a slot");

struct submit_job {
    struct submit submit;
    struct backend *backend;
    char *folder;
    submit_job_done_fn *done;
    void *arg;

    struct submit_effect effect; /* the effect in progress */
    struct unpack_entry entry;
    struct intake *intake;
    struct survey *survey;
    unsigned slot;           /* the survey's index in `is_slot_busy` */
    size_t callbacks;        /* completions that SUBMIT_FETCH or SUBMIT_STORE still waits for */
    struct err failure;      /* the error of SUBMIT_FETCH or SUBMIT_STORE */
    struct opt_list fetched; /* the paths of the bundles that SUBMIT_FETCH verified */
    struct hash pinned;      /* the bundle that pin_base() protects; or zeros */
    struct hash secret;      /* the blob that SUBMIT_STORE wrote; or none */
};

void submit_jobs_open(struct backend *backend)
{
    backend->submit_jobs = mem_new(sizeof *backend->submit_jobs);
    backend->submit_jobs->queue.limit = backend->config.cores + 1;
}

void submit_jobs_close(struct backend *backend)
{
    assert(backend->submit_jobs->count == 0);
    free(backend->submit_jobs);
}

unsigned submit_jobs_count(const struct backend *backend) { return backend->submit_jobs->count; }

int submit_job_disk_error(struct err *err)
{
    return err_refuse(err, ERR_UNAVAILABLE,
                      errno == ENOSPC || errno == EDQUOT ? "disk-full" : "disk", "staging: %s",
                      strerror(errno));
}

struct submit_job *submit_job_new(struct backend *backend, struct err *err)
{
    uint64_t random;
    rand_system(&random, sizeof random);
    owned_mem char *folder =
        mem_printf("%s/upload-%016" PRIx64, store_tmp_dir(backend->config.store), random);
    if (mkdir(folder, 0700)) {
        submit_job_disk_error(err);
        return NULL;
    }
    struct submit_job *self = mem_new(sizeof *self);
    self->backend = backend;
    self->folder = steal_ptr(&folder);
    backend->submit_jobs->count++;
    return self;
}

/* Keeps the store from repacking `base`, the bundle to which a patch applies, and releases the
 * previous pin. A zero hash only releases. */
static void pin_base(struct submit_job *self, const struct hash *base)
{
    struct store *store = self->backend->config.store;
    if (doc_hash_is_set(&self->pinned))
        store_unpin_blob(store, &self->pinned);
    self->pinned = *base;
    if (doc_hash_is_set(base))
        store_pin_blob(store, base);
}

void submit_job_free(struct submit_job *self)
{
    const struct backend_config *config = &self->backend->config;
    assert(self->effect.kind != SUBMIT_STORE && self->effect.kind != SUBMIT_MERGE && !self->intake);
    survey_drop(self->survey);
    host_forget(config->host, self);
    unpack_queue_leave(&self->backend->submit_jobs->queue, &self->entry);
    store_remove_tmp(config->store, self->folder);
    self->backend->submit_jobs->count--;
    submit_fini(&self->submit);
    pin_base(self, &(struct hash){0});
    opt_list_fini(&self->fetched);
    free(self->folder);
    free(self);
}

struct submit_input *submit_job_input(struct submit_job *self) { return &self->submit.input; }

uint64_t submit_job_id(const struct submit_job *self) { return self->submit.outcome.id; }

char *submit_job_archive_path(const struct submit_job *self, enum submit_archive archive)
{
    return mem_printf("%s/%s.zip", self->folder, submit_archive_name(archive));
}

/* ---- effects --------------------------------------------------------------------------------- */

/* Each function that performs an effect ends in one call of handle_event(), now or later. That call
 * may free the submission. */
static void handle_event(struct submit_job *self, struct submit_event event);

static const struct err *failure_or_null(const struct err *err)
{
    return err && err->code != ERR_NONE ? err : NULL;
}

static void on_looked_up(void *arg, uint64_t id, bool is_known, uint64_t stale_ms)
{
    struct submit_job *self = arg;
    const struct backend_config *config = &self->backend->config;
    struct err err = ERR_INIT;
    struct submit_event event = {.kind = SUBMIT_RETURN};
    (void)is_known;
    (void)stale_ms;
    event.standing = host_standing(config->host, id, &event.replicas);
    event.found = host_find_key(config->host, id);
    event.doc = store_find(config->store, id, &err);
    event.err = event.doc ? NULL : &err;
    handle_event(self, event);
}

static void on_unpacked(void *arg, struct intake_result *result, const struct err *err)
{
    struct submit_job *self = arg;
    self->intake = NULL;
    unpack_queue_finish(&self->backend->submit_jobs->queue, &self->entry);
    handle_event(self, (struct submit_event){
                           .kind = SUBMIT_RETURN, .unpacked = result, .err = result ? NULL : err});
}

static const char *fetched_path(const struct submit_job *self, const struct hash *bundle)
{
    char hex[HASH_HEX];
    for (size_t i = 0; bundle && i < self->fetched.count; i++)
        if (strstr(self->fetched.items[i], hash_hex(bundle, hex)))
            return self->fetched.items[i];
    assert(!bundle);
    return NULL;
}

static void start_unpack(struct submit_job *self)
{
    const struct backend_config *config = &self->backend->config;
    const struct submit_effect *effect = &self->effect;
    struct err err = ERR_INIT;
    const char *name = submit_archive_name(effect->archive);
    owned_mem char *out =
        mem_printf("%s/%s%s%s", self->folder, effect->is_of_survey ? "survey/" : "", name,
                   effect->base ? "-with-base" : "");
    owned_mem char *archive = effect->is_of_survey ? mem_printf("%s.tar", out)
                                                   : submit_job_archive_path(self, effect->archive);
    struct intake_spec spec = effect->intake;
    spec.zip_path = archive;
    spec.out_dir = out;
    spec.base_path = fetched_path(self, effect->base);
    spec.patch_path = fetched_path(self, effect->patch);
    spec.limits_set = true;
    spec.limits = config->archive_limits;
    spec.program = config->program;
    self->intake = intake_start(config->base, &spec, on_unpacked, self, &err);
    if (!self->intake)
        on_unpacked(self, NULL, &err);
}

static void on_surveyed(void *arg, const char *report, const struct err *err)
{
    struct submit_job *self = arg;
    struct submit_jobs *jobs = self->backend->submit_jobs;
    self->survey = NULL;
    jobs->is_slot_busy[self->slot] = false;
    unpack_queue_finish(&jobs->queue, &self->entry);
    handle_event(self, (struct submit_event){.kind = SUBMIT_RETURN, .report = report, .err = err});
}

static void start_survey(struct submit_job *self)
{
    const struct backend_config *config = &self->backend->config;
    bool *is_busy = self->backend->submit_jobs->is_slot_busy;
    struct err err = ERR_INIT;
    owned_mem char *folder = mem_printf("%s/survey", self->folder);
    for (self->slot = 0; is_busy[self->slot];)
        self->slot++;
    is_busy[self->slot] = true;
    self->survey = survey_start(config,
                                &(struct survey_spec){.tests = self->effect.tests,
                                                      .question = self->effect.question,
                                                      .folder = folder,
                                                      .slot = config->slot_first + self->slot},
                                on_surveyed, self, &err);
    if (!self->survey)
        on_surveyed(self, NULL, &err);
}

static void on_turn(void *arg)
{
    struct submit_job *self = arg;
    if (self->effect.kind == SUBMIT_SURVEY)
        start_survey(self);
    else
        start_unpack(self);
}

static void cancel_unpack(struct submit_job *self)
{
    if (self->intake)
        intake_cancel(steal_ptr(&self->intake));
    handle_event(self, (struct submit_event){.kind = SUBMIT_RETURN});
}

static void pack_programs(struct submit_job *self)
{
    struct err err = ERR_INIT;
    __attribute__((cleanup(intake_result_fini))) struct intake_result result = {0};
    owned_mem char *path = mem_printf("%s/packed.zst", self->folder);
    int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    int rc = fd < 0 ? submit_job_disk_error(&err)
                    : stress_bundle(self->effect.programs, fd, path, &result, &err);
    handle_event(self, (struct submit_event){
                           .kind = SUBMIT_RETURN, .unpacked = &result, .err = rc ? &err : NULL});
}

struct merging {
    struct pool_job job;
    struct submit_job *owner;  /* its `effect` stays unchanged while the thread reads it */
    const struct doc *earlier; /* an owned snapshot (doc_view.h) */
    struct delta merged;
    struct err err;
    int rc;
};

static bool merge_in_pool(struct pool_job *job)
{
    struct merging *self = (struct merging *)job;
    const struct submit_effect *effect = &self->owner->effect;
    assert(effect->kind == SUBMIT_MERGE);
    self->rc =
        rerun_delta(self->earlier, effect->rerun, effect->delta->req, &self->merged, &self->err);
    return false;
}

static void on_merged(struct pool_job *job)
{
    owned_mem struct merging *self = (struct merging *)job;
    doc_view_free(self->earlier);
    handle_event(self->owner, (struct submit_event){.kind = SUBMIT_RETURN,
                                                    .merged = &self->merged,
                                                    .err = self->rc ? &self->err : NULL});
    delta_fini(&self->merged);
}

static void start_merge(struct submit_job *self)
{
    struct merging *merging = mem_new(sizeof *merging);
    *merging = (struct merging){.job = {.step = merge_in_pool, .done = on_merged},
                                .owner = self,
                                .earlier = doc_view_new(self->effect.earlier)};
    pool_submit(self->backend->config.pool, QUEUE_DOCUMENTS, &merging->job);
}

static bool has_bundle(const struct submit_job *self, size_t at)
{
    return store_has_blob(self->backend->config.store, &self->effect.bundles[at].hash,
                          STORE_EXT_BUNDLE);
}

static void end_fetch(struct submit_job *self)
{
    const struct err failure = self->failure;
    struct submit_event event = {.kind = SUBMIT_RETURN, .err = failure_or_null(&failure)};
    self->failure.code = ERR_NONE; /* the machine may go on without the files */
    for (size_t i = 0; i < self->effect.bundle_count && !event.missing; i++)
        if (!has_bundle(self, i))
            event.missing = &self->effect.bundles[i].hash;
    handle_event(self, event);
}

static void on_fetched(void *arg, struct blob_checked *result)
{
    struct submit_job *self = arg;
    if (result->path)
        opt_list_add(&self->fetched, result->path);
    else
        err_set(&self->failure, ERR_UNAVAILABLE, "this node cannot read the earlier files now");
    if (--self->callbacks == 0)
        end_fetch(self);
}

static void fetch_bundles(struct submit_job *self)
{
    self->callbacks = self->effect.bundle_count;
    for (size_t i = 0; i < self->effect.bundle_count; i++) {
        const struct submit_bundle *bundle = &self->effect.bundles[i];
        if (bundle->is_base)
            pin_base(self, &bundle->hash);
        host_blob(self->backend->config.host,
                  &(struct host_wanted){.eval = self->effect.id,
                                        .hash = &bundle->hash,
                                        .ext = STORE_EXT_BUNDLE,
                                        .access = bundle->is_base ? BLOB_BASE : BLOB_INSPECT},
                  on_fetched, self);
    }
    if (self->callbacks == 0)
        end_fetch(self);
}

static void on_log(void *arg, struct blob_checked *result)
{
    owned_buf text = BUF_INIT;
    bool is_read = result->path && file_read(result->path, LOG_BYTES_MAX, &text, NULL) == 0;
    handle_event(arg, (struct submit_event){.kind = SUBMIT_RETURN,
                                            .report = is_read ? buf_str(&text) : NULL});
}

static void read_log(struct submit_job *self)
{
    host_blob(self->backend->config.host,
              &(struct host_wanted){.eval = self->effect.id,
                                    .hash = self->effect.log,
                                    .ext = STORE_EXT_SET_UP,
                                    .access = BLOB_INSPECT},
              on_log, self);
}

static void on_stored(void *arg, const struct err *err, const struct hash *hash)
{
    struct submit_job *self = arg;
    (void)hash;
    if (failure_or_null(err) && !failure_or_null(&self->failure))
        self->failure = *err;
    if (--self->callbacks == 0)
        handle_event(self, (struct submit_event){.kind = SUBMIT_RETURN,
                                                 .err = failure_or_null(&self->failure),
                                                 .secret = self->secret});
}

static void store_blobs(struct submit_job *self)
{
    const struct backend_config *config = &self->backend->config;
    const struct submit_effect *effect = &self->effect;
    self->callbacks = 1 + effect->bundle_count + (effect->secret != NULL);
    if (effect->secret) {
        struct secret_place place = host_secrets(config->host);
        owned_buf sealed = BUF_INIT;
        secret_seal(&place, &self->submit.input.digest, effect->secret, &sealed);
        self->secret = hash_of(sealed.data, sealed.len);
        store_put_blob(config->store, sealed.data, sealed.len, SECRET_EXT, on_stored, self);
    }
    for (size_t i = 0; i < effect->bundle_count; i++)
        store_adopt_blob(config->store, effect->bundles[i].path, &effect->bundles[i].hash,
                         STORE_EXT_BUNDLE, on_stored, self);
    on_stored(self, NULL, NULL);
}

static void on_announced(void *arg, const struct err *err, uint64_t id, unsigned replicas,
                         unsigned retry_s)
{
    handle_event(arg, (struct submit_event){.kind = SUBMIT_RETURN,
                                            .err = failure_or_null(err),
                                            .id = id,
                                            .replicas = replicas,
                                            .retry_s = retry_s});
}

/* ---- the exit -------------------------------------------------------------------------------- */

/* Deletes an unneeded secret, and reports the outcome. Unused bundles are left to the store's
 * garbage collection. */
static void finish_job(struct submit_job *self)
{
    const struct submit *submit = &self->submit;
    const struct submit_outcome *outcome = &submit->outcome;
    if (doc_hash_is_set(&self->secret) &&
        !host_needs_secret(self->backend->config.host, outcome->id, &self->secret))
        store_remove_blob(self->backend->config.store, &self->secret, SECRET_EXT);
    const struct viewer *viewer = &submit_job_input(self)->viewer;
    owned_mem char *user = submitter_name(viewer);
    if (outcome->kind == SUBMIT_REFUSED)
        submitter_log_refusal(viewer, &outcome->err);
    if (outcome->kind == SUBMIT_ACCEPTED && submit->delta.req)
        log_info("eval_accepted", "id=%" PRIu64 " projects=%zu replicas=%u user=%s", outcome->id,
                 submit->unpacked[SUBMIT_PROJECTS].project_count, outcome->replicas, user);
    self->done(self->arg, submit);
}

/* ---- the machine ----------------------------------------------------------------------------- */

static struct submit_effect next_effect(struct submit_job *self, const struct submit_event *event)
{
    const struct backend_config *config = &self->backend->config;
    __attribute__((cleanup(opt_list_fini))) struct opt_list pythons = {0};
    host_list_pythons(config->host, &pythons);
    struct submit_facts facts = {.now_ms = clock_wall_ms(),
                                 .free_id = backend_draw_id(self->backend),
                                 .is_draining = self->backend->is_draining,
                                 .pythons = doc_words_of(&pythons),
                                 .services = host_find_services(config->host),
                                 .node_count = host_count_runners(config->host),
                                 .module_timeout_ms = host_module_timeout_ms(config->host),
                                 .git_hosts = config->git_hosts,
                                 .find_order = order_find,
                                 .list_series = order_list_series,
                                 .list_marked = order_list_marked,
                                 .order_arg = self->backend};
    rand_system(&facts.random, sizeof facts.random);
    return submit_step(&self->submit, event, &facts);
}

static void handle_event(struct submit_job *self, struct submit_event event)
{
    struct host *host = self->backend->config.host;
    struct submit_effect effect = next_effect(self, &event);
    if (effect.kind != SUBMIT_WAIT)
        self->effect = effect;
    switch (effect.kind) {
    case SUBMIT_WAIT:
        break;
    case SUBMIT_ASK:
        host_ask(host, effect.id, on_looked_up, self);
        break;
    case SUBMIT_UNPACK:
    case SUBMIT_SURVEY:
        unpack_queue_enter(&self->backend->submit_jobs->queue, &self->entry);
        break;
    case SUBMIT_CANCEL:
        cancel_unpack(self);
        break;
    case SUBMIT_PACK:
        pack_programs(self);
        break;
    case SUBMIT_MERGE:
        start_merge(self);
        break;
    case SUBMIT_FETCH:
        fetch_bundles(self);
        break;
    case SUBMIT_READ:
        read_log(self);
        break;
    case SUBMIT_STORE:
        store_blobs(self);
        break;
    case SUBMIT_ANNOUNCE:
        host_submit(host, effect.delta, on_announced, self);
        break;
    case SUBMIT_EXIT:
        finish_job(self);
        break;
    }
}

void submit_job_start(struct submit_job *self, uint64_t bytes, submit_job_done_fn *done, void *arg)
{
    assert(done && !self->done);
    self->done = done;
    self->arg = arg;
    self->entry = (struct unpack_entry){
        .begin = on_turn, .arg = self, .bytes = bytes, .submitter = submit_job_input(self)->who};
    handle_event(self, (struct submit_event){.kind = SUBMIT_START});
}

void submit_job_abandon(struct submit_job *self)
{
    assert(self->done);
    handle_event(self, (struct submit_event){.kind = SUBMIT_ABANDON});
}
