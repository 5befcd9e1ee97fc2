#include "node/prepare/prepare_work.h"

#include "node/doc/arena.h"
#include "node/doc/doc_copy.h"
#include "proto/base/file.h"
#include "proto/base/json.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/rand.h"
#include "runner/intake/materialise.h"

#include <errno.h>
#include <event2/event.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#define CLASHES_FILE     "clashes.json"
#define CLASHES_FILE_MAX (4u << 20)
#define RETRY_MS 16000 /* the environments' store remembers a failure of the cluster for 15 s */

static struct timeval after_ms(unsigned ms)
{
    return (struct timeval){.tv_sec = ms / 1000, .tv_usec = (suseconds_t)(ms % 1000) * 1000};
}

/* ---- how a half ends ------------------------------------------------------------------------- */

void prepare_finish(struct prepare_work *work)
{
    prepare_give_slot_back(work);
    work->done(work->arg, &work->self);
}

static void drop_modules(struct prepared *self)
{
    for (size_t i = 0; i < self->module_count; i++)
        free((char *)(uintptr_t)self->modules[i].path);
    mem_free_at(&self->modules);
    self->module_count = 0;
}

static void forget_first_half(struct prepared *self)
{
    drop_modules(self);
    describe_fini(&self->describe);
    self->describe = (struct describe)DESCRIBE_INIT;
    buf_fini(&self->setup_log);
    mem_free_at(&self->requirements);
    opt_list_fini(&self->replacing);
    opt_list_fini(&self->placed);
    mem_free_at(&self->lost_tests);
}

/* The first half once more, in a while. */
static void retry(struct prepare_work *work, const char *why)
{
    unsigned ms = work->host->config.retry_ms ? work->host->config.retry_ms : RETRY_MS;
    struct timeval pause = after_ms(ms);
    log_warn("prepare_retry", "project=%s in_ms=%u why=%s", work->project, ms, why);
    work->was_retried = true;
    prepare_give_slot_back(work);
    forget_first_half(&work->self);
    work->then = prepare_enter_queue;
    event_add(work->later, &pause);
}

void prepare_fail(struct prepare_work *work, enum blame blame, const char *message)
{
    if (blame == BLAME_CLUSTER && !work->self.env && !work->was_retried) {
        retry(work, message);
        return;
    }
    free(work->message);
    work->message = mem_strdup(message);
    work->self.setup = (struct doc_setup){
        .outcome = OUTCOME_SETUP_FAILED, .blame = blame, .message = work->message};
    if (blame == BLAME_CLUSTER)
        log_warn("prepare_failed", "project=%s why=%s", work->project, message);
    prepare_finish(work);
}

bool prepare_fail_without(struct prepare_work *work, char *why_owned)
{
    owned_mem char *why = why_owned;
    work->was_retried = true;
    prepare_fail(work, BLAME_CLUSTER, why);
    return false;
}

void prepare_set_modules(struct prepared *self, char *const *paths, const uint64_t *sizes,
                         size_t count)
{
    drop_modules(self);
    self->modules = mem_new_array(count, sizeof *self->modules);
    self->module_count = count;
    for (size_t i = 0; i < count; i++)
        self->modules[i] =
            (struct doc_module){.path = mem_strdup(paths[i]), .bytes = sizes ? sizes[i] : 0};
}

static void use_files(struct prepared *self, char *const *paths, size_t count)
{
    owned_mem uint64_t *sizes = mem_new_array(count, sizeof *sizes);
    for (size_t i = 0; i < count; i++) {
        owned_mem char *path = mem_printf("%s/%s", self->work->src, paths[i]);
        struct stat st;
        sizes[i] = lstat(path, &st) ? 0 : (uint64_t)st.st_size;
    }
    prepare_set_modules(self, paths, sizes, count);
}

void prepare_use_candidates(struct prepared *self)
{
    if (self->work->given_count > 0) {
        prepare_use_given(self);
        return;
    }
    use_files(self, self->describe.candidates, self->describe.candidate_count);
}

void prepare_use_given(struct prepared *self)
{
    use_files(self, self->work->given, self->work->given_count);
}

void prepare_cancelled(struct prepare_work *work)
{
    work->self.setup = (struct doc_setup){.outcome = OUTCOME_CANCELLED};
    prepare_finish(work);
}

