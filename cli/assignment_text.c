/* The summaries and tables that `testmesh assignment` prints. In the JSON of a student, "counted"
 * is the attempt that makes the mark. The limits below cut long texts from the node. */
#include "cli/assignment_text.h"

#include "cli/datetime.h"
#include "cli/points.h"
#include "cli/student.h"
#include "cli/tabular.h"
#include "cli/text.h"
#include "proto/base/mem.h"

#include <inttypes.h>
#include <string.h>
#include <strings.h>

#define FIELD_SHOWN 500  /* bytes */
#define LINE_SHOWN  4000 /* bytes */
#define NAME_WIDTH  32   /* columns */

static void put_field(const json_t *object, const char *key, struct buf *out)
{
    text_safe(json_in_str(object, key, ""), FIELD_SHOWN, out);
}

static void put_cell(const json_t *object, const char *key, size_t width, struct buf *out)
{
    owned_buf safe = BUF_INIT;
    put_field(object, key, &safe);
    text_cell(buf_str(&safe), width, true, out);
    buf_puts(out, "  ");
}

static void put_time(const json_t *assignment, const json_t *object, const char *key,
                     struct buf *out)
{
    const char *timestamp = json_in_str(object, key, NULL);
    if (timestamp != NULL)
        datetime_put(timestamp, json_in_str(assignment, "time_zone", NULL), out);
    else
        buf_puts(out, "none");
}

static void put_mark(const json_t *object, const char *key, struct buf *out)
{
    const json_t *mark = json_object_get(object, key);
    if (json_is_number(mark))
        text_mark(json_number_value(mark), out);
    else
        buf_putc(out, '-');
}

static const char *publication_state(const json_t *assignment)
{
    return json_in_bool(assignment, "published", false) ? "published" : "not published";
}

void assignment_put_list(const json_t *items, size_t width, struct buf *out)
{
    static const struct tabular_column columns[] = {
        {.title = "id", .min_width = 16},
        {.title = "deadline", .min_width = 25},
        {.title = "handed in", .kind = TABULAR_NUMBER},
        {.title = "marks", .min_width = 13},
        {.title = "name", .kind = TABULAR_NOTE},
    };
    owned_tabular table = {.columns = columns, .column_count = countof(columns)};
    for (size_t i = 0; i < json_array_size(items); i++) {
        const json_t *item = json_array_get(items, i);
        owned_buf deadline = BUF_INIT;
        put_time(item, item, "deadline", &deadline);
        tabular_add(&table, TEXT_PLAIN, "%s", json_in_str(item, "id", ""));
        tabular_add(&table, TEXT_PLAIN, "%s", buf_str(&deadline));
        tabular_add(&table, TEXT_PLAIN, "%" PRId64 "/%-4" PRId64, json_in_int(item, "handed_in", 0),
                    json_in_int(item, "student_count", 0));
        const char *attention = json_in_str(item, "attention", NULL);
        if (attention != NULL && width > 0) /* scripts get the released columns */
            tabular_add(&table, TEXT_ODD, "%s, %s", attention, publication_state(item));
        else
            tabular_add(&table, TEXT_PLAIN, "%s", publication_state(item));
        tabular_add(&table, TEXT_PLAIN, "%s", json_in_str(item, "name", ""));
    }
    tabular_put(&table, width, false, out);
}

static void put_hand_in_state(const json_t *assignment, struct buf *out)
{
    bool is_open = json_in_bool(assignment, "is_open", false);
    int64_t extensions = json_in_int(assignment, "open_extensions", 0);
    buf_printf(out, "\n  hand-ins   %s", is_open ? "open" : "closed");
    if (json_in_str(assignment, "closes", NULL) != NULL) {
        buf_puts(out, "; closing time ");
        put_time(assignment, assignment, "closes", out);
    }
    if (extensions > 0)
        buf_printf(out, "; extensions that still run: %" PRId64, extensions);
}

static void put_rules(const json_t *assignment, struct buf *out)
{
    const json_t *late = json_object_get(assignment, "late");
    int64_t attempts = json_in_int(assignment, "attempts", 0);
    buf_puts(out, "  deadline   ");
    put_time(assignment, assignment, "deadline", out);
    if (json_in_str(assignment, "deadline", NULL) != NULL && json_is_number(late))
        buf_printf(out, "; each day after it costs %g %% of the scale", json_number_value(late));
    else if (json_in_str(assignment, "deadline", NULL) != NULL)
        buf_puts(out, "; later hand-ins are refused");
    put_hand_in_state(assignment, out);
    if (attempts > 0)
        buf_printf(out, "\n  attempts   %" PRId64 "; the ", attempts);
    else
        buf_puts(out, "\n  attempts   unlimited; the ");
    put_field(assignment, "counts", out);
    buf_printf(out, " one counts%s\n",
               json_in_int(assignment, "attempt_rules", 0) == 1 ? "; attempt rules 1" : "");
}

