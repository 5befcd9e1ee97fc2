/* The engine, the environments' store, the unpacker and the pool, as the linker finds them before
 * the real ones. Each records its call in `fake`, and the test ends it. */
#ifndef TESTS_UNIT_PREPARE_FAKES_H
#define TESTS_UNIT_PREPARE_FAKES_H

#include "node/pool.h"
#include "node/prepare/prepare.h"
#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "runner/env/build_tools.h"
#include "runner/env/env_uv.h"
#include "runner/intake/helper.h"
#include "runner/intake/materialise.h"
#include "runner/languages/languages.h"
#include "runner/services/installed.h"

#include <assert.h>
#include <stdio.h>

static struct fake {
    /* At most one of the three is pending. */
    void (*job_done)(void *arg, struct job *job, struct job_result *result);
    env_done_fn *env_done;
    materialise_done_fn *tree_done;
    helper_done_fn *helper_done; /* is called through `tree_done` */
    void *arg;
    enum job_kind kind;
    unsigned slot;
    char python[16];
    char requirements[64];
    char as_of[16];
    char args[4096]; /* of the job, each with a space after it */
    bool counts_imports, needs_all, has_other_pythons;
    const char *refused; /* the requirements that env_store_read() refuses; or NULL */
    const char *uv;      /* the program; or NULL */
    bool lacks_tools;
    bool is_job_cancelled;
    bool refuses_jobs;
    int envs_held;
} fake;

struct job *engine_start(struct engine *self, const struct job_spec *spec,
                         const struct job_callbacks *callbacks, void *arg, struct err *err)
{
    (void)self;
    if (fake.refuses_jobs) {
        err_set(err, ERR_IO, "injected");
        return NULL;
    }
    fake.job_done = callbacks->done;
    fake.arg = arg;
    fake.kind = spec->kind;
    fake.slot = spec->slot;
    fake.counts_imports = spec->asked.imports;
    owned_buf args = BUF_INIT;
    for (size_t i = 0; i < spec->arg_count; i++)
        buf_printf(&args, "%s ", spec->args[i]);
    snprintf(fake.args, sizeof fake.args, "%s", buf_str(&args));
    return (struct job *)&fake;
}

void engine_warm_if_free(struct engine *self, const struct job_environment *environment)
{
    (void)self, (void)environment;
}

void job_cancel(struct job *self)
{
    assert(self && fake.job_done);
    fake.is_job_cancelled = true;
}

static inline void fake_end_job(enum blame blame, const char *report)
{
    struct verdict records = {.is_counted = blame == BLAME_NONE};
    struct job_result result = {.verdict = {.outcome = blame ? OUTCOME_FAILED : OUTCOME_PASSED,
                                            .blame = blame,
                                            .message = "injected"},
                                .modules = &(struct verdict_module){.path = "test_found.py"},
                                .module_count = 1,
                                .records = &records};
    buf_puts(&result.blob, report);
    steal_ptr (&fake.job_done)(fake.arg, (struct job *)&fake, &result);
    buf_fini(&result.blob);
}

const struct python *env_store_pythons(const struct env_store *self, size_t *count)
{
    static const struct python pythons[] = {{.version = "3.11.2", .abi = "311"},
                                            {.version = "3.12.1", .abi = "312"},
                                            {.version = "3.9.1", .abi = "39"},
                                            {.version = "3.14.0", .abi = "314"}};
    (void)self;
    *count = countof(pythons);
    return pythons;
}

struct env_bind env_store_uv(const struct env_store *self)
{
    (void)self;
    return (struct env_bind){fake.uv, ENV_UV};
}

const char *env_store_installer(const struct env_store *self)
{
    (void)self;
    return fake.uv ? "uv" : "pip";
}

char *build_tools_find_missing(const struct python *pythons, size_t count)
{
    (void)pythons, (void)count;
    return fake.lacks_tools ? mem_strdup("gcc") : NULL;
}

bool env_store_has_jails(const struct env_store *self)
{
    (void)self;
    return true;
}

void env_store_expect(struct env_store *self) { (void)self; }

int env_store_read(const struct env_store *self, const struct describe_list *list, bool needs_all,
                   struct list_texts *out, struct err *err)
{
    (void)self, (void)needs_all;
    out->lacks_source = doc_choice_is_equal(list->requirements, fake.refused);
    if (out->lacks_source)
        return err_set(err, ERR_INVALID, "refused");
    buf_puts(&out->requirements, list->requirements);
    return 0;
}

struct env_ticket *env_acquire(struct env_store *self, const struct env_request *request,
                               env_done_fn *done, void *arg)
{
    (void)self;
    fake.env_done = done;
    fake.arg = arg;
    snprintf(fake.python, sizeof fake.python, "%s", request->python ? request->python : "3.11.2");
    snprintf(fake.requirements, sizeof fake.requirements, "%s", request->requirements);
    snprintf(fake.as_of, sizeof fake.as_of, "%s", request->as_of ? request->as_of : "");
    fake.needs_all = request->needs_all;
    fake.has_other_pythons = request->other_pythons && *request->other_pythons;
    return (struct env_ticket *)&fake;
}

