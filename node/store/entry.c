#include "node/store/entry.h"

#include "node/doc/put.h"
#include "node/doc/review_id.h"
#include "node/store/id_set.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "proto/base/message.h"
#include "proto/base/str.h"
#include "proto/base/u64.h"
#include "proto/base/utf8.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#define FIRST_NAMES   3
#define MESSAGE_BYTES 200

struct entry *entry_new(uint64_t id)
{
    struct entry *self = mem_new(sizeof *self);
    self->shown.id = id;
    self->shown.name = "";
    return self;
}

void entry_free(struct entry *self)
{
    if (!self)
        return;
    share_fini(&self->share);
    free(self->sources);
    doc_free(self->doc);
    free(self->name);
    free(self->by);
    free(self->user_name);
    free(self->repository);
    free(self->url);
    free(self->first_names);
    free(self->message);
    free(self->unmarked);
    free(self->file);
    free(self->stale);
    free(self);
}

static void list_unmarked(struct entry *self, const struct summary *summary)
{
    struct id_set found = {0};
    for (size_t p = 0; p < summary->project_count; p++)
        if (attention_lacks_mark(summary, &summary->projects[p]))
            id_set_add(&found, review_project_id(summary->projects[p].name));
    free(self->unmarked);
    self->shown.unmarked = self->unmarked = found.ids;
}

static bool lacks_name(const struct store_entry *shown)
{
    return shown->projects > 1 && strcmp(shown->name, STORE_UNNAMED_URLS) == 0;
}

static bool lacks_tests(const struct store_entry *shown)
{
    const struct summary_tally *tally = &shown->tally;
    return shown->verdict > SUITE_PASSED &&
           summary_good(tally) + tally->failed + tally->skipped + tally->xfailed == 0;
}

/* Returns owned. */
static char *join_first_names(const struct summary *summary)
{
    struct buf out = BUF_INIT;
    for (size_t p = 0; p < summary->project_count && p < FIRST_NAMES; p++)
        buf_printf(&out, "%s%s", p > 0 ? ", " : "", summary->projects[p].name);
    if (summary->project_count > FIRST_NAMES)
        buf_printf(&out, " and %zu more", summary->project_count - FIRST_NAMES);
    return buf_steal(&out);
}

static const char *explain_project(const struct summary_project *project)
{
    for (size_t i = 0; !project->message && i < project->note_codes.count; i++)
        if (message_identify(project->note_codes.items[i], "") == MESSAGE_NO_TESTS && i < project->note_count)
            return project->notes[i];
    return project->message;
}

/* Returns the start of the first project's message that there is, owned; or NULL. */
static char *find_message(const struct summary *summary)
{
    for (size_t p = 0; p < summary->project_count; p++) {
        const struct summary_project *project = &summary->projects[p];
        const char *text = explain_project(project);
        struct buf out = BUF_INIT;
        if (!text)
            continue;
        if (summary->project_count > 1)
            buf_printf(&out, "%s: ", project->name);
        utf8_repair(text, strcspn(text, "\n"), MESSAGE_BYTES, &out);
        return buf_steal(&out);
    }
    return NULL;
}

