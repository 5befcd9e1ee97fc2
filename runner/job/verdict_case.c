#include "runner/job/verdict_case.h"

#include "proto/base/json.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

static const char *const outcome_names[] = {"passed",  "skipped", "xfailed",
                                            "xpassed", "failed",  "error"};

const char *case_outcome_name(enum case_outcome outcome) { return outcome_names[outcome]; }

static enum case_outcome outcome_of(const struct record *phase)
{
    static const enum case_outcome as_reported[RECORD_OUTCOMES] = {
        [RECORD_PASSED] = CASE_PASSED,   [RECORD_SKIPPED] = CASE_SKIPPED,
        [RECORD_XFAILED] = CASE_XFAILED, [RECORD_XPASSED] = CASE_XPASSED,
        [RECORD_FAILED] = CASE_FAILED,
    };
    if (phase->phase.flags & RECORD_FLAG_RAISED)
        return CASE_ERROR;
    bool outside = phase->phase.when == RECORD_SETUP || phase->phase.when == RECORD_TEARDOWN;
    if (outside && phase->phase.outcome == RECORD_FAILED)
        return CASE_ERROR;
    /* As pytest has it: a part that failed fails its test, one that was skipped changes nothing. */
    if (phase->phase.when == RECORD_SUBTEST && phase->phase.outcome != RECORD_FAILED)
        return CASE_PASSED;
    return as_reported[phase->phase.outcome];
}

/* What is said about the worst phase replaces what was said about a better one. */
static void hold(struct verdict_case *self, enum case_text which, struct cursor_text text,
                 size_t room)
{
    if (text.len == 0 || text.len > room)
        return;
    free(self->texts[which]);
    self->texts[which] = mem_strndup(text.data, text.len);
}

/* Set-up, call and teardown print one after the other. */
static void hold_more(struct verdict_case *self, enum case_text which, struct cursor_text text,
                      size_t room)
{
    if (text.len == 0 || text.len > room)
        return;
    owned_mem char *before = self->texts[which];
    self->texts[which] = mem_printf("%s%.*s", before ? before : "", (int)text.len, text.data);
}

size_t verdict_case_log(struct verdict_case *self, struct cursor_text text, size_t room)
{
    size_t before = self->texts[CASE_LOG] ? strlen(self->texts[CASE_LOG]) : 0;
    /* Unlike printed output, pytest's log of a phase has no newline at its end. */
    owned_mem char *line = mem_printf("%s%.*s", before ? "\n" : "", (int)text.len, text.data);
    hold_more(self, CASE_LOG, (struct cursor_text){.data = line, .len = strlen(line)}, room);
    return (self->texts[CASE_LOG] ? strlen(self->texts[CASE_LOG]) : 0) - before;
}

void verdict_case_add_output(struct verdict_case *self, const char *text)
{
    hold_more(self, CASE_OUT, (struct cursor_text){.data = text, .len = strlen(text)}, SIZE_MAX);
}

size_t verdict_case_bytes(const struct verdict_case *self)
{
    size_t bytes = 0;
    for (unsigned i = 0; i < CASE_TEXTS; i++)
        bytes += self->texts[i] ? strlen(self->texts[i]) : 0;
    return bytes;
}

static void note_progress(struct verdict_case *self, const struct record *phase)
{
    switch (phase->phase.when) {
    case RECORD_SETUP:
        self->setup_passed = phase->phase.outcome == RECORD_PASSED;
        if (!self->setup_passed)
            self->called = true;
        break;
    case RECORD_CALL:
        self->called = true;
        break;
    case RECORD_TEARDOWN:
        self->finished = true;
        break;
    case RECORD_SUBTEST:
    case RECORD_WHENS:
        break;
    }
}

static void note_times(struct verdict_case *self, const struct record *phase)
{
    if (phase->phase.when >= RECORD_SUBTEST)
        return;
    self->has_phase[phase->phase.when] = true;
    self->phase_us[phase->phase.when] += phase->phase.duration_us;
}

