/* Computes a student's final mark and explains it, in the same sentences as the feedback. "Nota" is
 * the automatic mark, and `_e5` values are in 1/100,000 of a mark. */
#include "node/apps/assignments/standing.h"

#include "node/marks/mark.h"
#include "node/marks/result.h"
#include "node/score/disclaimers.h"
#include "proto/base/grade.h"

#include <assert.h>

struct doc_standing standing_of_attempt(const struct ledger_attempt *attempt, bool is_withheld)
{
    struct doc_standing self = {.is_set = true,
                                .is_pending = attempt && attempt->state >= MARKING_RUNNING,
                                .late_days = attempt ? attempt->late_days : 0};
    if (attempt) {
        self.attempt = attempt->number;
        self.attempt_ms = attempt->files->hand_in.at_ms;
    }
    if (attempt && attempt->run) {
        self.is_provisional = attempt->run->disclaimers & DISCLAIMER_BIT(DISCLAIMER_PROVISIONAL);
        self.awaits_tests = attempt->run->awaits_tests;
    }
    if (attempt && attempt->run && attempt->state == MARKING_MARKED && !is_withheld) {
        self.has_nota = true;
        self.nota_e5 = attempt->mark_e5;
        self.deducted_e5 = attempt->run->nota_e5 - attempt->mark_e5;
        self.deduction_e5 = attempt->deduction_e5;
    }
    return self;
}

struct gaps_attempt standing_of_run(const struct ledger *ledger, const struct doc *run,
                                    enum audience audience)
{
    assert(run->req && run->req->hand_in.assignment == ledger->assignment->id);
    const struct doc_hand_in *hand_in = &run->req->hand_in;
    const struct ledger_row *row = ledger_find(ledger, hand_in->student);
    const struct ledger_attempt *attempt = ledger_find_attempt(ledger, hand_in);
    struct gaps_attempt self = {.is_withheld = ledger->withheld != NULL};
    if (!attempt)
        return self;
    bool is_early = audience == AUDIENCE_EARLY;
    bool counts = attempt == (is_early ? row->counted_by_tests : row->counted) && attempt->run &&
                  attempt->run->id == run->id;
    self.late_days = attempt->late_days;
    self.deduction_e5 = ledger_deduction_e5(&ledger->assignment->settings,
                                            doc_scale(run->req->grading), attempt->late_days);
    self.is_pending = standing_of_attempt(attempt, false).is_pending;
    if (hand_in->tests != ledger->assignment->tests.id)
        self.counting = DOC_OUTDATED;
    /* The choice of the best attempt would reveal hidden results. */
    else if (!counts && !(is_early && row->has_hidden))
        self.counting = DOC_UNCOUNTED;
    if (counts && !is_early)
        self.review = GAPS_REVIEW;
    else if (ledger->weight.all_e5 > 0)
        self.review = GAPS_TESTS_ONLY;
    return self;
}

/* Returns the best attempt before the counted one if its mark is visibly higher, or else NULL. */
static const struct ledger_attempt *find_better(const struct ledger_row *row)
{
    const struct ledger_attempt *best = row->counted;
    for (const struct ledger_attempt *at = row->attempts; at < row->counted; at++)
        if (at->is_permitted && at->state == MARKING_MARKED && at->worth_e5 > best->worth_e5 &&
            grade_round(at->mark_e5) != grade_round(best->mark_e5))
            best = at;
    return best == row->counted ? NULL : best;
}

bool standing_lacks_mark(const struct ledger_row *row, const struct doc *review)
{
    return row->counted &&
           (row->counted->state == MARKING_UNMARKED || row->counted->state == MARKING_STALLED) &&
           !review_has_mark(review, review_project_id(row->student->project));
}

struct summary_project standing_as_project(const struct standing *self)
{
    return (struct summary_project){
        .phase = SUMMARY_FINISHED,
        .has_nota = self->automatic.has_nota,
        .marks = {.scale = self->scale, .nota_e5 = self->automatic.nota_e5},
        .standing = self->automatic,
        .is_provisional = self->automatic.is_provisional,
        .adjustment = self->is_adjusted ? &self->adjustment : NULL,
        .criteria = self->points ? &self->criteria : NULL,
        .points = self->points};
}

static void find_previous_mark(struct standing *self, const struct ledger *ledger,
                               const struct ledger_attempt *attempt)
{
    const struct marking *run = attempt->previous;
    uint32_t deduction_e5 =
        ledger_deduction_e5(&ledger->assignment->settings, run->scale, attempt->late_days);
    uint32_t deducted_e5 = deduction_e5 < run->nota_e5 ? deduction_e5 : run->nota_e5;
    struct summary_project project = standing_as_project(self);
    project.has_nota = true;
    project.adjustment = NULL;
    project.marks =
        (struct summary_marks){.scale = run->scale, .nota_e5 = run->nota_e5 - deducted_e5};
    project.standing =
        (struct doc_standing){.deducted_e5 = deducted_e5, .deduction_e5 = deduction_e5};
    self->has_previous = mark_is_known(&project);
    self->previous_e5 = mark_e5(&project);
}

