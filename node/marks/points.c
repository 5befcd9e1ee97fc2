#include "node/marks/points.h"

#include "node/marks/mark.h"
#include "node/marks/plain.h"
#include "node/marks/review.h"
#include "node/marks/seen_cell.h"
#include "proto/base/array.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"
#include "proto/base/str.h"

#include <assert.h>
#include <inttypes.h>
#include <string.h>

#define E5 100000

/* Returns owned. */
static char *make_key(const char *project, const struct criterion *criterion)
{
    return mem_printf("points/%016" PRIx64 "/%016" PRIx64, review_project_id(project),
                      criterion->id);
}

static void points_fini(struct points *self)
{
    free(self->comment);
    free(self->by);
}

static struct points read_stored(const struct doc *review, const char *key)
{
    uint64_t at_ms;
    owned_json *value = review_read_fact(review, key, &at_ms);
    int64_t e5 = json_in_int(value, "e5", -1);
    return (struct points){.is_given = e5 >= 0,
                           .e5 = e5 >= 0 ? (uint32_t)e5 : 0,
                           .attempt_ms = (uint64_t)json_in_int(value, "attempt_ms", 0),
                           .at_ms = at_ms,
                           .comment = str_dup_or_null(json_in_str(value, "comment", NULL)),
                           .by = str_dup_or_null(json_in_str(value, "by", NULL)),
                           .sources = {(uint64_t)json_in_int(value, "source", 0),
                                       (uint64_t)json_in_int(value, "comment_source", 0)}};
}

struct points *points_find(const struct doc *review, const struct criteria *criteria,
                           const char *project)
{
    struct points *all = mem_new_array(criteria->count + 1, sizeof *all);
    for (size_t i = 0; i < criteria->count; i++) {
        owned_mem char *key = make_key(project, &criteria->items[i]);
        all[i] = read_stored(review, key);
    }
    return all;
}

void points_free(struct points *all, const struct criteria *criteria)
{
    for (size_t i = 0; all && i < criteria->count; i++)
        points_fini(&all[i]);
    free(all);
}

bool points_exist(const struct doc *review, const char *project)
{
    owned_mem char *prefix = project
                                 ? mem_printf("points/%016" PRIx64 "/", review_project_id(project))
                                 : mem_strdup("points/");
    for (const struct doc_fact *at = review ? doc_fact_after(review, prefix) : NULL;
         at && str_starts_with(at->key, prefix); at = doc_fact_after(review, at->key)) {
        __attribute__((cleanup(points_fini))) struct points points = read_stored(review, at->key);
        if (points.is_given || points.comment)
            return true;
    }
    return false;
}

/* ---- a project with criteria ----------------------------------------------------------------- */

static bool has_flaw(const struct summary_project *project, size_t index, enum points_flaw flaw)
{
    const struct points *points = &project->points[index];
    if (flaw == POINTS_EMPTY)
        return !points->is_given && index != project->criteria->tests;
    if (flaw == POINTS_ABOVE_MAXIMUM)
        return points->e5 > project->criteria->items[index].max_e5;
    if (project->files_id) /* points of earlier releases do not say which files they were for */
        return points->is_given && points->attempt_ms && points->attempt_ms != project->files_id;
    return points->is_given && project->standing.attempt > 0 &&
           points->attempt_ms != project->standing.attempt_ms;
}

bool points_have_flaw(const struct summary_project *project, enum points_flaw flaw,
                      struct buf *names)
{
    bool has_any = false;
    for (size_t i = 0; project->criteria && i < project->criteria->count; i++) {
        if (!has_flaw(project, i, flaw))
            continue;
        if (names)
            buf_printf(names, "%s%s", has_any ? ", " : "", project->criteria->items[i].name);
        has_any = true;
    }
    return has_any;
}

bool points_put_warning(const struct summary_project *project, enum points_flaw flaw,
                        struct buf *to)
{
    assert(flaw != POINTS_EMPTY);
    owned_buf names = BUF_INIT;
    if (project->adjustment || !points_have_flaw(project, flaw, &names))
        return false;
    if (flaw == POINTS_ABOVE_MAXIMUM)
        buf_printf(to, "The points for %s exceed the maximum, and still count.", names.data);
    else if (project->files_id)
        buf_printf(to,
                   "The points for %s were given for another version of this work. They still "
                   "count; give them again to confirm them.",
                   names.data);
    else
        buf_printf(to,
                   "Attempt %" PRIu32 " counts, but the points for %s were not given for it. They "
                   "still count; give them again to confirm them.",
                   project->standing.attempt, names.data);
    return true;
}

