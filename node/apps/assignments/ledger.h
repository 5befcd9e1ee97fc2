/* ledger: the attempts of each student, and which of them counts. A pure function of an
 * assignment and of its evaluations, so nodes that have the same documents agree.
 *
 * An attempt is the group of runs with one student and one time of arrival. It is permitted if the
 * staff added it, or if it is within the limit and was not refused for being late. An attempt
 * without files is not permitted, and does not count against the limit. Its repository is never
 * cloned again, whoever is at fault: a later clone could have commits that were not handed in.
 *
 * A discarded attempt keeps its number, is not permitted, and does not count against the limit. */
#ifndef NODE_APPS_ASSIGNMENTS_LEDGER_H
#define NODE_APPS_ASSIGNMENTS_LEDGER_H

#include "node/apps/assignments/assignment.h"
#include "node/score/marking.h"

#define LEDGER_FAULTS_MAX 30 /* then an attempt is MARKING_STALLED; they take about a day */

struct ledger_attempt {
    uint32_t number;                /* from 1 */
    const struct marking *files;    /* a run that has the files, if any has */
    const struct marking *run;      /* that counts under the present tests; or NULL */
    const struct marking *previous; /* that was marked under the tests before; or NULL */
    enum marking_state state;       /* MARKING_RUNNING also while it waits for a run */
    uint32_t faults;                /* of the mesh, since the tests changed or the last retry */
    bool is_permitted;
    bool is_discarded;
    uint32_t late_days;
    uint32_t mark_e5; /* if MARKING_MARKED: after the deduction */
};

struct ledger_row {
    const struct assignee *student;
    const struct ledger_attempt *attempts; /* the oldest first */
    size_t attempt_count;
    uint32_t permitted;                   /* attempts */
    uint32_t used;                        /* of the limit */
    const struct ledger_attempt *counted; /* or NULL. Without a mark while that could change */
    bool has_previous;
    uint32_t previous_e5; /* the mark that the tests before gave */
    bool has_hidden;      /* tests, which a mark would reveal */
};

struct ledger {
    const struct assignment *assignment; /* borrowed */
    struct ledger_row *rows;             /* one for each of its students, in their order */
    size_t handed_in;                    /* students with an attempt that counts */
    size_t pending;                      /* permitted attempts that wait for a mark */
    size_t stalled;                      /* those that wait for edits_retry() instead */
    size_t discarded;                    /* attempts */
    size_t strays; /* runs of students whom the roster lacks; they are ignored */
    /* Why no mark of an attempt may be shown: the counted ones share a symptom (symptoms.h).
     * Static, and follows "because"; or NULL. */
    const char *withheld;

    /* private */
    struct marking *runs;
    struct ledger_attempt *attempts;
};

/* Says whether a run is part of an attempt at this assignment. */
bool ledger_takes_run(const struct assignment *assignment, const struct marking *run);

/* Copies `runs`, which may be in any order. The check among them says whether tests are hidden. */
void ledger_init(struct ledger *out, const struct assignment *assignment,
                 const struct marking *runs, size_t count);
void ledger_fini(struct ledger *self);
#define owned_ledger __attribute__((cleanup(ledger_fini))) struct ledger

/* Returns borrowed, NULL if the roster lacks the student. */
const struct ledger_row *ledger_find(const struct ledger *self, uint64_t student);

/* The cost of `days` late days, out of `scale`. The cost may exceed the mark. */
uint64_t ledger_deduction_e5(const struct settings *settings, uint32_t scale, uint32_t days);

/* Returns the id of the evaluation that shows an attempt. */
uint64_t ledger_evaluation(const struct ledger_attempt *attempt);

/* Says whether a hand-in that arrives now would be permitted. `err` may be NULL. Errors:
 * ERR_CONFLICT hand-ins-closed, deadline-passed or no-attempts-left. */
int ledger_admit(const struct ledger *self, const struct ledger_row *row, uint64_t now_ms,
                 struct err *err) ERR_CHECKED;

/* As in struct doc_hand_in. */
struct ledger_place {
    uint64_t at_ms, order_ms;
};

/* Places a new attempt after all that `row` has. The old rules ignore the order, so it is left out
 * where it would hide the attempt from an older member of the mesh. */
struct ledger_place ledger_next_place(const struct ledger *self, const struct ledger_row *row,
                                      uint64_t now_ms, bool has_older_member);

/* Says whether the new rules would give the attempts of `row` another order. */
bool ledger_is_misordered(const struct ledger_row *row);

/* Says whether the attempt is discarded, and its `run` should be cancelled now. */
bool ledger_must_stop(const struct ledger_attempt *attempt);

/* Says whether an attempt needs a new run now: the tests have changed, or the mesh spoiled the last
 * run some time ago. That time grows from 5 s to an hour. */
bool ledger_is_due(const struct ledger_attempt *attempt, uint64_t now_ms);

#endif
