/* The texts about missing or doubtful marks. Most warnings scan the ledger (the table of attempts),
 * and list the students who are affected. */
#include "node/apps/assignments/no_mark_text.h"

#include "node/score/disclaimers.h"
#include "proto/base/clock.h"
#include "proto/base/mem.h"

#define NAMES_MAX 20 /* in one warning */

const char *no_mark_text_of_attempt(const struct ledger_attempt *attempt)
{
    static const char *const texts[MARKING_STATES] = {
        [MARKING_NO_FILES] = "The repository could not be used, and no attempt was used up. "
                             "Correct the cause and hand in again.",
        [MARKING_NOT_CLONED] =
            "The mesh could not clone the repository. This is not your fault, and no attempt was "
            "used up. Hand in again, as a repository or as files. If the deadline has passed, ask "
            "your instructor for an extension.",
        [MARKING_FAULT] = "The mesh failed while it ran the tests. This is not your fault. The "
                          "attempt will run again, and keeps its time.",
        [MARKING_STALLED] =
            "The mesh failed each time it ran the tests, and has stopped trying. This is not your "
            "fault, and the attempt keeps its time. Ask your instructor to run it again."};
    if (attempt->is_discarded)
        return "The staff discarded this attempt. It does not count, and uses up no attempt.";
    if (attempt->run && attempt->run->awaits_tests)
        return "No mark yet, because the staff must send the tests again after an upgrade. This is "
               "not your fault, and the attempt keeps its time.";
    return texts[attempt->state];
}

/* Adds the warning "LEAD: NAME, NAME" with at most NAMES_MAX names, unless `names` is empty. */
static void add_list(const char *lead, const struct opt_list *names, struct opt_list *out)
{
    owned_buf text = BUF_INIT;
    buf_puts(&text, lead);
    for (size_t i = 0; i < names->count && i < NAMES_MAX; i++)
        buf_printf(&text, "%s%s", i > 0 ? ", " : ": ", names->items[i]);
    if (names->count > NAMES_MAX)
        buf_printf(&text, " and %zu more", names->count - NAMES_MAX);
    if (names->count > 0)
        opt_list_add(out, buf_str(&text));
}

/* Returns the student's newest attempt in `state` that needs attention, or NULL. A failed clone
 * needs it only until a later attempt arrives on time. */
static const struct ledger_attempt *find_trouble(const struct ledger_row *row,
                                                 enum marking_state state)
{
    for (size_t a = row->attempt_count; a-- > 0;) {
        const struct ledger_attempt *attempt = &row->attempts[a];
        if (attempt->state == state && (state == MARKING_NOT_CLONED || attempt->is_permitted))
            return attempt;
        if (state == MARKING_NOT_CLONED && attempt->is_permitted && attempt->late_days == 0)
            break;
    }
    return NULL;
}

static void add_students(const struct ledger *ledger, enum marking_state state, const char *lead,
                         struct opt_list *out)
{
    struct opt_list names = {0};
    for (size_t i = 0; i < ledger->assignment->student_count; i++) {
        char when[CLOCK_TEXT];
        const struct ledger_attempt *attempt = find_trouble(&ledger->rows[i], state);
        if (!attempt)
            continue;
        owned_mem char *name = mem_printf("%s (%s)", ledger->rows[i].student->label,
                                          clock_format(attempt->files->hand_in.at_ms, when));
        opt_list_add(&names, name);
    }
    add_list(lead, &names, out);
    opt_list_fini(&names);
}

static void add_disclaimer(const struct ledger *ledger, enum disclaimer disclaimer,
                           struct opt_list *out)
{
    struct opt_list names = {0};
    for (size_t i = 0; i < ledger->assignment->student_count; i++) {
        const struct ledger_attempt *attempt = ledger->rows[i].counted;
        if (disclaimer == DISCLAIMER_TWO_REQUESTS
                ? ledger->rows[i].has_twin
                : attempt && attempt->run &&
                      (attempt->run->disclaimers & DISCLAIMER_BIT(disclaimer)))
            opt_list_add(&names, ledger->rows[i].student->label);
    }
    owned_mem char *lead = mem_printf("%s This concerns the marks of", disclaimer_why(disclaimer));
    add_list(lead, &names, out);
    opt_list_fini(&names);
}

