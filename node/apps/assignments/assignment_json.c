/* The JSON of assignments. Staff and students get attempts from the same function, which omits the
 * marks for a student while the assignment has hidden tests and is not published. */
#include "node/apps/assignments/assignment_json.h"

#include "node/apps/assignments/no_mark_text.h"
#include "node/apps/assignments/standing.h"
#include "node/marks/result.h"
#include "node/report/document.h"
#include "node/score/attention.h"

static void put_id(struct json_out *out, const char *key, uint64_t id)
{
    char text[ID_EVAL_TEXT];
    json_out_key_str(out, key, id ? id_eval_format(id, text) : NULL);
}

/* ---- attempts -------------------------------------------------------------------------------- */

static bool hides_marks(const struct ledger *ledger, const struct ledger_row *row)
{
    return row->has_hidden && !ledger->assignment->settings.is_published;
}

/* `is_hidden` omits the marks, and also which attempt is the best, since that would reveal
 * results. */
static void put_attempt(const struct ledger *ledger, const struct ledger_row *row,
                        const struct ledger_attempt *attempt, bool is_hidden, struct json_out *out)
{
    static const char *const states[MARKING_STATES] = {
        [MARKING_MARKED] = "marked",     [MARKING_UNMARKED] = "unmarked",
        [MARKING_NO_FILES] = "no-files", [MARKING_RUNNING] = "running",
        [MARKING_FAULT] = "fault",       [MARKING_NOT_CLONED] = "not-cloned",
        [MARKING_STALLED] = "stalled"};
    const struct marking *files = attempt->files;
    const struct doc_standing mark = standing_of_attempt(attempt, ledger->withheld);
    bool shows_mark = mark.has_nota && !is_hidden;
    bool is_withheld = attempt->state == MARKING_MARKED && ledger->withheld;
    char hash[HASH_HEX];
    json_out_key_uint(out, "number", attempt->number);
    put_id(out, "evaluation", ledger_evaluation(attempt));
    document_put_time(out, "received_at", files->hand_in.at_ms);
    json_out_key_str(out, "hash",
                     doc_hash_is_set(&files->tree) ? hash_hex(&files->tree, hash) : NULL);
    json_out_key_bool(out, "by_staff", files->hand_in.by_staff);
    json_out_key_str(out, "status", states[is_withheld ? MARKING_UNMARKED : attempt->state]);
    json_out_key_str(out, "message",
                     is_withheld ? "No mark yet: " RESULT_WITHHELD "."
                                 : no_mark_text_of_attempt(attempt));
    json_out_key_bool(out, "permitted", attempt->is_permitted);
    json_out_key_bool(out, "discarded", attempt->is_discarded);
    json_out_key(out, "counts");
    if (is_hidden && attempt->is_permitted && ledger->assignment->settings.counts_best)
        json_out_null(out);
    else
        json_out_bool(out, attempt == row->counted);
    json_out_key_uint(out, "late_days", attempt->late_days);
    document_put_mark(out, "tests_mark", shows_mark, mark.nota_e5 + mark.deducted_e5);
    document_put_mark(out, "mark", shows_mark, mark.nota_e5);
    if (ledger->weight.all_e5 > 0)
        json_out_key_bool(out, "tests_only", true);
}

static void put_for_staff(const struct ledger *ledger, const struct ledger_row *row,
                          const struct ledger_attempt *attempt, struct json_out *out)
{
    json_out_open_object(out);
    put_attempt(ledger, row, attempt, false, out);
    put_id(out, "previous_evaluation", attempt->previous ? attempt->previous->id : 0);
    json_out_close_object(out);
}

void assignment_json_receipt(const struct ledger *ledger, const struct ledger_row *row,
                             const struct ledger_attempt *attempt, struct json_out *out)
{
    const struct ledger_row shown = ledger_student_row(ledger, row);
    put_attempt(ledger, &shown, attempt, hides_marks(ledger, row), out);
}

/* ---- for the staff --------------------------------------------------------------------------- */

