/* export: the routes that serve results for other programs: CSV for spreadsheets, Moodle and
 * Canvas, JUnit XML, and Gradescope's JSON. Each has node/report load as much as it needs (the
 * summary, the matrix of outcomes, or all tests), and passes that to a pure formatter. */
#include "node/apps/exports/gradebook.h"
#include "node/apps/exports/gradescope.h"
#include "node/apps/exports/handlers.h"
#include "node/apps/exports/junit.h"
#include "node/apps/exports/points_table.h"
#include "node/report/matrix_reader.h"
#include "node/report/writer.h"

#include "proto/base/mem.h"

#include <sodium.h>

/* ---- tables ---------------------------------------------------------------------------------- */

typedef void table_fn(const struct gradebook *self, struct buf *to);

static void respond_table(struct http_exchange *x, struct view *view, const struct matrix *matrix,
                          table_fn *write)
{
    struct err err = ERR_INIT;
    int64_t has_bom, is_forced = 1;
    bool is_for_platform = write == gradebook_moodle || write == gradebook_canvas;
    owned_buf text = BUF_INIT;
    uint64_t assignment = view->summary.hand_in.assignment;
    struct gradebook gradebook = {.summary = &view->summary,
                                  .subject = assignment ? assignment : doc_origin(view->doc),
                                  .export_id = randombytes_uniform(UINT32_MAX) + 1,
                                  .matrix = matrix,
                                  .scores = view_scores(view),
                                  .column = http_query(x, "column")};
    if (writer_out_of(x, &view->summary, &gradebook.out_of, &err) ||
        http_query_int(x, "bom", 0, 0, 1, &has_bom, &err) ||
        (is_for_platform && http_query_int(x, "force", 0, 0, 1, &is_forced, &err)) ||
        gradebook_check_gaps(view->gaps, is_forced, &err)) {
        http_reply_problem(x, &err);
        return;
    }
    gradebook_set_time(&gradebook, clock_wall_ms());
    buf_puts(&text, has_bom ? "\xef\xbb\xbf" : "");
    write(&gradebook, &text);
    http_reply_take(x, 200, "text/csv; charset=utf-8", &text);
}

static void respond_results_with_tests(struct http_exchange *x, struct view *view,
                                       const struct matrix *matrix, const void *arg)
{
    (void)arg;
    respond_table(x, view, matrix, gradebook_results);
}

static void respond_moodle(struct http_exchange *x, struct view *view, const struct matrix *matrix,
                           const void *arg)
{
    (void)arg;
    respond_table(x, view, matrix, gradebook_moodle);
}

static void respond_results(struct reader *reader, struct http_exchange *x)
{
    respond_table(x, &reader->view, NULL, gradebook_results);
}

static void respond_canvas(struct reader *reader, struct http_exchange *x)
{
    respond_table(x, &reader->view, NULL, gradebook_canvas);
}

static void respond_points(struct reader *reader, struct http_exchange *x)
{
    struct err err = ERR_INIT;
    if (criteria_require(reader->view.summary.criteria, &err))
        http_reply_problem(x, &err);
    else
        respond_table(x, &reader->view, NULL, points_table_write);
}

void export_points(const struct request *request, const struct doc *doc)
{
    static const struct reader_kind kind = {.size = sizeof(struct reader),
                                            .respond = respond_points};
    reader_start(reader_new(request, doc, &kind));
}

void export_results(const struct request *request, const struct doc *doc)
{
    static const struct reader_kind kind = {.size = sizeof(struct reader),
                                            .respond = respond_results};
    struct err err = ERR_INIT;
    int64_t has_tests;
    if (http_query_int(request->x, "tests", 0, 0, 1, &has_tests, &err))
        http_reply_problem(request->x, &err);
    else if (has_tests)
        matrix_read(request, doc, AUDIENCE_STAFF, respond_results_with_tests, NULL);
    else
        reader_start(reader_new(request, doc, &kind));
}

void export_moodle(const struct request *request, const struct doc *doc)
{
    matrix_read(request, doc, AUDIENCE_PUBLISHED, respond_moodle, NULL);
}

void export_canvas(const struct request *request, const struct doc *doc)
{
    static const struct reader_kind kind = {.size = sizeof(struct reader),
                                            .respond = respond_canvas};
    reader_start(reader_new(request, doc, &kind));
}

/* ---- reports of tests ------------------------------------------------------------------------ */

static void *open_junit(struct writer *self)
{
    struct view *view = &self->reader.view;
    struct junit *junit = mem_new(sizeof *junit);
    *junit =
        (struct junit){.summary = &view->summary,
                       .scores = view_scores(view),
                       .project = self->project,
                       .to = &self->text,
                       .is_strict = view->doc->req && view->doc->req->options.has_strict_verdicts};
    junit_begin(junit);
    return junit;
}

static void respond_junit(struct writer *self, struct http_exchange *x)
{
    junit_end(self->state);
    http_reply_take(x, 200, "application/xml", &self->text);
}

void export_junit(const struct request *request, const struct doc *doc)
{
    static const struct writer_kind kind = {.callbacks = &junit_writer,
                                            .open = open_junit,
                                            .respond = respond_junit,
                                            .free_state = free};
    writer_start(request, doc, &kind, AUDIENCE_STAFF);
}

static void *open_gradescope(struct writer *self)
{
    struct gradescope *gradescope = mem_new(sizeof *gradescope);
    *gradescope =
        (struct gradescope){.scores = view_scores(&self->reader.view), .out_of = self->out_of};
    gradescope_begin(gradescope, self->project, &self->text);
    return gradescope;
}

static void respond_gradescope(struct writer *self, struct http_exchange *x)
{
    gradescope_end(self->state);
    http_reply_json(x, 200, &self->text);
}

void export_gradescope(const struct request *request, const struct doc *doc)
{
    static const struct writer_kind kind = {.callbacks = &gradescope_writer,
                                            .needs_project = true,
                                            .open = open_gradescope,
                                            .respond = respond_gradescope,
                                            .free_state = free};
    writer_start(request, doc, &kind, AUDIENCE_PUBLISHED);
}
