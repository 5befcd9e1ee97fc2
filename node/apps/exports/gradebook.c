/* Writes new CSV tables with a row for each project. To fill in an existing table, see
 * worksheet.c. */
#include "node/apps/exports/gradebook.h"

#include "node/apps/exports/brief.h"
#include "node/apps/exports/csv.h"
#include "node/marks/mark.h"
#include "node/marks/result.h"
#include "node/marks/student.h"
#include "proto/base/str.h"

#include <stdio.h>
#include <string.h>

void gradebook_set_time(struct gradebook *self, uint64_t wall_ms)
{
    memcpy(strrchr(clock_format(wall_ms, self->exported_at), '.'), "Z", 2);
}

int gradebook_check_gaps(struct gaps gaps, bool is_forced, struct err *err)
{
    if (is_forced || !gaps.has[GAP_STALE])
        return 0;
    return err_refuse(err, ERR_CONFLICT, "stale-marks",
                      "this node could not compare its data with the other nodes, so its marks "
                      "may be outdated");
}

static void put_mark(const struct gradebook *self, struct csv *csv, size_t p)
{
    owned_buf mark = BUF_INIT;
    mark_put(&self->summary->projects[p], self->out_of, '.', &mark);
    csv_plain(csv, buf_str(&mark));
}

static const char *outcome_of(const struct summary_project *project)
{
    const char *outcome = outcome_name(project->outcome);
    return outcome ? outcome : summary_phase_name(project->phase);
}

/* Returns the project's message, else the first message of its modules, else "". */
static const char *message_of(const struct summary *summary, const struct summary_project *project)
{
    const char *message = project->message;
    for (size_t i = 0; i < project->module_count && !message; i++) {
        const struct doc_rec *rec = summary->modules[project->first_module + i].rec;
        message = rec ? rec->message : NULL;
    }
    return message ? message : "";
}

static bool is_cloned(const struct summary_project *project)
{
    return project->source && str_starts_with(project->source, "https://");
}

/* Says whether a repository got another name, as the forks "lab" and "lab-2" do. Only the URLs then
 * tell whose the rows are. In an assignment, the rows have the students' names. */
static bool has_renamed_repository(const struct summary *summary)
{
    for (size_t p = 0; p < summary->project_count; p++) {
        const struct summary_project *project = &summary->projects[p];
        if (is_cloned(project) && !project->standing.is_set &&
            !strstr(project->source, project->name))
            return true;
    }
    return false;
}

/* Writes the message cell. It first explains a mark that is missing, changed or above the
 * maximum. */
static void put_message(const struct gradebook *self, struct csv *csv,
                        const struct summary_project *project, bool has_urls)
{
    owned_buf text = BUF_INIT;
    const char *message = message_of(self->summary, project);
    if (self->summary->withheld && !project->adjustment) {
        buf_printf(&text, "no mark: %s", self->summary->withheld);
    } else if (result_is_over(project)) {
        buf_puts(&text, "the mark includes extra credit; ");
        result_put_cap(self->out_of, &text);
    }
    result_put_changes(project, self->out_of, text.len > 0 ? "; " : "", "", &text);
    if (project->is_outdated) {
        buf_puts(&text, "; ");
        mark_put_change(project, self->out_of, &text);
    }
    buf_printf(&text, "%s%s", text.len > 0 && *message ? "; " : "", message);
    if (self->matrix && self->matrix->lacks_details[project - self->summary->projects])
        buf_printf(&text, "%s" RESULT_NO_DETAILS, text.len > 0 ? "; " : "");
    if (has_urls && is_cloned(project))
        buf_printf(&text, "%s%s", text.len > 0 ? "; " : "", project->source);
    csv_text(csv, buf_str(&text));
}

/* "failed", or "failed (3 of 5 points)". */
static void put_cell(const struct gradebook *self, struct csv *csv, size_t p, size_t t)
{
    const struct matrix_format_info *cell = matrix_format_info(self->matrix, p, t);
    struct score score = cell ? matrix_score(self->matrix, self->scores, cell) : (struct score){0};
    owned_buf text = BUF_INIT;
    buf_puts(&text, cell_outcome(matrix_letter(self->matrix, p, t)));
    if (score.is_partial) {
        buf_puts(&text, " (");
        score_put(score, &text);
        buf_putc(&text, ')');
    }
    csv_plain(csv, buf_str(&text));
}