char *prepare_in_unit(const struct prepare_work *work, const char *name)
{
    return mem_printf("%s/%s", work->unit, name);
}

static void on_later(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct prepare_work *work = arg;
    work->then(work);
}

void prepare_later(struct prepare_work *work, void (*then)(struct prepare_work *work))
{
    work->then = then;
    event_del(work->later);
    event_active(work->later, EV_TIMEOUT, 0);
}

/* ---- first half: tree, description, environment ---------------------------------------------- */

void prepare_note(struct prepared *self, char *text_owned)
{
    struct describe *describe = &self->describe;
    for (size_t i = 0; i < describe->note_count; i++) {
        if (strcmp(describe->notes[i], text_owned) == 0) { /* two lists may have a line in common */
            free(text_owned);
            return;
        }
    }
    describe->notes =
        mem_resize(describe->notes, describe->note_count + 1, sizeof *describe->notes);
    describe->notes[describe->note_count++] = text_owned;
}

/* No interpreter here is what the project asks for: it is run all the same, and told. */
static void note_python(struct prepare_work *work, const struct env *env)
{
    struct describe *describe = &work->self.describe;
    if (work->req->pythons.count > 0)
        prepare_name_python(&work->self, env->python_version);
    if (!work->is_python_unmet)
        return;
    prepare_note(
        &work->self,
        mem_printf("the project asks for Python %s, which %s; %s is used", describe->requires_python,
                   work->self.python[0] ? "no node has" : "this node does not have",
                   env->python_version));
}

static void on_env(void *arg, const struct env *env, const struct env_failure *failure);

static const struct describe_list *list_at(const struct prepare_work *work, unsigned at)
{
    const struct describe *describe = &work->self.describe;
    return at == 0 && describe->full.requirements ? &describe->full : &describe->list;
}

static void note_lines(struct prepared *self, const char *text)
{
    for (; *text != '\0'; text += strcspn(text, "\n") + 1)
        prepare_note(self, mem_strndup(text, strcspn(text, "\n")));
}

static char *name_list(const struct describe_list *list)
{
    return mem_printf("%s: %s", list->source, list->why);
}

static void acquire(struct prepare_work *work)
{
    const struct describe_list *list = list_at(work, work->list);
    owned_buf wanted = BUF_INIT;
    owned_buf notes = BUF_INIT;
    struct err err = ERR_INIT;
    free(work->self.requirements);
    work->self.requirements = name_list(list);
    if (env_store_read(work->host->config.envs, list, work->is_strict, &wanted, &notes, &err)) {
        prepare_use_candidates(&work->self);
        prepare_fail(work, BLAME_PROJECT, err.text);
        return;
    }
    note_lines(&work->self, buf_str(&notes));
    work->ticket = env_acquire(work->host->config.envs,
                               &(struct env_request){.requirements = buf_str(&wanted),
                                                     .constraints = list->constraints,
                                                     .python = work->self.describe.python,
                                                     .name = work->project,
                                                     .is_strict = work->is_strict,
                                                     .leave_out = work->leave_out},
                               on_env, work);
}

/* The first list, unless the node that made the plan could not install it. */
static void choose_list(struct prepare_work *work)
{
    owned_mem char *first = name_list(list_at(work, 0));
    work->list = work->planned_list && strcmp(work->planned_list, first) != 0;
}

/* What goes beyond the list that counts costs no mark: it is left out, and told. */
static bool try_next_list(struct prepare_work *work, const struct env_failure *failure)
{
    if (failure->blame != BLAME_PROJECT || work->list > 0 || work->is_strict ||
        !work->self.describe.full.requirements)
        return false;
    const char *now = list_at(work, work->list)->source;
    const char *next = list_at(work, ++work->list)->source;
    prepare_note(&work->self,
                 mem_printf("%s could not be installed, and %s: %.400s", now,
                            strcmp(next, "none") == 0 ? "nothing is" : next, failure->message));
    prepare_later(work, acquire);
    return true;
}

static size_t count_lines(const char *text)
{
    size_t count = 0;
    for (; *text != '\0'; text++)
        count += *text == '\n';
    return count;
}

/* The Python that a project's tools name is a wish: where something cannot be had for it, the
 * node's first one may do better. `env` is what came of the wish, NULL for nothing. */
