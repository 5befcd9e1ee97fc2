/* Reads the array "criteria", whose row "tests" has points as soon as there is an automatic
 * mark. */
#include "cli/points.h"

#include "cli/text.h"
#include "proto/base/grade.h"

#include <strings.h>

#define NAME_SHOWN 200  /* bytes */
#define TEXT_SHOWN 8000 /* bytes; more than a node allows in a comment */

/* Returns NULL after the last criterion. */
static const json_t *get_row(const json_t *object, size_t index)
{
    return json_array_get(json_object_get(object, "criteria"), index);
}

static bool has_mark(const json_t *student)
{
    return json_is_number(json_object_get(student, "mark"));
}

bool points_have_criteria(const json_t *object) { return get_row(object, 0) != NULL; }

bool points_are_ignored(const json_t *object) { return json_in_bool(object, "tests_only", false); }

bool points_have_total(const json_t *student)
{
    return points_have_criteria(student) && has_mark(student) &&
           !json_is_object(json_object_get(student, "adjustment"));
}

bool points_are_incomplete(const json_t *student)
{
    const json_t *row;
    for (size_t i = 0; (row = get_row(student, i)) != NULL; i++)
        if (strcasecmp(json_in_str(row, "name", ""), "tests") == 0)
            return !has_mark(student) && json_is_number(json_object_get(row, "points"));
    return false;
}

void points_put_mark(const json_t *student, struct buf *out)
{
    if (has_mark(student))
        text_mark(json_in_real(student, "mark", 0), out);
    else
        buf_puts(out, points_are_incomplete(student) ? "incomplete" : "-");
}

void points_put_criteria(const json_t *object, struct buf *out)
{
    const json_t *row;
    for (size_t i = 0; (row = get_row(object, i)) != NULL; i++) {
        buf_puts(out, i > 0 ? " " : "");
        text_safe(json_in_str(row, "name", ""), NAME_SHOWN, out);
        buf_printf(out, "=%.10g", json_in_real(row, "max", 0));
    }
}

static void put_row(const json_t *row, struct buf *out)
{
    double points = json_in_real(row, "points", -1);
    text_safe(json_in_str(row, "name", ""), NAME_SHOWN, out);
    buf_putc(out, ' ');
    if (points >= 0)
        grade_put_short(grade_round(grade_from_real(points)), out);
    else
        buf_putc(out, '-');
    buf_printf(out, "/%.10g", json_in_real(row, "max", 0));
}

void points_put_brief(const json_t *student, struct buf *out)
{
    for (size_t i = 0; get_row(student, i) != NULL; i++) {
        buf_puts(out, i > 0 ? ", " : "");
        put_row(get_row(student, i), out);
    }
}

void points_put_student(const json_t *student, const char *name, double scale, struct buf *out)
{
    const json_t *reasons = json_object_get(student, "mark_reasons"), *row;
    text_safe(name, NAME_SHOWN, out);
    buf_puts(out, ": ");
    if (has_mark(student)) {
        points_put_mark(student, out);
        buf_printf(out, " of %g\n", scale);
    } else {
        buf_puts(out, points_are_incomplete(student) ? "incomplete\n" : "no mark\n");
    }
    for (size_t i = 0; (row = get_row(student, i)) != NULL; i++) {
        const char *comment = json_in_str(row, "comment", "");
        buf_puts(out, "  ");
        put_row(row, out);
        buf_puts(out, *comment != '\0' ? "  " : "");
        text_safe(comment, TEXT_SHOWN, out);
        buf_putc(out, '\n');
    }
    for (size_t i = 0; i < json_array_size(reasons); i++) {
        const char *reason = json_string_value(json_array_get(reasons, i));
        buf_puts(out, "  ");
        text_safe(reason != NULL ? reason : "", TEXT_SHOWN, out);
        buf_putc(out, '\n');
    }
}
