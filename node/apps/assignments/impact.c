/* Compares a class before and after an edit: first the mark of each student or group, then the
 * marks of people who move between them. A "link" is the hand-in URL of one student or group. */
#include "node/apps/assignments/impact.h"

#include "node/apps/assignments/moves.h"
#include "node/apps/assignments/reasons.h"
#include "node/apps/assignments/standing.h"
#include "proto/base/array.h"
#include "proto/base/mem.h"

#include <assert.h>

bool forecast_init(struct forecast *out, const struct doc *doc, const struct edits *edits,
                   const struct marking *runs, size_t count)
{
    assert(doc);
    struct doc *edited = doc_with_facts(doc, doc->id, edits->facts, edits->count);
    *out = (struct forecast){0};
    bool is_readable = assignment_read(&out->assignment, edited);
    doc_free(edited);
    if (is_readable)
        ledger_init(&out->ledger, &out->assignment, runs, count);
    return is_readable;
}

void forecast_fini(struct forecast *self)
{
    ledger_fini(&self->ledger);
    assignment_fini(&self->assignment);
}

/* ---- comparing ------------------------------------------------------------------------------- */

struct comparison {
    struct impact *changes;
    struct impact_side before, after;
    size_t refused;      /* accepted attempts that are now refused as late */
    struct buf adjusted; /* names of the students whose adjustment covers a change */
};

static struct impact_mark automatic_mark(const struct standing *standing)
{
    return (struct impact_mark){standing->automatic.has_nota, standing->automatic.nota_e5,
                                standing->is_pending};
}

static struct impact_mark final_mark(const struct standing *standing)
{
    return (struct impact_mark){standing->has_mark, standing->mark_e5,
                                standing->is_pending && !standing->has_mark};
}

/* Two pending marks may turn out to differ if the edit changes how they are computed. */
static bool may_differ(struct impact_mark a, struct impact_mark b, bool has_other_grounds)
{
    return a.is_set != b.is_set || a.e5 != b.e5 || a.is_pending != b.is_pending ||
           (a.is_pending && has_other_grounds);
}

static void add_change(struct impact *self, const struct assignee *student, const char *name,
                       struct impact_mark before, struct impact_mark after, const char *reason)
{
    array_append(self->items, self->count, self->capacity,
                 (struct impact_change){.student = student->id,
                                        .name = mem_strdup(name),
                                        .project = mem_strdup(student->project),
                                        .before = before,
                                        .after = after,
                                        .reason = mem_strdup(reason + (*reason == ' '))});
}

static const char *why_adjusted(const struct standing *was, const struct standing *now)
{
    if (!now->is_adjusted)
        return "The adjustment is removed.";
    return was->scale == now->scale ? "The mark is adjusted."
                                    : "The adjusted mark is converted to the new scale.";
}

static void compare_rows(struct comparison *self, const struct ledger_row *old_row,
                         const struct ledger_row *row)
{
    const struct reasons_side before = {self->before.ledger, old_row};
    const struct reasons_side after = {self->after.ledger, row};
    const char *name = row->student->label;
    owned_standing was;
    owned_standing now;
    owned_buf reason = BUF_INIT;
    standing_init(&was, before.ledger, old_row, self->before.review);
    standing_init(&now, after.ledger, row, self->after.review);
    reasons_put(before, after, &reason);
    self->refused += reasons_count_refused(before, after);
    if (now.is_adjusted && may_differ(automatic_mark(&was), automatic_mark(&now), reason.len > 0))
        buf_printf(&self->adjusted, "%s%s", self->adjusted.len > 0 ? "; " : "", name);
    if (!may_differ(final_mark(&was), final_mark(&now), reason.len > 0))
        return;
    if (self->before.review != self->after.review)
        buf_puts(&reason, was.criteria.at_ms == now.criteria.at_ms ? " The points change."
                                                                   : " The criteria change.");
    if (now.is_incomplete)
        buf_puts(&reason, " The mark is incomplete until every criterion has points.");
    add_change(self->changes, row->student, name, final_mark(&was), final_mark(&now),
               was.is_adjusted || now.is_adjusted ? why_adjusted(&was, &now) : buf_str(&reason));
}

static const struct ledger_row *get_row(struct impact_side side, const struct assignee *student)
{
    return &side.ledger->rows[student - side.ledger->assignment->students];
}

static struct impact_mark compute_mark(struct impact_side side, const struct assignee *student)
{
    owned_standing standing = {0};
    if (student)
        standing_init(&standing, side.ledger, get_row(side, student), side.review);
    return final_mark(&standing);
}

static const char *describe_link(const struct assignee *student)
{
    return student->is_group ? student->label : "a personal link";
}

