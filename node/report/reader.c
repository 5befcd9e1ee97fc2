/* reader: a state machine that runs in a pool thread, in slices of SLICE_MS so that other reports
 * can run in between. A module's list of tests (its "cases") is a blob with one JSON object per
 * line; lines that begin with '#' are warnings.
 *
 *   READER_NEW       build the view, and let the report select its modules
 *   READER_BETWEEN   offer the next module to the report
 *   READER_BEGUN     open the module's next list
 *   READER_INDEXING  read its second run, which ran without hidden tests, into an index
 *   READER_READING   pass the lines to the report
 *
 * If a list is not on this node, the reader returns to the event loop, fetches it together with the
 * missing lists of later modules, and resumes. If it is still missing then, the module is reported
 * as incomplete. */
#include "node/report/reader.h"

#include "node/doc/doc_view.h"
#include "node/marks/second_run.h"
#include "node/report/reviews.h"
#include "node/request/app.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>
#include <unistd.h>

#define SLICE_MS    8
#define PIECE_BYTES ((size_t)128 << 10)

static void fini(struct pending *pending)
{
    struct reader *self = (struct reader *)pending;
    if (self->kind->fini)
        self->kind->fini(self);
    view_fini(&self->view);
    doc_view_free(self->doc);
    doc_view_free(self->review);
    mem_close_at(&self->fd);
    buf_fini(&self->rest);
    json_decref(self->second);
    free(self->modules);
    free(self->missing);
}

void *reader_new(const struct request *request, const struct doc *doc,
                 const struct reader_kind *kind)
{
    static const struct pending_kind pending_kind = {.fini = fini};
    assert(kind->size >= sizeof(struct reader) && kind->respond);
    assert(!kind->line || !request->viewer.is_student);
    struct reader *self = pending_new(request, &pending_kind, kind->size);
    self->kind = kind;
    self->doc = doc_view_new(doc);
    self->fd = -1;
    return self;
}

void reader_add(struct reader *self, const struct summary_module *module)
{
    assert(self->state == READER_NEW);
    array_append(self->modules, self->count, self->capacity, module);
}

/* ---- blobs ----------------------------------------------------------------------------------- */

static bool has_result(const struct reader *self, const struct summary_module *module)
{
    return module->phase == SUMMARY_FINISHED &&
           (self->kind->shows_mesh_faults || module->blame != BLAME_CLUSTER);
}

/* Returns the borrowed result of one part of a module. Returns NULL if there is no such part, or if
 * the module has no result. */
static const struct doc_rec *rec_of(const struct reader *self, const struct summary_module *module,
                                    size_t part)
{
    size_t count;
    const struct doc_rec *const *recs = summary_records(module, &count);
    return part < count && has_result(self, module) ? recs[part] : NULL;
}

static bool has_cases(const struct doc_rec *rec) { return rec && doc_hash_is_set(&rec->cases); }

static int open_cases(const struct reader *self, const struct doc_rec *rec)
{
    return store_open_blob(self->pending.request.backend->config.store, &rec->cases,
                           STORE_EXT_CASES, NULL);
}

static bool lacks_cases(const struct reader *self, const struct doc_rec *rec)
{
    owned_fd int fd = open_cases(self, rec);
    return fd < 0;
}

static bool needs_second(const struct reader *self, const struct summary_module *module)
{
    return module->second && view_replaces_texts(&self->view, module);
}

static void add_missing(struct reader *self, const struct summary_module *module)
{
    const struct doc_rec *rec;
    for (size_t part = 0; (rec = rec_of(self, module, part)); part++) {
        if (!has_cases(rec) || !lacks_cases(self, rec))
            continue;
        array_append(
            self->missing, self->missing_count, self->missing_capacity,
            (struct pending_blob){.hash = rec->cases, .ext = STORE_EXT_CASES, .node = rec->node});
    }
}

/* Lists the next blobs that are missing or damaged, beginning with the current module's. */
static void find_missing(struct reader *self)
{
    size_t limit = self->kind->fetch_max ? self->kind->fetch_max : self->count;
    for (self->fetched = self->at; self->fetched < self->count && self->missing_count < limit;) {
        const struct summary_module *module = self->modules[self->fetched++];
        add_missing(self, module);
        if (needs_second(self, module))
            add_missing(self, module->second);
    }
}

/* ---- in the thread --------------------------------------------------------------------------- */

