#include "runner/job/verdict.h"

#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "runner/job/engine.h"
#include "runner/job/together.h"
#include "runner/job/verdict_case.h"
#include "runner/job/verdict_function.h"
#include "runner/job/verdict_problem.h"

#include <stdio.h>
#include <string.h>

#define PROBLEMS_MAX 256
#define MODULES_MAX  20000
#define BLOB_MAX     (16u << 20)

void verdict_init(struct verdict *self, enum job_kind kind, const char *module)
{
    *self = (struct verdict){.kind = kind, .module = module};
    record_order_init(&self->order);
}

void verdict_fini(struct verdict *self)
{
    for (size_t i = 0; i < self->case_count; i++)
        verdict_case_fini(&self->cases[i]);
    for (size_t i = 0; i < self->problem_count; i++) {
        free(self->problems[i].id);
        free(self->problems[i].message);
        free(self->problems[i].longrepr);
    }
    for (size_t i = 0; i < self->module_count; i++)
        free(self->modules[i].path);
    free(self->sought);
    free(self->cases);
    free(self->problems);
    free(self->modules);
    verdict_drop_functions(self);
    buf_fini(&self->warned);
    buf_fini(&self->internal);
    buf_fini(&self->importing);
    buf_fini(&self->blob);
}

void verdict_move(struct verdict *self, struct verdict *from)
{
    struct verdict moved = *from;
    moved.module = self->module;
    moved.given = self->given;
    verdict_fini(self);
    *self = moved;
    verdict_init(from, from->kind, from->module);
}

static bool tampered(struct verdict *self, const char *why)
{
    if (!self->tampered)
        self->tampered = why;
    return false;
}

static bool exceed(struct verdict *self, const char *limit)
{
    self->excess = self->tampered ? self->excess : limit;
    return tampered(self, limit);
}

struct verdict_case *verdict_add_case(struct verdict *self, const char *id, size_t len)
{
    self->cases =
        mem_grow(self->cases, &self->case_capacity, self->case_count + 1, sizeof(*self->cases));
    struct verdict_case *test = &self->cases[self->case_count++];
    *test = (struct verdict_case){.id = mem_strndup(id, len)};
    return test;
}

static bool take_collected(struct verdict *self, const struct record *record)
{
    struct cursor ids = record->collected.ids;
    if (record->collected.first != self->case_count)
        return tampered(self, "tests are announced out of order");
    for (size_t i = 0; i < record->collected.count; i++) {
        struct cursor_text id;
        if (!cursor_str(&ids, RECORD_ID_MAX, &id))
            return tampered(self, "unreadable ids");
        self->id_bytes += id.len;
        if (self->case_count == RECORD_INDEX_MAX)
            return exceed(self, "the module has more than 1000000 tests, which is the limit");
        if (self->id_bytes > VERDICT_IDS_BYTES)
            return exceed(self, "the ids of the module's tests have more than 8 MiB, which is the "
                                "limit; give the parameters short ids");
        verdict_add_case(self, id.data, id.len);
    }
    return false;
}

static bool take_removed(struct verdict *self, const struct record *record)
{
    if (record->removed.index >= self->case_count)
        return tampered(self, "an unknown test is deselected");
    struct verdict_case *test = &self->cases[record->removed.index];
    if (test->finished || (test->called && !self->is_mirror))
        return tampered(self, "a test is deselected after it ran");
    test->removed = true;
    return false;
}

/* While it runs, shows what is known: the test may still be found wanting at the end. */
static bool count_progress(struct verdict *self, struct verdict_case *test)
{
    verdict_case_settle(test);
    self->finished++;
    verdict_case_count(test->called ? test->worst : CASE_ERROR, &self->counts);
    return true;
}

static size_t room_for_texts(const struct verdict *self)
{
    return self->text_bytes < VERDICT_CASES_BYTES && !self->has_no_room
               ? VERDICT_CASES_BYTES - self->text_bytes
               : 0;
}

static bool take_credit(struct verdict *self, const struct record *record)
{
    const struct record_credit *told = &record->credit.told;
    bool is_title = !told->has_points && !told->has_score && !told->is_withheld &&
                    told->visibility == VISIBILITY_ALL && record->credit.hint.len == 0;
    if (!self->given || !(self->given->has_credit || is_title))
        return tampered(self, "a test without a format is given credit");
    if (record->credit.index >= self->case_count)
        return tampered(self, "an unknown test is given credit");
    struct verdict_case *test = &self->cases[record->credit.index];
    size_t before = verdict_case_bytes(test);
    if (!test->finished)
        verdict_case_tell(test, record, room_for_texts(self));
    self->text_bytes += verdict_case_bytes(test) - before;
    return false;
}