static void add_lost_attempts(const struct ledger *ledger, struct gap_causes causes,
                              struct opt_list *out)
{
    struct opt_list names = {0};
    for (size_t i = 0; i < ledger->assignment->student_count; i++) {
        const struct ledger_row *row = &ledger->rows[i];
        for (size_t a = 0; a < row->attempt_count; a++) {
            if (!gaps_is_lost(causes, ledger_evaluation(&row->attempts[a])))
                continue;
            owned_mem char *name =
                mem_printf("%s (attempt %u)", row->student->label, row->attempts[a].number);
            opt_list_add(&names, name);
        }
    }
    add_list("These attempts are lost; they have no mark in exports, and cannot run again", &names,
             out);
    opt_list_fini(&names);
}

void no_mark_text_of_node(const struct ledger *ledger, struct gap_causes causes,
                          struct opt_list *out)
{
    const struct assignment *assignment = ledger->assignment;
    struct gaps gaps = gaps_of_assignment(causes, assignment->id, assignment->created_ms);
    for (enum gap gap = 0; gap < GAP_KINDS; gap++)
        if (gaps.has[gap])
            opt_list_add(out, gap_why(gap));
    add_lost_attempts(ledger, causes, out);
    if (gaps_is_lost(causes, assignment->tests.id))
        opt_list_add(out, NO_MARK_TEXT_LOST_TESTS);
}

/* Returns NULL if attempt rules 2 would treat the student as rules 1 do. */
static const char *why_rules_differ(const struct ledger *ledger, const struct ledger_row *row)
{
    struct assignment switched = *ledger->assignment;
    switched.settings.has_new_rules = true;
    if (assignment_deadline(&switched, row->student)->ms !=
        assignment_deadline(ledger->assignment, row->student)->ms)
        return "the extension leaves less time than the class has";
    return ledger_is_misordered(row) ? "the nodes' clocks put the attempts in the wrong order"
                                     : NULL;
}

static void add_old_rules(const struct ledger *ledger, struct opt_list *out)
{
    struct opt_list names = {0};
    for (size_t i = 0; i < ledger->assignment->student_count; i++) {
        const char *why = why_rules_differ(ledger, &ledger->rows[i]);
        if (!why)
            continue;
        owned_mem char *name = mem_printf("%s (%s)", ledger->rows[i].student->label, why);
        opt_list_add(&names, name);
    }
    add_list("This assignment has the old attempt rules. The new ones (`testmesh assignment set "
             "--attempt-rules 2`) would differ for these students",
             &names, out);
    opt_list_fini(&names);
}

#define OLDER_TESTS(effect)                                                                        \
    "An older release has stored the tests, so new hand-ins " effect                               \
    ". Send the tests again (`testmesh assignment tests`) to mark all attempts alike"

const char *no_mark_text_of_tests(const struct doc *check)
{
    if (!check || !check->req || !rules_are_tests_older(check->req->grading))
        return NULL;
    return rules_apply(check->req, RULE_REAL_RUNNERS)
               ? OLDER_TESTS("may get other marks than equal ones from before the upgrade")
               : OLDER_TESTS("get no mark yet");
}

void no_mark_text_of_class(const struct ledger *ledger, struct opt_list *out)
{
    if (ledger->withheld) {
        owned_mem char *text = mem_printf(
            "Nobody gets a mark, because %s. The results of the class (`testmesh show`) have the "
            "details. Replace the tests, with --trust-tests if the marks are right",
            ledger->withheld);
        opt_list_add(out, text);
    }
    add_students(ledger, MARKING_NOT_CLONED,
                 "The mesh could not clone the repositories of these students, and they have not "
                 "handed in on time since; they may need an extension",
                 out);
    add_students(ledger, MARKING_STALLED,
                 "Attempts of these students have no mark after repeated faults of the mesh; "
                 "remove the cause, then run them again with `testmesh assignment retry`",
                 out);
    for (enum disclaimer disclaimer = 0; disclaimer < DISCLAIMER_COUNT; disclaimer++)
        add_disclaimer(ledger, disclaimer, out);
    if (!ledger->assignment->settings.has_new_rules)
        add_old_rules(ledger, out);
    add_list("This node cannot read these stored parts of the assignment, and ignores them",
             &ledger->assignment->unread, out);
    if (ledger->strays > 0) {
        owned_mem char *text =
            mem_printf("Evaluations that are left out, because this node's roster lacks their "
                       "student: %zu. If that lasts, add the roster again",
                       ledger->strays);
        opt_list_add(out, text);
    }
}
