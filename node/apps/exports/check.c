/* check: GET /evaluation/<id>/check reports how the instructor's tests did in the control runs, on
 * an empty project and on the model solution. */
#include "node/apps/exports/checkup.h"
#include "node/apps/exports/handlers.h"
#include "node/report/document.h"
#include "node/report/reader.h"

static void respond_check(struct reader *reader, struct http_exchange *x)
{
    struct err err = ERR_INIT;
    struct json_out out;
    owned_buf text = BUF_INIT;
    const struct summary *summary = &reader->view.summary;
    if (summary->control_count == 0) {
        err_refuse(
            &err, ERR_UNPROCESSABLE, "unprocessable",
            "the evaluation has no control runs: it has no instructor's tests, or an earlier "
            "release accepted it");
        http_reply_problem(x, &err);
        return;
    }
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_str(&out, "status", summary_status_name(summary->status));
    json_out_key_uint(&out, "scale", summary->scale);
    document_put_warnings(&out, &reader->view);
    checkup_put(&out, summary);
    json_out_close_object(&out);
    buf_putc(&text, '\n');
    http_reply_json(x, 200, &text);
}

void check_show(const struct request *request, const struct doc *doc)
{
    static const struct reader_kind kind = {.size = sizeof(struct reader),
                                            .respond = respond_check};
    reader_start(reader_new(request, doc, &kind));
}
