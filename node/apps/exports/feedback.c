/* Writes the students' feedback. Each page starts with the mark, and grows as the tests arrive
 * module by module. The callbacks get all tests, because hidden ones add to the lost points, so
 * this file must hide them itself. feedback_end() appends the totals. */
#include "node/apps/exports/feedback.h"

#include "node/marks/case_credit.h"
#include "node/marks/case_text.h"
#include "node/marks/cells.h"
#include "node/marks/explain.h"
#include "node/marks/mark.h"
#include "node/marks/plain.h"
#include "node/marks/result.h"
#include "node/marks/student.h"
#include "proto/base/grade.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"
#include "proto/base/message.h"

#include <inttypes.h>
#include <string.h>

#define LINES_MAX   6 /* of an error outside of the tests */
#define EXCERPT_MAX 300

/* Appends at most EXCERPT_MAX bytes, without splitting a UTF-8 character. */
static void put_truncated(struct buf *to, const char *at, size_t len)
{
    size_t kept = len < EXCERPT_MAX ? len : EXCERPT_MAX;
    while (kept > 0 && kept < len && ((unsigned char)at[kept] & 0xc0) == 0x80)
        kept--;
    buf_append(to, at, kept);
    if (kept < len)
        buf_puts(to, "…");
}

/* Says whether marks must be left out, because they would reveal hidden tests before publishing. */
static bool is_masked(const struct feedback *self)
{
    return self->audience == AUDIENCE_EARLY && self->hides_any;
}

/* Appends the cost of a failure. `lost` is in 1/100,000 of a mark, and negative for extra
 * credit. */
static void put_cost(const struct feedback *self, int64_t lost, struct buf *to)
{
    const struct summary *summary = self->scores->summary;
    uint64_t size = (uint64_t)imaxabs(lost);
    uint64_t cost = grade_convert(size < UINT32_MAX ? (uint32_t)size : UINT32_MAX, summary->scale,
                                  self->out_of);
    if (cost == 0 || summary->withheld || is_masked(self))
        return;
    buf_puts(to, lost > 0 ? "   (-" : "   (+");
    grade_put(cost, '.', to);
    buf_putc(to, ')');
}

static bool ran_with_hidden(const struct summary *summary, const struct summary_project *project)
{
    for (size_t m = 0; m < project->module_count; m++)
        if (summary->modules[project->first_module + m].saw_hidden)
            return true;
    return false;
}

static void put_head(const struct feedback *self, const struct summary_project *project,
                     struct buf *to)
{
    struct student student;
    student_read(project, &student);
    buf_printf(to, "%s\n", student.name);
    if (is_masked(self)) {
        buf_puts(to, "The mark and the hidden tests appear when the marks are published.\n");
    } else if (mark_is_known(project)) {
        buf_puts(to, project->is_tests_only ? "Mark of the tests: " : "Mark: ");
        mark_put(project, self->out_of, '.', to);
        buf_puts(to, " of ");
        mark_put_whole(self->out_of, '.', to);
        if (result_is_over(project)) {
            buf_puts(to, " with extra credit; ");
            result_put_cap(self->out_of, to);
        }
        buf_putc(to, '\n');
    } else if (self->scores->summary->withheld) {
        buf_puts(to, "No mark yet: " RESULT_WITHHELD ".\n");
    } else {
        buf_puts(to, "No mark yet.\n");
    }
    if (project->standing.counting == DOC_OUTDATED)
        buf_puts(to, "The tests have changed since this result. The student's link shows the "
                     "current one.\n");
    if (!is_masked(self)) {
        if (project->standing.counting == DOC_UNCOUNTED)
            buf_puts(to, "This result does not count for the assignment.\n");
        result_put_points(project, to);
        result_put_changes(project, self->out_of, "", "\n", to);
        result_put_count(project, "", ".\n", to);
    }
    if (self->audience != AUDIENCE_PUBLISHED && ran_with_hidden(self->scores->summary, project))
        buf_puts(to, "The mark comes from a run of all tests. Visible tests are shown as they ran "
                     "without the hidden ones.\n");
    const char *message =
        visibility_message(self->scores->summary->grading, self->audience, project);
    if (message)
        buf_printf(to, "\n%s\n", message);
}

