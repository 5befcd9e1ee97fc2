/* Collects the failures that running jobs report, as JSON lines for clients that follow the
 * evaluation. */
#include "node/eval/early_failures.h"

#include "node/doc/doc_options.h"
#include "node/eval/internal.h"
#include "proto/base/json.h"

#define LINES_MAX (8u << 20) /* bytes; later failures are seen only in the results */

/* Appends one line. */
static void record_failure(void *arg, const char *module, struct buf *cases)
{
    struct project *project = arg;
    struct json_out out;
    if (project->early.len + cases->len > LINES_MAX)
        return;
    variables_mask_cases(&project->secrets, cases);
    if (cases->len == 0)
        return;
    json_out_init(&out, &project->early);
    json_out_open_object(&out);
    json_out_key_str(&out, "module", module);
    json_out_key_bool(&out, "divided", project->is_divided);
    json_out_key(&out, "result");
    json_out_raw(&out, cases->data, cases->len - 1);
    json_out_close_object(&out);
    buf_putc(&project->early, '\n');
}

/* Half of the room is kept for failures. */
static void record_turn(void *arg, const char *module, const char *test, struct job_turn state)
{
    struct project *project = arg;
    owned_buf turn = BUF_INIT;
    struct json_out out;
    if (project->early.len > (state.is_running ? LINES_MAX / 4 : LINES_MAX / 2))
        return;
    json_out_init(&out, &turn);
    json_out_open_object(&out);
    json_out_key_str(&out, "test", test);
    json_out_key_bool(&out, "is_running", state.is_running);
    json_out_key_bool(&out, "is_long", state.is_long);
    json_out_key_str(&out, "module", module);
    json_out_close_object(&out);
    buf_putc(&turn, '\n');
    variables_mask_cases(&project->secrets, &turn);
    if (turn.len > 0)
        buf_printf(&project->early, "{\"turn\":%.*s}\n", (int)turn.len - 1, turn.data);
}

struct job_early early_failures_hook(struct project *project, const struct doc *doc)
{
    if (!early_failures_apply(doc->req))
        return (struct job_early){0};
    /* A client that will stop the run needs the tests before the failure for its totals. */
    return (struct job_early){record_failure, record_turn, project,
                              doc_options_may_stop(&doc->req->options)};
}

const struct buf *early_failures_lines(const struct executor *executor, uint64_t eval)
{
    const struct project *project = executor_project(executor, eval, 0);
    return project ? &project->early : NULL;
}