static void next_module(struct reader *self)
{
    mem_close_at(&self->fd);
    buf_clear(&self->rest);
    json_decref(steal_ptr(&self->second));
    self->at++;
    self->line = self->from_line = self->part = 0;
    self->state = READER_BETWEEN;
}

static void end_module(struct reader *self, bool is_whole)
{
    self->absent_count += !is_whole;
    if (self->kind->end)
        self->kind->end(self, self->modules[self->at], is_whole);
    next_module(self);
}

static void end_part(struct reader *self)
{
    bool was_second = self->state == READER_INDEXING;
    mem_close_at(&self->fd);
    self->state = READER_BEGUN;
    if (was_second)
        self->line = 0;
    else if (!rec_of(self, self->modules[self->at], ++self->part))
        end_module(self, true);
}

static void take_test(struct reader *self, json_t *record_owned)
{
    const struct summary_module *module = self->modules[self->at];
    struct view_test test = view_test(&self->view, module, record_owned);
    self->has_stopped = test.record && !self->kind->test(self, module, &test);
    json_decref(test.record);
}

/* `line` begins with '#'. */
static void take_warning(struct reader *self, const struct summary_module *module, const char *line,
                         size_t len)
{
    if (!self->kind->warning || self->view.is_student)
        return;
    owned_json *warning = json_in_parse(line + 1, len - 1, NULL);
    if (warning)
        self->kind->warning(self, module, warning);
}

static void index_line(struct reader *self, const char *line, size_t len)
{
    const struct summary_module *second = self->modules[self->at]->second;
    owned_json *record = *line == '#' ? NULL : json_in_parse(line, len, NULL);
    if (record)
        second_run_add(self->second, second, record);
    else if (*line == '#')
        take_warning(self, second, line, len);
}

/* Passes on a test with its texts taken from the second run. The warnings of the run with hidden
 * tests are dropped. */
static void join_line(struct reader *self, const char *line, size_t len)
{
    owned_json *counted = *line == '#' ? NULL : json_in_parse(line, len, NULL);
    if (!counted)
        return;
    owned_json *joined = second_run_join(self->second, self->modules[self->at], counted);
    if (!self->kind->line) {
        take_test(self, steal_ptr(&joined));
        return;
    }
    owned_buf text = BUF_INIT;
    struct json_out out;
    json_out_init(&out, &text);
    json_out_value(&out, joined);
    self->kind->line(self, text.data, text.len);
}

static void take_line(struct reader *self, const char *line, size_t len)
{
    if (view_replaces_texts(&self->view, self->modules[self->at])) {
        join_line(self, line, len);
    } else if (self->kind->line) {
        self->kind->line(self, line, len);
    } else if (*line != '#') {
        json_t *record = json_in_parse(line, len, NULL);
        if (record)
            take_test(self, record);
    } else {
        take_warning(self, self->modules[self->at], line, len);
    }
}

static void read_piece(struct reader *self)
{
    ssize_t got = read(self->fd, buf_reserve(&self->rest, PIECE_BYTES), PIECE_BYTES);
    if (got <= 0) {
        if (got == 0 && self->rest.len == 0)
            end_part(self);
        else
            end_module(self, false);
        return;
    }
    buf_added(&self->rest, (size_t)got);
    const char *line = self->rest.data, *end = line + self->rest.len, *stop;
    for (; (stop = memchr(line, '\n', (size_t)(end - line))); line = stop + 1, self->line++) {
        if (self->state == READER_INDEXING)
            index_line(self, line, (size_t)(stop - line));
        else if (self->line >= self->from_line)
            take_line(self, line, (size_t)(stop - line));
        if (self->has_stopped)
            return;
    }
    buf_consume(&self->rest, (size_t)(line - self->rest.data));
}

/* Ends a module that has no list of tests. If it failed, it is reported as a single test. */
static void take_module_itself(struct reader *self, const struct summary_module *module)
{
    if (self->kind->test && self->from_line == 0 && has_result(self, module) &&
        summary_is_bad(module->outcome))
        take_test(self, NULL);
    if (!self->has_stopped)
        end_module(self, true);
}

/* Ends a part that has no list of tests. If it failed, it is reported as a single test, which
 * counts as one line among the lines of the other parts. */
