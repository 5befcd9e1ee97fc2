/* Describes how an edit affects a student's attempts. Only attempts that can decide the mark are
 * mentioned: the counted attempt before and after, or all attempts while the best is still unknown.
 */
#include "node/apps/assignments/reasons.h"

#include <assert.h>

static const struct settings *settings_of(struct reasons_side side)
{
    return &side.ledger->assignment->settings;
}

/* Returns the same attempt in another ledger, or NULL. The search begins at the attempt's own
 * number, which rarely changes. */
static const struct ledger_attempt *find_same_attempt(const struct ledger_row *row,
                                                      const struct ledger_attempt *attempt)
{
    for (size_t i = 0; attempt && i < row->attempt_count; i++) {
        const struct ledger_attempt *at =
            &row->attempts[(attempt->number - 1 + i) % row->attempt_count];
        if (at->files->hand_in.at_ms == attempt->files->hand_in.at_ms)
            return at;
    }
    return NULL;
}

static bool is_refused(struct reasons_side side, const struct ledger_attempt *attempt)
{
    return attempt->late_days > 0 && !settings_of(side)->accepts_late;
}

static bool is_unsettled(const struct ledger_attempt *attempt)
{
    return attempt && attempt->state >= MARKING_RUNNING;
}

/* ---- one attempt ----------------------------------------------------------------------------- */

static const char *why_dropped(struct reasons_side after, const struct ledger_attempt *now)
{
    if (now->is_discarded)
        return "is discarded";
    return is_refused(after, now) ? "is refused as late" : "is over the limit";
}

static const char *why_admitted(struct reasons_side before, const struct ledger_attempt *was)
{
    if (!was)
        return "is added";
    if (was->is_discarded)
        return "is restored";
    return is_refused(before, was) ? "is no longer refused as late" : "is now within the limit";
}

/* Returns the deduction for lateness, in hundredths of a percent. */
static uint64_t compute_deduction(struct reasons_side side, const struct ledger_attempt *attempt)
{
    return attempt && attempt->is_permitted
               ? (uint64_t)attempt->late_days * settings_of(side)->late_e2
               : 0;
}

static void put_deduction(struct reasons_side side, const struct ledger_attempt *attempt,
                          struct buf *out)
{
    if (attempt->late_days == 0)
        buf_printf(out, " Attempt %u is no longer late.", attempt->number);
    else
        buf_printf(out, " Attempt %u is %u day%s late, at %g %% a day.", attempt->number,
                   attempt->late_days, attempt->late_days == 1 ? "" : "s",
                   settings_of(side)->late_e2 / 100.0);
}

static void put_attempt(struct reasons_side before, struct reasons_side after,
                        const struct ledger_attempt *now, struct buf *out)
{
    assert(now);
    const struct ledger_attempt *was = find_same_attempt(before.row, now);
    if (was && was->number != now->number)
        buf_printf(out, " Attempt %u becomes attempt %u.", was->number, now->number);
    if (now->is_permitted != (was && was->is_permitted))
        buf_printf(out, " Attempt %u %s.", now->number,
                   now->is_permitted ? why_admitted(before, was) : why_dropped(after, now));
    if (!now->is_permitted)
        return;
    if (compute_deduction(before, was) != compute_deduction(after, now))
        put_deduction(after, now, out);
    if (now->state == MARKING_FAULT &&
        before.ledger->assignment->retry_ms != after.ledger->assignment->retry_ms)
        buf_printf(out, " Attempt %u runs again.", now->number);
}

/* ---- one student ----------------------------------------------------------------------------- */

static void put_choice(struct reasons_side side, struct buf *out)
{
    const struct ledger_attempt *counted = side.row->counted;
    if (!counted)
        buf_puts(out, " No attempt counts.");
    else if (side.row->permitted == 1)
        buf_printf(out, " Attempt %u counts.", counted->number);
    else if (settings_of(side)->counts_best && is_unsettled(counted))
        buf_puts(out, " The best attempt will count.");
    else
        buf_printf(out, " Attempt %u counts as the %s.", counted->number,
                   settings_of(side)->counts_best ? "best" : "last");
}

/* Until all attempts have their marks, any of them can be the best. */
static bool can_any_count(struct reasons_side side)
{
    return settings_of(side)->counts_best && is_unsettled(side.row->counted);
}

void reasons_put(struct reasons_side before, struct reasons_side after, struct buf *out)
{
    const struct ledger_row *row = after.row;
    const struct ledger_attempt *former = find_same_attempt(row, before.row->counted);
    bool is_undecided = can_any_count(before) || can_any_count(after);
    bool has_other_rule = settings_of(before)->counts_best != settings_of(after)->counts_best;
    if (row->counted && before.ledger->assignment->tests.id != after.ledger->assignment->tests.id)
        buf_puts(out, " The tests change.");
    for (size_t a = 0; a < row->attempt_count; a++)
        if (is_undecided || &row->attempts[a] == former || &row->attempts[a] == row->counted)
            put_attempt(before, after, &row->attempts[a], out);
    if (former != row->counted || (is_undecided && has_other_rule && row->permitted > 1))
        put_choice(after, out);
    if (!row->counted || is_unsettled(row->counted))
        return;
    if (after.ledger->withheld && !before.ledger->withheld)
        buf_printf(out, " All marks are withheld, because %s.", after.ledger->withheld);
    else if (before.ledger->withheld && !after.ledger->withheld)
        buf_puts(out, " The marks are no longer withheld.");
}

size_t reasons_count_refused(struct reasons_side before, struct reasons_side after)
{
    size_t count = 0;
    for (size_t a = 0; a < after.row->attempt_count; a++) {
        const struct ledger_attempt *now = &after.row->attempts[a];
        const struct ledger_attempt *was = find_same_attempt(before.row, now);
        count += was && was->is_permitted && is_refused(after, now);
    }
    return count;
}