void feedback_init(struct feedback *out, const struct scores *scores, uint32_t out_of,
                   enum audience audience)
{
    size_t count = scores->summary->project_count;
    *out = (struct feedback){.scores = scores,
                             .out_of = out_of,
                             .audience = audience,
                             .hides_any = visibility_hides_any(scores->summary, audience)};
    out->texts = mem_new_array(count + 1, sizeof *out->texts);
    for (size_t p = 0; p < count; p++)
        put_head(out, &scores->summary->projects[p], &out->texts[p].text);
}

void feedback_fini(struct feedback *self)
{
    for (size_t p = 0; self->texts && p < self->scores->summary->project_count; p++) {
        buf_fini(&self->texts[p].text);
        buf_fini(&self->texts[p].passed);
        free(self->texts[p].own_failed_test);
        free(self->texts[p].last_explanation);
    }
    free(self->texts);
    *self = (struct feedback){0};
}

/* ---- a failure ------------------------------------------------------------------------------- */

static void put_line(struct buf *to, const char *title, struct text_span excerpt)
{
    if (!excerpt.at)
        return;
    buf_printf(to, "    %s", title);
    put_truncated(to, excerpt.at, excerpt.len);
    buf_putc(to, '\n');
}

static void put_message(struct buf *to, const char *message)
{
    for (size_t i = 0; i < LINES_MAX && *message; i++) {
        size_t len = strcspn(message, "\n");
        if (strspn(message, " \r\t") < len) {
            buf_puts(to, "    ");
            put_truncated(to, message, len);
            buf_putc(to, '\n');
        }
        message += len + (message[len] == '\n');
    }
}

/* Indents every line, so that a test's text cannot pass for a line of ours. */
static void put_indented(struct buf *to, const char *indent, const char *text)
{
    while (*text) {
        size_t len = strcspn(text, "\n");
        buf_printf(to, "%s%.*s\n", len > 0 ? indent : "", (int)len, text);
        text += len + (text[len] == '\n');
    }
}

static void put_output(struct buf *to, const char *output)
{
    buf_puts(to, *output ? "    output:\n" : "");
    put_indented(to, "        ", output);
}

static void put_explanation(const struct feedback *self, const struct summary_module *module,
                            const json_t *test, const char *message, struct buf *to)
{
    owned_mem char *details = plain_text(json_in_str(test, "longrepr", ""));
    struct explanation excerpt;
    explain(*message ? message : NULL, *details ? details : NULL, module->path,
            self->scores->summary->grading, &excerpt);
    put_line(to, "", excerpt.check);
    /* Another autograder's text may begin with a comparison and go on with a hint, so it stays
     * whole. */
    if (excerpt.expected.at &&
        case_text_message(test, module->path) == json_in_str(test, "message", "")) {
        put_line(to, "expected: ", excerpt.expected);
        put_line(to, "got:      ", excerpt.got);
    } else {
        put_indented(to, "    ", message);
    }
    if (!excerpt.place.at)
        return;
    buf_puts(to, "    ");
    put_truncated(to, excerpt.place.at, excerpt.place.len);
    if (excerpt.line.at) {
        buf_puts(to, ": ");
        put_truncated(to, excerpt.line.at, excerpt.line.len);
    }
    buf_putc(to, '\n');
}

static void put_skip(const char *reason, struct buf *to)
{
    owned_mem char *plain = plain_text(reason);
    buf_puts(to, *plain ? "    " RESULT_SKIPPED ": " : "    " RESULT_SKIPPED);
    put_truncated(to, plain, strcspn(plain, "\n"));
    buf_putc(to, '\n');
}

static void put_title(const struct feedback *self, const json_t *test, struct score score,
                      struct buf *to)
{
    const char *id = visibility_plain_id(json_in_str(test, "test", ""));
    owned_mem char *title = case_credit_title(test, id);
    put_truncated(to, title ? title : id, strlen(title ? title : id));
    if (score.is_partial && !self->scores->summary->withheld) {
        buf_puts(to, "   ");
        score_put(score, to);
    }
}