void gradebook_results(const struct gradebook *self, struct buf *to)
{
    static const char *const heads[] = {"project", "mark",    "passed",  "failed",
                                        "errors",  "skipped", "outcome", "message"};
    struct csv csv = {.to = to};
    size_t tests = self->matrix ? self->matrix->test_count : 0;
    bool has_urls = has_renamed_repository(self->summary);
    uint64_t assignment = self->summary->hand_in.assignment;
    bool is_assignment = assignment != 0 && assignment == self->summary->id;
    for (size_t i = 0; i < sizeof heads / sizeof *heads; i++)
        csv_plain(&csv, heads[i]);
    for (size_t t = 0; t < tests; t++)
        csv_text(&csv, self->matrix->tests[t]);
    if (is_assignment)
        csv_plain(&csv, "late_days");
    csv_end_row(&csv);
    for (size_t p = 0; p < self->summary->project_count; p++) {
        const struct summary_project *project = &self->summary->projects[p];
        csv_text(&csv, project->name);
        put_mark(self, &csv, p);
        csv_count(&csv, summary_good(&project->tally));
        csv_count(&csv, project->tally.failed);
        csv_count(&csv, project->tally.errors);
        csv_count(&csv, project->tally.skipped);
        csv_plain(&csv, outcome_of(project));
        put_message(self, &csv, project, has_urls);
        for (size_t t = 0; t < tests; t++)
            put_cell(self, &csv, p, t);
        if (is_assignment)
            csv_count(&csv, project->standing.late_days);
        csv_end_row(&csv);
    }
}

void gradebook_moodle(const struct gradebook *self, struct buf *to)
{
    struct csv csv = {.to = to};
    const struct brief_spec spec = {
        .matrix = self->matrix, .scores = self->scores, .out_of = self->out_of, .is_html = true};
    csv_plain(&csv, "Identifier");
    csv_plain(&csv, "Grade");
    csv_plain(&csv, "Last modified (grade)");
    csv_plain(&csv, "Feedback comments");
    csv_end_row(&csv);
    for (size_t p = 0; p < self->summary->project_count; p++) {
        struct student student;
        char id[STUDENT_TEXT + 16];
        owned_buf brief = BUF_INIT;
        owned_buf mark = BUF_INIT;
        student_read(&self->summary->projects[p], &student);
        bool is_known = student.platform == PLATFORM_MOODLE && student.id[0];
        snprintf(id, sizeof id, "%s%s", is_known ? "Participant " : "",
                 is_known ? student.id : student.name);
        brief_put(&spec, p, &brief);
        result_put_capped(&self->summary->projects[p], self->out_of, '.', &mark);
        csv_text(&csv, id);
        csv_plain(&csv, buf_str(&mark));
        csv_plain(&csv, mark_is_known(&self->summary->projects[p]) ? self->exported_at : "-");
        csv_text(&csv, buf_str(&brief));
        csv_end_row(&csv);
    }
}

/* Writes the five columns that Canvas requires before the marks. */
static void put_student(struct csv *csv, const char *name, const char *id)
{
    csv_text(csv, name);
    csv_text(csv, id);
    csv_plain(csv, ""); /* SIS User ID */
    csv_plain(csv, ""); /* SIS Login ID */
    csv_plain(csv, ""); /* Section */
}

void gradebook_canvas(const struct gradebook *self, struct buf *to)
{
    struct csv csv = {.to = to};
    owned_buf out_of = BUF_INIT;
    csv_plain(&csv, "Student");
    csv_plain(&csv, "ID");
    csv_plain(&csv, "SIS User ID");
    csv_plain(&csv, "SIS Login ID");
    csv_plain(&csv, "Section");
    csv_text(&csv, self->column ? self->column : self->summary->name);
    csv_end_row(&csv);
    put_student(&csv, "    Points Possible", "");
    mark_put_whole(self->out_of, '.', &out_of);
    csv_plain(&csv, buf_str(&out_of));
    csv_end_row(&csv);
    for (size_t p = 0; p < self->summary->project_count; p++) {
        struct student student;
        if (!mark_is_known(&self->summary->projects[p]))
            continue;
        student_read(&self->summary->projects[p], &student);
        put_student(&csv, student.name, student.platform == PLATFORM_CANVAS ? student.id : "");
        put_mark(self, &csv, p);
        csv_end_row(&csv);
    }
}