static bool take_phase(struct verdict *self, const struct record *record)
{
    if (record->phase.index >= self->case_count)
        return tampered(self, "an unknown test is reported");
    struct verdict_case *test = &self->cases[record->phase.index];
    bool was_finished = test->finished;
    test->removed = false; /* what runs counts, whoever takes it back */
    self->says_full = self->says_full || (record->phase.flags & RECORD_FLAG_NO_SPACE);
    size_t before = verdict_case_bytes(test);
    verdict_case_fold(test, record, room_for_texts(self));
    self->text_bytes += verdict_case_bytes(test) - before;
    return test->finished && !was_finished && count_progress(self, test);
}

/* A module's next process meets the same ones again. */
static bool is_known_problem(const struct verdict *self, const struct record *record)
{
    for (size_t i = 0; self->processes > 0 && i < self->problem_count; i++) {
        if (cursor_text_is(record->problem.id, self->problems[i].id))
            return true;
    }
    return false;
}

static bool take_problem(struct verdict *self, const struct record *record)
{
    if (is_known_problem(self, record))
        return false;
    if (self->problem_count == PROBLEMS_MAX) {
        self->excess = "more than 256 classes of the module fail or skip themselves during "
                       "collection, which is the limit";
        return false;
    }
    self->problems = mem_grow(self->problems, &self->problem_capacity, self->problem_count + 1,
                              sizeof(*self->problems));
    self->problems[self->problem_count++] = (struct verdict_problem){
        .id = mem_strndup(record->problem.id.data, record->problem.id.len),
        .message = mem_strndup(record->problem.message.data, record->problem.message.len),
        .longrepr = mem_strndup(record->problem.longrepr.data, record->problem.longrepr.len),
        .failed = record->problem.outcome == RECORD_FAILED,
    };
    return false;
}

static bool take_end(struct verdict *self, const struct record *record)
{
    self->ended = true;
    self->exit_status = record->end.exit_status;
    self->deselected = (uint32_t)record->end.deselected;
    if (record->end.collected != self->case_count && self->kind == JOB_RUN)
        return tampered(self, "the final counts do not match the tests");
    return false;
}

static bool take_module(struct verdict *self, const struct record *record)
{
    self->id_bytes += record->module.path.len;
    if (self->module_count == MODULES_MAX || self->id_bytes > VERDICT_IDS_BYTES)
        return exceed(self, "the project exceeds the limit of 20000 test modules, whose paths "
                            "have 8 MiB in total");
    self->modules = mem_grow(self->modules, &self->module_capacity, self->module_count + 1,
                             sizeof(*self->modules));
    self->modules[self->module_count++] = (struct verdict_module){
        .path = mem_strndup(record->module.path.data, record->module.path.len),
        .bytes = record->module.bytes,
    };
    return false;
}

static bool take_turn(struct verdict *self, const struct record *record)
{
    if (record->turn.index >= self->case_count)
        return tampered(self, "an unknown test begins");
    struct verdict_case *test = &self->cases[record->turn.index];
    self->running = record->turn.begins ? record->turn.index + 1 : 0;
    self->is_interruptible = record->turn.begins == 2;
    self->is_replaying = record->turn.begins == 3 && !test->begun;
    self->replayed = self->is_replaying ? self->replayed + 1 : 0;
    if (record->turn.begins) {
        test->begun = !self->is_replaying;
        self->turns++;
    } else if (test->called && !test->finished && !test->removed) {
        test->finished = true; /* a plugin's protocol without a teardown */
        return count_progress(self, test);
    }
    return false;
}

static bool take_logged(struct verdict *self, const struct record *record)
{
    if (record->logged.index >= self->case_count)
        return tampered(self, "an unknown test logs");
    if (self->text_bytes < VERDICT_CASES_BYTES && !self->has_no_room)
        self->text_bytes +=
            verdict_case_log(&self->cases[record->logged.index], record->logged.text,
                             VERDICT_CASES_BYTES - self->text_bytes);
    return false;
}

