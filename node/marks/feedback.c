#include "node/marks/feedback.h"

#include "node/marks/cells.h"
#include "node/marks/explain.h"
#include "node/marks/mark.h"
#include "node/marks/student.h"
#include "proto/base/json.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>

#define LINES_MAX 6 /* of a message that fits no form */
#define WORDS_MAX 300

/* Appends at most WORDS_MAX bytes, cut at a character. */
static void put_words(struct buf *to, const char *at, size_t len)
{
    size_t kept = len < WORDS_MAX ? len : WORDS_MAX;
    while (kept > 0 && kept < len && ((unsigned char)at[kept] & 0xc0) == 0x80)
        kept--;
    buf_append(to, at, kept);
    if (kept < len)
        buf_puts(to, "…");
}

static void put_cost(const struct feedback *self, uint64_t score, struct buf *to)
{
    uint64_t whole = (uint64_t)self->scores->summary->scale * 100000;
    uint64_t cost = (score * self->out_of * 2 + whole) / (whole * 2);
    if (cost > 0)
        buf_printf(to, "   (-%" PRIu64 ".%02u)", cost / 100, (unsigned)(cost % 100));
}

static void put_head(const struct feedback *self, const struct summary_project *project,
                     struct buf *to)
{
    uint64_t good = summary_good(&project->tally), all = good + summary_bad(&project->tally);
    struct student student;
    student_read(project, &student);
    buf_printf(to, "%s\n", student.name);
    if (mark_is_known(project)) {
        buf_puts(to, "Mark: ");
        mark_put(project, self->out_of, '.', to);
        buf_puts(to, " of ");
        mark_put_whole(self->out_of, '.', to);
        buf_putc(to, '\n');
    } else {
        buf_puts(to, "No mark yet.\n");
    }
    if (all > 0)
        buf_printf(to, "%" PRIu64 " of %" PRIu64 " tests passed.\n", good, all);
    if (project->message)
        buf_printf(to, "\n%s\n", project->message);
}

void feedback_init(struct feedback *out, const struct scores *scores,
                   const struct doc_grading *grading, uint32_t out_of)
{
    size_t count = scores->summary->project_count;
    *out = (struct feedback){.scores = scores, .grading = grading, .out_of = out_of};
    out->texts = mem_new_array(count + 1, sizeof *out->texts);
    for (size_t p = 0; p < count; p++)
        put_head(out, &scores->summary->projects[p], &out->texts[p].text);
}

void feedback_fini(struct feedback *self)
{
    for (size_t p = 0; self->texts && p < self->scores->summary->project_count; p++) {
        buf_fini(&self->texts[p].text);
        free(self->texts[p].own);
        free(self->texts[p].said);
    }
    free(self->texts);
    *self = (struct feedback){0};
}

/* ---- a failure ------------------------------------------------------------------------------- */

static void put_line(struct buf *to, const char *title, struct words words)
{
    if (!words.at)
        return;
    buf_printf(to, "    %s", title);
    put_words(to, words.at, words.len);
    buf_putc(to, '\n');
}

static void put_message(struct buf *to, const char *message)
{
    for (size_t i = 0; i < LINES_MAX && *message; i++) {
        size_t len = strcspn(message, "\n");
        if (strspn(message, " \r\t") < len) {
            buf_puts(to, "    ");
            put_words(to, message, len);
            buf_putc(to, '\n');
        }
        message += len + (message[len] == '\n');
    }
}

static void put_words_of(const struct feedback *self, const struct summary_module *module,
                         const json_t *test, struct buf *to)
{
    const char *message = json_in_str(test, "message", NULL);
    struct explained words;
    explain(message, json_in_str(test, "longrepr", NULL), module->path, self->grading, &words);
    put_line(to, "", words.check);
    if (words.expected.at) {
        put_line(to, "expected: ", words.expected);
        put_line(to, "got:      ", words.got);
    } else if (message) {
        put_message(to, message);
    }
    if (!words.place.at)
        return;
    buf_puts(to, "    ");
    put_words(to, words.place.at, words.place.len);
    if (words.line.at) {
        buf_puts(to, ": ");
        put_words(to, words.line.at, words.line.len);
    }
    buf_putc(to, '\n');
}

static void put_test(void *state, const struct summary_module *module, const json_t *test)
{
    const struct feedback *self = state;
    struct feedback_page *of = &self->texts[module->p];
    const char *id = json_in_str(test, "test", module->path);
    const char *message = json_in_str(test, "message", "");
    if (!cell_is_bad(cell_letter(json_in_str(test, "outcome", "error"))))
        return;
    const struct doc_hidden *hidden = doc_hidden_by(self->grading, module->path, id);
    uint64_t score = scores_of(self->scores, module, id);
    if (hidden && !hidden->is_named) {
        of->hidden++;
        of->hidden_cost += score;
        return;
    }
    if (of->text.len > FEEDBACK_TEXT_MAX) {
        of->left_out++;
        return;
    }
    bool is_said = !hidden && *message && of->said && strcmp(of->said, message) == 0;
    buf_puts(&of->text, is_said ? "" : "\n");
    put_words(&of->text, id, strlen(id));
    put_cost(self, score, &of->text);
    buf_puts(&of->text, is_said ? "   the same\n" : "\n");
    if (hidden || is_said)
        return;
    free(of->said);
    of->said = mem_strdup(message);
    put_words_of(self, module, test, &of->text);
    if (!module->is_given && !of->own)
        of->own = mem_strdup(id);
}

static void begin(void *state, const struct summary_module *module)
{
    (void)state;
    (void)module;
}

static void end(void *state, const struct summary_module *module, bool is_whole)
{
    const struct feedback *self = state;
    struct feedback_page *of = &self->texts[module->p];
    uint64_t bad = summary_bad(&module->tally);
    const struct doc_hidden *hidden = doc_hidden_by(self->grading, module->path, module->path);
    if (is_whole || bad == 0)
        return;
    if (hidden && !hidden->is_named)
        of->hidden += bad;
    else
        buf_printf(&of->text, "\n%s\n    %" PRIu64 " failed; the details are not available now\n",
                   module->path, bad);
}

const struct teller feedback_teller = {.begin = begin, .test = put_test, .end = end};

void feedback_end(struct feedback *self)
{
    for (size_t p = 0; p < self->scores->summary->project_count; p++) {
        struct feedback_page *of = &self->texts[p];
        if (of->left_out > 0)
            buf_printf(&of->text, "\n%zu more failed.\n", of->left_out);
        if (of->hidden > 0) {
            buf_printf(&of->text, "\n%zu hidden test%s failed", of->hidden,
                       of->hidden == 1 ? "" : "s");
            put_cost(self, of->hidden_cost, &of->text);
            buf_putc(&of->text, '\n');
        }
        if (of->own)
            buf_printf(&of->text, "\nTo run one again: python -m pytest \"%s\"\n", of->own);
    }
}

/* ---- names ----------------------------------------------------------------------------------- */

/* Moodle takes a name apart at its underscores. */
static void put_plain_name(const char *name, struct buf *to)
{
    for (; *name; name++)
        buf_putc(to, *name == '_' || *name == '/' ? ' ' : *name);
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
