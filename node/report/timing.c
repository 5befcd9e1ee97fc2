/* timing: GET /evaluation/<id>/timeline shows when and where each module ran, and .../bottleneck
 * says what limited the speed. Both name hidden modules, so students may use neither. */
#include "node/doc/doc_view.h"
#include "node/doc/put.h"
#include "node/report/report.h"
#include "node/request/pending.h"
#include "node/score/bottleneck.h"
#include "node/score/summary.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <inttypes.h>

typedef void put_fn(struct json_out *out, const struct timeline *timeline);

struct timing {
    struct pending pending;
    const struct doc *doc; /* an owned snapshot (doc_view.h) */
    put_fn *put;
};

static void put_bottleneck(struct json_out *out, const struct timeline *timeline)
{
    static const char *const helps[] = {[BOTTLENECK_NOTHING] = "nothing",
                                        [BOTTLENECK_NODES] = "nodes",
                                        [BOTTLENECK_DIVIDE] = "divide"};
    owned_buf text = BUF_INIT;
    struct bottleneck found = bottleneck_find(timeline, &text);
    json_out_open_object(out);
    json_out_key_str(out, "message", text.len > 0 ? buf_str(&text) : NULL);
    json_out_key_str(out, "help", helps[found.help]);
    json_out_key_str(out, "module", found.module);
    json_out_close_object(out);
}

static void put_bar(struct json_out *out, const struct timeline *timeline,
                    const struct timeline_bar *bar)
{
    const struct doc_rec *rec = bar->rec;
    json_out_open_object(out);
    json_out_key_str(out, "project", timeline->doc->req->projects[rec->p].name);
    json_out_key_str(out, "module", timeline_path(timeline, bar));
    json_out_key_uint(out, "lane", bar->lane);
    json_out_key_uint(out, "from_ms", bar->from_ms);
    json_out_key_uint(out, "to_ms", bar->to_ms);
    json_out_key_str(out, "outcome", outcome_name(rec->outcome));
    put_flag(out, "failed", summary_is_bad(rec->outcome));
    put_flag(out, "part", slices_are_part(doc_slices(doc_plan(timeline->doc, rec->p), rec->m)));
    put_flag(out, "again", rec->n > 1 || rec->repeated);
    json_out_close_object(out);
}

static void put_timeline(struct json_out *out, const struct timeline *timeline)
{
    json_out_open_object(out);
    json_out_key_uint(out, "total_ms", timeline->total_ms);
    json_out_key_uint(out, "untimed", timeline->untimed);
    json_out_key_bool(out, "clocks_differ", timeline->is_skewed);
    json_out_key(out, "bottleneck");
    put_bottleneck(out, timeline);
    json_out_key_object(out, "nodes");
    for (size_t at = 0; at < timeline->count;) {
        json_out_key_array(out, timeline->bars[at].rec->addr);
        for (size_t end = at + timeline_node_count(timeline, at); at < end; at++)
            put_bar(out, timeline, &timeline->bars[at]);
        json_out_close_array(out);
    }
    json_out_close_object(out);
    json_out_close_object(out);
}

static bool respond_in_pool(struct pending *pending)
{
    const struct timing *self = (struct timing *)pending;
    struct json_out out;
    owned_buf text = BUF_INIT;
    owned_timeline timeline;
    timeline_init(&timeline, self->doc);
    json_out_init(&out, &text);
    self->put(&out, &timeline);
    buf_putc(&text, '\n');
    http_reply_json(pending->request.x, 200, &text);
    return false;
}

static void timing_fini(struct pending *pending) { doc_view_free(((struct timing *)pending)->doc); }

static void start_report(const struct request *request, const struct doc *doc, put_fn *put)
{
    static const struct pending_kind kind = {.fini = timing_fini};
    assert(!request->viewer.is_student);
    owned_mem char *tag = mem_printf("%" PRIu64 "-%" PRIx64, doc->id, doc->digest);
    if (http_not_modified(request->x, tag))
        return;
    struct timing *self = pending_new(request, &kind, sizeof *self);
    self->doc = doc_view_new(doc);
    self->put = put;
    pending_work(&self->pending, QUEUE_DOCUMENTS, respond_in_pool, NULL);
}

void timing_timeline(const struct request *request, const struct doc *doc)
{
    start_report(request, doc, put_timeline);
}

void timing_bottleneck(const struct request *request, const struct doc *doc)
{
    start_report(request, doc, put_bottleneck);
}