/* Two phases did not pass: pytest shows both. The worse one decides, and this is the other. */
static void hold_other(struct verdict_case *self, const struct record *phase,
                       enum case_outcome outcome, size_t room)
{
    if (phase->phase.when == RECORD_SUBTEST || self->worst_when == RECORD_SUBTEST)
        return;
    if (outcome <= self->worst) {
        hold(self, CASE_OTHER_MESSAGE, phase->phase.message, room);
        hold(self, CASE_OTHER_LONGREPR, phase->phase.longrepr, room);
        self->other = outcome;
        self->other_when = phase->phase.when;
        return;
    }
    for (unsigned i = 0; i < 2; i++) {
        free(self->texts[CASE_OTHER_MESSAGE + i]);
        self->texts[CASE_OTHER_MESSAGE + i] = steal_ptr(&self->texts[CASE_MESSAGE + i]);
    }
    self->other = self->worst;
    self->other_when = self->worst_when;
}

void verdict_case_fold(struct verdict_case *self, const struct record *phase, size_t room)
{
    enum case_outcome outcome = outcome_of(phase);
    note_progress(self, phase);
    if (phase->phase.when != RECORD_SUBTEST)
        self->duration_us += phase->phase.duration_us;
    note_times(self, phase);
    if (self->worst != CASE_PASSED && outcome != CASE_PASSED)
        hold_other(self, phase, outcome, room);
    if (outcome > self->worst || !self->texts[CASE_MESSAGE]) {
        hold(self, CASE_MESSAGE, phase->phase.message, room);
        hold(self, CASE_LONGREPR, phase->phase.longrepr, room);
    }
    if (outcome > self->worst) {
        self->worst = outcome;
        self->worst_when = phase->phase.when;
    }
    if (phase->phase.flags & RECORD_FLAG_RAISED)
        verdict_case_fail(self, "it raised an exception, but a hook reported that it passed");
    hold_more(self, CASE_OUT, phase->phase.captured_out, room);
    hold_more(self, CASE_ERR, phase->phase.captured_err, room);
}

void verdict_case_tell(struct verdict_case *self, const struct record *credit, size_t room)
{
    self->told = credit->credit.told;
    hold(self, CASE_TITLE, credit->credit.title, room);
    hold(self, CASE_NUMBER, credit->credit.number, room);
    hold(self, CASE_HINT, credit->credit.hint, room);
}

static bool has_passed(const struct verdict_case *self)
{
    return self->worst == CASE_PASSED || self->worst == CASE_XPASSED;
}

struct credit verdict_case_credit(const struct verdict_case *self)
{
    const struct record_credit *told = &self->told;
    struct credit credit = {.is_reported = told->has_points || told->has_score,
                            .has_points = told->has_points,
                            .points = told->has_points ? told->points : CREDIT_POINT,
                            .visibility = told->visibility,
                            .is_withheld = told->is_withheld};
    if (verdict_case_is_complete(self) && !self->is_void)
        credit.earned = told->has_score ? told->score : has_passed(self) ? credit.points : 0;
    return credit;
}

void verdict_case_settle(struct verdict_case *self)
{
    struct credit credit = verdict_case_credit(self);
    if (!verdict_case_is_complete(self) || !has_passed(self) || credit.earned >= credit.points)
        return;
    self->worst = CASE_FAILED;
    self->worst_when = RECORD_CALL;
    if (self->texts[CASE_MESSAGE])
        return;
    self->texts[CASE_MESSAGE] = mem_strdup(credit.earned < 0 ? CREDIT_NEGATIVE : CREDIT_PARTIAL);
    self->message = MESSAGE_PARTIAL_CREDIT;
}

bool verdict_case_is_complete(const struct verdict_case *self)
{
    return self->called && self->finished;
}

void verdict_case_set_stacks(struct verdict_case *self, const char *stacks)
{
    const char *earlier = self->texts[CASE_LONGREPR];
    free(self->stacks);
    self->stacks = earlier ? mem_printf("%s\n\n%s", earlier, stacks) : mem_strdup(stacks);
}

void verdict_case_fail(struct verdict_case *self, const char *message)
{
    self->only = CASE_ANYWHERE;
    self->is_void = true;
    self->worst = CASE_ERROR;
    self->worst_when = RECORD_CALL;
    free(self->texts[CASE_MESSAGE]);
    self->texts[CASE_MESSAGE] = mem_strdup(message);
    if (!self->stacks)
        return;
    free(self->texts[CASE_LONGREPR]);
    self->texts[CASE_LONGREPR] = mem_printf("%s\n\n%s", message, self->stacks);
}

void verdict_case_count(enum case_outcome outcome, struct job_counts *counts)
{
    uint32_t *const counters[] = {&counts->passed,  &counts->skipped, &counts->xfailed,
                                  &counts->xpassed, &counts->failed,  &counts->errors};
    (*counters[outcome])++;
}