static void show(struct entry *self, const struct summary *summary)
{
    free(self->name);
    self->name = mem_strdup(summary->name);
    free(self->by);
    self->by = summary->by ? mem_strdup(summary->by) : NULL;
    free(self->user_name);
    self->user_name = summary->user.name ? mem_strdup(summary->user.name) : NULL;
    self->shown = (struct store_entry){.id = self->doc->id,
                                       .name = self->name,
                                       .by = self->by,
                                       .user = summary->user,
                                       .rerun_of = summary->rerun_of,
                                       .origin = doc_origin(self->doc),
                                       .created_ms = summary->created_ms,
                                       .order_ms = entry_order_ms(self->doc->req),
                                       .final = self->final,
                                       .is_search = self->doc->req && self->doc->req->search,
                                       .status = summary->status,
                                       .projects = summary->project_count,
                                       .modules = summary->module_count,
                                       .tally = summary->tally,
                                       .marks = summary->marks,
                                       .mean_nota_e5 = summary->mean_nota_e5,
                                       .has_mean_nota = summary->has_mean_nota,
                                       .incomplete = summary->incomplete,
                                       .attention = attention_of(summary),
                                       .eval_ms = summary->eval_ms,
                                       .marking = marking_of(self->doc, summary),
                                       .digest = self->doc->digest};
    self->shown.user.name = self->user_name;
    free(self->repository);
    free(self->url);
    self->shown.repository = self->repository = str_dup_or_null(summary->repository);
    self->shown.url = self->url = self->repository ? mem_strdup(summary->projects[0].source) : NULL;
    self->shown.verdict = suite_verdict_of(self->doc->req, summary);
    free(self->first_names);
    free(self->message);
    self->shown.first_names = self->first_names =
        lacks_name(&self->shown) ? join_first_names(summary) : NULL;
    self->shown.message = self->message = lacks_tests(&self->shown) ? find_message(summary) : NULL;
    self->shown.knows_caveats = summary->knows_caveats;
    self->shown.caveat_count = summary->caveat_count;
    list_unmarked(self, summary);
}

static void find_sources(struct entry *self)
{
    const struct doc_req *req = self->doc->req;
    size_t count = req ? req->project_count : 0;
    self->sources = mem_resize(self->sources, 2 * count + 1, sizeof *self->sources);
    self->source_count = 0;
    if (entry_is_kept(self)) {
        struct id_set blobs = {0};
        doc_each_blob(self->doc, id_set_add_hash, &blobs);
        id_set_sort(&blobs); /* A document names most of its blobs several times. */
        free(self->sources);
        self->sources = blobs.ids;
        self->source_count = blobs.count;
        return;
    }
    if (req && doc_hash_is_set(&req->overlay))
        self->sources[self->source_count++] = hash_short(&req->overlay);
    for (uint32_t p = 0; p < count; p++) {
        struct doc_project project;
        doc_project(self->doc, p, &project);
        if (doc_hash_is_set(&project.bundle))
            self->sources[self->source_count++] = hash_short(&project.bundle);
        if (doc_hash_is_set(&project.base.bundle)) {
            self->patch = hash_short(&project.bundle);
            self->sources[self->source_count++] = self->base = hash_short(&project.base.bundle);
        }
    }
}

/* ---- what is left of one that is gone --------------------------------------------------------- */

void entry_summarize(const struct entry *self, struct buf *out)
{
    struct json_out json;
    json_out_init(&json, out);
    json_out_open_object(&json);
    json_out_key_bool(&json, "search", self->shown.is_search);
    json_out_key(&json, "share");
    share_encode(&self->share, &json);
    json_out_close_object(&json);
}

static void derive_past(struct entry *self)
{
    const struct doc_past *past = self->doc->past;
    owned_json *json = *past->summary ? json_in_parse(past->summary, strlen(past->summary), NULL) : NULL;
    uint64_t created_ms = past->created_ms ? past->created_ms : self->shown.created_ms;
    uint64_t order_ms = self->shown.order_ms ? self->shown.order_ms : created_ms;
    mem_free_at(&self->name);
    mem_free_at(&self->by);
    mem_free_at(&self->user_name);
    mem_free_at(&self->repository);
    mem_free_at(&self->url);
    mem_free_at(&self->first_names);
    mem_free_at(&self->message);
    self->shown = (struct store_entry){.id = self->doc->id,
                                       .name = "",
                                       .created_ms = created_ms,
                                       .order_ms = order_ms,
                                       .final = self->final,
                                       .is_search = json_in_bool(json, "search", false),
                                       .status = SUMMARY_DONE,
                                       .digest = self->doc->digest};
    share_fini(&self->share);
    if (share_decode(json_object_get(json, "share"), &self->share, NULL))
        self->share = (struct share){0};
    self->source_count = 0;
    self->is_gone = true;
    self->is_purged = doc_is_purged(self->doc);
}

