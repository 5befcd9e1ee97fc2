/* timing: GET /evaluation/<id>/timeline shows when and where each module ran, and .../bottleneck
 * says what limited the speed. Both name hidden modules, so students may use neither. */
#include "node/doc/doc_view.h"
#include "node/doc/put.h"
#include "node/host/host.h"
#include "node/report/report.h"
#include "node/request/pending.h"
#include "node/score/bottleneck.h"
#include "node/score/summary.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>

struct node_name {
    uint64_t id;
    char name[WIRE_NAME_MAX + 1];
};

struct timing {
    struct pending pending;
    const struct doc *doc; /* an owned snapshot (doc_view.h) */
    struct host_live live;
    struct node_name *names; /* owned; of all members that this node knows */
    size_t name_count;
    bool has_bars; /* false: the response is only the bottleneck */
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
    json_out_key_str(out, "outcome",
                     rec->outcome == OUTCOME_NONE ? "running" : outcome_name(rec->outcome));
    put_count(out, "repeat_ms", bar->repeat_ms);
    put_flag(out, "failed", summary_is_bad(rec->outcome));
    put_flag(out, "part", slices_are_part(doc_slices(doc_plan(timeline->doc, rec->p), rec->m)));
    put_flag(out, "again", rec->n > 1 || rec->repeated);
    put_flag(out, "redone", rec->follows_loss || rec->repeated);
    put_optional(out, "lost_on", rec->lost_on);
    json_out_close_object(out);
}

/* Maps the address of each row to its node's name, unless the mesh has forgotten that node. */
static void put_names(struct json_out *out, const struct timing *self,
                      const struct timeline *timeline)
{
    json_out_key_object(out, "names");
    for (size_t at = 0; at < timeline->count; at += timeline_node_count(timeline, at)) {
        const struct doc_rec *rec = timeline->bars[at].rec;
        for (size_t i = 0; i < self->name_count; i++)
            if (self->names[i].id == rec->node)
                json_out_key_str(out, rec->addr, self->names[i].name);
    }
    json_out_close_object(out);
}

static void put_periods(struct json_out *out, const struct timeline *timeline)
{
    static const char *const states[PERIOD_KINDS] = {
        [PERIOD_UNKNOWN] = "not recorded",
        [PERIOD_PREPARING] = "preparing",
        [PERIOD_AWAITING_SLOT] = "waiting for a slot",
        [PERIOD_AWAITING_REPLICAS] = "waiting for replicas",
        [PERIOD_RUNNING] = "running",
    };
    const struct period *first = timeline->periods.items, *end = first + timeline->periods.count;
    json_out_key_array(out, "periods");
    for (const struct period *at = first; at < end; at++) {
        json_out_open_object(out);
        json_out_key_str(out, "state", states[at->kind]);
        json_out_key_uint(out, "from_ms", at->from_ms);
        json_out_key_uint(out, "to_ms", at + 1 < end ? at[1].from_ms : timeline->total_ms);
        json_out_close_object(out);
    }
    json_out_close_array(out);
}

static void put_timeline(struct json_out *out, const struct timing *self,
                         const struct timeline *timeline)
{
    json_out_open_object(out);
    json_out_key_uint(out, "total_ms", timeline->total_ms);
    json_out_key_uint(out, "untimed", timeline->untimed);
    json_out_key_bool(out, "clocks_differ", timeline->is_skewed);
    json_out_key_bool(out, "knows_redone", rules_apply(self->doc->req, RULE_REDONE_RUNS));
    put_names(out, self, timeline);
    put_periods(out, timeline);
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
    timeline_init(&timeline, self->doc, &self->live.live);
    json_out_init(&out, &text);
    if (self->has_bars)
        put_timeline(&out, self, &timeline);
    else
        put_bottleneck(&out, &timeline);
    buf_putc(&text, '\n');
    http_reply_json(pending->request.x, 200, &text);
    return false;
}

static void timing_fini(struct pending *pending)
{
    struct timing *self = (struct timing *)pending;
    doc_view_free(self->doc);
    host_live_fini(&self->live);
    free(self->names);
}

/* Returns an owned array of swim_count() names, which a pool thread may read. */
static struct node_name *copy_names(const struct swim *members)
{
    struct node_name *names = mem_new_array(swim_count(members) + 1, sizeof *names);
    for (size_t i = 0; i < swim_count(members); i++) {
        struct swim_view view;
        swim_at(members, i, &view);
        names[i].id = id_node_short(&view.member.node);
        (void)snprintf(names[i].name, sizeof names[i].name, "%s", view.member.name);
    }
    return names;
}

/* An unfinished evaluation has no ETag, because its bars grow with the time. */
static void start_report(const struct request *request, const struct doc *doc, bool has_bars)
{
    static const struct pending_kind kind = {.fini = timing_fini};
    assert(!request->viewer.is_student);
    const struct host *host = request->backend->config.host;
    size_t name_count = swim_count(host_members(host));
    owned_mem struct node_name *names = copy_names(host_members(host));
    owned_mem char *tag = mem_printf("%" PRIu64 "-%" PRIx64, doc->id,
                                     doc->digest ^ hash_u64(names, name_count * sizeof *names));
    if (doc_is_final(doc) && http_not_modified(request->x, tag))
        return;
    struct timing *self = pending_new(request, &kind, sizeof *self);
    self->doc = doc_view_new(doc);
    host_live(host, doc->id, &self->live);
    self->names = steal_ptr(&names);
    self->name_count = name_count;
    self->has_bars = has_bars;
    pending_work(&self->pending, QUEUE_DOCUMENTS, respond_in_pool, NULL);
}

void timing_timeline(const struct request *request, const struct doc *doc)
{
    start_report(request, doc, true);
}

void timing_bottleneck(const struct request *request, const struct doc *doc)
{
    start_report(request, doc, false);
}