static const char *phase_name(const struct verdict_case *self, enum record_when when)
{
    static const char *const names[RECORD_WHENS] = {"setup", "call", "teardown", "call"};
    return self->is_collector ? "collect" : names[when];
}

static void write_times(const struct verdict_case *self, struct json_out *json)
{
    if (!self->has_phase[RECORD_SETUP] && !self->has_phase[RECORD_CALL])
        return;
    json_out_key(json, "times");
    json_out_open_array(json);
    for (unsigned i = 0; i < RECORD_SUBTEST; i++) {
        if (self->has_phase[i])
            json_out_real(json, (double)self->phase_us[i] / 1e6, 6);
        else
            json_out_null(json);
    }
    json_out_close_array(json);
}

static void write_other(const struct verdict_case *self, bool texts, struct json_out *json)
{
    json_out_key(json, "other");
    json_out_open_object(json);
    json_out_key_str(json, "phase", phase_name(self, self->other_when));
    json_out_key_str(json, "outcome", case_outcome_name(self->other));
    if (texts && self->texts[CASE_OTHER_MESSAGE])
        json_out_key_str(json, "message", self->texts[CASE_OTHER_MESSAGE]);
    if (texts && self->texts[CASE_OTHER_LONGREPR])
        json_out_key_str(json, "longrepr", self->texts[CASE_OTHER_LONGREPR]);
    json_out_close_object(json);
}

static void write_credit(const struct verdict_case *self, struct json_out *json)
{
    struct credit credit = verdict_case_credit(self);
    if (credit.has_points)
        json_out_key_real(json, "points", (double)credit.points / CREDIT_POINT, 9);
    if (credit.is_reported)
        json_out_key_real(json, "earned", (double)credit.earned / CREDIT_POINT, 9);
    if (credit.visibility != VISIBILITY_ALL)
        json_out_key_str(json, "visibility", visibility_name(credit.visibility));
}

void verdict_case_write(const struct verdict_case *self, bool texts, struct buf *out)
{
    static const char *const keys[CASE_OTHER_MESSAGE] = {"message", "longrepr", "stdout", "stderr",
                                                         "log", "title", "number", "hint"};
    struct json_out json;
    json_out_init(&json, out);
    json_out_open_object(&json);
    json_out_key_str(&json, "test", self->id);
    json_out_key_str(&json, "outcome", case_outcome_name(self->worst));
    json_out_key_real(&json, "time", (double)self->duration_us / 1e6, 6);
    if (self->only != CASE_ANYWHERE)
        json_out_key_str(&json, "passes_only",
                         self->only == CASE_ONLY_ALONE ? "alone" : "together");
    write_times(self, &json);
    write_credit(self, &json);
    bool is_call = self->worst_when == RECORD_CALL || self->worst_when == RECORD_SUBTEST;
    if (self->worst != CASE_PASSED && (self->is_collector || !is_call))
        json_out_key_str(&json, "phase", phase_name(self, self->worst_when));
    if (self->other != CASE_PASSED)
        write_other(self, texts, &json);
    for (unsigned i = 0; texts && i < CASE_OTHER_MESSAGE; i++) {
        if (self->texts[i])
            json_out_key_str(&json, keys[i], self->texts[i]);
    }
    if (texts && self->message != MESSAGE_NONE)
        json_out_key_str(&json, "code", message_code(self->message));
    json_out_close_object(&json);
    buf_putc(out, '\n');
}

size_t verdict_case_add_reports(const struct verdict_case *self, struct buf *out)
{
    struct json_out json;
    size_t before = out->len;
    assert(before >= 2 && memcmp(out->data + before - 2, "}\n", 2) == 0);
    if (self->reports.len == 0 || self->lacks_reports || self->is_void)
        return 0;
    out->len -= 2;
    buf_puts(out, ",\"reports\":");
    json_out_init(&json, out);
    json_out_str(&json, buf_str(&self->reports));
    buf_puts(out, "}\n");
    return out->len - before;
}

void verdict_case_fini(struct verdict_case *self)
{
    buf_fini(&self->reports);
    free(self->id);
    free(self->sought);
    free(self->stacks);
    for (unsigned i = 0; i < CASE_TEXTS; i++)
        free(self->texts[i]);
}