void entry_derive(struct entry *self)
{
    self->shown.final = self->final;
    if (!self->doc || (self->derived && self->shown.digest == self->doc->digest &&
                       self->is_gone == doc_is_gone(self->doc)))
        return;
    if (doc_is_gone(self->doc)) {
        derive_past(self);
    } else {
        owned_summary summary;
        summary_init(&summary, self->doc, NULL);
        show(self, &summary);
        share_fini(&self->share);
        share_init(&self->share, self->doc, &summary);
        find_sources(self);
        self->is_gone = false;
    }
    self->has_two_requests = self->doc->conflicts & DOC_TWO_REQUESTS;
    self->derived = true;
}

char *entry_file_name(const struct doc *doc)
{
    uint64_t created_ms = doc->req ? doc->req->created_ms : doc->past ? doc->past->created_ms : 0;
    time_t seconds = (time_t)(created_ms / 1000);
    struct tm utc;
    char month[32];
    if (!gmtime_r(&seconds, &utc) || utc.tm_year > 8099 ||
        strftime(month, sizeof month, "%Y-%m", &utc) != 7)
        (void)snprintf(month, sizeof month, "0000-00");
    return mem_printf("%s/%" PRIu64 ".%016" PRIx64 ".json", month, doc->id, doc->digest);
}

bool entry_file_parse(const char *name, uint64_t *id, uint64_t *digest)
{
    char number[ID_EVAL_TEXT], hex[17], end[8];
    if (sscanf(name, "%19[0-9].%16[0-9a-f].%7s", number, hex, end) != 3 || strlen(hex) != 16 ||
        strcmp(end, "json") != 0)
        return false;
    *digest = strtoull(hex, NULL, 16);
    return id_eval_parse(number, id);
}

/* ---- the index ------------------------------------------------------------------------------- */

static const char *const tally_keys[] = {"passed",  "failed",  "errors",    "skipped",
                                         "xfailed", "xpassed", "deselected"};

static uint64_t *tally_at(struct summary_tally *tally, size_t i)
{
    uint64_t *const at[] = {&tally->passed,  &tally->failed,  &tally->errors,    &tally->skipped,
                            &tally->xfailed, &tally->xpassed, &tally->deselected};
    return at[i];
}

static void put_ids(struct json_out *json, const char *key, const uint64_t *ids, size_t count)
{
    char hex[17];
    json_out_key_array(json, key);
    for (size_t i = 0; i < count; i++) {
        (void)snprintf(hex, sizeof hex, "%016" PRIx64, ids[i]);
        json_out_str(json, hex);
    }
    json_out_close_array(json);
}

/* Returns owned; NULL if there are none. */
static uint64_t *take_ids(const json_t *array, size_t *count)
{
    *count = json_array_size(array);
    uint64_t *ids = *count > 0 ? mem_new_array(*count, sizeof *ids) : NULL;
    for (size_t i = 0; i < *count; i++) {
        const char *hex = json_string_value(json_array_get(array, i));
        ids[i] = hex ? strtoull(hex, NULL, 16) : 0;
    }
    return ids;
}

static void put_sources(struct json_out *json, const struct entry *self)
{
    if (self->base) {
        put_hex(json, "patch", self->patch);
        put_hex(json, "base", self->base);
    }
    put_ids(json, "sources", self->sources, self->source_count);
}

/* False where there are none: an earlier release wrote the line, and the document says it. */
static bool take_sources(struct entry *self, const json_t *json)
{
    const json_t *array = json_object_get(json, "sources");
    self->patch = strtoull(json_in_str(json, "patch", ""), NULL, 16);
    self->base = strtoull(json_in_str(json, "base", ""), NULL, 16);
    self->sources = take_ids(array, &self->source_count);
    return json_is_array(array);
}

