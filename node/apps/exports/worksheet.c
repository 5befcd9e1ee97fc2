/* Matches the rows of a course platform's worksheet with projects, and fills in each matched row
 * unless it is excused, locked or to be kept. Replaced marks, unmatched students and doubts about
 * the matching go into the report. */
#include "node/apps/exports/worksheet.h"

#include "node/apps/exports/brief.h"
#include "node/marks/mark.h"
#include "node/marks/result.h"
#include "node/marks/review.h"
#include "node/score/disclaimers.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <assert.h>
#include <string.h>

#define NAMES_SHOWN 5 /* in a warning */

struct filler {
    struct sheet *sheet;
    const struct columns *columns;
    const struct worksheet_spec *spec;
    const struct summary *summary;
    struct roster roster;
    struct worksheet_report *report;
};

static void add_note(const struct filler *self, enum worksheet_kind kind, const char *text,
                     const char *cell, const char *mark)
{
    struct worksheet_report *to = self->report;
    array_append(
        to->notes, to->note_count, to->note_capacity,
        (struct worksheet_note){kind, mem_strdup(text), mem_strdup(cell), mem_strdup(mark)});
}

static void note_row(const struct filler *self, enum worksheet_kind kind, size_t row,
                     const char *cell, const char *mark)
{
    owned_buf name = BUF_INIT;
    columns_put_name(self->columns, self->sheet, row, &name);
    add_note(self, kind, buf_str(&name), cell, mark);
}

/* The name of the project tells namesakes apart. */
static void note_author(const struct filler *self, enum worksheet_kind kind,
                        const struct roster_author *author)
{
    size_t uses = 0;
    for (size_t a = 0; a < self->roster.author_count; a++)
        uses += strcmp(self->roster.authors[a].person.name, author->person.name) == 0;
    owned_mem char *both =
        mem_printf("%s (%s)", author->person.name, self->summary->projects[author->p].name);
    add_note(self, kind, uses > 1 ? both : author->person.name, "", "");
}

/* ---- cells ----------------------------------------------------------------------------------- */

/* Recognises a comment of an earlier export by its start: "13.33 of 20; 4 of 6 tests passed". */
static bool is_generated_comment(const char *comment)
{
    size_t mark = strspn(comment, "0123456789.");
    const char *rest = comment + mark;
    if (mark == 0 || strncmp(rest, " of ", 4) != 0)
        return false;
    rest += 4;
    size_t best = strspn(rest, "0123456789.");
    return best > 0 && (rest[best] == ';' || rest[best] == '\0' || rest[best] == '<');
}

static void fill_comment(const struct filler *self, size_t row, size_t p)
{
    const char *before = sheet_text(self->sheet, row, self->columns->comments);
    const struct brief_spec spec = {.matrix = self->spec->gradebook.matrix,
                                    .scores = self->spec->gradebook.scores,
                                    .out_of = self->report->out_of,
                                    .is_html = true};
    owned_buf comment = BUF_INIT;
    if (*before && !is_generated_comment(before)) {
        self->report->kept_comments++;
        return;
    }
    brief_put(&spec, p, &comment);
    if (strcmp(before, buf_str(&comment)) != 0)
        sheet_set(self->sheet, row, self->columns->comments, buf_str(&comment));
}

static bool is_same_mark(const char *a, const char *b)
{
    uint32_t left, right;
    return columns_read_mark(a, &left) && columns_read_mark(b, &right) && left == right;
}

/* Whether the row must stay as it is; notes why. */
static bool is_protected(const struct filler *self, size_t row, const char *cell, const char *mark)
{
    if (columns_is_excused(cell))
        note_row(self, WORKSHEET_EXCUSED, row, cell, mark);
    else if (columns_is_locked(self->columns, self->sheet, row))
        note_row(self, WORKSHEET_LOCKED, row, cell, mark);
    else if (!self->spec->keeps_marks || columns_is_unmarked(cell))
        return false;
    else if (!is_same_mark(cell, mark))
        note_row(self, WORKSHEET_KEPT, row, cell, mark);
    return true;
}

