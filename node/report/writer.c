/* writer: a reader (reader.h) whose callbacks forward each finished module and its tests to the
 * formatter of an export. Reading stops with an error once the text exceeds WRITER_TEXT_MAX. */
#include "node/report/writer.h"

#include "node/marks/mark.h"
#include "node/marks/names.h"

#include <assert.h>
#include <string.h>

int writer_out_of(const struct http_exchange *x, const struct summary *summary, uint32_t *out,
                  struct err *err)
{
    const char *text = http_query(x, "out_of");
    *out = summary->scale * 100;
    if (!text || mark_read_out_of(text, out))
        return 0;
    return err_refuse(err, ERR_INVALID, "bad-query",
                      "out_of: \"%.40s\" is not a maximum mark such as 100", text);
}

static int find_project(struct writer *self, const char *name, struct err *err)
{
    const struct summary *summary = &self->reader.view.summary;
    if (name) {
        self->project = names_project(summary, name, err);
        return self->project ? 0 : err->code;
    }
    if (self->kind->needs_project && summary->project_count != 1)
        return err_refuse(err, ERR_INVALID, "bad-query",
                          "project: name one of the evaluation's projects");
    self->project = self->kind->needs_project ? summary->projects : NULL;
    return 0;
}

static int open_report(struct reader *reader, struct err *err)
{
    struct writer *self = (struct writer *)reader;
    const struct http_exchange *x = reader->pending.request.x;
    const struct summary *summary = &reader->view.summary;
    if (writer_out_of(x, summary, &self->out_of, err) ||
        find_project(self, http_query(x, "project"), err))
        return err->code;
    self->state = self->kind->open(self);
    for (size_t i = 0; i < summary->module_count; i++) {
        const struct summary_module *module = &summary->modules[i];
        if (module->phase == SUMMARY_FINISHED && (!self->project || self->project->p == module->p))
            reader_add(reader, module);
    }
    return 0;
}

static enum reader_choice begin(struct reader *reader, const struct summary_module *module)
{
    struct writer *self = (struct writer *)reader;
    if (self->text.len > WRITER_TEXT_MAX)
        return READER_STOP;
    self->kind->callbacks->begin(self->state, module);
    return READER_READ;
}

static bool take_test(struct reader *reader, const struct summary_module *module,
                      const struct view_test *test)
{
    struct writer *self = (struct writer *)reader;
    self->kind->callbacks->test(self->state, module, test->record);
    return true;
}

static void take_warning(struct reader *reader, const struct summary_module *module,
                         const json_t *warning)
{
    struct writer *self = (struct writer *)reader;
    if (self->kind->callbacks->note && strcmp(json_in_str(warning, "category", ""), "Note") == 0)
        self->kind->callbacks->note(self->state, module, json_in_str(warning, "message", ""));
}

static void end(struct reader *reader, const struct summary_module *module, bool is_whole)
{
    struct writer *self = (struct writer *)reader;
    self->kind->callbacks->end(self->state, module, is_whole);
}

static void respond(struct reader *reader, struct http_exchange *x)
{
    struct writer *self = (struct writer *)reader;
    struct err err = ERR_INIT;
    if (self->text.len <= WRITER_TEXT_MAX) {
        self->kind->respond(self, x);
        return;
    }
    err_refuse(&err, ERR_UNPROCESSABLE, "report-too-large", "the report has more than %zu MiB",
               WRITER_TEXT_MAX >> 20);
    http_reply_problem(x, &err);
}

static void fini(struct reader *reader)
{
    struct writer *self = (struct writer *)reader;
    if (self->state)
        self->kind->free_state(self->state);
    buf_fini(&self->text);
}

void writer_start(const struct request *request, const struct doc *doc,
                  const struct writer_kind *kind, enum audience audience)
{
    static const struct reader_kind reader_kind = {.size = sizeof(struct writer),
                                                   .open = open_report,
                                                   .begin = begin,
                                                   .test = take_test,
                                                   .warning = take_warning,
                                                   .end = end,
                                                   .respond = respond,
                                                   .fini = fini};
    assert(!request->viewer.is_student);
    struct writer *self = reader_new(request, doc, &reader_kind);
    self->kind = kind;
    self->reader.recipient = audience;
    reader_start(&self->reader);
}
