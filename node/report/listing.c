/* listing: GET /evaluation, the evaluations that the viewer may read, the newest first. */
#include "node/doc/put.h"
#include "node/marks/criteria.h"
#include "node/report/document.h"
#include "node/report/report.h"
#include "node/report/repository.h"
#include "node/report/reviews.h"
#include "node/store/lists.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

#define LIST_LIMIT_DEFAULT 100
#define LIST_LIMIT_MAX     1000

struct listing {
    struct request request;
    struct json_out ids;
    struct json_out items;
    size_t left;
    bool has_status;
    enum summary_status status;
    const char *name; /* ?name=, matched exactly; NULL matches all, as for `by` */
    const char *by;
    bool has_all; /* ?all=1: include evaluations of other users who are not staff */
    uint64_t last_ms;
    uint64_t last_id;
    bool is_cut;
};

static void put_verdict(struct json_out *out, const struct store_entry *entry)
{
    suite_verdict_put(out, entry->verdict);
    if (entry->knows_caveats)
        json_out_key_uint(out, "caveat_count", entry->caveat_count);
    json_out_key_uint(out, "passed", summary_good(&entry->tally));
    json_out_key_uint(out, "failed", entry->tally.failed);
    json_out_key_uint(out, "errors", entry->tally.errors);
    json_out_key_uint(out, "skipped", entry->tally.skipped);
}

static void put_entry(struct json_out *out, const struct store_entry *entry,
                      const struct doc *review)
{
    char id[ID_EVAL_TEXT];
    size_t adjusted = review_count_marks(review);
    struct criteria criteria;
    json_out_open_object(out);
    json_out_key_str(out, "id", id_eval_format(entry->id, id));
    json_out_key_str(out, "name", entry->name);
    json_out_key_str(out, "status", summary_status_name(entry->status));
    if (entry->verdict != SUITE_NO_VERDICT)
        put_verdict(out, entry);
    attention_put(entry->attention, out);
    if (adjusted > 0)
        json_out_key_uint(out, "adjusted", adjusted);
    if (criteria_find(&criteria, review))
        json_out_key_bool(out, "has_criteria", true);
    put_optional(out, "repository", entry->repository);
    repository_put_source(out, entry->url);
    put_optional(out, "first_names", entry->first_names);
    put_optional(out, "message", entry->message);
    if (document_has_mean(entry->status))
        json_out_key_real(out, "eval_time", (double)entry->eval_ms / 1e3, 3);
    document_put_time(out, "submitted_at", entry->created_ms);
    document_put_origin(out, entry->by, &entry->user, entry->rerun_of);
    if (entry->rerun_of)
        json_out_key_str(out, "origin", id_eval_format(entry->origin, id));
    json_out_key_uint(out, "projects", entry->projects);
    json_out_key_uint(out, "modules", entry->modules);
    json_out_key_real(out, "%passed", entry->marks.passed_e4 / 1e4, 4);
    json_out_key_real(out, "nota", entry->marks.nota_e5 / 1e5, 5);
    document_put_mark(out, "mean_nota", entry->has_mean_nota && document_has_mean(entry->status),
                      entry->mean_nota_e5);
    json_out_key_uint(out, "scale", entry->marks.scale);
    json_out_close_object(out);
}

static bool is_listed(const struct listing *self, const struct store_entry *entry)
{
    const struct viewer *viewer = &self->request.viewer;
    const struct access_subject subject = {.user = entry->user.id};
    return !entry->is_search && !entry->marking.hand_in.assignment &&
           access_allows(viewer, ACCESS_READ, &subject) &&
           (self->has_all || access_trusts(viewer, &entry->user)) &&
           (!self->has_status || entry->status == self->status) &&
           (!self->name || strcmp(entry->name, self->name) == 0) &&
           (!self->by || (entry->by && strcmp(entry->by, self->by) == 0));
}

static bool list_entry(void *arg, const struct store_entry *stored)
{
    struct listing *listing = arg;
    const struct doc *review = reviews_find(listing->request.backend, stored->origin);
    struct store_entry reviewed = *stored;
    const struct store_entry *entry = &reviewed;
    reviewed.name = review_name(review, stored->name);
    char id[ID_EVAL_TEXT];
    if (!is_listed(listing, entry))
        return true;
    if (listing->left == 0) {
        listing->is_cut = true;
        return false;
    }
    listing->left--;
    listing->last_ms = entry->order_ms;
    listing->last_id = entry->id;
    json_out_str(&listing->ids, id_eval_format(entry->id, id));
    for (size_t i = 0; review && i < stored->attention.unmarked; i++)
        reviewed.attention.unmarked -= review_has_mark(review, stored->unmarked[i]);
    reviewed.attention.handed_back =
        review_handed_back(review, entry->id, entry->attention.handed_back);
    put_entry(&listing->items, entry, review);
    return true;
}

