/* live_log: while a module runs, its output is polled from the node that runs it. Once it has a
 * result, the output is read from the store. A waiting request refreshes the document between
 * polls, so it notices the result and switches from the first source to the second. */
#include "node/report/live_log.h"

#include "node/doc/put.h"
#include "node/marks/names.h"
#include "node/report/viewing.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"

#define WAIT_LOG_MAX_S 60
#define POLL_MS        300
#define STORED_MAX     (1u << 20) /* twice CAPTURE_HEAD_BYTES, and a line */

struct live_log {
    struct viewing viewing;
    struct host_peek peek;
    uint64_t until_ms;
    /* `peek` holds the module's indexes, which are valid for the plan (the project's list of
     * modules) with the hash `plan`. */
    bool has_module;
    uint64_t plan;
    struct pending_blob outputs[SLICES]; /* after the module's end: one for each part */
    size_t output_count;
    const char *note; /* static: why output is missing; or NULL */
    bool is_plain;    /* the response is the whole text, not JSON */
};

const struct summary_project *log_find_project(const struct http_exchange *x,
                                               const struct view *view, struct err *err)
{
    const struct summary_project *project =
        names_project(&view->summary, http_param(x, "project"), err);
    if (!project)
        err->reason = LOG_NOT_FOUND;
    return project;
}

const struct summary_module *log_find_module(const struct http_exchange *x, const struct view *view,
                                             const struct summary_project *project, struct err *err)
{
    const struct summary_module *module =
        names_module(&view->summary, project, http_param(x, "module"), err);
    const struct summary_module *run = module ? view_output(view, module) : NULL;
    if (run)
        return run;
    if (module)
        err_set(err, ERR_FORBIDDEN, "the module may have hidden tests, so its output is not shown");
    else
        err->reason = LOG_NOT_FOUND;
    return NULL;
}

bool log_is_discarded(const struct view *view, const struct summary_module *module)
{
    return module->outcome == OUTCOME_CANCELLED && !view->is_student;
}

/* Writes the output with each zero byte replaced by U+FFFD, because many JSON parsers reject a zero
 * byte or stop at it. */
static void put_text(struct json_out *out, const struct capture_piece *piece)
{
    owned_buf text = BUF_INIT;
    for (size_t i = 0; i < piece->len; i++) {
        if (piece->bytes[i])
            buf_putc(&text, piece->bytes[i]);
        else
            buf_puts(&text, "\xef\xbf\xbd");
    }
    json_out_key_str(out, "text", buf_str(&text));
}

static void send_piece(struct http_exchange *x, bool is_running, const struct capture_piece *piece,
                       const char *note)
{
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_open_object(&out);
    json_out_key_uint(&out, "from", piece->from);
    json_out_key_uint(&out, "next", piece->next);
    json_out_key_uint(&out, "left_out", piece->left_out);
    json_out_key_bool(&out, "running", is_running);
    put_optional(&out, "note", note);
    put_text(&out, piece);
    json_out_close_object(&out);
    buf_putc(&text, '\n');
    http_set_header(x, "Cache-Control", "no-store");
    http_reply_json(x, 200, &text);
}

/* ---- a module that has ended ----------------------------------------------------------------- */

static bool send_stored(struct pending *pending)
{
    struct live_log *self = (struct live_log *)pending;
    struct err err = ERR_INIT;
    owned_buf text = BUF_INIT;
    struct capture_piece piece;
    for (size_t i = 0; i < self->output_count && !err.code; i++) {
        const struct pending_blob *blob = &self->outputs[i];
        int rc = store_read_blob(pending->request.backend->config.store, &blob->hash, blob->ext,
                                 STORED_MAX, &text, NULL);
        if (rc)
            pending_blob_error(blob, rc, LOG_NOT_FOUND, "no reachable node has the log", &err);
    }
    capture_cut(buf_str(&text), text.len, self->peek.from, &piece);
    if (err.code)
        http_reply_problem(pending->request.x, &err);
    else if (self->is_plain)
        http_reply_take(pending->request.x, 200, "text/plain; charset=utf-8", &text);
    else
        send_piece(pending->request.x, false, &piece, self->note);
    return false;
}

static void read_stored(struct pending *pending)
{
    pending_work(pending, QUEUE_REPORTS, send_stored, NULL);
}

static void fetch_stored(struct live_log *self, const struct summary_module *module)
{
    size_t count;
    const struct doc_rec *const *recs = summary_records(module, &count);
    for (size_t i = 0; i < count; i++) {
        if (!doc_hash_is_set(&recs[i]->out))
            continue;
        self->outputs[self->output_count++] =
            (struct pending_blob){recs[i]->out, STORE_EXT_OUTPUT, recs[i]->node};
    }
    if (self->output_count == 0)
        read_stored(&self->viewing.pending);
    else
        pending_get_blobs(&self->viewing.pending, self->peek.eval, self->outputs,
                          self->output_count, read_stored);
}