void points_put_incomplete(size_t count, struct buf *to)
{
    buf_printf(to, "%zu %s incomplete, and empty in exports: a criterion has no points yet.", count,
               count == 1 ? "student's mark is" : "students' marks are");
}

bool points_get(const struct summary_project *project, size_t index, uint64_t *out_e5)
{
    const struct criteria *criteria = project->criteria;
    assert(criteria && index < criteria->count);
    if (index != criteria->tests) {
        *out_e5 = project->points[index].e5;
        return project->points[index].is_given;
    }
    uint64_t scale_e5 = (uint64_t)project->marks.scale * E5;
    *out_e5 = (mark_tests_e5(project) * criteria->weight.tests_e5 + scale_e5 / 2) / scale_e5;
    return mark_has_nota(project);
}

void points_put(const struct summary_project *project, bool is_student, struct json_out *out)
{
    json_out_key_array(out, "criteria");
    for (size_t i = 0; i < project->criteria->count; i++) {
        const struct points *points = &project->points[i];
        char when[CLOCK_TEXT];
        uint64_t e5;
        json_out_open_object(out);
        json_out_key_str(out, "name", project->criteria->items[i].name);
        json_out_key_real(out, "max", (double)project->criteria->items[i].max_e5 / E5, 5);
        json_out_key(out, "points");
        if (points_get(project, i, &e5))
            json_out_real(out, (double)e5 / E5, 5);
        else
            json_out_null(out);
        json_out_key_str(out, "comment", points->comment);
        if (!is_student && points->at_ms > 0) {
            json_out_key_str(out, "by", points->by);
            json_out_key_str(out, "at", clock_format(points->at_ms, when));
        }
        json_out_close_object(out);
    }
    json_out_close_array(out);
}

/* ---- changing points ------------------------------------------------------------------------- */

#define refuse(err, ...) err_refuse(err, ERR_UNPROCESSABLE, "bad-points", __VA_ARGS__)

static const char *const field_keys[POINTS_FIELDS] = {"points", "comments"};

static int refuse_name(const struct criteria *criteria, const char *name, struct err *err)
{
    owned_buf names = BUF_INIT;
    for (size_t i = 0; i < criteria->count; i++)
        if (i != criteria->tests)
            buf_printf(&names, "%s%s", names.len > 0 ? ", " : "", criteria->items[i].name);
    return refuse(err, "\"%.80s\" is not a criterion that is marked by hand; those are: %s", name,
                  names.len > 0 ? names.data : "none");
}

/* Distributes the values of the request's object `field`, borrowed, by the index of their
 * criterion. */
static int sort_values(const struct criteria *criteria, const json_t *request, const char *field,
                       const json_t *values[static CRITERIA_MAX], struct err *err)
{
    json_t *object = json_object_get(request, field), *value;
    const char *name;
    if (object && !json_is_object(object))
        return refuse(err, "%s must be an object whose keys are criteria", field);
    json_object_foreach(object, name, value)
    {
        const struct criterion *criterion = criteria_named(criteria, name);
        if (!criterion || criterion == &criteria->items[criteria->tests])
            return refuse_name(criteria, name, err);
        if (values[criterion - criteria->items])
            return refuse(err, "the criterion \"%s\" is named twice", criterion->name);
        values[criterion - criteria->items] = value;
    }
    return 0;
}

/* Returns the text as the table of points has it: owned, and NULL if nothing is left. */
static char *clean_text(const json_t *value)
{
    owned_mem char *plain = plain_text(json_is_string(value) ? json_string_value(value) : "");
    const char *start = plain + strspn(plain, " \t\r\n");
    size_t len = strlen(start);
    while (len > 0 && strchr(" \t\r\n", start[len - 1]))
        len--;
    return len > 0 ? mem_strndup(start, len) : NULL;
}

static int refuse_value(const struct criterion *criterion, enum points_field field,
                        const json_t *value, struct err *err)
{
    owned_mem char *text = clean_text(value);
    if (field == POINTS_COMMENT)
        return refuse(err, "the comment on %s must be a text of at most %d bytes", criterion->name,
                      REVIEW_COMMENT_MAX);
    return refuse(err, "the points for %s must be a number from 0 to %g%s%.40s%s", criterion->name,
                  (double)criterion->max_e5 / E5, text ? ", not \"" : "", text ? text : "",
                  text ? "\"" : "");
}

/* Appends a request's value as text for seen_cell_digest(); nothing for null or "". The limits are
 * not checked yet, because a table may repeat stored points that exceed a lowered maximum. */