void standing_init(struct standing *out, const struct ledger *ledger, const struct ledger_row *row,
                   const struct doc *review)
{
    assert(ledger && row);
    const struct doc_standing automatic = standing_of_attempt(row->counted, ledger->withheld);
    *out = (struct standing){.scale = ledger->assignment->tests.scale,
                             .automatic = automatic,
                             .tests_e5 = automatic.nota_e5 + automatic.deducted_e5,
                             .is_pending = automatic.is_pending};
    out->is_adjusted = review_find(review, row->student->project, out->scale, &out->adjustment);
    if (criteria_find(&out->criteria, review))
        out->points = points_find(review, &out->criteria, row->student->project);
    const struct summary_project project = standing_as_project(out);
    out->has_mark = mark_is_known(&project);
    out->mark_e5 = out->has_mark ? mark_e5(&project) : 0;
    out->is_incomplete = mark_is_incomplete(&project);
    if (row->previous)
        find_previous_mark(out, ledger, row->previous);
    out->warns[STANDING_NO_MARK] = standing_lacks_mark(row, review);
    if (out->is_adjusted) {
        out->warns[STANDING_OUTDATED] =
            !out->is_pending &&
            adjustment_is_outdated(&out->adjustment, automatic.has_nota, automatic.nota_e5);
        return;
    }
    out->better = automatic.has_nota ? find_better(row) : NULL;
    out->warns[STANDING_EARLIER_BETTER] = out->better != NULL;
    out->warns[STANDING_ZERO] = out->has_mark && grade_round(out->mark_e5) == 0;
    out->warns[STANDING_OTHER_ATTEMPT] = points_have_flaw(&project, POINTS_OTHER_ATTEMPT, NULL);
    out->warns[STANDING_ABOVE_MAXIMUM] = points_have_flaw(&project, POINTS_ABOVE_MAXIMUM, NULL);
}

void standing_fini(struct standing *self)
{
    adjustment_fini(&self->adjustment);
    points_free(self->points, &self->criteria);
}

/* ---- sentences ------------------------------------------------------------------------------- */

static void put_warning(const struct standing *self, enum standing_warning warning, struct buf *to)
{
    const struct summary_project project = standing_as_project(self);
    if (warning == STANDING_NO_MARK) {
        buf_puts(to, "Remove the cause of the missing mark, or set one by hand.");
    } else if (warning == STANDING_ZERO) {
        buf_puts(to, "The mark is 0.");
        result_put_changes(&project, self->scale * 100, " ", "", to);
    } else if (warning == STANDING_OTHER_ATTEMPT) {
        (void)points_put_warning(&project, POINTS_OTHER_ATTEMPT, to);
    } else if (warning == STANDING_ABOVE_MAXIMUM) {
        (void)points_put_warning(&project, POINTS_ABOVE_MAXIMUM, to);
    } else if (warning == STANDING_EARLIER_BETTER && project.criteria) {
        buf_printf(to, "Attempt %u would give a better mark.", self->better->number);
    } else if (warning == STANDING_EARLIER_BETTER) {
        buf_printf(to, "Attempt %u had a better mark: ", self->better->number);
        grade_put(grade_round(self->better->mark_e5), '.', to);
        buf_putc(to, '.');
    } else {
        buf_puts(to, "The adjusted mark still counts, but ");
        mark_put_change(&project, self->scale * 100, to);
        buf_putc(to, '.');
    }
}

void standing_put_attention(const struct standing *self, struct json_out *out)
{
    static const char *const codes[STANDING_WARNINGS] = {
        [STANDING_NO_MARK] = "no-mark",
        [STANDING_ZERO] = "zero",
        [STANDING_EARLIER_BETTER] = "earlier-better",
        [STANDING_OTHER_ATTEMPT] = "other-attempt",
        [STANDING_ABOVE_MAXIMUM] = "above-maximum",
        [STANDING_OUTDATED] = "outdated-adjustment",
    };
    json_out_key_array(out, "attention");
    for (enum standing_warning warning = 0; warning < STANDING_WARNINGS; warning++) {
        if (!self->warns[warning])
            continue;
        owned_buf message = BUF_INIT;
        put_warning(self, warning, &message);
        json_out_open_object(out);
        json_out_key_str(out, "code", codes[warning]);
        json_out_key_str(out, "message", buf_str(&message));
        json_out_close_object(out);
    }
    json_out_close_array(out);
}
