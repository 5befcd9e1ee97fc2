/* stage_imports: lets pytest import the test modules of an old commit or of a project with a syntax
 * error. No test runs. From the number of failed imports, the state machine in `choices.aged`
 * decides whether to prepare the project again with older packages or a newer Python. After such a
 * retry, the stage runs again to see whether it has helped. */
#include "node/prepare/stage.h"

#include "proto/base/mem.h"

/* Returns a mask with bit N set if this node has a newer Python 3.N that may be tried. A rerun
 * keeps its Python, and gets 0. */
static uint64_t find_newer_pythons(const struct prepare_work *work)
{
    if (!work->self.describe.may_need_newer || work->plan.python || !work->python)
        return 0;
    size_t count = 0;
    uint64_t minors = 0;
    const struct python *local = env_store_pythons(work->host->config.envs, &count);
    for (size_t i = 0; i < count; i++) {
        unsigned minor = doc_python_minor(local[i].version);
        if (minor > doc_python_minor(work->python) && minor < 64)
            minors |= UINT64_C(1) << minor;
    }
    return minors;
}

/* Returns the minor version of the first choice if an older Python has replaced it; else 0. */
static unsigned find_replaced_python(const struct prepare_work *work)
{
    const char *fitting = choices_fitting_python(&work->choices),
               *first = work->self.describe.python;
    return fitting && first && doc_python_minor(fitting) < doc_python_minor(first)
               ? doc_python_minor(first)
               : 0;
}

/* The stage runs during a retry, and before one if there is a date or a Python to try. */
static size_t count_probes(const struct prepare_work *work)
{
    const struct package_date *aged = &work->choices.aged;
    if (aged->state != PACKAGE_DATE_OPEN)
        return aged->state == PACKAGE_DATE_TRYING;
    return (!aged->has_returned && find_replaced_python(work) != 0) ||
           (work->self.describe.is_date_open && (*aged->date || find_newer_pythons(work) != 0));
}

static enum stage_result start(struct prepare_work *work)
{
    struct job_spec spec = stage_job(work, JOB_DISCOVER, work->self.env);
    prepare_fill(&work->self, &spec);
    recipe_fill_job(&work->self.recipe, &work->req->options, &work->secrets, &spec);
    spec.asked.imports = true;
    return stage_start_job(work, &spec);
}

/* A job without a report has crashed or met a limit, which is no reason for a retry. */
static enum stage_result finish(struct prepare_work *work, const struct operation_end *end)
{
    const struct job_result *result = end->job;
    if (result->verdict.blame == BLAME_CLUSTER)
        return stage_fail_modules(work, BLAME_CLUSTER, result->verdict.message);
    owned_json *report = stage_read_report(result);
    owned_mem char *error = mem_strdup(json_in_str(report, "error", result->verdict.message));
    variables_mask_text(&work->secrets, error);
    const struct package_date_imports imports = {
        .modules = (size_t)json_in_int(report, "modules", 0),
        .imported = (size_t)json_in_int(report, "imported", 0),
        .failed = (size_t)json_in_int(report, "failed", 0),
        .error = error,
        .codes = result->verdict.codes,
        .has_syntax_error = json_in_bool(report, "has_syntax_error", false),
        .is_locked = work->self.describe.is_locked,
        .replaced_python = find_replaced_python(work),
        .newer_pythons = find_newer_pythons(work)};
    struct package_date *aged = &work->choices.aged;
    if (package_date_take_imports(aged, &imports))
        return STAGE_REVISED;
    if (*aged->note)
        stage_note(work, mem_strdup(aged->note));
    return STAGE_DONE;
}

const struct stage stage_imports = {.count = count_probes, .start = start, .finish = finish};