/* Replaces `best` with the union of `other` and one more list, if that is shorter. Empties `other`.
 */
static void keep_shorter(struct list_union *best, struct list_union *other, enum list_facet facet,
                         uint64_t value)
{
    list_union_add(other, facet, value);
    if (other->length < best->length) {
        struct list_union longer = *best;
        *best = *other;
        *other = longer;
    }
    list_union_fini(other);
}

/* Returns the lists (owned) for the narrowest condition of is_listed(). */
static struct list_union find_candidates(const struct listing *self)
{
    const struct viewer *viewer = &self->request.viewer;
    struct list_union best = {.store = self->request.backend->config.store}, other = best;
    list_union_add(&best, LIST_LIMITED, false);
    if (self->has_all)
        list_union_add(&best, LIST_LIMITED, true);
    else
        list_union_add(&best, LIST_USER, viewer->id);
    if (!access_allows(viewer, ACCESS_READ, &(struct access_subject){0})) /* only its own */
        keep_shorter(&best, &other, LIST_USER, viewer->id);
    if (self->has_status)
        keep_shorter(&best, &other, LIST_STATUS, self->status);
    if (self->by)
        keep_shorter(&best, &other, LIST_BY, list_hash_text(self->by));
    if (self->name) {
        reviews_add_renamed(&other, self->name);
        keep_shorter(&best, &other, LIST_NAME, list_hash_text(self->name));
    }
    list_union_add(&best, LIST_OPEN, 0);
    return best;
}

/* The cursor is "<order_ms>-<id>" of the last entry that was shown. */
static int read_listing(const struct http_exchange *x, struct listing *listing, uint64_t before[2],
                        struct err *err)
{
    int64_t limit;
    int64_t has_all;
    const char *status = http_query(x, "status");
    if (http_query_int(x, "limit", LIST_LIMIT_DEFAULT, 1, LIST_LIMIT_MAX, &limit, err) ||
        http_query_int(x, "all", 0, 0, 1, &has_all, err) ||
        request_cursor(&listing->request, before, err))
        return err->code;
    listing->left = (size_t)limit;
    listing->has_all = has_all != 0;
    listing->has_status = status != NULL;
    listing->name = http_query(x, "name");
    listing->by = http_query(x, "by");
    if (status && !summary_status_parse(status, &listing->status))
        return err_refuse(err, ERR_INVALID, "bad-query", "status: \"%.40s\" is not a status",
                          status);
    return 0;
}

static void send_list(struct http_exchange *x, const struct listing *listing)
{
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key(&out, "evaluations");
    json_out_raw(&out, listing->ids.to->data, listing->ids.to->len);
    json_out_key(&out, "items");
    json_out_raw(&out, listing->items.to->data, listing->items.to->len);
    owned_mem char *next =
        listing->is_cut ? mem_printf("%" PRIu64 "-%" PRIu64, listing->last_ms, listing->last_id)
                        : NULL;
    json_out_key_str(&out, "next", next);
    json_out_close_object(&out);
    buf_putc(&text, '\n');
    if (!http_not_modified(x, buf_str(&text)))
        http_reply_json(x, 200, &text);
}

void listing_show(struct http_exchange *x, void *arg)
{
    struct listing listing = {.request = request_of(arg, x)};
    struct err err = ERR_INIT;
    uint64_t before[2] = {UINT64_MAX, UINT64_MAX};
    owned_buf ids = BUF_INIT;
    owned_buf items = BUF_INIT;
    if (read_listing(x, &listing, before, &err)) {
        http_reply_problem(x, &err);
        return;
    }
    json_out_init(&listing.ids, &ids);
    json_out_init(&listing.items, &items);
    json_out_open_array(&listing.ids);
    json_out_open_array(&listing.items);
    owned_list_union candidates = find_candidates(&listing);
    list_union_each(&candidates, before[0], before[1], list_entry, &listing);
    json_out_close_array(&listing.ids);
    json_out_close_array(&listing.items);
    send_list(x, &listing);
}