static bool try_first_python(struct prepare_work *work, const struct env *env,
                             const struct env_failure *failure)
{
    struct describe *describe = &work->self.describe;
    size_t count = 0;
    const char *first = env_store_pythons(work->host->config.envs, &count)->version;
    if (work->req->pythons.count > 0)
        first = prepare_own_python(work, work->req->pythons.items[0]);
    bool is_lacking = env ? *env->left_out != '\0' : failure->blame == BLAME_PROJECT;
    if (!describe->is_python_wish || !describe->python || !is_lacking || !first ||
        strcmp(describe->python, first) == 0)
        return false;
    describe->is_python_wish = false;
    work->self.env = env;
    work->wished_python = describe->python;
    describe->python = mem_strdup(first);
    prepare_later(work, acquire);
    return true;
}

/* Of the environments for the two Pythons, the one that more could be installed in. */
static const struct env *choose_python(struct prepare_work *work, const struct env *first)
{
    struct describe *describe = &work->self.describe;
    const struct env *wished = steal_ptr(&work->self.env);
    owned_mem char *python = steal_ptr(&work->wished_python);
    if (wished && (!first || count_lines(first->left_out) >= count_lines(wished->left_out))) {
        if (first)
            env_release(work->host->config.envs, first);
        free(describe->python);
        describe->python = steal_ptr(&python);
        return wished;
    }
    if (first)
        prepare_note(&work->self, mem_printf("Python %s is used: some requirements cannot be "
                                             "installed for %s, which the project names",
                                             describe->python, python));
    if (wished)
        env_release(work->host->config.envs, wished);
    return first;
}

static uint64_t description_key(const struct prepare_work *work);

/* A text that jobs read: a layer of its own, for the requests that have one description. */
static void keep_for_jobs(struct prepare_work *work, const char *name, const char *text)
{
    if (!text || *text == '\0')
        return;
    owned_mem char *layer = mem_printf("%s/run-%016" PRIx64 "%s", work->unit, description_key(work),
                                       work->is_strict ? "-strict" : "");
    owned_mem char *folder = mem_printf("%s/.testmesh", layer);
    owned_mem char *path = mem_printf("%s/%s", folder, name);
    struct err err = ERR_INIT;
    if (file_make_dirs(folder, 0755, &err) || file_replace(path, text, strlen(text), 0644, &err)) {
        log_warn("run_not_kept", "%s", err.text);
        return;
    }
    free(work->run);
    work->run = steal_ptr(&layer);
}

static void on_env(void *arg, const struct env *env, const struct env_failure *failure)
{
    struct prepare_work *work = arg;
    work->ticket = NULL;
    if (work->wished_python)
        env = choose_python(work, env);
    else if (try_first_python(work, env, failure))
        return;
    if (!env && try_next_list(work, failure))
        return;
    work->self.env = env;
    if (env) {
        note_python(work, env);
        note_lines(&work->self, env->left_out);
        keep_for_jobs(work, "left-out", env->left_out);
        if (!prepare_editable_begin(work))
            prepare_finish(work);
        return;
    }
    buf_puts(&work->self.setup_log, failure->log ? failure->log : "");
    prepare_use_candidates(&work->self);
    prepare_fail(work, failure->blame, failure->message);
}

/* Ends the first half if not. */
static bool can_give_what_is_asked(struct prepare_work *work)
{
    const struct describe *describe = &work->self.describe;
    if (!describe->refusal)
        return prepare_pin_python(work) && prepare_choose_services(work);
    prepare_use_candidates(&work->self);
    prepare_fail(work, BLAME_PROJECT, describe->refusal);
    return false;
}

/* `json` is describe.py's answer, fresh or kept. Returns false when it makes no sense. */
static bool take_description(struct prepare_work *work, const struct buf *json)
{
    struct err err = ERR_INIT;
    struct describe *describe = &work->self.describe;
    describe_fini(describe);
    *describe = (struct describe)DESCRIBE_INIT;
    if (describe_decode(describe, buf_str(json), json->len, &err)) {
        log_warn("describe_bad", "project=%s %s", work->project, err.text);
        return false;
    }
    /* The slot is for the describe job; an environment may take minutes. */
    prepare_give_slot_back(work);
    choose_list(work);
    if (!can_give_what_is_asked(work))
        return true;
    keep_for_jobs(work, "run.json", describe->run);
    acquire(work);
    return true;
}