/* `test` has only the fields that students may see. */
static void put_named(const struct feedback *self, const struct summary_module *module,
                      const json_t *test, struct score score, bool is_skip)
{
    struct feedback_page *page = &self->texts[module->p];
    size_t max = page->text.len > FEEDBACK_WHOLE_MAX ? EXCERPT_MAX : CASE_TEXT_MAX;
    owned_mem char *message = case_text_cut(case_text_message(test, module->path), max);
    owned_mem char *output = case_text_output(test, max);
    owned_mem char *explanation = mem_printf("%s%s", message, output);
    bool is_repeated = !is_skip && *explanation && page->last_explanation &&
                       strcmp(page->last_explanation, explanation) == 0;
    buf_puts(&page->text, is_repeated ? "" : "\n");
    put_title(self, test, score, &page->text);
    put_cost(self, scores_to_mark(self->scores, module, score.points - score.earned), &page->text);
    buf_puts(&page->text, is_repeated ? "   the same\n" : "\n");
    if (is_repeated)
        return;
    free(page->last_explanation);
    page->last_explanation = is_skip ? NULL : steal_ptr(&explanation);
    if (is_skip)
        put_skip(json_in_str(test, "message", ""), &page->text);
    else
        put_explanation(self, module, test, message, &page->text);
    put_output(&page->text, output);
    if (!is_skip && !module->is_given && !page->own_failed_test)
        page->own_failed_test = mem_strdup(json_in_str(test, "test", module->path));
}

/* Other graders show the output of a passed test, too, so their tests print remarks there. */
static void put_passed(const struct feedback *self, const struct summary_module *module,
                       const json_t *test)
{
    struct buf *to = &self->texts[module->p].passed;
    owned_mem char *output = case_text_output(test, CASE_TEXT_MAX);
    if (!*output || to->len > FEEDBACK_WHOLE_MAX)
        return;
    buf_putc(to, '\n');
    put_title(self, test, (struct score){0}, to);
    buf_puts(to, "   passed\n");
    put_output(to, output);
    if (to->len > FEEDBACK_WHOLE_MAX)
        buf_puts(to, "\nThe output of further passed tests is left out.\n");
}

/* Whether `id` stands for a whole module in which a hidden test may be the cause. */
static bool is_of_hidden_module(const struct feedback *self, const struct summary_module *module,
                                const char *id)
{
    return strcmp(id, module->path) == 0 &&
           visibility_hides_in(self->scores->summary->grading, self->audience, module);
}

static void put_test(void *state, const struct summary_module *module, const json_t *test)
{
    const struct feedback *self = state;
    struct feedback_page *page = &self->texts[module->p];
    const char *id = json_in_str(test, "test", module->path);
    char letter = cell_letter(json_in_str(test, "outcome", "error"));
    const struct credit reported = case_credit_read(test);
    bool is_skip = result_is_lost_skip(self->scores, module, id, &reported, letter);
    bool has_failed = cell_is_bad(letter) || is_skip;
    bool is_listed = has_failed || reported.earned > reported.points;
    if (!is_listed && (cell_is_skip(letter) || !module->is_given ||
                       !doc_has_format(self->scores->summary->grading)))
        return;
    struct score score = scores_of(self->scores, module, id, &reported, letter);
    enum visibility visibility =
        visibility_of(self->scores->summary->grading, self->audience, module->path,
                      visibility_id_of(test, module->path), reported.visibility);
    if (is_masked(self) && (visibility != VISIBILITY_ALL || is_of_hidden_module(self, module, id)))
        return;
    if (!is_listed) {
        if (visibility == VISIBILITY_ALL)
            put_passed(self, module, test);
    } else if (visibility == VISIBILITY_COUNT) {
        page->hidden += has_failed;
        if (has_failed)
            page->hidden_cost += scores_to_mark(self->scores, module, score.points - score.earned);
    } else if (page->text.len > FEEDBACK_TEXT_MAX) {
        page->left_out += has_failed;
    } else {
        owned_json *shown = visibility_record(test, visibility);
        put_named(self, module, shown, score, is_skip);
    }
}

/* Several modules may make the same note. */
static void put_note(void *state, const struct summary_module *module, const char *text)
{
    const struct feedback *self = state;
    struct feedback_page *page = &self->texts[module->p];
    owned_buf line = BUF_INIT;
    if (!module->is_given || page->text.len > FEEDBACK_TEXT_MAX ||
        visibility_hides_in(self->scores->summary->grading, self->audience, module))
        return;
    buf_puts(&line, "\nNote: ");
    put_truncated(&line, text, strlen(text));
    buf_putc(&line, '\n');
    if (strstr(buf_str(&page->text), buf_str(&line)))
        return;
    buf_puts(&page->text, buf_str(&line));
    free(steal_ptr(&page->last_explanation));
}

