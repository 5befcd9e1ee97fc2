/* Streams JUnit XML. CI servers look only at test cases, so every problem that belongs to no test
 * is written as an extra case in error. Otherwise an incomplete run would look successful. */
#include "node/apps/exports/junit.h"

#include "node/marks/case_credit.h"
#include "node/marks/plain.h"
#include "node/marks/result.h"
#include "node/score/caveats.h"
#include "proto/base/clock.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "proto/base/utf8.h"

#include <inttypes.h>
#include <string.h>

#define RUNNING   "no result yet: the evaluation is still running"
#define CANCELLED "no result: the evaluation was cancelled"

/* Escapes text or an attribute's value. XML cannot represent U+FFFE and U+FFFF; they become
 * U+FFFD. */
static void put_text(struct buf *to, const char *raw, bool is_attribute)
{
    owned_mem char *text = plain_text(raw);
    size_t len = strlen(text);
    for (size_t i = 0, step; i < len; i += step) {
        unsigned char c = (unsigned char)text[i];
        step = utf8_length(text + i, len - i);
        bool is_noncharacter =
            step == 3 && memcmp(text + i, "\xef\xbf", 2) == 0 && (unsigned char)text[i + 2] >= 0xbe;
        if (is_noncharacter)
            buf_puts(to, "\xef\xbf\xbd");
        else if (c == '&')
            buf_puts(to, "&amp;");
        else if (c == '<')
            buf_puts(to, "&lt;");
        else if (c == '>')
            buf_puts(to, "&gt;");
        else if (is_attribute && (c == '"' || c < 0x20))
            buf_printf(to, "&#%u;", c);
        else
            buf_append(to, text + i, step);
    }
}

static void put_attribute(struct buf *to, const char *name, const char *value)
{
    buf_printf(to, " %s=\"", name);
    put_text(to, value, true);
    buf_putc(to, '"');
}

static void put_property(struct buf *to, const char *name, const char *value)
{
    if (!value)
        return;
    buf_printf(to, "<property name=\"%s\"", name);
    put_attribute(to, "value", value);
    buf_puts(to, "/>");
}

static void put_counts(struct buf *to, const struct summary_tally *tally, uint64_t ms)
{
    uint64_t skipped = tally->skipped + tally->xfailed;
    buf_printf(to,
               " tests=\"%" PRIu64 "\" failures=\"%" PRIu64 "\" errors=\"%" PRIu64
               "\" skipped=\"%" PRIu64 "\" time=\"%.3f\"",
               summary_good(tally) + summary_bad(tally) + skipped, tally->failed, tally->errors,
               skipped, (double)ms / 1e3);
}

void junit_begin(struct junit *self)
{
    buf_puts(self->to, "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites");
    put_attribute(self->to, "name", self->summary->name);
    buf_puts(self->to, ">\n");
}

/* Returns NULL for a module with a result. */
static const char *why_no_result(const struct summary_module *module)
{
    if (module->phase != SUMMARY_FINISHED)
        return RUNNING;
    if (module->blame == BLAME_CLUSTER)
        return "no result: a fault of the mesh, not of the tests";
    return module->outcome == OUTCOME_CANCELLED ? CANCELLED : NULL;
}

static void begin(void *state, const struct summary_module *module)
{
    struct junit *self = state;
    buf_puts(self->to, "<testsuite");
    put_attribute(self->to, "name", module->path);
    put_attribute(self->to, "package", self->summary->projects[module->p].name);
    struct summary_tally tally =
        module->phase == SUMMARY_FINISHED ? module->tally : (struct summary_tally){0};
    tally.errors += why_no_result(module) != NULL;
    put_counts(self->to, &tally, module->ms);
    if (module->rec) {
        char when[CLOCK_TEXT];
        put_attribute(self->to, "timestamp", clock_format(module->rec->start_ms, when));
    }
    buf_puts(self->to, ">\n");
    owned_buf list = BUF_INIT;
    if (self->summary->projects[module->p].is_provisional)
        put_property(&list, "provisional", RESULT_MAY_CHANGE);
    if (caveats_explain_repeat(self->summary, module))
        put_property(&list, "passed_in_repeat", module->path);
    if (list.len > 0)
        buf_printf(self->to, "<properties>%s</properties>\n", buf_str(&list));
}

