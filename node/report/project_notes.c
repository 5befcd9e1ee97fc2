#include "node/report/project_notes.h"

#include "node/score/as_of.h"
#include "node/score/unchecked.h"
#include "proto/base/mem.h"
#include "proto/base/message.h"

#include <inttypes.h>
#include <string.h>

struct notes {
    struct json_out *out;
    struct buf messages; /* a byte for each note written: its enum message */
    bool has_code;
    struct opt_list last; /* notes with MESSAGE_TRY_DATE: a guess, which other advice precedes */
};

static void write_note(struct notes *self, enum message message, const char *text)
{
    json_out_str(self->out, text);
    buf_putc(&self->messages, (char)message);
    self->has_code |= message != MESSAGE_NONE;
}

static void put_note(struct notes *self, enum message message, const char *text)
{
    if (message == MESSAGE_TRY_DATE)
        opt_list_add(&self->last, text);
    else
        write_note(self, message, text);
}

static void put_owned(struct notes *self, enum message message, char *text_owned)
{
    put_note(self, message, text_owned);
    free(text_owned);
}

static void put_date_note(struct notes *self, const struct summary_project *project)
{
    owned_buf note = BUF_INIT;
    enum message message = as_of_put_note(project, &note);
    if (note.len > 0)
        put_note(self, message, buf_str(&note));
}

/* Writes the notes with the code `leading`, or for MESSAGE_NONE those that do not lead the list. */
static void put_plan_notes(struct notes *self, const struct summary_project *project,
                           enum message leading)
{
    bool has_failed = project->fault_count > 0 ||
                      (summary_is_bad(project->outcome) && project->blame != BLAME_CLUSTER);
    for (size_t i = 0; i < project->note_count; i++) {
        const char *code = i < project->note_codes.count ? project->note_codes.items[i] : NULL;
        enum message message = message_identify(code, project->notes[i]);
        bool leads = message == MESSAGE_JOB_STEPS || message == MESSAGE_TEST_RUNNER;
        bool needs_failure = leads || message == MESSAGE_JOB_SECRETS;
        if ((leads ? message : MESSAGE_NONE) == leading && (has_failed || !needs_failure))
            put_note(self, message, project->notes[i]);
    }
}

/* `seen` has the lines that have been written, because modules often have the same note. */
static void put_new_lines(struct notes *self, const struct doc_rec *rec, const char *lines,
                          struct buf *seen)
{
    for (const char *at = lines ? lines : ""; *at; at += *at == '\n') {
        owned_mem char *line = mem_strndup(at, strcspn(at, "\n"));
        at += strlen(line);
        if (strstr(buf_str(seen), line))
            continue;
        buf_printf(seen, "%s\n", line);
        put_note(self, message_of_note(rec->codes, line), line);
    }
}

/* Writes the notes that the harness made while the modules ran. In strict mode, only the code of a
 * note on kept data is stored, with its text. */
static void put_module_notes(struct notes *self, const struct summary *summary,
                             const struct summary_project *project)
{
    owned_buf seen = BUF_INIT;
    for (size_t m = 0; m < project->module_count; m++) {
        const struct summary_module *module = &summary->modules[project->first_module + m];
        size_t count;
        const struct doc_rec *const *recs = summary_records(module, &count);
        for (size_t i = 0; i < count; i++) {
            owned_mem char *on_data =
                recs[i]->codes ? message_find(MESSAGE_MIGRATION, recs[i]->codes, NULL) : NULL;
            put_new_lines(self, recs[i], recs[i]->notes, &seen);
            put_new_lines(self, recs[i], on_data, &seen);
        }
    }
}

static void put_unchecked(struct notes *self, const struct summary *summary,
                          const struct summary_project *project)
{
    struct opt_list warnings = {0};
    if (project->module_count > 0)
        unchecked_gather(&summary->modules[project->first_module], project->module_count, false,
                         &warnings);
    for (size_t i = 0; i < warnings.count; i++)
        put_note(self, MESSAGE_CHECKS_NOTHING, warnings.items[i]);
    opt_list_fini(&warnings);
}

static bool was_divided(const struct summary *summary, const struct summary_project *project)
{
    for (size_t m = 0; m < project->module_count; m++) {
        size_t count;
        const struct doc_rec *const *recs =
            summary_records(&summary->modules[project->first_module + m], &count);
        while (count > 0)
            if (recs[--count]->is_divided)
                return true;
    }
    return false;
}

static void put_order_note(struct notes *self, uint64_t count, const char *how)
{
    if (count > 0)
        put_owned(self, MESSAGE_NONE, mem_printf("tests that failed %s: %" PRIu64, how, count));
}

static void put_codes(const struct notes *self)
{
    json_out_key_array(self->out, "note_codes");
    for (size_t i = 0; i < self->messages.len; i++)
        json_out_str(self->out, message_code((enum message)self->messages.data[i]));
    json_out_close_array(self->out);
}

void project_notes_put(const struct view *view, const struct summary_project *project,
                       struct json_out *out)
{
    const struct summary *summary = &view->summary;
    struct notes self = {.out = out, .messages = BUF_INIT};
    json_out_key_array(out, "notes");
    put_plan_notes(&self, project, MESSAGE_JOB_STEPS);
    put_plan_notes(&self, project, MESSAGE_TEST_RUNNER);
    if (!view->is_student)
        put_unchecked(&self, summary, project);
    put_date_note(&self, project);
    put_plan_notes(&self, project, MESSAGE_NONE);
    put_module_notes(&self, summary, project);
    if (project->repeated)
        put_owned(&self, MESSAGE_NONE, mem_printf("tests ran again because %s", project->repeated));
    if (!view->is_student && project->tally.failed + project->tally.errors > 0 &&
        was_divided(summary, project))
        put_note(&self, MESSAGE_DIVIDED,
                 "the suite was divided among processes; if a test needs the tests before it, "
                 "use --dist no");
    if (project->elsewhere > 0)
        put_owned(&self, MESSAGE_LEFT_TO_CALLER,
                  mem_printf("tests left to the caller's machine: %" PRIu64, project->elsewhere));
    put_order_note(&self, project->only_alone,
                   "with other modules and passed when their module ran alone");
    put_order_note(&self, project->only_together,
                   "without other modules and passed together with them");
    for (size_t i = 0; i < self.last.count; i++)
        write_note(&self, MESSAGE_TRY_DATE, self.last.items[i]);
    opt_list_fini(&self.last);
    json_out_close_array(out);
    if (self.has_code)
        put_codes(&self);
    buf_fini(&self.messages);
}