static void put_lines(const json_t *texts, const char *prefix, struct buf *out)
{
    for (size_t i = 0; i < json_array_size(texts); i++) {
        const char *text = json_string_value(json_array_get(texts, i));
        buf_puts(out, prefix);
        text_safe(text != NULL ? text : "", LINE_SHOWN, out);
        buf_putc(out, '\n');
    }
}

void assignment_put_head(const json_t *assignment, struct buf *out)
{
    int64_t pending = json_in_int(assignment, "pending", 0);
    buf_puts(out, "assignment ");
    put_field(assignment, "id", out);
    buf_puts(out, ": ");
    put_field(assignment, "name", out);
    buf_putc(out, '\n');
    if (json_in_str(assignment, "attention", NULL) != NULL) {
        buf_puts(out, "  attention  ");
        put_field(assignment, "attention", out);
        buf_putc(out, '\n');
    }
    put_rules(assignment, out);
    buf_printf(out, "  marks      out of %g; %s\n  handed in  %" PRId64 " of %" PRId64 " %s",
               json_in_real(assignment, "scale", 0), publication_state(assignment),
               json_in_int(assignment, "handed_in", 0), json_in_int(assignment, "student_count", 0),
               json_in_bool(assignment, "groups", false) ? "groups" : "students");
    if (pending > 0)
        buf_printf(out, "; attempts that wait for a mark: %" PRId64, pending);
    buf_putc(out, '\n');
    if (points_have_criteria(assignment)) {
        buf_puts(out, "  criteria   ");
        points_put_criteria(assignment, out);
        buf_putc(out, '\n');
    }
    assignment_put_warnings(assignment, out);
}

void assignment_put_warnings(const json_t *response, struct buf *out)
{
    put_lines(json_object_get(response, "warnings"), "warning: ", out);
}

/* Appends the remarks for a student's row, such as lateness or an adjusted mark. Each begins with
 * "; ". */
static void put_remarks(const json_t *assignment, const json_t *student, struct buf *out)
{
    const json_t *counted = json_object_get(student, "counted");
    const json_t *attention = json_object_get(student, "attention");
    int64_t late_days = json_in_int(counted, "late_days", 0);
    bool is_adjusted = json_in_bool(student, "adjusted", false);
    if (strcmp(json_in_str(counted, "status", "marked"), "marked") != 0) {
        buf_puts(out, "; ");
        put_field(counted, "status", out);
    }
    if (late_days > 0)
        buf_printf(out, "; %" PRId64 " day%s late", late_days, late_days == 1 ? "" : "s");
    if (points_have_criteria(student)) {
        buf_puts(out, is_adjusted ? "; adjusted from " : "; ");
        points_put_brief(student, out);
    } else if (is_adjusted && json_is_number(json_object_get(counted, "mark"))) {
        buf_puts(out, "; adjusted from ");
        put_mark(counted, "mark", out);
    } else if (is_adjusted) {
        buf_puts(out, "; set by hand");
    }
    if (json_in_str(student, "deadline", NULL) != NULL) {
        buf_puts(out, "; extended to ");
        put_time(assignment, student, "deadline", out);
    }
    for (size_t i = 0; i < json_array_size(attention); i++) {
        buf_puts(out, i == 0 ? "; attention: " : " ");
        put_field(json_array_get(attention, i), "message", out);
    }
}

void assignment_put_students(const json_t *assignment, size_t width, struct buf *out)
{
    static const struct tabular_column columns[] = {
        {.title = "student", .kind = TABULAR_NAME, .min_width = NAME_WIDTH},
        {.title = "attempts", .kind = TABULAR_NUMBER},
        {.title = "mark", .kind = TABULAR_NUMBER, .min_width = 7},
        {.title = "", .kind = TABULAR_NOTE},
    };
    const json_t *students = json_object_get(assignment, "students");
    owned_tabular table = {.columns = columns, .column_count = countof(columns)};
    for (size_t i = 0; i < json_array_size(students); i++) {
        const json_t *student = json_array_get(students, i);
        owned_buf remarks = BUF_INIT;
        owned_buf mark = BUF_INIT;
        put_remarks(assignment, student, &remarks);
        tabular_add(&table, TEXT_PLAIN, "%s", student_label(student));
        tabular_add(&table, TEXT_PLAIN, "%" PRId64, json_in_int(student, "attempts", 0));
        points_put_mark(student, &mark);
        tabular_add(&table, TEXT_PLAIN, "%s", buf_str(&mark));
        tabular_add(&table, TEXT_PLAIN, "%s", remarks.len > 0 ? remarks.data + strlen("; ") : "");
    }
    tabular_put(&table, width, false, out);
}

