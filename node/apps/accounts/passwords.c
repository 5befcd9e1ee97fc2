/* A first-in, first-out queue of password jobs, each of which runs in a child process. */
#include "node/apps/accounts/passwords.h"

#include "proto/base/json.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/child/child.h"
#include "runner/git/request.h"

#include <string.h>

#define RUNNING_MAX    2
#define LIMIT_MS       20000
#define RESPONSE_BYTES ((size_t)256)

struct password_job {
    struct passwords *owner;
    struct password_job *next;
    struct buf request; /* JSON for the child; wiped, because it has the password */
    char *hash;         /* the hash to verify; NULL to make a new one */
    struct child *child;
    password_done_fn *done;
    void *arg;
};

struct passwords {
    struct event_base *base;
    const char *program;
    struct password_job *jobs; /* in order; those that run come first */
    size_t count, running;
};

static void unlink_job(struct password_job *job)
{
    struct password_job **at = &job->owner->jobs;
    while (*at != job)
        at = &(*at)->next;
    *at = job->next;
    job->owner->count--;
    job->owner->running -= job->child != NULL;
}

static void free_job(struct password_job *job)
{
    if (job->request.data)
        explicit_bzero(job->request.data, job->request.capacity);
    buf_fini(&job->request);
    free(job->hash);
    free(job);
}

static void start_next(struct passwords *self);

static void finish_job(struct password_job *job, const char *hash, const struct err *err)
{
    struct passwords *self = job->owner;
    unlink_job(job);
    job->done(job->arg, hash, err);
    free_job(job);
    start_next(self);
}

/* The child prints one line: a hash, "right" or "wrong". */
static void on_done(void *arg, struct child_result *result)
{
    struct password_job *job = arg;
    struct err err = ERR_INIT;
    owned_mem char *response = mem_strdup(buf_str(&result->out));
    response[strcspn(response, "\n")] = '\0';
    bool has_succeeded = result->verdict.kind == SUPERVISE_EXITED && result->verdict.code == 0 &&
                         response[0] != '\0';
    if (!has_succeeded) {
        log_error("password_helper_failed", "%s stderr=%.300s", result->text,
                  buf_str(&result->err));
        err_set(&err, ERR_INTERNAL, "the password could not be checked");
        finish_job(job, NULL, &err);
    } else if (!job->hash) {
        finish_job(job, response, NULL);
    } else {
        finish_job(job, strcmp(response, "right") == 0 ? job->hash : NULL, NULL);
    }
}

static bool start_job(struct password_job *job, struct err *err)
{
    struct passwords *self = job->owner;
    const char *const argv[] = {self->program, "--helper", "password", NULL};
    owned_fd int in = request_pipe(&job->request, err);
    if (in < 0)
        return false;
    const struct child_spec spec = {
        .argv = argv,
        .stdin_fd = in,
        .out = {.kind = CHILD_COLLECT, .head_bytes = RESPONSE_BYTES},
        .err = {.kind = CHILD_COLLECT, .head_bytes = RESPONSE_BYTES},
        .limits = {.wall_ms = LIMIT_MS, .output_bytes = 4 * RESPONSE_BYTES},
    };
    job->child = child_start(self->base, &spec, on_done, job, err);
    self->running += job->child != NULL;
    return job->child != NULL;
}

static void start_next(struct passwords *self)
{
    struct password_job *job = self->jobs;
    while (job && job->child)
        job = job->next;
    struct err err = ERR_INIT;
    if (!job || self->running >= RUNNING_MAX || start_job(job, &err))
        return;
    log_error("password_helper_failed", "%s", err.text);
    finish_job(job, NULL, &err); /* also starts the next job */
}

struct passwords *passwords_new(struct event_base *base, const char *program)
{
    struct passwords *self = mem_new(sizeof *self);
    *self = (struct passwords){.base = base, .program = program};
    return self;
}

void passwords_free(struct passwords *self)
{
    if (!self)
        return;
    for (struct password_job *job = self->jobs, *next; job; job = next) {
        next = job->next;
        if (job->child)
            child_drop(job->child);
        free_job(job);
    }
    free(self);
}

struct password_job *passwords_start(struct passwords *self, const char *password, const char *hash,
                                     password_done_fn *done, void *arg, struct err *err)
{
    if (self->count >= RUNNING_MAX + PASSWORDS_WAITING) {
        err_refuse(err, ERR_BUSY, "busy-passwords", "too many log-ins are waiting on this node");
        return NULL;
    }
    struct password_job *job = mem_new(sizeof *job), **end = &self->jobs;
    struct json_out json;
    *job = (struct password_job){
        .owner = self, .hash = str_dup_or_null(hash), .done = done, .arg = arg};
    buf_reserve(&job->request, 8 * strlen(password) + 512); /* no unwiped copy by realloc */
    json_out_init(&json, &job->request);
    json_out_open_object(&json);
    json_out_key_str(&json, "password", password);
    if (hash)
        json_out_key_str(&json, "hash", hash);
    json_out_close_object(&json);
    while (*end)
        end = &(*end)->next;
    *end = job;
    self->count++;
    if (self->running < RUNNING_MAX && !start_job(job, err)) {
        unlink_job(job);
        free_job(job);
        return NULL;
    }
    return job;
}

void passwords_drop(struct password_job *job)
{
    struct passwords *self = job->owner;
    struct child *child = job->child;
    unlink_job(job);
    if (child)
        child_drop(child);
    free_job(job);
    start_next(self);
}