/* Writes "classname" as pytest does: "tests.test_calc.TestMul". If there are several projects, the
 * project's name comes first. */
static void put_class(const struct junit *self, const struct summary_module *module,
                      const char *test, const char *name)
{
    owned_buf class = BUF_INIT;
    if (self->summary->project_count > 1)
        buf_printf(&class, "%s.", self->summary->projects[module->p].name);
    size_t path = strlen(module->path);
    size_t len = path > 3 && strcmp(module->path + path - 3, ".py") == 0 ? path - 3 : path;
    for (size_t i = 0; i < len; i++)
        buf_putc(&class, module->path[i] == '/' ? '.' : module->path[i]);
    if (strncmp(test, module->path, path) == 0 && name > test + path + 2) {
        buf_putc(&class, '.'); /* "::TestMul::" */
        for (const char *at = test + path + 2; at < name - 2; at++)
            if (*at != ':' || at[1] != ':')
                buf_putc(&class, *at == ':' ? '.' : *at);
    }
    put_attribute(self->to, "classname", buf_str(&class));
}

/* Where the last part of a node id begins; parameters may have "::" as well. */
static const char *last_part(const char *test)
{
    const char *end = test + strcspn(test, "[");
    const char *name = test;
    for (const char *at = test; (at = strstr(at, "::")) != NULL && at < end; at += 2)
        name = at + 2;
    return name;
}

static void put_element(struct buf *to, const char *name, const char *message, const char *text)
{
    buf_printf(to, "<%s", name);
    if (message)
        put_attribute(to, "message", message);
    buf_putc(to, '>');
    put_text(to, text, false);
    buf_printf(to, "</%s>", name);
}

static void put_properties(const struct junit *self, const struct summary_module *module,
                           const json_t *test)
{
    static const char *const texts[] = {"passes_only", "title", "number"};
    owned_buf list = BUF_INIT;
    for (size_t i = 0; i < countof(texts); i++)
        put_property(&list, texts[i], json_in_str(test, texts[i], NULL));
    if (case_credit_read(test).is_reported) {
        struct score score = scores_of_record(self->scores, module, test);
        buf_printf(
            &list,
            "<property name=\"points\" value=\"%g\"/><property name=\"earned\" value=\"%g\"/>",
            (double)score.points / CREDIT_POINT, (double)score.earned / CREDIT_POINT);
    }
    if (list.len > 0)
        buf_printf(self->to, "<properties>%s</properties>", buf_str(&list));
}

static void put_test(void *state, const struct summary_module *module, const json_t *test)
{
    struct junit *self = state;
    const char *id = json_in_str(test, "test", module->path);
    const char *outcome = json_in_str(test, "outcome", "error");
    const char *name = last_part(id);
    bool is_skipped = strcmp(outcome, "skipped") == 0 || strcmp(outcome, "xfailed") == 0;
    bool is_failed = strcmp(outcome, "failed") == 0, is_error = strcmp(outcome, "error") == 0;
    buf_puts(self->to, "<testcase");
    put_class(self, module, id, name);
    put_attribute(self->to, "name", name);
    buf_printf(self->to, " time=\"%.6f\">", json_in_real(test, "time", 0));
    put_properties(self, module, test);
    if (is_skipped || is_failed || is_error)
        put_element(self->to,
                    is_skipped  ? "skipped"
                    : is_failed ? "failure"
                                : "error",
                    json_in_str(test, "message", ""), json_in_str(test, "longrepr", ""));
    if (*json_in_str(test, "stdout", ""))
        put_element(self->to, "system-out", NULL, json_in_str(test, "stdout", ""));
    if (*json_in_str(test, "stderr", ""))
        put_element(self->to, "system-err", NULL, json_in_str(test, "stderr", ""));
    buf_puts(self->to, "</testcase>\n");
}