/* Counts the students who have handed in, and will get no mark unless the staff act. */
static size_t count_unmarked(const struct assignment_shown *self)
{
    size_t count = 0;
    for (size_t i = 0; i < self->ledger->assignment->student_count; i++)
        count += standing_lacks_mark(&self->ledger->rows[i], self->review);
    return count;
}

void assignment_json_head(const struct assignment_shown *self, struct json_out *out)
{
    const struct assignment *assignment = self->ledger->assignment;
    struct criteria criteria;
    put_id(out, "id", assignment->id);
    settings_put(&assignment->settings, &assignment->settings.deadline, out);
    json_out_key_str(out, "closes", assignment->settings.closes.text);
    json_out_key_bool(out, "is_open", assignment_admit(assignment, NULL, self->now_ms, NULL) == 0);
    json_out_key_uint(out, "open_extensions", assignment_open_extensions(assignment, self->now_ms));
    json_out_key_uint(out, "attempt_rules", assignment->settings.has_new_rules ? 2 : 1);
    json_out_key_bool(out, "groups", assignment->settings.has_groups);
    json_out_key_uint(out, "scale", assignment->tests.scale);
    if (criteria_find(&criteria, self->review))
        criteria_put(&criteria, true, out);
    document_put_time(out, "created_at", assignment->created_ms);
    json_out_key_str(out, "owner", assignment->owner);
    json_out_key_object(out, "tests");
    put_id(out, "evaluation", assignment->tests.id);
    json_out_key_str(out, "status", summary_status_name(self->tests_status));
    document_put_time(out, "changed_at", assignment->tests.changed_ms);
    put_id(out, "previous", assignment->tests.previous);
    json_out_key_bool(out, "solution", assignment->tests.has_solution);
    json_out_key_uint(out, "marking_rules", assignment->tests.marking_rules);
    json_out_close_object(out);
    json_out_key_uint(out, "student_count", assignment->student_count);
    json_out_key_uint(out, "handed_in", self->ledger->handed_in);
    json_out_key_uint(out, "pending", self->ledger->pending);
    json_out_key_uint(out, "stalled", self->ledger->stalled);
    attention_put((struct attention){.is_withheld = self->ledger->withheld != NULL,
                                     .is_provisional = self->ledger->provisional > 0,
                                     .unmarked = count_unmarked(self)},
                  out);
}

static void put_members(const struct assignee *student, struct json_out *out)
{
    json_out_key_array(out, "members");
    for (size_t i = 0; i < student->member_count; i++) {
        json_out_open_object(out);
        json_out_key_str(out, "name", student->members[i].name);
        json_out_key_str(out, "email", student->members[i].email);
        json_out_key_str(out, "number", student->members[i].number);
        json_out_close_object(out);
    }
    json_out_close_array(out);
}

static void put_student(const struct assignment_shown *self, const struct ledger_row *row,
                        struct json_out *out)
{
    const struct ledger *ledger = self->ledger;
    const struct ledger_attempt *counted = row->counted;
    owned_standing standing;
    standing_init(&standing, ledger, row, self->review);
    put_id(out, "id", row->student->id);
    json_out_key_str(out, "name", row->student->name);
    json_out_key_str(out, "label", row->student->label);
    json_out_key_str(out, "project", row->student->project);
    put_members(row->student, out);
    json_out_key_str(out, "deadline", row->student->extension.text);
    json_out_key_uint(out, "attempts", row->permitted);
    json_out_key(out, "counted");
    if (counted)
        put_for_staff(self->ledger, row, counted, out);
    else
        json_out_null(out);
    json_out_key_bool(out, "adjusted", standing.is_adjusted);
    if (standing.is_adjusted)
        adjustment_put(&standing.adjustment, standing.warns[STANDING_OUTDATED], false, out);
    else
        document_put_mark(out, "mark", standing.has_mark, standing.mark_e5);
    const struct summary_project project = standing_as_project(&standing);
    if (project.criteria)
        points_put(&project, false, out);
    standing_put_attention(&standing, out);
    document_put_mark(out, "previous_mark", standing.has_previous, standing.previous_e5);
}

