#include "node/prepare/asked.h"

#include "node/doc/first.h"
#include "runner/job/session.h"

#include <assert.h>
#include <string.h>

static_assert(DOC_ARGS_MAX <= JOB_ARGS_MAX, "a job takes all arguments of a request");
static_assert(VARIABLES_MAX == DOC_WORDS_MAX, "a document has the names of all variables");

bool asked_is_command(const struct doc_options *options)
{
    for (size_t i = 0; i < options->pytest_arg_count; i++)
        if (!job_arg_allowed(options->pytest_args[i]))
            return true;
    return options->directory != NULL;
}

size_t asked_variables(const struct doc_options *options, const char **out)
{
    size_t count = 0;
    for (size_t i = 0; i < options->variables.count; i++)
        if (!first_is_variable(options->variables.items[i]))
            out[count++] = options->variables.items[i];
    return count;
}

void asked_fill(const struct doc_req *req, const struct variables *secrets, const char **variables,
                struct job_spec *spec)
{
    static const enum job_coverage coverages[] = {[DOC_COVERAGE_AS_SET] = JOB_COVERAGE_AS_SET,
                                                  [DOC_COVERAGE_DATA] = JOB_COVERAGE_DATA,
                                                  [DOC_COVERAGE_REPORT] = JOB_COVERAGE_REPORT};
    const struct doc_options *options = &req->options;
    size_t count = 0;
    for (size_t i = 0; i < req->given_variables.count; i++)
        variables[count++] = req->given_variables.items[i];
    count += asked_variables(options, variables + count);
    for (spec->arg_count = 0; spec->arg_count < options->pytest_arg_count; spec->arg_count++)
        spec->args[spec->arg_count] = options->pytest_args[spec->arg_count];
    spec->asked =
        (struct job_asked){.is_strict = options->has_strict_verdicts,
                           .is_as_pytest = options->has_strict_verdicts && options->is_undivided,
                           .is_command = asked_is_command(options),
                           .directory = options->directory,
                           .coverage = coverages[options->coverage],
                           .fetch = options->fetch.items,
                           .fetch_count = options->fetch.count,
                           .variables = variables,
                           .variable_count = count,
                           .secrets = secrets->bytes,
                           .secrets_len = secrets->len};
}

bool asked_fits_one_process(const struct doc_module *modules, size_t count)
{
    size_t bytes = 0;
    for (size_t i = 0; i < count; i++)
        bytes += strlen(modules[i].path) + 5;
    return count <= ASKED_UNDIVIDED_MAX && bytes <= SESSION_PATHS_BYTES;
}
