#include "node/marks/points.h"

#include "node/marks/mark.h"
#include "node/marks/plain.h"
#include "node/marks/review.h"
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
                           .by = str_dup_or_null(json_in_str(value, "by", NULL))};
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

/* ---- a project with criteria ----------------------------------------------------------------- */

static bool has_flaw(const struct summary_project *project, size_t index, enum points_flaw flaw)
{
    const struct points *points = &project->points[index];
    if (flaw == POINTS_EMPTY)
        return !points->is_given && index != project->criteria->tests;
    if (flaw == POINTS_ABOVE_MAXIMUM)
        return points->e5 > project->criteria->items[index].max_e5;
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

/* A table may repeat stored points that exceed a lowered maximum. */
static int take_number(const struct points_edit *edit, const struct criterion *criterion,
                       const json_t *value, struct points *points, struct err *err)
{
    owned_mem char *text = clean_text(value);
    uint32_t stored_e5 = points->e5;
    points->is_given = text || !(json_is_null(value) || json_is_string(value));
    points->e5 = 0;
    if (!points->is_given || criteria_read_number(value, criterion->max_e5, &points->e5) ||
        (edit->skips_unchanged && stored_e5 > 0 && points->e5 == stored_e5))
        return 0;
    return refuse(err, "the points for %s must be a number from 0 to %g%s%.40s%s", criterion->name,
                  (double)criterion->max_e5 / E5, text ? ", not \"" : "", text ? text : "",
                  text ? "\"" : "");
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
    json_out_close_object(&json);
    review_add_fact(edit->review, key, buf_str(&value), edit->now_ms, out);
}

/* A request's values for one criterion of one project. A NULL value keeps the stored one. */
struct request_values {
    const char *project;
    uint64_t attempt_ms;
    const json_t *number, *comment;
};

static int change_criterion(const struct points_edit *edit, const struct criterion *criterion,
                            struct request_values values, struct review_change *out,
                            struct err *err)
{
    const json_t *number = values.number, *comment = values.comment;
    owned_mem char *key = make_key(values.project, criterion);
    __attribute__((cleanup(points_fini))) struct points stored = read_stored(edit->review, key);
    owned_mem char *text = clean_text(comment);
    struct points changed = stored;
    if (number && take_number(edit, criterion, number, &changed, err))
        return ERR_UNPROCESSABLE;
    if (comment && !json_is_null(comment) &&
        (!json_is_string(comment) || json_string_length(comment) > REVIEW_COMMENT_MAX))
        return refuse(err, "the comment on %s must be a text of at most %d bytes", criterion->name,
                      REVIEW_COMMENT_MAX);
    changed.comment = comment ? text : stored.comment;
    bool has_new_points = number && (!edit->skips_unchanged || !stored.is_given ||
                                     !changed.is_given || changed.e5 != stored.e5);
    bool has_new_comment =
        strcmp(changed.comment ? changed.comment : "", stored.comment ? stored.comment : "") != 0;
    changed.attempt_ms = has_new_points ? values.attempt_ms : stored.attempt_ms;
    if (has_new_points || has_new_comment || !edit->skips_unchanged)
        store_points(edit, key, &changed, out);
    return 0;
}

int points_change(const struct points_edit *edit, const char *project, uint64_t attempt_ms,
                  const json_t *request, struct review_change *out, struct err *err)
{
    const struct criteria *criteria = edit->criteria;
    const json_t *numbers[CRITERIA_MAX] = {0}, *comments[CRITERIA_MAX] = {0};
    if (sort_values(criteria, request, "points", numbers, err) ||
        sort_values(criteria, request, "comments", comments, err))
        return ERR_UNPROCESSABLE;
    for (size_t i = 0; i < criteria->count; i++) {
        const struct request_values values = {project, attempt_ms, numbers[i], comments[i]};
        if ((numbers[i] || comments[i]) &&
            change_criterion(edit, &criteria->items[i], values, out, err))
            return ERR_UNPROCESSABLE;
    }
    return 0;
}
