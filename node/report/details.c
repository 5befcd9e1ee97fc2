/* details: GET /evaluation/<id>/tests lists the individual tests of an evaluation, page by page.
 *
 * open_page() selects the modules that can match the query. A reader (reader.h) then passes their
 * tests to take_test() until the page is full. The position at which the reader stopped becomes the
 * cursor of the next page. */
#include "node/marks/case_text.h"
#include "node/marks/names.h"
#include "node/report/reader.h"
#include "node/report/report.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <inttypes.h>
#include <string.h>

#define LIMIT_DEFAULT 200
#define LIMIT_MAX     1000

/* A page ends early when it reaches one of these limits, and then has a `next` cursor. */
#define PAGE_BYTES   (8u << 20)
#define PAGE_WORK_MS 30
#define PAGE_WALL_MS 5000 /* includes the time for fetching from other nodes */

#define FETCH_MAX 64

struct json_list {
    struct buf text;
    struct json_out out;
    bool has_items;
};

struct page {
    struct reader reader;
    uint64_t until_ms;

    /* The filters of the query. NULL matches everything. */
    const struct summary_project *project;
    const char *module;
    const char *test;
    unsigned outcomes; /* bits of outcome_bit(); 0 matches everything */
    bool has_detail;
    bool has_reports;
    size_t left; /* items that still fit */

    const struct summary_module *current;
    struct buf text;
    struct json_out out;
    struct json_list missing; /* modules whose tests no node has */
    struct json_list warnings;
};

/* Opens a new object in the list, and returns the writer. The caller closes the object. */
static struct json_out *list_add(struct json_list *self)
{
    if (!self->has_items) {
        json_out_init(&self->out, &self->text);
        json_out_open_array(&self->out);
    }
    self->has_items = true;
    json_out_open_object(&self->out);
    return &self->out;
}

static void list_put(struct json_list *self, const char *key, struct json_out *out)
{
    if (!self->has_items)
        return;
    json_out_close_array(&self->out);
    json_out_key(out, key);
    json_out_raw(out, self->text.data, self->text.len);
}

static const struct summary_project *project_of(const struct reader *reader,
                                                const struct summary_module *module)
{
    return &reader->view.summary.projects[module->p];
}

/* ---- the query ------------------------------------------------------------------------------- */

/* Returns the bit that stands for the outcome `name` of `len` bytes, or 0 for an unknown name. */
static unsigned outcome_bit(const char *name, size_t len)
{
    static const char *const names[] = {"passed",  "failed",  "error",
                                        "skipped", "xfailed", "xpassed"};
    for (size_t i = 0; i < countof(names); i++)
        if (strncmp(name, names[i], len) == 0 && names[i][len] == '\0')
            return 1u << i;
    return 0;
}

/* Returns the bits of the outcomes that occur in `tally`, in the order of outcome_bit(). */
static unsigned outcomes_in(const struct doc_tally *tally)
{
    const uint32_t counts[] = {tally->passed,  tally->failed,  tally->errors,
                               tally->skipped, tally->xfailed, tally->xpassed};
    unsigned bits = 0;
    for (size_t i = 0; i < countof(counts); i++)
        bits |= counts[i] > 0 ? 1u << i : 0;
    return bits;
}

/* `list` has names with commas between them, or is NULL. */
static int read_outcomes(struct page *self, const char *list, struct err *err)
{
    while (list) {
        size_t len = strcspn(list, ",");
        unsigned bit = outcome_bit(list, len);
        if (!bit)
            return err_refuse(err, ERR_INVALID, "bad-query",
                              "outcome: \"%.*s\" is not an outcome of a test",
                              len < 40 ? (int)len : 40, list);
        self->outcomes |= bit;
        list = list[len] ? list + len + 1 : NULL;
    }
    return 0;
}

/* The cursor is "<index of a module>-<line in its list>". */
static int read_query(struct page *self, const struct http_exchange *x, uint64_t *from_module,
                      struct err *err)
{
    int64_t limit;
    int64_t detail;
    int64_t reports;
    uint64_t cursor[2] = {0};
    if (http_query_int(x, "limit", LIMIT_DEFAULT, 1, LIMIT_MAX, &limit, err) ||
        http_query_int(x, "detail", 1, 0, 1, &detail, err) ||
        http_query_int(x, "reports", 0, 0, 1, &reports, err))
        return err->code;
    self->left = (size_t)limit;
    self->has_detail = detail != 0;
    self->has_reports = reports != 0;
    self->test = http_query(x, "test");
    self->test = self->test ? visibility_plain_id(self->test) : NULL;
    if (read_outcomes(self, http_query(x, "outcome"), err))
        return err->code;
    int rc = request_cursor(&self->reader.pending.request, cursor, err);
    *from_module = cursor[0];
    self->reader.from_line = cursor[1];
    return rc;
}