/* A case in error that stands for no test. Build servers read only cases. */
struct error_case {
    const char *owner; /* the name of a project, or of the evaluation */
    const char *name;
    const char *text;
};

static void put_error(struct junit *self, struct error_case error)
{
    owned_mem char *message = mem_strndup(error.text, strcspn(error.text, "\n"));
    buf_puts(self->to, "<testcase");
    put_attribute(self->to, "classname", error.owner);
    put_attribute(self->to, "name", error.name);
    buf_puts(self->to, " time=\"0\">");
    put_element(self->to, "error", message, error.text);
    buf_puts(self->to, "</testcase>\n");
}

static void begin_errors(struct junit *self, const char *owner, size_t count)
{
    buf_puts(self->to, "<testsuite name=\"outside of the tests\"");
    put_attribute(self->to, "package", owner);
    put_counts(self->to, &(struct summary_tally){.errors = count}, 0);
    buf_puts(self->to, ">\n");
}

static void put_error_suite(struct junit *self, struct error_case error)
{
    begin_errors(self, error.owner, 1);
    put_error(self, error);
    buf_puts(self->to, "</testsuite>\n");
}

static void end(void *state, const struct summary_module *module, bool is_complete)
{
    struct junit *self = state;
    const char *owner = self->summary->projects[module->p].name, *why = why_no_result(module);
    if (why)
        put_error(self, (struct error_case){owner, module->path, why});
    buf_puts(self->to, "</testsuite>\n");
    if (!why && !is_complete)
        put_error_suite(
            self, (struct error_case){owner, module->path, "the tests are on no reachable node"});
}

static void put_faults(struct junit *self, const struct summary_project *project)
{
    begin_errors(self, project->name, project->fault_count);
    for (size_t i = 0; i < project->fault_count; i++) {
        owned_mem char *name = mem_printf("error %zu outside of the tests", i + 1);
        put_error(self, (struct error_case){project->name, name, project->faults[i]->text});
    }
    buf_puts(self->to, "</testsuite>\n");
}

/* Returns the text of an extra error case for the project, or NULL if its other cases suffice. */
static const char *why_no_project_result(const struct summary_project *project)
{
    bool has_cases = project->fault_count > 0 ||
                     (project->module_count > 0 && project->outcome != OUTCOME_NO_TESTS);
    if (has_cases && !project->is_ungraded)
        return NULL;
    if (project->message)
        return project->message;
    if (project->phase != SUMMARY_FINISHED)
        return RUNNING;
    return project->outcome == OUTCOME_CANCELLED ? CANCELLED : "no result: no tests ran";
}

static void end_project(struct junit *self, const struct summary_project *project)
{
    for (size_t i = 0; i < project->module_count; i++) {
        const struct summary_module *module = &self->summary->modules[project->first_module + i];
        if (module->phase != SUMMARY_FINISHED) {
            begin(self, module);
            end(self, module, true);
        }
    }
    bool is_reported = self->is_strict && project->tally.errors > 0;
    if (project->fault_count > 0 && !is_reported)
        put_faults(self, project);
    const char *why = why_no_project_result(project);
    if (why)
        put_error_suite(self, (struct error_case){project->name, "project", why});
}

void junit_end(struct junit *self)
{
    const struct summary *summary = self->summary;
    for (size_t p = 0; p < summary->project_count; p++)
        if (!self->project || self->project == &summary->projects[p])
            end_project(self, &summary->projects[p]);
    if (summary->status == SUMMARY_CANCELLED)
        put_error_suite(self, (struct error_case){summary->name, "evaluation", CANCELLED});
    else if (summary->status < SUMMARY_DONE)
        put_error_suite(self, (struct error_case){summary->name, "evaluation", RUNNING});
    buf_puts(self->to, "</testsuites>\n");
}

const struct report_writer junit_writer = {.begin = begin, .test = put_test, .end = end};