static void warn_of_incomplete(const struct assignment_shown *self, struct opt_list *warnings)
{
    const struct ledger *ledger = self->ledger;
    owned_buf text = BUF_INIT;
    size_t count = 0;
    for (size_t i = 0; ledger->weight.all_e5 > 0 && i < ledger->assignment->student_count; i++) {
        owned_standing standing;
        standing_init(&standing, ledger, &ledger->rows[i], self->review);
        count += standing.is_incomplete;
    }
    points_put_incomplete(count, &text);
    if (count > 0)
        opt_list_add(warnings, text.data);
}

void assignment_json_students(const struct assignment_shown *self, const char *of_tests,
                              const struct ledger_row *only, struct json_out *out)
{
    const struct ledger *ledger = self->ledger;
    struct opt_list warnings = {0};
    no_mark_text_of_node(ledger, self->causes, &warnings);
    if (of_tests)
        opt_list_add(&warnings, of_tests);
    no_mark_text_of_class(ledger, &warnings);
    warn_of_incomplete(self, &warnings);
    json_out_key_array(out, "warnings");
    for (size_t i = 0; i < warnings.count; i++)
        json_out_str(out, warnings.items[i]);
    for (size_t i = 0; i < json_array_size(ledger->assignment->tests.warnings); i++)
        json_out_value(out, json_array_get(ledger->assignment->tests.warnings, i));
    json_out_close_array(out);
    opt_list_fini(&warnings);
    json_out_key_array(out, "students");
    for (size_t i = 0; i < ledger->assignment->student_count; i++) {
        if (only && only != &ledger->rows[i])
            continue;
        json_out_open_object(out);
        put_student(self, &ledger->rows[i], out);
        if (only) {
            json_out_key_array(out, "history");
            for (size_t a = 0; a < only->attempt_count; a++)
                put_for_staff(ledger, only, &only->attempts[a], out);
            json_out_close_array(out);
        }
        json_out_close_object(out);
    }
    json_out_close_array(out);
}

/* ---- for a student --------------------------------------------------------------------------- */

void assignment_json_page(const struct assignment_shown *self, const struct ledger_row *row,
                          uint64_t now_ms, struct json_out *out)
{
    const struct ledger *ledger = self->ledger;
    const struct settings *settings = &ledger->assignment->settings;
    owned_standing standing = {0};
    const struct ledger_row shown = ledger_student_row(ledger, row);
    if (!hides_marks(ledger, row))
        standing_init(&standing, ledger, &shown, settings->is_published ? self->review : NULL);
    const struct summary_project project = standing_as_project(&standing);
    settings_put(settings, assignment_deadline(ledger->assignment, row->student), out);
    json_out_key_str(out, "closes", assignment_closes(ledger->assignment, row->student)->text);
    json_out_key_uint(out, "scale", ledger->assignment->tests.scale);
    json_out_key_str(out, "student", row->student->name);
    json_out_key_str(out, "project", row->student->project);
    json_out_key(out, "attempts_left");
    if (settings->attempts > 0)
        json_out_uint(out, settings->attempts - row->used);
    else
        json_out_null(out);
    json_out_key_bool(out, "is_open", ledger_admit(ledger, row, now_ms, NULL) == 0);
    document_put_time(out, "now", now_ms);
    json_out_key_bool(out, "marks_hidden", hides_marks(ledger, row));
    document_put_mark(out, "mark", standing.has_mark, standing.mark_e5);
    document_put_mark(out, "tests_mark", standing.automatic.has_nota, standing.tests_e5);
    json_out_key_bool(out, "adjusted", standing.is_adjusted);
    json_out_key_str(out, "comment", standing.adjustment.comment);
    result_put_reasons(&project, out);
    if (project.criteria)
        points_put(&project, true, out);
    else if (ledger->weight.all_e5 > 0)
        json_out_key_bool(out, "tests_only", true);
    document_put_gaps(out, gaps_of_assignment(self->causes, ledger->assignment->id,
                                              ledger->assignment->created_ms));
    json_out_key_array(out, "history");
    for (size_t a = 0; a < row->attempt_count; a++) {
        json_out_open_object(out);
        assignment_json_receipt(ledger, row, &row->attempts[a], out);
        json_out_close_object(out);
    }
    json_out_close_array(out);
}