/* No environment is requested early, so that at most one operation is pending. */
bool env_must_wait(const struct env_ticket *ticket)
{
    (void)ticket;
    return false;
}

bool env_awaits_installer(const struct env_ticket *ticket)
{
    (void)ticket;
    return false;
}

/* The tests set no `on_activity`, so the next four are only linked. */
void env_put_activity(const struct env_ticket *ticket, struct buf *out)
{
    (void)ticket;
    (void)out;
    abort();
}

void env_store_redact(const struct env_store *self, const char *text, struct buf *out)
{
    (void)self;
    (void)text;
    (void)out;
    abort();
}

const char *job_find_import(const struct job *self, uint64_t *took_ms)
{
    (void)self;
    *took_ms = 0;
    abort();
}

const struct capture *job_printed(const struct job *self, size_t module)
{
    (void)self;
    (void)module;
    abort();
}

const char *env_store_read_graph(struct env_store *self, const struct env *env)
{
    (void)self, (void)env;
    return "";
}

void env_cancel(struct env_ticket *ticket_owned)
{
    assert(ticket_owned && fake.env_done);
    fake.env_done = NULL;
}

void env_release(struct env_store *self, const struct env *env)
{
    (void)self;
    fake.envs_held--;
    free((void *)env->key);
    free((void *)env);
}

static inline void fake_fail_env(enum blame blame, const char *reason, const char *message)
{
    const struct env_failure failure = {
        .blame = blame, .reason = reason, .message = message, .log = "log\n"};
    steal_ptr (&fake.env_done)(fake.arg, NULL, &failure);
}

static inline void fake_end_env(enum blame blame, const char *left_out)
{
    if (blame) {
        fake_fail_env(blame, ENV_FAILED_BUILD, "injected");
        return;
    }
    env_done_fn *done = steal_ptr(&fake.env_done);
    const char *version = mem_strdup(fake.python);
    struct env env = {.key = version,
                      .dir = "",
                      .root = ENV_ROOT,
                      .site_packages = ENV_ROOT "/absent",
                      .python_version = version,
                      .missing = "",
                      .older = "",
                      .left_out = left_out};
    fake.envs_held++;
    done(fake.arg, mem_dup(&env, sizeof env), NULL);
}

struct materialise *materialise_start(struct event_base *base, const struct materialise_spec *spec,
                                      materialise_done_fn *done, void *arg, struct err *err)
{
    (void)base;
    owned_mem char *source = mem_printf("%s/tested.c", spec->out_dir);
    if (file_make_dirs(spec->out_dir, 0755, err) || file_replace(source, ";", 1, 0644, err))
        return NULL;
    fake.tree_done = done;
    fake.arg = arg;
    return (struct materialise *)&fake;
}

void materialise_cancel(struct materialise *self)
{
    assert(self && fake.tree_done);
    fake.tree_done = NULL;
}

static void fake_end_helper(void *arg, const struct err *err)
{
    fake.helper_done(arg, err ? (int)err->code : 0, NULL, err);
}

struct helper *helper_start(struct event_base *base, const struct helper_spec *spec,
                            helper_done_fn *done, void *arg, struct err *err)
{
    (void)base, (void)spec, (void)err;
    fake.tree_done = fake_end_helper;
    fake.helper_done = done;
    fake.arg = arg;
    return (struct helper *)&fake;
}

void helper_drop(struct helper *self) { materialise_cancel((struct materialise *)self); }

static inline void fake_end_tree(enum blame blame)
{
    static const struct err err = {.code = ERR_IO, .text = "injected"};
    steal_ptr (&fake.tree_done)(fake.arg, blame ? &err : NULL);
}

/* A job runs at once, and ends in the next turn of the loop. */
struct pool *pool_start(struct event_base *base, const struct pool_spec *spec, struct err *err)
{
    (void)spec, (void)err;
    return (struct pool *)base;
}

static void fake_end_pool_job(evutil_socket_t fd, short what, void *arg)
{
    (void)fd, (void)what;
    struct pool_job *job = arg;
    job->done(job);
}

void pool_submit(struct pool *self, unsigned queue, struct pool_job *job)
{
    (void)queue;
    job->step(job);
    event_base_once((struct event_base *)self, -1, EV_TIMEOUT, fake_end_pool_job, job, NULL);
}

void pool_stop(struct pool *self_owned) { (void)self_owned; }

/* Only the metadata of these two programs is read. */
char *service_find_program(const struct service *self)
{
    (void)self;
    return mem_strdup("/bin/sh");
}

char *language_compiler(const struct language *self)
{
    (void)self;
    return mem_strdup("/bin/sh");
}

const struct language *language_all(size_t *count)
{
    static const char *const compiler[] = {"cc", NULL};
    static const struct language only = {.name = "c", .ending = "c", .compiler = compiler};
    *count = 1;
    return &only;
}

#endif
