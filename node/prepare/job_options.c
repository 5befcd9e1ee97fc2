#include "node/prepare/job_options.h"

#include "runner/job/session.h"

#include <string.h>

bool job_options_is_command(const struct doc_options *options)
{
    for (size_t i = 0; i < options->pytest_arg_count; i++)
        if (!job_arg_allowed(options->pytest_args[i]))
            return true;
    return options->directory != NULL;
}

bool job_options_fits_one_process(const struct doc_module *modules, size_t count)
{
    size_t bytes = 0;
    for (size_t i = 0; i < count; i++)
        bytes += strlen(modules[i].path) + 5;
    return count <= JOB_OPTIONS_UNDIVIDED_MAX && bytes <= SESSION_PATHS_BYTES;
}