static void put_words(const char *flag, struct doc_words words, struct buf *out)
{
    for (size_t i = 0; i < words.count; i++)
        buf_printf(out, "--%s=%s\n", flag, words.items[i]);
}

/* The arguments of describe.py, one on each line: the node's interpreters, then the request's
 * wishes. */
static void put_questions(const struct prepare_work *work, struct buf *out)
{
    const struct doc_options *options = &work->req->options;
    prepare_put_pythons(work, out);
    prepare_put_services(work, out);
    if (options->python)
        buf_printf(out, "--python=%s\n", options->python);
    if (options->prefer_python)
        buf_printf(out, "--prefer-python=%s\n", options->prefer_python);
    put_words("extra", options->extras, out);
    put_words("group", options->groups, out);
    if (options->coverage != DOC_COVERAGE_AS_SET)
        buf_puts(out, "--coverage\n");
    if (work->has_given_tests)
        buf_puts(out, "--given\n");
}

/* Another version of the program may say more, and to other questions something else. */
static uint64_t description_key(const struct prepare_work *work)
{
    owned_buf questions = BUF_INIT;
    put_questions(work, &questions);
    return hash_u64(describe_zip, describe_zip_len) * 31 + hash_u64(questions.data, questions.len);
}

static char *description_path(const struct prepare_work *work)
{
    return mem_printf("%s/describe-%016" PRIx64 ".json", work->unit, description_key(work));
}

static void on_described(void *arg, struct job *job, struct job_result *result)
{
    (void)job;
    struct prepare_work *work = arg;
    work->job = NULL;
    if (work->is_cancelled) {
        prepare_cancelled(work);
        return;
    }
    if (result->verdict.outcome != OUTCOME_PASSED) {
        bool is_ours = result->verdict.blame == BLAME_CLUSTER;
        prepare_fail(work, is_ours ? BLAME_CLUSTER : BLAME_PROJECT, result->verdict.message);
        return;
    }
    owned_mem char *path = description_path(work);
    struct err err = ERR_INIT;
    if (file_replace(path, buf_str(&result->blob), result->blob.len, 0644, &err))
        log_warn("describe_not_kept", "%s", err.text);
    if (!take_description(work, &result->blob))
        prepare_fail(work, BLAME_CLUSTER, "the description of the project cannot be read");
}

static void describe(struct prepare_work *work)
{
    owned_mem char *path = description_path(work);
    owned_buf kept = BUF_INIT;
    struct err err = ERR_INIT;
    if (file_read(path, DESCRIBE_MAX_BYTES, &kept, &err) == 0 && take_description(work, &kept))
        return;
    struct job_spec spec = {.kind = JOB_DESCRIBE,
                            .environment = work->host->bare,
                            .layers = {work->src},
                            .layer_count = 1,
                            .project = work->project,
                            .limits = work->host->config.limits,
                            .slot = work->host->config.slot_first + (unsigned)work->describe_slot};
    owned_buf questions = BUF_INIT;
    put_questions(work, &questions);
    for (char *rest = questions.data; *rest != '\0' && spec.arg_count < JOB_ARGS_MAX;)
        spec.args[spec.arg_count++] = strsep(&rest, "\n");
    static const struct job_callbacks callbacks = {.done = on_described};
    work->job = engine_start(work->host->config.engine, &spec, &callbacks, work, &err);
    if (!work->job)
        prepare_fail(work, BLAME_CLUSTER, err.text);
}

