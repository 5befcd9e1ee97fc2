#include "node/submit/input.h"

#include "proto/base/str.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

const char *submit_archive_name(enum submit_archive archive)
{
    static const char *const names[SUBMIT_ARCHIVES] = {"file", "tests", "solution"};
    assert(archive < SUBMIT_ARCHIVES);
    return names[archive];
}

void submit_input_take_tests(struct submit_input *self, const struct doc_grading *grading)
{
    self->folder = str_dup_or_null(grading->folder);
    /* Every title of tests with run_autograder has this word, whether the script runs or not. */
    for (size_t i = 0; i < grading->format_count; i++)
        self->has_autograder |= strstr(grading->formats[i], "autograder") != NULL;
}

void submit_input_fini(struct submit_input *self)
{
    free(self->key);
    free(self->filename);
    free(self->folder);
    free(self->name);
    free(self->by);
    submit_options_fini(&self->options);
    variables_fini(&self->env);
    opt_list_fini(&self->unknown_fields);
    git_request_fini(&self->git);
    stress_request_fini(&self->search);
    rerun_request_fini(&self->rerun);
    delta_fini(&self->draft);
    free(self->draft_bundle);
    *self = (struct submit_input){0};
}
