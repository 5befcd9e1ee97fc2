/* Streams one project's results as Gradescope's results.json. Students read that file, so the
 * messages of hidden tests are left out unless Gradescope holds them back until publishing. */
#include "node/apps/exports/gradescope.h"

#include "node/marks/case_credit.h"
#include "node/marks/case_text.h"
#include "node/marks/cells.h"
#include "node/marks/mark.h"
#include "node/marks/plain.h"
#include "node/marks/result.h"
#include "node/marks/visibility.h"
#include "proto/base/mem.h"

#include <string.h>

static void put_plain(struct json_out *out, const char *key, const char *text)
{
    owned_mem char *plain = plain_text(text);
    json_out_key_str(out, key, plain);
}

/* Returns why there is no mark, or else the project's message; NULL if there is nothing to say. */
static const char *explain_mark(const struct summary *summary,
                                const struct summary_project *project)
{
    if (summary->withheld)
        return "no mark: " RESULT_WITHHELD;
    if (!mark_has_nota(project) && !project->is_ungraded)
        return "no mark: the tests have not ended, or the mesh failed";
    return project->message ? visibility_message(summary->grading, AUDIENCE_STUDENT, project)
                            : NULL;
}

void gradescope_begin(struct gradescope *self, const struct summary_project *project,
                      struct buf *to)
{
    struct json_out *out = &self->out;
    json_out_init(out, to);
    json_out_open_object(out);
    if (mark_is_known(project)) {
        json_out_key_real(out, "score", (double)mark_hundredths(project, self->out_of) / 100, 2);
    }
    json_out_key_real(out, "execution_time", (double)project->ms / 1e3, 3);
    owned_buf output = BUF_INIT;
    const char *message = project->adjustment ? NULL : explain_mark(self->scores->summary, project);
    result_put_points(project, &output);
    result_put_changes(project, self->out_of, "", message ? "\n" : "", &output);
    buf_puts(&output, message ? message : "");
    if (output.len > 0)
        put_plain(out, "output", buf_str(&output));
    /* Messages quote the output of students, which must not be read as markup. */
    json_out_key_str(out, "output_format", "text");
    json_out_key_str(out, "test_output_format", "text");
    json_out_key_str(out, "test_name_format", "text");
    json_out_key_array(out, "tests");
}

void gradescope_end(struct gradescope *self)
{
    if (self->lacks_details) { /* the total is `score`, so a test without points changes nothing */
        json_out_open_object(&self->out);
        json_out_key_str(&self->out, "name", "Note");
        json_out_key_str(&self->out, "output", RESULT_NO_DETAILS);
        json_out_close_object(&self->out);
    }
    json_out_close_array(&self->out);
    json_out_close_object(&self->out);
    buf_putc(self->out.to, '\n');
}

static void begin(void *state, const struct summary_module *module)
{
    (void)state;
    (void)module;
}

static void end(void *state, const struct summary_module *module, bool is_complete)
{
    (void)module;
    ((struct gradescope *)state)->lacks_details |= !is_complete;
}

static void put_score(struct gradescope *self, const char *key, const struct summary_module *module,
                      int64_t points)
{
    double mark = (double)scores_to_mark(self->scores, module, points) / 1e5;
    json_out_key_real(&self->out, key, mark / self->scores->summary->scale * self->out_of / 100, 5);
}

static void put_output(struct json_out *out, const json_t *test, bool is_skip)
{
    const char *message = case_text_is_in_output(test) ? "" : json_in_str(test, "message", "");
    const char *details = is_skip ? message : json_in_str(test, "longrepr", message);
    owned_mem char *printed = case_text_output(test, CASE_TEXT_MAX);
    owned_mem char *output =
        mem_printf("%s%s%s%s%s", printed, *printed && (is_skip || *details) ? "\n" : "",
                   is_skip ? RESULT_SKIPPED : "", is_skip && *details ? ": " : "", details);
    if (*output)
        put_plain(out, "output", output);
}

/* A hidden test has its name and no messages. Hiding the name is left to Gradescope. */
static void put_test(void *state, const struct summary_module *module, const json_t *test)
{
    static const char *const visibilities[VISIBILITIES] = {[VISIBILITY_ALL] = "visible",
                                                           [VISIBILITY_NAME] = "visible",
                                                           [VISIBILITY_PUBLISHED] =
                                                               "after_published",
                                                           [VISIBILITY_COUNT] = "hidden"};
    struct gradescope *self = state;
    struct json_out *out = &self->out;
    const char *id = json_in_str(test, "test", module->path);
    char letter = cell_letter(json_in_str(test, "outcome", "error"));
    const struct summary *summary = self->scores->summary;
    const struct summary_project *project = &summary->projects[module->p];
    const struct credit reported = case_credit_read(test);
    bool is_skip = result_is_lost_skip(self->scores, module, id, &reported, letter);
    if (cell_is_skip(letter) && !is_skip)
        return;
    struct score score = scores_of(self->scores, module, id, &reported, letter);
    enum visibility visibility = visibility_over_time(
        summary->grading, module->path, visibility_id_of(test, module->path), reported.visibility);
    bool has_messages = visibility == VISIBILITY_ALL || visibility == VISIBILITY_PUBLISHED;
    owned_json *shown = visibility_record(test, has_messages ? VISIBILITY_ALL : VISIBILITY_NAME);
    json_out_open_object(out);
    put_plain(out, "name", json_in_str(test, "title", visibility_plain_id(id)));
    if (json_in_str(test, "number", NULL))
        put_plain(out, "number", json_in_str(test, "number", NULL));
    /* Without a mark, Gradescope would add the scores up to one. */
    if (project->has_nota && !mark_is_incomplete(project)) {
        put_score(self, "score", module, score.earned);
        put_score(self, "max_score", module, score.points);
    }
    json_out_key_str(out, "status", is_skip || cell_is_bad(letter) ? "failed" : "passed");
    put_output(out, shown, is_skip);
    json_out_key_str(out, "visibility", visibilities[visibility]);
    json_out_close_object(out);
}

const struct report_writer gradescope_writer = {.begin = begin, .test = put_test, .end = end};