/* Without that file there are none. Only the grading knows test modules with unusual names. */
static void read_clashes(struct prepare_work *work)
{
    owned_mem char *path = prepare_in_unit(work, CLASHES_FILE);
    owned_buf text = BUF_INIT;
    if (file_read(path, CLASHES_FILE_MAX, &text, NULL))
        return;
    owned_json *clashes = json_in_parse(buf_str(&text), text.len, NULL);
    const json_t *files = json_object_get(clashes, "replacing");
    const char *lost = json_in_str(clashes, "lost_tests", NULL);
    const json_t *notes = json_object_get(clashes, "notes");
    for (size_t i = 0; i < json_array_size(notes) && i < DOC_NOTES_MAX; i++)
        if (json_is_string(json_array_get(notes, i)))
            opt_list_add(&work->self.placed, json_string_value(json_array_get(notes, i)));
    if (!work->compares)
        return;
    for (size_t i = 0; i < json_array_size(files) && i < DOC_WORDS_MAX; i++) {
        const char *file = json_string_value(json_array_get(files, i));
        size_t at = 0;
        while (file && at < work->given_count && strcmp(work->given[at], file) != 0)
            at++;
        if (file && at == work->given_count)
            opt_list_add(&work->self.replacing, file);
    }
    work->self.lost_tests = lost && !work->keeps_own ? mem_strdup(lost) : NULL;
}

/* The programs of a search need no environment. */
static void use_tree(struct prepare_work *work)
{
    if (work->compares || work->placement)
        read_clashes(work);
    if (work->is_search)
        prepare_finish(work);
    else
        describe(work);
}

static void on_materialised(void *arg, const struct err *err)
{
    struct prepare_work *work = arg;
    work->materialise = NULL;
    if (err) {
        prepare_fail(work, BLAME_CLUSTER, err->text);
        return;
    }
    if (rename(work->src_fresh, work->src)) {
        owned_mem char *why = mem_printf("the tree of %s: %s", work->project, strerror(errno));
        prepare_remove(work->host, work->src_fresh);
        prepare_fail(work, BLAME_CLUSTER, why);
        return;
    }
    use_tree(work);
}

void prepare_first_half(struct prepare_work *work)
{
    struct err err = ERR_INIT;
    if (file_exists(work->src)) {
        (void)utimensat(AT_FDCWD, work->unit, NULL, 0); /* of several the least used goes first */
        use_tree(work);
        return;
    }
    if (file_make_dirs(work->unit, 0755, &err)) {
        prepare_fail(work, BLAME_CLUSTER, err.text);
        return;
    }
    uint64_t random;
    rand_system(&random, sizeof random);
    free(work->src_fresh);
    work->src_fresh = mem_printf("%s.%016" PRIx64, work->src, random);
    owned_mem char *clashes =
        work->compares || work->placement ? prepare_in_unit(work, CLASHES_FILE) : NULL;
    work->materialise =
        materialise_start(work->host->config.base,
                          &(struct materialise_spec){.bundle_path = work->bundle_path,
                                                     .bundle = work->bundle,
                                                     .overlay_path = work->overlay_path,
                                                     .overlay = work->overlay,
                                                     .replaces_tests = work->given_count > 0 && !work->keeps_own,
                                                     .placement = work->placement,
                                                     .clashes_path = clashes,
                                                     .out_dir = work->src_fresh,
                                                     .program = work->host->program},
                          on_materialised, work, &err);
    if (!work->materialise)
        prepare_fail(work, BLAME_CLUSTER, err.text);
}

static char *unit_name(const struct prepare_work *work, const struct prepare_spec *spec)
{
    struct hash_state state;
    struct hash unit;
    char hex[HASH_HEX];
    hash_init(&state);
    hash_update(&state, spec->tree.bytes, HASH_BYTES);
    if (spec->overlay_path)
        hash_update(&state, spec->overlay.bytes, HASH_BYTES);
    if (spec->given_count > 0)
        hash_update(&state, "given", 5);
    if (work->compares)
        hash_update(&state, work->keeps_own ? "keeps" : "swaps", 5);
    if (work->placement)
        hash_update(&state, work->placement, strlen(work->placement));
    hash_final(&state, &unit);
    return mem_strdup(hash_hex(&unit, hex));
}

