/* survey: two child processes run in turn. The first extracts ("materialises") the instructor's
 * tests into a folder. The second is a sandboxed job that inspects this folder, with its arguments
 * in question.json, and returns the report. */
#include "node/submit/survey.h"

#include "proto/base/file.h"
#include "proto/base/mem.h"
#include "runner/intake/materialise.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

#define WALL_MS 120000
/* The factor by which the output may exceed a project's size limit: an answer in the tests may be
 * written twice, and encoded. */
#define GROWTH 4

struct survey {
    const struct backend_config *config;
    char *folder;
    char *tree;
    unsigned slot;
    struct materialise *materialise;
    survey_done_fn *done;
    void *arg;
};

void survey_drop(struct survey *self)
{
    if (!self)
        return;
    if (self->materialise)
        materialise_cancel(self->materialise);
    free(self->folder);
    free(self->tree);
    free(self);
}

static void fail_survey(struct survey *self, bool is_too_large, const char *why)
{
    struct err err = ERR_INIT;
    if (is_too_large)
        err_refuse(&err, ERR_UNPROCESSABLE, "tests-refused",
                   "the tests are too large to be read: %s", why);
    else
        err_set(&err, ERR_INTERNAL, "this node failed while it read the instructor's tests: %s",
                why);
    self->done(self->arg, NULL, &err);
    survey_drop(self);
}

static void on_surveyed(void *arg, struct job *job, struct job_result *result)
{
    struct survey *self = arg;
    (void)job;
    if (result->verdict.outcome != OUTCOME_PASSED) {
        fail_survey(self, result->verdict.outcome == OUTCOME_OOM, result->verdict.message);
        return;
    }
    self->done(self->arg, buf_str(&result->blob), NULL);
    survey_drop(self);
}

static void on_materialised(void *arg, const struct err *failure)
{
    static const struct job_callbacks callbacks = {.done = on_surveyed};
    struct survey *self = arg;
    const struct backend_config *config = self->config;
    struct err err = ERR_INIT;
    struct job_spec spec = {.kind = JOB_DESCRIBE,
                            .environment = *config->bare,
                            .layers = {self->tree},
                            .layer_count = 1,
                            .output_dir = self->folder,
                            .project = "tests",
                            .limits = JOB_LIMITS_DEFAULT,
                            .slot = self->slot};
    spec.limits.wall_ms = spec.limits.cpu_ms = WALL_MS;
    spec.limits.file_bytes = spec.limits.tmp_bytes = GROWTH * config->archive_limits.project_bytes;
    self->materialise = NULL;
    if (failure || !engine_start(config->engine, &spec, &callbacks, self, &err))
        fail_survey(self, false, failure ? failure->text : err.text);
}

/* Writes the job's arguments. The file must be readable by all, because the job runs as another
 * user. */
static int write_question(const struct survey_spec *spec, struct err *err)
{
    owned_mem char *path = mem_printf("%s/question.json", spec->folder);
    owned_fd int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
    if (fd < 0 || fchmod(fd, 0644))
        return err_set(err, ERR_IO, "create %s: %m", path);
    return file_write_all(fd, spec->question, strlen(spec->question), err);
}

struct survey *survey_start(const struct backend_config *config, const struct survey_spec *spec,
                            survey_done_fn *done, void *arg, struct err *err)
{
    if (file_make_dirs(spec->folder, 0755, err) || write_question(spec, err))
        return NULL;
    struct survey *self = mem_new(sizeof *self);
    *self = (struct survey){.config = config,
                            .folder = mem_strdup(spec->folder),
                            .tree = mem_printf("%s-tree", spec->folder),
                            .slot = spec->slot,
                            .done = done,
                            .arg = arg};
    self->materialise =
        materialise_start(config->base,
                          &(struct materialise_spec){.bundle_path = spec->tests->path,
                                                     .bundle = spec->tests->bundle,
                                                     .out_dir = self->tree,
                                                     .limits_set = true,
                                                     .limits = config->archive_limits,
                                                     .program = config->program},
                          on_materialised, self, err);
    if (self->materialise)
        return self;
    survey_drop(self);
    return NULL;
}