/* Resolves ?project= and ?module=. An unknown module is no error while a project's modules have not
 * been listed yet. */
static int find_names(struct page *self, const struct http_exchange *x, struct err *err)
{
    const struct summary *summary = &self->reader.view.summary;
    const char *name = http_query(x, "project");
    self->project = name ? names_project(summary, name, err) : NULL;
    if (name && !self->project)
        return err->code;
    self->module = http_query(x, "module");
    if (!self->module)
        return 0;
    const struct summary_module *module = names_module(summary, self->project, self->module, err);
    if (module)
        self->module = module->path;
    return module || names_awaits_modules(summary, self->project) ? 0 : err->code;
}

static bool is_selected_module(const struct page *self, const struct summary_module *module)
{
    const char *path = visibility_plain_id(module->path);
    return module->phase == SUMMARY_FINISHED && (!self->project || self->project->p == module->p) &&
           (!self->module || strcmp(self->module, module->path) == 0) &&
           (!self->test || str_starts_with(self->test, path)) &&
           (!self->outcomes || !view_tests_blob(module) || module->is_masked ||
            (outcomes_in(&module->rec->tally) & self->outcomes));
}

/* Applies ?outcome= and ?test=. If a project did not run one of the instructor's test functions, a
 * single error without parameters stands for it. That error matches any parameters in the query. */
static bool is_selected_test(const struct page *self, const struct summary_module *module,
                             const struct view_test *test)
{
    const char *name = visibility_plain_id(json_in_str(test->record, "test", module->path));
    const char *outcome = json_in_str(test->record, "outcome", "error");
    size_t len = strlen(name);
    if (self->outcomes && !(self->outcomes & outcome_bit(outcome, strlen(outcome))))
        return false;
    if (!self->test)
        return true;
    return !test->is_nameless && strncmp(self->test, name, len) == 0 &&
           (self->test[len] == '\0' ||
            (self->test[len] == '[' && module->is_given && strcmp(outcome, "error") == 0));
}

static int open_page(struct reader *reader, struct err *err)
{
    struct page *self = (struct page *)reader;
    const struct summary *summary = &reader->view.summary;
    uint64_t from_module = 0;
    if (read_query(self, reader->pending.request.x, &from_module, err) ||
        find_names(self, reader->pending.request.x, err))
        return err->code;
    for (uint64_t i = from_module; i < summary->module_count; i++)
        if (is_selected_module(self, &summary->modules[i]))
            reader_add(reader, &summary->modules[i]);
    self->until_ms = clock_mono_ms() + PAGE_WALL_MS;
    json_out_init(&self->out, &self->text);
    json_out_open_object(&self->out);
    json_out_key_array(&self->out, "items");
    return 0;
}

/* ---- the page -------------------------------------------------------------------------------- */

/* The first module is always read, so that every page makes progress. */
static enum reader_choice begin(struct reader *reader, const struct summary_module *module)
{
    struct page *self = (struct page *)reader;
    bool is_over = reader->worked_ms >= PAGE_WORK_MS || clock_mono_ms() >= self->until_ms;
    self->current = module;
    return reader->at > 0 && is_over ? READER_STOP : READER_READ;
}

static void put_details(struct json_out *out, const json_t *record)
{
    static const char *const texts[] = {"message", "longrepr", "stdout", "stderr", "log", "code"};
    static const char *const values[] = {"times", "phase", "other"};
    for (size_t i = 0; i < countof(texts); i++) {
        const char *text = json_in_str(record, texts[i], NULL);
        if (text && *text)
            json_out_key_str(out, texts[i], text);
    }
    for (size_t i = 0; i < countof(values); i++) {
        const json_t *value = json_object_get(record, values[i]);
        if (value) {
            json_out_key(out, values[i]);
            json_out_value(out, value);
        }
    }
}

static void put_place(struct json_out *out, const struct explain_place *place)
{
    json_out_key_object(out, "place");
    json_out_key(out, "path");
    json_out_strn(out, place->path.at, place->path.len);
    if (place->cell > 0)
        json_out_key_uint(out, "cell", place->cell);
    json_out_key_uint(out, "line", place->line);
    json_out_close_object(out);
}

static void put_span(struct json_out *out, const char *key, struct text_span span)
{
    if (!span.at)
        return;
    json_out_key(out, key);
    json_out_strn(out, span.at, span.len);
}

/* Writes the expected and actual values of a failed `assert A == B`. A message that comes from
 * another grader's test format is not split up. */
static void put_comparison(struct json_out *out, const json_t *record, const char *module)
{
    const char *message = json_in_str(record, "message", NULL);
    struct explanation found;
    if (case_text_message(record, module) != message)
        return;
    explain(message, json_in_str(record, "longrepr", NULL), module, NULL, &found);
    if (!found.expected.at)
        return;
    json_out_key_object(out, "comparison");
    put_span(out, "check", found.check);
    put_span(out, "expected", found.expected);
    put_span(out, "got", found.got);
    json_out_close_object(out);
}

