/* matrix: GET /evaluation/<id>/matrix, a table with a row for each project and a column for each
 * test. A row is a string with one letter for each outcome. With ?failures=1, the response also
 * groups the projects that fail in the same way. */
#include "node/marks/faults.h"
#include "node/report/matrix_reader.h"
#include "node/report/report.h"

#include "proto/base/mem.h"

#include <inttypes.h>

static void put_fault(struct json_out *out, const struct matrix *matrix, const struct fault *fault)
{
    json_out_open_object(out);
    json_out_key_array(out, "tests");
    for (size_t i = 0; i < fault->test_count; i++)
        json_out_str(out, matrix->tests[fault->tests[i]]);
    json_out_close_array(out);
    json_out_key_str(out, "outcome", cell_outcome(fault->letter));
    json_out_key_str(out, "message", fault->message);
    json_out_key_array(out, "projects");
    for (size_t i = 0; i < fault->project_count; i++)
        json_out_str(out, matrix->summary->projects[fault->projects[i]].name);
    json_out_close_array(out);
    json_out_close_object(out);
}

static void put_faults(struct json_out *out, const struct matrix *matrix)
{
    owned_faults faults;
    faults_init(&faults, matrix);
    json_out_key_array(out, "failures");
    for (size_t i = 0; i < faults.count; i++)
        put_fault(out, matrix, &faults.items[i]);
    json_out_close_array(out);
}

/* Writes the tests' titles. Each test takes its title from the first project that reports one. */
static void put_titles(struct json_out *out, const struct matrix *matrix)
{
    owned_mem bool *is_put = mem_new_array(matrix->test_count + 1, sizeof *is_put);
    json_out_key_object(out, "titles");
    for (size_t i = 0; i < matrix->format_info_count; i++) {
        size_t t = matrix->format_info[i].test;
        const char *title = matrix->format_info[i].format_info->title;
        if (title && !is_put[t])
            json_out_key_str(out, matrix->tests[t], title);
        is_put[t] = is_put[t] || title;
    }
    json_out_close_object(out);
}

static void put_partial(struct json_out *out, const struct matrix *matrix,
                        const struct scores *scores)
{
    const struct summary_project *open = NULL;
    json_out_key_object(out, "partial");
    for (size_t i = 0; i < matrix->format_info_count; i++) {
        const struct matrix_format_info *cell = &matrix->format_info[i];
        const struct summary_project *project = &matrix->summary->projects[cell->module->p];
        struct score score = matrix_score(matrix, scores, cell);
        if (!score.is_partial || (i > 0 && cell[-1].cell == cell->cell)) /* ids may repeat */
            continue;
        if (open && open != project)
            json_out_close_object(out);
        if (open != project) {
            json_out_key_object(out, project->name);
        }
        open = project;
        json_out_key_object(out, matrix->tests[cell->test]);
        score_put_fields(score, out);
        json_out_close_object(out);
    }
    if (open)
        json_out_close_object(out);
    json_out_close_object(out);
}

static void put_matrix(struct buf *text, struct view *view, const struct matrix *matrix,
                       bool has_faults)
{
    struct json_out out;
    const struct summary *summary = matrix->summary;
    json_out_init(&out, text);
    json_out_open_object(&out);
    json_out_key_array(&out, "tests");
    for (size_t i = 0; i < matrix->test_count; i++)
        json_out_str(&out, matrix->tests[i]);
    json_out_close_array(&out);
    json_out_key_object(&out, "projects");
    for (size_t p = 0; p < summary->project_count; p++) {
        json_out_key(&out, summary->projects[p].name);
        json_out_strn(&out, &matrix->letters[p * matrix->test_count], matrix->test_count);
    }
    json_out_close_object(&out);
    if (matrix->format_info_count > 0) {
        put_titles(&out, matrix);
        put_partial(&out, matrix, view_scores(view));
    }
    if (has_faults)
        put_faults(&out, matrix);
    json_out_key_uint(&out, "waiting", matrix->waiting);
    json_out_close_object(&out);
    buf_putc(text, '\n');
}

static void send_matrix(struct http_exchange *x, struct view *view, const struct matrix *matrix,
                        const void *arg)
{
    (void)arg;
    const struct doc *doc = view->doc;
    struct err err = ERR_INIT;
    int64_t has_faults;
    owned_buf text = BUF_INIT;
    if (http_query_int(x, "failures", 0, 0, 1, &has_faults, &err)) {
        http_reply_problem(x, &err);
        return;
    }
    owned_mem char *tag =
        mem_printf("matrix-%" PRIu64 "-%" PRIx64 "-%d", doc->id, doc->digest, (int)has_faults);
    if (matrix->waiting == 0 && http_not_modified(x, tag))
        return;
    put_matrix(&text, view, matrix, has_faults != 0);
    http_reply_json(x, 200, &text);
}

void matrix_show(const struct request *request, const struct doc *doc)
{
    matrix_read(request, doc, AUDIENCE_STAFF, send_matrix, NULL);
}