static void take_part_itself(struct reader *self, const struct summary_module *module,
                             const struct doc_rec *rec)
{
    if (summary_is_bad(rec->outcome) && self->line >= self->from_line) {
        owned_buf line = BUF_INIT;
        struct json_out out;
        json_out_init(&out, &line);
        json_out_open_object(&out);
        json_out_key_str(&out, "test", module->path);
        json_out_key_str(&out, "outcome", "error");
        json_out_key_real(&out, "time", (double)rec->ms / 1e3, 3);
        json_out_key_str(&out, "message", rec->message ? rec->message : "");
        json_out_close_object(&out);
        take_line(self, line.data, line.len);
    }
    if (self->has_stopped)
        return;
    self->line += summary_is_bad(rec->outcome);
    end_part(self);
}

/* Opens the list of `rec`, which may be NULL. Without the list, fetches it or ends the module. */
static void open_list(struct reader *self, const struct doc_rec *rec, bool is_second)
{
    self->fd = has_cases(rec) ? open_cases(self, rec) : -1;
    if (self->fd >= 0 && is_second)
        self->second = json_object();
    if (self->fd >= 0)
        self->state = is_second ? READER_INDEXING : READER_READING;
    else if (self->at >= self->fetched)
        find_missing(self);
    else
        end_module(self, false);
}

static void open_module(struct reader *self)
{
    const struct summary_module *module = self->modules[self->at];
    const struct doc_rec *rec = rec_of(self, module, self->part);
    if (!has_cases(rec) && rec && module->joined)
        take_part_itself(self, module, rec);
    else if (!has_cases(rec))
        take_module_itself(self, module);
    else if (needs_second(self, module) && !self->second)
        open_list(self, rec_of(self, module->second, 0), true);
    else
        open_list(self, rec, false);
}

static void begin_module(struct reader *self)
{
    enum reader_choice choice =
        self->kind->begin ? self->kind->begin(self, self->modules[self->at]) : READER_READ;
    self->has_stopped = choice == READER_STOP;
    if (choice == READER_SKIP)
        next_module(self);
    else
        self->state = READER_BEGUN;
}

static bool open_report(struct reader *self)
{
    struct err err = ERR_INIT;
    if (self->pending.request.viewer.is_student)
        view_init(&self->view, self->doc, self->review, NULL, self->gaps,
                  request_audience(&self->pending.request));
    else
        view_init_export(&self->view, self->doc, self->review, self->gaps, self->recipient);
    if (self->kind->open && self->kind->open(self, &err)) {
        http_reply_problem(self->pending.request.x, &err);
        return false;
    }
    self->state = READER_BETWEEN;
    return true;
}

static bool has_more(const struct reader *self)
{
    return self->at < self->count && !self->has_stopped;
}

static bool run_slice(struct pending *pending)
{
    struct reader *self = (struct reader *)pending;
    if (self->state == READER_NEW && !open_report(self))
        return false;
    uint64_t start_ms = clock_mono_ms();
    while (has_more(self) && self->missing_count == 0 && clock_mono_ms() < start_ms + SLICE_MS) {
        if (self->state == READER_BETWEEN)
            begin_module(self);
        else if (self->state == READER_BEGUN)
            open_module(self);
        else
            read_piece(self);
    }
    self->worked_ms += clock_mono_ms() - start_ms;
    if (!has_more(self) && self->absent_count > 0)
        http_set_headerf(pending->request.x, "Missing-Details", "%zu", self->absent_count);
    if (!has_more(self))
        self->kind->respond(self, pending->request.x);
    return has_more(self) && self->missing_count == 0;
}

/* ---- on the loop ----------------------------------------------------------------------------- */

static void fetch_missing(struct pending *pending);

static void resume_reading(struct pending *pending)
{
    pending_work(pending, QUEUE_REPORTS, run_slice, fetch_missing);
}

static void fetch_missing(struct pending *pending)
{
    struct reader *self = (struct reader *)pending;
    pending_get_blobs(pending, self->doc->id, self->missing, self->missing_count, resume_reading);
    self->missing_count = 0;
}

void reader_start(struct reader *self)
{
    const struct request *request = &self->pending.request;
    assert(self->state == READER_NEW);
    enum audience audience =
        request->viewer.is_student ? request_audience(request) : self->recipient;
    self->gaps = apps_gaps_of(request->backend, self->doc, audience);
    self->review = reviews_snapshot(reviews_of(request->backend, self->doc, self->gaps));
    resume_reading(&self->pending);
}
