/* prepare_static: `manage.py collectstatic`, which people run before the tests of a Django project
 * whose pages name static files by a manifest. What it leaves is a layer beside the tree:
 *
 *   DIR/<unit>/static-<environment>-<folder's name>/ */
#include "node/prepare/prepare_work.h"

#include "proto/base/json.h"
#include "proto/base/mem.h"

#define REPORT_MAX 65536

static void leave_out(struct prepare_work *work, const char *words)
{
    prepare_layer_drop(work, &work->collected);
    prepare_note(&work->self, mem_printf("collectstatic: %.800s", words));
}

static void take(struct prepare_work *work, struct job_result *result)
{
    struct err err = ERR_INIT;
    const struct buf *blob = &result->blob;
    if (result->verdict.outcome != OUTCOME_PASSED) {
        leave_out(work, result->verdict.message);
        return;
    }
    owned_json *report =
        blob->len <= REPORT_MAX ? json_in_parse(buf_str(blob), blob->len, &err) : NULL;
    const char *error = json_in_str(report, "error", report ? NULL : "it gave no response");
    if (error)
        leave_out(work, error);
    else if (prepare_layer_keep(work, &work->collected, &err))
        leave_out(work, err.text);
}

static void on_collected(void *arg, struct job *job, struct job_result *result)
{
    (void)job;
    struct prepare_work *work = arg;
    work->job = NULL;
    if (work->is_cancelled) {
        prepare_layer_drop(work, &work->collected);
        prepare_cancelled(work);
        return;
    }
    if (result->verdict.blame == BLAME_CLUSTER && !work->was_asked_again) {
        work->was_asked_again = true; /* as a module that was lost */
        prepare_layer_drop(work, &work->collected);
        prepare_static(work);
        return;
    }
    take(work, result);
    prepare_discover(work);
}

void prepare_static(struct prepare_work *work)
{
    static const struct job_callbacks callbacks = {.done = on_collected};
    struct err err = ERR_INIT;
    if (work->self.describe.manage)
        prepare_layer_name_here(work, &work->collected, "static");
    if (!work->collected.path || prepare_layer_is_there(&work->collected)) {
        prepare_discover(work);
    } else if (prepare_layer_open(&work->collected, &err)) {
        leave_out(work, err.text);
        prepare_discover(work);
    } else {
        prepare_start_job(work,
                          &(struct job_spec){.kind = JOB_COLLECT,
                                             .output_dir = work->collected.fresh,
                                             .args = {work->self.describe.manage},
                                             .arg_count = 1},
                          &callbacks);
    }
}