static void put_item(struct page *self, const struct summary_module *module,
                     const struct view_test *test)
{
    const struct summary_project *project = project_of(&self->reader, module);
    static const char *const texts[] = {"passes_only", "title", "number"};
    struct json_out *out = &self->out;
    json_out_open_object(out);
    json_out_key_str(out, "project", project->name);
    if (project->student.name && strcmp(project->student.name, project->name) != 0)
        json_out_key_str(out, "display_name", project->student.name);
    json_out_key_str(out, "module", test->is_nameless ? "" : module->path);
    json_out_key_str(out, "test", json_in_str(test->record, "test", module->path));
    json_out_key_str(out, "outcome", json_in_str(test->record, "outcome", "error"));
    if (test->counts_as_failed)
        json_out_key_bool(out, "counts_as_failed", true);
    json_out_key_real(out, "time", json_in_real(test->record, "time", 0), 6);
    for (size_t i = 0; i < countof(texts); i++)
        if (json_in_str(test->record, texts[i], NULL))
            json_out_key_str(out, texts[i], json_in_str(test->record, texts[i], NULL));
    if (test->has_score)
        score_put_fields(test->score, out);
    if (test->cost_e5 != 0)
        json_out_key_real(out, "cost", (double)test->cost_e5 / 1e5, 5);
    if (test->is_hidden)
        json_out_key_bool(out, "hidden", true);
    if (test->lacks_details)
        json_out_key_bool(out, "details_hidden", true);
    if (self->has_reports && json_in_str(test->record, "reports", NULL))
        json_out_key_str(out, "reports", json_in_str(test->record, "reports", NULL));
    struct explain_place place;
    if (self->has_detail && view_place(&self->reader.view, module, test, &place))
        put_place(out, &place);
    if (self->has_detail) {
        put_details(out, test->record);
        put_comparison(out, test->record, visibility_plain_id(module->path));
    }
    json_out_close_object(out);
}

static bool take_test(struct reader *reader, const struct summary_module *module,
                      const struct view_test *test)
{
    struct page *self = (struct page *)reader;
    if (!is_selected_test(self, module, test))
        return true;
    if (self->left == 0 || self->text.len > PAGE_BYTES)
        return false;
    self->left--;
    put_item(self, module, test);
    return true;
}

/* Collects a pytest warning. Warnings belong to the module, so a query for one outcome or test
 * omits them. */
static void take_warning(struct reader *reader, const struct summary_module *module,
                         const json_t *warning)
{
    static const char *const texts[] = {"test", "category", "message", "path"};
    struct page *self = (struct page *)reader;
    if (!self->has_detail || self->outcomes || self->test)
        return;
    struct json_out *out = list_add(&self->warnings);
    json_out_key_str(out, "project", project_of(reader, module)->name);
    json_out_key_str(out, "module", module->path);
    for (size_t i = 0; i < countof(texts); i++) {
        const char *text = json_in_str(warning, texts[i], NULL);
        if (text)
            json_out_key_str(out, texts[i], text);
    }
    json_out_key_uint(out, "line", (uint64_t)json_in_real(warning, "line", 0));
    json_out_close_object(out);
}

static void end(struct reader *reader, const struct summary_module *module, bool is_whole)
{
    if (is_whole)
        return;
    struct json_out *out = list_add(&((struct page *)reader)->missing);
    json_out_key_str(out, "project", project_of(reader, module)->name);
    json_out_key_str(out, "module", view_module_name(&reader->view, module));
    json_out_close_object(out);
}

static void respond(struct reader *reader, struct http_exchange *x)
{
    struct page *self = (struct page *)reader;
    owned_mem char *next = NULL;
    if (reader->has_stopped)
        next =
            mem_printf("%td-%" PRIu64, self->current - reader->view.summary.modules, reader->line);
    json_out_close_array(&self->out);
    json_out_key_str(&self->out, "next", next);
    list_put(&self->missing, "missing", &self->out);
    list_put(&self->warnings, "warnings", &self->out);
    json_out_close_object(&self->out);
    buf_putc(&self->text, '\n');
    http_reply_json(x, 200, &self->text);
}

static void fini(struct reader *reader)
{
    struct page *self = (struct page *)reader;
    buf_fini(&self->text);
    buf_fini(&self->missing.text);
    buf_fini(&self->warnings.text);
}

void details_show(const struct request *request, const struct doc *doc)
{
    static const struct reader_kind kind = {.size = sizeof(struct page),
                                            .fetch_max = FETCH_MAX,
                                            .shows_mesh_faults = true,
                                            .open = open_page,
                                            .begin = begin,
                                            .test = take_test,
                                            .warning = take_warning,
                                            .end = end,
                                            .respond = respond,
                                            .fini = fini};
    reader_start(reader_new(request, doc, &kind));
}
