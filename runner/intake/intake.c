#include "runner/intake/intake.h"

#include "proto/base/file.h"
#include "proto/base/log.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "runner/intake/archive/limits.h"
#include "runner/intake/helper.h"
#include "runner/intake/manifest.h"

#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define ARGUMENTS_MAX 25 /* without lists */

struct intake {
    struct helper *helper;
    intake_done_fn *done;
    void *arg;
    char *out_dir;
};

/* A helper that was killed could not tidy up by itself; what it made is at most a few files. */
static void tidy(const struct intake *self)
{
    struct err err = ERR_INIT;
    if (file_remove_tree(self->out_dir, &err))
        log_warn("intake_left_behind", "dir=%s error=%s", self->out_dir, err.text);
}

static void intake_free(struct intake *self)
{
    free(self->out_dir);
    free(self);
}

/* The helper says what it wrote; the sizes are looked up. */
static int check_bundles(const struct intake_result *result, struct err *err)
{
    for (size_t i = 0; i < result->project_count; i++) {
        const struct intake_project *project = &result->projects[i];
        struct stat st;
        if (project->path && (lstat(project->path, &st) || !S_ISREG(st.st_mode) ||
                              (uint64_t)st.st_size != project->bundle_bytes))
            return err_set(err, ERR_INTERNAL, "the helper did not write the bundle of %s",
                           project->name);
    }
    return 0;
}

/* Gives the instructor's tests a file of their own, since a student may have sent the same, and
 * whoever takes the bundles moves each file once. */
static int part_tests(const struct intake_result *result, const char *out_dir, struct err *err)
{
    struct intake_project *tests = result->tests;
    if (!tests || !tests->path)
        return 0;
    char *path = mem_printf("%s/tests.zst", out_dir);
    bool is_shared = false;
    for (size_t i = 0; i < result->project_count; i++)
        is_shared |= result->projects[i].path && strcmp(result->projects[i].path, tests->path) == 0;
    int failed = is_shared ? link(tests->path, path) : rename(tests->path, path);
    free(tests->path);
    tests->path = path;
    return failed ? err_set(err, ERR_IO, "name the bundle of the tests: %m") : 0;
}

static void on_done(void *arg, int rc, const struct buf *out, const struct err *cause)
{
    struct intake *self = arg;
    struct err err = *cause;
    struct intake_result result = {0};
    if (!rc)
        rc = manifest_read(&result, buf_str(out), out->len, self->out_dir, &err);
    if (!rc)
        rc = check_bundles(&result, &err);
    if (!rc)
        rc = part_tests(&result, self->out_dir, &err);
    if (rc)
        tidy(self);
    self->done(self->arg, rc ? NULL : &result, &err);
    intake_result_fini(&result);
    intake_free(self);
}

struct intake *intake_start(struct event_base *base, const struct intake_spec *spec,
                            intake_done_fn *done, void *arg, struct err *err)
{
    struct archive_limits limits = spec->limits_set ? spec->limits : ARCHIVE_LIMITS_DEFAULT;
    owned_mem char *text = limits_format(&limits);
    owned_mem const char **argv = mem_new_array(
        ARGUMENTS_MAX + 2 + 2 * INTAKE_PATHS_MAX + 2 * spec->removed_count, sizeof *argv);
    size_t count = 0;
    argv[count++] = "intake";
    argv[count++] = "--limits";
    argv[count++] = text;
    if (file_exists(spec->out_dir)) {
        err_set(err, ERR_CONFLICT, "%s exists", spec->out_dir);
        return NULL;
    }
    if (spec->overlay)
        argv[count++] = "--overlay";
    if (spec->previous.inherits)
        argv[count++] = "--inherit";
    if (spec->previous.may_move)
        argv[count++] = "--may-move";
    if (spec->has_tests)
        argv[count++] = "--has-tests";
    if (spec->keeps_folder)
        argv[count++] = "--keep-folder";
    if (spec->needs_all)
        argv[count++] = "--need-all";
    if (spec->folder) {
        argv[count++] = "--folder";
        argv[count++] = spec->folder;
    }
    if (spec->layout != INTAKE_LAYOUT_AUTO) {
        argv[count++] = "--layout";
        argv[count++] = spec->layout == INTAKE_LAYOUT_ONE     ? "one"
                        : spec->layout == INTAKE_LAYOUT_CLASS ? "class"
                                                              : "whole";
    }
    if (spec->name) {
        argv[count++] = "--name";
        argv[count++] = spec->name;
    }
    for (size_t i = 0; i < spec->path_count && i < INTAKE_PATHS_MAX; i++) {
        argv[count++] = "--path";
        argv[count++] = spec->paths[i];
    }
    if (spec->base_path) {
        argv[count++] = spec->is_base_listed ? "--listed-base" : "--base";
        argv[count++] = spec->base_path;
    }
    if (spec->patch_path) {
        argv[count++] = "--patch";
        argv[count++] = spec->patch_path;
    }
    if (spec->is_exact)
        argv[count++] = "--exact";
    if (spec->lists)
        argv[count++] = "--list";
    for (size_t i = 0; i < spec->removed_count; i++) {
        argv[count++] = "--removed";
        argv[count++] = spec->removed[i];
    }
    argv[count++] = "--";
    argv[count++] = spec->zip_path;
    argv[count++] = spec->out_dir;
    struct intake *self = mem_new(sizeof *self);
    *self = (struct intake){.done = done, .arg = arg, .out_dir = mem_strdup(spec->out_dir)};
    struct helper_spec helper = {.program = spec->program,
                                 .argv = argv,
                                 .timeout_ms = spec->timeout_ms,
                                 .answer_max = MANIFEST_MAX,
                                 .is_awaited = true};
    self->helper = helper_start(base, &helper, on_done, self, err);
    if (!self->helper) {
        intake_free(self);
        return NULL;
    }
    return self;
}

bool intake_result_take_tests(struct intake_result *self, struct intake_result *overlay)
{
    if (!self->tests)
        return false;
    *overlay = (struct intake_result){.projects = self->tests, .project_count = 1};
    self->tests = NULL;
    return true;
}

void intake_cancel(struct intake *self)
{
    helper_drop(self->helper);
    tidy(self);
    intake_free(self);
}

bool intake_reason_is_limit(const char *reason)
{
    return reason && (str_starts_with(reason, "archive-too-") || strcmp(reason, "repo-too-large") == 0);
}
