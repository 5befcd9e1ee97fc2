/* The routes of feedback for students: GET /evaluation/<id>/feedback.txt for one project, and
 * feedback.zip, which is built in memory, with a text for each. */
#include "node/apps/exports/feedback.h"
#include "node/apps/exports/handlers.h"
#include "node/report/writer.h"

#include "proto/base/mem.h"

#include <zip.h>

static void free_writer(void *writer)
{
    feedback_fini(writer);
    free(writer);
}

static void respond_text(struct writer *self, struct http_exchange *x)
{
    const struct feedback *feedback = self->state;
    feedback_end(self->state);
    http_reply_take(x, 200, "text/plain; charset=utf-8", &feedback->texts[self->project->p].text);
}

/* ---- a zip ----------------------------------------------------------------------------------- */

static int report_zip_error(struct err *err, zip_error_t *why)
{
    int rc = err_set(err, ERR_INTERNAL, "the zip cannot be written: %s", zip_error_strerror(why));
    zip_error_fini(why);
    return rc;
}

/* libzip borrows the texts until the zip is closed. They are not compressed, which would take
 * longer than sending them. */
static int add_texts(zip_t *zip, const struct writer *self, struct err *err)
{
    const struct feedback *feedback = self->state;
    for (size_t p = 0; p < self->reader.view.summary.project_count; p++) {
        const struct buf *text = &feedback->texts[p].text;
        owned_buf path = BUF_INIT;
        if (self->project && self->project->p != p)
            continue;
        feedback_put_path(&self->reader.view.summary.projects[p], &path);
        zip_source_t *source = zip_source_buffer(zip, text->data, text->len, 0);
        zip_int64_t at =
            source ? zip_file_add(zip, buf_str(&path), source, ZIP_FL_ENC_UTF_8 | ZIP_FL_OVERWRITE)
                   : -1;
        if (at < 0 || zip_set_file_compression(zip, (zip_uint64_t)at, ZIP_CM_STORE, 0)) {
            if (source && at < 0)
                zip_source_free(source);
            return err_set(err, ERR_INTERNAL, "the zip cannot be written: %s", zip_strerror(zip));
        }
    }
    return 0;
}

static int read_source(zip_source_t *source, struct buf *to, struct err *err)
{
    zip_stat_t stat;
    if (zip_source_open(source) || zip_source_stat(source, &stat))
        return err_set(err, ERR_INTERNAL, "the zip cannot be read back");
    zip_int64_t got = zip_source_read(source, buf_reserve(to, stat.size), stat.size);
    zip_source_close(source);
    if (got < 0 || (zip_uint64_t)got != stat.size)
        return err_set(err, ERR_INTERNAL, "the zip cannot be read back");
    buf_added(to, (size_t)got);
    return 0;
}

static int put_zip(const struct writer *self, struct buf *to, struct err *err)
{
    zip_error_t why;
    zip_error_init(&why);
    zip_source_t *source = zip_source_buffer_create(NULL, 0, 0, &why);
    zip_t *zip = source ? zip_open_from_source(source, ZIP_TRUNCATE, &why) : NULL;
    if (!zip) {
        zip_source_free(source);
        return report_zip_error(err, &why);
    }
    zip_source_keep(source);
    int rc = add_texts(zip, self, err);
    if (rc) {
        zip_discard(zip);
    } else if (zip_close(zip)) {
        rc = report_zip_error(err, zip_get_error(zip));
        zip_discard(zip);
    } else {
        rc = read_source(source, to, err);
    }
    zip_source_free(source);
    return rc;
}

static void respond_zip(struct writer *self, struct http_exchange *x)
{
    struct err err = ERR_INIT;
    owned_buf zip = BUF_INIT;
    feedback_end(self->state);
    if (put_zip(self, &zip, &err))
        http_reply_problem(x, &err);
    else
        http_reply_take(x, 200, "application/zip", &zip);
}

/* ---- the request ----------------------------------------------------------------------------- */

static void *open_writer(struct writer *self)
{
    struct feedback *writer = mem_new(sizeof *writer);
    feedback_init(writer, view_scores(&self->reader.view), self->out_of, self->reader.recipient);
    return writer;
}

/* Feedback is always for students. Its formatter needs the real names to add up the points of
 * hidden tests, and hides them itself, so the results are read with the staff's view. */
static void start_feedback(struct request request, const struct doc *doc,
                           const struct writer_kind *kind)
{
    enum audience audience =
        request.viewer.is_student ? request_audience(&request) : AUDIENCE_PUBLISHED;
    request.viewer.is_student = false;
    writer_start(&request, doc, kind, audience);
}

void feedback_zip(const struct request *request, const struct doc *doc)
{
    static const struct writer_kind kind = {.callbacks = &feedback_writer,
                                            .open = open_writer,
                                            .respond = respond_zip,
                                            .free_state = free_writer};
    start_feedback(*request, doc, &kind);
}

void feedback_text(const struct request *request, const struct doc *doc)
{
    static const struct writer_kind kind = {.callbacks = &feedback_writer,
                                            .needs_project = true,
                                            .open = open_writer,
                                            .respond = respond_text,
                                            .free_state = free_writer};
    start_feedback(*request, doc, &kind);
}