void entry_encode(const struct entry *self, struct buf *out)
{
    struct store_entry shown = self->shown;
    struct json_out json;
    json_out_init(&json, out);
    json_out_open_object(&json);
    json_out_key_uint(&json, "id", shown.id);
    json_out_key_str(&json, "file", self->file);
    json_out_key_str(&json, "name", shown.name);
    json_out_key_uint(&json, "created_ms", shown.created_ms);
    if (shown.order_ms != shown.created_ms)
        json_out_key_uint(&json, "order_ms", shown.order_ms);
    json_out_key_str(&json, "status", summary_status_name(shown.status));
    json_out_key_uint(&json, "project_count", shown.projects);
    json_out_key_uint(&json, "modules", shown.modules);
    for (size_t i = 0; i < countof(tally_keys); i++)
        put_count(&json, tally_keys[i], *tally_at(&shown.tally, i));
    json_out_key_uint(&json, "mean_nota_e5", shown.mean_nota_e5);
    if (shown.marks.scale != DOC_SCALE_DEFAULT)
        json_out_key_uint(&json, "scale", shown.marks.scale);
    json_out_key_bool(&json, "has_mean_nota", shown.has_mean_nota);
    json_out_key_uint(&json, "verdict", shown.verdict);
    if (shown.knows_caveats)
        json_out_key_uint(&json, "caveat_count", shown.caveat_count);
    put_optional(&json, "repository", shown.repository);
    put_optional(&json, "url", shown.url);
    put_optional(&json, "first_names", shown.first_names);
    if (lacks_tests(&shown))
        json_out_key_str(&json, "message", shown.message);
    json_out_key_bool(&json, "incomplete", shown.incomplete);
    put_ids(&json, "unmarked", shown.unmarked, shown.attention.unmarked);
    put_flag(&json, "withheld", shown.attention.is_withheld);
    put_flag(&json, "provisional", shown.attention.is_provisional);
    put_count(&json, "handed_back", shown.attention.handed_back);
    json_out_key_uint(&json, "eval_ms", shown.eval_ms);
    json_out_key_uint(&json, "bytes", self->bytes);
    if (self->is_gone)
        json_out_key_str(&json, "gone", self->is_purged ? "purged" : "old");
    if (shown.is_search)
        json_out_key_bool(&json, "search", true);
    put_flag(&json, "two_requests", self->has_two_requests);
    if (shown.by)
        json_out_key_str(&json, "by", shown.by);
    put_user(&json, &shown.user);
    if (shown.rerun_of)
        json_out_key_uint(&json, "rerun_of", shown.rerun_of);
    if (shown.rerun_of && shown.origin != shown.rerun_of)
        json_out_key_uint(&json, "origin", shown.origin);
    marking_encode(&shown.marking, &json);
    json_out_key(&json, "share");
    share_encode(&self->share, &json);
    put_sources(&json, self);
    json_out_close_object(&json);
}

static uint64_t take(const json_t *json, const char *key)
{
    int64_t value = json_in_int(json, key, 0);
    return value > 0 ? (uint64_t)value : 0;
}