/* A test keeps all of its reports or none. */
static bool take_reports(struct verdict *self, const struct record *record)
{
    if (record->reports.index >= self->case_count)
        return tampered(self, "an unknown test is reported");
    struct verdict_case *test = &self->cases[record->reports.index];
    struct cursor_text piece = record->reports.piece;
    bool is_failure = record->reports.is_failure || test->worst >= CASE_FAILED;
    if (!self->is_mirror || test->reports.len + piece.len > VERDICT_TEST_REPORTS_BYTES ||
        self->report_bytes + piece.len > VERDICT_REPORTS_BYTES / 4 * (is_failure ? 4 : 3))
        test->lacks_reports = true;
    if (!test->lacks_reports && piece.len > 0) {
        buf_append(&test->reports, piece.data, piece.len);
        self->report_bytes += piece.len;
    }
    return false;
}

static void put_text(struct json_out *json, const char *key, struct cursor_text text)
{
    owned_mem char *copy = mem_strndup(text.data, text.len);
    json_out_key_str(json, key, copy);
}

/* Keeps the first line, once: each process of a module may send it again. */
static void add_line(char lines[static VERDICT_MESSAGE], struct cursor_text text)
{
    owned_mem char *line = mem_strndup(text.data, text.len);
    size_t len = strlen(lines);
    line[strcspn(line, "\n")] = '\0';
    if (!strstr(lines, line))
        snprintf(lines + len, VERDICT_MESSAGE - len, "%s\n", line);
}

/* The categories of harness/handback.py have extra room, so that no flood of less important
 * warnings displaces them. */
static size_t room_for_warnings(struct cursor_text category)
{
    size_t shares = cursor_text_is(category, "testmesh.warning")  ? 3
                    : cursor_text_is(category, "testmesh.reason") ? 2
                                                                  : 1;
    return shares * VERDICT_WARNED_BYTES;
}

static bool take_warned(struct verdict *self, const struct record *record)
{
    struct json_out json;
    owned_buf line = BUF_INIT;
    if (!self->given && cursor_text_is(record->warned.category, RECORD_ADVICE)) {
        add_line(self->notes, record->warned.message);
        return false;
    }
    if (self->given && cursor_text_is(record->warned.category, "Note"))
        add_line(self->notes, record->warned.message);
    buf_putc(&line, '#');
    json_out_init(&json, &line);
    json_out_open_object(&json);
    if (record->warned.id.len > 0)
        put_text(&json, "test", record->warned.id);
    put_text(&json, "category", record->warned.category);
    put_text(&json, "message", record->warned.message);
    put_text(&json, "path", record->warned.path);
    json_out_key_uint(&json, "line", record->warned.line);
    json_out_close_object(&json);
    buf_putc(&line, '\n');
    if (self->warned.len + line.len <= room_for_warnings(record->warned.category))
        buf_append(&self->warned, line.data, line.len);
    return false;
}

static bool take_checked(struct verdict *self, const struct record *record)
{
    size_t count = self->together ? self->together->count : 1;
    if (record->number == 0 || record->number > count)
        return tampered(self, "a module is checked after the project's code has run");
    struct verdict *module =
        self->together ? &self->together->modules[record->number - 1].verdict : self;
    if (!module->given)
        return tampered(self, "a module of the project is checked");
    snprintf(module->broken, sizeof module->broken, "%.*s", (int)record->checked.broken.len,
             record->checked.broken.data);
    return false;
}

/* Keeps the first place of each missing module, as far as there is room. */
static bool take_missing(struct verdict *self, struct cursor_text text)
{
    if (!self->given)
        return false;
    owned_mem char *line = mem_printf("%.*s\n", (int)text.len, text.data);
    size_t used = strlen(self->missing), len = strlen(line);
    for (const char *at = self->missing; *at; at += strcspn(at, "\n") + 1)
        if (strncmp(at, line, strcspn(line, " ") + 1) == 0)
            return false;
    if (used + len < sizeof self->missing)
        memcpy(self->missing + used, line, len + 1);
    return false;
}

static bool take_sought(struct verdict *self, const struct record *record)
{
    if (record->sought.test > self->case_count)
        return tampered(self, "an unknown test misses a file");
    char **kept = record->sought.test > 0 ? &self->cases[record->sought.test - 1].sought : &self->sought;
    if (!*kept && record->sought.text.len <= room_for_texts(self)) {
        *kept = mem_strndup(record->sought.text.data, record->sought.text.len);
        self->text_bytes += record->sought.text.len;
    }
    return false;
}

/* Whether the records prove it. From then on, the project cannot trade its mark for a mismatch. */
static bool has_run_project(const struct verdict *self)
{
    for (size_t i = 0; self->together && i < self->together->count; i++)
        if (self->together->modules[i].verdict.problem_count > 0)
            return true;
    return self->turns > 0 || self->processes > 0 || self->case_count + self->problem_count > 0;
}