static void fill_row(const struct filler *self, size_t row, size_t p)
{
    const struct summary_project *project = &self->summary->projects[p];
    const char *cell = sheet_text(self->sheet, row, self->columns->mark);
    owned_buf mark = BUF_INIT;
    owned_buf uncapped = BUF_INIT;
    size_t changes = self->sheet->change_count;
    result_put_capped(project, self->report->out_of, self->columns->point, &mark);
    if (!mark_is_known(project) || is_protected(self, row, cell, buf_str(&mark)))
        return;
    if (!is_same_mark(cell, buf_str(&mark))) {
        sheet_set(self->sheet, row, self->columns->mark, buf_str(&mark));
        if (!columns_is_unmarked(cell))
            note_row(self, WORKSHEET_CHANGED, row, cell, buf_str(&mark));
    }
    if (result_is_over(project)) {
        mark_put(project, self->report->out_of, self->columns->point, &uncapped);
        note_row(self, WORKSHEET_CAPPED, row, buf_str(&mark), buf_str(&uncapped));
    }
    self->report->filled++;
    self->report->is_filled[row] = true;
    if (self->columns->comments != SHEET_NONE && self->spec->gradebook.matrix)
        fill_comment(self, row, p);
    if (self->sheet->change_count > changes && self->columns->modified != SHEET_NONE) {
        sheet_set(self->sheet, row, self->columns->modified, self->spec->gradebook.exported_at);
        self->report->dated++;
    }
}

/* ---- warnings -------------------------------------------------------------------------------- */

static void add_warning(const struct filler *self, const char *text)
{
    add_note(self, WORKSHEET_WARNING, text, "", "");
}

static void warn_of_ids(const struct filler *self)
{
    const struct roster *roster = &self->roster;
    bool has_ids = false;
    if (self->columns->platform == PLATFORM_NONE || self->columns->id == SHEET_NONE ||
        roster->by_id + roster->by_group > 0)
        return;
    for (size_t a = 0; a < roster->author_count; a++)
        has_ids |= *roster->authors[a].person.id != '\0';
    if (has_ids)
        add_warning(
            self, "no id of a submission is in the worksheet; it may belong to another assignment "
                  "or course");
    if (has_ids && roster->by_email > 0)
        add_warning(self, "students were matched by e-mail address");
    if (!has_ids && roster->by_name > 0)
        add_warning(
            self,
            "no id matched, because the submissions have none; students were matched by name");
}

/* Warns of the rows that were filled in despite their names, or else of those that were not. */
static void warn_of_names(const struct filler *self, bool are_mistaken)
{
    owned_buf text = BUF_INIT;
    size_t count = 0;
    buf_puts(&text, are_mistaken ? "these rows are not filled in, because each has one student's "
                                   "id and another's name; is the worksheet of this assignment? "
                                 : "the id matches but the name does not: ");
    for (size_t a = 0; a < self->roster.author_count; a++) {
        const struct roster_author *author = &self->roster.authors[a];
        if (!(are_mistaken ? author->is_mistaken : author->is_found) ||
            author->other_name == ROSTER_NONE || count++ >= NAMES_SHOWN)
            continue;
        buf_printf(&text, "%s%s (", count > 1 ? "; " : "", author->person.name);
        columns_put_name(self->columns, self->sheet, author->other_name, &text);
        buf_putc(&text, ')');
    }
    if (count > NAMES_SHOWN)
        buf_printf(&text, " and %zu more", count - NAMES_SHOWN);
    if (self->columns->platform == PLATFORM_CANVAS && !are_mistaken)
        buf_puts(&text, self->spec->groups ? ". Check that the groups are those of this assignment"
                                           : ". For a group assignment, add --groups FILE");
    if (count > 0)
        add_warning(self, buf_str(&text));
}

static void warn_of_maximum(const struct filler *self)
{
    owned_buf text = BUF_INIT;
    uint32_t stated = self->columns->out_of;
    bool is_guess = !self->spec->gradebook.out_of && self->columns->platform != PLATFORM_NONE;
    if (stated ? stated == self->report->out_of : !is_guess)
        return;
    buf_puts(&text, "the marks are out of ");
    mark_put_whole(self->report->out_of, '.', &text);
    buf_puts(&text, stated ? ", but the worksheet's maximum is "
                           : ", because no maximum was found in the worksheet; --out-of sets one");
    if (stated)
        mark_put_whole(stated, '.', &text);
    add_warning(self, buf_str(&text));
}