static void take_shown(struct entry *self, const json_t *json)
{
    struct store_entry *shown = &self->shown;
    self->name = mem_strdup(json_in_str(json, "name", ""));
    shown->name = self->name;
    const char *by = json_in_str(json, "by", NULL);
    shown->by = self->by = by ? mem_strdup(by) : NULL;
    const char *user = json_in_str(json, "user_name", NULL);
    self->user_name = user ? mem_strdup(user) : NULL;
    shown->user = (struct doc_user){.id = take(json, "user"),
                                    .name = self->user_name,
                                    .is_limited = json_in_bool(json, "user_limited", false)};
    shown->rerun_of = take(json, "rerun_of");
    shown->origin = take(json, "origin");
    if (!shown->origin)
        shown->origin = shown->rerun_of ? shown->rerun_of : take(json, "id");
    shown->created_ms = take(json, "created_ms");
    shown->order_ms = take(json, "order_ms");
    if (!shown->order_ms)
        shown->order_ms = shown->created_ms;
    shown->projects = (size_t)take(json, "project_count");
    shown->modules = (size_t)take(json, "modules");
    for (size_t i = 0; i < countof(tally_keys); i++)
        *tally_at(&shown->tally, i) = take(json, tally_keys[i]) & ID_EVAL_MAX >> 12;
    uint64_t scale = take(json, "scale");
    bool is_other = scale > 0 && scale <= DOC_SCALE_MAX;
    shown->marks = summary_marks_of(&shown->tally, is_other ? (uint32_t)scale : DOC_SCALE_DEFAULT);
    shown->mean_nota_e5 = (uint32_t)take(json, "mean_nota_e5");
    shown->has_mean_nota = json_in_bool(json, "has_mean_nota", false);
    shown->incomplete = json_in_bool(json, "incomplete", false);
    shown->attention = (struct attention){.is_withheld = json_in_bool(json, "withheld", false),
                                          .is_provisional = json_in_bool(json, "provisional", false)};
    const json_t *unmarked = json_object_get(json, "unmarked");
    shown->unmarked = self->unmarked = take_ids(unmarked, &shown->attention.unmarked);
    shown->attention.handed_back = take(json, "handed_back");
    shown->eval_ms = take(json, "eval_ms");
    shown->is_search = json_in_bool(json, "search", false);
    shown->marking = marking_decode(json);
    self->bytes = take(json, "bytes");
    self->has_two_requests = json_in_bool(json, "two_requests", false);
    self->is_gone = json_object_get(json, "gone") != NULL;
    self->is_purged = strcmp(json_in_str(json, "gone", ""), "purged") == 0;
    shown->repository = self->repository = str_dup_or_null(json_in_str(json, "repository", NULL));
    shown->url = self->url = str_dup_or_null(json_in_str(json, "url", NULL));
    shown->first_names = self->first_names =
        str_dup_or_null(json_in_str(json, "first_names", NULL));
    shown->message = self->message = str_dup_or_null(json_in_str(json, "message", NULL));
    uint64_t verdict = take(json, "verdict");
    shown->verdict = verdict < SUITE_VERDICTS ? (enum suite_verdict)verdict : SUITE_NO_VERDICT;
    shown->knows_caveats = json_object_get(json, "caveat_count") != NULL;
    shown->caveat_count = take(json, "caveat_count");
    bool lacks_keys = !json_is_array(unmarked) || (self->repository && !self->url) ||
                      (lacks_name(shown) && !self->first_names) ||
                      (lacks_tests(shown) && !json_object_get(json, "message"));
    self->is_outdated = lacks_keys && !self->is_gone &&
                        !shown->is_search && !shown->marking.hand_in.assignment;
}

struct entry *entry_decode(const char *text, size_t len)
{
    owned_json *json = json_in_parse(text, len, NULL);
    const char *file = json_in_str(json, "file", "");
    uint64_t id;
    struct store_entry shown = {0};
    if (strlen(file) < 9 || !entry_file_parse(file + 8, &id, &shown.digest) ||
        id != take(json, "id") ||
        !summary_status_parse(json_in_str(json, "status", ""), &shown.status))
        return NULL;
    struct entry *self = entry_new(id);
    if (share_decode(json_object_get(json, "share"), &self->share, NULL) ||
        !take_sources(self, json)) {
        entry_free(self);
        return NULL;
    }
    self->shown.digest = shown.digest;
    self->shown.status = shown.status;
    self->file = mem_strdup(file);
    take_shown(self, json);
    self->derived = true;
    self->final = true;
    return self;
}

/* ---- the table ------------------------------------------------------------------------------- */

void entries_fini(struct entries *self)
{
    for (size_t i = 0; i < self->count; i++)
        entry_free(self->order[i]);
    free(self->order);
    free(self->slots);
    *self = (struct entries){0};
}