bool verdict_take_record(struct verdict *self, const struct record *record)
{
    switch (record->kind) {
    case RECORD_BEGIN:
        self->begun = true;
        return false;
    case RECORD_IMPORTING:
        buf_clear(&self->importing);
        buf_append(&self->importing, record->importing.data, record->importing.len);
        self->imports++;
        return false;
    case RECORD_COLLECTED:
        return take_collected(self, record);
    case RECORD_REMOVED:
        return take_removed(self, record);
    case RECORD_COUNTED:
        self->is_counted = true;
        self->deselected = (uint32_t)record->counted.deselected;
        return false;
    case RECORD_PHASE:
        return take_phase(self, record);
    case RECORD_PROBLEM:
        return take_problem(self, record);
    case RECORD_INTERNAL:
    case RECORD_MISMATCH:
        self->is_mismatch = record->kind == RECORD_MISMATCH && !has_run_project(self);
        buf_clear(&self->internal);
        buf_append(&self->internal, record->internal.text.data, record->internal.text.len);
        return false;
    case RECORD_END:
        return take_end(self, record);
    case RECORD_MODULE:
        return take_module(self, record);
    case RECORD_BLOB:
        if (self->blob.len + record->blob.piece.len > BLOB_MAX)
            return exceed(self, "a report of the run has more than 16 MiB, which is the limit");
        buf_append(&self->blob, record->blob.piece.data, record->blob.piece.len);
        return false;
    case RECORD_LISTED:
        verdict_list(self, record);
        return false;
    case RECORD_TURN:
        return take_turn(self, record);
    case RECORD_NEIGHBOUR:
        self->is_in_neighbour = record->neighbour.begins;
        return false;
    case RECORD_STAGE:
        if (record->stage.what != RECORD_SHARING && record->stage.what != RECORD_SHARED)
            return tampered(self, "a module that runs alone takes turns");
        self->shared_us += record->stage.duration_us;
        return false;
    case RECORD_LOGGED:
        return take_logged(self, record);
    case RECORD_REPORTS:
        return take_reports(self, record);
    case RECORD_WARNED:
        return take_warned(self, record);
    case RECORD_COVERED:
        self->coverage = (uint32_t)record->covered.percent_e2 + 1;
        return false;
    case RECORD_CHECKED:
        return take_checked(self, record);
    case RECORD_CODED:
        add_line(self->codes, record->coded);
        return false;
    case RECORD_SOUGHT:
        return take_sought(self, record);
    case RECORD_MISSING:
        return take_missing(self, record->missing);
    case RECORD_TIMEOUT:
        self->marker_ms = (uint32_t)record->timeout.ms;
        return false;
    case RECORD_CREDIT:
        return take_credit(self, record);
    case RECORD_SLICED: /* if a later process of the module collects other tests, it fits no part */
        if (self->slices.collected != record->sliced.collected)
            self->slices.collected = self->slices.collected * 2 + record->sliced.collected;
        return false;
    case RECORD_SPENT:
        self->slices.us[record->spent.slice] += record->spent.duration_us;
        return false;
    case RECORD_KINDS:
        break;
    }
    return false;
}

static bool take(struct verdict *self, const struct record *record)
{
    const char *why = record_order_take(&self->order, record);
    if (why)
        return tampered(self, why);
    return self->together ? together_take(self->together, self, record)
                          : verdict_take_record(self, record);
}

bool verdict_take(struct verdict *self, const void *packet, size_t len)
{
    struct cursor in;
    bool has_finished = false;
    if (len > RECORD_BYTES_MAX)
        return self->tampered ? false : tampered(self, "bytes that are not a record");
    cursor_init(&in, packet, len);
    do {
        struct record record;
        if (self->tampered)
            return false;
        if (!record_decode(&record, &in))
            return tampered(self, "bytes that are not a record");
        has_finished |= take(self, &record);
    } while (!cursor_done(&in));
    return has_finished;
}

uint32_t verdict_own_ms(const struct verdict *self)
{
    double us = -(double)self->shared_us;
    for (size_t i = 0; i < self->case_count; i++)
        us += (double)self->cases[i].duration_us;
    if (self->turns_us > 0)
        us *= 1 - (double)self->lost_us / (double)self->turns_us;
    return us <= 0 ? 1 : us / 1000 < INT32_MAX ? (uint32_t)(us / 1000) + 1 : INT32_MAX;
}

const char *job_limit_name(enum job_limit limit)
{
    static const char *const names[] = {NULL,   "wall", "cpu",    "memory", "processes",
                                        "file", "tmp",  "inodes", "output"};
    return names[limit];
}