static void warn_of_odd_maximum(const struct filler *self, size_t row)
{
    const struct columns *columns = self->columns;
    owned_buf text = BUF_INIT;
    uint32_t stated;
    if (columns->maximum == SHEET_NONE ||
        (columns_read_mark(sheet_text(self->sheet, row, columns->maximum), &stated) &&
         stated == columns->out_of))
        return;
    buf_puts(&text, "the maximum in the row of ");
    columns_put_name(columns, self->sheet, row, &text);
    buf_puts(&text, " differs from the other rows, and is ignored: all marks are out of ");
    mark_put_whole(self->report->out_of, '.', &text);
    add_warning(self, buf_str(&text));
}

/* ---- the worksheet --------------------------------------------------------------------------- */

void worksheet_fill(struct sheet *sheet, const struct columns *columns,
                    const struct worksheet_spec *spec, struct worksheet_report *out)
{
    assert(!spec->groups || columns->platform == PLATFORM_CANVAS);
    const struct summary *summary = spec->gradebook.summary;
    struct filler self = {
        .sheet = sheet, .columns = columns, .spec = spec, .summary = summary, .report = out};
    *out = (struct worksheet_report){.out_of = spec->gradebook.out_of ? spec->gradebook.out_of
                                               : columns->out_of      ? columns->out_of
                                                                      : summary->scale * 100};
    out->is_filled = mem_new_array(sheet->row_count, sizeof *out->is_filled);
    roster_init(&self.roster, sheet, columns, summary, spec->groups, spec->people);
    for (enum gap gap = 0; gap < GAP_KINDS; gap++)
        if (spec->gaps.has[gap])
            add_warning(&self, gap_why(gap));
    size_t disclaimer_count;
    const struct summary_warning *disclaimers = disclaimers_find(summary, &disclaimer_count);
    for (size_t i = 0; i < disclaimer_count; i++)
        add_warning(&self, disclaimers[i].why);
    for (size_t i = 0; i < summary->warning_count; i++)
        if (review_owns_warning(summary->warnings[i].kind))
            add_warning(&self, summary->warnings[i].why);
    warn_of_ids(&self);
    warn_of_names(&self, true);
    warn_of_names(&self, false);
    warn_of_maximum(&self);
    for (size_t r = sheet->head + 1; r < sheet->row_count; r++)
        if (self.roster.project_of[r] != ROSTER_NONE)
            warn_of_odd_maximum(&self, r);
    for (size_t r = sheet->head + 1; r < sheet->row_count; r++) {
        if (self.roster.project_of[r] != ROSTER_NONE)
            fill_row(&self, r, self.roster.project_of[r]);
        else if (columns_is_student(columns, sheet, r))
            note_row(&self, WORKSHEET_NO_PROJECT, r, "", "");
    }
    for (size_t a = 0; a < self.roster.author_count; a++) {
        const struct roster_author *author = &self.roster.authors[a];
        if (!author->is_found)
            note_author(&self, WORKSHEET_NO_ROW, author);
        else if (!mark_is_known(&summary->projects[author->p]))
            note_author(&self, WORKSHEET_NO_MARK, author);
    }
    roster_fini(&self.roster);
}

void worksheet_put(struct sheet *sheet, const struct columns *columns,
                   const struct worksheet_report *report, struct buf *to)
{
    if (columns->section == SHEET_NONE) {
        sheet_write(sheet, to);
        return;
    }
    owned_mem bool *has_row = mem_dup(report->is_filled, sheet->row_count * sizeof *has_row);
    for (size_t r = sheet->head + 1; r < sheet->row_count && !columns_is_student(columns, sheet, r);
         r++)
        has_row[r] = true; /* such as "Points Possible" */
    sheet_write_part(sheet, has_row, columns->section, columns->mark, to);
}

void worksheet_report_fini(struct worksheet_report *self)
{
    for (size_t i = 0; i < self->note_count; i++) {
        free(self->notes[i].text);
        free(self->notes[i].cell);
        free(self->notes[i].mark);
    }
    free(self->notes);
    free(self->is_filled);
    *self = (struct worksheet_report){0};
}