static int read_value(const struct criterion *criterion, enum points_field field,
                      const json_t *value, struct buf *out, struct err *err)
{
    owned_mem char *text = clean_text(value);
    uint32_t e5;
    if (!text && (json_is_null(value) || json_is_string(value)))
        return 0;
    if (field == POINTS_NUMBER && criteria_read_number(value, CRITERION_MAX_POINTS * E5, &e5))
        criteria_put_number(e5, out);
    else if (field == POINTS_COMMENT && text)
        buf_puts(out, json_string_value(value));
    else
        return refuse_value(criterion, field, value, err);
    return 0;
}

static void store_points(const struct points_edit *edit, const char *key,
                         const struct points *points, struct review_change *out)
{
    owned_buf value = BUF_INIT;
    struct json_out json;
    json_out_init(&json, &value);
    json_out_open_object(&json);
    if (points->is_given) {
        json_out_key_uint(&json, "e5", points->e5);
        json_out_key_uint(&json, "attempt_ms", points->attempt_ms);
    }
    json_out_key_str(&json, "comment", points->comment);
    json_out_key_str(&json, "by", edit->by);
    if (points->sources[POINTS_NUMBER])
        json_out_key_uint(&json, "source", points->sources[POINTS_NUMBER]);
    if (points->sources[POINTS_COMMENT])
        json_out_key_uint(&json, "comment_source", points->sources[POINTS_COMMENT]);
    json_out_close_object(&json);
    review_add_fact(edit->review, key, buf_str(&value), edit->now_ms, out);
}

/* A request for one student. The values are borrowed, and NULL where the request has none. */
struct row {
    struct points_student student;
    const json_t *sent[POINTS_FIELDS][CRITERIA_MAX], *seen[POINTS_FIELDS][CRITERIA_MAX];
    const char *seen_cell; /* of a table, in place of `seen`; or NULL */
    uint64_t source;       /* 0 without `seen_cell` */
};

static int read_row(const struct points_edit *edit, const json_t *request, struct row *row,
                    struct err *err)
{
    const json_t *seen = json_object_get(request, "seen");
    size_t known = 0;
    for (size_t f = 0; f < POINTS_FIELDS; f++) {
        if (sort_values(edit->criteria, request, field_keys[f], row->sent[f], err) ||
            sort_values(edit->criteria, seen, field_keys[f], row->seen[f], err))
            return ERR_UNPROCESSABLE;
        known += json_object_get(seen, field_keys[f]) != NULL;
    }
    if (!seen || (json_is_object(seen) && known == json_object_size(seen)))
        return 0;
    if (!edit->is_table || !json_is_string(seen))
        return refuse(err, "seen must be an object whose only fields are points and comments");
    row->source = seen_cell_table(row->seen_cell = json_string_value(seen));
    return row->source
               ? 0
               : refuse(err, "its cell \"seen\" is not as it was exported; empty it to replace "
                             "the stored values without a check");
}

/* Judges a sent value whose digest is not the stored one. A value that came from the same table is
 * no conflict. The exported value is always an unedited cell, because the table may be a
 * colleague's copy of the same file. */
static enum points_outcome judge(const struct points_edit *edit, const struct row *row,
                                 uint64_t stored_source, uint32_t stored, uint32_t seen,
                                 uint32_t sent)
{
    if (edit->is_table && sent == seen)
        return POINTS_SKIPPED;
    bool is_same_table = stored_source && stored_source == row->source;
    return stored == seen || is_same_table ? POINTS_APPLIED : POINTS_CONFLICT;
}

/* Replaces a value of `points`, if the new one is within its limit. */
static bool take_value(const struct row *row, const struct criterion *criterion,
                       enum points_field field, const json_t *value, bool is_empty,
                       struct points *points)
{
    points->sources[field] = row->source;
    if (field == POINTS_COMMENT) {
        free(points->comment);
        points->comment = clean_text(value);
        return !points->comment || strlen(points->comment) <= REVIEW_COMMENT_MAX;
    }
    points->is_given = !is_empty;
    points->attempt_ms = row->student.attempt_ms;
    return is_empty || criteria_read_number(value, criterion->max_e5, &points->e5);
}

/* Applies the row's value for one field of a criterion to `points`, and lists it if it differs.
 * Returns 1 if `points` must be stored, 0 if not, or an error. */