/* ---- a module that runs, or will run --------------------------------------------------------- */

static void poll_module(struct live_log *self);

static void on_refreshed(void *arg, uint64_t id, bool is_known, uint64_t stale_ms)
{
    (void)id;
    (void)is_known;
    (void)stale_ms;
    poll_module(arg);
}

static void refresh_doc(struct pending *pending)
{
    struct live_log *self = (struct live_log *)pending;
    host_ask(pending->request.backend->config.host, self->peek.eval, on_refreshed, self);
}

/* `is_running` is ignored: for the client, a module runs until its result has arrived, even if no
 * node is running it at the moment. */
static void on_output(void *arg, bool is_running, const struct capture_piece *piece)
{
    struct live_log *self = arg;
    struct capture_piece nothing = {.from = self->peek.from, .next = self->peek.from};
    bool has_time =
        clock_mono_ms() < self->until_ms && !self->viewing.pending.request.backend->is_closing;
    (void)is_running;
    if (piece->len == 0 && has_time)
        pending_sleep(&self->viewing.pending, POLL_MS, refresh_doc);
    else
        send_piece(pending_end(&self->viewing.pending).x, true,
                   piece->len > 0 || piece->next > 0 ? piece : &nothing, NULL);
}

static void fetch_live_output(struct live_log *self)
{
    host_peek(self->viewing.pending.request.backend->config.host, &self->peek, on_output, self);
}

/* Returns whether the module that was found earlier still has no result. This avoids building a new
 * view, which is slow for a large evaluation. */
static bool is_still_open(const struct live_log *self, const struct doc *doc)
{
    const struct doc_plan *plan = self->has_module ? doc_plan(doc, self->peek.p) : NULL;
    return plan && plan->hash == self->plan && !doc->cancel && !doc->seal &&
           !doc_result(doc, self->peek.p, self->peek.m);
}

static void on_view(struct viewing *viewing, const struct view *view)
{
    struct live_log *self = (struct live_log *)viewing;
    const struct request *request = &self->viewing.pending.request;
    struct err err = ERR_INIT;
    const struct summary_project *project = log_find_project(request->x, view, &err);
    const struct summary_module *module =
        project ? log_find_module(request->x, view, project, &err) : NULL;
    if (module && module->phase != SUMMARY_FINISHED && module->parts > 1) {
        /* An offset into the joined output of several parts is defined only when all have ended. */
        self->has_module = false;
        on_output(self, false, &(struct capture_piece){0});
    } else if (module && module->phase != SUMMARY_FINISHED) {
        const struct doc_plan *plan = doc_plan(view->doc, module->p);
        self->peek.p = module->p;
        self->peek.m = module->m;
        self->has_module = plan != NULL;
        self->plan = plan ? plan->hash : 0;
        fetch_live_output(self);
    } else if (module) {
        self->note = log_is_discarded(view, module) ? LOG_DISCARDED : NULL;
        fetch_stored(self, module);
    } else if (project && names_awaits_modules(&view->summary, project)) {
        on_output(self, false, &(struct capture_piece){0});
    } else {
        http_reply_problem(pending_end(&self->viewing.pending).x, &err);
    }
}

/* `doc` is NULL if the evaluation has been deleted. */
static void find_module(struct live_log *self, const struct doc *doc)
{
    if (doc)
        viewing_start(&self->viewing, doc, request_audience(&self->viewing.pending.request),
                      on_view);
    else
        on_view(&self->viewing, &(struct view){0});
}

static void poll_module(struct live_log *self)
{
    const struct doc *doc =
        store_find(self->viewing.pending.request.backend->config.store, self->peek.eval, NULL);
    if (doc && is_still_open(self, doc))
        fetch_live_output(self);
    else
        find_module(self, doc);
}

static const struct pending_kind kind = {.fini = viewing_fini};

void live_log_show_parts(const struct request *request, uint64_t eval,
                         const struct summary_module *module)
{
    struct live_log *self = pending_new(request, &kind, sizeof *self);
    self->peek.eval = eval;
    self->is_plain = true;
    fetch_stored(self, module);
}

void live_log_show(const struct request *request, const struct doc *doc)
{
    struct err err = ERR_INIT;
    int64_t from;
    int64_t wait_s;
    if (http_query_int(request->x, "from", 0, 0, INT64_MAX, &from, &err) ||
        http_query_int(request->x, "wait", 0, 0, WAIT_LOG_MAX_S, &wait_s, &err)) {
        http_reply_problem(request->x, &err);
        return;
    }
    struct live_log *self = pending_new(request, &kind, sizeof *self);
    self->peek = (struct host_peek){.eval = doc->id, .from = (uint64_t)from};
    self->until_ms = clock_mono_ms() + (uint64_t)wait_s * 1000;
    find_module(self, doc);
}