static const char *describe_counting(const json_t *attempt)
{
    if (json_in_bool(attempt, "discarded", false))
        return "discarded";
    if (!json_in_bool(attempt, "permitted", true))
        return "not permitted";
    return json_in_bool(attempt, "counts", false) ? "counts" : "does not count";
}

void assignment_put_attempts(const json_t *assignment, size_t width, struct buf *out)
{
    bool has_criteria = points_have_criteria(assignment);
    const struct tabular_column columns[] = {
        {.title = "attempt", .kind = TABULAR_NUMBER},
        {.title = "received"},
        {.title = "evaluation"},
        {.title = has_criteria ? POINTS_TESTS_MARK : "mark", .kind = TABULAR_NUMBER},
        {.title = "", .kind = TABULAR_NOTE},
    };
    const json_t *student = json_array_get(json_object_get(assignment, "students"), 0);
    const json_t *history = json_object_get(student, "history");
    owned_tabular table = {.columns = columns, .column_count = countof(columns)};
    for (size_t i = 0; i < json_array_size(history); i++) {
        const json_t *attempt = json_array_get(history, i);
        owned_buf received = BUF_INIT;
        owned_buf mark = BUF_INIT;
        put_time(assignment, attempt, "received_at", &received);
        if (json_is_number(json_object_get(attempt, "mark")))
            put_mark(attempt, "mark", &mark);
        else
            put_field(attempt, "status", &mark);
        tabular_add(&table, TEXT_PLAIN, "%" PRId64, json_in_int(attempt, "number", 0));
        tabular_add(&table, TEXT_PLAIN, "%s", buf_str(&received));
        tabular_add(&table, TEXT_PLAIN, "%s", json_in_str(attempt, "evaluation", ""));
        tabular_add(&table, TEXT_PLAIN, "%s", buf_str(&mark));
        tabular_add(&table, TEXT_PLAIN, "%s%s%s", describe_counting(attempt),
                    json_in_int(attempt, "late_days", 0) > 0 ? "; late" : "",
                    json_in_bool(attempt, "by_staff", false) ? "; from a download" : "");
    }
    tabular_put(&table, width, false, out);
    if (has_criteria) {
        buf_putc(out, '\n');
        points_put_student(student, student_label(student), json_in_real(assignment, "scale", 0),
                           out);
    }
}

void assignment_put_changes(const json_t *earlier, const json_t *assignment, struct buf *out)
{
    const json_t *students = json_object_get(assignment, "students");
    const json_t *old_rows = json_object_get(earlier, "students");
    owned_json *old_students = json_object();
    size_t changed = 0;
    for (size_t i = 0; i < json_array_size(old_rows); i++)
        json_object_set(old_students, json_in_str(json_array_get(old_rows, i), "id", ""),
                        json_array_get(old_rows, i));
    for (size_t i = 0; i < json_array_size(students); i++) {
        const json_t *student = json_array_get(students, i);
        owned_buf before = BUF_INIT;
        owned_buf now = BUF_INIT;
        const json_t *old = json_object_get(old_students, json_in_str(student, "id", ""));
        bool has_total = points_have_total(old) || points_have_total(student);
        points_put_mark(has_total ? old : json_object_get(old, "counted"), &before);
        points_put_mark(has_total ? student : json_object_get(student, "counted"), &now);
        if (strcmp(buf_str(&before), buf_str(&now)) == 0)
            continue;
        changed++;
        put_cell(student, json_object_get(student, "label") ? "label" : "name", NAME_WIDTH, out);
        buf_puts(out, points_have_criteria(student) && !has_total ? POINTS_TESTS_MARK " " : "");
        buf_printf(out, "%s -> %s%s\n", buf_str(&before), buf_str(&now),
                   json_in_bool(student, "adjusted", false) ? "  the adjusted mark still counts"
                   : points_are_incomplete(student)         ? "  the total is incomplete"
                                                            : "");
    }
    buf_printf(out, "%zu of %" PRId64 " marks changed\n", changed,
               json_in_int(assignment, "handed_in", 0));
}