static void begin(void *state, const struct summary_module *module)
{
    (void)state;
    (void)module;
}

static void end(void *state, const struct summary_module *module, bool is_complete)
{
    const struct feedback *self = state;
    struct feedback_page *page = &self->texts[module->p];
    uint64_t bad = summary_bad(&module->tally);
    if (is_complete || bad == 0 ||
        (is_masked(self) && is_of_hidden_module(self, module, module->path)))
        return;
    if (visibility_of(self->scores->summary->grading, self->audience, module->path, NULL,
                      VISIBILITY_ALL) == VISIBILITY_COUNT)
        page->hidden += bad;
    else
        buf_printf(&page->text, "\n%s\n    %" PRIu64 " failed; the details are not available now\n",
                   module->path, bad);
}

const struct report_writer feedback_writer = {
    .begin = begin, .test = put_test, .note = put_note, .end = end};

static void put_faults(const struct summary_project *project, struct buf *to)
{
    for (size_t i = 0; i < project->fault_count; i++) {
        owned_mem char *text = plain_text(project->faults[i]->text);
        buf_puts(to, "\nError outside of the tests:\n");
        put_message(to, text);
    }
}

/* A node id as one word for a POSIX shell, and not as an option of pytest. */
static void put_argument(const char *id, struct buf *to)
{
    buf_puts(to, *id == '-' || *id == '@' ? "'./" : "'");
    for (; *id; id++) {
        if (*id == '\'')
            buf_puts(to, "'\\''");
        else
            buf_putc(to, *id);
    }
    buf_putc(to, '\'');
}

static void put_ignored_pins(const struct summary_project *project, struct buf *to)
{
    for (size_t i = 0; i < project->note_count && i < project->note_codes.count; i++)
        if (message_identify(project->note_codes.items[i], NULL) == MESSAGE_IGNORED_PINS)
            buf_printf(to, "\nNote: %s\n", project->notes[i]);
}

void feedback_end(struct feedback *self)
{
    for (size_t p = 0; p < self->scores->summary->project_count; p++) {
        struct feedback_page *page = &self->texts[p];
        if (page->left_out > 0)
            buf_printf(&page->text, "\n%zu more failed.\n", page->left_out);
        if (page->hidden > 0) {
            buf_printf(&page->text, "\n%zu hidden test%s failed", page->hidden,
                       page->hidden == 1 ? "" : "s");
            put_cost(self, page->hidden_cost, &page->text);
            buf_putc(&page->text, '\n');
        }
        buf_puts(&page->text, buf_str(&page->passed));
        put_ignored_pins(&self->scores->summary->projects[p], &page->text);
        if (!self->hides_any) /* an error outside of the tests may quote a hidden one */
            put_faults(&self->scores->summary->projects[p], &page->text);
        if (page->own_failed_test) {
            /* Clean the id first: an escape sequence in it could later swallow the closing
             * quote. */
            owned_mem char *id = plain_text(page->own_failed_test);
            buf_puts(&page->text, "\nTo run one again: python -m pytest ");
            put_argument(id, &page->text);
            buf_putc(&page->text, '\n');
        }
        owned_mem char *plain = plain_text(buf_str(&page->text));
        buf_clear(&page->text);
        buf_puts(&page->text, plain);
    }
}

/* ---- names ----------------------------------------------------------------------------------- */

/* Moodle takes a name apart at its underscores. */
static void put_plain_name(const char *name, struct buf *to)
{
    owned_mem char *plain = plain_text(name);
    for (const char *at = plain; *at; at++)
        buf_putc(to, strchr("_/\\\n\t", *at) ? ' ' : *at);
}

void feedback_put_path(const struct summary_project *project, struct buf *to)
{
    struct student student;
    student_read(project, &student);
    if (student.platform == PLATFORM_MOODLE && student.id[0]) {
        put_plain_name(student.name, to);
        buf_printf(to, "_%s_assignfeedback_file_/feedback.txt", student.id);
    } else if (student.platform == PLATFORM_CANVAS && student.id[0] && student.file[0]) {
        put_plain_name(student.name, to);
        buf_printf(to, "_%s_%s_feedback.txt", student.id, student.file);
    } else {
        buf_printf(to, "%s/feedback.txt", project->name);
    }
}