static void keep_request(struct prepare_work *work, const struct prepare_spec *spec)
{
    struct doc_req req = {0};
    if (spec->req)
        req = (struct doc_req){.options = spec->req->options,
                               .rules = spec->req->rules,
                               .services = spec->req->services,
                               .given_services = spec->req->given_services,
                               .given_variables = spec->req->given_variables,
                               .pythons = spec->req->pythons,
                               .given_python = spec->req->given_python};
    work->arena = arena_new(1024);
    work->req = doc_copy_req(work->arena, &req);
    if (spec->plan)
        work->planned_python = arena_text(work->arena, spec->plan->python, DOC_NAME_MAX);
    work->usable_services = work->planned_python ? spec->plan->services : req.services;
    if (work->planned_python && spec->is_of_plan) {
        const char *left_out = spec->plan->left_out ? spec->plan->left_out : "";
        work->planned_list = arena_text(work->arena, spec->plan->requirements, DOC_TEXT_MAX);
        work->leave_out = arena_text(work->arena, left_out, DOC_LEFT_OUT_MAX);
    }
    work->is_strict = req.options.is_strict || req.options.has_strict_verdicts;
    work->has_given_tests = spec->req && spec->req->grading && spec->req->grading->module_count > 0;
    work->compares = work->has_given_tests && spec->given_count > 0 && spec->req->grading->seed;
    work->keeps_own = work->compares && spec->req->grading->keeps_own;
    if (spec->overlay_path && spec->req && spec->req->grading)
        work->placement = arena_text(work->arena, spec->req->grading->placement, DOC_PLACEMENT_MAX);
    if (spec->secrets)
        (void)variables_take(&work->secrets, spec->secrets->bytes, spec->secrets->len);
}

struct prepared *prepare_start(struct prepare_host *host, const struct prepare_spec *spec,
                               prepare_done_fn *done, void *arg)
{
    struct prepare_work *work = mem_new(sizeof *work);
    work->self.work = work;
    work->host = host;
    work->describe_slot = -1;
    work->group = spec->group;
    keep_request(work, spec);
    owned_mem char *unit = unit_name(work, spec);
    work->is_search = spec->search != NULL;
    if (spec->search)
        work->search = *spec->search;
    work->project = mem_strdup(spec->project);
    work->bundle_path = mem_strdup(spec->bundle_path);
    work->overlay_path = spec->overlay_path ? mem_strdup(spec->overlay_path) : NULL;
    work->bundle = spec->bundle;
    work->overlay = spec->overlay;
    work->given = mem_new_array(spec->given_count + 1, sizeof *work->given);
    for (size_t i = 0; i < spec->given_count; i++)
        work->given[work->given_count++] = mem_strdup(spec->given[i]);
    work->unit = mem_printf("%s/%s", host->dir, unit);
    work->src = prepare_in_unit(work, "src");
    work->done = done;
    work->arg = arg;
    work->later = event_new(host->config.base, -1, 0, on_later, work);
    env_store_expect(host->config.envs);
    prepare_add_work(work);
    prepare_enter_queue(work);
    return &work->self;
}

/* ---- the end --------------------------------------------------------------------------------- */

void prepare_cancel(struct prepared *self)
{
    struct prepare_work *work = self->work;
    if (work->is_cancelled)
        return;
    work->is_cancelled = true;
    if (work->job) {
        job_cancel(work->job);
        return;
    }
    prepare_leave_queue(work);
    if (work->materialise)
        materialise_cancel(steal_ptr(&work->materialise));
    if (work->ticket)
        env_cancel(steal_ptr(&work->ticket));
    prepare_later(work, prepare_cancelled);
}

void prepare_free(struct prepared *self_owned)
{
    if (!self_owned)
        return;
    struct prepare_work *work = self_owned->work;
    prepare_leave_queue(work);
    prepare_drop_work(work);
    if (work->materialise)
        materialise_cancel(work->materialise);
    if (work->ticket)
        env_cancel(work->ticket);
    if (self_owned->env)
        env_release(work->host->config.envs, self_owned->env);
    event_free(work->later);
    prepare_give_slot_back(work);
    forget_first_half(self_owned);
    free(work->project);
    free(work->bundle_path);
    free(work->overlay_path);
    for (size_t i = 0; i < work->given_count; i++)
        free(work->given[i]);
    free(work->given);
    free(work->unit);
    free(work->src);
    free(work->src_fresh);
    prepare_editable_free(work);
    free(work->run);
    free(work->wished_python);
    prepare_layer_fini(&work->pyc);
    prepare_layer_fini(&work->collected);
    prepare_layer_fini(&work->initial);
    free(work->services);
    for (size_t i = 0; i < SEARCH_PROGRAMS; i++)
        prepare_layer_fini(&work->programs[i]);
    free(work->message);
    free(work->fault);
    variables_fini(&work->secrets);
    arena_free(work->arena);
    free(work);
}