static void compare_move(struct comparison *self, const struct move *move)
{
    assert(move->from || move->to);
    const struct impact_mark before = compute_mark(self->before, move->from);
    const struct impact_mark after = compute_mark(self->after, move->to);
    owned_buf reason = BUF_INIT;
    if (!move->from)
        buf_printf(&reason, "Joins %s.", describe_link(move->to));
    else if (!move->to)
        buf_printf(&reason, "Leaves %s, and has no link.", describe_link(move->from));
    else if (!move->leaves)
        buf_printf(&reason, "Has two marks now: with %s and with %s.", describe_link(move->from),
                   describe_link(move->to));
    else
        buf_printf(&reason, "Moves from %s to %s.", describe_link(move->from),
                   describe_link(move->to));
    if (may_differ(before, after, true))
        add_change(self->changes, move->to ? move->to : move->from, move->name, before, after,
                   buf_str(&reason));
}

static void add_notes(const struct comparison *self)
{
    const struct settings *was = &self->before.ledger->assignment->settings;
    const struct settings *now = &self->after.ledger->assignment->settings;
    if (self->refused > 0 && (was->accepts_late || was->deadline.ms != now->deadline.ms)) {
        owned_mem char *note =
            mem_printf("Accepted attempts that this change refuses as late: %zu. To end hand-ins "
                       "and keep accepted work, use the previous \"%s\" and set \"closes\".",
                       self->refused, was->accepts_late ? "late" : "deadline");
        opt_list_add(&self->changes->notes, note);
    }
    if (self->adjusted.len > 0) {
        owned_mem char *note = mem_printf(
            "This change affects the automatic mark, but the adjusted mark still counts: %s.",
            self->adjusted.data);
        opt_list_add(&self->changes->notes, note);
    }
}

void impact_find(struct impact *self, struct impact_side before, struct impact_side after)
{
    assert(before.ledger->assignment->id == after.ledger->assignment->id);
    struct comparison comparison = {self, before, after, .adjusted = BUF_INIT};
    const struct assignment *was = before.ledger->assignment, *now = after.ledger->assignment;
    size_t move_count;
    owned_mem const struct assignee **origins = moves_origins(was, now);
    owned_mem struct move *moves = moves_find(was, now, &move_count);
    for (size_t i = 0; i < now->student_count; i++) {
        const struct ledger_row *row = &after.ledger->rows[i], empty = {.student = row->student};
        compare_rows(&comparison, origins[i] ? get_row(before, origins[i]) : &empty, row);
    }
    for (size_t i = 0; i < move_count; i++)
        compare_move(&comparison, &moves[i]);
    add_notes(&comparison);
    buf_fini(&comparison.adjusted);
}

/* ---- writing --------------------------------------------------------------------------------- */

static void put_mark(struct json_out *out, const char *key, struct impact_mark mark)
{
    json_out_key(out, key);
    if (mark.is_set)
        json_out_real(out, mark.e5 / 1e5, 5);
    else
        json_out_null(out);
}

void impact_put(const struct impact *self, const struct opt_list *notes, struct json_out *out)
{
    json_out_key_array(out, "changes");
    for (size_t i = 0; i < self->count; i++) {
        const struct impact_change *change = &self->items[i];
        char id[ID_EVAL_TEXT];
        json_out_open_object(out);
        json_out_key_str(out, "student", id_eval_format(change->student, id));
        json_out_key_str(out, "name", change->name);
        json_out_key_str(out, "project", change->project);
        put_mark(out, "old_mark", change->before);
        put_mark(out, "new_mark", change->after);
        json_out_key_bool(out, "pending", change->after.is_pending);
        json_out_key_str(out, "reason", change->reason);
        json_out_close_object(out);
    }
    json_out_close_array(out);
    json_out_key_array(out, "notes");
    for (size_t i = 0; i < notes->count; i++)
        json_out_str(out, notes->items[i]);
    for (size_t i = 0; i < self->notes.count; i++)
        json_out_str(out, self->notes.items[i]);
    json_out_close_array(out);
}

static void change_fini(struct impact_change *change)
{
    free(change->name);
    free(change->project);
    free(change->reason);
}

void impact_drop(struct impact *self, uint64_t student)
{
    size_t kept = 0;
    for (size_t i = 0; i < self->count; i++) {
        if (self->items[i].student == student)
            change_fini(&self->items[i]);
        else
            self->items[kept++] = self->items[i];
    }
    self->count = kept;
}

void impact_fini(struct impact *self)
{
    for (size_t i = 0; i < self->count; i++)
        change_fini(&self->items[i]);
    free(self->items);
    opt_list_fini(&self->notes);
    *self = (struct impact){0};
}