static int change_value(struct points_edit *edit, const struct row *row, size_t index,
                        enum points_field field, struct points *points, struct err *err)
{
    const struct criterion *criterion = &edit->criteria->items[index];
    const struct seen_place place = {edit->subject, row->student.project, criterion->id,
                                     field == POINTS_COMMENT};
    const json_t *value = row->sent[field][index], *seen_value = row->seen[field][index];
    owned_buf stored = BUF_INIT;
    owned_buf sent = BUF_INIT;
    owned_buf seen = BUF_INIT;
    if (!value)
        return 0;
    if (read_value(criterion, field, value, &sent, err) ||
        (seen_value && read_value(criterion, field, seen_value, &seen, err)))
        return ERR_UNPROCESSABLE;
    if (field == POINTS_COMMENT && points->comment)
        buf_puts(&stored, points->comment);
    else if (field == POINTS_NUMBER && points->is_given)
        criteria_put_number(points->e5, &stored);
    uint32_t stored_digest = seen_cell_digest(buf_str(&stored)),
             digest = seen_cell_digest(buf_str(&sent));
    uint32_t seen_as = row->seen_cell ? seen_cell_find(row->seen_cell, place)
                       : seen_value   ? seen_cell_digest(buf_str(&seen))
                                      : stored_digest;
    enum points_outcome outcome = edit->is_table ? POINTS_SKIPPED : POINTS_APPLIED;
    if (digest != stored_digest) {
        outcome = judge(edit, row, points->sources[field], stored_digest, seen_as, digest);
        edit->conflicts += outcome == POINTS_CONFLICT;
        array_append(edit->differences, edit->count, edit->capacity,
                     (struct points_difference){outcome, row->student, criterion, field,
                                                mem_strdup(buf_str(&stored)),
                                                mem_strdup(buf_str(&sent))});
    }
    if (outcome != POINTS_APPLIED)
        return 0;
    return take_value(row, criterion, field, value, sent.len == 0, points)
               ? 1
               : refuse_value(criterion, field, value, err);
}

static int change_criterion(struct points_edit *edit, const struct row *row, size_t index,
                            struct review_change *out, struct err *err)
{
    owned_mem char *key = make_key(row->student.project, &edit->criteria->items[index]);
    __attribute__((cleanup(points_fini))) struct points points = read_stored(edit->review, key);
    int number = change_value(edit, row, index, POINTS_NUMBER, &points, err);
    int comment =
        number < 0 ? number : change_value(edit, row, index, POINTS_COMMENT, &points, err);
    if (comment < 0)
        return comment;
    if (number || comment)
        store_points(edit, key, &points, out);
    return 0;
}

int points_change(struct points_edit *edit, struct points_student student, const json_t *request,
                  struct review_change *out, struct err *err)
{
    struct row row = {.student = student};
    if (read_row(edit, request, &row, err))
        return ERR_UNPROCESSABLE;
    for (size_t i = 0; i < edit->criteria->count; i++)
        if ((row.sent[POINTS_NUMBER][i] || row.sent[POINTS_COMMENT][i]) &&
            change_criterion(edit, &row, i, out, err))
            return ERR_UNPROCESSABLE;
    return 0;
}

void points_edit_fini(struct points_edit *self)
{
    for (size_t i = 0; i < self->count; i++) {
        free(self->differences[i].stored);
        free(self->differences[i].sent);
    }
    free(self->differences);
}

/* ---- differences ----------------------------------------------------------------------------- */

static void put_value(const char *key, enum points_field field, const char *text,
                      struct json_out *out)
{
    json_out_key(out, key);
    if (*text && field == POINTS_NUMBER)
        json_out_raw(out, text, strlen(text));
    else
        json_out_str(out, *text ? text : NULL);
}

void points_put_differences(const struct points_edit *edit, enum points_outcome outcome,
                            const char *key, struct json_out *out)
{
    json_out_key_array(out, key);
    for (size_t i = 0; i < edit->count; i++) {
        const struct points_difference *item = &edit->differences[i];
        if (item->outcome != outcome)
            continue;
        json_out_open_object(out);
        json_out_key_str(out, "project", item->student.project);
        json_out_key_str(out, "name", item->student.name);
        json_out_key_str(out, "criterion", item->criterion->name);
        json_out_key_str(out, "field", field_keys[item->field]);
        put_value("stored", item->field, item->stored, out);
        put_value("sent", item->field, item->sent, out);
        json_out_close_object(out);
    }
    json_out_close_array(out);
}

void points_put_conflict(const struct points_difference *conflict, struct buf *to)
{
    bool is_comment = conflict->field == POINTS_COMMENT;
    const char *quote = is_comment ? "\"" : "";
    buf_printf(to, "%s: somebody has %s the %s %s", conflict->student.name,
               *conflict->stored ? "changed" : "removed", is_comment ? "comment on" : "points for",
               conflict->criterion->name);
    if (*conflict->stored)
        buf_printf(to, " to %s%s%s", quote, conflict->stored, quote);
}
