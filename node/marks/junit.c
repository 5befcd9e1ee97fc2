#include "node/marks/junit.h"

#include "node/marks/plain.h"
#include "node/marks/result.h"
#include "node/marks/told.h"
#include "proto/base/clock.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "proto/base/utf8.h"

#include <inttypes.h>
#include <string.h>

/* Text or an attribute's value. XML has no way to write U+FFFE and U+FFFF; they become U+FFFD. */
static void put_text(struct buf *to, const char *raw, bool is_attribute)
{
    owned_mem char *text = plain_text(raw);
    size_t len = strlen(text);
    for (size_t i = 0, step; i < len; i += step) {
        unsigned char c = (unsigned char)text[i];
        step = utf8_length(text + i, len - i);
        bool is_last =
            step == 3 && memcmp(text + i, "\xef\xbf", 2) == 0 && (unsigned char)text[i + 2] >= 0xbe;
        if (is_last)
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

static void begin(void *state, const struct summary_module *module)
{
    struct junit *self = state;
    buf_puts(self->to, "<testsuite");
    put_attribute(self->to, "name", module->path);
    put_attribute(self->to, "package", self->summary->projects[module->p].name);
    put_counts(self->to, &module->tally, module->ms);
    if (module->rec) {
        char when[CLOCK_TEXT];
        put_attribute(self->to, "timestamp", clock_format(module->rec->start_ms, when));
    }
    buf_puts(self->to, ">\n");
    if (self->summary->projects[module->p].is_provisional)
        buf_puts(self->to, "<properties><property name=\"provisional\" value=\"" RESULT_MAY_CHANGE
                           "\"/></properties>\n");
}

/* As pytest has it: "tests.test_calc.TestMul"; of several projects with the project in front. */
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

static void put_property(struct buf *to, const char *name, const char *value)
{
    if (!value)
        return;
    buf_printf(to, "<property name=\"%s\"", name);
    put_attribute(to, "value", value);
    buf_puts(to, "/>");
}

static void put_properties(const struct junit *self, const struct summary_module *module,
                           const json_t *test)
{
    static const char *const texts[] = {"passes_only", "title", "number"};
    owned_buf list = BUF_INIT;
    for (size_t i = 0; i < countof(texts); i++)
        put_property(&list, texts[i], json_in_str(test, texts[i], NULL));
    if (told_credit(test).is_told) {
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

static void end(void *state, const struct summary_module *module, bool is_whole)
{
    struct junit *self = state;
    if (module->blame == BLAME_CLUSTER)
        put_element(self->to, "system-err", NULL,
                    "no result: a fault of the mesh, not of the tests");
    else if (!is_whole)
        put_element(self->to, "system-err", NULL, "the tests are on no reachable node");
    buf_puts(self->to, "</testsuite>\n");
}

static void put_faults(struct junit *self, const struct summary_project *project)
{
    buf_puts(self->to, "<testsuite name=\"outside of the tests\"");
    put_attribute(self->to, "package", project->name);
    put_counts(self->to, &(struct summary_tally){.errors = project->fault_count}, 0);
    buf_puts(self->to, ">\n");
    for (size_t i = 0; i < project->fault_count; i++) {
        const char *text = project->faults[i]->text;
        owned_mem char *message = mem_strndup(text, strcspn(text, "\n"));
        buf_puts(self->to, "<testcase");
        put_attribute(self->to, "classname", project->name);
        buf_printf(self->to, " name=\"error %zu outside of the tests\" time=\"0\">", i + 1);
        put_element(self->to, "error", message, text);
        buf_puts(self->to, "</testcase>\n");
    }
    buf_puts(self->to, "</testsuite>\n");
}

void junit_end(struct junit *self)
{
    for (size_t p = 0; p < self->summary->project_count; p++) {
        const struct summary_project *project = &self->summary->projects[p];
        bool is_told = self->is_strict && project->tally.errors > 0;
        if (project->fault_count > 0 && !is_told && (!self->project || self->project == project))
            put_faults(self, project);
    }
    buf_puts(self->to, "</testsuites>\n");
}

const struct teller junit_teller = {.begin = begin, .test = put_test, .end = end};