/* A family has one first slot, so its entries lie between that slot and the next empty one. */
static size_t first_slot_of(const struct entries *self, uint64_t id)
{
    return (size_t)(id_family(id) * UINT64_C(0x9e3779b97f4a7c15) >> 32) & (self->room - 1);
}

void entries_each_near(const struct entries *self, uint64_t id, entries_fn *fn, void *arg)
{
    if (self->room == 0)
        return;
    for (size_t at = first_slot_of(self, id); self->slots[at]; at = (at + 1) & (self->room - 1))
        fn(arg, self->slots[at]);
}

static size_t slot_of(const struct entries *self, uint64_t id)
{
    size_t at = first_slot_of(self, id);
    while (self->slots[at] && self->slots[at]->shown.id != id)
        at = (at + 1) & (self->room - 1);
    return at;
}

struct entry *entries_find(const struct entries *self, uint64_t id)
{
    return self->room ? self->slots[slot_of(self, id)] : NULL;
}

size_t entries_place(const struct entries *self, uint64_t order_ms, uint64_t id)
{
    size_t low = 0, high = self->count;
    while (low < high) {
        size_t mid = low + (high - low) / 2;
        const struct store_entry *at = &self->order[mid]->shown;
        if (at->order_ms < order_ms || (at->order_ms == order_ms && at->id < id))
            low = mid + 1;
        else
            high = mid;
    }
    return low;
}

static void put_in_order(struct entries *self, struct entry *entry)
{
    self->order = mem_grow(self->order, &self->order_room, self->count + 1, sizeof *self->order);
    size_t at = self->is_unsorted ? self->count
                                  : entries_place(self, entry->shown.order_ms, entry->shown.id);
    memmove(&self->order[at + 1], &self->order[at], (self->count - at) * sizeof *self->order);
    self->order[at] = entry;
    self->count++;
}

void entries_add(struct entries *self, struct entry *entry)
{
    if ((self->count + 1) * 4 > self->room * 3) {
        free(self->slots);
        self->room = self->room ? self->room * 2 : 64;
        self->slots = mem_new_array(self->room, sizeof(struct entry *));
        for (size_t i = 0; i < self->count; i++)
            self->slots[slot_of(self, self->order[i]->shown.id)] = self->order[i];
    }
    self->slots[slot_of(self, entry->shown.id)] = entry;
    put_in_order(self, entry);
}

static int compare_entries(const void *a, const void *b)
{
    const struct store_entry *x = &(*(struct entry *const *)a)->shown;
    const struct store_entry *y = &(*(struct entry *const *)b)->shown;
    return x->order_ms != y->order_ms ? u64_compare(x->order_ms, y->order_ms)
                                      : u64_compare(x->id, y->id);
}

void entries_sort(struct entries *self)
{
    if (self->count > 0)
        qsort(self->order, self->count, sizeof(struct entry *), compare_entries);
    self->is_unsorted = false;
}

static void take_from_order(struct entries *self, const struct entry *entry)
{
    size_t at = entries_place(self, entry->shown.order_ms, entry->shown.id);
    self->count--;
    memmove(&self->order[at], &self->order[at + 1], (self->count - at) * sizeof *self->order);
}

/* The entries behind its slot may have been pushed there by it, so they are placed again. */
void entries_remove(struct entries *self, struct entry *entry)
{
    for (size_t at = slot_of(self, entry->shown.id); self->slots[at]; at = (at + 1) % self->room) {
        struct entry *other = steal_ptr(&self->slots[at]);
        if (other != entry)
            self->slots[slot_of(self, other->shown.id)] = other;
    }
    take_from_order(self, entry);
    entry_free(entry);
}

void entries_move(struct entries *self, struct entry *entry, uint64_t order_ms)
{
    take_from_order(self, entry);
    entry->shown.order_ms = order_ms;
    put_in_order(self, entry);
}
