/* Copies and frees a job_spec. `given` has the settings of an instructor's tests, and `asked` the
 * options of the request. */
#include "runner/job/spec.h"

#include "proto/base/mem.h"
#include "proto/base/str.h"
#include "proto/base/wipe.h"
#include "runner/job/environment.h"

/* Frees memory that the copy owns, although job_spec declares its pointers const. */
static void free_const(const void *owned) { free((void *)(uintptr_t)owned); }

static const char **copy_texts(const char *const *from, size_t count)
{
    const char **texts = mem_new_array(count + 1, sizeof(*texts));
    for (size_t i = 0; i < count; i++)
        texts[i] = mem_strdup(from[i]);
    return texts;
}

static void free_texts(const char *const *texts, size_t count)
{
    for (size_t i = 0; i < count; i++)
        free_const(texts[i]);
    free_const(texts);
}

static const struct job_given *copy_given(const struct job_given *from)
{
    if (!from)
        return NULL;
    struct job_given *given = mem_new(sizeof(*given));
    struct job_points *points = mem_new_array(from->point_count + 1, sizeof(*points));
    for (size_t i = 0; i < from->point_count; i++)
        points[i] = (struct job_points){
            .test = str_dup_or_null(from->points[i].test),
            .marker = str_dup_or_null(from->points[i].marker),
            .milli = from->points[i].milli,
            .rule = from->points[i].rule,
            .is_of_format = from->points[i].is_of_format,
        };
    *given = *from;
    given->points = points;
    given->files = copy_texts(from->files, from->file_count);
    given->hidden = copy_texts(from->hidden, from->hidden_count);
    return given;
}

static void free_given(const struct job_given *given)
{
    if (!given)
        return;
    for (size_t i = 0; i < given->point_count; i++) {
        free_const(given->points[i].test);
        free_const(given->points[i].marker);
    }
    free_const(given->points);
    free_texts(given->files, given->file_count);
    free_texts(given->hidden, given->hidden_count);
    free_const(given);
}

void spec_copy(struct job_spec *out, const struct job_spec *from)
{
    *out = *from;
    environment_copy(&out->environment, &from->environment);
    for (size_t i = 0; i < from->layer_count; i++)
        out->layers[i] = mem_strdup(from->layers[i]);
    for (size_t i = 0; i < from->arg_count; i++)
        out->args[i] = mem_strdup(from->args[i]);
    out->output_dir = str_dup_or_null(from->output_dir);
    out->project = str_dup_or_null(from->project);
    out->module = str_dup_or_null(from->module);
    out->services = str_dup_or_null(from->services);
    out->given = copy_given(from->given);
    const struct job_asked *asked = &from->asked;
    out->asked.directory = str_dup_or_null(asked->directory);
    out->asked.fetch = copy_texts(asked->fetch, asked->fetch_count);
    out->asked.variables = copy_texts(asked->variables, asked->variable_count);
    out->asked.secrets = asked->secrets_len ? wipe_keep(asked->secrets, asked->secrets_len) : NULL;
}

void spec_fini(struct job_spec *self)
{
    environment_fini(&self->environment);
    for (size_t i = 0; i < self->layer_count; i++)
        free_const(self->layers[i]);
    for (size_t i = 0; i < self->arg_count; i++)
        free_const(self->args[i]);
    free_const(self->output_dir);
    free_const(self->project);
    free_const(self->module);
    free_const(self->services);
    free_given(self->given);
    free_const(self->asked.directory);
    free_texts(self->asked.fetch, self->asked.fetch_count);
    free_texts(self->asked.variables, self->asked.variable_count);
    wipe_drop((char *)(uintptr_t)self->asked.secrets);
}
